package main

import (
	"errors"
	"path/filepath"

	"kafsck/internal/historytest"
)

// copiedTwice stands among the shapes for the law on two copies of a healthy cluster. It replaces the worker's cluster, so it is
// checked after the loop.
const copiedTwice historytest.Shape = "twice"

// betweenCopies lets retention, a deletion of records and the cleaner remove some of what the first copy has.
var betweenCopies = []string{
	"start all", "wait 10", "set retention.bytes=3000", "produce 5 batches=12 idempotent tombstone", "delete-records 10", "wait 70", "clean all",
	"produce 5 batches=12 idempotent", "wait 70", "clean all", "wait 70",
}

func (w *worker) checkCopiedTwice(h *historytest.History) (historytest.Result, error) {
	// The names of the copies do not show their order.
	dir := filepath.Join(h.Scratch, string(copiedTwice))
	disks, first, second := filepath.Join(dir, "disks"), filepath.Join(dir, "x"), filepath.Join(dir, "y")
	c, err := w.open(h.Script, disks)
	if err != nil {
		return historytest.Result{}, err
	}
	if err := errors.Join(c.writeFiles(), historytest.CopyTree(disks, first), c.play(betweenCopies...), c.writeFiles(), historytest.CopyTree(disks, second)); err != nil {
		return historytest.Result{}, err
	}
	// If the topic allows unclean elections, the start can cause one. It can also leave the partition without a leader.
	truth, err := c.truth()
	if err != nil || !truth.IsHealthy() || !truth.Partitions[0].Serving {
		return historytest.Result{Intact: true}, err
	}
	return h.CheckTwoCopies(first, second)
}
