package document

import (
	"cmp"
	"slices"
	"strings"

	"kafsck/incident"
	"kafsck/internal/narrate"
	"kafsck/internal/verdict"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/report/internal/diagnosis"
	"kafsck/report/internal/page"
)

// Document collects a report. Call Add for each partition, then Finish, then HTML or Markdown.
type Document struct {
	Triage  *diagnosis.Triage
	Version string

	view     view
	written  map[*incident.Cluster]span // when the missing records were written
	groups   [][]cell
	records  [][]cell
	unknowns map[string][]string // partitions by open question
}

// Record is a lost record with its key and value as text.
type Record struct {
	Offset, TimeMs int64
	Key, Value     string
}

// view is what the templates show.
type view struct {
	diagnosis.Digest
	Answers                                     []answer
	Timelines                                   []timeline
	Partitions                                  []*partition
	Topics, Affected, Groups, Records, Findings table
	Unknown, Brokers                            table
	Inputs                                      narrate.Lines
	DetailCommand                               string
}

// Add takes in a judged partition and keeps only what the report shows.
func (d *Document) Add(p *incident.Partition) {
	if d.written == nil {
		d.written, d.unknowns = map[*incident.Cluster]span{}, map[string][]string{}
	}
	d.Triage.Add(p)
	name := page.PartitionLabel(d.Triage.Paths, p)
	if class := (verdict.Question{OneBroker: d.Triage.OneBroker}).Of(p).Class; class > verdict.Warning {
		d.view.Partitions = append(d.view.Partitions, newPartition(name, class, p))
	}
	d.groups = append(d.groups, groupRows(name, p)...)
	for i := range p.Losses {
		l := &p.Losses[i]
		if !l.Counts() {
			continue
		}
		d.written[p.Cluster] = d.written[p.Cluster].with(l.FirstMs, l.LastMs)
		if l.GroupsUnknown != "" {
			d.unknown(name, "Whether more consumer groups had read the records: "+l.GroupsUnknown)
		}
		if verdict.CountOf(p.Topic, l).AtLeast {
			d.unknown(name, "The exact number of lost records")
		}
		if verdict.LossClass(p, l) == verdict.MaybeLost {
			d.unknown(name, "Whether all of the missing records had been committed")
		}
	}
}

// AddRecords shows lost records of the partition that was just added. err is why some are missing.
func (d *Document) AddRecords(p *incident.Partition, records []Record, err error) {
	name := page.PartitionLabel(d.Triage.Paths, p)
	for _, r := range records {
		d.records = append(d.records, texts(name, words.Span(r.Offset, r.Offset+1), words.Period(r.TimeMs, r.TimeMs), r.Key, r.Value))
	}
	if err != nil {
		d.unknown(name, "The contents of lost records: "+err.Error())
	}
}

func (d *Document) unknown(partition, question string) {
	if list := d.unknowns[question]; len(list) == 0 || list[len(list)-1] != partition {
		d.unknowns[question] = append(list, partition)
	}
}

// Finish completes the report. bits are the exit bits of the verdict.
func (d *Document) Finish(inc *incident.Incident, bits int) {
	v := &d.view
	v.Digest = diagnosis.DigestOf(d.Triage, bits)
	v.DetailCommand = d.Triage.Paths.Again("", "--partition", "NAME")
	slices.SortStableFunc(v.Partitions, func(a, b *partition) int {
		return cmp.Or(cmp.Compare(b.Class, a.Class), verdict.Compare(b.gone, a.gone))
	})
	for _, h := range inc.Histories(incident.HistoryOptions{}) {
		if t, ok := newTimeline(h, d.written[h.Cluster], v.Verdict.Events()); ok {
			v.Timelines = append(v.Timelines, t)
		}
	}
	v.Answers = d.answers()
	d.fillTables(inc)
	manifest := "None given, so the inputs were not compared with checksums"
	if m := d.Triage.Scope.Manifest; m != nil {
		manifest = page.Citation(m)
	}
	v.Inputs = narrate.Lines{
		{Label: "Paths", Text: visible.Command(inc.Case.Inputs...)},
		{Label: "Manifest", Text: manifest},
		{Label: "Same verdict", Text: d.Triage.Paths.Again("")},
		{Label: "Version", Text: "kafsck " + d.Version},
	}
}

// Headline returns the verdict for a terminal, without a final newline.
func (d *Document) Headline() string {
	h := d.view.Headlines[0]
	return strings.Join(page.Headline(h.Word, h.Text), "\n")
}
