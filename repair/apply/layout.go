package apply

import (
	"cmp"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"kafsck/internal/lists"
	"kafsck/internal/rofs"
	"kafsck/internal/spans"
	"kafsck/repair/plan"
)

// layout describes the result of the actions that are carried out. It lists every file of the result with the source of
// its bytes, and every byte of the inputs that is dropped.
type layout struct {
	plan *plan.Plan
	todo []*plan.Action
	left []NotDone
	// postponed are the other actions of the plan.
	postponed  []*plan.Action
	todoFor    map[at][]*plan.Action  // by partition
	todoIn     map[at][]*plan.Action  // by directory
	unrepaired map[string][]plan.Left // Plan.Left, by partition
	promises   map[at]*plan.Promise   // by directory
	// cut holds the actions that promises depend on but that were removed from the plan.
	cut map[string]bool
	// overtaken lists the actions inside directories that other actions remove.
	overtaken []plan.Overtaken
	roots     []*root // one for each of Plan.Roots

	files []*target // of the result, by root and name
	drops []*drop
	used  plan.Footprint // of the actions that are carried out
}

// root is a directory of the inputs.
type root struct {
	plan.Root
	index   int
	host    string // absolute path without symbolic links
	fsys    rofs.FS
	written bool // the result has a version of this root
	used    bool // it is written, or bytes are copied from it
	inputs  map[string]*plan.PlanInput
	names   []string        // keys of inputs, sorted
	folders []string        // all folders below the root
	removed map[string]bool // the files and folders of Remove edits
	infos   map[string]fs.FileInfo
	newest  map[string]fs.FileInfo // by folder; see newestIn
	base    string                 // the file name, if the root is a single file
	// others are the names directly below the root that a patch neither lists nor touches. They stay as they are.
	others map[string]bool
	backup backup // set for a repair in place
}

// inside converts a file name in the plan to a path relative to the host path. If the root is a partition directory,
// names in the plan begin with that directory's name. If the root is a file, the host path is its folder.
func (r *root) inside(file string) string {
	if r.File {
		return r.base
	}
	if r.Partition {
		_, rest, _ := strings.Cut(file, "/")
		return cmp.Or(rest, ".")
	}
	return file
}

// open opens an input.
func (r *root) open(file string) (rofs.File, error) { return r.fsys.Open(r.inside(file)) }

// readsAsZeros reports whether a bad sector may be read as zeros. name is the file's path in r.fsys.
func (r *root) readsAsZeros(name string, bad rofs.Range) bool {
	for file, in := range r.inputs {
		if r.inside(file) == name {
			return in.ReadsAsZeros(bad)
		}
	}
	return false
}

// isDirectory reports whether the inputs are ordinary files on this machine.
func (r *root) isDirectory() bool { return !r.Bundle && r.host != "" }

// target is a file of the result.
type target struct {
	root   *root
	file   string // slash path below the root
	from   string // the input that it copies; "" if an edit creates it
	edit   *plan.Edit
	action *plan.Action
	lines  []plan.OffsetLine // of an offset checkpoint
	size   int64             // known in advance for a copy or a composed file, otherwise set once it is written
	sum    string            // SHA-256 in hexadecimal, once it is written; "" if its bytes were not read
	splice *splice           // set if a repair in place changes the original itself
}

// name is its slash path below OUT.
func (t *target) name() string { return path.Join(t.root.Name, t.file) }

// search returns where a name is, or would be, among the files of the result.
func (l *layout) search(r *root, file string) (int, bool) {
	return slices.BinarySearchFunc(l.files, file, func(t *target, file string) int {
		return cmp.Or(cmp.Compare(t.root.index, r.index), cmp.Compare(t.file, file))
	})
}

// target returns a file of the result, or nil.
func (l *layout) target(r *root, file string) *target {
	if i, ok := l.search(r, file); ok {
		return l.files[i]
	}
	return nil
}

// keepsFolder reports whether the result has a file below a folder.
func (l *layout) keepsFolder(r *root, dir string) bool {
	i, _ := l.search(r, dir+"/")
	return i < len(l.files) && l.files[i].root == r && strings.HasPrefix(l.files[i].file, dir+"/")
}

