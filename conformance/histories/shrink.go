package main

import (
	"slices"
	"strings"
)

const (
	// fixedEvents are "cluster" and "create", which every script begins with.
	fixedEvents = 2
	// fixedWords are the verb of an event and its subject.
	fixedWords = 2
)

// shrink leaves out events, and then the options of the others, as long as the script still fails.
func shrink(script []string, fails func(script []string) bool) []string {
	script = minimize(script, fixedEvents, fails)
	for i := range script {
		with := func(words []string) []string {
			return slices.Concat(script[:i], []string{strings.Join(words, " ")}, script[i+1:])
		}
		script = with(minimize(strings.Fields(script[i]), fixedWords, func(words []string) bool { return fails(with(words)) }))
	}
	return minimize(script, fixedEvents, fails)
}

// minimize removes ever shorter runs of items, apart from the first fixed ones.
func minimize(items []string, fixed int, fails func([]string) bool) []string {
	for size := max(1, (len(items)-fixed)/3); size > 0; size /= 2 {
		for end := len(items); end > fixed; end -= size {
			shorter := slices.Concat(items[:max(fixed, end-size)], items[end:])
			if fails(shorter) {
				items = shorter
			}
		}
	}
	return items
}

// breaks reports whether a script breaks the same law as a failure, in the same shape.
func (w *worker) breaks(script []string, f failure) bool {
	h, err := w.play(script)
	if err != nil {
		return f.Kind == kindError
	}
	result, err := w.check(h, f.shape)
	if err != nil {
		return f.Kind == kindError
	}
	for _, v := range result.Violations {
		if v.Kind == f.Kind {
			return true
		}
	}
	return false
}
