package apply

import (
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/format/checkpoint"
	"kafsck/logdir"
)

// MovedLogs returns the logs that a repair has moved out of its log directory.
func (f *Finished) MovedLogs() (logs []logdir.MovedLog) {
	for _, a := range f.done.Plan.Actions {
		if isRefetch(&a) && a.Dir != logdir.MetadataDir && slices.Contains(f.journal.Removed, a.Dir) {
			logs = append(logs, f.journal.movedLog(a.Dir))
		}
	}
	return logs
}

func (j *journal) movedLog(dir string) logdir.MovedLog {
	m := logdir.MovedLog{Partition: dir, Folder: j.dir.path(oldFolder, dir), Segments: map[int64]string{}}
	if j.dir.flat() {
		m.Folder = j.dir.path(oldFolder, dir+"/") + "*"
	}
	if j.Aside != "" {
		m.Folder = filepath.Join(j.Aside, dir)
		m.IsAside = true
	}
	for _, file := range j.Moves {
		if parent(file.File) != dir || !file.Old {
			continue
		}
		at := j.dir.path(oldFolder, file.File)
		if aside := j.asideFile(file.File); aside != "" {
			at = aside
		}
		if base, err := baseOf(file.File); err == nil && strings.HasSuffix(file.File, ".log") {
			m.Segments[base] = at
		}
		if path.Base(file.File) == "partition.metadata" {
			content, _ := os.ReadFile(at) // without an id, the name decides
			m.TopicID = topicIDIn(content)
		}
	}
	return m
}

func topicIDIn(partitionMetadata []byte) string {
	if file := checkpoint.ParsePartitionMetadata(partitionMetadata); file.Malformed == nil {
		return file.TopicID.String()
	}
	return ""
}
