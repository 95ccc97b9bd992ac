package apply

import (
	"cmp"
	"context"
	"crypto/sha256"
	"io"
	"maps"
	"math"
	"path"
	"slices"
	"strings"

	"kafsck/internal/spans"
	"kafsck/logdir"
	"kafsck/repair/plan"
	"kafsck/replica"
	"kafsck/segment"
)

// A plan can be edited, so the batches that it removes from a log are compared with the losses that it declares:
//
//	input  t-0/0.log   | batch 0–9 | batch 10–19 | damaged | batch 30–39 |
//	result t-0/0.log   | batch 0–9 |             |         | batch 30–39 |
//	                                 goes: whole, so [10, 20) must be among the loses of an action
//
// A removed batch need not be declared lost if the result still has it: as a duplicate, with a corrected header, as the
// output of a completed compaction, or as an earlier batch at the same offsets. Only the removed bytes are read, plus
// neighbouring files when one of these cases must be checked.

// goneBatch is an intact batch or legacy message of an input that the result no longer has in the same place.
type goneBatch struct {
	file       string
	pos        int64
	base, next int64 // offsets [base, next) as the header says
	size       int64
	crc        uint32
	content    [sha256.Size]byte // hash of the bytes that the CRC covers; zero if the batch is too large to load
	legible    bool              // its records can be read

	own, any int64 // the result covers [base, own) with this log's own batches, and [base, any) with batches from anywhere
	kept     bool  // the result has a batch with the same content
}

// logOf holds the .log files of one partition directory.
type logOf struct {
	root *root
	dir  string
	in   []*plan.PlanInput   // by name
	out  []*target           // by name
	held map[string][]extent // caches heldBytes(out)
}

// isLog reports whether a file is a .log that a broker reads as part of a partition's live log.
func isLog(file string) bool {
	dir, name := path.Split(file)
	if path.Ext(name) != ".log" || strings.Count(file, "/") != 1 {
		return false
	}
	d, err := logdir.ParseDirName(strings.TrimSuffix(dir, "/"))
	return err != nil || d.State == logdir.Live
}

// logs returns the .log files of a written root, grouped by directory.
func (l *layout) logs(r *root) []*logOf {
	byDir := map[string]*logOf{}
	of := func(file string) *logOf {
		dir := path.Dir(file)
		if byDir[dir] == nil {
			byDir[dir] = &logOf{root: r, dir: dir}
		}
		return byDir[dir]
	}
	for _, name := range r.names {
		if isLog(name) {
			of(name).in = append(of(name).in, r.inputs[name])
		}
	}
	for _, t := range l.files {
		if t.root == r && isLog(t.file) {
			of(t.file).out = append(of(t.file).out, t)
		}
	}
	if l.restoresMetadata(r) {
		delete(byDir, logdir.MetadataDir)
	}
	return slices.SortedFunc(maps.Values(byDir), func(a, b *logOf) int { return cmp.Compare(a.dir, b.dir) })
}

// changed reports whether the repair adds, removes or edits any of the .log files.
func (g *logOf) changed() bool {
	return len(g.in) != len(g.out) || slices.ContainsFunc(g.out, func(t *target) bool { return t.edit != nil })
}

// extent is a run of bytes, or of offsets.
type extent = replica.Span

// covers reports whether all of [from, to) lies in some merged extents.
func covers(merged []extent, from, to int64) bool {
	return from >= to || spans.Contains(merged, from, to)
}

// loses returns the offsets that the actions on a partition directory declare as lost.
func (l *layout) loses(r *root, dir string) []extent {
	var out []extent
	for _, a := range l.todoIn[at{r, dir}] {
		for _, s := range a.Loses {
			out = append(out, extent{From: s.From, To: s.To})
		}
	}
	return spans.Merge(out)
}

// goneOf returns the byte ranges of an input .log that no .log of the same directory has in the result.
func (g *logOf) goneOf(in *plan.PlanInput) []extent {
	if g.held == nil {
		g.held = heldBytes(g.out)
	}
	return spans.Gaps(spans.Merge(g.held[in.File]), 0, in.Size)
}

// verifyLosses compares what is removed from the logs of the written roots with the losses that the plan declares.
func (x *run) verifyLosses(ctx context.Context) error {
	for _, r := range x.l.roots {
		if !r.written || r.New {
			continue
		}
		for _, g := range x.l.logs(r) {
			if !g.changed() || x.l.refetches(r, g.dir) {
				continue
			}
			if err := x.verifyGone(ctx, g); err != nil {
				return err
			}
		}
		if err := x.verifyLogStarts(ctx, r); err != nil {
			return err
		}
		if err := x.verifyWatermarks(r); err != nil {
			return err
		}
		if err := x.verifyMarker(r); err != nil {
			return err
		}
	}
	return nil
}

