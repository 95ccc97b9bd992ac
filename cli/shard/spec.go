package shard

import (
	"fmt"
	"strconv"
	"strings"
)

// MaxCount is the largest number of shards in a run.
const MaxCount = 10_000

// Spec is the value of --shard K/N. The zero value is an unsplit run.
type Spec struct{ Number, Count int }

func (s Spec) String() string {
	if s.Count == 0 {
		return ""
	}
	return fmt.Sprintf("%d/%d", s.Number, s.Count)
}

// Type names the value in help texts.
func (s Spec) Type() string { return "K/N" }

// Set parses K/N.
func (s *Spec) Set(text string) error {
	k, n, _ := strings.Cut(text, "/")
	// A failed conversion gives a number that is out of range.
	s.Number, _ = strconv.Atoi(strings.TrimSpace(k))
	s.Count, _ = strconv.Atoi(strings.TrimSpace(n))
	if !s.valid() {
		return fmt.Errorf("want K/N, such as 1/4, with K from 1 to N and N at most %d", MaxCount)
	}
	return nil
}

func (s Spec) valid() bool { return 1 <= s.Number && s.Number <= s.Count && s.Count <= MaxCount }

// Has reports whether the partition at this index of the sorted list belongs to this shard.
// Partitions are assigned round-robin, which spreads each topic evenly.
func (s Spec) Has(index int) bool { return s.Count == 0 || index%s.Count == s.Number-1 }

// Size returns how many of total partitions belong to this shard.
func (s Spec) Size(total int) int { return (total + s.Count - s.Number) / s.Count }
