package apply

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"

	"kafsck/internal/rofs"
	"kafsck/internal/words"
	"kafsck/repair/plan"
	"kafsck/replica/producers"
	"kafsck/segment"
)

// baseOf is the offset in the name of a segment's file.
func baseOf(file string) (int64, error) {
	number, _, _ := strings.Cut(path.Base(file), ".")
	if len(number) != 20 {
		return 0, fmt.Errorf("%s: the file name is not a 20-digit offset", file)
	}
	return strconv.ParseInt(number, 10, 64)
}

// resultFile opens a file of the result that another one is built from.
func (x *run) resultFile(r *root, file string) (rofs.File, int64, error) {
	t := x.l.target(r, file)
	if t == nil {
		return nil, 0, nonsense("%s is needed to rebuild another file, but is not in the result", file)
	}
	f, err := x.openResult(t)
	return f, t.size, err
}

// unbuilt explains why a file could not be built.
func unbuilt(t *target, log string, err error) error {
	if _, ok := errors.AsType[*segment.Unsound](err); ok || errors.Is(err, segment.ErrUnindexable) {
		return &Failed{Where: t.name(), What: fmt.Sprintf("it cannot be built: %s, %v", log, err)}
	}
	return err
}

// rebuildAll builds indexes and snapshots from the logs of the result, one partition on each core.
func (x *run) rebuildAll(ctx context.Context) error {
	var tasks []func() error
	byDir := map[at][]*target{}
	for _, t := range x.l.files {
		if t.edit == nil || t.edit.Op != plan.Rebuild {
			continue
		}
		dir := at{t.root, parent(t.file)}
		byDir[dir] = append(byDir[dir], t)
		if len(byDir[dir]) == 1 {
			tasks = append(tasks, func() error { return x.rebuildDir(ctx, byDir[dir]) })
		}
	}
	err := parallel(tasks)
	if skipped := x.skipped.Load(); skipped > 0 {
		x.note("%s of active segments stayed as they were and were not read, so damage there would go unseen. The broker reads them when it starts", words.Bytes(skipped))
	}
	return err
}

// derived is an index or a snapshot that is being built.
type derived struct {
	*target
	logs   []string // the segments that it has yet to read
	handle writer
	out    *bufio.Writer
	index  *segment.IndexWriter
	state  *producers.Rebuilder
}

// rebuildDir builds files of one partition directory. It goes through the segments in order and gives each to all files
// that need it, so that a segment is read once.
func (x *run) rebuildDir(ctx context.Context, list []*target) error {
	var waiting []*derived
	for _, t := range list {
		waiting = append(waiting, &derived{target: t, logs: t.edit.Logs})
	}
	defer func() {
		for _, d := range waiting {
			if d.handle != nil {
				d.handle.Close()
			}
		}
	}()
	for len(waiting) > 0 {
		group := nextPass(waiting)
		if len(group) == 0 {
			return nonsense("%s is built from a snapshot that is built from it", waiting[0].name())
		}
		for _, d := range group {
			if err := x.begin(d); err != nil {
				return err
			}
		}
		if err := x.feed(ctx, group); err != nil {
			return err
		}
		for _, d := range group {
			d.logs = d.logs[min(1, len(d.logs)):]
			if len(d.logs) > 0 {
				continue
			}
			if err := x.end(ctx, d); err != nil {
				return err
			}
			waiting = slices.DeleteFunc(waiting, func(o *derived) bool { return o == d })
		}
	}
	return nil
}

func (d *derived) nextLog() string {
	if len(d.logs) == 0 {
		return ""
	}
	return d.logs[0]
}

// nextPass returns the files that need the lowest segment next, among those whose initial snapshot is complete.
func nextPass(waiting []*derived) (group []*derived) {
	for _, d := range waiting {
		needsLaterSegment := len(group) > 0 && d.nextLog() > group[0].nextLog()
		if needsLaterSegment || slices.ContainsFunc(waiting, func(o *derived) bool { return o.file == d.edit.Snapshot }) {
			continue
		}
		if len(group) > 0 && d.nextLog() < group[0].nextLog() {
			group = nil
		}
		group = append(group, d)
	}
	return group
}

// begin creates the file, unless it is open already.
func (x *run) begin(d *derived) (err error) {
	if d.handle != nil {
		return nil
	}
	base, err := baseOf(d.file)
	if err != nil {
		return err
	}
	d.handle, err = x.create(d.target)
	if err != nil {
		return err
	}
	d.out = bufio.NewWriter(d.handle)
	switch interval := cmp.Or(d.edit.Interval, segment.DefaultIndexInterval); path.Ext(d.file) {
	case ".index":
		d.index = segment.NewIndexWriter(base, interval, d.out, io.Discard)
	case ".timeindex":
		d.index = segment.NewIndexWriter(base, interval, io.Discard, d.out)
	case ".txnindex":
		d.state, err = x.initialState(d.target)
	default:
		d.state, err = x.initialState(d.target)
		if err == nil {
			d.state.To = base
		}
	}
	return err
}

