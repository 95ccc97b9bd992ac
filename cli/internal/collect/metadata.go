package collect

import (
	"strings"

	"kafsck/kraft"
	"kafsck/logdir"
)

// maxReplayedBytes bounds the memory of a replay. Larger metadata are left to the verdict.
const maxReplayedBytes = 192 << 20

// replaysCleanly checks a metadata log on its own node. Every node has a copy of the whole cluster's
// metadata, so a verdict that decoded them all would take time in proportion to brokers times partitions.
func replaysCleanly(p *logdir.Partition) bool {
	const snapshotWeight = 8 // a snapshot is all state, while a log is mostly NoOp records
	in, bytes := kraft.Input{CompareSnapshots: true}, p.LogBytes()
	for f := range p.AllFiles() {
		list, weight := &in.Logs, int64(1)
		if strings.HasSuffix(f.Name, ".checkpoint") {
			list, weight = &in.Snapshots, snapshotWeight
		} else if !strings.HasSuffix(f.Name, ".log") {
			continue
		}
		r, err := f.Open()
		if err != nil {
			return false
		}
		defer r.Close()
		*list = append(*list, kraft.File{Name: f.Name, R: r, Size: f.Size})
		bytes = max(bytes, weight*f.Size)
	}
	if bytes > maxReplayedBytes {
		return false
	}
	l, err := kraft.Read(in)
	return err == nil && len(l.Damaged)+len(l.SnapshotDifferences) == 0
}
