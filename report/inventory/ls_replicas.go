package inventory

import (
	"fmt"
	"path"
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/replica"
	"kafsck/report/page"
	"kafsck/report/terminal"
)

// comparesReplicas reports whether the user has named partitions on a terminal. Each then gets one table with all its
// replicas, in place of a table for each log directory.
func (t *Listing) comparesReplicas() bool { return t.Width > 0 && t.Paths != nil && t.Paths.Proof }

var replicaHeader = []string{"BROKER", ">START", ">END", ">HIGH WATERMARK", ">RECOVERY POINT", ">EPOCH", ">SEGMENTS", ">BYTES", "NEWEST RECORD"}

func (t *Listing) replicaTable(x *model.Partition) []string {
	const indent = "  "
	table := page.Table{Header: slices.Clone(replicaHeader)}
	for _, c := range x.Copies {
		if c.State.IsSetAside() {
			continue
		}
		cells := rowOf(x, c)
		recovery := "?"
		if c.Log != nil && c.Err == nil {
			recovery = offsetCell(c.Log.RecoveryPoint)
		}
		table.Add(slices.Concat([]string{c.Broker.Name}, cells[2:5], []string{recovery}, cells[5:])...)
		for _, text := range replicaNotes(x, c) {
			t.note(&table, indent, text)
		}
	}
	if len(table.Rows) == 0 {
		return []string{visible.Escape(x.Name) + ": no replica is among the inputs", ""}
	}
	terminal.Fit(&table, t.Width-len(indent), ">SEGMENTS", "NEWEST RECORD", ">BYTES")
	return slices.Concat([]string{visible.Escape(x.Name)}, table.Lines(indent), []string{""})
}

// replicaNotes returns what sets a directory apart from an ordinary replica.
func replicaNotes(x *model.Partition, c *model.Copy) (notes []string) {
	sharesBroker := slices.ContainsFunc(x.Copies, func(o *model.Copy) bool { return o.Broker == c.Broker && o.Dir != c.Dir })
	if sharesBroker || c.State != replica.Live || path.Base(c.Dir) != x.Name {
		notes = append(notes, words.When(c.State != replica.Live, string(c.State)+", ")+"in "+visible.Escape(c.Dir))
	}
	for _, other := range x.Copies {
		if other.State.IsSetAside() && other.Dir == c.Dir {
			notes = append(notes, asideProse(other))
		}
	}
	if c.Log == nil {
		return notes
	}
	dir := c.Log.Partition
	if dir.LogDir.Live {
		notes = append(notes, holdsLock)
	}
	for _, f := range dir.Unknown {
		notes = append(notes, unknownProse("", f))
	}
	return notes
}

func offsetCell(offset *int64) string {
	if offset == nil {
		return "-"
	}
	return fmt.Sprint(*offset)
}
