package runbook

import (
	"slices"

	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/steps"
	"kafsck/logdir"
)

// hasOnlyRenamedLogs reports whether the inputs show neither the partition nor the brokers that a step would concern.
func (r *runbook) hasOnlyRenamedLogs() bool {
	seen := &r.Case.Seen
	return r.Planned == nil && seen.UnknownIdentity > 0 && seen.UnknownIdentity == seen.Partitions
}

// nameCopies returns the steps for logs without Kafka's names. One of them never supplies a repair or a restore of another.
func (r *runbook) nameCopies() steps.List {
	c := r.Case
	switch {
	case c.Missing().Partitions > 0 || slices.Contains(c.Classes(), verdict.Differs) || slices.Contains(c.Classes(), verdict.LosesAnyway):
		r.add(steps.KeepStopped, "keep stopped", nil, "Keep these copies. If one of their brokers is down, keep it stopped%s", startRisk).IfDown = true
		r.add(steps.AddInput, "name the copies", nil, "Run kafsck on the log directories or the bundles of all nodes. If you have only these logs, %s, and run it on those.", logdir.CopyLayout)
	case r.addUncopied():
	case r.needsPlan():
		r.inspect("repair", "See what can be repaired from each log alone.")
	case c.Class() > verdict.OK:
		r.inspect("check", "See the details.")
	}
	return r.list
}

// addUncopied asks for the rest of logs of which only a part may have been copied, and reports whether there are any.
func (r *runbook) addUncopied() bool {
	if r.Case.Seen.LossUncopied {
		r.add(steps.AddInput, "add the earlier segments", nil, "Add the earlier segments of the partitions that lost records, from the leader too, and run this again. Without them, an export lacks some of those records.")
		return true
	}
	if r.Case.Seen.Uncopied == 0 {
		return false
	}
	r.add(steps.AddInput, "add the later segments", nil, "Add the later segments, and run this again. If the broker has none, run kafsck on its entire log directory.")
	return true
}
