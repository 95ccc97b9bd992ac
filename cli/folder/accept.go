package folder

import (
	"bytes"
	"context"
	"encoding/json"
	"math"
	"slices"

	"kafsck/cli/input"
	"kafsck/cli/statement"
	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/internal/spans"
	"kafsck/replica"
	"kafsck/verdict"
	"kafsck/verdict/closing"
	"kafsck/verdict/keep"
)

// Scope limits an --accept-loss to the records that were in danger or missing when it was given.
type Scope struct {
	// Evidence is how many entries of Folder.Earlier had been taken by then.
	Evidence int `json:"evidence"`
	// Safe are the records of the matching topics that every replica had.
	Safe verdict.Saved `json:"safe"`
	// Checked is set if the closing check was made. The answer then covers only Missing and AtRisk.
	Checked bool `json:"checked,omitempty"`
	// Missing has what that check did not find, by partition.
	Missing map[string][]missingRange `json:"missing,omitempty"`
	// AtRisk are the records that only some replicas had.
	AtRisk verdict.Saved `json:"atRisk,omitempty"`
}

// missingRange is a gap of the closing check. Without records, it stands for a partition that could not be compared.
type missingRange struct {
	TopicID string `json:"topicId"`
	Epoch   int32  `json:"epoch"`
	From    int64  `json:"from"`
	To      int64  `json:"to"`
	Records int64  `json:"records"`
}

func rangeOf(old *model.Partition, lost *closing.Gap) missingRange {
	if lost == nil {
		return missingRange{TopicID: old.TopicID}
	}
	return missingRange{old.TopicID, lost.Epoch, lost.From, lost.To, lost.Records}
}

// covers reports whether all records of a gap were missing or in danger. lost is nil for the entire partition.
func (s *Scope) covers(old *model.Partition, lost *closing.Gap) bool {
	safe, wasInService := s.Safe[old.Name][old.TopicID]
	switch {
	case lost == nil:
		return !wasInService || slices.Contains(s.Missing[old.Name], rangeOf(old, nil))
	case !s.Checked:
		return len(spans.Clip(safe[lost.Epoch], lost.From, lost.To)) == 0
	}
	// A gap can span records that were back at that time, so the numbers have to fit too.
	var records int64
	given := keep.Holding{}
	for _, x := range spans.Clip(s.AtRisk[old.Name][old.TopicID][lost.Epoch], lost.From, lost.To) {
		given.Add(lost.Epoch, x.From, x.To)
		records += x.To - x.From
	}
	for _, x := range s.Missing[old.Name] {
		overlaps := x.Epoch == lost.Epoch && x.From < lost.To && lost.From < x.To
		if x.TopicID == old.TopicID && overlaps {
			given.Add(x.Epoch, x.From, x.To)
			records += x.Records
		}
	}
	return lost.Records <= records && len(given.Lacks(lost.From, lost.To, lost.Epoch)) == 0
}

func (s *Stored) accepts(topic string) bool {
	return s.Flag == statement.AcceptLoss && input.Patterns{s.Value}.Match(topic)
}

// scopeOf returns the scope of an --accept-loss that is given on some inputs, when the folder has these rounds.
func scopeOf(ctx context.Context, s *Stored, inc *incident.Incident, rounds []Round, checked bool) *Scope {
	scope := &Scope{Safe: verdict.Saved{}, AtRisk: verdict.Saved{}, Checked: checked, Missing: s.missing}
	for i := range rounds {
		scope.Evidence += max(len(rounds[i].kept), 1)
	}
	onlyLogs := inc.With(func(o *incident.Options) {
		*o = incident.Options{Quick: true, Match: func(topic string, _ int32) bool { return s.accepts(topic) }}
	})
	for p := range onlyLogs.Partitions(ctx) {
		live := p.ReadableLive()
		if len(live) == 0 || p.Removal != "" {
			continue
		}
		common := keep.Intact(p, live[0])
		for _, c := range live {
			common = common.Without(common.Without(keep.Intact(p, c)))
			common.Remove(replica.Span{From: math.MinInt64, To: c.Log.LogStartOffset})
		}
		scope.Safe.Of(p.Name, p.TopicID).Merge(common)
		for _, c := range live {
			if rest := keep.Intact(p, c).Without(common); len(rest) > 0 {
				scope.AtRisk.Of(p.Name, p.TopicID).Merge(rest)
			}
		}
	}
	return scope
}

// Accepts implements closing.Options.Accepts. An answer of this command covers whatever is missing now, which it notes
// for its scope. A stored one covers only its scope, because logs can lose records while the metadata stay the same.
func (r *Run) Accepts(evidence int, old *model.Partition, lost *closing.Gap) bool {
	for i := range r.fresh {
		if s := &r.fresh[i]; s.accepts(old.Topic) {
			s.noteMissing(old.Name, rangeOf(old, lost))
			return true
		}
	}
	return slices.ContainsFunc(r.Statements, func(s Stored) bool {
		switch {
		case !s.accepts(old.Topic):
			return false
		case s.Scope == nil: // The first release recorded none. Its closed folders stay closed, and scopeReleasedAnswers deals with the others.
			return r.wasClosed
		}
		wasSeen := evidence < s.Scope.Evidence || s.Moment == r.Moment && s.Round == r.Latest().number
		return wasSeen && s.Scope.covers(old, lost)
	})
}

func (s *Stored) noteMissing(partition string, x missingRange) {
	if s.missing == nil {
		s.missing = map[string][]missingRange{}
	}
	if !slices.Contains(s.missing[partition], x) {
		s.missing[partition] = append(s.missing[partition], x)
	}
}

// hasAcceptance reports whether the folder has an --accept-loss already, with the same scope.
func (r *Run) hasAcceptance(s Stored) bool {
	text, _ := json.Marshal(s)
	return s.Scope != nil && slices.ContainsFunc(r.Statements, func(old Stored) bool {
		oldText, _ := json.Marshal(old)
		return bytes.Equal(text, oldText)
	})
}

// AcceptsDeletion reports whether the operator has given up a deleted topic. A topic that was in service at that time,
// or that only a pattern on earlier evidence matches, may have been deleted by another mistake.
func (r *Run) AcceptsDeletion(topic string) bool {
	return slices.ContainsFunc(slices.Concat(r.Statements, r.fresh), func(s Stored) bool {
		switch {
		case !s.accepts(topic):
			return false
		case s.Moment == r.Moment: // a deletion changes the metadata
			return true
		case s.Scope == nil:
			return r.wasClosed
		}
		isMeant := s.Value == topic || s.Round == r.Latest().number
		return isMeant && s.Scope.Safe[topic+"-0"] == nil
	})
}
