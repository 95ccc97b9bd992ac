package plan

import (
	"fmt"
	"slices"
)

// Patch is the part of a plan for one node.
type Patch struct {
	Name   string `json:"name"` // the file name, such as "broker-1.patch"
	Broker *int32 `json:"broker"`
	// Dirs are the node's log directories, if the plan knows where they lie on the node.
	Dirs []string `json:"dirs,omitempty"`
	// Others names the other patches of the plan.
	Others []string `json:"others,omitempty"`
	// Roots are the indexes of the node's roots.
	Roots []int `json:"-"`
}

// FromBundles reports whether the plan knows some directory only from a bundle, so that only patches can apply it.
func (p *Plan) FromBundles() bool {
	return slices.ContainsFunc(p.Roots, func(r Root) bool { return r.Collected })
}

// Patches returns one patch for each node that has an action.
func (p *Plan) Patches() (list []Patch) {
	changed := map[int]bool{}
	for i := range p.Actions {
		changed[p.Actions[i].Root] = true
	}
	var names []string
	for i := range p.Roots {
		if !changed[i] || slices.ContainsFunc(list, func(x Patch) bool { return slices.Contains(x.Roots, i) }) {
			continue
		}
		x := p.patchAround(i)
		for n := 2; slices.Contains(names, x.Name); n++ { // nodes of several clusters, or without an id
			x.Name = fmt.Sprintf("%s-%d.patch", p.Roots[i].nodeName(), n)
		}
		list, names = append(list, x), append(names, x.Name)
	}
	for i := range list {
		list[i].Others = slices.Delete(slices.Clone(names), i, i+1)
	}
	return list
}

// patchAround returns the patch for the node of a root.
func (p *Plan) patchAround(root int) Patch {
	first := &p.Roots[root]
	x := Patch{Name: first.nodeName() + ".patch", Broker: first.Broker}
	for i := range p.Roots {
		r := &p.Roots[i]
		if i != root && !r.BesideOnNode(first) {
			continue
		}
		if x.Roots = append(x.Roots, i); r.Collected && !r.Earlier {
			x.Dirs = append(x.Dirs, r.Path)
		}
	}
	return x
}

// BesideOnNode reports whether the files of r can be read on the node where the root other is. An earlier copy can be
// read there only if it was collected on that node.
func (r *Root) BesideOnNode(other *Root) bool {
	sameNode := r.Broker != nil && other.Broker != nil && *r.Broker == *other.Broker
	if r.Earlier {
		return sameNode && r.Collected
	}
	return sameNode && !r.Bundle && !r.File && (r.ClusterID == other.ClusterID || r.ClusterID == "" || other.ClusterID == "")
}

func (r *Root) nodeName() string {
	switch {
	case r.Broker == nil:
		return "broker"
	case r.New:
		return fmt.Sprintf("controller-%d", *r.Broker)
	}
	return fmt.Sprintf("broker-%d", *r.Broker)
}
