package main

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"
)

// tally prints and counts results.
type tally struct {
	lock            sync.Mutex
	passed, skipped int
	failures        []string
}

// add takes a result, and the words that tell its run from others. Only a failure is printed with its output.
func (all *tally) add(t test, run string, r result) {
	all.lock.Lock()
	defer all.lock.Unlock()
	outcome := "ok"
	switch {
	case r.err != nil:
		outcome = "FAILED"
		all.failures = append(all.failures, run)
		fmt.Printf("%s%v\n", r.output, r.err)
	case bytes.Contains(r.output, []byte("--- SKIP: "+t.name+" ")):
		outcome = "skipped"
		all.skipped++
	default:
		all.passed++
	}
	fmt.Printf("%-7s %s %s\n", outcome, run, r.took.Round(time.Second))
}

// conclude prints the closing line, and fails unless all runs have passed.
func (all *tally) conclude() error {
	fmt.Printf("%d passed, %d failed, %d skipped\n", all.passed, len(all.failures), all.skipped)
	if len(all.failures) > 0 {
		return errors.New("these have failed:\n  " + strings.Join(all.failures, "\n  "))
	}
	return nil
}
