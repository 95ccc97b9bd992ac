package diagnosis

import (
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/report/page"
	"kafsck/verdict"
)

// This file serves the users of the released Go API, whose Scope has no verdict. Triage then adds up its own.

type ownVerdict struct {
	open     *verdict.Case
	findings []finding.Finding
	unread   int
}

func (t *Triage) openOwn(isEmpty bool) {
	if t.own.open == nil {
		in := page.InputsOf(t.Scope)
		in.Coverage.HasOneBroker = t.OneBroker
		in.Coverage.Empty = isEmpty
		in.Coverage.Quick = verdict.QuickScope{Used: t.Scope.Quick.Used}
		t.own.open = verdict.Open(in, t.question())
	}
}

func (t *Triage) addToOwn(x *model.Partition) {
	if t.Scope.Verdict == nil {
		t.openOwn(false)
		t.own.open.Add(x)
	}
}

// shownVerdict returns the verdict of the answer, unless the caller has kept none.
func (t *Triage) shownVerdict() *verdict.Case {
	s := t.Scope
	if s.Verdict != nil {
		return t.answer.Case
	}
	t.openOwn(s.Partitions+s.MetadataLogs+len(t.items) == 0 && s.History == nil)
	unread := t.own.open.Unread + t.own.unread
	if t.lossOnly {
		unread = max(unread, s.Errors)
	}
	return verdict.Finish(t.own.open, verdict.Ending{Findings: t.own.findings, Unread: unread, Closing: s.Closing, BeforeRepair: s.BeforeRepair})
}
