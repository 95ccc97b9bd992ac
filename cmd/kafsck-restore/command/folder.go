package command

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/cmd/kafsck-restore/lostfile"
	"kafsck/cmd/kafsck-restore/restore"
	"kafsck/format/incidentdir"
	"kafsck/internal/exit"
	"kafsck/internal/outfile"
	"kafsck/internal/words"
)

// askedFile is where a folder keeps the changes of settings that a restore has asked for and not yet set back.
const askedFile = "asked-settings.json"

// findFiles lists the files of the argument. Those of a folder are its plans and then its exports, the newest of each
// kind first, and deleted topics last.
func (s *session) findFiles(o *restore.Options) (err error) {
	if !s.wholeIncident {
		s.files = []string{s.export}
		return nil
	}
	s.files = append(incidentdir.Exports(s.export), incidentdir.Plans(s.export)...)
	slices.Reverse(s.files)
	if unproved := incidentdir.Unproved(s.export); len(unproved) > 0 {
		s.note("this run leaves out %s, because no file proves that those records should exist. To send them, give such a file instead of the folder, with --send TOPIC", words.List(unproved))
	}
	if unread := incidentdir.Unread(s.export); len(unread) > 0 {
		text := "not read: " + words.List(unread) + ". An export has to be complete and unpacked"
		if len(s.files) == 0 {
			return errors.New("the folder has no export and no plan; " + text)
		}
		s.note("%s", text)
	}
	path := filepath.Join(s.export, askedFile)
	if err := lostfile.ReadDocument(path, &o.Asked); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	s.asked = slices.Clone(o.Asked)
	o.Settings, err = lostfile.ReadSettings(s.export)
	return err
}

// readFiles merges the files into s.lost, and reads their receipts. The caller closes the opened ones, even after an error.
func (s *session) readFiles(ctx context.Context, o *restore.Options) (opened []*lostfile.Export, err error) {
	var choices []restore.Choice
	for _, path := range s.files {
		name := cmp.Or(s.receipt, receiptFor(path))
		earlier, err := readReceipt(name)
		if err != nil {
			return opened, &exit.Failure{Bits: exit.Refused, Err: err}
		}
		s.receipts = append(s.receipts, name)
		o.Earlier = append(o.Earlier, earlier)
		if earlier != nil && restore.Choice(earlier.Duplicates).IsValid() {
			choices = append(choices, restore.Choice(earlier.Duplicates))
		}
		var file *lostfile.Export
		if s.wholeIncident && filepath.Ext(path) == ".json" {
			file, err = lostfile.OpenPlan(path)
		} else {
			file, err = lostfile.Open(ctx, path, func() { s.progress.read.Add(1) })
		}
		if err != nil {
			return opened, err
		}
		opened = append(opened, file)
		if n := file.Removed(); n > 0 {
			s.note("%s has %s fewer than its summary says; only the records in the file are restored", path, words.Records(n))
		}
	}
	// A new file needs a new choice.
	if len(choices) == len(s.files) && len(slices.Compact(choices)) == 1 {
		o.Duplicates = cmp.Or(o.Duplicates, choices[0])
	}
	if s.lost, err = lostfile.Merge(opened); err != nil {
		err = fmt.Errorf("%s: %w", s.export, err)
	}
	return opened, err
}

// saveAsked brings askedFile up to date. Without it, a raised setting is only named, so a failure is no error.
func (s *session) saveAsked() {
	if slices.Equal(s.asked, s.restore.Asked) {
		return
	}
	if err := writeDocument(filepath.Join(s.export, askedFile), s.restore.Asked); err != nil {
		s.note("the folder cannot record which settings to set back: %v", err)
	}
}

// dryRunFile returns where a dry run leaves its resets. Beside an export, that is a hidden file, which no incident's
// folder takes for an export.
func (s *session) dryRunFile() string {
	if s.wholeIncident {
		return filepath.Join(s.export, "dry-run.json")
	}
	dir, name := filepath.Split(receiptFor(s.export))
	return filepath.Join(dir, "."+strings.TrimSuffix(name, "receipt")+"dry-run")
}

// readDryRun reads the resets of the last dry run, if there was one.
func (s *session) readDryRun(o *restore.Options) error {
	err := lostfile.ReadDocument(s.dryRunFile(), &o.DryRun)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s: the resets of the last dry run cannot be read (%w); remove it, and make another dry run", s.dryRunFile(), errors.Unwrap(err))
	}
	return nil
}

// saveDryRun brings that file up to date. The restore can do without it, so a failure is no error.
func (s *session) saveDryRun() {
	if s.restore.DryRun.ClusterID == "" && (s.execute || len(s.groups) == 0) {
		return
	}
	if err := writeDocument(s.dryRunFile(), s.restore.Unmade()); err != nil {
		s.note("the resets cannot be recorded, so the next run cannot compare its own with them: %v", err)
	}
}

func writeDocument(path string, value any) error {
	text, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return outfile.Replace(path, append(text, '\n'))
}
