package cli

import (
	"fmt"
	"path/filepath"
	"slices"

	"kafsck/logdir"
	"kafsck/repair"
)

// maxRootDepth is how far below OUT a log directory of a repair is looked for: OUT/broker-1/disk2.
const maxRootDepth = 3

// repairNotes tells of logs that a repair ended below their high watermark, as long as its repair.json lies
// above them. The repair had to lower the line, so that nothing in the directory shows the loss any more.
func repairNotes(c *logdir.Case, in *inputOptions) (notes []logdir.Note) {
	read := map[string]*repair.Done{}
	for p := range c.AllPartitions() {
		if p.HostPath == "" || !in.selects(p.Topic, p.Partition) {
			continue
		}
		out := filepath.Dir(p.HostPath)
		for range maxRootDepth {
			out = filepath.Dir(out)
			d := read[out]
			if d == nil {
				d = &repair.Done{}
				if !readBeside(filepath.Join(out, "repair.json"), d) || d.Version != repair.DoneVersion {
					d.Plan = nil
				}
				read[out] = d
			}
			if gone := committedOf(d, out, p); gone != nil {
				notes = append(notes, logdir.Note{Kind: logdir.NoteRepaired, Paths: []string{p.Dir}, Text: fmt.Sprintf(
					"%s was repaired, and by repair.json it ends at %d where offsets up to %d were committed. Nothing in it shows that any more: ask kafsck loss about the original copies",
					p.Dir, gone.From, gone.To-1)})
				break
			}
		}
	}
	return notes
}

// committedOf is what a repair into out left committed above the end of a partition directory, nil nothing.
func committedOf(d *repair.Done, out string, p *logdir.Partition) *repair.PlanCommitted {
	if d.Plan == nil {
		return nil
	}
	for i := range d.Plan.Actions {
		a := &d.Plan.Actions[i]
		if a.Committed != nil && a.Root >= 0 && a.Root < len(d.Plan.Roots) &&
			filepath.Join(out, d.Plan.Roots[a.Root].Name, a.Dir) == p.HostPath && slices.Contains(d.Carried, a.ID) {
			return a.Committed
		}
	}
	return nil
}
