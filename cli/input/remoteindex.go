package input

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"kafsck/format/checkpoint"
	"kafsck/format/internaltopic"
	"kafsck/incident/check"
	"kafsck/internal/lists"
	"kafsck/segment"
)

// parseEpochIndex reads the leader epoch index of a remote segment. It has the format of leader-epoch-checkpoint, and
// all entries from the log start up to the segment's end (RemoteLogManager.copyLogSegment). Only the segment itself shows
// that end, so it is read if it lies beside the index.
func parseEpochIndex(data []byte, file string) ([]check.RemoteSegment, error) {
	index := checkpoint.ParseEpochs(data)
	if index.Malformed != nil {
		return nil, fmt.Errorf("it is neither a JSON list nor a leader epoch index (%s)", index.Malformed)
	}
	if len(index.Entries) == 0 {
		return nil, errors.New("this leader epoch index has no entries")
	}
	last := lists.Last(index.Entries)
	stem := strings.TrimSuffix(file, filepath.Ext(file))
	end, err := endOfEpoch(stem+".log", last.Epoch)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	r := check.RemoteSegment{ID: filepath.Base(stem), From: index.Entries[0].StartOffset, To: max(end, last.StartOffset+1), Source: file}
	for _, e := range index.Entries {
		r.Epochs = append(r.Epochs, internaltopic.EpochStart{Epoch: e.Epoch, Start: e.StartOffset})
	}
	return []check.RemoteSegment{r}, nil
}

// endOfEpoch returns the offset after the last intact batch of an epoch in a segment, or 0.
func endOfEpoch(path string, epoch int32) (end int64, err error) {
	f, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return 0, err
	}
	for frame, err := range segment.Walk(f, info.Size(), segment.ScanOptions{}) {
		if err != nil {
			return 0, err
		}
		if frame.Kind == segment.Batch && frame.Damage == nil && frame.Batch.PartitionLeaderEpoch == epoch {
			end = frame.Batch.NextOffset()
		}
	}
	return end, nil
}

// isOtherRemoteObject reports whether a file is one of those that Kafka uploads beside a leader epoch index.
func isOtherRemoteObject(name string) bool {
	switch filepath.Ext(name) {
	case ".log", ".index", ".timeindex", ".txnindex", ".snapshot":
		return true
	}
	return false
}
