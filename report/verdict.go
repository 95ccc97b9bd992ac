package report

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/decision"
	"kafsck/internal/steps"
	"kafsck/report/page"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
	"kafsck/verdict/runbook"
)

type verdictLine struct {
	Type        string           `json:"type"`
	Class       string           `json:"class"`
	Headline    string           `json:"headline"`
	Lost        totalsLine       `json:"lost"`
	AtRisk      totalsLine       `json:"atRisk"`
	Repairable  totalsLine       `json:"repairable"`
	Uncommitted verdict.Count    `json:"uncommitted"`
	KeepStopped []brokerID       `json:"keepStopped"`
	Events      []lossEventLine  `json:"events"`
	Crashes     []crashEventLine `json:"crashes"`
	Quick       *quickLine       `json:"quick,omitempty"`
	Remains     []remainsLine    `json:"remains,omitempty"`
	Resume      string           `json:"resume,omitempty"`
	LeftOut     int              `json:"uncountedPartitions,omitempty"`
	Stated      []string         `json:"stated,omitempty"`
	Unseen      verdict.Unseen   `json:"unseen,omitzero"`
	Start       []decision.Start `json:"start,omitempty"`
	Done        bool             `json:"done,omitempty"`
	OnlyStart   bool             `json:"onlyHoldsStart,omitempty"`
}

type totalsLine struct {
	Partitions   int              `json:"partitions"`
	Committed    verdict.Count    `json:"committed"`
	Unproven     verdict.Count    `json:"unproven"`
	Acknowledged verdict.Count    `json:"acknowledged,omitzero"`
	Recoverable  verdict.Count    `json:"recoverable"`
	HeldBy       []brokerID       `json:"heldBy"`
	Keys         *model.KeyCounts `json:"keys,omitempty"`
}

type lossEventLine struct {
	Cause  string `json:"cause"`
	Leader *int32 `json:"leader"`
	periodFields
	Lost   totalsLine `json:"lost"`
	Groups []string   `json:"groups"`
}

type periodFields struct {
	FromTime   *string `json:"fromTime"`
	FromTimeMs *int64  `json:"fromTimeMs"`
	ToTime     *string `json:"toTime"`
	ToTimeMs   *int64  `json:"toTimeMs"`
}

type hotCopyLine struct {
	Type   string   `json:"type"`
	Broker brokerID `json:"broker"`
	periodFields
	Proved bool   `json:"proved"`
	Why    string `json:"why"`
}

type undeterminedLine struct {
	Type      string   `json:"type"`
	Partition string   `json:"partition"`
	TopicID   *string  `json:"topicId"`
	Broker    brokerID `json:"broker"`
	From      int64    `json:"from"`
	To        int64    `json:"to"`
	Why       string   `json:"why"`
	Detail    string   `json:"detail,omitempty"`
	Collect   string   `json:"collect,omitempty"`
}

// Verdict writes the verdict on all inputs.
func (j *JSON) Verdict(c *verdict.Case) { j.Line(verdictLineOf(c)) }

// VerdictBefore is Verdict for a run that ends with steps. It adds the closing check and the command that goes on.
func (j *JSON) VerdictBefore(list steps.List, c *verdict.Case, p *page.Paths) {
	l := verdictLineOf(c)
	l.Start = list.Decisions()
	l.Resume = runbook.Resume(list, page.Commands(p))
	if f := page.Commands(p).Folder; f != nil {
		l.Stated = f.Stated
	}
	l.KeepStopped = brokerIDsOf(runbook.KeptStopped(list, c))
	l.Done = verdict.AboveFailOn(c).IsDone()
	j.comparisons(&c.Asked)
	j.closing(c.Closing)
	j.Line(l)
}

func verdictLineOf(c *verdict.Case) verdictLine {
	c = verdict.AboveFailOn(c)
	first := narrate.Headlines(c)[0]
	class := max(c.Class(), first.Class)
	l := verdictLine{"verdict", class.String(), first.Word + " " + first.Text, totalsLineOf(c.Gone), totalsLineOf(c.AtRisk), totalsLineOf(c.Repairable),
		c.Uncommitted, brokerIDsOf(verdict.Union(c.Advice.KeepStopped, slices.Concat(c.Advice.ExtendFirst, c.Advice.Wait.KeepStopped)...)), []lossEventLine{}, crashEventLines(&c.Crashes), quickLineOf(c.Quick), remainsLines(&c.Remains), "", c.LeftOut, nil, c.Unseen, nil, false, first.StartWarning}
	for _, e := range c.Events() {
		l.Events = append(l.Events, lossEventLine{e.Cause, atLeast0(e.Leader), periodOf(e.FromMs, e.ToMs), totalsLineOf(e.Totals), append([]string{}, e.Groups...)})
	}
	return l
}

// Undetermined writes the crashes of a partition, its undetermined ranges, and the detail that would refine its counts.
func (j *JSON) Undetermined(p *model.Partition) {
	j.crashes(p.Name, p.TopicID, p.Crashes)
	for _, u := range p.Undetermined {
		j.Line(undeterminedLine{"undetermined", p.Name, text(p.TopicID), brokerOf(u.Broker), u.From, u.To, u.Why, u.Detail, u.Collect})
	}
	for _, u := range p.Refinements {
		j.Line(undeterminedLine{"refinement", p.Name, text(p.TopicID), brokerOf(u.Broker), u.From, u.To, u.Why, u.Detail, u.Collect})
	}
}

func (j *JSON) hotCopies(list []model.HotCopy) {
	for _, h := range list {
		j.Line(hotCopyLine{"hot-copy", brokerOf(h.Broker), periodOf(h.FromMs, h.ToMs), h.Proved, h.Why})
	}
}

func totalsLineOf(t verdict.Totals) totalsLine {
	return totalsLine{t.Partitions, t.Committed, t.Unproven, t.Acknowledged, t.Recoverable, brokerIDsOf(t.Holders), t.Keys.IfKnown()}
}

func periodOf(from, to int64) (p periodFields) {
	p.FromTime, p.FromTimeMs = timestamp(from)
	p.ToTime, p.ToTimeMs = timestamp(to)
	return p
}

func brokerIDsOf(refs []model.BrokerRef) []brokerID {
	out := make([]brokerID, len(refs))
	for i, b := range refs {
		out[i] = brokerOf(b)
	}
	return out
}
