package narrate

import (
	"fmt"
	"path"
	"slices"

	"kafsck/format/archive"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/visible"
	"kafsck/logdir"
	"kafsck/replica"
)

// DumpCommand returns the command that prints a partition's first lost records that still exist in some copy, along
// with the other records lost in the same event. It returns "" if no copy has any lost records.
func DumpCommand(typed func(path string) string, x *model.Partition) string {
	for _, grade := range []commitment.Grade{commitment.Yes, commitment.Unknown} {
		for i := range x.Losses {
			first := &x.Losses[i]
			if first.Committed != grade || first.Basis != "copy" {
				continue
			}
			var fork []model.Loss
			for _, l := range x.Losses[i:] {
				sameFork := l.Election != nil && first.Election != nil && *l.Election == *first.Election
				if l.Basis == "copy" && l.Counts() && (len(fork) == 0 || sameFork || l.Cause == first.Cause && *l.From == *fork[len(fork)-1].To) {
					fork = append(fork, l)
				}
			}
			return dumpLosses(typed, x, fork)
		}
	}
	return ""
}

// DumpLoss returns the command that prints the records of a loss, or "" if no copy holds them.
func DumpLoss(typed func(path string) string, x *model.Partition, l *model.Loss) string {
	if l.Basis != "copy" {
		return ""
	}
	return dumpLosses(typed, x, []model.Loss{*l})
}

// dumpLosses returns the command that prints the records of losses, which are in ascending order. In a compacted
// partition each replica may have different lost records, so the command may read several replicas.
func dumpLosses(typed func(path string) string, x *model.Partition, losses []model.Loss) string {
	const mostFiles = 3 // if a replica has more files than this, the command names its directory instead
	var copies []model.CopyRef
	files := map[model.CopyRef][]string{}
	for _, l := range slices.Backward(slices.Collect(model.Pieces(losses))) { // the longest copy first
		at := max(slices.IndexFunc(l.Copies, func(c model.CopyRef) bool { return files[c] != nil }), 0)
		for _, f := range slices.Backward(holding(x, l.Copies[at], *l.From, *l.To)) {
			c := l.Copies[at]
			if files[c] == nil {
				copies = append(copies, c)
			}
			if !slices.Contains(files[c], f.Path) {
				files[c] = slices.Insert(files[c], 0, f.Path)
			}
		}
	}
	if len(copies) == 0 {
		return ""
	}
	parts := []string{"kafsck", "dump", "--offsets", fmt.Sprintf("%d..%d", *losses[0].From, *losses[len(losses)-1].To-1), "--records"}
	for _, c := range slices.Backward(copies) {
		if len(files[c]) > mostFiles && c.State == replica.Live {
			files[c] = []string{path.Dir(files[c][0])}
		}
		for _, file := range files[c] {
			if archive.IsPipe(typed(file)) { // it cannot be read again
				return ""
			}
			parts = append(parts, typed(file))
		}
	}
	return visible.Command(parts...)
}

// holding returns the segment files of a copy that contain the offsets [from, to).
func holding(x *model.Partition, ref model.CopyRef, from, to int64) []*logdir.File {
	for _, c := range x.Copies {
		if c.Err != nil || c.Log == nil || c.Broker != ref.Broker || c.State != ref.State || len(c.Log.Segments) == 0 {
			continue
		}
		// A copy is named by its directory or, if it was set aside, by its first file.
		if c.Dir != ref.File && c.Log.Segments[0].Log.Path != ref.File {
			continue
		}
		var files []*logdir.File
		for i, s := range c.Log.Segments {
			last := i+1 == len(c.Log.Segments)
			if s.BaseOffset < to && (last || c.Log.Segments[i+1].BaseOffset > from) {
				files = append(files, s.Log)
			}
		}
		return files
	}
	return nil
}
