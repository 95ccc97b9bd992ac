package repair

import (
	"fmt"
	"math"
	"slices"

	"kafsck/broker"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
)

// One clean shutdown marker covers a whole log directory. With it, a start trusts every log. Without it, a start
// reads each log from its recovery point and truncates it at the first damaged batch (LogLoader.recoverLog).
// Removing the marker for one partition can therefore cost another one records:
//
//	                          with the marker      without
//	kv-0      repaired        as the plan says     as the plan says
//	orders-0  damaged at 210  0–299, 210 damaged   0–209, and 220–299 are gone
//
// In that case the marker stays: the changed indexes and snapshots are rebuilt anyway, and apply predicts the
// start with it. It is emptied, though. Since 3.7 it holds the broker epoch, from which the controller concludes
// that the log is complete (KIP-966). An empty marker, as written up to 3.6, makes the controller treat the
// shutdown as unclean.

// protectOtherLogs keeps the marker if a start without it would truncate another partition.
func (b *builder) protectOtherLogs() error {
	for _, t := range b.Roots {
		if t.Partition != nil || t.Dir == nil || !t.Dir.CleanShutdown || t.Dir.Broker == nil {
			continue
		}
		var removers []*plan.Action
		for a := range lists.Pointers(b.Plan.Actions) {
			if a.Root == t.Index && slices.ContainsFunc(a.Edits, removes(plan.CleanMarker)) {
				removers = append(removers, a)
			}
		}
		if len(removers) == 0 {
			continue
		}
		// The operator can skip any action, so a log is safe only if every action that removes the marker belongs to
		// that log.
		harmed, err := b.cutsWithoutMarker(t, func(p *logdir.Partition) bool {
			return slices.ContainsFunc(removers, func(a *plan.Action) bool { return a.Dir != assemble.DirName(p) })
		})
		if err != nil {
			return err
		}
		for _, a := range removers {
			switch {
			case len(harmed) == 0:
			case a.Kind == plan.LowerRecovery: // a start that finds the marker scans nothing
				return b.refuseRescan(a, words.Few(harmed, 3))
			default:
				b.keepMarker(t, a, words.Few(harmed, 3))
			}
		}
	}
	return nil
}

func removes(file string) func(plan.Edit) bool {
	return func(e plan.Edit) bool { return e.Op == plan.Remove && e.File == file }
}

// cutsWithoutMarker describes what a start would remove from the selected logs without the marker, but keep with it.
func (b *builder) cutsWithoutMarker(t *assemble.Target, asked func(*logdir.Partition) bool) (harmed []string, err error) {
	if t.Spec.Collected { // a bundle lacks the bytes for a prediction, so every damaged log counts; the patch predicts the start on the broker
		for _, p := range t.Dir.Partitions {
			if p.State != logdir.Delete && asked(p) && len(b.findingsIn(p, slices.Concat(logCodes, tailCodes)...)) > 0 {
				harmed = append(harmed, p.Name())
			}
		}
		return harmed, nil
	}
	without, err := b.predictCuts(t, new(false), asked)
	if err != nil || len(without) == 0 {
		return nil, err
	}
	with, err := b.predictCuts(t, nil, func(p *logdir.Partition) bool { return without[p] != nil })
	for _, p := range t.Dir.Partitions {
		if cuts := plan.Beyond(without[p], with[p]); len(cuts) > 0 {
			harmed = append(harmed, offsetsOf(cuts)+p.Name())
		}
	}
	return harmed, err
}

// offsetsOf returns "offsets 10–29 of " for some cuts, or "" if their offsets are unknown.
func offsetsOf(cuts []plan.StartCut) string {
	from, to := int64(math.MaxInt64), int64(0)
	for _, c := range cuts {
		if c.From < c.To {
			from, to = min(from, c.From), max(to, c.To)
		}
	}
	return words.When(from < to, words.Offsets(from, to)+" of ")
}

