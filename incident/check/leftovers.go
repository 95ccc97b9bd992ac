package check

import (
	"strings"

	"kafsck/incident/finding"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// leftoverFiles reports the files in live partition directories that retention neither counts nor deletes.
func leftoverFiles(d *logdir.LogDir, s Subject, match Match) []finding.Finding {
	var foreign, queued []*logdir.File
	for _, p := range d.Partitions {
		if p.State != logdir.Live || !match.takes(p.Topic, p.Partition) {
			continue
		}
		for f := range p.AllFiles() {
			switch {
			case !f.Mode.IsRegular() || f.Size <= 0 || f.Renamed || strings.HasPrefix(f.Name, "."):
			case f.Suffix == logdir.Deleted:
				queued = append(queued, f)
			case f.Kind == logdir.KindOther && f.Suffix == logdir.NoSuffix:
				foreign = append(foreign, f)
			}
		}
	}
	return append(leftoverNote(finding.ForeignFiles, s, foreign, "Kafka ignores and never deletes"),
		leftoverNote(finding.DeletedFilesRemain, s, queued, "Kafka has marked as .deleted but not removed")...)
}

func leftoverNote(code finding.Code, s Subject, files []*logdir.File, what string) []finding.Finding {
	if len(files) == 0 {
		return nil
	}
	var size int64
	for _, f := range files {
		size += f.Size
	}
	return only(raiseForFiles(code, note, s, files, words.Quantity(len(files), "file")+" of "+inBytes(size)+" that "+what))
}