// initialState loads the snapshot that a .snapshot or .txnindex starts from.
func (x *run) initialState(t *target) (*producers.Rebuilder, error) {
	if t.edit.Snapshot == "" {
		return producers.NewRebuilder(nil, 0)
	}
	from, err := baseOf(t.edit.Snapshot)
	if err != nil {
		return nil, nonsense("%v", err)
	}
	f, size, err := x.resultFile(t.root, t.edit.Snapshot)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	snapshot, err := segment.ReadSnapshot(f, size)
	if err != nil {
		return nil, err
	}
	state, err := producers.NewRebuilder(snapshot, from)
	if err != nil {
		return nil, x.fail(t.name(), "it cannot be built: %v", err)
	}
	return state, nil
}

// feed reads the segment that some files need next. It checks every CRC, and the order of a composed segment, so the
// verification of the result need not read it again.
func (x *run) feed(ctx context.Context, group []*derived) error {
	first, name := group[0], group[0].nextLog()
	if name == "" {
		return nil
	}
	log, size, err := x.resultFile(first.root, name)
	if err != nil {
		return err
	}
	defer log.Close()
	hungry, source, last := slices.Clone(group), x.l.target(first.root, name), int64(math.MinInt64)
	err = segment.SoundRunsFrom(ctx, log, x.keepEntries(group, log), size, func(run *segment.Run) (failed error) {
		for i := 0; i < len(run.Sound) && source.edit != nil; i++ {
			b := &run.Sound[i]
			if b.Header.BaseOffset <= last {
				return x.fail(source.name(), "the batch at position %d begins at offset %d, but the one before it ends at %d", b.Pos, b.Header.BaseOffset, last)
			}
			last = b.Header.LastOffset()
		}
		hungry = slices.DeleteFunc(hungry, func(d *derived) bool {
			err := d.add(run)
			if err != io.EOF {
				failed = cmp.Or(failed, err)
			}
			return err == io.EOF
		})
		if len(hungry) == 0 {
			return io.EOF
		}
		return failed
	})
	_, endsEarly := errors.AsType[*segment.Unsound](err)
	if err == io.EOF || (endsEarly && x.leavesTailOf(source)) {
		return nil
	}
	return unbuilt(first.target, name, err)
}

// leavesTailOf reports whether a .log is an active segment whose end the next start cuts. After a crash it may end in
// preallocated zeros or a torn batch, and prestart rebuilds its indexes without changing it.
func (x *run) leavesTailOf(log *target) bool {
	if !x.opt.LeaveTails || log.edit != nil || log.root.inputs[cleanMarker] != nil {
		return false
	}
	for name := range log.root.inputs {
		if parent(name) == parent(log.file) && path.Ext(name) == ".log" && name > log.file {
			return false
		}
	}
	return true
}

// keepEntries starts the indexes of a log with their old entries, as far as the plan allows, and returns the position
// from which the log must be read. If an old file cannot be read, that is 0.
func (x *run) keepEntries(group []*derived, log io.ReaderAt) int64 {
	below := int64(math.MaxInt64)
	for _, d := range group {
		below = min(below, d.edit.KeepBelow)
		if d.index == nil || below <= 0 {
			return 0
		}
	}
	r := group[0].root
	stem := strings.TrimSuffix(group[0].nextLog(), ".log")
	var old []*io.SectionReader
	for _, name := range []string{stem + ".index", stem + ".timeindex", stem + ".log"} {
		if r.inputs[name] == nil {
			return 0
		}
		f, err := r.open(name)
		if err != nil {
			return 0
		}
		defer f.Close()
		old = append(old, io.NewSectionReader(f, 0, r.inputs[name].Size))
		if name == stem+".log" { // a power cut can leave a hole before the last batch
			below = min(below, rofs.FirstHole(f))
		}
	}
	base, _ := baseOf(stem)
	start := segment.ReadIndexStart(log, old[0], old[1], base, below)
	for _, d := range group {
		d.index.Keep(start)
	}
	x.skipped.Add(start.Position)
	return start.Position
}

// add returns io.EOF once the file needs no further batch.
func (d *derived) add(run *segment.Run) error {
	switch {
	case d.index != nil:
		d.index.Add(run)
		return nil
	case path.Ext(d.file) == ".txnindex" && len(d.logs) == 1: // the earlier segments only supply the state
		return d.state.Add(run, d.out)
	}
	return d.state.Add(run, io.Discard)
}

// end completes and closes the file.
func (x *run) end(ctx context.Context, d *derived) (err error) {
	if d.index != nil {
		err = unbuilt(d.target, d.edit.Logs[0], d.index.Finish())
	} else if path.Ext(d.file) == ".snapshot" {
		_, err = d.out.Write(d.state.Snapshot())
	}
	if err := cmp.Or(err, d.out.Flush(), d.handle.Close()); err != nil {
		return err
	}
	x.count(&x.done.Files.Rebuilt)
	return x.finish(ctx, d.target)
}
