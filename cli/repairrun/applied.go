package repairrun

import (
	"path"
	"path/filepath"
	"slices"

	"kafsck/logdir"
	"kafsck/repair/apply"
	"kafsck/repair/plan"
	"kafsck/verdict/runbook"
)

// IsOfOtherCluster reports whether a plan names a cluster that no broker among the inputs belongs to.
func IsOfOtherCluster(p *plan.Plan, c *logdir.Case) bool {
	named := slices.IndexFunc(p.Roots, func(r plan.Root) bool { return r.ClusterID != "" && !r.Earlier })
	return named >= 0 && !slices.ContainsFunc(c.Brokers, func(b *logdir.Broker) bool { return b.ClusterID == "" || b.ClusterID == p.Roots[named].ClusterID })
}

// IsUnapplied reports whether the inputs are from before a plan was applied: its brokers have written no file since it
// was made, and the files that it changes have their old sizes.
func IsUnapplied(p *plan.Plan, c *logdir.Case) bool {
	changed := map[int32]map[string]int64{} // the sizes of each broker's files
	for i := range p.Actions {
		if id := p.Roots[p.Actions[i].Root].Broker; id != nil {
			changed[*id] = map[string]int64{}
		}
	}
	for _, b := range c.Brokers {
		sizes := changed[b.ID]
		if sizes == nil {
			continue
		}
		planned := p.Made.UnixMicro()
		if x := p.Continuation; x != nil && len(x.ModifiedUs) > 0 {
			planned = x.ModifiedUs[b.String()] // a controller that the inputs lacked has only the files of the plan
		}
		if ModifiedUs(b) > planned {
			return false
		}
		for _, d := range b.Dirs {
			for _, dir := range d.Partitions {
				for f := range dir.AllFiles() {
					sizes[path.Join(path.Base(dir.Dir), f.Name)] = f.Size
				}
			}
		}
	}
	return len(changed) > 0 && !slices.ContainsFunc(p.Inputs, func(in plan.PlanInput) bool {
		id := p.Roots[in.Root].Broker
		if id == nil || p.Roots[in.Root].Earlier {
			return false
		}
		size, listed := changed[*id][in.File]
		return listed && size != in.Size && path.Ext(in.File) == ".log"
	})
}

// ModifiedUs returns when a broker's files were last changed. A repair keeps their times, but not those of the log
// directories.
func ModifiedUs(b *logdir.Broker) (newest int64) {
	for _, d := range b.Dirs {
		newest = max(newest, d.NewestModTime.UnixMicro())
		if d.Self != nil {
			newest = max(newest, d.Self.ModTime.UnixMicro())
		}
	}
	return newest
}

// FindPatches adds to a plan the patches that were written from it, if they are among the files.
func FindPatches(p *runbook.Planned, files []string) {
	for _, name := range files {
		patch, _ := apply.OpenPatch(name) // a damaged one is written again
		if patch == nil {
			continue
		}
		patch.Close()
		if dir := filepath.Dir(name); patch.Plan.ID == p.Plan.ID && (p.PatchDir == "" || p.PatchDir == dir) {
			p.PatchDir = dir
			p.Patches = append(p.Patches, *patch.Plan.Patch)
		}
	}
}
