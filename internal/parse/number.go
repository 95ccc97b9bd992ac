// Package parse reads the values that users type: numbers, sizes, lists, ranges, times and
// durations. Flags, --where and the browser share it, and it accepts what kafsck prints.
package parse

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/dustin/go-humanize"

	"kafsck/internal/lazy"
)

// digits matches a whole number, plain or in groups of three.
const digits = `(?:\d+|[1-9]\d{0,2}(?:[,_]\d{3})+)`

var (
	wholeNumber = lazy.Regexp(`^\+?` + digits + `$`)
	sizeText    = lazy.Regexp(`^(` + digits + `(?:\.\d*)?|\.\d+) *((?i:bytes?|[kmgtpe]?i?b?))$`)
	bitUnit     = lazy.Regexp(`^[A-Z]b$`)
	ungroup     = strings.NewReplacer(",", "", "_", "")
)

// Number reads a non-negative integer, such as 1200 or 1,200.
func Number(s string) (int64, error) {
	s = strings.TrimSpace(s)
	n, err := strconv.ParseInt(ungroup.Replace(s), 10, 64)
	if err != nil || !wholeNumber().MatchString(s) {
		return 0, fmt.Errorf("%q is not a whole number of 0 or more", s)
	}
	return n, nil
}

// Size reads a number of bytes: 1048576, 1.5 GB or 50MiB. It refuses 50Mb, which may mean bits.
func Size(s string) (float64, error) {
	if m := sizeText().FindStringSubmatch(strings.TrimSpace(s)); m != nil && !bitUnit().MatchString(m[2]) {
		unit, _, _ := strings.Cut(strings.ToLower(m[2]), "yte")
		if factor, err := humanize.ParseBytes("1" + unit); err == nil {
			n, err := strconv.ParseFloat(ungroup.Replace(m[1]), 64)
			return n * float64(factor), err
		}
	}
	return 0, fmt.Errorf("%q is not a size such as 50MiB, 1.5GB or 1048576", s)
}

// List splits "a,b", "a, b" and "a, b and c" into items. A comma inside a pattern's [brackets] does
// not split. If s has no items, List returns s itself as the only item, because an empty list would
// be taken to mean that there is no filter.
func List(s string) []string {
	var items []string
	text, start, inBrackets := strings.ReplaceAll(s, " and ", ",")+",", 0, false
	for i, c := range text {
		switch {
		case c == '[' || c == ']':
			inBrackets = c == '['
		case c == ',' && (!inBrackets || i == len(text)-1):
			if item := strings.TrimSpace(text[start:i]); item != "" {
				items = append(items, item)
			}
			start = i + 1
		}
	}
	if len(items) == 0 {
		return []string{s}
	}
	return items
}

// Word normalises one of a fixed set of words, which may be typed in any letter case.
func Word(s string) string { return strings.ToLower(strings.TrimSpace(s)) }
