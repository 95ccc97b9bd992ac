package historytest

import (
	"encoding/binary"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// shownDeletions returns the log starts of a log directory that hide records, and that another file among some inputs shows.
// That is a first epoch entry inside its epoch, or the same line on another disk.
func shownDeletions(logDir, inputs string) map[string]int64 {
	shown := map[string]int64{}
	for name, start := range logStartsOf(logDir) {
		leaderEpoch, listed := firstEpochEntry(filepath.Join(logDir, name))
		before, hidesRecord := epochOf(filepath.Join(logDir, name), start-1)
		if listed == start && hidesRecord && (before == leaderEpoch || isListedElsewhere(logDir, inputs, name, start)) {
			shown[name] = start
		}
	}
	return shown
}

func isListedElsewhere(logDir, inputs, partition string, start int64) (isListed bool) {
	_ = filepath.WalkDir(inputs, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Name() == logStartsFile && filepath.Dir(path) != logDir {
			isListed = isListed || logStartsOf(filepath.Dir(path))[partition] == start
		}
		return nil
	})
	return isListed
}

// logStartsOf returns the lines of a log directory's log starts, by the names of the partitions.
func logStartsOf(logDir string) map[string]int64 {
	starts := map[string]int64{}
	for _, line := range entriesOf(filepath.Join(logDir, logStartsFile)) {
		var topic string
		var number, offset int64
		if _, err := fmt.Sscan(line, &topic, &number, &offset); err == nil {
			starts[fmt.Sprint(topic, "-", number)] = offset
		}
	}
	return starts
}

// firstEpochEntry returns the first line of a partition's leader-epoch-checkpoint. The offset is -1 if there is none.
func firstEpochEntry(dir string) (leaderEpoch int32, offset int64) {
	if lines := entriesOf(filepath.Join(dir, "leader-epoch-checkpoint")); len(lines) > 0 {
		if _, err := fmt.Sscan(lines[0], &leaderEpoch, &offset); err == nil {
			return leaderEpoch, offset
		}
	}
	return 0, -1
}

// epochOf returns the leader epoch of the batch that has an offset.
func epochOf(dir string, offset int64) (leaderEpoch int32, found bool) {
	const lastDeltaAt, headerBytes = 23, 27
	segments, _ := filepath.Glob(filepath.Join(dir, "*.log"))
	for _, segment := range segments {
		rest, _ := os.ReadFile(segment)
		for len(rest) >= headerBytes {
			base := int64(binary.BigEndian.Uint64(rest))
			if base <= offset && offset <= base+int64(binary.BigEndian.Uint32(rest[lastDeltaAt:])) {
				return int32(binary.BigEndian.Uint32(rest[epochAt:])), true
			}
			rest = rest[min(len(rest), epochAt+int(binary.BigEndian.Uint32(rest[lengthAt:]))):]
		}
	}
	return 0, false
}
