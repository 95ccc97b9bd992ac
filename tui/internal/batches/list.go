package batches

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sort"
	"strings"

	"kafsck/internal/base/visible"
	"kafsck/internal/logs/logseek"
	"kafsck/logdir"
	"kafsck/tui/internal/state"
	"kafsck/tui/internal/ui"
)

// batchesScreen lists the batches of a .log. It keeps a few thousand frames around the cursor and
// reads the others on demand. With a filter or "only faults" it lists the results of a scan of the
// whole segment.
//
//	file   |‥‥‥‥‥‥‥|=== frames ===|‥‥‥‥‥‥‥‥‥‥|      ‥ not in memory; bounds are a few
//	       0   ^      cursor ^          ^    size     boundaries in there to begin at
type batchesScreen struct {
	*ui.Table
	w           *state.Session
	log         *Log
	target      logseek.Target // where to begin
	frames      []logseek.Frame
	atStart     bool // frames begin at position 0
	atEnd       bool // they end with the file
	size        int64
	loaded      bool
	unread      error   // why there is nothing to show
	bounds      []int64 // ascending frame boundaries of this segment
	reading     bool    // neighbouring frames are being read
	pendingMove int     // rows to move when they are there
	marked      map[place]bool
	scan        *scanResults // what a scan found; nil: all are listed
	counted     map[*logdir.File]FrameCount
}

// place is a frame of the log.
type place struct {
	segment int
	pos     int64
}

func (a place) compare(b place) int { return cmp.Or(a.segment-b.segment, cmp.Compare(a.pos, b.pos)) }

// framesKept bounds the frames in memory.
const framesKept = 4096

const noSort = "this list is read as you scroll, so it cannot be sorted; filter it with / or z"

func NewList(w *state.Session, l *Log, t logseek.Target) ui.Screen {
	s := &batchesScreen{w: w, log: l, target: t, marked: map[place]bool{}, counted: map[*logdir.File]FrameCount{}}
	s.Table = ui.NewTable(frameRows(l, "", 0, nil), 0)
	s.UnsortableWhy, s.Col = noSort, 1 // the offset
	return s
}

func (s *batchesScreen) Title() string { return s.log.File().Name }

func (s *batchesScreen) path() string { return s.w.Typed(s.log.File().Path) }

func (s *batchesScreen) Command() string {
	items := []string{"kafsck", "dump"}
	if f := s.selected(); f != nil && s.scan == nil && !(s.atStart && s.atEnd) {
		from, to := s.Visible()
		if from < to {
			items = append(items, "--positions", ui.Itoa(s.frames[from].Pos)+".."+ui.Itoa(s.frames[to-1].End()-1))
		}
	}
	if e := ui.WhereOf(s.Filter()); e != "" {
		items = append(items, "--where", e)
	}
	return visible.Command(append(items, s.path())...)
}

func (s *batchesScreen) Bindings() []ui.Binding {
	return []ui.Binding{
		{Keys: []string{"r"}, Intent: "records", Help: "list the records, starting at this batch", Hint: "records"},
		{Keys: []string{">"}, Intent: "next-segment", Help: "next segment of the log", Hint: "next segment"},
		{Keys: []string{"<"}, Intent: "previous-segment", Help: "previous segment", Hint: "previous"},
		{Keys: []string{"c"}, Intent: "count", Help: "count and check the batches, in the entire segment", Hint: "count and check"},
	}
}

// Start reads around the cursor, or around the initial target.
func (s *batchesScreen) Start() ui.Task {
	t := s.target
	if f := s.selected(); f != nil && s.scan == nil {
		t = logseek.Position.At(f.Pos)
	}
	s.bounds, s.reading, s.pendingMove = nil, false, 0
	if s.scan != nil {
		return s.startScan(s.scan.text, s.scan.faults)
	}
	return seekTask(s.log, t, nil)
}

// selected is the frame under the cursor, nil if there is none.
func (s *batchesScreen) selected() *logseek.Frame {
	if s.scan != nil {
		return s.scan.frame(s.Row())
	}
	if r := s.Row(); r >= 0 && r < len(s.frames) {
		return &s.frames[r]
	}
	return nil
}

