package earlier

import (
	"bytes"
	"iter"

	"kafsck/cli/folder"
	"kafsck/incident/knownfile"
	"kafsck/incident/model"
	"kafsck/report"
	"kafsck/report/page"
	"kafsck/verdict"
)

// lossLog takes the losses of each evidence of an incident in turn.
type lossLog struct {
	gone    *verdict.Permanent
	version string
	// lines has the losses of the current evidence, as kafsck loss --json writes them.
	lines *bytes.Buffer
	json  *report.JSON
	// all has the lines of each evidence that is finished.
	all []byte
}

func (l *lossLog) add(p *model.Partition) {
	if l.json == nil {
		l.lines = new(bytes.Buffer)
		l.json = report.NewJSON(l.lines, "loss", l.version)
	}
	l.json.Ruling(p)
	l.json.Losses(p)
	l.json.Undetermined(p)
	l.json.Known(p)
	l.gone.Add(p)
}

// finish ends the current evidence, and returns its lines. There are none if it has no partition.
func (l *lossLog) finish() []byte {
	if l.json == nil {
		return nil
	}
	l.json.Summary(new(page.Scope), 0, false)
	l.json = nil
	l.all = append(l.all, l.lines.Bytes()...)
	return l.lines.Bytes()
}

// NoteNewest passes on the partitions of the newest evidence, whose losses belong to the incident too.
func (e *Evidence) NoteNewest(partitions iter.Seq[*model.Partition]) iter.Seq[*model.Partition] {
	return func(yield func(*model.Partition) bool) {
		for p := range partitions {
			e.losses.add(p)
			if !yield(p) {
				return
			}
		}
		e.losses.finish()
		e.losses.all = append(e.losses.all, knownfile.ClosedLine(folder.MomentOf(e.Newest).TimeMs)...)
	}
}

// Losses returns the losses of all evidence, as kafsck loss --json writes them.
func (e *Evidence) Losses() []byte {
	if e.losses == nil {
		return nil
	}
	return e.losses.all
}
