package check

import (
	"iter"
	"slices"

	"kafsck/incident/finding"
	"kafsck/logdir"
)

// inPlaceOfCheckpoints reports the directories and dangling links that keep Kafka from reading or replacing a checkpoint.
func inPlaceOfCheckpoints(d *logdir.LogDir, s Subject, match Match) (out []finding.Finding) {
	add := func(s Subject, files iter.Seq[*logdir.File]) {
		for f := range files {
			if !f.IsInPlaceOfCheckpoint() {
				continue
			}
			what := "a directory"
			if f.Link {
				what = "a link to nothing"
			}
			out = append(out, raise(finding.CheckpointNotAFile, damage, s.At(f.Path), f.Name+" is "+what+", so the start fails"))
		}
	}
	add(s, d.AllFiles())
	for _, p := range d.Partitions {
		if match.takes(p.Topic, p.Partition) && p.EpochsFile.IsInPlaceOfCheckpoint() {
			add(Subject{Broker: s.Broker, Partition: p.Name()}, slices.Values([]*logdir.File{p.EpochsFile}))
		}
	}
	return out
}
