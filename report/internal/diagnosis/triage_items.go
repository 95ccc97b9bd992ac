package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"kafsck/check"
	"kafsck/diff"
	"kafsck/finding"
	"kafsck/incident"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/logdir"
	"kafsck/report/internal/page"
)

// detailVerbs are the verbs that show a class in detail.
var detailVerbs = map[verdict.Class]string{
	verdict.Lost: "loss", verdict.MaybeLost: "loss", verdict.AtRisk: "loss", verdict.Repairable: "loss",
	verdict.LosesAnyway: "loss", verdict.NoLeader: "loss", verdict.Undetermined: "loss",
	verdict.Differs: "diff", verdict.Damaged: "check", verdict.Warning: "check",
}

// item is one statement of the verdict. It holds only text, so that its partition can be freed.
type item struct {
	class  verdict.Class // OK for a note
	group  string        // items of one class and group are summed up together
	prose  string
	topic  string
	where  string   // what a finding is about: "t-0 on broker 1"
	short  string   // replaces prose below the headline of a group
	gist   string   // the main fact of body, for a layout without it
	body   []string // the lines of detail
	breaks []int    // the lengths to which body may be shortened; nil allows any
	next   string
	totals verdict.Totals
}

func (it *item) word() string {
	if it.class == verdict.OK {
		return "note"
	}
	return it.class.Word()
}

func (it *item) head() []string { return page.Headline(it.word(), it.prose) }

// Triage gathers the verdict over all partitions.
type Triage struct {
	Paths *page.Paths
	Scope *page.Scope
	// OneBroker is set if the inputs are a single broker's disk. Leaders on other brokers are then expected.
	OneBroker bool

	verdict    verdict.Case
	items      []item
	plan       verdict.PlanHint
	leaderless int // without a leader, and no candidate would lose anything
	unjudged   int // without a leader, and some replicas are not among the inputs
	elsewhere  int // partitions led by brokers that are not among the inputs
	unclean    int // those of elsewhere that had an unclean election
	removed    int // of topics that were deleted
	retried    int64
	// unavoidable is what the best elections lose where every candidate loses something.
	unavoidable verdict.Totals
	notes       map[finding.Code]*noteCount
	noteOrder   []finding.Code
}

// noteCount counts the harmless notes of one code.
type noteCount struct {
	n       int
	example string // the summary of the first
}

// Notes adds the notes about the inputs.
func (t *Triage) Notes(notes []logdir.Note) {
	for _, n := range notes {
		t.items = append(t.items, item{group: "input " + n.Kind.String(), prose: visible.Escape(n.Text)})
	}
}

// Errors adds the paths that could not be read.
func (t *Triage) Errors(list []logdir.PathError) {
	t.verdict.Unread += len(list)
	t.unread(list)
}

func (t *Triage) unread(list []logdir.PathError) {
	for _, e := range list {
		t.items = append(t.items, item{class: verdict.NotRead, prose: visible.Escape(e.Path) + ": " + visible.Escape(e.Err.Error())})
	}
}

// Add adds one partition. Only its text is kept.
func (t *Triage) Add(x *incident.Partition) {
	t.verdict.OneBroker = t.OneBroker
	v := t.verdict.Add(x)
	first := len(t.items)
	t.unread(x.Errors)
	if x.Ruling.Removed {
		t.removed++
	}
	t.losses(x)
	t.differences(x)
	t.leadership(x, v.Leader)
	for i := range x.Findings {
		t.plan.Add(&x.Findings[i])
		if f := &x.Findings[i]; !verdict.Repeats(x, f) && !verdict.RepeatsKnown(x, f) {
			t.finding(page.PartitionLabel(t.Paths, x), f.Summary, f)
		}
	}
	t.retried += x.Retried
	for i := first; i < len(t.items); i++ {
		t.items[i].topic = x.Topic
	}
}

func (t *Triage) losses(x *incident.Partition) {
	parts := verdict.Parts(x)
	if prose := narrate.UncommittedProse(page.PartitionLabel(t.Paths, x), x); prose != "" && len(parts) == 0 {
		t.items = append(t.items, item{group: "uncommitted", prose: prose})
	}
	for _, part := range parts {
		it := item{class: part.Class, prose: page.PartHeadline(t.Paths, x, part), totals: part.Totals, body: page.ApartRow(part.Totals)}
		all := narrate.RangesOf(part.Losses, narrate.LossGrades...)
		it.short = page.PartitionLabel(t.Paths, x) + ": " + part.Totals.Lost().Phrase("") + ", " + all.Where() + ", " + narrate.HeldBy(part.Losses)
		switch {
		case page.ShowsDetail(t.Paths):
			for i := range part.Losses {
				l := &part.Losses[i]
				if len(part.Losses) > 1 {
					it.body = append(it.body, page.LabelRow(page.BodyIndent, "range", narrate.LossLine(x.Topic, l))...)
				}
				it.body = append(it.body, page.Narration(page.BodyIndent, narrate.LossProof(l, false))...)
			}
		case len(part.Losses) == 1:
			it.body = append(it.body, page.Narration(page.BodyIndent, narrate.LossProof(&part.Losses[0], true))...)
		default:
			rows := page.Table{Header: []string{"", ">", "", "", ""}, Wrap: true}
			for i := range part.Losses {
				rows.Add(narrate.LossCells(x.Topic, &part.Losses[i])...)
			}
			it.body = append(it.body, rows.Lines(page.BodyPad)...)
		}
		it.body = append(it.body, page.LabelRow(page.BodyIndent, "leader", narrate.RulingProse(x))...)
		t.items = append(t.items, it)
	}
}

