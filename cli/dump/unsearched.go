package dump

import (
	"kafsck/cli/console"
	"kafsck/internal/words"
	"kafsck/records/search"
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
