package prestart

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"

	"kafsck/cli/repairrun"
	"kafsck/internal/lists"
	"kafsck/repair/plan"
)

// independentRoots groups the roots that a plan changes, so that no action depends on another group.
func independentRoots(plan *plan.Plan) (groups [][]int) {
	rootOf := map[string]int{}
	for _, a := range plan.Actions {
		rootOf[a.ID] = a.Root
	}
	for _, a := range plan.Actions {
		joined := []int{a.Root}
		for _, id := range a.After {
			joined = lists.AppendNew(joined, rootOf[id])
		}
		for _, e := range a.Edits {
			for _, piece := range e.Pieces {
				joined = lists.AppendNew(joined, piece.Root)
			}
		}
		groups = lists.Without(groups, func(group []int) bool {
			overlaps := lists.ContainsAny(group, joined)
			if overlaps {
				joined = lists.AppendNew(joined, group...)
			}
			return overlaps
		})
		groups = append(groups, joined)
	}
	return groups
}

// planFor returns the part of a plan for one of those groups, which names no other root. It uses up that part of whole.
func planFor(whole *plan.Plan, roots []int) (*plan.Plan, error) {
	part := *whole
	part.ID = fmt.Sprintf("%.8x", sha256.Sum256(fmt.Append(nil, whole.ID, roots)))
	part.Roots = nil
	for _, root := range roots {
		part.Roots = append(part.Roots, whole.Roots[root])
	}
	part.Inputs = ofRoots(whole.Inputs, roots, func(in *plan.PlanInput) *int { return &in.Root })
	part.Closed = ofRoots(whole.Closed, roots, func(c *plan.ClosedSegments) *int { return &c.Root })
	part.Actions = ofRoots(whole.Actions, roots, func(a *plan.Action) *int { return &a.Root })
	for _, a := range part.Actions {
		for _, e := range a.Edits {
			for piece := range lists.Pointers(e.Pieces) {
				piece.Root = slices.Index(roots, piece.Root)
			}
		}
	}
	part.Left = ofRoots(whole.Left, roots, func(l *plan.Left) *int {
		l.Root = new(*cmp.Or(l.Root, &roots[0]))
		return l.Root
	})
	// What the start does to the other logs is compared with a start without the repair, and need not be harmless.
	part.Promises = slices.DeleteFunc(ofRoots(whole.Promises, roots, func(p *plan.Promise) *int { return &p.Root }), func(p plan.Promise) bool {
		return !slices.ContainsFunc(part.Actions, func(a plan.Action) bool { return a.Root == p.Root && a.Dir == p.Dir })
	})
	return &part, repairrun.DropInvalidActions(&part)
}

// ofRoots returns copies of the items that belong to some roots, each with the index of its root among those.
func ofRoots[T any](items []T, roots []int, rootOf func(*T) *int) []T {
	list := []T{}
	for _, item := range items {
		root := rootOf(&item)
		if *root = slices.Index(roots, *root); *root >= 0 {
			list = append(list, item)
		}
	}
	return list
}
