package assemble

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"sync"

	"kafsck/manifest"
	"kafsck/repair/internal/plan"
)

// Finish keeps the roots that the plan speaks of, numbers them anew, and hashes what it rests on.
func (b *Planner) Finish(begin, progress func(bytes int64)) error {
	if err := b.Err(); err != nil {
		return err
	}
	for i := range b.Plan.Actions {
		a := &b.Plan.Actions[i]
		b.Roots[a.Root].repaired = true
		for _, e := range a.Edits {
			for _, x := range e.Pieces {
				b.Roots[x.Root].Inputs[x.File] = true
			}
		}
	}
	b.prunePromises()
	old := map[int]*Target{}
	for i, t := range b.Roots {
		old[i] = t
		if !t.repaired && len(t.Inputs) == 0 {
			t.Index = -1
			continue
		}
		if (t.repaired || b.Plan.Salvaged != nil) && t.Dir.Live && !t.Spec.New {
			return &Running{Dir: t.Dir.Path}
		}
		t.Index, t.Spec.Source = len(b.Plan.Roots), !t.repaired && !t.Spec.New
		b.Plan.Roots = append(b.Plan.Roots, t.Spec)
	}
	for i := range b.Plan.Actions {
		a := &b.Plan.Actions[i]
		a.Root = old[a.Root].Index
		for j := range a.Edits {
			for k := range a.Edits[j].Pieces {
				x := &a.Edits[j].Pieces[k]
				x.Root = old[x.Root].Index
			}
		}
	}
	for i := range b.Plan.Promises {
		b.Plan.Promises[i].Root = old[b.Plan.Promises[i].Root].Index
	}
	LinkPromises(b.Plan)
	for i := range b.Plan.Left {
		if r := b.Plan.Left[i].Root; r != nil {
			if n := old[*r].Index; n >= 0 {
				*r = n
			} else {
				b.Plan.Left[i].Root = nil
			}
		}
	}
	return b.hashInputs(begin, progress)
}

// prunePromises keeps one promise for each directory whose files or checkpoint lines an action
// changes. A directory that is removed whole needs none.
func (b *Planner) prunePromises() {
	changed := map[plan.FileKey]bool{}
	for i := range b.Plan.Actions {
		a := &b.Plan.Actions[i]
		if !slices.ContainsFunc(a.Edits, func(e plan.Edit) bool { return e.Op == plan.Remove && e.File == a.Dir }) {
			changed[plan.At(a.Root, a.Dir)] = true
		}
		for _, e := range a.Edits {
			if e.Op != plan.Line {
				continue
			}
			if dir := fmt.Sprintf("%s-%d", e.Line.Topic, e.Line.Partition); dir != a.Dir {
				changed[plan.At(a.Root, dir)] = true
			}
		}
	}
	kept := []plan.Promise{}
	for _, x := range slices.Concat(b.Plan.Promises, b.Unchanged) {
		if at := plan.At(x.Root, x.Dir); changed[at] {
			delete(changed, at)
			kept = append(kept, x)
		}
	}
	b.Plan.Promises = kept
}

// LinkPromises says of each promise which actions it rests on.
func LinkPromises(p *plan.Plan) {
	byDir, byPartition := map[plan.FileKey][]int{}, map[plan.FileKey][]int{}
	for i := range p.Actions {
		a := &p.Actions[i]
		byPartition[plan.At(a.Root, a.Partition)] = append(byPartition[plan.At(a.Root, a.Partition)], i)
		if a.Dir != "" || a.Partition == "" { // under "": actions on the log directory itself
			byDir[plan.At(a.Root, a.Dir)] = append(byDir[plan.At(a.Root, a.Dir)], i)
		}
	}
	for i := range p.Promises {
		x := &p.Promises[i]
		indexes := slices.Concat(byDir[plan.At(x.Root, x.Dir)], byDir[plan.At(x.Root, "")], byPartition[plan.At(x.Root, x.Partition)])
		slices.Sort(indexes)
		x.Actions = []string{}
		for _, j := range slices.Compact(indexes) {
			x.Actions = append(x.Actions, p.Actions[j].ID)
		}
	}
}

// hashing is a file to hash.
type hashing struct {
	t    *Target
	file manifest.File
	name string // below the root
}

// hashInputs takes every file of the roots that are mended into the inputs, and of the others the files
// that bytes are taken from.
func (b *Planner) hashInputs(begin, progress func(bytes int64)) error {
	var todo []hashing
	var total int64
	for _, t := range b.Roots {
		if t.Index < 0 || t.Spec.New {
			continue
		}
		dir, prefix := t.Dir.Root, ""
		if t.Partition != nil {
			dir, prefix = t.Partition.Root, DirName(t.Partition)+"/"
		}
		var failed error
		for _, f := range manifest.Files(t.Dir.FS, dir, func(name string, err error) {
			if failed == nil {
				failed = fmt.Errorf("%s: %w", path.Join(t.Dir.Path, name), err)
			}
		}) {
			name := f.Path
			if dir != "." {
				name = strings.TrimPrefix(name, dir+"/")
			}
			name = prefix + name
			if !t.repaired && !t.Inputs[name] {
				continue
			}
			if f.Odd != "" {
				b.Plan.Left = append(b.Plan.Left, plan.Left{Code: "not-copied", Root: &[]int{t.Index}[0], File: name, Why: "it is " + f.Odd + ", which is not copied", Next: "look at it by hand"})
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
	b.Plan.Inputs = make([]plan.PlanInput, len(todo))
	next := make(chan int)
	var wg sync.WaitGroup
	var mu sync.Mutex
	var failed error
	for range 2 { // as many as read two disks, and as there are cores on a small machine
		wg.Go(func() {
			for i := range next {
				h := &todo[i]
				sum, err := manifest.Sum(b.Ctx, h.t.Dir.FS, h.file, progress)
				if err != nil {
					mu.Lock()
					if failed == nil {
						failed = fmt.Errorf("%s: %w", path.Join(h.t.Dir.Path, h.name), err)
					}
					mu.Unlock()
				}
				b.Plan.Inputs[i] = plan.PlanInput{Root: h.t.Index, File: h.name, Size: h.file.Size, SHA256: sum}
			}
		})
	}
	for i := range todo {
		mu.Lock()
		stop := failed != nil
		mu.Unlock()
		if stop || b.Ctx.Err() != nil {
			break
		}
		next <- i
	}
	close(next)
	wg.Wait()
	if b.Ctx.Err() != nil {
		return b.Ctx.Err()
	}
	return failed
}
