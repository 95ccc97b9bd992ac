package apply

import (
	"context"
	"path"
	"slices"

	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/repair/plan"
	"kafsck/replica"
)

// verifyPatched checks the segments that have batches of a running leader. No start recovers them, and their indexes may stay, so
// each is read in full and compared with its other files.
func (x *run) verifyPatched(ctx context.Context, r *root) error {
	patches := lists.Filter(x.l.todo, func(a *plan.Action) bool { return a.FromLeader && x.l.roots[a.Root] == r })
	if len(patches) == 0 {
		return nil
	}
	c, err := x.resultOrInput(r)
	if err != nil {
		return err
	}
	defer c.Close()
	for dir := range c.AllPartitions() {
		if a, isPatched := lists.Find(patches, func(a *plan.Action) bool { return a.Dir == dirOf(r, dir) }); isPatched {
			if err := x.verifyPatch(ctx, r, a, dir); err != nil {
				return err
			}
		}
	}
	return nil
}

func (x *run) verifyPatch(ctx context.Context, r *root, a *plan.Action, dir *logdir.Partition) error {
	for _, e := range a.Edits {
		base, err := baseOf(e.File)
		if err != nil || e.Op != plan.Compose {
			continue
		}
		where := path.Join(r.Name, e.File)
		if !slices.ContainsFunc(dir.Segments, func(s *logdir.Segment) bool { return s.BaseOffset == base && s.HasCurrentLog() }) {
			return x.fail(where, "a broker would not find this segment")
		}
		result, err := replica.CheckFit(ctx, dir, base)
		switch {
		case err != nil:
			return err
		case result.IsDamaged:
			return x.fail(where, "it is still damaged after action %s", a.ID)
		case len(result.Misfits) > 0:
			return x.fail(where, "%s is missing or does not fit it", result.Misfits[0])
		}
	}
	return nil
}

// verifyPatchedEnd checks that the marker of a clean shutdown does not vouch for a patched log that is short.
func (x *run) verifyPatchedEnd(r *root, log *replica.Log) error {
	dir := log.Partition
	isPatched := slices.ContainsFunc(x.l.todoFor[at{r, dir.Name()}], func(a *plan.Action) bool { return a.FromLeader })
	if isPatched && dir.LogDir.CleanShutdown && log.EndsBelowHighWatermark() {
		return x.fail(path.Join(r.Name, dirOf(r, dir)), "it ends below its high watermark, but the broker's last stop would count as clean")
	}
	return nil
}