// predictCuts predicts what a start of the plan's release removes from the unrepaired logs.
func (b *builder) predictCuts(t *assemble.Target, clean *bool, asked func(*logdir.Partition) bool) (map[*logdir.Partition][]plan.StartCut, error) {
	started, err := broker.Start(b.Ctx, t.Dir.Broker, broker.StartOptions{Version: b.Kafka, Clean: clean, Only: func(p *logdir.Partition) bool {
		return p.LogDir == t.Dir && p.State != logdir.Delete && asked(p)
	}})
	if err != nil {
		return nil, err
	}
	out := map[*logdir.Partition][]plan.StartCut{}
	for _, d := range started.Dirs {
		if d.LogDir != t.Dir {
			continue
		}
		for _, p := range d.Partitions {
			switch {
			case p.Skipped:
			case p.Err != nil && clean == nil: // the outcome with the marker is unknown too
			case p.Err != nil:
				out[p.Partition] = []plan.StartCut{{File: "it could not be read", Bytes: 1}}
			case p.Loaded.Outcome == broker.DirOffline || p.Loaded.Outcome == broker.BrokerAborts:
				out[p.Partition] = append(plan.StartCuts(p.Loaded), plan.StartCut{File: "the start fails there", Bytes: 1})
			default:
				if cuts := plan.StartCuts(p.Loaded); len(cuts) > 0 {
					out[p.Partition] = cuts
				}
			}
		}
	}
	return out, nil
}

// keepMarker changes an action so that the marker stays. harmed names what a start without it would remove.
func (b *builder) keepMarker(t *assemble.Target, a *plan.Action, harmed string) {
	a.Edits = slices.DeleteFunc(a.Edits, removes(plan.CleanMarker))
	if as := t.Dir.CleanShutdownAs; as != nil && as.HasBrokerEpoch {
		a.AddEdits(assemble.Write(plan.CleanMarker, ""))
	}
	a.Why += "; the clean shutdown marker is kept, without its broker epoch, because otherwise a start could truncate " + harmed
	b.ensureSnapshot(t, a)
}

// ensureSnapshot adds a producer snapshot at the log end if an action removes all others. With the marker and no
// snapshot, a start assumes that there are no producers (UnifiedLog.rebuildProducerState).
func (b *builder) ensureSnapshot(t *assemble.Target, a *plan.Action) {
	at := slices.IndexFunc(t.Dir.Partitions, func(p *logdir.Partition) bool { return assemble.DirName(p) == a.Dir })
	promised := slices.IndexFunc(b.Plan.Promises, func(x plan.Promise) bool { return x.Root == t.Index && x.Dir == a.Dir })
	if at < 0 || promised < 0 {
		return
	}
	p := t.Dir.Partitions[at]
	had := snapshotsOf(p)
	stays := func(f *logdir.File) bool { return !slices.ContainsFunc(a.Edits, removes(assemble.FilePath(p, f.Name))) }
	end := b.Plan.Promises[promised].LogEndOffset
	logs := logsBetween(lists.SortedKeys((&dirPlanner{builder: b, t: t, dir: p}).plannedLog()), -1, end)
	if len(had) == 0 || slices.ContainsFunc(had, stays) || len(logs) == 0 {
		return
	}

	a.Edits = slices.DeleteFunc(a.Edits, removes(snapshotName(p, end)))
	a.AddEdits(plan.Edit{Op: plan.Rebuild, File: snapshotName(p, end), Logs: logs})
}

// refuseRescan returns the error for a rescan that would make the next start truncate other logs.
func (b *builder) refuseRescan(a *plan.Action, harmed string) error {
	why := "this would remove the clean shutdown marker, and the next start would then truncate " + harmed + ". Repair that log or move it away first"
	for t := range lists.Pointers(b.Rescan) {
		if fmt.Sprintf("%s-%d", t.Topic, t.Partition) == a.Partition {
			return &Uncut{t.Typed, why}
		}
	}
	return &Uncut{"--rescan " + a.Partition, why}
}