func (s *batchesScreen) Handle(in ui.Intent, ctl ui.Control) ui.Task {
	switch in {
	case ui.Open, "records":
		f := s.selected()
		switch {
		case f == nil:
			return nil
		case in == "records" && f.InLog():
			ctl.Open(RecordsRoute{s.log, logseek.Position.At(f.Pos), -1})
		default:
			ctl.Push(NewBatch(s.w, s.log, logseek.Position.At(f.Pos), nil))
		}
		return nil
	case "next-segment", "previous-segment":
		i := s.log.At + 1
		if in == "previous-segment" {
			i = s.log.At - 1
		}
		if i < 0 || i >= len(s.log.Segments) {
			ctl.Notify("there is no further segment in this log")
			return nil
		}
		return s.goTo(s.log.AtSegment(i), logseek.Target{}, ctl)
	case ui.Faults:
		return s.changeScan(s.Filter(), s.scan == nil || !s.scan.faults, ctl)
	case "count":
		ctl.Notify("reading every batch of the segment and checking its CRC")
		return CountFrames(s.log)
	case ui.Mark:
		if f := s.selected(); f != nil {
			at := place{s.log.At, f.Pos}
			if s.marked[at] {
				delete(s.marked, at)
			} else {
				s.marked[at] = true
			}
			s.show()
		}
		return s.moveBy(1, ctl)
	case ui.NextMark:
		return s.toNextMark(ctl)
	}
	if n, ok := ui.Step(in, max(s.Height, 1)); ok {
		return s.moveBy(n, ctl)
	}
	switch in {
	case ui.Top, ui.Bottom:
		if s.scan == nil {
			if in == ui.Top && !s.atStart {
				return s.goTo(s.log, logseek.Target{}, ctl)
			}
			if in == ui.Bottom && !s.atEnd {
				return s.goTo(s.log, logseek.End.At(0), ctl)
			}
		}
	case ui.Next, ui.Previous:
		return s.nextFault(in == ui.Next, ctl)
	}
	ctl.Run(s.Table.Handle(in, ctl))
	return s.prefetch()
}

// moveBy moves the cursor, reading on where the frames end.
func (s *batchesScreen) moveBy(by int, ctl ui.Control) ui.Task {
	if s.scan != nil {
		s.MoveTo(s.Cursor + by)
		return s.scan.load(s)
	}
	want := s.Cursor + by
	n := len(s.frames)
	s.pendingMove = 0
	switch {
	case want < 0 && !s.atStart:
		s.pendingMove = max(want, -framesKept/2)
	case want >= n && !s.atEnd:
		s.pendingMove = min(want-n+1, framesKept/2)
	case want >= n && s.atEnd && by == 1 && s.log.At+1 < len(s.log.Segments):
		ctl.Notify("end of the segment; press > to open the next one")
	}
	s.MoveTo(want)
	return s.prefetch()
}

// prefetch reads on where the cursor comes near the end of what is there.
func (s *batchesScreen) prefetch() ui.Task {
	if s.scan != nil {
		return s.scan.load(s)
	}
	if s.reading || len(s.frames) == 0 {
		return nil
	}
	near := max(2*s.Height, logseek.FramesBefore)
	switch {
	case !s.atEnd && s.Cursor+near >= len(s.frames):
		s.reading = true
		return readForward(s.log, s.frames[len(s.frames)-1])
	case !s.atStart && s.Cursor < near:
		s.reading = true
		return readBackward(s.log, s.frames[0].Pos, s.frames[s.Cursor].Pos, s.bounds)
	}
	return nil
}

// goTo cancels pending reads and seeks a target. The old rows stay until it is found.
func (s *batchesScreen) goTo(l *Log, t logseek.Target, ctl ui.Control) ui.Task {
	if s.scan != nil {
		s.endScan()
	}
	ctl.Restart()
	s.reading, s.pendingMove = false, 0
	var bounds []int64
	if l.At == s.log.At {
		bounds = s.bounds
	}
	return seekTask(l, t, bounds)
}

func (s *batchesScreen) Deliver(v any, ctl ui.Control) ui.Task {
	switch v := v.(type) {
	case *seekResult:
		if v.log.Segments[v.Segment] != s.log.Segments[s.log.At] {
			s.bounds = nil
		}
		s.unread = nil
		s.log = v.log
		s.frames, s.atStart, s.atEnd, s.size, s.loaded = v.Frames, v.AtStart(), v.AtEnd(), v.Size, true
		s.bounds = mergeBounds(s.bounds, v.Bounds)
		s.show()
		s.Cursor = max(v.Selected, 0)
		s.Table.First = max(s.Cursor-s.Height/3, 0)
		s.MoveTo(s.Cursor)
		if v.note != "" && v.Selected >= 0 {
			ctl.Warn("%s", v.note)
		}
		return s.prefetch()
	case *extension:
		return s.extend(v)
	case FrameCount:
		s.counted[v.File] = v
		ctl.Notify("%s", v.Text())
	case *scanChunk:
		s.scan.hits, s.scan.truncated, s.scan.done = append(s.scan.hits, v.hits...), v.truncated, v.done
		s.show()
		return s.prefetch()
	case reloadedFrames:
		if s.scan.loading = false; len(s.scan.frames) > framesKept {
			clear(s.scan.frames)
		}
		for _, f := range v {
			s.scan.frames[f.Pos] = &f
		}
		return s.prefetch()
	case error:
		s.reading, s.unread = false, v
		if s.scan != nil {
			s.scan.failed(v)
		}
	}
	return nil
}

