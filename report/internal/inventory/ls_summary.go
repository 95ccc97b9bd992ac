package inventory

import (
	"cmp"
	"maps"
	"slices"

	"kafsck/internal/base/words"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/report/internal/page"
)

// stateCell is the STATE of a directory. JSON calls an ordinary replica "live", which in text would suggest
// that its broker is running.
func stateCell(state replica.State) string {
	return words.If(state == replica.Live, "current", string(state))
}

// listedTopic adds up the directories of one topic in a log directory.
type listedTopic struct {
	name                  string
	directories, segments int
	bytes, newestMs       int64
	remarks               page.Tallies
}

// topicsOf adds up the partition directories of a log directory by topic, the largest first.
func (t *Listing) topicsOf(d *logdir.LogDir) []*listedTopic {
	topics := map[string]*listedTopic{}
	for _, p := range d.Partitions {
		for _, row := range t.rows[p.Dir] {
			if topics[p.Topic] == nil {
				topics[p.Topic] = &listedTopic{name: p.Topic, newestMs: -1}
			}
			topic := topics[p.Topic]
			if row.aside {
				topic.remarks.Add("files set aside")
				continue
			}
			topic.directories++
			topic.segments += row.segments
			topic.bytes += row.bytes
			topic.newestMs = max(topic.newestMs, row.newestMs)
			if p.State != logdir.Live {
				topic.remarks.Add("-" + p.State.String())
			}
			if len(p.Unknown) > 0 {
				topic.remarks.Add("unknown files")
			}
		}
	}
	return slices.SortedFunc(maps.Values(topics), func(a, b *listedTopic) int {
		return cmp.Or(cmp.Compare(b.bytes, a.bytes), cmp.Compare(a.name, b.name))
	})
}

// byTopic returns the short listing of a log directory.
func (t *Listing) byTopic(d *logdir.LogDir) (out []string) {
	table := page.Table{Header: []string{"TOPIC", ">PARTITIONS", ">SEGMENTS", ">BYTES", "NEWEST RECORD", ""}, Wrap: true}
	for _, topic := range t.topicsOf(d) {
		newest := words.TimeOr(topic.newestMs, "-")
		table.Add(topic.name, words.Comma(topic.directories), words.Comma(topic.segments), words.Comma(topic.bytes), newest, topic.remarks.Of("directory", "directories"))
	}
	if len(table.Rows) > 0 {
		out = table.Top("    ", "topic", "topics")
	}
	if m := d.Metadata; m != nil {
		out = append(out, "    __cluster_metadata-0: "+words.ExactBytes(m.LogBytes())+", "+words.Quantity(len(m.Snapshots), "snapshot"))
	}
	for _, f := range d.Unknown {
		out = append(out, unknownProse("    ", f))
	}
	return out
}
