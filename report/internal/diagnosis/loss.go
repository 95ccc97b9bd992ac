package diagnosis

import (
	"io"

	"kafsck/finding"
	"kafsck/incident"
	"kafsck/logdir"
	"kafsck/report/internal/page"
)

// Losses collects the losses of all partitions for kafsck loss. It prints the verdict without its findings, but with
// room for all evidence.
type Losses struct {
	Paths *page.Paths
	Scope *page.Scope

	triage Triage
}

func (t *Losses) verdict() *Triage {
	t.triage.Paths, t.triage.Scope, t.triage.verdict.LossOnly = t.Paths, t.Scope, true
	return &t.triage
}

// Unserved adds the findings about records that are on a disk but out of service.
func (t *Losses) Unserved(list []finding.Finding) { t.verdict().Findings(list) }

// Notes adds the notes about the evidence, such as those on server logs.
func (t *Losses) Notes(notes []logdir.Note) { t.verdict().Notes(page.EvidenceNotes(notes)) }

// Add adds one partition. Only the text to print is kept.
func (t *Losses) Add(x *incident.Partition) { t.verdict().Add(x) }

// Print writes the losses and the steps.
func (t *Losses) Print(w io.Writer) error {
	v := t.verdict()
	v.verdict.Unread = max(v.verdict.Unread, t.Scope.Errors)
	return page.Write(w, append(page.MixedHeadline(t.Paths), v.sheet(page.LongestText, 0).lines()...))
}
