package batches

import (
	"context"
	"fmt"
	"math"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/tui/state"
	"kafsck/tui/ui"
	"kafsck/verdict/absence"
	"kafsck/verdict/narrate"
)

// answer says why a log has no record at an offset. It is empty if there is one.
type answer struct{ reason, evidence string }

// ExplainOffset says why consumers get no record at an offset from the log of a directory. It says nothing if they get
// one, or if the log consists of files that were set aside.
func ExplainOffset(w *state.Session, dir *logdir.Partition, logState replica.State, offset int64, ctl ui.Control) {
	index := w.IndexOfDir(dir)
	if index < 0 {
		return
	}
	ref := w.Refs[index]
	inc := w.Source.Incident
	analysed := w.Cached(index)
	ctl.Run(ui.Then(func(ctx context.Context) (answer, error) {
		ui.InBackground(ctx)
		subject := &absence.Subject{Partition: analysed, Compared: true}
		if analysed == nil {
			subject = absence.Judge(ctx, inc, ref)
		}
		if subject == nil {
			return answer{}, nil
		}
		own, found := lists.Find(subject.Directories(), func(c *model.Copy) bool { return c.Dir == dir.Dir && c.State == logState })
		if !found {
			return answer{}, nil
		}
		return answerFor(ctx, subject.Copy(own), offset), nil
	}, func(a answer) ui.Task {
		if a.reason != "" {
			ctl.Explain(fmt.Sprintf("offset %d: %s", offset, a.reason), a.evidence)
		}
		return nil
	}))
}

// answerFor ignores a failed read, because the screen reports that itself.
func answerFor(ctx context.Context, c *absence.Copy, offset int64) (a answer) {
	c.Decodes = true
	for absent, err := range c.Between(ctx, offset, min(offset, math.MaxInt64-1)+1) {
		if err == nil {
			a.reason, a.evidence = narrate.Absence(c, absent.Cause)
		}
	}
	return a
}
