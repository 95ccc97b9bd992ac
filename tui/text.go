package tui

import (
	"strconv"
	"strings"
	"time"

	"github.com/charmbracelet/x/ansi"

	"kafsck/internal/words"
)

// width is the number of cells of s; escape sequences of our own count nothing.
func width(s string) int { return ansi.StringWidth(s) }

// fit cuts or pads s to exactly w cells; what is cut ends with "…".
func fit(s string, w int) string {
	n := width(s)
	if n > w {
		s = cut(s, w)
		n = width(s)
	}
	return s + strings.Repeat(" ", max(w-n, 0))
}

// cut shortens s to at most w cells.
func cut(s string, w int) string {
	if w <= 0 {
		return ""
	}
	if width(s) <= w {
		return s
	}
	return ansi.Truncate(s, w, "…")
}

// cutPath is text and the path behind it in at most w cells: of a path, the end matters more
// than the beginning.
func cutPath(text, path string, w int) string {
	const least = 24 // cells of a path that say something
	over := width(text) + width(path) - w
	if over <= 0 {
		return text + path
	}
	if width(path)-over < least {
		return cut(text+path, w)
	}
	return text + cutLeft(path, over+1)
}

// wrap breaks prose into lines of at most w cells, between words where it can.
func wrap(s string, w int) []string {
	w = max(w, 1)
	return strings.Split(ansi.Wrap(s, w, ""), "\n")
}

// box makes h lines of w cells: what is too much is cut, what is missing is blank.
func box(lines []string, w, h int) []string {
	out := make([]string, h)
	for i := range out {
		if i < len(lines) {
			out[i] = fit(lines[i], w)
		} else {
			out[i] = strings.Repeat(" ", w)
		}
	}
	return out
}

// humanBytes is a size for people: exact below 1 KiB.
func humanBytes(n int64) string {
	if n < 0 {
		return "?"
	}
	return words.Bytes(n)
}

// humanDuration is a span of time, short: "40s", "3m10s", "2h5m".
func humanDuration(d time.Duration) string {
	switch {
	case d < time.Minute:
		return max(d.Round(time.Second), time.Second).String()
	case d < time.Hour:
		return d.Round(time.Second).String()
	}
	return strings.TrimSuffix(d.Round(time.Minute).String(), "0s")
}

// clock is a timestamp in UTC; "" for none.
func clock(ms int64) string {
	if ms < 0 {
		return ""
	}
	return time.UnixMilli(ms).UTC().Format("2006-01-02 15:04:05.000Z")
}

func itoa[N int | int32 | int64](n N) string { return strconv.FormatInt(int64(n), 10) }

// cutLeft takes the first n cells of s away.
func cutLeft(s string, n int) string { return ansi.TruncateLeft(s, n, "…") }

// blankIfZero wraps a number format so that it gives "" for zero and below.
func blankIfZero(format func(int64) string) func(int64) string {
	return func(n int64) string { return words.If(n > 0, format(n), "") }
}

// orNull returns s for use in JSON: null if it is empty.
func orNull(s string) any {
	if s == "" {
		return nil
	}
	return s
}

// wrapTo is wrap to at most n lines; what is cut off ends with "…".
func wrapTo(s string, w, n int) []string {
	lines := wrap(s, w)
	if len(lines) > n {
		lines = append(lines[:n-1:n-1], cut(lines[n-1]+" "+lines[n], w))
		if last := lines[n-1]; !strings.HasSuffix(last, "…") {
			lines[n-1] = cut(last, w-1) + "…"
		}
	}
	return lines
}

// orNil is a number, or nil for an unknown one.
func orNil(n int64) any {
	if n < 0 {
		return nil
	}
	return n
}

// timestamp is milliseconds since 1970, or the number where that is no year of people;
// "-" for none.
func timestamp(ms int64) string {
	const lastYear = 253402300799999
	switch {
	case ms == -1:
		return "-"
	case ms < 0 || ms > lastYear:
		return itoa(ms) + " ms"
	}
	return clock(ms)
}

// numberOrNone formats a number for which Kafka writes -1 when there is none.
func numberOrNone(n int64) string { return words.If(n == -1, "-1: none", itoa(n)) }
