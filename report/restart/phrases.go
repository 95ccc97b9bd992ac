package restart

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// harmlessWork describes the harmless actions of a start in one directory, in a few words.
func harmlessWork(ps *model.PartitionStart) string {
	var work verdict.StartWork
	work.Add(ps)
	var parts words.Phrases
	if work.Replaced > 0 {
		parts.Add("a finished compaction (.swap) replaces " + words.Quantity(work.Replaced, "segment"))
	}
	if verdict.CutsOnlyZeros(ps) {
		parts.Add(zerosProse(&ps.Cut))
	}
	if work.Recovered > 0 {
		parts.Add(words.Count(work.Recovered, "segment is", "segments are") + " read and reindexed")
	}
	if work.Indexes > 0 {
		parts.Add(words.Count(work.Indexes, "missing index is built", "missing indexes are built"))
	}
	if n := work.Unfilled; n > 0 {
		parts.Add(words.Count(n, "missing .timeindex is created empty", "missing .timeindex files are created empty"))
	}
	if ps.EpochFileRewritten {
		parts.Add("leader-epoch-checkpoint is rewritten")
	}
	return strings.Join(parts, ", ")
}

// savedProse lists the offsets in a file that should be saved.
func savedProse(f *verdict.DoomedFile) string {
	var parts words.Phrases
	for _, g := range f.Records {
		parts.Add(words.Offsets(g.From, g.To))
	}
	grade := ""
	if slices.ContainsFunc(f.Records, func(g model.GoneRecords) bool { return g.Committed == "yes" }) {
		grade = ", committed"
	}
	return words.List(narrate.FewRanges(parts)) + grade
}

// zerosProse describes a truncation that removes only zeros.
func zerosProse(c *model.CutTotals) string {
	return words.ExactBytes(c.Zeros) + " of zeros " + words.Plural(c.Zeros, "is", "are") + " truncated, but no record is lost"
}

// cutProse says how many records and bytes a start truncates.
func cutProse(c *model.CutTotals) string {
	rest := c.Bytes - c.Zeros - c.Torn
	switch {
	case c.Records > 0 && c.Damaged > 0:
		return fmt.Sprintf("it drops %s and %s (%s)", words.Records(c.Records), words.Quantity(c.Damaged, "damaged offset"), words.ExactBytes(c.Bytes))
	case c.Records > 0:
		return fmt.Sprintf("it drops %s (%s)", words.Records(c.Records), words.ExactBytes(c.Bytes))
	case c.Torn > 0 && rest == 0:
		return "it drops no complete record, only " + words.ExactBytes(c.Torn) + " of a partly written batch"
	case c.Zeros > 0:
		return fmt.Sprintf("it drops no complete record, only %s, of which %s are zeros", words.ExactBytes(c.Bytes), words.Comma(c.Zeros))
	}
	return "it drops no complete record, only " + words.ExactBytes(c.Bytes) + " of a damaged or partly written batch"
}

// watermarkShort is a short form of narrate.BelowWatermark, for use below a headline.
func watermarkShort(s verdict.PartitionSpan) string {
	return s.Partition + ": " + words.Offsets(s.From, s.To) + words.If(s.To == s.From+1, " was", " were") + " committed (" + words.Comma(s.To-s.From) + " in all)"
}

// doomedNouns returns the noun for what has to be copied: "directory" if all are -delete directories, otherwise "file".
func doomedNouns(list []verdict.DoomedFile) (one, many string) {
	for _, f := range list {
		if !f.Directory {
			return "file", "files"
		}
	}
	return "directory", "directories"
}

// possiblyCommitted returns the records that were committed or may have been.
func possiblyCommitted(list []model.GoneRecords) []model.GoneRecords {
	return lists.Without(list, func(g model.GoneRecords) bool { return !g.Counts() })
}
