// Package words formats numbers, plurals, lists and ranges for people, and holds the width at which
// prose is wrapped.
package words

import (
	"cmp"
	"fmt"
	"strings"
	"sync/atomic"

	"github.com/dustin/go-humanize"
)

// Integer is a count, an id or an offset.
type Integer interface{ int | int32 | int64 }

// Comma formats a number with thousands separators.
func Comma[N Integer](n N) string { return humanize.Comma(int64(n)) }

// Count formats a number with the singular or plural of its noun.
func Count[N Integer](n N, one, many string) string { return Comma(n) + " " + Plural(n, one, many) }

// Quantity is Count for a noun whose plural ends in an added s.
func Quantity[N Integer](n N, noun string) string { return Count(n, noun, noun+"s") }

// Plural returns the form of a word that agrees with n.
func Plural[N Integer](n N, one, many string) string { return If(n == 1, one, many) }

// If chooses between two wordings.
func If(condition bool, yes, no string) string {
	if condition {
		return yes
	}
	return no
}

// When returns s if the condition holds, and otherwise "".
func When(condition bool, s string) string { return If(condition, s, "") }

// Prefixed returns prefix + s, or "" if s is empty.
func Prefixed(prefix, s string) string { return If(s == "", "", prefix+s) }

// Capital capitalises a sentence that begins with an ASCII letter.
func Capital(s string) string {
	n := min(1, len(s))
	return strings.ToUpper(s[:n]) + s[n:]
}

// Bytes formats a size in powers of 1024.
func Bytes(n int64) string {
	if n < 1024 {
		return Comma(n) + " B"
	}
	return humanize.IBytes(uint64(n))
}

// List joins items as a sentence does: "1, 2 and 3".
func List(items []string) string {
	n := len(items)
	if n < 2 {
		return strings.Join(items, "")
	}
	return strings.Join(items[:n-1], ", ") + " and " + items[n-1]
}

// Phrases collects the parts of a sentence, or the items of a list.
type Phrases []string

// Add appends phrases as they are.
func (p *Phrases) Add(phrases ...string) { *p = append(*p, phrases...) }

// Addf appends a formatted phrase.
func (p *Phrases) Addf(format string, args ...any) { p.Add(fmt.Sprintf(format, args...)) }

// Some is List for at most limit items: "1, 2 and 7 more".
func Some(items []string, limit int) string { return List(First(items, limit)) }

// First returns at most limit items, followed by a count of the others: "1", "2", "7 more".
func First(items []string, limit int) []string {
	if len(items) <= limit {
		return items
	}
	return append(items[:limit:limit], Comma(len(items)-limit)+" more")
}

// Few is like Some, but never ends with "and 1 more", because naming that item takes no more room.
func Few(items []string, limit int) string {
	if len(items) == limit+1 {
		return List(items)
	}
	return Some(items, limit)
}

// Each formats every value with fmt.Sprint.
func Each[T any](values []T) []string {
	items := make([]string, len(values))
	for i, v := range values {
		items[i] = fmt.Sprint(v)
	}
	return items
}

// Join is strings.Join for any values.
func Join[T any](values []T, separator string) string { return strings.Join(Each(values), separator) }

// DefaultWidth applies to files and pipes, so that saved output is the same everywhere.
const DefaultWidth = 110

var width atomic.Int32

// Width returns the column at which prose is wrapped.
func Width() int { return int(cmp.Or(width.Load(), DefaultWidth)) }

// SetWidth sets Width for the process to that of its terminal; 0 restores the default.
func SetWidth(columns int) { width.Store(int32(columns)) }

// Partitions counts partitions. The functions below count the other nouns that most reports use.
func Partitions[N Integer](n N) string { return Count(n, "partition", "partitions") }

// Topics counts topics.
func Topics[N Integer](n N) string { return Count(n, "topic", "topics") }

// Batches counts batches.
func Batches[N Integer](n N) string { return Count(n, "batch", "batches") }

// Records counts records.
func Records[N Integer](n N) string { return Count(n, "record", "records") }

// Transactions counts transactions.
func Transactions[N Integer](n N) string { return Count(n, "transaction", "transactions") }

// ExactBytes counts bytes. Unlike Bytes, it does not round.
func ExactBytes[N Integer](n N) string { return Count(n, "byte", "bytes") }

// Named puts a noun with a regular plural before up to limit names: "topics a, b and 2 more".
func Named(noun string, names []string, limit int) string {
	return noun + Plural(len(names), " ", "s ") + Some(names, limit)
}

// NumberOr formats an id, an epoch or an offset. A negative one is absent, and shown as none.
func NumberOr[N Integer](n N, none string) string { return If(n < 0, none, fmt.Sprint(n)) }
