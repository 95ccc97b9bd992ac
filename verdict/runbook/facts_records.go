package runbook

import (
	"fmt"
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/parse"
	"kafsck/repair/plan"
	"kafsck/verdict"
	"kafsck/verdict/attempts"
	"kafsck/verdict/closing"
)

// This file has the facts on the records that have to be kept or exported.

// leaderLacksUnkept reports whether a leader lacks records that only a disk, a .deleted file or a bundle's node still has.
// A reported loss can only bring the keeping forward. What has to be kept does not depend on it.
func (r *facts) leaderLacksUnkept() bool { return slices.ContainsFunc(r.unkept(), r.leaderLacks) }

func (r *facts) leaderLacks(x model.RecordRange) bool {
	return x.Abandoned || slices.ContainsFunc(r.restart.ToSave, func(lost model.RecordRange) bool {
		return lost.Partition == x.Partition && lost.From < x.To && x.From < lost.To
	})
}

// unkept returns the records that some replica lacks, and that no bundle, no export and no copy in the folder has.
func (r *facts) unkept() (list []model.RecordRange) {
	safe := verdict.Saved{}
	for _, x := range r.Exports {
		safe.Merge(x.Records)
		safe.Merge(x.HeldBack)
	}
	safe.Merge(r.Folder.Kept)
	for _, x := range r.restart.Unkept {
		inFolder := !r.Folder.Outside && !x.InBundle
		if !inFolder && !r.isWaived(&x) && safe.Lacks(&x) > 0 {
			list = append(list, x)
		}
	}
	return list
}

// isWaived reports whether the operator has chosen not to keep a range.
func (r *facts) isWaived(x *model.RecordRange) bool {
	return r.Folder.KeepLimit >= 0 && x.Bytes > r.Folder.KeepLimit
}

// unsaved returns the brokers that hold lost records which no export has and no repair restores, and the number of those
// records.
func (r *facts) unsaved() (holders []model.BrokerRef, records int64) {
	for _, x := range r.unsavedRanges() {
		holders = verdict.Union(holders, x.Holders...)
		records += x.Records
	}
	return holders, records
}

// unsavedRanges returns those records. Each range counts only the ones that no export has.
func (r *facts) unsavedRanges() (list []model.RecordRange) {
	saved := r.exported()
	written := r.written()
	futile := r.futileExports()
	for _, x := range r.restart.ToSave {
		lacking := saved.Lacks(&x)
		if x.Intact && !futile.haveTried(x.Partition) { // an earlier export may have had damaged copies
			lacking = written.Lacks(&x)
		}
		// The records of Kafka's own topics are never sent again, so they are no reason for a second export.
		isWanted := !x.Internal || len(r.Exports) == 0
		if lacking > 0 && isWanted {
			x.Records = min(lacking, x.Records)
			list = append(list, x)
		}
	}
	return slices.DeleteFunc(append(list, r.unsavedCommits(saved)...), r.isGivenUp)
}

func (r *facts) unsavedPartitions() (names []string) {
	for _, x := range r.unsavedRanges() {
		names = lists.AppendNew(names, x.Partition)
	}
	return names
}

// unsavedCommits returns the first offsets of the transactions that a plan has proved to be committed, but has left open.
func (r *facts) unsavedCommits(saved verdict.Saved) (list []model.RecordRange) {
	for _, t := range OpenTransactions(r.Applied) {
		first := model.RecordRange{Partition: fmt.Sprint(t.Topic, "-", t.Partition), From: t.First, To: t.First + 1}
		lacking := true
		for first.TopicID = range saved[first.Partition] {
			lacking = lacking && saved.Lacks(&first) > 0
		}
		if lacking && r.check() == nil && hasCommitted([]plan.CrashTxn{t}) {
			first.Records = max(t.Records, 1)
			first.Holders = r.restart.Stopped // also if they have been started since
			list = append(list, first)
		}
	}
	return list
}

// hasUnsaved reports whether lost records still have to be exported.
func (r *facts) hasUnsaved() bool {
	holders, _ := r.unsaved()
	return len(holders) > 0
}

// savesOnlyHanging reports whether the only records to save are in the logs, in committed transactions that hang.
func (r *facts) savesOnlyHanging() bool {
	committed := lists.Filter(r.restart.Hanging, func(h verdict.Hanging) bool { return h.Committed })
	return len(committed) > 0 && len(committed) == len(r.restart.ToSave) && len(r.Exports) == 0
}

// wantedTopics returns the topics of an export that still have missing records. isReduced is set if the operator has given
// up those of another one before its restore.
func (r *facts) wantedTopics(x verdict.Export) (topics []string, isReduced bool) {
	c := r.check()
	if c == nil || x.Restored {
		return nil, false
	}
	missing := c.Topics()
	for partition := range x.Records {
		topic := parse.Topic(partition)
		if _, lacks := missing[topic]; lacks {
			topics = append(topics, topic)
		} else if c.FatesByTopic[topic][closing.Accepted] > 0 {
			isReduced = true
		}
	}
	return lists.Distinct(topics), isReduced
}