// drop is a run of bytes of an input that no file of the result holds.
type drop struct {
	root     *root
	file     string
	from, to int64 // bytes [from, to)
	whole    bool  // all of the file
	action   *plan.Action
	said     *plan.Kept // set by a keep edit
	sum      string
}

// kept is the slash path of the bytes below lost+found.
func (d *drop) kept() string {
	name := path.Join(d.root.Name, d.file)
	if d.whole {
		return name
	}
	return rangeName(name, d.from, d.to)
}

// rangeName names a file that has the bytes [from, to) of another one.
func rangeName(file string, from, to int64) string { return fmt.Sprintf("%s.%d-%d", file, from, to) }

// choose sorts the actions into those that are carried out and the others.
func (l *layout) choose() error {
	p := l.plan
	done, out := map[string]bool{}, map[string]string{}
	for i := range p.Actions {
		a := &p.Actions[i]
		if a.ID == "" || done[a.ID] || out[a.ID] != "" {
			return refused("the plan has an empty or duplicate action id, %q; nothing was written", a.ID)
		}
		if a.Confirm && !a.Confirmed {
			out[a.ID] = "it must be confirmed"
		} else {
			done[a.ID] = true
		}
	}
	for again := true; again; {
		again = false
		for i := range p.Actions {
			a := &p.Actions[i]
			for _, id := range a.After {
				if done[a.ID] && !done[id] {
					done[a.ID], out[a.ID], again = false, "it needs "+id+", which was not applied", true
				}
			}
		}
	}
	for i := range p.Actions {
		if a := &p.Actions[i]; done[a.ID] {
			l.todo = append(l.todo, a)
		} else {
			l.postponed = append(l.postponed, a)
			l.left = append(l.left, NotDone{ID: a.ID, Why: out[a.ID]})
		}
	}
	l.cut = map[string]bool{}
	for i := range p.Promises {
		for _, id := range p.Promises[i].Actions {
			if _, known := done[id]; !known && out[id] == "" && !l.cut[id] {
				l.cut[id] = true
				l.left = append(l.left, NotDone{ID: id, Why: "it was skipped or removed from the plan, so the problem that it addresses in " + p.Promises[i].Dir + " is not repaired"})
			}
		}
	}
	return nil
}

// nonsense returns the error for a plan that cannot be carried out as written.
func nonsense(format string, args ...any) error {
	return refused("the plan cannot be applied: "+format+"; nothing was written", args...)
}

// newLayout computes the layout of a plan without reading any file. It relies on Plan.Validate for names and ranges.
func newLayout(p *plan.Plan) (*layout, error) {
	if p.Type != "repair-plan" || p.Version != plan.PlanVersion {
		return nil, nonsense("it has type %q and version %d, but this kafsck applies only repair-plan version %d", p.Type, p.Version, plan.PlanVersion)
	}
	if !goodID(p.ID) {
		return nil, nonsense("its id %q is not 16 hexadecimal digits", p.ID)
	}
	l := &layout{plan: p, overtaken: p.DropOvertaken(), todoFor: map[at][]*plan.Action{}, todoIn: map[at][]*plan.Action{}, promises: map[at]*plan.Promise{}}
	if err := p.Validate(); err != nil {
		return nil, refused("%v; nothing was written", err)
	}
	if err := l.choose(); err != nil {
		return nil, err
	}
	if err := l.checkInseparable(); err != nil {
		return nil, err
	}
	l.unrepaired = map[string][]plan.Left{}
	for _, left := range p.Left {
		lists.AppendAt(l.unrepaired, left.Partition, left)
	}
	for i := range p.Roots {
		l.roots = append(l.roots, &root{Root: p.Roots[i], index: i, inputs: map[string]*plan.PlanInput{}, removed: map[string]bool{}, newest: map[string]fs.FileInfo{}})
	}
	for i := range p.Inputs {
		in := &p.Inputs[i]
		l.roots[in.Root].inputs[in.File] = in
	}
	for _, r := range l.roots {
		r.names = slices.Sorted(maps.Keys(r.inputs))
	}
	for i, promise := range slices.Backward(p.Promises) {
		l.promises[at{l.roots[promise.Root], promise.Dir}] = &p.Promises[i]
	}
	if err := l.place(); err != nil {
		return nil, err
	}
	return l, l.checkHolders()
}

