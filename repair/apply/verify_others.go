package apply

import (
	"context"
	"fmt"
	"path"
	"slices"

	"kafsck/broker"
	"kafsck/logdir"
	"kafsck/repair/plan"
)

// A change to the log directory's own files affects every partition in it. Without the clean shutdown marker, a broker
// scans logs that it would have trusted, and truncates them where they are damaged. A start on the result is therefore
// compared with a start on the inputs, even for partitions without a promise. Anything that is removed must be removed
// in both, or be listed in the losses of an action.

// at identifies a partition directory of a root.
type at struct {
	root *root
	dir  string
}

// verifyOthers fails if a start on the result removes data from a log, or fails to load it, when a start on the inputs
// would not.
func (x *run) verifyOthers(ctx context.Context, group []*root, of map[*logdir.LogDir]*root, after *broker.Started) error {
	worse := map[at]*broker.StartedPartition{}
	for _, d := range after.Dirs {
		for _, p := range d.Partitions {
			r := of[d.LogDir]
			wasLoaded := p.Err == nil && !p.Skipped
			if !wasLoaded || !r.written || r.New {
				continue
			}
			if len(x.startCuts(r, p)) > 0 || p.Loaded.Outcome != broker.OK {
				worse[at{r, dirOf(r, p.Partition)}] = p
			}
		}
	}
	if len(worse) == 0 {
		return nil
	}
	before, err := x.inputStart(ctx, group, after.Version, worse)
	if err != nil {
		return err
	}
	for where, p := range worse {
		name := path.Join(where.root.Name, where.dir)
		was := before[where]
		if was != nil && was.Err != nil {
			return was.Err
		}
		var cuts []plan.StartCut
		if was != nil {
			cuts = plan.StartCuts(was.Loaded)
			if was.Loaded.Outcome == broker.OK && p.Loaded.Outcome != broker.OK {
				return x.fail(name, "a broker would load this log before the repair, but not after it: %s", p.Loaded.Why)
			}
		}
		loses := x.l.loses(where.root, where.dir)
		for _, c := range plan.Beyond(x.startCuts(where.root, p), cuts) {
			if c.From < c.To && covers(loses, c.From, c.To) {
				continue
			}
			if x.opt.LeaveTails && x.l.promiseOf(where.root, where.dir) != nil {
				continue // verifyPartition fails if the log loses a batch
			}
			return x.fail(name, "on the result, a starting broker would do this: %s%s. The broker would not do so without the repair, and no action lists this as a loss: %s", cutSaid(&c), x.markerSaid(where.root), c.Why)
		}
	}
	return nil
}

// startCuts returns what a start on the result removes from a log. That leaves out the segments of a log that ends below
// its start, if the plan expects it to go on there. Their records were deleted before.
func (x *run) startCuts(r *root, p *broker.StartedPartition) []plan.StartCut {
	l := p.Loaded
	cuts := plan.StartCuts(l)
	if r.New || len(cuts) == 0 || l.LogStartOffset != l.LogEndOffset {
		return cuts
	}
	line, _ := p.Partition.LogDir.LogStarts.Line(p.Partition)
	dir := dirOf(r, p.Partition)
	expected := firstEpochStart(r, dir)
	if promise := x.l.promiseOf(r, dir); promise != nil {
		expected = promise.LogStartOffset
	}
	if line == 0 || line != l.LogStartOffset || line != expected {
		return cuts
	}
	return slices.DeleteFunc(cuts, func(c plan.StartCut) bool { return c.To <= line })
}

// cutSaid formats a cut, such as "truncate of 0.log at position 2301, 700 bytes, offsets 210–299".
func cutSaid(c *plan.StartCut) string {
	s := fmt.Sprintf("%s of %s", c.Act, c.File)
	if c.Position > 0 {
		s += fmt.Sprintf(" at position %d", c.Position)
	}
	s += fmt.Sprintf(", %d bytes", c.Bytes)
	if c.From < c.To {
		s += fmt.Sprintf(", offsets %d–%d", c.From, c.To-1)
	}
	return s
}

// markerSaid returns a remark that names the action that removes the clean shutdown marker, or "" if none does.
func (x *run) markerSaid(r *root) string {
	for _, a := range x.l.todo {
		for i := range a.Edits {
			if e := &a.Edits[i]; x.l.roots[a.Root] == r && e.Op == plan.Remove && e.File == cleanMarker {
				return " (action " + a.ID + " takes " + cleanMarker + " away)"
			}
		}
	}
	return ""
}

const cleanMarker = ".kafka_cleanshutdown"

// inputStart predicts a start on the inputs, for the partitions that are asked for.
func (x *run) inputStart(ctx context.Context, group []*root, version broker.Version, asked map[at]*broker.StartedPartition) (map[at]*broker.StartedPartition, error) {
	n, err := openNode(slices.DeleteFunc(slices.Clone(group), func(r *root) bool { return r.New || !r.written }), openInput)
	defer n.close()
	if err != nil {
		return nil, err
	}
	of := n.roots
	started, err := broker.Start(ctx, &n.Broker, broker.StartOptions{Version: version, Only: func(p *logdir.Partition) bool {
		return of[p.LogDir] != nil && asked[at{of[p.LogDir], dirOf(of[p.LogDir], p)}] != nil
	}})
	if err != nil {
		return nil, err
	}
	out := map[at]*broker.StartedPartition{}
	for _, d := range started.Dirs {
		for _, p := range d.Partitions {
			if r := of[d.LogDir]; r != nil && !p.Skipped {
				out[at{r, dirOf(r, p.Partition)}] = p
			}
		}
	}
	return out, nil
}
