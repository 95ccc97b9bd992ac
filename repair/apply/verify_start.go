package apply

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"kafsck/broker"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/repair/plan"
	"kafsck/replica/keptend"
)

// verifyStarts predicts the start of every broker that has a root in the result, with its
// other disks as they are.
func (x *run) verifyStarts(ctx context.Context) error {
	version, err := broker.ParseVersion(x.l.plan.Kafka)
	if err != nil {
		return nonsense("kafka %q: %v", x.l.plan.Kafka, err)
	}
	seen := map[*root]bool{}
	for _, r := range x.l.roots {
		if !r.written || seen[r] {
			continue
		}
		group := []*root{r}
		for _, o := range x.l.roots {
			areExistingLogDirs := !r.New && !r.Partition && !o.New && !o.Partition
			isOtherDisk := o != r && o.isOfSameBroker(r)
			if areExistingLogDirs && isOtherDisk && !o.Source {
				group = append(group, o)
				seen[o] = true
			}
		}
		if err := x.verifyStart(ctx, group, version); err != nil {
			return err
		}
	}
	return nil
}

func (x *run) verifyStart(ctx context.Context, group []*root, version broker.Version) error {
	told := plan.DoneStart{Broker: group[0].Broker, OK: true, Partitions: []plan.DonePartition{}}
	for _, r := range group {
		if r.written {
			told.Roots = append(told.Roots, r.Name)
		}
	}
	n, err := openNode(group, x.resultOrInput)
	defer n.close()
	if err != nil {
		return err
	}
	of := n.roots
	// No clock is passed, so no producer expires and the prediction does not depend on the date.
	only := x.touches(of)
	if len(x.l.left) > 0 {
		only = nil // an unrepaired partition may keep the entire directory from loading
	}
	unread := func(p *logdir.Partition) []logdir.UnreadRange {
		return x.unread[at{of[p.LogDir], dirOf(of[p.LogDir], p)}]
	}
	keepStray := slices.ContainsFunc(n.Dirs, func(d *logdir.LogDir) bool {
		return slices.ContainsFunc(d.Partitions, func(p *logdir.Partition) bool { return x.staysWithoutTopicID(of[d], p) })
	})
	started, err := broker.Start(ctx, &n.Broker, broker.StartOptions{Version: version, Only: only, Unread: unread, KeepStray: keepStray})
	if err != nil {
		return err
	}
	if err := x.firstError(started.Errors); err != nil {
		return err
	}
	if started.Outcome != broker.OK {
		told.OK, told.Why = false, strings.TrimSpace(started.Where+": "+started.Why)
	}
	for _, d := range started.Dirs {
		if d.Outcome != broker.OK && told.OK {
			told.OK, told.Why = false, strings.TrimSpace(d.Where+": "+d.Why)
		}
	}
	if !told.OK && len(x.l.left) == 0 && len(x.l.plan.Left) == 0 {
		return x.fail(group[0].Name, "the broker would not start on it: %s", told.Why)
	}
	if err := x.verifyOthers(ctx, group, of, started); err != nil {
		return err
	}
	for _, d := range started.Dirs {
		for _, p := range d.Partitions {
			if err := x.verifyPartition(ctx, of[d.LogDir], p, &told); err != nil {
				return err
			}
			if err := x.verifyEffects(ctx, of[d.LogDir], p); err != nil {
				return err
			}
		}
	}
	loaded := map[string]bool{}
	for _, p := range told.Partitions {
		loaded[p.Dir] = true
	}
	for i := range x.l.plan.Promises {
		p := &x.l.plan.Promises[i]
		r := x.l.roots[p.Root]
		if !slices.Contains(group, r) || !r.written || x.waits(p) {
			continue
		}
		if !loaded[path.Join(r.Name, p.Dir)] && !x.rewritesEpochsDespiteFault(p) {
			return x.fail(path.Join(r.Name, p.Dir), "the plan expects a log here, but a broker would find none")
		}
	}
	x.done.Starts = append(x.done.Starts, told)
	return nil
}

// touches returns a filter for the partitions whose start must be predicted. It selects those with an action, and all
// partitions of a root if an action changes a file that affects how all of them load. The others still have the bytes
// from which the plan was made.
func (x *run) touches(of map[*logdir.LogDir]*root) func(*logdir.Partition) bool {
	edited, all := map[at]bool{}, map[*root]bool{}
	for _, a := range x.l.todo {
		r := x.l.roots[a.Root]
		for _, e := range a.Edits {
			top, _, nested := strings.Cut(e.File, "/")
			to, _, _ := strings.Cut(e.To, "/")
			switch {
			case e.Op == plan.Line:
				edited[at{r, e.Line.Dir()}] = true
			case nested, e.Op == plan.Remove && r.inputs[e.File] == nil: // a file in a folder, or a folder
				edited[at{r, top}], edited[at{r, to}] = true, true
			case e.File == watermarkFile || e.File == cleanerFile: // loading a log does not depend on these files
			default: // the marker of a clean shutdown, an entire checkpoint file, meta.properties
				all[r] = true
			}
		}
	}
	return func(p *logdir.Partition) bool {
		r := of[p.LogDir]
		if r == nil || !r.written {
			return false
		}
		isEdited := edited[at{r, dirOf(r, p)}] || edited[at{r, p.Name()}]
		return r.New || all[r] || isEdited
	}
}

