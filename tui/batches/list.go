package batches

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sort"

	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/logdir/logseek"
	"kafsck/tui/state"
	"kafsck/tui/ui"
)

// batchesScreen lists the batches of a .log. It keeps a few thousand frames around the cursor and
// reads the others on demand. With a filter or "only faults" it lists the results of a scan of the
// whole segment.
//
//	file   |‥‥‥‥‥‥‥|=== frames ===|‥‥‥‥‥‥‥‥‥‥|      ‥ not in memory; bounds are a few
//	       0   ^      cursor ^          ^    size     boundaries in there to begin at
type batchesScreen struct {
	*ui.Table
	w       *state.Session
	log     *Log
	target  logseek.Target // where to begin
	frames  ui.Window[logseek.Frame]
	loaded  bool
	unread  error   // the last failed read
	bounds  []int64 // ascending frame boundaries of this segment
	marked  map[place]bool
	scan    *scan // nil if all frames are listed
	counted map[*logdir.File]FrameCount
}

// place is a frame of the log.
type place struct {
	segment int
	pos     int64
}

func (a place) compare(b place) int { return cmp.Or(a.segment-b.segment, cmp.Compare(a.pos, b.pos)) }

// framesKept bounds the frames in memory.
const framesKept = 4096

// NewList lists the batches of a log, starting at a target.
func NewList(w *state.Session, l *Log, t logseek.Target) ui.Screen {
	s := &batchesScreen{w: w, log: l, target: t, marked: map[place]bool{}, counted: map[*logdir.File]FrameCount{}}
	s.Table = ui.NewTable(frameRows(l, "", nil), 0)
	s.frames = ui.NewWindow[logseek.Frame](&s.Viewport, framesKept)
	s.UnsortableWhy = "this list is read as you scroll, so it cannot be sorted; filter it with / or z"
	s.Col = 1 // the offset column
	return s
}

func (s *batchesScreen) Title() string { return s.log.File().Name }

func (s *batchesScreen) Waiting() string { return words.If(s.loaded, "", "Reading") }

func (s *batchesScreen) Command() string {
	items := []string{"kafsck", "dump"}
	if from, to := s.Visible(); from < to && !(s.frames.AtStart && s.frames.AtEnd) {
		items = append(items, "--positions", ui.Itoa(s.frames.Items[from].Pos)+".."+ui.Itoa(s.frames.Items[to-1].End()-1))
	}
	if e := ui.WhereOf(s.Filter()); e != "" {
		items = append(items, "--where", e)
	}
	return visible.Command(append(items, s.w.Typed(s.log.File().Path))...)
}

func (s *batchesScreen) Bindings() []ui.Binding {
	return []ui.Binding{
		ui.Key("enter", "batch", "the batch, with its fields and bytes", func(ctl ui.Control) { s.open(false, ctl) }),
		ui.Key("r", "records", "list the records, starting at this batch", func(ctl ui.Control) { s.open(true, ctl) }),
		ui.Key(">", "next segment", "next segment of the log", func(ctl ui.Control) { s.toSegment(s.log.At+1, ctl) }),
		ui.Key("<", "previous", "previous segment", func(ctl ui.Control) { s.toSegment(s.log.At-1, ctl) }),
		ui.Key("c", "count and check", "count and check the batches, in the entire segment", func(ctl ui.Control) {
			file := s.log.File()
			CountFrames(s.log, ctl, func(c FrameCount) { s.counted[file] = c })
		}),
	}
}

// open opens the selected frame. If records is set and the frame has records, it opens those instead.
func (s *batchesScreen) open(records bool, ctl ui.Control) {
	if f := s.frames.Current(); f != nil && records && f.InLog() {
		ctl.Open(RecordsRoute{s.log, logseek.Position.At(f.Pos), -1})
	} else if f != nil {
		ctl.Push(NewBatch(s.w, s.log, logseek.Position.At(f.Pos), nil))
	}
}

func (s *batchesScreen) toSegment(i int, ctl ui.Control) {
	if i < 0 || i >= len(s.log.Segments) {
		ctl.Notify("there is no further segment in this log")
	} else {
		ctl.Run(s.goTo(s.log.AtSegment(i), logseek.Target{}, ctl))
	}
}

// Start reads around the cursor, or around the initial target.
func (s *batchesScreen) Start() ui.Task {
	if s.bounds = nil; s.scan != nil {
		return s.startScan(s.scan)
	}
	s.rememberCursor()
	return seekTask(s.log, s.target, nil)
}

// rememberCursor makes the selected frame the target, for when the frames are read again.
func (s *batchesScreen) rememberCursor() {
	if f := s.frames.Current(); f != nil {
		s.target = logseek.Position.At(f.Pos)
	}
}

func (s *batchesScreen) Handle(in ui.Intent, ctl ui.Control) ui.Task {
	by, moves := ui.Step(in, max(s.Height, 1))
	switch f := s.frames.Current(); {
	case in == ui.Faults:
		return s.setScan(s.Filter(), s.scan == nil || !s.scan.faults, ctl)
	case f == nil:
	case in == ui.Mark:
		if at := (place{s.log.At, f.Pos}); s.marked[at] {
			delete(s.marked, at)
		} else {
			s.marked[at] = true
		}
		s.show()
		s.frames.MoveBy(1)
	case in == ui.NextMark:
		return s.toNextMark(f, ctl)
	case in == ui.Down && s.scan == nil && s.frames.AtEnd && s.Cursor == s.Len()-1 && s.log.At+1 < len(s.log.Segments):
		ctl.Notify("end of the segment; press > to open the next one")
	case moves:
		s.frames.MoveBy(by)
	case in == ui.Top && !s.frames.AtStart:
		return s.goTo(s.log, logseek.Target{}, ctl)
	case in == ui.Bottom && !s.frames.AtEnd:
		return s.goTo(s.log, logseek.End.At(0), ctl)
	case in.Seeks() && s.Filter() != "": // every row is a match
		s.frames.MoveBy(in.Direction())
	case in.Seeks():
		return s.nextFault(f, in, ctl)
	default:
		ctl.Run(s.Table.Handle(in, ctl))
	}
	return s.prefetch()
}

