package dump

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"

	"kafsck/records/search"
)

// RecordCount is the value of --first or --last. It is 0 without the flag.
type RecordCount int64

func (n *RecordCount) String() string { return strconv.FormatInt(int64(*n), 10) }
func (n *RecordCount) Type() string   { return "N" }

func (n *RecordCount) Set(s string) error {
	count, err := strconv.ParseInt(strings.TrimSpace(s), 10, 64)
	if err != nil || count < 1 {
		return errors.New("want a number of records, 1 or more")
	}
	*n = RecordCount(count)
	return nil
}

// Window selects consecutive matching records of a log. The zero value selects all.
type Window struct {
	Skip, Limit int64
	taken       int64
	isFilled    bool // the log has as many matching records as --last asks for
}

// IsFull reports whether no further record is selected.
func (w *Window) IsFull() bool { return w.Limit > 0 && w.taken == w.Limit }

// skipsAll passes over the next n records if all of them lie before the window, and reports whether it did.
func (w *Window) skipsAll(n int) bool {
	if w.Skip == 0 || w.Skip < int64(n) {
		return false
	}
	w.Skip -= int64(n)
	return true
}

// Takes counts the next record, and reports whether it is selected.
func (w *Window) Takes() bool {
	if w.skipsAll(1) {
		return false
	}
	w.taken++
	return true
}

// hasEnough reports whether the rest of the log need not be read. With --last it is read, since damage there may hide
// later records.
func (d *Dumper) hasEnough() bool { return d.First > 0 && d.window.IsFull() }

// dumpFiles decodes the files of one log, as far as --first or --last need them. With --format value they wait for
// writeValues.
func (d *Dumper) dumpFiles(ctx context.Context, targets []*target) {
	if d.values != nil {
		d.valueLogs.keepsEarlierApart = d.Last > 0
		d.valueLogs.add(targets, d.listing)
		return
	}
	d.dumpWindow(ctx, targets, d.Limit())
}

// dumpWindow decodes the first or last records of some files, or all records if the limit is 0.
func (d *Dumper) dumpWindow(ctx context.Context, targets []*target, limit int64) {
	d.window = Window{Limit: limit}
	if d.picksRecords() && len(targets) == 1 && !targets[0].kind.isLog() {
		d.failed(targets[0].path, errors.New("--first, --last and --committed select records, and this file is not a log segment"))
		return
	}
	if d.Last > 0 {
		targets = d.lastFiles(ctx, targets)
	}
	for _, t := range targets {
		if d.stopped(ctx) || d.hasEnough() {
			return
		}
		d.dumpFile(ctx, t)
		t.found = nil
	}
}

// lastFiles returns the files that have the records of --last, and moves the window to those records.
func (d *Dumper) lastFiles(ctx context.Context, targets []*target) []*target {
	var count int64
	room := search.KeptBytes()
	for i, t := range slices.Backward(targets) {
		file := d.markedFile(ctx, t)
		count += d.LastHits(ctx, d.reader, file, d.window.Limit-count, &room).Count
		t.from = file.From
		t.found = file.Found
		if count >= d.window.Limit {
			d.window.Skip = count - d.window.Limit
			d.window.isFilled = true
			return targets[i:]
		}
	}
	return targets
}