// checkInseparable refuses to carry out only some of the actions that belong together.
func (l *layout) checkInseparable() error {
	carried := map[string]bool{}
	for _, a := range l.todo {
		carried[a.ID] = true
	}
	for _, id := range l.plan.Inseparable() {
		if len(l.todo) > 0 && !carried[id] {
			return nonsense("action %s is left out, but the %s actions are only safe together. Name them by their kind, not by id", id, l.todo[0].Kind)
		}
	}
	return nil
}

func goodID(id string) bool {
	return len(id) == 16 && strings.Trim(id, "0123456789abcdef") == ""
}

// place determines the files of the result and their names.
func (l *layout) place() error {
	for _, a := range l.todo {
		l.used.Add(a)
		lists.AppendAt(l.todoFor, at{l.roots[a.Root], a.Partition}, a)
		lists.AppendAt(l.todoIn, at{l.roots[a.Root], a.Dir}, a)
		for _, e := range a.Edits {
			for _, p := range e.Pieces {
				from := l.roots[p.Root]
				from.used = true
				if e.Op == plan.Keep {
					l.drops = append(l.drops, &drop{root: from, file: p.File, from: p.Position, to: p.Position + p.Length, whole: p.Length == from.inputs[p.File].Size, action: a, said: e.Kept})
				}
			}
			if r := l.roots[a.Root]; e.Op != plan.Keep {
				r.written, r.used = true, true
			}
		}
	}
	files := make([]map[string]*target, len(l.roots))
	for i, r := range l.roots {
		if !r.written {
			continue
		}
		files[i] = make(map[string]*target, len(r.inputs))
		for name, in := range r.inputs {
			files[i][name] = &target{root: r, file: name, from: name, size: in.Size}
		}
	}
	// Apply the edits that free a name before those that may reuse it.
	for _, ops := range [][]plan.Op{{plan.Remove}, {plan.Rename}, {plan.Compose, plan.Write, plan.Rebuild, plan.Line, plan.Generate, plan.WriteMetadata}} {
		var made []*target
		for _, a := range l.todo {
			for i := range a.Edits {
				e := &a.Edits[i]
				if !slices.Contains(ops, e.Op) {
					continue
				}
				t, err := l.edit(files[a.Root], l.roots[a.Root], a, e)
				if err != nil {
					return err
				}
				if t != nil {
					made = append(made, t)
				}
			}
		}
		for _, t := range made {
			old := files[t.root.index][t.file]
			if old != t && writeSameText(old, t) {
				continue
			}
			if old != nil && old.action != nil && old != t {
				return nonsense("actions %s and %s both write %s", old.action.ID, t.action.ID, t.file)
			}
			files[t.root.index][t.file] = t
		}
	}
	for i := range files {
		for name, t := range files[i] {
			for dir := parent(name); dir != "."; dir = parent(dir) {
				if files[i][dir] != nil {
					return nonsense("%s would be both a file and a folder", dir)
				}
			}
			l.files = append(l.files, t)
		}
		if l.roots[i].written {
			l.findDrops(l.roots[i], files[i])
		}
	}
	slices.SortFunc(l.files, func(a, b *target) int {
		return cmp.Or(cmp.Compare(a.root.index, b.root.index), cmp.Compare(a.file, b.file))
	})
	return cmp.Or(l.keepsUnreadData(), l.promised())
}

func parent(name string) string { return path.Dir(name) }

