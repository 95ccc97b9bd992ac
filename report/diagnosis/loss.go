package diagnosis

import (
	"io"
	"slices"

	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/records/query"
	"kafsck/report/page"
	"kafsck/verdict"
)

// Losses collects the losses of all partitions for kafsck loss. It prints the verdict without its findings and steps, but
// with room for the evidence.
type Losses struct {
	Paths *page.Paths
	Scope *page.Scope
	Width int  // of the chart of epochs, in columns
	ASCII bool // draw the chart without line-drawing characters

	printer Triage
	chart   soleChart
	acked   ackRuns
}

func (t *Losses) verdict() *Triage {
	t.printer.Paths, t.printer.Scope, t.printer.lossOnly = t.Paths, t.Scope, true
	return &t.printer
}

// Unserved adds the findings about records that are on a disk but out of service.
func (t *Losses) Unserved(list []finding.Finding) { t.verdict().Findings(list) }

// Notes adds the notes about the evidence, such as those on server logs.
func (t *Losses) Notes(notes []logdir.Note) { t.verdict().Notes(page.EvidenceNotes(notes)) }

// Add adds one partition. Only the text to print is kept.
func (t *Losses) Add(x *model.Partition) {
	before := len(t.printer.items)
	t.verdict().Add(x)
	isMerelyStopped := func(it item) bool { return it.class == verdict.NoLeader && it.totals.Partitions == 0 }
	t.chart.add(x, len(lists.Without(t.printer.items[before:], isMerelyStopped)) > 0, t.Width, t.ASCII)
	t.acked.add(page.PartitionLabel(t.Paths, x), x)
}

// Print writes the losses.
func (t *Losses) Print(w io.Writer) error {
	s := t.verdict().sheet(page.LongestText, 0)
	t.chart.placeIn(s)
	if t.printer.verdict.Gone.Keys.Any() && t.Paths.Again != nil {
		command := t.Paths.Again("export", "--lost", "--quiet", "--where", query.KeyEffect+" != nil", "--format", "csv")
		s.bottom = slices.Insert(s.bottom, 0, "To see those keys: "+command)
	}
	return page.Write(w, slices.Concat(page.MixedHeadline(t.Paths), t.acked.lines(t.Paths, t.printer.verdict.Acked), s.lines()))
}
