package tui

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sort"
	"strings"

	"kafsck/internal/logseek"
	"kafsck/internal/visible"
	"kafsck/logdir"
)

// batchesScreen lists the batches of a .log, segment by segment. The list is a window:
// a few thousand frames around the cursor are kept and the others are read when one
// comes near them. With a filter, or "only faults", it lists what a scan of the whole
// segment found.
//
//	file   |‥‥‥‥‥‥‥|=== frames ===|‥‥‥‥‥‥‥‥‥‥|      ‥ not in memory; bounds are a few
//	       0   ^      cursor ^          ^    size     boundaries in there to begin at
type batchesScreen struct {
	*table
	w       *world
	log     *logFiles
	first   logseek.Target // where to begin
	frames  []logseek.Frame
	head    bool // frames begin at position 0
	tail    bool // they end with the file
	size    int64
	loaded  bool
	unread  error   // why there is nothing to show
	bounds  []int64 // ascending frame boundaries of this segment
	reading bool    // frames before or behind are being read
	owed    int     // rows to move when they are there
	marked  map[place]bool
	found   *foundFrames // what a scan found; nil: all are listed
	counted map[*logdir.File]frameCount
}

// place is a frame of the log.
type place struct {
	segment int
	pos     int64
}

func (a place) compare(b place) int { return cmp.Or(a.segment-b.segment, cmp.Compare(a.pos, b.pos)) }

// framesKept bounds the frames in memory.
const framesKept = 4096

const noSort = "only a window of a log is in memory, in the order of the log; / and z select from all of it"

func newBatches(w *world, l *logFiles, t logseek.Target) screen {
	s := &batchesScreen{w: w, log: l, first: t, marked: map[place]bool{}, counted: map[*logdir.File]frameCount{}}
	s.table = newTable(frameRows(l, "", 0, nil), 0)
	s.still, s.col = noSort, 1 // the offset
	return s
}

func (s *batchesScreen) crumb() string { return s.log.File().Name }

func (s *batchesScreen) path() string { return s.w.typed(s.log.File().Path) }

func (s *batchesScreen) command() string {
	items := []string{"kafsck", "dump"}
	if f := s.selected(); f != nil && s.found == nil && !(s.head && s.tail) {
		from, to := s.visible()
		if from < to {
			items = append(items, "--positions", itoa(s.frames[from].Pos)+".."+itoa(s.frames[to-1].End()-1))
		}
	}
	if e := whereOf(s.filter()); e != "" {
		items = append(items, "--where", e)
	}
	return visible.Command(append(items, s.path())...)
}

func (s *batchesScreen) bindings() []binding {
	return []binding{
		{keys: []string{"r"}, in: "records", help: "records of the batch", hint: "records"},
		{keys: []string{">"}, in: "next-segment", help: "next segment of the log", hint: "next segment"},
		{keys: []string{"<"}, in: "previous-segment", help: "segment before", hint: "previous"},
		{keys: []string{"c"}, in: "count", help: "count and check all batches of the segment", hint: "count and check"},
	}
}

// start reads around the place where one is, or is to begin.
func (s *batchesScreen) start() work {
	t := s.first
	if f := s.selected(); f != nil && s.found == nil {
		t = logseek.Position.At(f.Pos)
	}
	s.bounds, s.reading, s.owed = nil, false, 0
	if s.found != nil {
		return s.search(s.found.text, s.found.faults)
	}
	return reach(s.log, t, nil)
}

// selected is the frame under the cursor, nil if there is none.
func (s *batchesScreen) selected() *logseek.Frame {
	if s.found != nil {
		return s.found.frame(s.row())
	}
	if r := s.row(); r >= 0 && r < len(s.frames) {
		return &s.frames[r]
	}
	return nil
}

func (s *batchesScreen) handle(in intent, ctl control) work {
	switch in {
	case open, "records":
		f := s.selected()
		switch {
		case f == nil:
			return nil
		case in == "records" && f.InLog():
			ctl.push(newRecords(s.w, s.log, logseek.Position.At(f.Pos)))
		default:
			ctl.push(newBatch(s.w, s.log, logseek.Position.At(f.Pos), nil))
		}
		return nil
	case "next-segment", "previous-segment":
		i := s.log.At + 1
		if in == "previous-segment" {
			i = s.log.At - 1
		}
		if i < 0 || i >= len(s.log.Segments) {
			ctl.say("there is no further segment in this log")
			return nil
		}
		return s.goTo(s.log.to(i), logseek.Target{}, ctl)
	case faults:
		return s.searched(s.filter(), s.found == nil || !s.found.faults, ctl)
	case "count":
		ctl.say("every batch of the segment is read and its CRC verified")
		return countWork(s.log)
	case mark:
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
	case nextMark:
		return s.toNextMark(ctl)
	}
	if n, ok := step(in, max(s.height, 1)); ok {
		return s.moveBy(n, ctl)
	}
	switch in {
	case top, bottom:
		if s.found == nil {
			if in == top && !s.head {
				return s.goTo(s.log, logseek.Target{}, ctl)
			}
			if in == bottom && !s.tail {
				return s.goTo(s.log, logseek.End.At(0), ctl)
			}
		}
	case next, previous:
		return s.nextFault(in == next, ctl)
	}
	ctl.run(s.table.handle(in, ctl))
	return s.more()
}

// moveBy moves the cursor, reading on where the frames end.
func (s *batchesScreen) moveBy(by int, ctl control) work {
	if s.found != nil {
		s.to(s.cursor + by)
		return s.found.load(s)
	}
	want := s.cursor + by
	n := len(s.frames)
	s.owed = 0
	switch {
	case want < 0 && !s.head:
		s.owed = max(want, -framesKept/2)
	case want >= n && !s.tail:
		s.owed = min(want-n+1, framesKept/2)
	case want >= n && s.tail && by == 1 && s.log.At+1 < len(s.log.Segments):
		ctl.say("the end of this segment; > opens the next one")
	}
	s.to(want)
	return s.more()
}

