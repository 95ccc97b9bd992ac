package cli

import (
	"kafsck/incident"
	"kafsck/report/document"
	"kafsck/verdict"
)

// recovery returns what the receipts, the plans and the closing check say about an incident. gone is used if there was
// no such check.
func (s *session) recovery(gone *verdict.Permanent) *document.Recovery {
	x := s.scope.Closing
	if !s.hasClosingCheck() {
		x = &verdict.Closing{Permanent: *gone}
	}
	r := &document.Recovery{Aftermath: verdict.NewAftermath(&x.Permanent, x.Check), Closed: x.Closed}
	if x.Closed && !x.Check.Fails() {
		r.CheckedMs = s.run.Moment.TimeMs
	}
	if s.run != nil {
		r.WasStopped = s.run.WasStopped
	}
	for _, p := range s.paths.Applied {
		r.RepairedMs = max(r.RepairedMs, p.Plan.Made.UnixMilli())
	}
	return r
}

// isClosed reports whether the inputs are the folder of a closed incident.
func (s *session) isClosed() bool { return s.run != nil && s.run.Closed() && s.hasClosingCheck() }

// firstEvidence returns the inputs that show how the incident began, to be judged as the first verdict did.
func (s *session) firstEvidence() *incident.Incident {
	return s.earlier.First().With(func(o *incident.Options) {
		o.Files = true
		o.Known = s.opt.Known.Past()
	})
}

// isRestored reports whether receipts account for all that is wrong.
func (s *session) isRestored(v *verdict.Case) bool {
	if s.hasClosingCheck() && s.scope.Closing.Check.Fails() && !s.scope.Closing.Check.Outdated {
		return false
	}
	return len(s.opt.Known.Receipts()) > 0 && v.Class() <= verdict.Warning && v.Known.AtRisk.Partitions == 0
}
