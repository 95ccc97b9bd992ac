package report

import (
	"kafsck/report/dumptext"
	"kafsck/report/jsonline"
)

// Unsearched is a range of a file in which a search may have missed records.
type Unsearched struct {
	Position, Length int64
	From, To         int64 // bounds of its offsets; -1 if unknown
	Why              string
}

type unsearchedLine struct {
	Type string `json:"type"`
	place
	Position int64  `json:"position"`
	Length   int64  `json:"length"`
	From     *int64 `json:"from"`
	To       *int64 `json:"to"`
	Why      string `json:"why"`
}

// Unsearched writes the line for a range of a file.
func (j *JSON) Unsearched(f *dumptext.DumpFile, u Unsearched) {
	j.Line(unsearchedLine{"unsearched", placeOfFile(f), u.Position, u.Length, jsonline.AtLeast0(u.From), jsonline.AtLeast0(u.To), u.Why})
}

// GrepTotals are the numbers at the end of grep.
type GrepTotals struct {
	Matches    int64 `json:"matches"`
	Searched   int64 `json:"recordsSearched"`
	Untested   int64 `json:"recordsNotSearched"`
	Undecoded  int64 `json:"recordsNotDecoded"`
	Unsearched int64 `json:"bytesNotSearched"`
	Errors     int   `json:"errors"`
}

type grepSummaryLine struct {
	Type     string `json:"type"`
	ExitCode int    `json:"exitCode"`
	GrepTotals
}

// GrepSummary ends the output of grep.
func (j *JSON) GrepSummary(exitCode int, totals GrepTotals) {
	j.Line(grepSummaryLine{"summary", exitCode, totals})
}
