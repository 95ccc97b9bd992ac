package recovery

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"kafsck/cli/agent"
	"kafsck/cli/input"
	"kafsck/cli/repairrun"
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/internal/words"
	"kafsck/repair/apply"
	"kafsck/repair/plan"
	"kafsck/verdict/runbook"
)

// writePatches asks for the repair before it writes the patches, because they hold what was confirmed.
func (r *recovery) writePatches(ctx context.Context, t *task.WritePatches, group steps.List) error {
	p, err := repairrun.ReadPlan(t.Plan)
	if err != nil {
		return err
	}
	if err := p.Confirm(t.Confirm...); err != nil {
		return err
	}
	list := changesOf(p, func(a *plan.Action) bool { return a.Carried() || slices.Contains(t.Optional, a.ID) })
	r.showChanges(list)
	if r.app.CanAsk() {
		for _, kind := range list.byKind().All {
			optional := slices.DeleteFunc(changes(kind), func(c change) bool { return c.Carried() })
			if len(optional) == 0 || !r.ask(ctx, optional.question()) {
				continue
			}
			if err := p.Confirm(optional.ids()...); err != nil {
				return err
			}
		}
	}
	carried := changesOf(p, (*plan.Action).Carried)
	if err := r.confirmRepair(ctx, p.ID, carried, list.isHarmless(), group); err != nil {
		return err
	}
	args := []string{"repair", "apply", "--quiet", "--patches", t.Dir, input.NotFlag(t.Plan)}
	for _, c := range carried {
		if c.Confirm {
			args = append(args, "--confirm", c.ID)
		}
	}
	if _, err := r.call(ctx, args...); err != nil {
		return err
	}
	return r.judge(ctx) // the steps that a plan stores have no tasks
}

// showChanges prints the screen on which a repair is confirmed.
func (r *recovery) showChanges(list changes) {
	if r.planText == "" {
		r.showVerdict()
		r.block(list.lines()...)
	}
	r.block(r.planText)
	r.planText = ""
	r.block(list.costs()...)
}

func (r *recovery) confirmRepair(ctx context.Context, planID string, list changes, harmless bool, byHand steps.List) error {
	var names []string
	for _, id := range list.nodes() {
		name := fmt.Sprint("node ", id)
		if n := r.nodeOf(id); n != nil {
			name = n.Host
		}
		names = append(names, name)
	}
	question := "Apply this repair" + words.Prefixed(" on ", words.Few(names, maxNames)) + words.Prefixed(", although it ", list.risk()) + "?"
	if err := r.confirm(ctx, question, harmless, byHand); err != nil {
		return err
	}
	r.confirmed = planID
	return nil
}

// patch is a file with the plan for one node.
type patch struct {
	path string
	plan *plan.Plan
}

func readPatches(files []string) (list []patch, err error) {
	for _, path := range files {
		p, err := apply.OpenPatch(path)
		if err != nil {
			return nil, err
		}
		if p == nil {
			return nil, fmt.Errorf("%s is no patch", path)
		}
		p.Close()
		list = append(list, patch{path, p.Plan})
	}
	for _, p := range list {
		for _, name := range p.plan.Patch.Others {
			if dir := filepath.Dir(p.path); !slices.ContainsFunc(list, func(other patch) bool { return other.plan.Patch.Name == name }) {
				return nil, fmt.Errorf("%s in %s is absent or damaged. Move that directory out of the incident's folder, so that the patches are written again", name, dir)
			}
		}
	}
	return list, nil
}

