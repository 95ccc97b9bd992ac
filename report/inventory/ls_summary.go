package inventory

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/report/page"
)

// stateCell is the STATE of a directory. JSON calls an ordinary replica "live", which in text would suggest
// that its broker is running.
func stateCell(state replica.State) string {
	return words.If(state == replica.Live, "current", string(state))
}

// listedTopic adds up the directories of one topic.
type listedTopic struct {
	name            string
	partitions      map[int32]bool
	replicas        int
	bytes, newestMs int64
}

// listedCluster adds up the log directories of one cluster.
type listedCluster struct {
	dirs    page.Table
	topics  map[string]*listedTopic
	remarks page.Tallies // by partition directory
	unknown []string
}

// summary returns the short listing: for each cluster a row for each log directory, and one for each topic.
func (t *Listing) summary() (out page.Lines) {
	var clusters lists.Groups[string, *logdir.Broker]
	for _, b := range t.Case.Brokers {
		clusters.Add(b.ClusterID, b)
	}
	for id, brokers := range clusters.All {
		c := listedCluster{topics: map[string]*listedTopic{}}
		c.dirs = page.Table{Header: []string{"NODE", "DIRECTORY", ">REPLICAS", ">SIZE", "NEWEST FILE", "STATE"}, Wrap: true}
		for _, b := range brokers {
			for _, d := range b.Dirs {
				t.addUp(&c, b, d)
			}
		}
		if id != "" {
			out.Add("Cluster " + visible.Escape(id))
		}
		out.Add(c.dirs.Lines("")...)
		out.Add("")
		out.Add(c.topicTable()...)
		if len(c.remarks) > 0 {
			out.Wrap("", "Also found: "+c.remarks.Of("directory", "directories")+".")
		}
		out.Add(page.FirstSentences(t.Paths, "", c.unknown)...)
		out.Add("")
	}
	return out
}

// addUp adds a log directory to its cluster.
func (t *Listing) addUp(c *listedCluster, b *logdir.Broker, d *logdir.LogDir) {
	var bytes int64
	for _, p := range d.Partitions {
		rows := t.rows[p.Dir]
		if slices.ContainsFunc(rows, func(row listed) bool { return row.aside }) {
			c.remarks.Add("files set aside")
		}
		for _, row := range lists.Filter(rows, func(row listed) bool { return !row.aside }) {
			if c.topics[p.Topic] == nil {
				c.topics[p.Topic] = &listedTopic{name: p.Topic, partitions: map[int32]bool{}, newestMs: -1}
			}
			topic := c.topics[p.Topic]
			topic.partitions[p.Partition] = true
			topic.replicas++
			topic.bytes += row.bytes
			topic.newestMs = max(topic.newestMs, row.newestMs)
			bytes += row.bytes
			if p.State != logdir.Live {
				c.remarks.Add("names that end in -" + p.State.String())
			}
			if len(p.Unknown) > 0 {
				c.remarks.Add("unknown files")
			}
		}
	}
	if d.Metadata != nil {
		bytes += d.Metadata.LogBytes()
		c.remarks.Add("the metadata log")
	}
	for _, f := range d.Unknown {
		c.unknown = append(c.unknown, unknownProse(d.Path+": ", f))
	}
	newest := words.If(d.NewestModTime.IsZero(), "-", words.Time(d.NewestModTime.UnixMilli()))
	c.dirs.Add(words.If(b.IDKnown, b.String(), "?"), d.Path, words.Comma(len(d.Partitions)), words.Bytes(bytes), newest, strings.Join(stateOf(d), ", "))
}

// topicTable lists the topics, the largest first.
func (c *listedCluster) topicTable() []string {
	if len(c.topics) == 0 {
		return nil
	}
	table := page.Table{Header: []string{"TOPIC", ">PARTITIONS", ">REPLICAS", ">SIZE", "NEWEST RECORD"}}
	for _, topic := range slices.SortedFunc(maps.Values(c.topics), func(a, b *listedTopic) int {
		return cmp.Or(cmp.Compare(b.bytes, a.bytes), cmp.Compare(a.name, b.name))
	}) {
		table.Add(topic.name, words.Comma(len(topic.partitions)), words.Comma(topic.replicas), words.Bytes(topic.bytes), words.TimeOr(topic.newestMs, "-"))
	}
	return table.Top("", "topic", "topics")
}
