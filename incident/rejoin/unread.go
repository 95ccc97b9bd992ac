package rejoin

import (
	"cmp"
	"slices"

	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/past"
	"kafsck/internal/lists"
	"kafsck/logdir/extent"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

// DeferToUnread turns what a short or damaged log lacks from a loss into damage, while an in-sync replica is neither read nor
// dead. The metadata of a broker that is down still name it as the leader, so its log seems to be the partition's.
func DeferToUnread(opt *model.Options, p *model.Partition) {
	if isOnlyNamedFiles(p) {
		deferOwnFaults(p, p.Copies[0], opt.Files)
		return
	}
	// A replica that has left the ISR may still have all that was committed.
	isOtherDown := p.Asked != nil && p.Asked.Outcome == model.AskedFollowerDown
	if !(model.HasUnreadPeer(p) || isOtherDown) || p.PendingCrash() != nil {
		return
	}
	for f := range lists.Pointers(p.Findings) {
		lacksCommitted := check.Has(f.Code, check.Tail) && f.At.From >= 0 && f.At.From < f.At.To
		if lacksCommitted && f.Severity == finding.Warning {
			f.Severity = finding.Damage
		}
	}
	if p.Ruling.Outline != nil { // the leader has shown what it has
		return
	}
	own := p.Ruling.LeaderCopy
	if live := p.Live(); own == nil && len(live) == 1 && live[0].AtStart == model.KeepsDamage {
		own = live[0] // a partition without a leader has not lost what only this replica has damaged
	}
	if !own.Readable() {
		return
	}
	mayBeOnlyNode := p.Cluster.State == nil && !p.Cluster.UsesZooKeeper() // its loss must not pass for mere damage
	hasFinding := opt.Files && (own.AtStart != model.FindsIntact || p.Asked.IsReplaced())
	deferOwnFaults(p, own, hasFinding && len(p.Live()) == 1 && !mayBeOnlyNode)
}

// isOnlyNamedFiles reports whether the inputs have only some segments of one replica, given by their paths. Those have no
// leader, and show nothing of what the other replicas have.
func isOnlyNamedFiles(p *model.Partition) bool {
	return len(p.Copies) == 1 && p.Copies[0].Readable() && p.Copies[0].Log.Partition.NamedFiles && p.Ruling.Guess
}

// deferOwnFaults removes the losses that are only faults of one log. Unless a finding reports those, they are undetermined.
func deferOwnFaults(p *model.Partition, own *model.Copy, isReported bool) {
	p.Losses = slices.DeleteFunc(p.Losses, func(l model.Loss) bool {
		if isHeldElsewhere(p, &l) || !isOwnFault(p, own, &l) {
			return false
		}
		if !isReported {
			p.Undetermined = append(p.Undetermined, model.Undetermined{Broker: own.Broker, From: *l.From, To: max(*l.From+1, *cmp.Or(l.To, l.From)), Unreadable: true,
				Why: "a replica that was not read may have them"})
		}
		return true
	})
}

// isHeldElsewhere reports whether some copy has lost records. Beside one replica, its backup or its kept end changes nothing.
func isHeldElsewhere(p *model.Partition, l *model.Loss) bool {
	return slices.ContainsFunc(l.Copies, func(x model.CopyRef) bool {
		isBackup := model.EarlierCopy(p, x) != nil
		return len(p.Live()) > 1 || (x.State != replica.Prestart && !isBackup)
	})
}

// producerBreaks are the anomalies of an intact batch that does not continue its producer's previous one. A truncation leaves
// them exactly at the lost offsets.
var producerBreaks = []anomaly.Kind{anomaly.FirstSequence, anomaly.SequenceGap, anomaly.SequenceRepeat,
	anomaly.ProducerEpochBack, anomaly.CoordinatorEpochBack}

// isOwnFault reports whether a loss is only that a log ends too early, or is damaged.
func isOwnFault(p *model.Partition, c *model.Copy, l *model.Loss) bool {
	if l.From == nil || l.Cause == model.CauseUnclean {
		return false
	}
	// If the log looks intact, an earlier start has made its end the partition's.
	isShort := *l.From >= c.Log.LogEndOffset && l.Election == nil && c.AtStart != model.FindsIntact
	if theirs, isKnown := p.EndOfOthers(); isKnown && *l.From >= theirs {
		isShort = false
	}
	isInHole := slices.ContainsFunc(c.Log.Damage(false), func(a anomaly.Anomaly) bool {
		coversLoss := a.From <= *l.From && l.To != nil && *l.To <= a.To
		return coversLoss && !slices.Contains(producerBreaks, a.Kind)
	})
	isInHole = isInHole || slices.ContainsFunc(past.Of(p, c).Holes(), func(m extent.Missing) bool { return l.To != nil && m.From <= *l.From && *l.To <= m.To })
	return isShort || l.Cause == model.CauseDamage || (isInHole && l.Election == nil)
}
