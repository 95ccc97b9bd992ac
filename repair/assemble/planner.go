package assemble

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"kafsck/broker"
	"kafsck/format/bundle"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/repair/plan"
	"kafsck/replica/logread"
	"kafsck/replica/placement"
)

// Planner is a plan under construction, with the input directories that it may refer to.
type Planner struct {
	*logread.Reader
	Plan        *plan.Plan
	Roots       []*Target
	ByDir       map[string]*Target           // by shown path of a log directory or partition directory
	ByPartition map[string]*logdir.Partition // by shown path
	// Unchanged are promises for logs without an action. Finish keeps those whose checkpoint lines change.
	Unchanged []plan.Promise
	files     map[plan.FileKey]*logdir.File // the files that Piece has referred to
	bundles   map[*bundle.Bundle]*Target    // the bundles that BatchPiece has referred to
	missing   []*bundle.Missing             // see Lacks
	tornTails map[string]*plan.PlanLoss     // by action; see NoteTornTail
}

// NewPlanner makes a root of every log directory, and of every partition directory that was given
// alone. typed, unless nil, turns a shown path into the one that the user would type.
//
// Bundles given along with a broker's directories serve only as evidence, because each broker then makes its own plan.
// Otherwise the directories in the bundles are roots too.
func NewPlanner(ctx context.Context, p *plan.Plan, c *logdir.Case, typed func(string) string) *Planner {
	b := &Planner{Reader: &logread.Reader{Ctx: ctx}, Plan: p, files: map[plan.FileKey]*logdir.File{}, bundles: map[*bundle.Bundle]*Target{}, ByDir: map[string]*Target{}, ByPartition: map[string]*logdir.Partition{}}
	onBroker := false
	for _, br := range c.Brokers {
		for _, d := range br.Dirs {
			if d.Collected == nil {
				b.addLogDir(c, d, typed)
				onBroker = onBroker || len(d.Partitions) > 0
			}
		}
	}
	if !onBroker {
		b.AddBundles(c)
	}
	return b
}

// AddBundles makes a root of every log directory in a bundle.
func (b *Planner) AddBundles(c *logdir.Case) {
	for _, br := range c.Brokers {
		for _, d := range br.Dirs {
			if d.Collected != nil && b.ByDir[d.Path] == nil {
				b.addLogDir(c, d, nil)
			}
		}
	}
}

// HasBundles reports whether some root is known only from a bundle.
func (b *Planner) HasBundles() bool {
	return slices.ContainsFunc(b.Roots, func(t *Target) bool { return t.Spec.Collected })
}

func (b *Planner) addLogDir(c *logdir.Case, d *logdir.LogDir, typed func(string) string) {
	add := func(shown, host string, only *logdir.Partition) *Target {
		spec := plan.Root{Name: b.rootName(c, shown, host, only), Path: cmp.Or(host, shown), Partition: only != nil}
		if typed != nil {
			spec.Path = cmp.Or(typed(shown), shown)
		}
		t := b.AddRoot(identified(spec, d), d)
		t.Partition, b.ByDir[shown] = only, t
		return t
	}
	parts := slices.Clone(d.Partitions)
	if d.Metadata != nil {
		parts = append(parts, d.Metadata)
	}
	var t *Target
	if !d.Partial {
		t = add(d.Path, d.HostPath, nil)
	}
	for _, part := range parts {
		if part.OnlyEvidence {
			continue
		}
		if d.Partial {
			t = add(part.Dir, part.HostPath, part)
		} else if part.State == logdir.Live && part != d.Metadata {
			t.Live[part.Name()] = part
		}
		b.ByDir[part.Dir], b.ByPartition[part.Dir] = t, part
	}
}

// identified adds the ids that a patch needs to find the root on its node.
func identified(spec plan.Root, d *logdir.LogDir) plan.Root {
	if d.Broker.IDKnown {
		spec.Broker = &d.Broker.ID
	}
	if d.Meta != nil && d.Meta.Malformed == nil {
		spec.ClusterID, spec.DirectoryID = d.Meta.ClusterID, d.Meta.DirectoryID
	}
	if d.Collected != nil {
		spec.Path, spec.Collected = d.Collected.LogDir.Source, true
	}
	return spec
}

// Target is a root of the plan: a log directory, or a partition directory that was given alone.
type Target struct {
	Spec      plan.Root
	Index     int // in Planner.Roots; after Finish, in Plan.Roots
	Dir       *logdir.LogDir
	Partition *logdir.Partition // set if the root is a partition directory

	Live map[string]*logdir.Partition // live directories of a log directory, by partition name

	repaired bool               // it has actions
	Inputs   map[string]bool    // files that the plan copies bytes from
	members  map[string]*Member // set if the root is a bundle
}

// Checkpoint returns an offset checkpoint of the root by its name. It returns nil if there is none, or if the root is
// only a partition directory, because the plan cannot edit that file then.
func (t *Target) Checkpoint(name string) *logdir.CheckpointFile {
	if t.Partition != nil {
		return nil
	}
	d := t.Dir
	return map[string]*logdir.CheckpointFile{plan.HighWatermarks: d.HighWatermarks, plan.RecoveryPoints: d.RecoveryPoints, plan.LogStarts: d.LogStarts, plan.CleanerOffsets: d.CleanerOffsets}[name]
}

// AddRoot registers a root.
func (b *Planner) AddRoot(spec plan.Root, d *logdir.LogDir) *Target {
	t := &Target{Spec: spec, Index: len(b.Roots), Dir: d, Inputs: map[string]bool{}, Live: map[string]*logdir.Partition{}}
	b.Roots = append(b.Roots, t)
	return t
}

