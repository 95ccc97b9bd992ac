package state

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/words"
	"kafsck/verdict"
)

// Scope is the part of the inputs that a search or a list covers: one partition, one topic, or all.
type Scope struct {
	Topic     string // "" means all topics
	Partition int    // index into Session.Refs; -1 means all partitions of Topic
}

// Everything is the scope of all topics.
var Everything = Scope{Partition: -1}

// Scoped is a screen that shows, or has selected, a topic or a partition.
type Scoped interface{ Scope() Scope }

// ScopeOf returns the scope of one partition.
func (w *Session) ScopeOf(index int) Scope { return Scope{w.Refs[index].Topic, index} }

// Indexes returns the partitions in a scope.
func (w *Session) Indexes(s Scope) (indexes []int) {
	if s.Partition >= 0 {
		return []int{s.Partition}
	}
	for i := range w.Refs {
		if s.Topic == "" || w.Refs[i].Topic == s.Topic {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

// Describe names a scope: "orders-0", "topic orders" or "all topics".
func (w *Session) Describe(s Scope) string {
	if s.Partition >= 0 {
		return w.NameOf(s.Partition)
	}
	return words.If(s.Topic == "", "all topics", "topic "+s.Topic)
}

// Flags returns the flags that limit a command to a scope.
func (w *Session) Flags(s Scope) []string {
	switch {
	case len(w.assumptions()) > 0: // dump and grep know each log by its own name
	case s.Partition >= 0:
		return []string{"--partition", w.NameOf(s.Partition)}
	case s.Topic != "":
		return []string{"--topic", s.Topic}
	}
	return nil
}

// LostRange is the offsets [From, To) that the leader lacks. Each of Copies has all their records.
type LostRange struct {
	From, To int64
	Copies   []model.CopyRef
}

// lostRanges returns the lost ranges of a partition that some copy still has.
func lostRanges(p *model.Partition) (ranges []LostRange) {
	for l := range model.Pieces(p.Losses) {
		if l.Counts() && l.From != nil && l.To != nil && len(l.Copies) > 0 {
			ranges = append(ranges, LostRange{*l.From, *l.To, l.Copies})
		}
	}
	return ranges
}

// Missing adds up the records that the leaders in a scope lack, over the partitions analysed so far. If classes are
// given, it counts only those classes.
func (w *Session) Missing(s Scope, classes ...verdict.Class) (sum verdict.Totals) {
	for _, i := range w.Indexes(s) {
		if summary := w.SummaryOf(i); summary != nil {
			for _, part := range summary.Parts {
				if classes == nil || slices.Contains(classes, part.Class) {
					sum.Add(part.Totals)
				}
			}
		}
	}
	return sum
}

// DescribeMissing counts the records that the leaders in a scope lack. If some are only at risk, it adds the lost and
// at-risk counts, as on the first screen.
func (w *Session) DescribeMissing(s Scope) string {
	lost, atRisk := w.Missing(s, verdict.Lost, verdict.MaybeLost), w.Missing(s, verdict.AtRisk)
	phrase := w.Missing(s).Phrase()
	switch {
	case atRisk.Partitions == 0:
		return phrase
	case lost.Partitions == 0:
		return phrase + " (" + atRisk.Lost().Cell() + " at risk, not gone yet)"
	}
	return phrase + " (" + lost.Lost().Cell() + " lost, " + atRisk.Lost().Cell() + " at risk)"
}

// SummaryOf returns the summary of a partition, or nil if no screen has analysed it yet.
func (w *Session) SummaryOf(index int) *Summary {
	if s := w.Summaries[index]; s != nil {
		return s
	}
	if p := w.Cached(index); p != nil {
		return summarize(p, new(verdict.Case).Add(p).Class)
	}
	return nil
}
