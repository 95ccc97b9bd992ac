package restart

import (
	"cmp"
	"maps"
	"slices"

	"kafsck/broker"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/report/page"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// catchupTopic adds up the replicas of one topic that have to fetch or truncate.
type catchupTopic struct {
	name                     string
	replicas, rebuilt, stuck int
	fetchBytes, droppedBytes int64
}

// catchupTopics is the work of all followers by topic, the most to fetch first.
type catchupTopics struct {
	list       []*catchupTopic
	partitions int    // with a replica that is not in sync
	guessed    int    // of those, the ones whose leader is a guess
	example    string // the partition with the most to fetch or drop
}

func (t *Catchups) byTopic() (out catchupTopics) {
	topics, seen := map[string]*catchupTopic{}, map[string]bool{}
	most := int64(-1)
	for _, f := range t.Plan.Followers {
		if f.Way == broker.InSync && !f.Truncates() {
			continue
		}
		topic := topics[f.Topic]
		if topic == nil {
			topic = &catchupTopic{name: f.Topic}
			topics[f.Topic] = topic
		}
		topic.replicas++
		topic.fetchBytes += f.FetchBytes
		topic.droppedBytes += f.ThrownAway()
		switch f.Way {
		case broker.Rebuild:
			topic.rebuilt++
		case broker.Stuck:
			topic.stuck++
		}
		if !seen[f.Partition] && f.Guess {
			out.guessed++
		}
		seen[f.Partition] = true
		if bytes := f.FetchBytes + f.ThrownAway(); bytes > most {
			most, out.example = bytes, f.Partition
		}
	}
	out.partitions = len(seen)
	out.list = slices.SortedFunc(maps.Values(topics), func(a, b *catchupTopic) int {
		return cmp.Or(cmp.Compare(b.stuck, a.stuck), cmp.Compare(b.fetchBytes, a.fetchBytes), cmp.Compare(b.droppedBytes, a.droppedBytes), cmp.Compare(a.name, b.name))
	})
	return out
}

// summary replaces the tables of the brokers with one table by topic.
func (t *Catchups) summary(topics catchupTopics) (out narrate.Blocks) {
	table := narrate.Table{Header: []string{"TOPIC", ">REPLICAS", ">TO FETCH", ">DROPPED", ""}, Limit: page.FoldedRows, More: "… and %s more"}
	for _, topic := range topics.list {
		var remarks words.Phrases
		if topic.stuck > 0 {
			remarks.Add(words.Comma(topic.stuck) + " stuck")
		}
		if topic.rebuilt > 0 {
			remarks.Add(words.Comma(topic.rebuilt) + " rebuilt from scratch")
		}
		table.Add(page.ShortName(topic.name), words.Comma(topic.replicas), words.Bytes(topic.fetchBytes), words.Bytes(topic.droppedBytes), words.List(remarks))
	}
	out.Gap()
	out.Table(0, table)
	out.Gap()
	var absent []model.BrokerRef
	for b := range lists.Pointers(t.Plan.Brokers) {
		if b.Absent {
			absent = verdict.Union(absent, b.Follower)
		}
	}
	if len(absent) > 0 {
		out.Text(0, "The disks of %s are not among these inputs, and are counted as empty.", narrate.Brokers(absent))
	}
	if slices.ContainsFunc(topics.list, func(topic *catchupTopic) bool { return topic.droppedBytes > 0 }) {
		out.Text(0, "If you may need the dropped data, copy it before the brokers start.")
	}
	if topics.guessed > 0 {
		out.Text(0, "The leader is a guess for %s. Use --leader PARTITION=ID to choose another.", words.Partitions(topics.guessed))
	}
	return out
}
