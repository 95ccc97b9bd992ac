// Package sweep chooses the cases of a test that has more of them than one run can take.
//
// An ordinary run always takes the same cases. With KAFSCK_SWEEP=N, the number N draws others. ".ci/full sweeps" finds
// the tests that use this package, and runs them with one new number after another.
package sweep

import (
	"cmp"
	"errors"
	"math/rand/v2"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"kafsck/internal/budget"
)

// draw returns the number that chooses the cases, or 0 in an ordinary run.
func draw() uint64 {
	n, err := strconv.ParseUint(cmp.Or(os.Getenv("KAFSCK_SWEEP"), "0"), 10, 32)
	if err != nil {
		panic("KAFSCK_SWEEP must be a number: " + err.Error())
	}
	return n
}

// IsDrawn reports whether the cases of this run are drawn.
func IsDrawn() bool { return draw() != 0 }

// mostDrawn limits the seeds of one draw, so that each sweep gets its turn within a few minutes.
const mostDrawn = 200

// Seeds returns count seeds in a row, from first on or from the drawn number on. KAFSCK_SEED, such as 7 or 41-540, overrides both.
func Seeds(t testing.TB, first uint64, count int) (seeds []uint64) {
	if IsDrawn() {
		count = min(count, mostDrawn)
	}
	first = cmp.Or(draw(), first)
	end := first + uint64(count)
	if given := os.Getenv("KAFSCK_SEED"); given != "" {
		ends := strings.Split(given, "-")
		from, errFrom := strconv.ParseUint(ends[0], 10, 63)
		last, errLast := strconv.ParseUint(ends[len(ends)-1], 10, 63)
		if err := errors.Join(errFrom, errLast); err != nil {
			t.Fatalf("KAFSCK_SEED: %v", err)
		}
		first, end = from, last+1
	}
	for seed := first; seed < end; seed++ {
		seeds = append(seeds, seed)
	}
	return seeds
}

// HasUsualSeeds reports whether Seeds returns what the test has asked for.
func HasUsualSeeds() bool { return !IsDrawn() && os.Getenv("KAFSCK_SEED") == "" }

// Cases returns the usual cases, or draws up to count of all cases.
func Cases[T any](usual, all []T, count int) (cases []T) {
	if !IsDrawn() {
		return usual
	}
	for _, i := range rand.New(rand.NewPCG(draw(), 0)).Perm(len(all))[:min(count, len(all))] {
		cases = append(cases, all[i])
	}
	return cases
}

// Offset returns the index at which a test begins that takes every nth case.
func Offset(nth int) int { return int(draw() % uint64(nth)) }

// WithTinyThresholds repeats the tests that match a pattern, as if their small logs were large. That needs another process,
// because the thresholds are fixed when the program starts.
func WithTinyThresholds(t *testing.T, pattern string) {
	if !IsDrawn() {
		t.Skip("it repeats a long sweep; set KAFSCK_SWEEP to run it")
	}
	cmd := exec.Command(os.Args[0], "-test.run="+pattern)
	cmd.Env = append(cmd.Environ(), budget.TinyVariable+"=1")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
