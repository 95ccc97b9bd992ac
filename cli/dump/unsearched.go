package dump

import (
	"context"

	"kafsck/cli/console"
	"kafsck/internal/words"
	"kafsck/records/search"
	"kafsck/replica"
	"kafsck/report"
	"kafsck/report/dumptext"
)

// maxNamedGaps is the number of gaps that the text names. JSON has all of them.
const maxNamedGaps = 10

// Unsearched collects the parts of the files in which a search may have missed records.
type Unsearched struct {
	JSON  *report.JSON // nil without JSON output
	Bytes int64

	count int
	first []search.Gap
}

// Add records a gap in a file.
func (u *Unsearched) Add(f *dumptext.DumpFile, g search.Gap) {
	u.Bytes += g.Length
	u.count++
	if len(u.first) < maxNamedGaps {
		u.first = append(u.first, g)
	}
	if u.JSON != nil {
		u.JSON.Unsearched(f, report.Unsearched{Position: g.Position, Length: g.Length, From: g.From, To: g.To, Why: g.Why})
	}
}

// Report names the gaps on standard error, where a pipe does not hide them.
func (u *Unsearched) Report(a *console.App) {
	for _, g := range u.first {
		a.Complain("could not search %s", g)
	}
	if more := u.count - len(u.first); more > 0 {
		a.Complain("could not search %s; --json lists all", words.Count(more, "more part", "more parts"))
	}
}

// HolesAfter returns the selected offsets that a log lacks between a file and its next segment, and that neither the cleaner
// nor a deletion explains. from is the offset after the last batch that was read of the file.
func (m *Marker) HolesAfter(ctx context.Context, file *LogFile, from int64) (holes []search.Gap) {
	if file.Dir == nil || file.isOfMetadata() {
		return nil
	}
	m.enter(file)
	x := m.holderOf(ctx, file)
	if x == nil || x.log == nil || x.isSetAside {
		return nil
	}
	for _, a := range x.log.Damage(false) {
		hole := search.Gap{File: x.name, Position: file.Content.Size, From: max(a.From, from, x.log.DenseFrom()), To: min(a.To, file.NextBaseOffset),
			Why: "no segment has them", Damage: true}
		if replica.IsGap(a) && hole.From < hole.To && file.Offsets.Overlaps(hole.From, hole.To-1) {
			holes = append(holes, hole)
		}
	}
	return holes
}
