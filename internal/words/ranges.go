package words

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Inclusive formats a range with both ends included: "100–199", or "100". There are no thousands
// separators, because offsets are pasted into other tools.
func Inclusive(first, last int64) string {
	if first == last {
		return strconv.FormatInt(first, 10)
	}
	return fmt.Sprintf("%d–%d", first, last)
}

// Span formats the half-open range [from, to) inclusively. An empty range is shown as its start.
func Span(from, to int64) string {
	if to <= from {
		return fmt.Sprint(from)
	}
	return Inclusive(from, to-1)
}

// Offsets is Span with its noun: "offsets 100–199", or "offset 100".
func Offsets(from, to int64) string { return Plural(to-from, "offset ", "offsets ") + Span(from, to) }

// Epochs lists leader epochs with their noun: "epochs 3 and 4".
func Epochs(epochs []int32) string {
	if len(epochs) == 0 {
		return "no leader epoch"
	}
	return Plural(len(epochs), "epoch ", "epochs ") + Few(Each(epochs), 5)
}

// Runs sorts numbers and shortens three or more consecutive ones to a range. Each number follows
// prefix: "a0–a3", "a7". After limit items, it only gives a count of the remaining numbers.
func Runs[N Integer](numbers []N, prefix string, limit int) (items []string) {
	for rest := slices.Sorted(slices.Values(numbers)); len(rest) > 0; {
		n := 1
		for n < len(rest) && rest[n] == rest[n-1]+1 {
			n++
		}
		ends := []string{fmt.Sprint(prefix, rest[0]), fmt.Sprint(prefix, rest[n-1])}
		switch {
		case len(items) >= limit && n < len(rest):
			return append(items, Comma(len(rest))+" more")
		case n > 2:
			items = append(items, strings.Join(ends, "–"))
		default:
			items = append(items, ends[:n]...)
		}
		rest = rest[n:]
	}
	return items
}