// nextFault goes to the next frame with a fault. It scans the segment only if no frame in memory has one.
func (s *batchesScreen) nextFault(from *logseek.Frame, in ui.Intent, ctl ui.Control) ui.Task {
	switch {
	case s.Find(in.Direction(), func(row int) bool { return s.Rows.LevelOf(row).Fault() }):
		return s.prefetch()
	case in == ui.Next && s.frames.AtEnd || in == ui.Previous && s.frames.AtStart:
		ctl.Notify(noFurtherFault)
		return nil
	}
	ctl.Restart()
	s.frames.Reading = true
	return seekFault(s.log, from.Pos, in == ui.Next)
}

// prefetch reads more frames when the cursor nears either end of those in memory.
func (s *batchesScreen) prefetch() ui.Task {
	before, after := s.frames.Lacks(max(2*s.Height, logseek.FramesBefore))
	if !before && !after {
		return nil
	}
	if s.frames.Reading = true; after {
		return readForward(s.log, lists.Last(s.frames.Items))
	}
	return readBackward(s.log, s.frames.Items[0].Pos, s.frames.Current().Pos, s.bounds)
}

// goTo cancels pending reads and seeks a target. The old rows stay until the target is found, unless they came from a
// scan.
func (s *batchesScreen) goTo(l *Log, t logseek.Target, ctl ui.Control) ui.Task {
	ctl.Restart()
	s.scan, s.loaded, s.frames.Reading = nil, s.loaded && s.scan == nil, true
	if l.At != s.log.At {
		return seekTask(l, t, nil)
	}
	return seekTask(l, t, s.bounds)
}

func (s *batchesScreen) Deliver(v any, ctl ui.Control) ui.Task {
	s.unread = nil
	switch v := v.(type) {
	case *seekResult:
		if v.log.File() != s.log.File() {
			s.bounds = nil
		}
		s.log, s.loaded, s.bounds = v.log, true, MergeBounds(s.bounds, v.Bounds)
		s.frames.Reset(v.Frames, v.AtStart(), v.AtEnd(), v.Selected)
		if v.note != "" && v.Selected >= 0 {
			ctl.Warn("%s", v.note)
		}
		if v.target.Kind == logseek.Offset {
			ExplainOffset(s.w, s.log.Dir(), s.log.State(), v.target.N, ctl)
		}
	case *extension:
		if v.back && len(v.Frames) > 0 {
			s.frames.Items[0].Follow(v.Frames)
		}
		s.bounds = MergeBounds(s.bounds, v.Bounds)
		s.frames.Extend(v.Frames, v.back, v.back && v.AtStart() || !v.back && v.AtEnd())
	case error:
		s.frames.Reading, s.unread = false, v
		return nil
	}
	s.show()
	return s.prefetch()
}

// show hands the frames to the table and marks their rows.
func (s *batchesScreen) show() {
	frames := s.frames.Items
	s.Reset(frameRows(s.log, s.w.Quoted(s.log.File().Path), frames))
	for p := range s.marked {
		if i, ok := sort.Find(len(frames), func(i int) int { return p.compare(place{s.log.At, frames[i].Pos}) }); ok {
			s.Marks[i] = true
		}
	}
}

func (s *batchesScreen) toNextMark(from *logseek.Frame, ctl ui.Control) ui.Task {
	if len(s.marked) == 0 {
		ctl.Notify("no batch is marked; space marks one")
		return nil
	}
	list := slices.SortedFunc(maps.Keys(s.marked), place.compare)
	here := place{s.log.At, from.Pos}
	p := list[max(slices.IndexFunc(list, func(p place) bool { return p.compare(here) > 0 }), 0)]
	return s.goTo(s.log.AtSegment(p.segment), logseek.Position.At(p.pos), ctl)
}

// MergeBounds joins two ascending lists of frame boundaries.
func MergeBounds(a, b []int64) []int64 {
	if len(b) == 0 {
		return a
	}
	return lists.Distinct(slices.Concat(a, b))
}

func (s *batchesScreen) Commands() []ui.Command {
	segment := ui.NumberCommand("segment", "BASE", "go to the segment with this base offset", func(n int64, ctl ui.Control) error {
		if i := slices.IndexFunc(s.log.Segments, func(x *logdir.Segment) bool { return x.BaseOffset == n }); i >= 0 {
			ctl.Run(s.goTo(s.log.AtSegment(i), logseek.Target{}, ctl))
			return nil
		}
		return fmt.Errorf("there is no segment with base offset %d", n)
	})
	segment.Complete = func(string) (list []string) {
		for _, x := range s.log.Segments {
			list = append(list, ui.Itoa(x.BaseOffset))
		}
		return list
	}
	return append(LogCommands(s.log, cmp.Or(s.frames.Current(), &logseek.Frame{}).MaxTimestamp(), s.goTo), segment)
}

// GoToPercent goes to that part of the segment, or of the frames that a filter has found.
func (s *batchesScreen) GoToPercent(percent int64, ctl ui.Control) ui.Task {
	if s.scan != nil {
		return s.Table.GoToPercent(percent, ctl)
	}
	return s.goTo(s.log, logseek.Position.At(ui.Share(max(s.log.File().Size, 0), percent)), ctl)
}
