package main

import (
	"errors"
	"hash/crc32"
	"slices"
	"sync"

	"kafsck/internal/historytest"
)

// kindError is the kind of failure in which the generator or kafsck gives no answer.
const kindError = "error"

// trial is a script, and what its checks have found.
type trial struct {
	name   string
	script []string
	// isInsideSegment is set if the fault lies between the ends of a segment, which are all that --quick claims to read.
	isInsideSegment bool

	results  map[historytest.Shape]historytest.Result
	failures []failure
}

// sweep plays and checks the trials on o.jobs workers. Each calls done after a trial.
func sweep(trials []*trial, o options, done func(*trial)) error {
	queue := make(chan *trial, len(trials))
	for _, t := range trials {
		queue <- t
	}
	close(queue)
	errs := make([]error, min(o.jobs, len(trials)))
	var group sync.WaitGroup
	for i := range errs {
		group.Go(func() { errs[i] = work(queue, o, done) })
	}
	group.Wait()
	return errors.Join(errs...)
}

func work(queue <-chan *trial, o options, done func(*trial)) error {
	w, err := newWorker(o.program)
	if err != nil {
		return err
	}
	for t := range queue {
		h := w.try(t, o)
		if o.shrink && len(t.failures) > 0 {
			first := t.failures[0]
			t.script = shrink(t.script, func(script []string) bool { return w.breaks(script, first) })
			h = w.try(t, options{shapes: string(first.shape)})
		}
		if o.out != "" && h != nil {
			err = errors.Join(err, save(h, o.out, t.name))
		}
		done(t)
	}
	return errors.Join(err, w.close())
}

func (w *worker) try(t *trial, o options) *historytest.History {
	t.results, t.failures = map[historytest.Shape]historytest.Result{}, nil
	fail := func(shape historytest.Shape, v historytest.Violation) {
		t.failures = append(t.failures, failure{v, t.name, shape})
	}
	h, err := w.play(t.script)
	if err != nil {
		fail(historytest.Complete, historytest.Violation{Kind: kindError, Detail: err.Error()})
		return h
	}
	for _, shape := range chooseShapes(h, t, o.shapes) {
		result, err := w.check(h, shape)
		if err != nil {
			fail(shape, historytest.Violation{Kind: kindError, Detail: err.Error()})
			continue
		}
		t.results[shape] = result
		for _, v := range result.Violations {
			fail(shape, v)
		}
	}
	return h
}

// chooseShapes resolves the flag -shapes. The name of the history decides what is left to chance.
func chooseShapes(h *historytest.History, t *trial, wanted string) []historytest.Shape {
	chance := int(crc32.ChecksumIEEE([]byte(t.name)) >> 1)
	others, withoutBroker := h.Shapes()
	others = slices.DeleteFunc(others, func(s historytest.Shape) bool { return s == historytest.Quick && t.isInsideSegment })
	if len(withoutBroker) > 0 {
		others = append(others, withoutBroker[chance%len(withoutBroker)], regenerated)
	}
	last := []historytest.Shape{oneCheckpoint, closedLoop}
	if hasRepeats(t.script) {
		last = []historytest.Shape{oneCheckpoint, lostExport, repairedEpochs, closedLoop}
	}
	twice := shapesOfTwoCopies(h)
	last = append(last, twice...)
	isOfTwoCopies := slices.Contains([]historytest.Shape{copiedTwice, copiedLater, laterHole}, historytest.Shape(wanted))
	switch {
	case isOfTwoCopies && !slices.Contains(twice, historytest.Shape(wanted)):
		return nil
	case wanted == "one" && isAsking(t.script): // Its loop judges the answers.
		return []historytest.Shape{closedLoop}
	case wanted == "one" && len(others) > 0:
		return append([]historytest.Shape{historytest.Complete, others[chance%len(others)]}, last...)
	case wanted == "one", wanted == "all":
		return slices.Concat([]historytest.Shape{historytest.Complete}, others, last)
	}
	return []historytest.Shape{historytest.Shape(wanted)}
}
