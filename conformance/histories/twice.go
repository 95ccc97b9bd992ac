package main

import (
	"errors"
	"hash/crc32"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/internal/historytest"
)

// These stand among the shapes for the laws on two copies of a cluster. They replace the worker's cluster, so they are checked
// after the loop.
const (
	copiedTwice historytest.Shape = "twice"
	copiedLater historytest.Shape = "later"
	laterHole   historytest.Shape = "hole"
)

// betweenCopies lets retention, a deletion of records and the cleaner remove some of what the first copy has.
var betweenCopies = []string{
	"start all", "wait 10", "set retention.bytes=3000", "produce 5 batches=12 idempotent tombstone", "delete-records 10", "wait 70", "clean all",
	"produce 5 batches=12 idempotent", "wait 70", "clean all", "wait 70",
}

// afterLoss lets the replicas truncate, and then the cleaner or retention pass the fork.
var afterLoss = []string{
	"heal all", "start all", "wait 12", "produce 5 batches=12 keys=later", "clean leader", "set retention.bytes=1500", "produce 5 batches=24 keys=later",
	"wait 70", "clean all", "wait 70", "clean all",
}

// beforeHole leaves gaps above the end of the first copy, in less time than any tombstone is kept by default.
var beforeHole = []string{"start all", "wait 10", "produce 5 batches=24 keys=later", "clean leader", "produce 5 batches=3 tombstone", "wait 6", "stop all"}

// copyTwice plays a history again, and copies its disks before and after some more events.
func (w *worker) copyTwice(h *historytest.History, shape historytest.Shape, between []string) (*historytest.TwoMoments, error) {
	// The names of the copies do not show their order.
	dir := filepath.Join(h.Scratch, string(shape))
	disks := filepath.Join(dir, "disks")
	m := &historytest.TwoMoments{Before: filepath.Join(dir, "x"), After: filepath.Join(dir, "y"), TruthBefore: h.Truth, Kafsck: h.Kafsck}
	c, err := w.open(h.Script, disks)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(c.writeFiles(), historytest.CopyTree(disks, m.Before), c.play(between...), c.writeFiles(), historytest.CopyTree(disks, m.After)); err != nil {
		return nil, err
	}
	m.TruthAfter, err = c.truth()
	return m, err
}

func (w *worker) checkCopiedTwice(h *historytest.History) (historytest.Result, error) {
	m, err := w.copyTwice(h, copiedTwice, betweenCopies)
	// If the topic allows unclean elections, the start can cause one. It can also leave the partition without a leader.
	if err != nil || !m.TruthAfter.IsHealthy() || !m.TruthAfter.Orders().Serving {
		return historytest.Result{Intact: true}, err
	}
	return h.CheckTwoCopies(m.Before, m.After)
}

func (w *worker) checkCopiedLater(h *historytest.History) (historytest.Result, error) {
	m, err := w.copyTwice(h, copiedLater, afterLoss)
	if err != nil {
		return historytest.Result{}, err
	}
	return m.CheckProvedLosses()
}

func (w *worker) checkLaterHole(h *historytest.History) (historytest.Result, error) {
	m, err := w.copyTwice(h, laterHole, beforeHole)
	if err != nil || !m.TruthAfter.IsHealthy() {
		return historytest.Result{Intact: true}, err
	}
	return m.CheckHole(int(crc32.ChecksumIEEE([]byte(strings.Join(h.Script, "\n"))) >> 1))
}

// shapesOfTwoCopies returns those that apply to a history.
func shapesOfTwoCopies(h *historytest.History) (shapes []historytest.Shape) {
	if h.HasLoss() {
		shapes = append(shapes, copiedLater)
	}
	if !h.IsHealthy() {
		return shapes
	}
	mayDelete := func(event string) bool {
		return strings.Contains(event, "delete.retention.ms") || strings.Contains(event, "compact,delete")
	}
	if h.Orders().Compacted && !slices.ContainsFunc(h.Script, mayDelete) {
		shapes = append(shapes, laterHole)
	}
	return append(shapes, copiedTwice)
}
