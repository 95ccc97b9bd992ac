package runbook

import (
	"slices"

	"kafsck/broker/kafkacmd"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/decision"
	"kafsck/internal/steps"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/verdict"
	"kafsck/verdict/starts"
)

// removeCauses adds the corrections by hand that a plan has to wait for, and notes whose start has failed.
func (r *runbook) removeCauses() (ends bool) {
	x := r.restart
	if r.obstacles().Has(decision.Denied) && len(r.Case.Seen.Brokers) <= 1 {
		r.toStart = verdict.Union(r.toStart, r.withoutRunning(r.Case.Seen.Brokers)...)
		r.list = append(r.list, Repeat("This user may not read "+words.Few(r.UnreadPaths, examples)+". Run this again as root, or as Kafka's user.", "sudo "+r.Again(r.Verb)))
		return true
	}
	// A plan cannot list a log directory while it holds a folder that cannot be read.
	if len(x.Blocking) > 0 && x.Blocking[0].Code == finding.ForeignDirectory {
		r.toStart = verdict.Union(r.toStart, slices.DeleteFunc(verdict.BrokerNamed(x.Blocking[0].At.Broker), r.Nodes.SeemsToServe)...)
		r.byHand(&x.Blocking[0])
		return r.runAgain()
	}
	for _, f := range x.Failed {
		if b := failedBroker(&f); b.Name != "" && !r.Nodes.IsProvedRunning(b) && !r.isDead(b.ID) {
			r.toStart = verdict.Union(r.toStart, b)
		}
	}
	// The only node of a cluster has nobody to fetch from, and its start reuses the offsets of removed files.
	if at := slices.IndexFunc(x.Unrepaired, func(f finding.Finding) bool { return f.Code == finding.MetadataLogDamaged }); at >= 0 && len(r.toStart) > 0 && r.Metadata.SnapshotOnly {
		r.byHand(&x.Unrepaired[at])
	}
	return false
}

// correctFinding ends the list with the advice on the first finding that keeps a broker stopped, because one fault often causes
// the others. It reports whether there is one.
func (r *runbook) correctFinding(kinds ...decision.Obstacle) (ends bool) {
	found := r.obstacles().For(r.toStart...).Of(kinds...)
	if len(found) == 0 {
		return false
	}
	causesOthers := func(o starts.Obstacle) bool {
		return o.Finding.Code == finding.FileUnreadable || o.Finding.Content != nil
	}
	f := found[max(0, slices.IndexFunc(found, causesOthers))].Finding
	first := len(r.list)
	r.byHand(f)
	if len(r.list) > first {
		r.addCure(&r.list[first], f)
	}
	if r.inPlace == nil {
		return r.runAgain()
	}
	r.toStart = verdict.Union(r.toStart, verdict.BrokerNamed(f.At.Broker)...)
	r.list = append(r.list, GoOn(r.inPlace.Repeat()))
	return true
}

// addCure gives the advice on a finding its command, if the inputs are one node.
func (r *facts) addCure(s *steps.Step, f *finding.Finding) {
	one := &r.Metadata.OneDisk
	lacksID := f.Code == finding.MetaPropertiesMissing || f.Code == finding.MetaPropertiesMalformed
	switch {
	case f.Code == finding.FileUnreadable && one.User != "":
		dirs := r.ownDirs()
		s.Text = "As root, give the files back to Kafka's user."
		s.GoOn(r.explainOwnDirs())
		s.Command = visible.Command(slices.Concat([]string{"chown", "-RH", one.User}, dirs)...) + " && " + visible.Command(slices.Concat([]string{"chmod", "-R", "u+rwX"}, dirs)...)
		s.OnBroker = true
	case lacksID && r.isOneDisk() && r.restart.ClusterID == "":
		s.GoOn("The command only shows the cluster.id.")
		s.Command = kafkacmd.ClusterID()
	}
}

// failedBroker returns the broker of a failed start. It has no name if the log does not show one.
func failedBroker(f *finding.Finding) model.BrokerRef {
	if named := verdict.BrokerNamed(f.At.Broker); len(named) > 0 {
		return named[0]
	}
	return model.BrokerRef{ID: -1}
}

// adviseOnFailedStarts adds what only the server logs show. It works on the finished list, and puts the advice just
// before the first start, so that it never takes the place of a step that the files call for.
func (r *runbook) adviseOnFailedStarts() (ends bool) {
	at := slices.IndexFunc(r.list, func(s steps.Step) bool { return s.Kind == steps.Start })
	if at < 0 {
		if len(r.Unfinished) > 0 || slices.ContainsFunc(r.list, func(s steps.Step) bool { return s.Continues }) {
			return false // a later list has the start
		}
		at = len(r.list)
	}
	isEmpty := len(r.list) == 0
	rest := slices.Clone(r.list[at:])
	r.list = r.list[:at]
	var unseen []model.BrokerRef
	for _, f := range r.restart.Failed {
		switch b := failedBroker(&f); {
		case r.isDead(b.ID):
		case slices.Contains(r.Case.Seen.Absent, b.ID):
			unseen = verdict.Union(unseen, b)
		case isEmpty || f.Unrepairable, f.ByHand != "" && !r.filesShowCause(b):
			r.byHand(&f)
		}
	}
	if len(unseen) > 0 && !r.waitsForEvidence() {
		r.addDisks(unseen, "did not start")
		return true
	}
	r.list = append(r.list, rest...)
	return false
}

// filesShowCause reports whether the files of a broker need a repair, or have had one.
func (r *facts) filesShowCause(b model.BrokerRef) bool {
	repaired := slices.Concat(r.restart.Damaged, r.repairedBefore())
	mayBeRepaired := b.Name == "" && len(repaired) > 0
	return slices.Contains(repaired, b) || mayBeRepaired
}
