package repair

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
	"kafsck/logdir"
)

// planner is a plan under construction, with the input directories that it may refer to.
type planner struct {
	ctx         context.Context
	plan        *Plan
	roots       []*target
	byDir       map[string]*target           // by shown path of a log directory or partition directory
	byPartition map[string]*logdir.Partition // by shown path
	// unchanged are promises for logs without an action. Finish keeps those whose checkpoint lines change.
	unchanged []Promise
}

// newPlanner makes a root of every log directory, and of every partition directory that was given
// alone. typed, unless nil, turns a shown path into the one that the user would type.
func newPlanner(ctx context.Context, p *Plan, c *logdir.Case, typed func(string) string) *planner {
	b := &planner{ctx: ctx, plan: p, byDir: map[string]*target{}, byPartition: map[string]*logdir.Partition{}}
	add := func(d *logdir.LogDir, shown, host string, only *logdir.Partition) *target {
		spec := Root{Name: b.rootName(c, shown, host, only), Partition: only != nil}
		if d.Broker.IDKnown {
			spec.Broker = &d.Broker.ID
		}
		if typed != nil {
			host = typed(shown)
		}
		spec.Path = cmp.Or(host, shown)
		t := b.addRoot(spec, d)
		t.partition, b.byDir[shown] = only, t
		return t
	}
	for _, br := range c.Brokers {
		for _, d := range br.Dirs {
			parts := slices.Clone(d.Partitions)
			if d.Metadata != nil {
				parts = append(parts, d.Metadata)
			}
			var t *target
			if !d.Partial {
				t = add(d, d.Path, d.HostPath, nil)
			}
			for _, part := range parts {
				if d.Partial {
					t = add(d, part.Dir, part.HostPath, part)
				} else if part.State == logdir.Live && part != d.Metadata {
					t.live[part.Name()] = part
				}
				b.byDir[part.Dir], b.byPartition[part.Dir] = t, part
			}
		}
	}
	return b
}

// target is a root under way: a log directory, or a partition directory that was given alone.
type target struct {
	spec      Root
	index     int // in builder.roots; in the plan once it is finished
	dir       *logdir.LogDir
	partition *logdir.Partition // of a root that is a partition directory

	live map[string]*logdir.Partition // live directories of a log directory, by partition name

	repaired bool            // it has actions
	inputs   map[string]bool // files that bytes are taken from

}

// addRoot registers a root.
func (b *planner) addRoot(spec Root, d *logdir.LogDir) *target {
	t := &target{spec: spec, index: len(b.roots), dir: d, inputs: map[string]bool{}, live: map[string]*logdir.Partition{}}
	b.roots = append(b.roots, t)
	return t
}

// rootName is the twin's path below the output: the shown path, which no two share.
func (b *planner) rootName(c *logdir.Case, shown, host string, only *logdir.Partition) string {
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
	if !isRelative(name) || slices.Contains(reservedNames, strings.Split(name, "/")[0]) {
		name = "logdir"
	}
	for i := 2; slices.ContainsFunc(b.roots, func(o *target) bool { return o.spec.Name == name }); i++ {
		name = fmt.Sprintf("%s-%d", strings.TrimRight(name, "-0123456789"), i)
	}
	return name
}

// newPlan returns an empty plan with a random ID.
func newPlan(kafsck string, kafka broker.Version, now time.Time) *Plan {
	var id [8]byte
	rand.Read(id[:])
	return &Plan{Type: planType, Version: PlanVersion, ID: hex.EncodeToString(id[:]), Made: now.UTC().Truncate(time.Second), Kafsck: kafsck, Kafka: kafka.String(),
		Roots: []Root{}, Inputs: []PlanInput{}, Actions: []Action{}, Left: []Left{}, Promises: []Promise{}}
}

// addAction numbers an action, fills in its defaults and appends it to p.
func addAction(p *Plan, a Action) {
	a.ID = fmt.Sprintf("a%d", len(p.Actions)+1)
	a.Findings, a.Loses = append([]string{}, a.Findings...), append([]PlanLoss{}, a.Loses...)
	a.Undo = cmp.Or(a.Undo, "the input is unchanged; what the result lacks is in lost+found")
	p.Actions = append(p.Actions, a)
}

// Running says that a process holds the lock of a log directory that the plan would mend.
type Running struct{ Dir string }

// dirName is a partition directory's path below its root: its name, also where it was given without a
// log directory around it.
func dirName(p *logdir.Partition) string {
	if p.Root != "." {
		return path.Base(p.Root)
	}
	if p.HostPath != "" {
		return filepath.Base(p.HostPath)
	}
	return path.Base(p.Dir)
}

// filePath is a file of a partition directory, as the plan names it.
func filePath(p *logdir.Partition, name string) string { return dirName(p) + "/" + name }

// resultName has no number, which would pass for the id of a broker.
func resultName(place int) string {
	if place == 0 {
		return "salvaged"
	}
	letters := ""
	for ; place > 0; place /= 26 {
		letters = string(rune('a'+place%26)) + letters
	}
	return "salvaged-" + letters
}

// fileOf is the file that a piece is taken from.
func (b *planner) fileOf(x Piece) *logdir.File {
	t := b.roots[x.Root]
	parts := t.dir.Partitions
	if t.partition != nil {
		parts = []*logdir.Partition{t.partition}
	}
	for _, p := range parts {
		if dirName(p) != path.Dir(x.File) {
			continue
		}
		for f := range p.AllFiles() {
			if f.Name == path.Base(x.File) {
				return f
			}
		}
	}
	return nil
}

func (r *Running) Error() string {
	return r.Dir + ": a running broker holds the lock: stop it, or plan on a copy"
}
