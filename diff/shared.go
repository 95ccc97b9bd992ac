package diff

import (
	"slices"
	"sync"

	"kafsck/internal/budget"
	"kafsck/internal/lists"
	"kafsck/replica"
)

// Shared lets the comparisons of one partition's logs share their work: what was found for two logs
// is not computed again, neither for them nor for replicas that agree with them. The logs must not
// change once they have been compared. The zero value is ready, and safe for concurrent use.
type Shared struct {
	mu       sync.Mutex
	distinct []*replica.Log
	classes  map[*replica.Log]int // index into distinct
	results  map[[2]int][]result
}

// result is a finished comparison of two classes of logs.
type result struct {
	span  replica.Span
	value any // a *budget.Cached, whose type says which question was asked
}

const (
	// maxResults bounds the results that are kept for one pair of logs. The first ones usually cover the later
	// questions.
	maxResults = 16
	// notKept is the size of a result that is cheaper to compute than to keep.
	notKept   = -1
	goneBytes = 24
)

type sharedContent struct {
	LogContent
	shared *Shared
}

// Content returns a log for comparison with others of s.
func (s *Shared) Content(l *replica.Log) Content { return sharedContent{LogContent{l}, s} }

// class returns the same number for all logs that no comparison can distinguish.
func (s *Shared) class(l *replica.Log) int {
	if i, ok := s.classes[l]; ok {
		return i
	}
	i := slices.IndexFunc(s.distinct, func(o *replica.Log) bool {
		return l.LogStartOffset == o.LogStartOffset && slices.Equal(l.CredibleLoaded(), o.CredibleLoaded()) && l.SameBlocks(o)
	})
	if i < 0 {
		i, s.distinct = len(s.distinct), append(s.distinct, l)
	}
	if s.classes == nil {
		s.classes, s.results = map[*replica.Log]int{}, map[[2]int][]result{}
	}
	s.classes[l] = i
	return i
}

// sharing returns the Shared of two contents and their classes in it. It returns nil unless both belong to the same
// one.
func sharing(a, b Content) (*Shared, [2]int) {
	x, _ := a.(sharedContent)
	y, _ := b.(sharedContent)
	s := x.shared
	if s == nil || s != y.shared {
		return nil, [2]int{}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s, [2]int{s.class(x.Log), s.class(y.Log)}
}

// spanTest reports whether the result for one span answers the question about another.
type spanTest func(have, want replica.Span) bool

func sameSpan(have, want replica.Span) bool     { return have == want }
func containsSpan(have, want replica.Span) bool { return have.From <= want.From && want.To <= have.To }

// remember returns an earlier result of type T for two contents, or else computes it. compute also
// returns its size in bytes.
func remember[T any](a, b Content, span replica.Span, reuse spanTest, compute func() (T, int, error)) (T, error) {
	s, pair := sharing(a, b)
	if s == nil {
		value, _, err := compute()
		return value, err
	}
	s.mu.Lock()
	earlier := s.results[pair]
	s.mu.Unlock()
	for _, r := range earlier {
		if cached, ok := r.value.(*budget.Cached[T]); ok && reuse(r.span, span) {
			if value := cached.Get(); value != nil {
				return *value, nil
			}
		}
	}
	value, bytes, err := compute()
	if err == nil && bytes != notKept && len(earlier) < budget.Threshold(maxResults, 1) {
		s.mu.Lock()
		defer s.mu.Unlock()
		lists.AppendAt(s.results, pair, result{span, budget.Cache(&value, bytes)})
	}
	return value, err
}