// differences reports the differences between replicas that no loss already reports.
func (t *Triage) differences(x *incident.Partition) {
	var body, short, details []string
	for _, d := range verdict.Differences(x) {
		said := string(d.Kind) + " at " + words.Offsets(d.From, d.To)
		if d.Kind == diff.RecordLoss {
			said = missingKeys(d) + " missing on " + narrate.Brokers(brokersLacking(x, d))
		}
		if len(short) < 3 && !slices.Contains(short, said) {
			short = append(short, said)
		} else if len(short) == 3 && !slices.Contains(short, said) {
			short = append(short, "…")
		}
		detail := words.Offsets(d.From, d.To) + ": " + meaning(d)
		body, details = append(body, page.LabelRow(page.BodyIndent, string(d.Kind), detail)...), append(details, detail)
	}
	if len(body) == 0 {
		return
	}
	it := item{class: verdict.Differs, prose: "the replicas of " + page.PartitionLabel(t.Paths, x) + " differ", body: body}
	it.gist = strings.Join(words.First(details, 2), "; ")
	it.short = page.PartitionLabel(t.Paths, x) + ": " + strings.Join(short, ", ")
	it.body = append(it.body, page.LabelRow(page.BodyIndent, "leader", narrate.RulingProse(x))...)
	t.items = append(t.items, it)
}

// brokersLacking returns the brokers that lack the same records as one side of a divergence.
func brokersLacking(x *incident.Partition, d *incident.Divergence) (brokers []incident.BrokerRef) {
	for _, o := range x.Divergences {
		if o.Kind == d.Kind && o.From == d.From && o.Bad >= 0 {
			brokers = verdict.Union(brokers, [2]*incident.Copy{o.A, o.B}[o.Bad].Broker)
		}
	}
	return brokers
}

// leadership reports a partition without a leader, or one that cannot be judged.
func (t *Triage) leadership(x *incident.Partition, class verdict.Class) {
	name := page.PartitionLabel(t.Paths, x)
	undetermined := func(why string) {
		t.items = append(t.items, item{class: verdict.Undetermined, prose: "whether " + name + " has lost records: " + why, short: name + ": " + why})
	}
	switch {
	case class == verdict.Undetermined:
		undetermined(visible.Escape(verdict.WhyUndetermined(x)))
		return
	case class != verdict.OK:
		it := item{class: class, next: t.Paths.Again("predict", "leader"), short: name + ": nothing is lost if the right replica leads"}
		it.prose, it.body = candidateRows(t.Paths, x, page.BodyIndent)
		if class == verdict.LosesAnyway {
			best := leastLoss(x)
			it.short = name + ": at best " + narrate.CandidateLoses(x.Topic, best.Losses) + " (broker " + visible.Escape(best.Leader.Name) + " leads)"
			lost := verdict.Total(x.Topic, best.Losses)
			it.gist = "the best choice loses " + lost.Phrase()
			t.unavoidable.Add(lost)
		}
		t.items = append(t.items, it)
	case !x.Ruling.Judged:
		t.elsewhere++
		if verdict.HadUncleanElection(x) {
			t.unclean++
		}
	case len(x.Candidates) == 0 || len(x.Losses) > 0 || x.PendingCrash() != nil:
	case len(verdict.AbsentBrokers(x)) > 0:
		t.unjudged++
	default:
		t.leaderless++
	}
	if len(x.Undetermined) > 0 {
		undetermined(narrate.UndeterminedProse(x.Undetermined[0]))
	}
}

// leastLoss returns the candidate that loses least: the fewest committed records, then the fewest of all.
func leastLoss(x *incident.Partition) incident.Candidate {
	return slices.MinFunc(x.Candidates, func(a, b incident.Candidate) int {
		p, q := verdict.Total(x.Topic, a.Losses), verdict.Total(x.Topic, b.Losses)
		return cmp.Or(cmp.Compare(p.Committed.All(), q.Committed.All()), verdict.Compare(p, q))
	})
}