// givesFlags reports whether the operator has exported or planned without a folder.
func (r *facts) givesFlags() bool { return len(r.Exports)+len(PlanFiles(r.plans())) > 0 }

// keepsRecords reports whether a folder on disk has the records in danger by the time of a start.
func (r *facts) keepsRecords() bool {
	getsFolder := r.NewFolder != "" && !r.givesFlags() && r.check() == nil
	return r.Folder.isOnDisk() || getsFolder
}

// isOnlyDescription reports whether the open folder has an export without records.
func (r *facts) isOnlyDescription(x verdict.Export) bool {
	return len(x.Records) == 0 && !x.Removed && r.isInFolder(x.File) && r.Folder.ClosedOn == nil
}

// isExportable reports whether the closing check has found those records in some evidence, from which the export reads them.
func (r *facts) isExportable(x *model.RecordRange) bool {
	return r.check() != nil && slices.ContainsFunc(r.check().Unsaved, func(g closing.Gap) bool {
		isSameLog := g.Partition.Name == x.Partition && g.Partition.TopicID == x.TopicID
		covers := g.From <= x.From && x.To <= g.To
		return isSameLog && covers && slices.Contains(x.Epochs, g.Epoch)
	})
}

// uncollectedRanges returns those of the closing check that a visit can still fetch, also if collect --tails would not.
func (r *facts) uncollectedRanges() []closing.Uncollected {
	if r.check() == nil || r.Folder.FromEarlier || r.Attempts.HadNoEffect(attempts.Supplement) {
		return nil
	}
	return lists.Without(r.check().Uncollected, func(x closing.Uncollected) bool { return x.Anew })
}

func (r *facts) deletedByUsers() []verdict.TopicRemains {
	return slices.DeleteFunc(r.Case.Remains.Topics(model.RemovedWithTopic), func(t verdict.TopicRemains) bool { return verdict.IsInternal(t.Topic) })
}

// notExported leaves out the topics that an export has, or that the operator has given up. The closing check decides about the others, once it has run.
func (r *facts) notExported(topics []verdict.TopicRemains) []verdict.TopicRemains {
	return slices.DeleteFunc(topics, func(t verdict.TopicRemains) bool {
		accepted := r.Accepts != nil && r.Accepts(t.Topic)
		return accepted || r.check() != nil || slices.ContainsFunc(r.Exports, func(x verdict.Export) bool { return slices.Contains(x.Topics, [2]string{t.Topic, t.TopicID}) })
	})
}

// deletedWhileDown reports whether a topic was deleted, and a broker is down whose disk is not among the inputs. That
// disk may be dead, and the topic must then not be created on it again.
func (r *facts) deletedWhileDown() bool {
	isAbsent := func(b model.BrokerRef) bool { return b.Known && slices.Contains(r.Case.Seen.Absent, b.ID) }
	return slices.ContainsFunc(r.Nodes.Stopped(), isAbsent) && len(r.deletedByUsers()) > 0
}

func (r *facts) exportHadNoEffect() bool { return r.Attempts.HadNoEffect(ExportAttempt(r.Exports)) }

// isGivenUp reports whether the operator has given up lost records that no export can read.
func (r *facts) isGivenUp(x model.RecordRange) bool {
	return r.Accepts != nil && r.Accepts(parse.Topic(x.Partition)) && r.exportHadNoEffect()
}

// worthStopping leaves out the brokers whose stops have had no effect.
func (r *facts) worthStopping(brokers []model.BrokerRef) []model.BrokerRef {
	return lists.Without(brokers, func(b model.BrokerRef) bool { return r.Attempts.HadNoEffect(stopOf(b)) })
}

// wasRefused reports whether a broker has been stopped for a plan that then had no repair for it.
func (r *facts) wasRefused(b model.BrokerRef) bool {
	return r.Attempts.HadNoEffect(attempts.RefusedRepair(b.ID))
}

// worthRepairing is worthStopping for the brokers with damaged files.
func (r *facts) worthRepairing(brokers []model.BrokerRef) []model.BrokerRef {
	return lists.Without(r.worthStopping(brokers), r.wasRefused)
}

// mayHaveDropped returns the missing brokers whose replicas may have records that a repair would drop.
func (r *facts) mayHaveDropped() (brokers []model.BrokerRef) {
	partitions := r.restart.Unmended
	if r.Planned != nil {
		partitions = nil
		for _, a := range r.Planned.Plan.Actions {
			if slices.ContainsFunc(a.Loses, func(l plan.PlanLoss) bool { return len(l.HeldBy) == 0 }) {
				partitions = append(partitions, a.Partition)
			}
		}
	}
	for _, name := range partitions {
		brokers = verdict.Union(brokers, verdict.BrokerRefs(r.restart.AbsentReplicas[name]...)...)
	}
	return brokers
}

// repairMayDrop reports whether the repair may drop records, or the evidence that a log has lost some.
func (r *facts) repairMayDrop() bool {
	if r.Planned == nil {
		return r.restart.Plan.Damaged || len(r.restart.Forked) > 0
	}
	return slices.ContainsFunc(r.Planned.Plan.Actions, func(a plan.Action) bool { return len(a.Loses) > 0 || a.Committed != nil })
}
