package apply

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"kafsck/logdir"
	"kafsck/repair/plan"
)

// Finished is a repair in place that has ended, as its backup shows it.
type Finished struct {
	backup  backup
	journal *journal
	done    plan.Done
}

// Finished returns the finished repairs of a log directory. A backup that cannot be read is a failure.
func (known *Backups) Finished(logDir string) (list []*Finished, failures []logdir.PathError) {
	for _, b := range known.finishedAround(logDir) {
		repair, err := b.readFinished(filepath.Clean(logDir))
		if err != nil {
			failures = append(failures, logdir.PathError{Path: string(b), Err: fmt.Errorf("this backup may show a loss, and was not read: %w", err)})
		} else if repair != nil && repair.done.Plan != nil {
			list = append(list, repair)
		}
	}
	return list, failures
}

// readFinished returns nil if the backup says nothing about that log directory.
func (b backup) readFinished(logDir string) (*Finished, error) {
	j, err := readJournal(b)
	if err != nil || j.Partition || b.logDir() != logDir {
		return nil, err
	}
	record, err := os.ReadFile(b.file(reportName))
	if errors.Is(err, os.ErrNotExist) && len(j.Removed) == 0 {
		return nil, nil
	}
	repair := &Finished{backup: b, journal: j}
	if err == nil {
		err = json.Unmarshal(record, &repair.done)
	}
	return repair, err
}
