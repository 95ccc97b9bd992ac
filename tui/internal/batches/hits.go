package batches

import (
	"context"

	"kafsck/internal/answer/narrate"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/internal/logs/logseek"
	"kafsck/tui/internal/ui"
)

// scanResults holds the positions of the frames that a scan matched. The frames are read again when
// they become visible.
type scanResults struct {
	text      string // of the filter
	faults    bool
	hits      []hit
	truncated bool // there are more than are kept
	done      bool
	why       string // why it is not complete

	frames  map[int64]*logseek.Frame // read ones, by position
	loading bool
}

// hit is a frame that a scan found; what is odd about it beside the one before it is not
// seen again when it is read alone.
type hit struct {
	pos      int64
	expected int64
	order    logseek.Order
	level    narrate.Level
}

// maxHits bounds the results of a scan, at 32 bytes each.
const maxHits = 2_000_000

func (x *scanResults) failed(err error) {
	x.loading = false
	if !x.done {
		x.why = err.Error()
	}
}

// load reads the visible frames that are not there.
func (x *scanResults) load(s *batchesScreen) ui.Task {
	if x.loading || x.why != "" && len(x.hits) == 0 {
		return nil
	}
	from, to := max(s.Table.First-s.Height, 0), min(s.Table.First+2*s.Height, len(x.hits))
	var want []hit
	for _, h := range x.hits[min(from, to):to] {
		if _, ok := x.frames[h.pos]; !ok {
			want = append(want, h)
		}
	}
	if len(want) == 0 {
		return nil
	}
	x.loading = true
	file := s.log.File()
	return func(ctx context.Context) any {
		f, err := logseek.Open(ctx, file)
		if err != nil {
			return err
		}
		defer f.Close()
		var out reloadedFrames
		for _, h := range want {
			fr, err := f.FrameAt(h.pos)
			if err != nil {
				return err
			}
			fr.Order, fr.Expected = h.order, h.expected
			out = append(out, fr)
		}
		return out
	}
}

func (x *scanResults) frame(row int) *logseek.Frame {
	if row < 0 || row >= len(x.hits) {
		return nil
	}
	return x.frames[x.hits[row].pos]
}

// emptyText explains an empty list.
func (x *scanResults) emptyText() string {
	switch {
	case x.why != "":
		return "Not complete: " + visible.Escape(x.why)
	case !x.done:
		return "scanning the segment; nothing so far …"
	case x.faults && x.text == "":
		return "No fault in this segment: all its batches are intact. z shows them again."
	case x.faults:
		return "No fault matches the filter. Press z for all batches."
	}
	return "No batch matches the filter. To search keys and values, press esc, r and /."
}

func (x *scanResults) position(cursor int) string {
	t := "none"
	if n := len(x.hits); n > 0 {
		t = words.Comma(cursor+1) + "/" + words.Comma(n)
	}
	switch {
	case x.truncated:
		t += " (only the first " + words.Comma(maxHits) + " are listed)"
	case x.why != "":
		t += " (not complete)"
	case !x.done:
		t += " so far"
	}
	if x.faults {
		t = "z faults only  " + t
	}
	return t
}

// rows lists the hits. Their positions and levels are known before their frames are read again.
func (x *scanResults) rows(l *Log, typedPath string) *ui.Rows {
	r := frameRows(l, typedPath, len(x.hits), x.frame)
	r.Columns[0] = ui.NumberColumn("position", ui.Itoa, func(i int) int64 { return x.hits[i].pos })
	r.Severity = func(i int) narrate.Level { return x.hits[i].level }
	r.JSON = func(i int) any {
		if f := x.frame(i); f != nil {
			return frameJSON(f, l.File().Path)
		}
		return map[string]any{"file": l.File().Path, "position": x.hits[i].pos}
	}
	return r
}
