package dumpcompat

import (
	"cmp"
	"fmt"
	"slices"

	"kafsck/format/javatext"
)

// reportSet holds the reports of one kind that kafka-dump-log prints at the end of its run, grouped
// by file.
type reportSet struct {
	files []string // in the order in which they were added
	of    map[string]*fileReport
}

type fileReport struct {
	pairs    *pairList
	whyFalse func(why byte) string // explains a false alarm; returns "" for a real problem
}

// add adds the reports about a file. If the file was named twice, the new reports are appended to
// the earlier ones.
func (r *reportSet) add(file string, pairs *pairList, whyFalse func(byte) string) {
	if pairs.n == 0 {
		return
	}
	if old := r.of[file]; old != nil {
		pairs.each(old.pairs.add)
		return
	}
	if r.of == nil {
		r.of = map[string]*fileReport{}
	}
	r.files = append(r.files, file)
	r.of[file] = &fileReport{pairs, whyFalse}
}

// reports prints the reports that kafka-dump-log writes to stderr at the end, in its order, and explains each
// false one.
func (d *dumper) reports() {
	d.flush()
	d.report(&d.mismatches, "Mismatches in :", "  Index offset: ", ", log offset: ", descending)
	d.report(&d.timeMismatches, "Found timestamp mismatch in :", "  Index timestamp: ", ", log timestamp: ", asFound)
	d.report(&d.timeOrder, "Found out of order timestamp in :", "  Index timestamp: ", ", Previously indexed timestamp: ", asFound)
	d.report(&d.notFound, "The following indexed offsets are not found in :", "Indexed offset: ", ", found log offset: ", asFound)
	d.report(&d.nonConsecutive, "Non-consecutive offsets in ", "  ", " is followed by ", ascending)
}

// These are the orders in which Kafka prints the reports about a file. The sorted orders come from
// a TreeMap, which keeps only the last of several reports with the same key.
const (
	asFound = iota
	ascending
	descending
)

func (d *dumper) report(r *reportSet, title, first, second string, order int) {
	for _, file := range javatext.HashOrder(r.files) {
		rep := r.of[file]
		fmt.Fprintln(d.a.Stderr, title+file)
		rep.pairs.inOrder(order, func(a, b int64, why byte) {
			fmt.Fprintf(d.a.Stderr, "%s%d%s%d\n", first, a, second, b)
			if not := rep.whyFalse(why); not != "" {
				d.a.Complain("a false report: %s", not)
			}
		})
		if n := rep.pairs.dropped; n > 0 {
			d.a.Complain("%d more such reports about %s do not fit into memory", n, file)
		}
	}
}

// maxSorted bounds the pairs that are sorted in memory.
const maxSorted = 2 << 20

// inOrder calls yield for the pairs in the order in which Kafka prints them.
func (p *pairList) inOrder(order int, yield func(a, b int64, why byte)) {
	if order == asFound || order == ascending && !p.unsorted || p.n > maxSorted {
		p.each(yield)
		return
	}
	type pair struct {
		a, b int64
		why  byte
	}
	list := make([]pair, 0, p.n)
	p.each(func(a, b int64, why byte) { list = append(list, pair{a, b, why}) })
	slices.SortStableFunc(list, func(x, y pair) int { return cmp.Compare(x.a, y.a) })
	kept := list[:0]
	for i, x := range list {
		if i+1 < len(list) && list[i+1].a == x.a {
			continue
		}
		kept = append(kept, x)
	}
	if order == descending {
		slices.Reverse(kept)
	}
	for _, x := range kept {
		yield(x.a, x.b, x.why)
	}
}
