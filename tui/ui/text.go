package ui

import (
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/charmbracelet/x/ansi"

	"kafsck/internal/words"
)

// Width returns the width of s in cells, not counting our own escape sequences.
func Width(s string) int { return ansi.StringWidth(s) }

// Fit cuts or pads s to exactly w cells; what is cut ends with "…".
func Fit(s string, w int) string {
	n := Width(s)
	if n > w {
		s = Cut(s, w)
		n = Width(s)
	}
	return s + strings.Repeat(" ", max(w-n, 0))
}

// Cut shortens s to at most w cells.
func Cut(s string, w int) string {
	if w <= 0 {
		return ""
	}
	if Width(s) <= w {
		return s
	}
	return ansi.Truncate(s, w, "…")
}

// CutPath fits text and a following path into w cells. It shortens the path from the left.
func CutPath(text, path string, w int) string {
	const least = 24 // the fewest cells of a path that are still useful
	over := Width(text) + Width(path) - w
	if over <= 0 {
		return text + path
	}
	if Width(path)-over < least {
		return Cut(text+path, w)
	}
	return text + CutLeft(path, over+1)
}

// Wrap breaks prose into lines of at most w cells, between words where it can.
func Wrap(s string, w int) []string {
	w = max(w, 1)
	// ansi.Wrap also breaks after a hyphen, which would split flags, dates and the names of partitions.
	const hyphen = "\ue000"
	var lines []string
	for line := range strings.SplitSeq(strings.ReplaceAll(ansi.Wrap(strings.ReplaceAll(s, "-", hyphen), w, ""), hyphen, "-"), "\n") {
		if Width(line) > w { // ansi.Wrap can leave a space beyond the edge
			line = ansi.Hardwrap(strings.TrimRight(line, " "), w, true)
		}
		lines = append(lines, strings.Split(line, "\n")...)
	}
	return lines
}

// Box cuts or pads lines to exactly h lines of w cells.
func Box(lines []string, w, h int) []string {
	out := make([]string, h)
	copy(out, lines)
	for i := range out {
		out[i] = Fit(out[i], w)
	}
	return out
}

// HumanBytes formats a size for display. Sizes below 1 KiB are exact.
func HumanBytes(n int64) string {
	if n < 0 {
		return "?"
	}
	return words.Bytes(n)
}

// Clock formats a timestamp in UTC. It returns "" for a negative one.
func Clock(ms int64) string {
	if ms < 0 {
		return ""
	}
	return time.UnixMilli(ms).UTC().Format("2006-01-02 15:04:05.000Z")
}

var timeOfDay = regexp.MustCompile(`(\d\d:\d\d:\d\d)\S*$`)

// shortenTime drops the date, and then the milliseconds, of a time that is wider than w cells. Other text stays as it is.
func shortenTime(text string, w int) string {
	if Width(text) <= w {
		return text
	}
	match := timeOfDay.FindStringSubmatch(text)
	if match == nil {
		return text
	}
	return words.If(len(match[0]) <= w, match[0], match[1])
}

// Integer is any number that Itoa and the columns format.
type Integer interface {
	int | int8 | int16 | int32 | int64
}

func Itoa[N Integer](n N) string { return strconv.FormatInt(int64(n), 10) }

// CutLeft removes the first n cells of s.
func CutLeft(s string, n int) string { return ansi.TruncateLeft(s, n, "…") }

// BlankIfZero wraps a number format so that it gives "" for zero and below.
func BlankIfZero(format func(int64) string) func(int64) string {
	return func(n int64) string { return words.If(n > 0, format(n), "") }
}

// WrapTo is like Wrap, but returns at most n lines. Truncated text ends with "…".
func WrapTo(s string, w, n int) []string {
	lines := Wrap(s, w)
	if len(lines) > n {
		lines = append(lines[:n-1:n-1], Cut(lines[n-1]+" "+lines[n], w))
		if last := lines[n-1]; !strings.HasSuffix(last, "…") {
			lines[n-1] = Cut(last, w-1) + "…"
		}
	}
	return lines
}

// OrNil is a number, or nil for an unknown one.
func OrNil(n int64) any {
	if n < 0 {
		return nil
	}
	return n
}

// Timestamp formats milliseconds since 1970 as a time, or as a number if the year is not between 1970 and 9999. It
// returns "-" for -1, which means none.
func Timestamp(ms int64) string {
	const lastYear = 253402300799999
	switch {
	case ms == -1:
		return "-"
	case ms < 0 || ms > lastYear:
		return Itoa(ms) + " ms"
	}
	return Clock(ms)
}

// NumberOrNone formats a number for which Kafka writes -1 when there is none.
func NumberOrNone[N Integer](n N) string { return words.If(n == -1, "-1: none", Itoa(n)) }

// IDOrNone formats the id of a broker or an epoch, which is negative if there is none.
func IDOrNone[N Integer](n N) string { return words.If(n < 0, "none", Itoa(n)) }
