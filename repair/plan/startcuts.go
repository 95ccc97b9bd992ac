package plan

import (
	"slices"

	"kafsck/broker"
	"kafsck/internal/spans"
	"kafsck/replica"
)

// StartCut is what a broker start removes from one .log file.
type StartCut struct {
	Act      string // broker.ActTruncate, ActDelete or ActMarkDeleted
	File     string // base name
	Position int64  // the first byte removed
	Bytes    int64
	From, To int64 // offsets [From, To); both 0 if there are none or they are unknown
	Why      string
}

// StartCuts returns what a start removes from the .log files of a partition. A segment that the start replaces by the
// cleaner's complete output does not count.
func StartCuts(l *broker.Loaded) (out []StartCut) {
	if l == nil {
		return nil
	}
	for _, a := range l.Actions {
		if a.Effect() == broker.ShortensLog {
			out = append(out, StartCut{a.Action, a.File, a.Position, a.Bytes, a.From, a.ToOffset, a.Why})
		}
	}
	return out
}

// Beyond returns the cuts of after whose bytes or offsets are not covered by the cuts of before.
//
//	before    0.log  | 0–9 | damaged ~~~~~~~~~|
//	after     0.log  | 0–9 | damaged ~~~~~~~~~|   none beyond
//	after     0.log  |~~~~~~~~~~~~~~~~~~~~~~~~|   beyond: 0–9 are cut too
func Beyond(after, before []StartCut) (out []StartCut) {
	var cut []replica.Span
	for _, c := range before {
		cut = append(cut, replica.Span{From: c.From, To: c.To})
	}
	cut = spans.Merge(cut)
	for _, c := range after {
		if !slices.ContainsFunc(before, func(o StartCut) bool {
			return o.File == c.File && o.Position <= c.Position && o.Position+o.Bytes >= c.Position+c.Bytes
		}) && (c.From >= c.To || !spans.Contains(cut, c.From, c.To)) {
			out = append(out, c)
		}
	}
	return out
}