// applyPatches returns nil only if every node has confirmed its patch, or if newer evidence has replaced the steps.
func (r *recovery) applyPatches(ctx context.Context, t *task.ApplyPatches, group steps.List) error {
	list, err := readPatches(t.Files)
	if err != nil {
		return err
	}
	patches := map[int32]patch{}
	var ids []int32
	for _, p := range list {
		id := p.plan.Patch.Broker
		if id == nil {
			return r.patchByHand(ctx, group)
		}
		patches[*id] = p
		ids = append(ids, *id)
	}
	nodes, err := r.nodesOf(ctx, ids)
	if errors.Is(err, errNoLine) { // such as a controller whose directory is empty
		return r.patchByHand(ctx, group)
	}
	if planID := list[0].plan.ID; err == nil && r.confirmed != planID {
		nodes, err = r.confirmRemaining(ctx, nodes, planID, patches, group)
	}
	if err != nil || len(nodes) == 0 {
		return err
	}
	visits, err := r.visitAll(ctx, "repairing", nodes, func(v *visit) error { return r.sendPatch(ctx, v, patches[*v.ID].path) })
	if err != nil {
		return err
	}
	if done := succeeded(visits); len(done) > 0 {
		r.say("Repaired and verified %s.", hostsOf(done))
	}
	if refusers := onlyRefusers(visits); len(refusers) > 0 {
		replaced, err := r.refresh(ctx, refusers)
		if replaced {
			r.say("The repair was not applied on %s, which changed or started after the plan. The steps now come from the new evidence.", words.Named("node", words.Each(refusers), maxNames))
		}
		if replaced || err != nil {
			return err
		}
	}
	return r.failedPatches(visits, patches)
}

// failedPatches is failure for the visits that applied patches. Running a failed verification again would not help, so
// it gets the choices of its patch instead.
func (r *recovery) failedPatches(visits []*visit, patches map[int32]patch) error {
	err := r.failure(visits, "did not confirm the patch")
	h, isHalt := errors.AsType[*halt](err)
	var choices steps.List
	for _, v := range visits {
		if f := v.reply.Failed; f != nil {
			choices = append(choices, runbook.AfterFailedPatch(patches[*v.ID].plan, runbook.Failure{Partition: f.Partition, Log: f.Log}, r.Quick)...)
		}
	}
	if isHalt && len(choices) > 0 {
		h.steps = append(choices, runbook.Repeat("Then run this again.", r.Again))
	}
	return err
}

// patchByHand leaves the patches to a person. No node confirms them, so only newer evidence can allow a start.
func (r *recovery) patchByHand(ctx context.Context, group steps.List) error {
	r.todo = nil
	for i := range group {
		group[i].Task = nil
	}
	return r.leaveToPerson(ctx, group)
}

// confirmRemaining returns the nodes that still need a patch of an earlier run, and asks for those. The nodes' own
// journals decide, because a person may have applied or undone one.
func (r *recovery) confirmRemaining(ctx context.Context, nodes []*node, planID string, patches map[int32]patch, group steps.List) (remaining []*node, err error) {
	visits, err := r.askStatus(ctx, nodes, planID)
	if err == nil {
		err = r.failure(visits, "did not confirm the patch")
	}
	if err != nil {
		return nil, err
	}
	var list changes
	for _, v := range visits {
		if !v.reply.Applied {
			remaining = append(remaining, v.node)
			list = append(list, changesOf(patches[*v.ID].plan, (*plan.Action).Carried)...)
		}
	}
	if len(remaining) == 0 {
		r.say("The repair is in place on %s.", hostsOf(nodes))
		return nil, nil
	}
	r.showChanges(list)
	return remaining, r.confirmRepair(ctx, planID, list, list.isHarmless(), group)
}

func (r *recovery) sendPatch(ctx context.Context, v *visit, path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return err
	}
	err = r.request(ctx, v, agent.Apply, agent.Request{PatchName: filepath.Base(path), PatchBytes: info.Size()}, file, nil)
	if err == nil && !v.reply.Applied {
		return errors.New("its answer does not say that the patch is applied")
	}
	return err
}

// onlyRefusers returns the nodes that have refused their patches, unless another may be in the middle of its own.
func onlyRefusers(visits []*visit) (ids []int32) {
	for _, v := range visits {
		if v.reply.Refused {
			ids = append(ids, *v.ID)
		} else if v.err != nil {
			return nil
		}
	}
	return ids
}
