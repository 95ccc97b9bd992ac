// This file finds the partitions that a broker's checkpoints list with records, but that have no directory.

package logdir

import (
	"fmt"
	"path"

	"kafsck/internal/lists"
)

// MissingDir is one without a directory.
type MissingDir struct {
	Name, Topic string
	Number      int32
}

// MissingDirs returns, by name, the partitions with a high watermark or a recovery point above 0 in d, and without a directory on any
// disk of its broker. Whether they should be there is for the metadata to say.
func MissingDirs(d *LogDir) (list []MissingDir) {
	seen := map[string]bool{}
	for _, disk := range d.Broker.Dirs {
		for _, p := range disk.Partitions {
			seen[p.Name()] = true
		}
	}
	for _, file := range []*CheckpointFile{d.HighWatermarks, d.RecoveryPoints} {
		if file == nil || file.Malformed != nil {
			continue
		}
		for _, e := range file.Entries {
			if name := fmt.Sprint(e.Topic, "-", e.Partition); e.Offset > 0 && !seen[name] {
				seen[name] = true
				list = append(list, MissingDir{Name: name, Topic: e.Topic, Number: e.Partition})
			}
		}
	}
	lists.SortBy(list, func(p MissingDir) string { return p.Name })
	return list
}

// EmptyPartition returns the directory that the broker's next start creates for a missing one. It is not among d.Partitions.
func (d *LogDir) EmptyPartition(m MissingDir) *Partition {
	return &Partition{LogDir: d, Topic: m.Topic, Partition: m.Number, Dir: path.Join(d.Path, m.Name), Root: path.Join(d.Root, m.Name), IsMissing: true}
}
