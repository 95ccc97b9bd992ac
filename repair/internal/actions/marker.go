package actions

import (
	"fmt"
	"maps"
	"slices"

	"kafsck/broker"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/repair/internal/assemble"
	"kafsck/repair/internal/plan"
)

// The marker of a clean shutdown is one file for a whole log directory. Where it is there, a start
// believes every log of the directory as it lies; without it, it reads each from its recovery point on
// and cuts it at the first batch that is damaged, with all that stands behind (LogLoader.recoverLog).
// So an action on one partition that takes the marker away may cost another one records:
//
//	                          with the marker      without
//	kv-0      repaired        as the plan says     as the plan says
//	orders-0  damaged at 210  0–299, 210 damaged   0–209, and 220–299 are gone
//
// Then the marker stays. What a start without it would find anew is in the result already: the indexes
// and snapshots of what was changed are rebuilt, and apply predicts the start with the marker. Its
// content goes: since 3.7 it is the broker epoch, with which the controller tells that this shutdown was
// clean and the log has all that it had (KIP-966). An empty marker says nothing of that (a broker up to
// 3.6 writes it so), and the controller takes the shutdown for an unclean one, as where the marker is gone.

// protectOtherLogs looks what a start without the marker costs other partitions than the ones that an action
// mends, and leaves it where it costs them anything.
func (b *builder) protectOtherLogs() error {
	for _, t := range b.Roots {
		if t.Partition != nil || t.Dir == nil || !t.Dir.CleanShutdown || t.Dir.Broker == nil {
			continue
		}
		var removers []*plan.Action
		dirs := map[string]bool{}
		for i := range b.Plan.Actions {
			if a := &b.Plan.Actions[i]; a.Root == t.Index && slices.ContainsFunc(a.Edits, removes(plan.CleanMarker)) {
				removers = append(removers, a)
				dirs[a.Dir] = true
			}
		}
		if len(removers) == 0 {
			continue
		}
		harmed, err := b.cutsWithoutMarker(t, func(p *logdir.Partition) bool { return len(dirs) > 1 || !dirs[assemble.DirName(p)] })
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(removers, func(a *plan.Action) bool { return len(exceptDir(harmed, a.Dir)) > 0 }) {
			continue
		}
		for _, a := range removers {
			others := exceptDir(harmed, a.Dir)
			if a.Kind == plan.LowerRecovery { // that is what it is for
				if len(others) == 0 {
					others = harmed
				}
				return b.refuseRescan(a, others)
			}
			b.keepMarker(t, a, others)
		}
	}
	return nil
}

func removes(file string) func(plan.Edit) bool {
	return func(e plan.Edit) bool { return e.Op == plan.Remove && e.File == file }
}

// extraCuts is what a start without the marker takes out of a log that one with it leaves.
type extraCuts struct {
	dir  *logdir.Partition
	cuts []StartCut
}

func (h *extraCuts) describe() string {
	from, to := int64(-1), int64(-1)
	for _, c := range h.cuts {
		if c.From < c.To {
			if from < 0 || c.From < from {
				from = c.From
			}
			to = max(to, c.To)
		}
	}
	if from < 0 {
		return fmt.Sprintf("%s (%s)", h.dir.Name(), h.cuts[0].File)
	}
	return fmt.Sprintf("offsets %d–%d of %s", from, to-1, h.dir.Name())
}

func exceptDir(list []extraCuts, dir string) []extraCuts {
	return slices.DeleteFunc(slices.Clone(list), func(h extraCuts) bool { return assemble.DirName(h.dir) == dir })
}

func describeCuts(list []extraCuts) string {
	var out []string
	for i := range list {
		if i == 3 && len(list) > 4 {
			out = append(out, fmt.Sprintf("of %d more partitions", len(list)-3))
			break
		}
		out = append(out, list[i].describe())
	}
	return words.List(out)
}