// extend joins frames to those that are there, and drops what is far from the cursor.
func (s *batchesScreen) extend(v *extension) ui.Task {
	s.reading, s.unread = false, nil
	s.size = v.Size
	s.bounds = mergeBounds(s.bounds, v.Bounds)
	n := len(s.frames)
	switch {
	case n == 0:
		return nil
	case v.back:
		if len(v.Frames) > 0 {
			s.frames[0].Follow(v.Frames)
		}
		s.frames = slices.Concat(v.Frames, s.frames)
		s.atStart = v.AtStart()
		s.Cursor += len(v.Frames)
		s.Table.First += len(v.Frames)
		if over := len(s.frames) - framesKept; over > 0 && s.Cursor < len(s.frames)-over {
			s.frames = s.frames[:len(s.frames)-over]
			s.atEnd = false
		}
	default:
		s.frames = append(s.frames[:n:n], v.Frames...)
		s.atEnd = v.AtEnd()
		if over := min(len(s.frames)-framesKept, s.Table.First-logseek.FramesBefore); over > 0 {
			s.frames = slices.Clone(s.frames[over:])
			s.atStart = false
			s.Cursor -= over
			s.Table.First -= over
		}
	}
	s.show()
	owed := s.pendingMove
	s.pendingMove = 0
	if owed != 0 {
		s.MoveTo(s.Cursor + owed)
	}
	return s.prefetch()
}

// show hands the frames, or the hits of a scan, to the table and marks their rows.
func (s *batchesScreen) show() {
	frames := s.frames
	pos := func(i int) int64 { return frames[i].Pos }
	if s.scan == nil {
		s.Reset(frameRows(s.log, s.path(), len(frames), func(i int) *logseek.Frame { return &frames[i] }))
	} else {
		s.Reset(s.scan.rows(s.log, s.path()))
		pos = func(i int) int64 { return s.scan.hits[i].pos }
	}
	for p := range s.marked {
		if i, ok := sort.Find(s.Len(), func(i int) int { return p.compare(place{s.log.At, pos(i)}) }); ok {
			s.Marks[i] = true
		}
	}
}

func (s *batchesScreen) toNextMark(ctl ui.Control) ui.Task {
	if len(s.marked) == 0 {
		ctl.Notify("no batch is marked; space marks one")
		return nil
	}
	list := slices.SortedFunc(maps.Keys(s.marked), place.compare)
	here := place{s.log.At, -1}
	if f := s.selected(); f != nil {
		here.pos = f.Pos
	}
	p := list[max(slices.IndexFunc(list, func(p place) bool { return p.compare(here) > 0 }), 0)]
	return s.goTo(s.log.AtSegment(p.segment), logseek.Position.At(p.pos), ctl)
}

// mergeBounds joins two ascending lists of boundaries.
func mergeBounds(a, b []int64) []int64 {
	if len(b) == 0 {
		return a
	}
	out := slices.Concat(a, b)
	slices.Sort(out)
	return slices.Compact(out)
}

func (s *batchesScreen) Commands() []ui.Command {
	list := LogCommands(s.log, s.goTo)
	return append(list, ui.Command{Name: "segment", Args: "BASE", Help: "go to the segment with this base offset",
		Complete: func(arg string) []string {
			var out []string
			for _, x := range s.log.Segments {
				if t := ui.Itoa(x.BaseOffset); strings.HasPrefix(t, arg) && len(out) < 50 {
					out = append(out, t)
				}
			}
			return out
		},
		Run: func(arg string, ctl ui.Control) (ui.Task, error) {
			for i, x := range s.log.Segments {
				if ui.Itoa(x.BaseOffset) == arg {
					return s.goTo(s.log.AtSegment(i), logseek.Target{}, ctl), nil
				}
			}
			return nil, fmt.Errorf("there is no segment with base offset %s", arg)
		}})
}

func (s *batchesScreen) Hints() []ui.KeyHint { return []ui.KeyHint{{Key: "enter", Text: "batch"}} }
