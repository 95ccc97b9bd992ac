package apply

import (
	"encoding/json"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/format/checkpoint"
	"kafsck/logdir"
	"kafsck/repair/plan"
)

// MovedLogs returns the logs that finished repairs have moved out of a log directory. A backup that cannot be read is an error.
func (known *Backups) MovedLogs(logDir string) (logs []logdir.MovedLog, failures []logdir.PathError) {
	for _, b := range known.finishedAround(logDir) {
		more, err := b.movedLogs(filepath.Clean(logDir))
		if err != nil {
			failures = append(failures, logdir.PathError{Path: string(b.backup), Err: fmt.Errorf("this backup may have a moved log, and was not read: %w", err)})
		}
		logs = append(logs, more...)
	}
	return logs, failures
}

func (b finishedBackup) movedLogs(logDir string) (logs []logdir.MovedLog, err error) {
	j, err := b.journal()
	if err != nil || len(j.Removed) == 0 || j.Partition || b.logDir() != logDir {
		return nil, nil // LoweredWatermarks reports that error, also to a caller that takes no moved logs
	}
	var done struct {
		Plan struct{ Actions []plan.Action }
	}
	record, err := os.ReadFile(b.file(reportName))
	if err == nil {
		err = json.Unmarshal(record, &done)
	}
	for _, a := range done.Plan.Actions {
		if isRefetch(&a) && a.Dir != logdir.MetadataDir && slices.Contains(j.Removed, a.Dir) {
			logs = append(logs, j.movedLog(a.Dir))
		}
	}
	return logs, err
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