// cutsWithoutMarker are the logs of a directory of which a start without the marker takes something out that
// one with it leaves, among those that are asked for.
func (b *builder) cutsWithoutMarker(t *assemble.Target, asked func(*logdir.Partition) bool) ([]extraCuts, error) {
	without, err := b.predictCuts(t, new(false), asked)
	if err != nil || len(without) == 0 {
		return nil, err
	}
	with, err := b.predictCuts(t, nil, func(p *logdir.Partition) bool { return without[p] != nil })
	if err != nil {
		return nil, err
	}
	var out []extraCuts
	for _, p := range t.Dir.Partitions {
		if cuts := Beyond(without[p], with[p]); len(cuts) > 0 {
			out = append(out, extraCuts{p, cuts})
		}
	}
	return out, nil
}

// predictCuts predicts a start of the release that the plan promises for, as the inputs lie there.
func (b *builder) predictCuts(t *assemble.Target, clean *bool, asked func(*logdir.Partition) bool) (map[*logdir.Partition][]StartCut, error) {
	version, err := broker.ParseVersion(b.Plan.Kafka)
	if err != nil {
		return nil, err
	}
	started, err := broker.Start(b.Ctx, t.Dir.Broker, broker.StartOptions{Version: version, Clean: clean, Only: func(p *logdir.Partition) bool {
		return p.LogDir == t.Dir && p.State != logdir.Delete && asked(p)
	}})
	if err != nil {
		return nil, err
	}
	out := map[*logdir.Partition][]StartCut{}
	for _, d := range started.Dirs {
		if d.LogDir != t.Dir {
			continue
		}
		for _, p := range d.Partitions {
			switch {
			case p.Skipped:
			case p.Err != nil && clean == nil: // what a start makes of it with the marker is not known either
			case p.Err != nil:
				out[p.Partition] = []StartCut{{File: "it could not be read", Bytes: 1}}
			case p.Loaded.Outcome == broker.DirOffline || p.Loaded.Outcome == broker.BrokerAborts:
				out[p.Partition] = append(StartCuts(p.Loaded), StartCut{File: "the start ends there", Bytes: 1})
			default:
				if cuts := StartCuts(p.Loaded); len(cuts) > 0 {
					out[p.Partition] = cuts
				}
			}
		}
	}
	return out, nil
}

// keepMarker leaves the marker where an action would take it away. others are what that would cost.
func (b *builder) keepMarker(t *assemble.Target, a *plan.Action, others []extraCuts) {
	a.Edits = slices.DeleteFunc(a.Edits, removes(plan.CleanMarker))
	told := "; the marker of a clean shutdown stays"
	if as := t.Dir.CleanShutdownAs; as != nil && as.HasBrokerEpoch {
		a.Edits = append(a.Edits, assemble.Write(plan.CleanMarker, ""))
		told += ", without the broker epoch in it"
	}
	a.Does += told
	if len(others) > 0 {
		a.Why += fmt.Sprintf("; without the marker a start would also cut %s, so it stays: what a start would find anew is rebuilt here", describeCuts(others))
	} else {
		a.Why += "; the marker stays for the other logs of the directory: without it a start would cut one of them"
	}
	b.ensureSnapshot(t, a)
}

// ensureSnapshot adds a producer snapshot at the log end where an action takes all of them out: a start
// with the marker, and no snapshot at all, believes that there are no producers (ProducerStateManager,
// UnifiedLog.rebuildProducerState).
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
	logs := logsBetween(slices.Sorted(maps.Keys((&dirPlanner{builder: b, t: t, dir: p}).plannedLog())), -1, end)
	if len(had) == 0 || slices.ContainsFunc(had, stays) || len(logs) == 0 {
		return
	}

	a.Edits = slices.DeleteFunc(a.Edits, removes(snapshotName(p, end)))
	a.Edits = append(a.Edits, plan.Edit{Op: plan.Rebuild, File: snapshotName(p, end), Logs: logs})
}

// refuseRescan refuses to have a log read whole at the next start where that start would cut others.
func (b *builder) refuseRescan(a *plan.Action, others []extraCuts) error {
	why := fmt.Sprintf("the marker of a clean shutdown would have to go for it, and a start without the marker cuts %s: have that mended first, or set aside", describeCuts(others))
	for i := range b.opt.Rescan {
		if t := &b.opt.Rescan[i]; fmt.Sprintf("%s-%d", t.Topic, t.Partition) == a.Partition {
			return &Uncut{t.Typed, why}
		}
	}
	return &Uncut{"--rescan " + a.Partition, why}
}
