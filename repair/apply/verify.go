package apply

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"kafsck/incident/finding"
	"kafsck/logdir"
	"kafsck/repair/plan"
)

// verify compares the result with the plan. It checks the batches removed from the logs, the findings that must be
// gone, and the predicted broker start. It reads the changed logs as a quick run does.
func (x *run) verify(ctx context.Context) error {
	x.countBytes()
	if x.l.onlyRefetches() {
		return nil
	}
	x.unread = map[at][]logdir.UnreadRange{}
	var findings []func() error
	for _, r := range x.l.roots {
		if r.written {
			findings = append(findings, func() error { return x.verifyFindings(ctx, r) }, func() error { return x.verifyPatched(ctx, r) })
		}
	}
	if err := x.verifyLosses(ctx); err != nil {
		return err
	}
	remaining := parallel(findings) // reported last, because a failed start explains a problem better
	return cmp.Or(x.verifyStarts(ctx), x.verifyRebuilt(), x.verifyQuorum(), remaining)
}

func (x *run) fail(where, format string, args ...any) error {
	failed := &Failed{Where: where, What: fmt.Sprintf(format, args...)}
	for _, a := range x.l.todo {
		dir := path.Join(x.l.roots[a.Root].Name, a.Dir)
		if a.Partition != "" && strings.HasPrefix(where+"/", dir+"/") {
			failed.Partition = a.Partition
			failed.Log = x.l.plan.LogName(a.Root, a.Partition)
		}
	}
	return failed
}

// placeOf names what a finding of a root's result is about. That is its log, even if a file of the log directory shows it.
func placeOf(r *root, f *finding.Finding) string {
	if f.At.Partition == "" {
		return cmp.Or(f.At.File, r.Name)
	}
	if dir := path.Base(path.Dir(f.At.File)); strings.HasPrefix(dir, f.At.Partition) {
		return path.Join(r.Name, dir, path.Base(f.At.File))
	}
	return path.Join(r.Name, f.At.Partition)
}

// isCut reports whether an action that a promise depends on was removed from the plan.
func (l *layout) isCut(p *plan.Promise) bool {
	return slices.ContainsFunc(p.Actions, func(id string) bool { return l.cut[id] })
}

func (l *layout) isLeft(id string) bool {
	return slices.ContainsFunc(l.left, func(n NotDone) bool { return n.ID == id })
}

// leavesWithoutTopicID reports whether the plan says that it cannot give the partition its partition.metadata. A broker
// may then refuse the directory, whatever else was repaired in it.
func (x *run) leavesWithoutTopicID(p *plan.Promise) bool {
	return slices.ContainsFunc(x.l.unrepaired[p.Partition], func(l plan.Left) bool {
		code := finding.Code(l.Code)
		here := l.Root != nil && *l.Root == p.Root
		return here && (code == finding.PartitionMetadataMissing || code == finding.PartitionMetadataMalformed)
	})
}

// waits reports whether an action on the partition is not carried out, so that its promise does not apply yet.
func (x *run) waits(p *plan.Promise) bool {
	if slices.ContainsFunc(p.Actions, x.l.isLeft) {
		return true
	}
	return slices.ContainsFunc(x.l.postponed, func(a *plan.Action) bool {
		return a.Root == p.Root && (a.Partition == p.Partition || a.Dir == p.Dir)
	})
}