// EarlierRoot returns the root for a partition directory of another case that the plan copies bytes from. typed turns a
// shown path of that case into the one that the user would type.
func (b *Planner) EarlierRoot(dir *logdir.Partition, typed func(string) string) *Target {
	d, only, shown := dir.LogDir, (*logdir.Partition)(nil), dir.LogDir.Path
	if d.Partial {
		only, shown = dir, dir.Dir
	}
	if known, found := lists.Find(b.Roots, func(t *Target) bool { return t.Dir == d && t.Partition == only }); found {
		return known
	}
	t := b.AddRoot(identified(plan.Root{Name: b.UniqueName("earlier"), Path: typed(shown), Partition: only != nil, Earlier: true}, d), d)
	t.Partition = only
	return t
}

// rootName returns a unique path below the output, based on the shown path.
func (b *Planner) rootName(c *logdir.Case, shown, host string, only *logdir.Partition) string {
	name := shown
	if only != nil {
		name = path.Dir(shown)
		if name == "." && len(c.Inputs) == 1 {
			return "."
		}
		if name == "." {
			name = only.LogDir.Path
		}
	}
	if name == "." && host != "" {
		name = path.Base(strings.ReplaceAll(host, "\\", "/"))
	}
	if !plan.IsRelative(name) || slices.Contains(plan.ReservedNames, strings.Split(name, "/")[0]) {
		name = "logdir"
	}
	return b.UniqueName(name)
}

// UniqueName adds a number to name if a root already has that name.
func (b *Planner) UniqueName(name string) string {
	base := name
	for i := 2; slices.ContainsFunc(b.Roots, func(o *Target) bool { return o.Spec.Name == name }); i++ {
		name = fmt.Sprintf("%s~%d", base, i) // broker-3 must not turn into broker-4
	}
	return name
}

// NewPlan returns an empty plan with a random ID.
func NewPlan(kafsck string, kafka broker.Version, now time.Time) *plan.Plan {
	var id [8]byte
	rand.Read(id[:])
	return &plan.Plan{Type: plan.PlanType, Version: plan.PlanVersion, ID: hex.EncodeToString(id[:]), Made: now.UTC().Truncate(time.Second), Kafsck: kafsck, Kafka: kafka.String(),
		Roots: []plan.Root{}, Inputs: []plan.PlanInput{}, Actions: []plan.Action{}, Left: []plan.Left{}, Promises: []plan.Promise{}}
}

// AddAction numbers an action, fills in its defaults and appends it to p.
func AddAction(p *plan.Plan, a plan.Action) {
	a.ID = fmt.Sprintf("a%d", len(p.Actions)+1)
	a.Findings, a.Loses = append([]string{}, a.Findings...), append([]plan.PlanLoss{}, a.Loses...)
	a.Undo = undo(a.Kind)
	a.Edits = slices.Clone(a.Edits) // without the spare capacity
	p.Actions = append(p.Actions, a)
}

// Running says that a process holds the lock of a log directory that the plan would repair.
type Running struct {
	Dir string
	// Broker is nil if the broker's id is not known. IsBundle is set if kafsck collect has seen the lock.
	Broker   *int32
	IsBundle bool
}

// RunningOn returns the error for a log directory that is in use.
func RunningOn(d *logdir.LogDir) *Running {
	r := &Running{Dir: d.Path, IsBundle: d.Collected != nil}
	if d.Broker != nil && d.Broker.IDKnown {
		r.Broker = new(d.Broker.ID)
	}
	return r
}

// DirName returns the name of a partition directory, even if it was given without its log directory.
func DirName(p *logdir.Partition) string {
	if p.Root != "." {
		return path.Base(p.Root)
	}
	if p.HostPath != "" {
		return filepath.Base(p.HostPath)
	}
	return path.Base(p.Dir)
}

// FilePath returns the plan's name for a file of a partition directory.
func FilePath(p *logdir.Partition, name string) string { return DirName(p) + "/" + name }

// ResultName names an output directory. It uses letters, since a number would look like a broker id.
func ResultName(place int) string {
	if place == 0 {
		return "salvaged"
	}
	letters := ""
	for ; place > 0; place /= 26 {
		letters = string(rune('a'+place%26)) + letters
	}
	return "salvaged-" + letters
}

// Ranges returns the bytes that pieces made by Piece refer to.
func (b *Planner) Ranges(pieces []plan.Piece) (out []FileRange) {
	for _, x := range pieces {
		out = append(out, FileRange{File: b.files[plan.At(x.Root, x.File)], Member: b.Roots[x.Root].members[x.File], From: x.Position, To: x.Position + x.Length})
	}
	return out
}

func (r *Running) Error() string {
	return r.Dir + ": a running broker has locked this directory; stop the broker, and plan again on its directories, a new copy or a new bundle"
}

// Piece returns the piece for an extent of a copy's log.
func (b *Planner) Piece(c *model.Copy, e placement.Extent) plan.Piece {
	f := c.Log.Segments[e.Segment].Log
	x := plan.Piece{Root: b.ByDir[c.Dir].Index, File: FilePath(c.Log.Partition, f.Name), Position: e.Position, Length: e.Length}
	b.files[plan.At(x.Root, x.File)] = f
	return x
}

// AppendPiece appends x, or extends the last piece if x continues it.
func AppendPiece(list []plan.Piece, x plan.Piece) []plan.Piece {
	if last := lists.LastOrNil(list); last != nil && last.Root == x.Root && last.File == x.File && last.Position+last.Length == x.Position {
		last.Length += x.Length
		return list
	}
	return append(list, x)
}
