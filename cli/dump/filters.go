package dump

import (
	"fmt"
	"slices"

	"kafsck/format/checkpoint"
	"kafsck/internal/lists"
	"kafsck/records/query"
)

// This file applies the filters to files that were named by themselves.

// isOffsetCheckpoint reports whether files of this kind have an entry for each partition.
func (k Kind) isOffsetCheckpoint() bool {
	return slices.Contains([]Kind{kindWatermarks, kindRecovery, kindLogStarts, kindCleaner}, k)
}

// selectsFile applies --topic, --partition and --broker, and notes a filter that cannot apply to the file.
func (in *Inputs) selectsFile(t *target) bool {
	dir := t.owner.dir
	if (dir != nil && !in.selects(dir)) || !in.SelectsBroker(t.owner.broker) {
		in.leftOut++
		return false
	}
	in.selected++
	if in.Input.IsFiltered() && dir == nil && !t.kind.isOffsetCheckpoint() {
		in.noteOnce("--topic and --partition do not apply to %s, because it is in no partition's directory", t.path)
	}
	isText := !t.kind.isLog() && !t.kind.isIndex() && !t.kind.isZooKeeper()
	if isText && in.hasRange() {
		in.noteOnce("--offsets, --positions, --times and --epochs do not apply to a text file such as %s", t.path)
	}
	return true
}

// noteLeftOut explains an empty answer.
func (in *Inputs) noteLeftOut() {
	if in.leftOut > 0 && in.selected == 0 {
		in.noteOnce("the filters select none of the named files")
	}
}

func (in *Inputs) noteOnce(format string, args ...any) {
	if !in.Quiet && !slices.Contains(in.noted, format) {
		in.noted = append(in.noted, format)
		in.Complain("note: "+format, args...)
	}
}

// selectEntries returns the entries of an offset checkpoint that the filters select. If --where does not match the file,
// it is tried with the partition of each entry.
func (d *Dumper) selectEntries(line query.Line) *checkpoint.OffsetFile {
	f := *line.Offsets
	isByEntry := !d.where.match(line)
	matching := ""
	f.Entries = lists.Filter(f.Entries, func(e checkpoint.OffsetEntry) bool {
		isSelected := d.Input.Selects(e.Topic, e.Partition)
		if !isSelected || !isByEntry {
			return isSelected
		}
		d.where.at.Partition = fmt.Sprint(e.Topic, "-", e.Partition)
		if !d.where.match(line) {
			return false
		}
		matching = d.where.at.Partition
		return true
	})
	if isByEntry {
		d.where.at.Partition = matching // the file matches if any entry does
	}
	return &f
}
