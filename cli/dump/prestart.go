package dump

import (
	"fmt"
	"slices"

	"kafsck/logdir"
)

// PrestartLogs returns the selected segments that kafsck prestart has kept in the directories found so far.
func (in *Inputs) PrestartLogs(schemas *Schemas) (logs []LogFile) {
	for _, c := range in.open {
		in.reportDamagedPrestartFiles(c)
		for _, p := range slices.AppendSeq(slices.Collect(c.AllPartitions()), c.ComparedFormerReplicas()) {
			for _, end := range p.Prestart {
				if end.Collected != nil || !in.Input.Selects(p.Topic, p.Partition) {
					continue
				}
				for _, s := range end.Segments {
					t := &target{file: s.Log, kind: kindLog, path: s.Log.Path, baseOffset: s.BaseOffset, owner: ownerOfPartition(end)}
					logs = append(logs, in.logFile(t, c, schemas))
				}
			}
		}
	}
	return logs
}

// reportDamagedPrestartFiles keeps a search from saying that there is no match.
func (in *Inputs) reportDamagedPrestartFiles(c *logdir.Case) {
	for _, d := range c.LogDirs() {
		for _, f := range d.PrestartFiles {
			if f.Ends.Damaged && f.Bundle != nil {
				in.Failed(f.Path, logdir.ErrPrestartDamaged)
			}
		}
	}
}

// UnreadPrestartFiles names the log directories whose files of kafsck prestart were left out, because only some of
// their partitions were given.
func (in *Inputs) UnreadPrestartFiles() (notes []logdir.Note) {
	for _, c := range in.open {
		for _, d := range c.UnreadPrestartDirs() {
			text := fmt.Sprintf("the records that kafsck prestart has kept were not searched; for those, give %q as the PATH", d.HostPath)
			notes = append(notes, logdir.Note{Kind: logdir.NotePrestart, Paths: []string{d.Path}, Text: text})
		}
	}
	return notes
}
