//go:build linux

package main

import (
	"slices"
	"strings"
)

// screen is one of the browser's, and the keys that lead to it from the first one.
type screen struct {
	name string
	path []string
}

const (
	enter  = "\r"
	tab    = "\t"
	cancel = "\x07" // unlike esc, this cannot merge with the next key
)

var screens = []screen{
	{"topics", nil},
	{"partitions", []string{"p"}},
	{"replicas", []string{":partition\r"}},
	{"first records", []string{"r"}},
	{"records of a log", []string{":partition\r", enter}},
	{"record", []string{"r", enter}},
	{"summary", []string{"r", "="}},
	{"search", []string{":where offset % 7 == 0\r"}},
	{"batch", []string{"r", "b"}},
	{"batches", []string{"r", "b", "b"}},
	{"segments", []string{"r", "c"}},
	{"files", []string{"r", "c", tab}},
	{"index", []string{"r", "c", "i"}},
	{"epoch checkpoint", []string{"r", "c", "E"}},
	{"findings", []string{"F"}},
	{"findings of a code", []string{"F", enter}},
	{"diff", []string{":diff\r"}},
	{"loss", []string{":loss\r"}},
	{"leaders", []string{":leader\r"}},
	{"start", []string{":start\r"}},
	{"history", []string{":history\r"}},
	{"metadata", []string{"M"}},
	{"groups", []string{"U"}},
	{"transactions", []string{":txns\r"}},
	{"all transactions", []string{"T"}},
}

// everyKey returns the keys to press on each screen. The cursor moves between them, and a switch is pressed until it is off again.
func everyKey() []string {
	const sameEverywhere = "qFMTU123456789" // these quit, begin a number, or are the way to a screen
	const up, down, pageUp, pageDown = "\x1b[A", "\x1b[B", "\x1b[5~", "\x1b[6~"
	keys := []string{down, up, pageDown, pageUp, "G", "k", "N", "(", "g", "z", "z", "s", "s", "s", tab, tab, "/", "50%", "500G", enter}
	for c := ' '; c <= '~'; c++ {
		if key := string(c); !strings.Contains(sameEverywhere, key) && !slices.Contains(keys, key) {
			keys = append(keys, key)
		}
	}
	return append(keys, "/0\r", "/offset > 5000\r")
}