// maxGone bounds the batches that are looked for in the result in one pass.
const maxGone = 1 << 16

// verifyGone checks that each batch removed from one log is declared lost or is still in the result.
func (x *run) verifyGone(ctx context.Context, g *logOf) error {
	loses := x.l.loses(g.root, g.dir)
	swaps, err := x.swapped(ctx, g)
	if err != nil {
		return err
	}
	var list []*goneBatch
	for _, in := range g.in {
		gone := g.goneOf(in)
		if base, err := baseOf(in.File); err == nil && spans.Contains(gone, 0, in.Size) && covers(swaps, base, base+1) {
			continue // replaced by the cleaner's output, as it would be at a broker start
		}
		for _, s := range gone {
			err := x.walkInput(ctx, g.root, in, s.From, func(f *segment.Frame) error {
				if f.Pos >= s.To {
					return io.EOF
				}
				b := wholeBatch(f, in.File)
				if b == nil || covers(loses, b.base, b.next) {
					return nil
				}
				list = append(list, b)
				if len(list) < maxGone {
					return nil
				}
				lot := list
				list = nil
				return x.settle(ctx, g, lot, loses)
			})
			if err != nil {
				return err
			}
		}
	}
	return x.settle(ctx, g, list, loses)
}

// swapped returns the offset ranges of the result's segments that come from a cleaner's .swap files. When
// LogLoader.load renames such a file, it deletes the segments that begin in that range.
func (x *run) swapped(ctx context.Context, g *logOf) ([]extent, error) {
	var out []extent
	for _, t := range g.out {
		if t.from == "" || !strings.HasSuffix(t.from, ".log.swap") {
			continue
		}
		base, err := baseOf(t.file)
		if err != nil {
			continue
		}
		end := base
		err = x.walkOutput(ctx, t, func(f *segment.Frame) error {
			if _, next, ok := frameOffsets(f); ok {
				end = max(end, next)
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
		out = append(out, extent{From: base, To: end})
	}
	return spans.Merge(out), nil
}

// hasContentOf reports whether a frame with the same CRC is this batch. If the bytes of neither were at hand, the size decides.
func (b *goneBatch) hasContentOf(f *segment.Frame) bool {
	switch {
	case b.size != f.Len:
		return false
	case f.Raw == nil:
		return b.content == [sha256.Size]byte{}
	}
	return b.content == sha256.Sum256(covered(f))
}

// settle searches the result for removed batches that are not declared lost, and fails if one is missing.
func (x *run) settle(ctx context.Context, g *logOf, list []*goneBatch, loses []extent) error {
	if len(list) == 0 {
		return nil
	}
	slices.SortFunc(list, func(a, b *goneBatch) int { return cmp.Or(cmp.Compare(a.base, b.base), cmp.Compare(a.pos, b.pos)) })
	same := map[uint32][]*goneBatch{}
	reach := make([]int64, len(list)) // reach[i] is the largest next in list[:i+1]
	lowest, highest := list[0].base, int64(0)
	for i, b := range list {
		same[b.crc] = append(same[b.crc], b)
		highest = max(highest, b.next)
		reach[i] = highest
	}
	see := func(f *segment.Frame, own bool) error {
		base, next, ok := frameOffsets(f)
		if !ok {
			return nil
		}
		crc := f.Legacy.CRC
		if f.Kind == segment.Batch {
			crc = f.Batch.CRC
		}
		for _, b := range same[crc] {
			b.kept = b.kept || b.hasContentOf(f)
		}
		i, _ := slices.BinarySearchFunc(list, next, func(b *goneBatch, at int64) int { return cmp.Compare(b.base, at) })
		for i--; i >= 0 && reach[i] > base; i-- {
			if b := list[i]; b.next > base {
				if own && base <= b.own {
					b.own = max(b.own, next)
				}
				if base <= b.any {
					b.any = max(b.any, next)
				}
			}
		}
		return nil
	}
	for i, t := range g.out {
		if base, err := baseOf(t.file); err == nil && t.edit == nil {
			next := int64(math.MaxInt64)
			if i+1 < len(g.out) {
				if n, err := baseOf(g.out[i+1].file); err == nil {
					next = n
				}
			}
			if base >= highest || next <= lowest {
				continue
			}
		}
		err := x.walkOutput(ctx, t, func(f *segment.Frame) error { return see(f, !x.lent(g, t, f.Pos)) })
		if err != nil {
			return err
		}
	}
	if len(g.out) == 0 {
		if err := x.eachTwin(ctx, g, func(f *segment.Frame) error { return see(f, true) }); err != nil {
			return err
		}
	}
	for _, b := range list {
		missing := b.own < b.next && (b.legible || b.any < b.next)
		if b.kept || !missing {
			continue
		}
		told, err := x.placed(ctx, g, b, loses)
		if err != nil {
			return err
		}
		if told {
			continue
		}
		by := "the plan"
		if t := x.l.editors(g.root)[b.file]; t != nil {
			by = "action " + t.ID
		}
		return x.fail(path.Join(g.root.Name, b.file), "%s removes the batch at offsets %d–%d (position %d), but no action lists these offsets as lost", by, b.base, max(b.next-1, b.base), b.pos)
	}
	return nil
}

// eachTwin walks the same partition's logs in the broker's other log directories. It is used when an entire directory
// is removed as a duplicate, because a broker can load only one of the two.
func (x *run) eachTwin(ctx context.Context, g *logOf, f func(*segment.Frame) error) error {
	for _, r := range x.l.roots {
		if r == g.root || !r.isOfSameBroker(g.root) {
			continue
		}
		if r.New || r.File || r.host == "" {
			continue
		}
		for _, o := range x.l.logs(r) {
			if o.dir != g.dir {
				continue
			}
			for _, t := range o.out {
				if err := x.walkOutput(ctx, t, f); err != nil {
					return err
				}
			}
			for i := range o.in {
				if r.written {
					break
				}
				if err := x.walkInput(ctx, r, o.in[i], 0, f); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// lent reports whether the bytes at a position of the result come from outside this log as a broker read it, that is,
// from another directory or from a file that the cleaner left (".deleted", ".cleaned").
func (x *run) lent(g *logOf, t *target, pos int64) bool {
	if t.edit == nil {
		return false
	}
	switch t.edit.Op {
	case plan.Rename:
		isLoadedByBroker := isLog(t.from) || strings.HasSuffix(t.from, ".log.swap")
		return !isLoadedByBroker || path.Dir(t.from) != g.dir
	case plan.Compose:
		for _, p := range t.edit.Pieces {
			if pos < p.Length {
				return p.Root != g.root.index || path.Dir(p.File) != g.dir || !isLog(p.File)
			}
			pos -= p.Length
		}
	}
	return false
}

// placed reports whether the plan accounts for a batch whose base offset does not fit its position (no CRC covers that
// field). Such a batch is identified by the offsets that are missing at that position.
//
//	| batch 0–9 | batch "7000–7009" | batch 20–29 |     the loss of [10, 20) tells of it
func (x *run) placed(ctx context.Context, g *logOf, b *goneBatch, loses []extent) (bool, error) {
	i := slices.IndexFunc(g.in, func(in *plan.PlanInput) bool { return in.File == b.file })
	gone := g.goneOf(g.in[i])
	from, _ := baseOf(b.file)
	to, follows := int64(-1), false
	err := x.walkInput(ctx, g.root, g.in[i], 0, func(f *segment.Frame) error {
		base, next, ok := frameOffsets(f)
		isJustBefore := ok && f.End() == b.pos && next == b.base
		follows = follows || isJustBefore
		if !ok || spans.Contains(gone, f.Pos, f.Pos+1) {
			return nil
		}
		if f.Pos > b.pos {
			to = base
			return io.EOF
		}
		from = next
		return nil
	})
	if err != nil {
		return false, err
	}
	for _, t := range g.out {
		if base, err := baseOf(t.file); err == nil && to < 0 && base > from {
			to = base
		}
	}
	if to < 0 && b.base > from && !follows { // no following batch bounds the offsets of the log's last batch
		return covers(loses, from, from+b.next-b.base), nil
	}
	if b.base >= from && (to < 0 || b.next <= to) {
		return false, nil // the batch fits its position, so its offsets are right
	}
	if to < 0 {
		to = from + 1
	}
	if to <= from || covers(loses, from, min(to, from+max(b.next-b.base, 1))) {
		return to > from, nil
	}
	return x.filled(ctx, g, from, to)
}

// filled reports whether the result has a batch of another replica within the offsets [from, to). In a compacted log,
// that batch may have different bytes than the one that it replaces.
func (x *run) filled(ctx context.Context, g *logOf, from, to int64) (found bool, err error) {
	for _, t := range g.out {
		if t.edit == nil || found || err != nil {
			continue
		}
		err = x.walkOutput(ctx, t, func(f *segment.Frame) error {
			base, next, ok := frameOffsets(f)
			isInRange := ok && base >= from && next <= to
			found = found || (isInRange && x.lent(g, t, f.Pos))
			return nil
		})
	}
	return found, err
}