// more reads on where the cursor comes near the end of what is there.
func (s *batchesScreen) more() work {
	if s.found != nil {
		return s.found.load(s)
	}
	if s.reading || len(s.frames) == 0 {
		return nil
	}
	near := max(2*s.height, logseek.FramesBefore)
	switch {
	case !s.tail && s.cursor+near >= len(s.frames):
		s.reading = true
		return forward(s.log, s.frames[len(s.frames)-1])
	case !s.head && s.cursor < near:
		s.reading = true
		return backward(s.log, s.frames[0].Pos, s.frames[s.cursor].Pos, s.bounds)
	}
	return nil
}

// goTo gives up what is being read and goes to another place. What is shown stays until
// that is there.
func (s *batchesScreen) goTo(l *logFiles, t logseek.Target, ctl control) work {
	if s.found != nil {
		s.leaveFound()
	}
	ctl.restart()
	s.reading, s.owed = false, 0
	var bounds []int64
	if l.At == s.log.At {
		bounds = s.bounds
	}
	return reach(l, t, bounds)
}

func (s *batchesScreen) deliver(v any, ctl control) work {
	switch v := v.(type) {
	case *reached:
		if v.log.Segments[v.Segment] != s.log.Segments[s.log.At] {
			s.bounds = nil
		}
		s.unread = nil
		s.log = v.log
		s.frames, s.head, s.tail, s.size, s.loaded = v.Frames, v.AtStart(), v.AtEnd(), v.Size, true
		s.bounds = mergeBounds(s.bounds, v.Bounds)
		s.show()
		s.cursor = max(v.Selected, 0)
		s.table.first = max(s.cursor-s.height/3, 0)
		s.to(s.cursor)
		if v.note != "" && v.Selected >= 0 {
			ctl.warn("%s", v.note)
		}
		return s.more()
	case *further:
		return s.take(v)
	case frameCount:
		s.counted[v.file] = v
		ctl.say("%s", v.text())
	case *foundSome:
		s.found.hits, s.found.over, s.found.done = append(s.found.hits, v.hits...), v.over, v.done
		s.show()
		return s.more()
	case foundLoaded:
		if s.found.loading = false; len(s.found.near) > framesKept {
			clear(s.found.near)
		}
		for _, f := range v {
			s.found.near[f.Pos] = &f
		}
		return s.more()
	case error:
		s.reading, s.unread = false, v
		if s.found != nil {
			s.found.failed(v)
		}
	}
	return nil
}

// take joins frames to those that are there, and drops what is far from the cursor.
func (s *batchesScreen) take(v *further) work {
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
		s.head = v.AtStart()
		s.cursor += len(v.Frames)
		s.table.first += len(v.Frames)
		if over := len(s.frames) - framesKept; over > 0 && s.cursor < len(s.frames)-over {
			s.frames = s.frames[:len(s.frames)-over]
			s.tail = false
		}
	default:
		s.frames = append(s.frames[:n:n], v.Frames...)
		s.tail = v.AtEnd()
		if over := min(len(s.frames)-framesKept, s.table.first-logseek.FramesBefore); over > 0 {
			s.frames = slices.Clone(s.frames[over:])
			s.head = false
			s.cursor -= over
			s.table.first -= over
		}
	}
	s.show()
	owed := s.owed
	s.owed = 0
	if owed != 0 {
		s.to(s.cursor + owed)
	}
	return s.more()
}

// show hands the frames, or the hits of a scan, to the table and marks their rows.
func (s *batchesScreen) show() {
	frames := s.frames
	pos := func(i int) int64 { return frames[i].Pos }
	if s.found == nil {
		s.reset(frameRows(s.log, s.path(), len(frames), func(i int) *logseek.Frame { return &frames[i] }))
	} else {
		s.reset(s.found.rows(s.log, s.path()))
		pos = func(i int) int64 { return s.found.hits[i].pos }
	}
	for p := range s.marked {
		if i, ok := sort.Find(s.len(), func(i int) int { return p.compare(place{s.log.At, pos(i)}) }); ok {
			s.marks[i] = true
		}
	}
}

func (s *batchesScreen) toNextMark(ctl control) work {
	if len(s.marked) == 0 {
		ctl.say("no batch is marked; space marks one")
		return nil
	}
	list := slices.SortedFunc(maps.Keys(s.marked), place.compare)
	here := place{s.log.At, -1}
	if f := s.selected(); f != nil {
		here.pos = f.Pos
	}
	p := list[max(slices.IndexFunc(list, func(p place) bool { return p.compare(here) > 0 }), 0)]
	return s.goTo(s.log.to(p.segment), logseek.Position.At(p.pos), ctl)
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

func (s *batchesScreen) commands() []command {
	list := logCommands(s.log, s.goTo)
	return append(list, command{name: "segment", args: "BASE", help: "to the segment with this base offset",
		complete: func(arg string) []string {
			var out []string
			for _, x := range s.log.Segments {
				if t := itoa(x.BaseOffset); strings.HasPrefix(t, arg) && len(out) < 50 {
					out = append(out, t)
				}
			}
			return out
		},
		run: func(arg string, ctl control) (work, error) {
			for i, x := range s.log.Segments {
				if itoa(x.BaseOffset) == arg {
					return s.goTo(s.log.to(i), logseek.Target{}, ctl), nil
				}
			}
			return nil, fmt.Errorf("there is no segment with base offset %s", arg)
		}})
}

func (s *batchesScreen) opens() []keyHint { return []keyHint{{"enter", "batch"}} }
