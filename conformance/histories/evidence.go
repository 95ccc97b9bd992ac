package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"

	"kafsck/internal/historytest"
)

// newFolder matches the folder for new evidence that a step or the command after it names.
var newFolder = regexp.MustCompile(`\bNEW(ER)?-COPIES\b`)

// beforeFlag matches the earlier evidence in a command, which must not be replaced.
var beforeFlag = regexp.MustCompile(`--before \S+`)

// copyAsAsked takes new evidence of all nodes, some seconds after the last.
func (o *operator) copyAsAsked(s step, rest []step) error {
	wait := "wait 6"
	if s.Awaits != "" {
		wait = "wait 65"
	}
	if err := o.play(wait); err != nil {
		return err
	}
	named := newFolder.FindString(s.Evidence.Folder)
	if named == "" && len(rest) > 0 {
		named = newFolder.FindString(beforeFlag.ReplaceAllString(rest[0].Command, ""))
	}
	needsCopies := s.Evidence.Folder != "" && !s.Evidence.UnlessOriginals
	rounds, err := filepath.Glob(filepath.Join(o.desk, "incident-1", "evidence-*[0-9]"))
	switch {
	case err != nil:
		return err
	case named != "":
		return o.takeEvidence(named)
	case !o.hasCopied && !needsCopies:
		return nil // kafsck reads the brokers' own directories again.
	case len(rounds) > 0:
		return o.takeEvidence(fmt.Sprint("incident-1/evidence-", countRounds(rounds)+1))
	}
	return o.takeEvidence(o.inputs)
}

// countRounds leaves out folders such as evidence-1.kept-2.
func countRounds(folders []string) (rounds int) {
	for _, folder := range folders {
		if filepath.Ext(folder) == "" {
			rounds++
		}
	}
	return rounds
}

// takeEvidence fills a folder on the desk anew.
func (o *operator) takeEvidence(folder string) error {
	if folder == "" || o.seesOneBroker() {
		return errUndecided
	}
	o.note("(takes new evidence into %s)", folder)
	o.hasCopied = true
	dir := filepath.Join(o.desk, folder)
	if err := os.RemoveAll(dir); err != nil {
		return err
	}
	if err := o.writeFiles(); err != nil {
		return err
	}
	if o.gather == nil {
		return o.copyDisks(dir)
	}
	return o.gather(dir)
}

func (o *operator) seesOneBroker() bool {
	name, _ := habitOf(o.history.Script)
	return (name == "one-broker" || name == askingHabit) && len(o.Brokers) > 1
}

func (o *operator) copyDisks(dir string) error { return historytest.CopyTree(o.disks, dir) }

func (o *operator) collectBundles(dir string) error {
	return historytest.Collect(o.history.Kafsck, o.disks, dir)
}
