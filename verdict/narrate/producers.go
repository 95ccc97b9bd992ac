package narrate

import (
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/verdict"
)

// PartlyVisible says in one line how many committed transactions are visible only in part, or returns "".
func PartlyVisible(c model.PartialCount) string {
	switch {
	case c.Proven > 0:
		return "at least " + words.Count(c.Proven, "committed transaction is", "committed transactions are") + " visible only in part; see kafsck txns"
	case c.Possible > 0:
		return words.Count(c.Possible, "committed transaction", "committed transactions") + " may be visible only in part; see kafsck txns"
	case c.Untraced:
		return "committed transactions may be visible only in part; see kafsck txns"
	}
	return ""
}

// StayedUndetermined names the partitions that may have lost records without a trace, or returns "". It is not escaped.
func StayedUndetermined(byTopic map[string]int) string {
	partitions := 0
	for _, n := range byTopic {
		partitions += n
	}
	if partitions == 0 {
		return ""
	}
	topics := lists.SortedKeys(byTopic)
	topics = append(lists.Without(topics, verdict.IsInternal), lists.Filter(topics, verdict.IsInternal)...)
	return "whether anything is lost in " + words.Partitions(partitions) + " of " + words.Some(topics, shownTopics)
}
