package runbook

import (
	"strconv"
	"strings"

	"kafsck/internal/lists"
	"kafsck/internal/parse"
	"kafsck/internal/spans"
	"kafsck/internal/words"
)

// longestList is the number of characters up to which a step lists the partitions of its condition.
const longestList = 600

// partitionsToTest names all partitions of a condition, because the reader has to compare a tool's output with each. If they
// would fill the screen, it says where they are listed.
func partitionsToTest(names []string) string {
	if len(names) <= examples+1 {
		return words.List(names)
	}
	if list := words.List(byTopic(names)); len(list) <= longestList {
		return "the partitions " + list
	}
	return "the " + words.Partitions(len(names)) + " that this step lists with --json"
}

// byTopic returns each topic with the numbers of its partitions: "orders (0, 2–11)".
func byTopic(names []string) (topics []string) {
	type numbers struct{ From, To int64 }
	var groups lists.Groups[string, numbers]
	for _, name := range names {
		topic := parse.Topic(name)
		n, err := strconv.ParseInt(strings.TrimPrefix(name, topic+"-"), 10, 32)
		if err != nil {
			topics = append(topics, name)
			continue
		}
		groups.Add(topic, numbers{n, n + 1})
	}
	for topic, list := range groups.All {
		var ranges []string
		for _, r := range spans.Merge(list) {
			ranges = append(ranges, words.Span(r.From, r.To))
		}
		topics = append(topics, topic+" ("+strings.Join(ranges, ", ")+")")
	}
	return topics
}
