package assemble

import (
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"path/filepath"
	"strings"

	"kafsck/format/bundle"
	"kafsck/format/incidentdir"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/replica"
	"kafsck/replica/logread"
)

// Refused says why no safe plan exists for these inputs, and what to do.
type Refused struct{ Why string }

func (r *Refused) Error() string { return r.Why }

// Refusef returns a *Refused with a formatted reason.
func Refusef(format string, args ...any) error {
	return &Refused{Why: fmt.Sprintf(format, args...)}
}

// NeedDetail says that the bundles lack batches which the plan needs. It wraps a *Refused.
type NeedDetail struct{ Collections []Collection }

// Collection is a command to run on a node. The bundle that it writes belongs beside the others.
type Collection struct {
	Bundle  string  // the name of the node's first bundle
	Node    []int32 // its id, if that is known
	Command []string
	// Ranges are what Command asks for.
	Ranges []bundle.Range
}

// NewBundle returns the name of the bundle that the command writes.
func (c Collection) NewBundle() string { return filepath.Base(lists.Last(c.Command)) }

func (n *NeedDetail) Error() string {
	text := "the bundles lack batches that this repair needs. Run " + words.Plural(len(n.Collections), "this command on the node", "each command on the node") +
		" that it names, put the new bundle beside the first one, and plan again:"
	for _, c := range n.Collections {
		text += "\n  " + visible.Command(c.Command...)
	}
	return text
}

func (n *NeedDetail) Unwrap() error { return &Refused{n.Error()} }

// Lacks reports whether some detail of the offsets [from, to) must still be collected, and notes that for Failure.
// Planning goes on, so that one more collection is enough for all partitions.
func (b *Planner) Lacks(l *replica.Log, from, to int64, level bundle.Detail) bool {
	m := l.Lacks(from, to, level)
	if m == nil || m.Anew { // if already requested, a read will show whether the rest is needed
		return false
	}
	b.missing = append(b.missing, m)
	return true
}

// Recover lets planning continue after a read has failed because a bundle lacks data. It returns true if no further
// collection can supply that data.
func (b *Planner) Recover() (needsFiles bool) {
	m, missing := errors.AsType[*bundle.Missing](b.Err())
	if !missing && !errors.Is(b.Err(), bundle.ErrNoContent) {
		return false
	}
	b.Reader = &logread.Reader{Ctx: b.Ctx}
	if missing && !m.Anew {
		b.missing = append(b.missing, m)
	}
	return !missing || m.Anew
}

// Failure returns a *NeedDetail if bundles lack something, or else the first failed read.
func (b *Planner) Failure() error {
	missing := b.missing
	if m, ok := errors.AsType[*bundle.Missing](b.Err()); ok && !m.Anew {
		missing = append(missing, m)
	} else if b.Err() != nil || len(missing) == 0 {
		return b.Err()
	}
	var bundles []*bundle.Bundle
	flags := map[*bundle.Bundle][]string{}
	ranges := map[*bundle.Bundle][]bundle.Range{}
	for _, m := range missing {
		in, last := m.In.LogDir.Bundle, ""
		if m.To < math.MaxInt64 {
			last = fmt.Sprint(m.To - 1)
		}
		if flags[in] == nil {
			bundles = append(bundles, in)
		}
		ranges[in] = append(ranges[in], m.Range)
		lists.AppendAt(flags, in, fmt.Sprintf("--%s=%s:%d..%s", m.Detail, m.Partition, m.From, last))
	}
	need := new(NeedDetail)
	for _, in := range bundles {
		command := []string{"kafsck", "collect"}
		for _, d := range in.LogDirs {
			command = append(command, d.Source)
		}
		command = append(command, lists.Distinct(flags[in])...)
		// The name differs from that of any earlier round.
		out := fmt.Sprintf("%s.%08x%s", strings.TrimSuffix(in.Name, bundle.Extension), crc32.ChecksumIEEE([]byte(strings.Join(command, " "))), bundle.Extension)
		dir := filepath.Dir(in.Path)
		out = filepath.Join(filepath.Base(dir), out)
		if folder := filepath.Dir(dir); incidentdir.Is(folder) {
			out = filepath.Join(filepath.Base(folder), out)
		}
		need.Collections = append(need.Collections, Collection{in.Name, b.nodeOf(in), append(command, "--out", out), ranges[in]})
	}
	return need
}

func (b *Planner) nodeOf(in *bundle.Bundle) []int32 {
	for _, t := range b.Roots {
		if t.Dir != nil && t.Dir.Collected != nil && t.Dir.Collected.LogDir.Bundle == in && t.Spec.Broker != nil {
			return []int32{*t.Spec.Broker}
		}
	}
	return nil
}