// verifyPartition compares the predicted start of one directory with the promise.
func (x *run) verifyPartition(ctx context.Context, r *root, p *broker.StartedPartition, told *plan.DoneStart) error {
	if !r.written {
		return nil
	}
	dir := dirOf(r, p.Partition)
	name := path.Join(r.Name, dir)
	promise := x.l.promiseOf(r, dir)
	if p.Skipped || (promise == nil && x.isInPlaceOfCheckpoint(dir+"/leader-epoch-checkpoint")) {
		return nil
	}
	if p.Err != nil {
		return fmt.Errorf("%s: %w", name, p.Err)
	}
	l := p.Loaded
	cut := ""
	if cuts := x.startCuts(r, p); len(cuts) > 0 {
		cut = cutSaid(&cuts[0]) + ": " + cuts[0].Why
	}
	if promise == nil || x.waits(promise) || x.mayNotLoad(promise) {
		switch {
		case l.Outcome != broker.OK:
			if told.OK && l.Why != "" { // a -delete or -stray directory loads
				x.note("%s has a fault that was not repaired, and a broker would fail to load it (%s)", name, l.Why)
			}
			return nil
		case cut != "":
			x.note("%s was not repaired, and a broker would change it at startup (%s)", name, cut)
			return nil
		case promise == nil:
			return nil
		}
	}
	if x.staysWithoutTopicID(r, p.Partition) {
		x.note("%s has no partition.metadata. With KRaft, a broker renames such a directory to -stray, so take that file from a replica before a broker uses this one", name)
	}
	got := plan.DonePartition{Partition: p.Partition.Name(), Dir: name, LogStartOffset: l.LogStartOffset, LogEndOffset: l.LogEndOffset, Epochs: [][2]int64{}}
	for _, e := range l.Epochs {
		got.Epochs = append(got.Epochs, [2]int64{int64(e.Epoch), e.StartOffset})
	}
	switch {
	case l.Outcome != broker.OK:
		return x.fail(name, "a broker would fail to load it: %s", cmp.Or(l.Why, string(l.Outcome)))
	case cut != "" && !x.opt.LeaveTails:
		return x.fail(name, "a broker would change it at startup: %s", cut)
	case x.waits(promise): // the promise does not apply yet, so only report the outcome
	case l.LogStartOffset != promise.LogStartOffset || l.LogEndOffset != promise.LogEndOffset:
		return x.fail(name, "a broker would load offsets %d to %d (exclusive), but the plan expects %d to %d", l.LogStartOffset, l.LogEndOffset, promise.LogStartOffset, promise.LogEndOffset)
	case !slices.Equal(got.Epochs, promise.Epochs) && !x.keepsDeletedEpoch(ctx, p, promise):
		return x.fail(name, "a broker would load the epochs %v, but the plan expects %v", got.Epochs, promise.Epochs)
	}
	told.Partitions = append(told.Partitions, got)
	return nil
}

// keepsDeletedEpoch reports whether a log without records loads with only the epoch of the last one that was deleted. Recovery
// reads the batches below the log start too. Whether it runs depends on the next start, so the plan promises no epoch.
func (x *run) keepsDeletedEpoch(ctx context.Context, p *broker.StartedPartition, promise *plan.Promise) bool {
	l := p.Loaded
	isEmpty := l.LogStartOffset == l.LogEndOffset && len(promise.Epochs) == 0
	if !isEmpty || len(l.Epochs) != 1 || l.Epochs[0].StartOffset != l.LogStartOffset {
		return false
	}
	last, _, err := keptend.SegmentsOf(p.Partition).Last(ctx)
	if err != nil {
		return false
	}
	if last != nil {
		return l.Epochs[0].Epoch == last.Epoch
	}
	// Without a batch, only an entry that Kafka itself has written is credible.
	return !slices.ContainsFunc(x.l.todo, func(a *plan.Action) bool {
		return a.Kind == plan.RewriteEpochs && slices.Contains(promise.Actions, a.ID)
	})
}

// staysWithoutTopicID reports whether a repaired copy had no partition.metadata, and gets none. The repair is right
// whether or not somebody has copied that file.
func (x *run) staysWithoutTopicID(r *root, p *logdir.Partition) bool {
	dir := dirOf(r, p)
	promise := x.l.promiseOf(r, dir)
	if r.New || promise == nil || x.leavesWithoutTopicID(promise) {
		return false
	}
	version, err := broker.ParseVersion(x.l.plan.Kafka)
	needsID := err == nil && !version.Before(3, 7)
	return needsID && p.MetaFile == nil && r.inputs[dir+"/partition.metadata"] == nil
}

func (x *run) mayNotLoad(p *plan.Promise) bool {
	return x.leavesWithoutTopicID(p) || x.rewritesEpochsDespiteFault(p)
}

// rewritesEpochsDespiteFault reports whether a plan writes the leader-epoch-checkpoint of an unchanged log, and lists
// another fault of it as not repaired. The new file is right even if that fault stops Kafka.
func (x *run) rewritesEpochsDespiteFault(p *plan.Promise) bool {
	hasFault := slices.ContainsFunc(x.l.unrepaired[p.Partition], func(l plan.Left) bool {
		return l.Root != nil && *l.Root == p.Root
	})
	if !hasFault {
		return false
	}
	actions := lists.Filter(x.l.todo, func(a *plan.Action) bool { return slices.Contains(p.Actions, a.ID) })
	rewrites := slices.ContainsFunc(actions, func(a *plan.Action) bool { return a.Kind == plan.RewriteEpochs })
	return rewrites && !slices.ContainsFunc(actions, (*plan.Action).ChangesLogs)
}