// edit deletes from files whatever e removes or renames, and returns the file that e creates, if any.
func (l *layout) edit(files map[string]*target, r *root, a *plan.Action, e *plan.Edit) (*target, error) {
	made := &target{root: r, file: e.File, edit: e, action: a, size: -1}
	switch e.Op {
	case plan.Remove:
		delete(files, e.File)
		r.removed[e.File] = true
		for _, name := range r.inputsBelow(e.File) {
			delete(files, name)
		}
		return nil, nil
	case plan.Rename:
		in := r.inputs[e.File]
		if in == nil || files[e.File] == nil {
			return nil, nonsense("action %s renames %s, which does not exist", a.ID, e.File)
		}
		delete(files, e.File)
		made.file, made.from, made.size = e.To, e.File, in.Size
	case plan.Write:
		// A patch skips a file that already has this text. Other runs list it as replaced, which programs may rely on.
		t := files[e.File]
		isUnedited := t != nil && t.edit == nil
		if l.plan.Patch != nil && isUnedited && r.inputs[e.File].SHA256 == sumOfBytes([]byte(*e.Text)) {
			return nil, nil
		}
	case plan.Line:
		// All line edits of one file share one target.
		if t := files[e.File]; t != nil && len(t.lines) > 0 {
			t.lines = append(t.lines, *e.Line) // Validate ensures that a repeated line has the same value
			return nil, nil
		}
		made.lines = []plan.OffsetLine{*e.Line}
		files[e.File] = made
	case plan.Compose:
		made.size = 0
		for _, p := range e.Pieces {
			made.size += p.Length
		}
	case plan.Rebuild:
		if _, err := baseOf(e.File); err != nil { // Validate has checked the rest
			return nil, nonsense("action %s rebuilds %v", a.ID, err)
		}
	}
	return made, nil
}

// anyAt reports whether there is an input at or below a path.
func (l *layout) anyAt(r *root, file string) bool {
	return r.inputs[file] != nil || len(r.inputsBelow(file)) > 0
}

// inputsBelow returns the names of the inputs inside a directory.
func (r *root) inputsBelow(dir string) []string {
	from, _ := slices.BinarySearch(r.names, dir+"/")
	to, _ := slices.BinarySearch(r.names, dir+string('/'+1))
	return r.names[from:to]
}

// heldBytes returns, for each input, the byte ranges that the given files of the same root copy from it.
func heldBytes(files []*target) map[string][]extent {
	held := map[string][]extent{}
	for _, t := range files {
		if !t.isCopied() {
			continue
		}
		for _, p := range t.pieces() {
			if p.Root == t.root.index {
				held[p.File] = append(held[p.File], extent{From: p.Position, To: p.Position + p.Length})
			}
		}
	}
	return held
}

// findDrops finds the bytes of a root's inputs that are in none of the files of its result.
func (l *layout) findDrops(r *root, files map[string]*target) {
	held, editors := heldBytes(slices.Collect(maps.Values(files))), l.editors(r)
	for _, name := range r.names {
		size, by := r.inputs[name].Size, editors[name]
		if t := files[name]; t != nil && t.action != nil {
			by = t.action
		}
		for _, s := range spans.Gaps(spans.Merge(held[name]), 0, size) {
			l.drops = append(l.drops, &drop{root: r, file: name, from: s.From, to: s.To, whole: s.To-s.From == size, action: by})
		}
		if size == 0 && held[name] == nil { // an empty file is dropped
			l.drops = append(l.drops, &drop{root: r, file: name, whole: true, action: by})
		}
	}
}

// promiseOf returns what the plan promises of a partition directory, or nil.
func (l *layout) promiseOf(r *root, dir string) *plan.Promise { return l.promises[at{r, dir}] }

// editors maps each file of a root to the first action that edits it or removes its directory.
func (l *layout) editors(r *root) map[string]*plan.Action {
	by := map[string]*plan.Action{}
	for _, a := range slices.Backward(l.todo) {
		if l.roots[a.Root] != r {
			continue
		}
		for _, e := range a.Edits {
			by[e.File], by[e.To] = a, a
			if e.Op == plan.Remove {
				for _, name := range r.inputsBelow(e.File) {
					by[name] = a
				}
			}
		}
	}
	return by
}

// writeSameText reports whether two actions give their targets the same text. A target may be nil.
func writeSameText(a, b *target) bool {
	isWritten := func(t *target) bool { return t != nil && t.edit != nil && t.edit.Op == plan.Write }
	return isWritten(a) && isWritten(b) && *a.edit.Text == *b.edit.Text
}

func (r *root) isOfSameBroker(other *root) bool {
	return r.Broker != nil && other.Broker != nil && *r.Broker == *other.Broker
}
