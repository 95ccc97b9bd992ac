package document

import "math"

// span is a range of offsets or times. The zero value is empty.
type span struct {
	from, to int64
	known    bool
}

// with widens s to include the points. Negative ones are unknown.
func (s span) with(points ...int64) span {
	for _, p := range points {
		if p >= 0 && s.known {
			s.from, s.to = min(s.from, p), max(s.to, p)
		} else if p >= 0 {
			s = span{p, p, true}
		}
	}
	return s
}

// around narrows s to the surroundings of focus, so that a short incident in a long log is visible.
func (s span) around(focus span, leastMargin int64) span {
	if !focus.known || focus.to < s.from || focus.from > s.to {
		return s
	}
	margin := max(focus.to-focus.from, leastMargin)
	return span{max(s.from, focus.from-margin), focus.to + min(s.to-focus.to, margin), true}
}

// chart is an SVG picture. X is in percent and Y in pixels, so text keeps its size on a phone.
type chart struct {
	Title  string
	Height int
	Boxes  []shape
	Labels []shape
	window span
}

type shape struct {
	Class, Text string
	X, Width    float64
	Y, Height   int
}

const barHeight = 18

func (c *chart) shows(at int64) bool { return c.window.from <= at && at <= c.window.to }

func (c *chart) x(at int64) float64 {
	w := c.window
	return math.Round(float64(min(max(at, w.from), w.to)-w.from)/float64(max(w.to-w.from, 1))*1000) / 10
}

// lane adds a titled row and returns the top of its bar.
func (c *chart) lane(title string) int {
	c.label("", c.window.from, c.Height+14, title)
	c.Height += 48
	return c.Height - 28
}

func (c *chart) label(class string, at int64, y int, text string) {
	l := shape{Class: class, Text: text, X: c.x(at), Y: y}
	if n := len(c.Labels); c.shows(at) && (n == 0 || c.Labels[n-1] != l) {
		c.Labels = append(c.Labels, l)
	}
}

// box draws [from, to), always wide enough to be visible. It extends the previous box if it can.
func (c *chart) box(class string, from, to int64, y, height int) {
	if to <= c.window.from || from > c.window.to || from >= to {
		return
	}
	b := shape{Class: class, X: c.x(from), Y: y, Height: height}
	end := c.x(to)
	if n := len(c.Boxes) - 1; n >= 0 {
		if last := c.Boxes[n]; last.Class == class && last.Y == y && last.Height == height && last.X <= b.X && b.X <= last.X+last.Width+0.05 {
			b.X, end, c.Boxes = last.X, max(end, last.X+last.Width), c.Boxes[:n]
		}
	}
	b.Width = max(math.Round((end-b.X)*10)/10, 0.3)
	c.Boxes = append(c.Boxes, b)
}

// bar draws a box, and adds a text if the text fits on a phone screen.
func (c *chart) bar(class string, from, to int64, y int, text string) {
	c.box(class, from, to, y, barHeight)
	if from, to = max(from, c.window.from), min(to, c.window.to); c.x(to)-c.x(from) > 2.5*float64(len(text)) {
		c.label("mid", from+int64(0.4*float64(to-from)), y+13, text) // off centre, because replicas often diverge in the middle of the picture
	}
}

func (c *chart) axis(format func(int64) string) {
	c.Height += 18
	c.label("", c.window.from, c.Height-4, format(c.window.from))
	c.label("end", c.window.to, c.Height-4, format(c.window.to))
}
