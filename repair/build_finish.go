package repair

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"sync"

	"kafsck/manifest"
)

// finish keeps the roots that the plan speaks of, numbers them anew, and hashes what it rests on.
func (b *planner) finish(begin, progress func(bytes int64)) error {
	for i := range b.plan.Actions {
		a := &b.plan.Actions[i]
		b.roots[a.Root].repaired = true
		for _, e := range a.Edits {
			for _, x := range e.Pieces {
				b.roots[x.Root].inputs[x.File] = true
			}
		}
	}
	b.prunePromises()
	old := map[int]*target{}
	for i, t := range b.roots {
		old[i] = t
		if !t.repaired && len(t.inputs) == 0 {
			t.index = -1
			continue
		}
		if (t.repaired || b.plan.Salvaged != nil) && t.dir.Live && !t.spec.New {
			return &Running{Dir: t.dir.Path}
		}
		t.index, t.spec.Source = len(b.plan.Roots), !t.repaired && !t.spec.New
		b.plan.Roots = append(b.plan.Roots, t.spec)
	}
	for i := range b.plan.Actions {
		a := &b.plan.Actions[i]
		a.Root = old[a.Root].index
		for j := range a.Edits {
			for k := range a.Edits[j].Pieces {
				x := &a.Edits[j].Pieces[k]
				x.Root = old[x.Root].index
			}
		}
	}
	for i := range b.plan.Promises {
		b.plan.Promises[i].Root = old[b.plan.Promises[i].Root].index
	}
	linkPromises(b.plan)
	for i := range b.plan.Left {
		if r := b.plan.Left[i].Root; r != nil {
			if n := old[*r].index; n >= 0 {
				*r = n
			} else {
				b.plan.Left[i].Root = nil
			}
		}
	}
	return b.hashInputs(begin, progress)
}

// prunePromises keeps one promise for each directory whose files or checkpoint lines an action
// changes. A directory that is removed whole needs none.
func (b *planner) prunePromises() {
	changed := map[fileKey]bool{}
	for i := range b.plan.Actions {
		a := &b.plan.Actions[i]
		if !slices.ContainsFunc(a.Edits, func(e Edit) bool { return e.Op == Remove && e.File == a.Dir }) {
			changed[fileKey{a.Root, a.Dir}] = true
		}
		for _, e := range a.Edits {
			if e.Op != Line {
				continue
			}
			if dir := fmt.Sprintf("%s-%d", e.Line.Topic, e.Line.Partition); dir != a.Dir {
				changed[fileKey{a.Root, dir}] = true
			}
		}
	}
	kept := []Promise{}
	for _, x := range slices.Concat(b.plan.Promises, b.unchanged) {
		if at := (fileKey{x.Root, x.Dir}); changed[at] {
			delete(changed, at)
			kept = append(kept, x)
		}
	}
	b.plan.Promises = kept
}

// linkPromises says of each promise which actions it rests on.
func linkPromises(p *Plan) {
	byDir, byPartition := map[fileKey][]int{}, map[fileKey][]int{}
	for i := range p.Actions {
		a := &p.Actions[i]
		byPartition[fileKey{a.Root, a.Partition}] = append(byPartition[fileKey{a.Root, a.Partition}], i)
		if a.Dir != "" || a.Partition == "" { // under "": actions on the log directory itself
			byDir[fileKey{a.Root, a.Dir}] = append(byDir[fileKey{a.Root, a.Dir}], i)
		}
	}
	for i := range p.Promises {
		x := &p.Promises[i]
		indexes := slices.Concat(byDir[fileKey{x.Root, x.Dir}], byDir[fileKey{x.Root, ""}], byPartition[fileKey{x.Root, x.Partition}])
		slices.Sort(indexes)
		x.Actions = []string{}
		for _, j := range slices.Compact(indexes) {
			x.Actions = append(x.Actions, p.Actions[j].ID)
		}
	}
}

// hashing is a file to hash.
type hashing struct {
	t    *target
	file manifest.File
	name string // below the root
}

// hashInputs takes every file of the roots that are mended into the inputs, and of the others the files
// that bytes are taken from.
func (b *planner) hashInputs(begin, progress func(bytes int64)) error {
	var todo []hashing
	var total int64
	for _, t := range b.roots {
		if t.index < 0 || t.spec.New {
			continue
		}
		dir, prefix := t.dir.Root, ""
		if t.partition != nil {
			dir, prefix = t.partition.Root, dirName(t.partition)+"/"
		}
		var failed error
		for _, f := range manifest.Files(t.dir.FS, dir, func(name string, err error) {
			if failed == nil {
				failed = fmt.Errorf("%s: %w", path.Join(t.dir.Path, name), err)
			}
		}) {
			name := f.Path
			if dir != "." {
				name = strings.TrimPrefix(name, dir+"/")
			}
			name = prefix + name
			if !t.repaired && !t.inputs[name] {
				continue
			}
			if f.Odd != "" {
				b.plan.Left = append(b.plan.Left, Left{Code: "not-copied", Root: &[]int{t.index}[0], File: name, Why: "it is " + f.Odd + ", which is not copied", Next: "look at it by hand"})
				continue
			}
			todo = append(todo, hashing{t, f, name})
			total += f.Size
		}
		if failed != nil {
			return failed
		}
	}
	if begin != nil {
		begin(total)
	}
	b.plan.Inputs = make([]PlanInput, len(todo))
	next := make(chan int)
	var wg sync.WaitGroup
	var mu sync.Mutex
	var failed error
	for range 2 { // as many as read two disks, and as there are cores on a small machine
		wg.Go(func() {
			for i := range next {
				h := &todo[i]
				sum, err := manifest.Sum(b.ctx, h.t.dir.FS, h.file, progress)
				if err != nil {
					mu.Lock()
					if failed == nil {
						failed = fmt.Errorf("%s: %w", path.Join(h.t.dir.Path, h.name), err)
					}
					mu.Unlock()
				}
				b.plan.Inputs[i] = PlanInput{Root: h.t.index, File: h.name, Size: h.file.Size, SHA256: sum}
			}
		})
	}
	for i := range todo {
		mu.Lock()
		stop := failed != nil
		mu.Unlock()
		if stop || b.ctx.Err() != nil {
			break
		}
		next <- i
	}
	close(next)
	wg.Wait()
	if b.ctx.Err() != nil {
		return b.ctx.Err()
	}
	return failed
}
