// Package words formats numbers, plurals and lists for people, and holds the width at which
// prose is wrapped.
package words

import (
	"cmp"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/dustin/go-humanize"
)

// Comma formats a number with thousands separators.
func Comma[N int | int32 | int64](n N) string { return humanize.Comma(int64(n)) }

// Count formats a number with the singular or plural of its noun.
func Count[N int | int32 | int64](n N, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return Comma(n) + " " + many
}

// List joins items as a sentence does: "1, 2 and 3".
func List(items []string) string {
	n := len(items)
	if n < 2 {
		return strings.Join(items, "")
	}
	return strings.Join(items[:n-1], ", ") + " and " + items[n-1]
}

// Some is List for at most limit items: "1, 2 and 7 more".
func Some(items []string, limit int) string {
	if len(items) > limit {
		items = append(slices.Clone(items[:limit]), Comma(len(items)-limit)+" more")
	}
	return List(items)
}

// DefaultWidth applies to files and pipes, so that saved output is the same everywhere.
const DefaultWidth = 110

var width atomic.Int32

// Width returns the column at which prose is wrapped.
func Width() int { return int(cmp.Or(width.Load(), DefaultWidth)) }

// SetWidth sets Width for the process to that of its terminal; 0 restores the default.
func SetWidth(columns int) { width.Store(int32(columns)) }