// candidateRows says what would be lost under each possible leader.
func candidateRows(p *page.Paths, x *incident.Partition, indent int) (prose string, body []string) {
	if len(x.Ruling.Eligible) > 0 {
		prose = page.PartitionLabel(p, x) + " has no leader"
	} else {
		prose = page.PartitionLabel(p, x) + " has no known leader"
	}
	switch absent := verdict.EligibleElsewhere(x); {
	case verdict.AllLose(x) && len(absent) > 0:
		prose += "; each replica among these inputs would lose records, and " + page.BrokerIDs(absent) + ", which can be elected cleanly, is not among them"
	case verdict.AllLose(x):
		prose += ", and every replica would lose records as leader"
	default:
		prose += "; nothing is lost yet, but a wrong election would lose records"
	}
	body = append(body, page.LabelRow(indent, "why", visible.Escape(x.Ruling.Why))...)
	safe := []incident.BrokerRef{}
	eligible := 0
	for i := range x.Candidates {
		c := &x.Candidates[i]
		role := ""
		if len(x.Ruling.Eligible) > 0 {
			role = " (needs an unclean election)"
			if c.Eligible {
				role = " (eligible)"
				eligible++
			}
			if c.Eligible && x.Ruling.MayLead != nil && !slices.Contains(x.Ruling.MayLead, c.Leader.ID) {
				role = " (crashed, so it leaves the ELR when it starts)"
			}
		}
		s := narrate.RangesOf(c.Losses, narrate.LossGrades...)
		loss := "nothing is lost"
		if s.Losses > 0 {
			loss = narrate.CandidateLoses(x.Topic, c.Losses) + ": " + s.Where()
		} else if slices.Contains(x.Ruling.MayLead, c.Leader.ID) || len(x.Ruling.Eligible)+len(x.Ruling.MayLead) == 0 {
			safe = append(safe, c.Leader)
		}
		body = append(body, page.LabelRow(indent, "if "+visible.Escape(c.Leader.Name)+" leads", loss+role)...)
	}
	switch {
	case len(x.Ruling.Eligible) == 0 && len(x.Ruling.MayLead) == 0:
		body = append(body, page.LabelRow(indent, "decide", "name the leader with --leader "+visible.Escape(x.Name)+"=ID, or add the newest cluster metadata")...)
	case eligible == 0 && len(x.Ruling.Eligible) > 0:
		body = append(body, page.LabelRow(indent, "do", fmt.Sprintf("no eligible replica (%s) is among these inputs: add its disk", page.BrokerIDs(x.Ruling.Eligible)))...)
	case len(safe) > 0 && x.PendingCrash() != nil:
		body = append(body, page.LabelRow(indent, "do", narrate.MayLead(x.PendingCrash())+". Do not elect another")...)
	case len(safe) > 0:
		body = append(body, page.LabelRow(indent, "do", "nothing is lost if "+words.Plural(len(safe), "", "one of ")+page.Brokers(safe)+" leads. Start it first, and do not elect another")...)
	default:
		body = append(body, page.LabelRow(indent, "do", "save all of these disks first: every replica that Kafka may elect would lose records")...)
	}
	return prose, body
}

// Findings adds the findings that belong to no partition.
func (t *Triage) Findings(list []finding.Finding) {
	t.verdict.AddFindings(list)
	for i := range list {
		t.plan.Add(&list[i])
		t.finding(visible.Escape(list[i].At.Partition), list[i].Summary, &list[i])
	}
}

// finding adds one finding. label names its partition, if it has one.
func (t *Triage) finding(label, summary string, f *finding.Finding) {
	if f.Severity == finding.Note {
		if c, _ := check.Lookup(f.Code); c.Normal {
			return
		}
		if f.Code == incident.HangingTransaction { // only a note, but it may block consumers
			t.items = append(t.items, item{group: string(f.Code), prose: label + " on broker " + visible.Escape(f.At.Broker) + ": " + visible.Escape(summary), next: t.Paths.Again("txns")})
			return
		}
		if t.notes == nil {
			t.notes = map[finding.Code]*noteCount{}
		}
		if t.notes[f.Code] == nil {
			t.notes[f.Code] = &noteCount{example: f.Summary}
			t.noteOrder = append(t.noteOrder, f.Code)
		}
		t.notes[f.Code].n += f.Count
		return
	}
	it := item{class: t.verdict.FindingClass(f), group: string(f.Code), where: findingPlace(label, f)}
	if f.Code == finding.TopicsSetAside {
		it.next = t.wayBack().ExportStrays()
	}
	it.prose = words.If(it.where == "", "", it.where+": ") + visible.Escape(summary)
	for i, e := range f.Evidence {
		if i == 3 && !page.ShowsAll(t.Paths) {
			it.body = append(it.body, fmt.Sprintf("%*s… and more: %s", page.BodyIndent, "", t.Paths.Again("check")))
			break
		}
		it.breaks = append(it.breaks, len(it.body))
		claim := visible.Escape(e.Claim + words.Prefixed(", expected ", e.Want) + words.Prefixed(words.If(e.Want == "", ": ", ", found "), e.Got))
		it.body = append(it.body, page.Wrap(fmt.Sprintf("%*s", page.BodyIndent, ""), claim)...)
	}
	it.breaks = append(it.breaks, len(it.body))
	if f.Next != "" {
		it.body = append(it.body, page.LabelRow(page.BodyIndent, "do", visible.Escape(f.Next))...)
	}
	t.items = append(t.items, it)
}
