package document

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"kafsck/format/bundle"
	"kafsck/incident"
	"kafsck/incident/history"
	"kafsck/incident/model"
	"kafsck/incident/txns"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/report/diagnosis"
	"kafsck/report/page"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// Document collects a report. Call Begin, then Add for each partition, then Finish, then HTML or Markdown.
type Document struct {
	Triage  *diagnosis.Triage
	Version string
	// Topics and Partitions are the filters of the command line.
	Topics, Partitions []string
	// Acks says that the producers' acknowledgements were given.
	Acks bool
	// Trace holds the effects of the loss on transactions. It may be nil.
	Trace *txns.Trace
	// Recovery, if set, makes the report a postmortem. The partitions are then those of the first evidence.
	Recovery *Recovery
	// SinceMs is the end of the last closed incident, or 0. The report leaves out what happened before.
	SinceMs int64
	// Onset is when the incident began, if the report is on its folder.
	Onset model.Onset

	histories []*history.History
	elections *verdict.Elections
	others    otherElections
	topics    verdict.TopicStates
	crashed   map[model.Process]bool
	later     verdict.Case // see AddLater

	view       view
	prevention prevention
	// truncatedBytes is about how much kafsck prestart would have had to keep of the logs that it kept only in part.
	truncatedBytes int64
	groups         [][]cell
	records        [][]cell
	unknowns       map[string][]string // partitions by open question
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
	Notices                                     []notice
	Restored, Unknown, Brokers                  table
	Inputs                                      narrate.Lines
	DetailCommand                               string
	Selection                                   string // says that only some partitions were examined, or ""
	GroupsUnknown                               string // why groups may be missing from Groups, or ""
	Postmortem                                  bool
	Partial                                     []string // transactions that are too many for Answers
	Prevention                                  []string
}

const sameVerdict = "Same verdict"

// Begin reads the elections of the selected partitions.
func (d *Document) Begin(inc *incident.Incident) {
	d.prevention = prevention{}
	d.crashed = map[model.Process]bool{}
	d.unknowns = map[string][]string{}
	d.topics.OneBroker = d.Triage.OneBroker
	d.histories = inc.Histories(history.HistoryOptions{})
	d.elections = verdict.NewElections(d.histories)
}

// Add adds a judged partition and keeps only what the report shows.
func (d *Document) Add(p *model.Partition) {
	d.Triage.Add(p)
	d.elections.Add(p)
	d.topics.Add(p)
	d.prevention.add(p)
	d.truncatedBytes += verdict.TruncatedBytes(p)
	for _, c := range p.Crashes {
		for _, process := range c.Processes {
			d.crashed[process] = true
		}
	}
	name := page.PartitionLabel(d.Triage.Paths, p)
	if class := (verdict.Question{OneBroker: d.Triage.OneBroker}).Of(p).Class; class > verdict.Warning {
		d.view.Partitions = append(d.view.Partitions, newPartition(name, class, p))
	}
	groups := groupRows(name, p)
	d.groups = append(d.groups, groups...)
	for i := range p.Losses {
		l := &p.Losses[i]
		if !l.Counts() {
			continue
		}
		if l.GroupsUnknown != "" {
			d.view.GroupsUnknown = cmp.Or(d.view.GroupsUnknown, l.GroupsUnknown)
			d.unknown(name, words.If(len(groups) > 0, "Whether more", "Which")+" consumer groups had read the records: "+l.GroupsUnknown)
		}
		if verdict.CountOf(p.Topic, l).AtLeast || l.IsLowerBound() {
			d.unknown(name, "The exact number of lost records")
		}
		if verdict.LossClass(p, l) == verdict.MaybeLost {
			d.unknown(name, "Whether all of the missing records had been committed")
		}
	}
}

// AddRecords shows lost records of the partition that was just added. err explains why some are missing.
func (d *Document) AddRecords(p *model.Partition, records []Record, err error) {
	name := page.PartitionLabel(d.Triage.Paths, p)
	for _, r := range records {
		d.records = append(d.records, texts(name, words.Span(r.Offset, r.Offset+1), words.Period(r.TimeMs, r.TimeMs), r.Key, r.Value))
	}
	if _, missing := errors.AsType[*bundle.Missing](err); missing {
		d.unknown(name, "The contents of lost records, which the bundles lack. On the brokers that hold them, run kafsck collect --tails")
	} else if err != nil {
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
		return cmp.Or(cmp.Compare(b.Class, a.Class), verdict.Compare(b.gone, a.gone), verdict.Compare(b.atRisk, a.atRisk))
	})
	for _, h := range d.histories {
		if t, ok := newTimeline(h, v.Verdict, d.SinceMs); ok {
			v.Timelines = append(v.Timelines, t)
		}
	}
	d.others = otherElectionsOf(d.histories, max(d.SinceMs, int64(d.Onset)-1))
	d.addLimits(inc)
	if d.topics.Outage.Partitions > 0 { // the answer about unavailable topics replaces the less important NoLeader headline
		v.Headlines = append(v.Headlines[:1], slices.DeleteFunc(v.Headlines[1:], func(h narrate.Headline) bool { return h.Class == verdict.NoLeader })...)
	}
	v.Answers, v.Notices, v.Restored = d.answers(), d.notices(), d.restoredTable()
	v.Prevention = d.prevention.paragraphs(d.truncatedBytes)
	if len(v.Prevention) == 0 && v.Verdict.Missing().Partitions > 0 {
		v.Prevention = []string{"The evidence shows no setting that would have prevented it."}
	}
	d.fillTables(inc)
	manifest := "None given, so the inputs were not compared with checksums"
	if m := d.Triage.Scope.Manifest; m != nil {
		manifest = page.Citation(m)
	}
	v.Inputs = narrate.Lines{
		{Label: "Paths", Text: visible.Command(inc.Case.Inputs...)},
		{Label: "Manifest", Text: manifest},
		{Label: sameVerdict, Text: d.Triage.Paths.Again("")},
		{Label: "Version", Text: "kafsck " + d.Version},
	}
	if d.Recovery != nil {
		d.finishPostmortem()
	}
}

// addLimits states what the verdict does not cover: filtered partitions, skipped segments and
// elections whose effect the inputs do not show.
func (d *Document) addLimits(inc *incident.Incident) {
	v := &d.view
	var filters []string
	if len(d.Topics) > 0 {
		filters = append(filters, topicList(d.Topics))
	}
	if len(d.Partitions) > 0 {
		filters = append(filters, words.Named("partition", d.Partitions, page.ShownNames))
	}
	if len(filters) > 0 {
		v.Selection = "Only a selection was examined: " + strings.Join(filters, "; ") + ". This report says nothing about the rest."
		v.Limits = append(v.Limits, v.Selection)
	}
	if verdict.SkippedSegments(inc.Case) > 0 {
		v.Limits = append(v.Limits, d.Triage.Scope.Bundles)
	}
	if n := d.others.partitions; n > 0 {
		open := narrate.Headline{Class: verdict.Undetermined, Level: narrate.LevelWarning, Word: verdict.Undetermined.Word(),
			Text: "whether unclean elections lost records in " + words.Partitions(n)}
		v.Limits = append(v.Limits, sentence(open.Text))
		if v.Headlines[0].Class <= verdict.Warning {
			v.Headlines = slices.Insert(v.Headlines, 0, open)
		}
	}
}

// Headline returns the verdict for a terminal, without a final newline.
func (d *Document) Headline() string {
	h := d.view.Headlines[0]
	return strings.Join(page.Headline(h.Word, h.Text), "\n")
}
