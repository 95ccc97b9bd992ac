package apply

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"time"

	"kafsck/format/bundle"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/repair/plan"
)

// LoweredWatermarks returns the logs from which finished repairs have removed the proof that they had been longer, although
// no other replica was seen to have those records. Only the backups still show that loss. File is the path of the backup.
func (known *Backups) LoweredWatermarks(logDir string) (ends []*bundle.LogEnd, failures []logdir.PathError) {
	for _, b := range known.finishedAround(logDir) {
		more, err := b.loweredWatermarks(filepath.Clean(logDir))
		if err != nil {
			failures = append(failures, logdir.PathError{Path: string(b.backup), Err: fmt.Errorf("this backup may show a loss, and was not read: %w", err)})
		}
		ends = append(ends, more...)
	}
	return ends, failures
}

func (b finishedBackup) loweredWatermarks(logDir string) (ends []*bundle.LogEnd, err error) {
	j, err := b.journal()
	if err != nil || j.Partition || b.logDir() != logDir {
		return nil, err
	}
	var done plan.Done
	record, err := os.ReadFile(b.file(reportName))
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err == nil {
		err = json.Unmarshal(record, &done)
	}
	if err != nil || done.Plan == nil {
		return nil, err
	}
	for a := range lists.Pointers(done.Plan.Actions) {
		isHere := 0 <= a.Root && a.Root < len(done.Plan.Roots) && done.Plan.Roots[a.Root].Name == j.Name
		if !isHere || !slices.Contains(done.Carried, a.ID) {
			continue
		}
		if end := endAfter(done.Plan, a); end != nil {
			end.File = string(b.backup)
			end.CheckpointUs = proofTime(j, a).UnixMicro()
			ends = append(ends, end)
		}
	}
	return ends, nil
}

// proofTime returns when the broker wrote the high watermarks that an action has lowered, or else the newest file that it
// has replaced in the partition's directory.
func proofTime(j *journal, a *plan.Action) (newest time.Time) {
	for _, m := range lists.Filter(j.Moves, func(m move) bool { return m.Old }) {
		switch {
		case a.Committed != nil && m.File == plan.HighWatermarks:
			return m.OldModTime
		case path.Dir(m.File) == a.Dir && m.OldModTime.After(newest):
			newest = m.OldModTime
		}
	}
	return newest
}

// endAfter describes the log that an action has left short, or returns nil.
func endAfter(p *plan.Plan, a *plan.Action) *bundle.LogEnd {
	promise, _ := lists.Find(p.Promises, func(x plan.Promise) bool { return x.Root == a.Root && x.Dir == a.Dir })
	end := &bundle.LogEnd{Partition: a.Partition, Last: bundle.LastBatch{Epoch: -1}, Repaired: true}
	removed, isAtEnd := lists.Find(a.Effects, func(e plan.Effect) bool { return e.Kind == plan.ProofRemoved && e.From == promise.LogEndOffset })
	switch c := a.Committed; {
	case c != nil && len(c.HeldBy)+len(c.Uncompared)+len(c.Others) == 0:
		end.Last.End, end.HighWatermark = c.From, &c.To
	case isAtEnd:
		end.Last.End, end.HighWatermark = removed.From, &removed.To
		end.Unproved = true
	default:
		return nil
	}
	for _, entry := range promise.Epochs {
		end.LatestEpoch = new(int32(entry[0]))
		if entry[1] < end.Last.End {
			end.Last.Epoch = *end.LatestEpoch
		}
	}
	return end
}
