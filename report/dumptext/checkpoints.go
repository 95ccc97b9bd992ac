package dumptext

import (
	"cmp"
	"fmt"
	"strconv"

	"kafsck/format/checkpoint"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/report/page"
	"kafsck/report/recordtext"
)

// This file prints a broker's small text files as tables.

func (t *dumpText) Epochs(f *checkpoint.EpochFile) {
	t.version(f.Version, len(f.Entries), len(f.Entries), f.Malformed)
	rows := page.Table{Header: []string{">epoch", ">start offset"}}
	for _, e := range f.Entries {
		rows.Add(strconv.Itoa(int(e.Epoch)), strconv.FormatInt(e.StartOffset, 10))
	}
	t.table(&rows)
	t.refused("leader-epoch-checkpoint", f.Malformed)
}

// offsetMeaning gives the heading of the offset column for each offset checkpoint.
var offsetMeaning = map[string]string{
	"replication-offset-checkpoint":    "high watermark",
	"recovery-point-offset-checkpoint": "recovery point",
	"log-start-offset-checkpoint":      "log start offset",
	"cleaner-offset-checkpoint":        "first dirty offset",
}

func (t *dumpText) Offsets(kind string, f *checkpoint.OffsetFile) {
	t.version(f.Version, len(f.Entries), max(t.entries, len(f.Entries)), f.Malformed)
	rows := page.Table{Header: []string{"topic", ">partition", ">" + cmp.Or(offsetMeaning[kind], "offset")}}
	for _, e := range f.Entries {
		rows.Add(valueBare.Show([]byte(e.Topic), t.limit(maxShownValue)), strconv.Itoa(int(e.Partition)), strconv.FormatInt(e.Offset, 10))
	}
	t.table(&rows)
	t.refused(kind, f.Malformed)
}

// CountEntries says how many entries the next offset checkpoint has, before any are selected.
func (t *dumpText) CountEntries(n int) { t.entries = n }

func (t *dumpText) version(version, shown, entries int, m *checkpoint.Malformed) {
	summary := words.When(shown < entries, words.Comma(shown)+" of ") + words.Count(entries, "entry", "entries")
	if !unversioned(version, m) {
		summary = fmt.Sprintf("version %d, %s", version, summary)
	}
	t.line("  " + summary)
}

// unversioned reports whether parsing failed before the file's version could be read.
func unversioned(version int, m *checkpoint.Malformed) bool {
	return version == 0 && m != nil && m.Line <= 1
}

func (t *dumpText) table(rows *page.Table) {
	if len(rows.Rows) == 0 {
		return
	}
	for _, line := range rows.Lines("  ") {
		t.line(line)
	}
}

func (t *dumpText) refused(kind string, m *checkpoint.Malformed) {
	r := RefusalOf(kind, m, t.ignored)
	if r == nil {
		return
	}
	t.linef("  MALFORMED: line %d: %s", r.Line, visible.Escape(r.Reason))
	if r.Text != "" {
		t.linef("    the line reads %q", r.Text)
	}
	t.linef("    Kafka refuses the file: %s", r.Consequence)
}

func (t *dumpText) PartitionMetadata(f *checkpoint.PartitionMetadata) {
	rows := newPairs()
	if !unversioned(f.Version, f.Malformed) {
		rows.Add("version", strconv.Itoa(f.Version))
	}
	if !f.TopicID.IsZero() {
		rows.Add("topic id", f.TopicID.String())
	}
	t.table(rows)
	t.refused("partition.metadata", f.Malformed)
}

func (t *dumpText) MetaProperties(f *checkpoint.MetaProperties) {
	rows := newPairs()
	for _, key := range lists.SortedKeys(f.Properties) {
		rows.Add(valueBare.Show([]byte(key), t.limit(maxShownKey)), valueBare.Show([]byte(f.Properties[key]), t.limit(maxShownValue)))
	}
	if len(f.Properties) == 0 {
		t.line("  no properties")
	}
	t.table(rows)
	if f.Malformed == nil && !f.HasNodeID {
		t.line("  no node.id or broker.id: a broker does not start with this file")
	}
	t.refused("meta.properties", f.Malformed)
}

func (t *dumpText) QuorumState(f *checkpoint.QuorumState) {
	rows := newPairs()
	for _, x := range []struct{ key, name, value string }{
		{"data_version", "version", strconv.Itoa(int(f.Version))},
		{"leaderId", "leader", idOr(f.LeaderID, "unknown")},
		{"leaderEpoch", "raft epoch", strconv.Itoa(int(f.LeaderEpoch))},
		{"votedId", "voted for", idOr(f.VotedID, "nobody")},
	} {
		if f.Known[x.key] {
			rows.Add(x.name, x.value)
		}
	}
	if f.ClusterID != "" {
		rows.Add("cluster id", valueBare.Show([]byte(f.ClusterID), t.limit(maxShownValue)))
	}
	if !f.VotedDirectoryID.IsZero() {
		rows.Add("voted directory", f.VotedDirectoryID.String())
	}
	if f.Known["appliedOffset"] {
		rows.Add("applied offset", strconv.FormatInt(f.AppliedOffset, 10))
	}
	if f.Known["currentVoters"] {
		rows.Add("voters", recordtext.IDs(f.Voters, t.limit(100)))
	}
	t.table(rows)
	t.refused("quorum-state", f.Malformed)
}

func idOr(id int32, none string) string {
	if id == -1 {
		return none
	}
	return strconv.Itoa(int(id))
}

func (t *dumpText) CleanShutdown(f *checkpoint.CleanShutdown) {
	t.line("  this file's presence means that the log directory was shut down cleanly")
	if f.HasBrokerEpoch {
		t.linef("  broker epoch %d", f.BrokerEpoch)
	} else {
		t.line("  no broker epoch: the file is empty (normal before Kafka 3.7) or Kafka cannot parse it")
	}
}

func (t *dumpText) Other(_, description string) {
	for _, line := range page.Wrap("  ", description) {
		t.line(line)
	}
}

// newPairs returns a table of names and values, without a header.
func newPairs() *page.Table { return &page.Table{Header: []string{"", ""}} }
