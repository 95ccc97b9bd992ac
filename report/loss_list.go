package report

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"kafsck/commitment"
	"kafsck/incident"
	"kafsck/internal/verdict"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// Losses gathers what is lost in all partitions.
type Losses struct {
	Paths *Paths
	Scope *Scope

	verdict verdict.Case
	blocks  []string
	none    int // partitions with nothing to report
	// topics counts the partitions of each class by topic; reasons, why they cannot be judged.
	topics  map[verdict.Class]tallies
	reasons tallies
	unread  []string
	// worst is the partition that the summary offers as an example.
	worst struct {
		name   string
		class  verdict.Class
		totals verdict.Totals
	}
	notes  []string
	untold bool    // a loss whose end is not recorded, and of which no copy is left
	askFor []int32 // brokers not among the inputs that may hold lost records
	// groups are the reasons why not all groups are known that had read lost records.
	groups []string
}

// Notes takes in what is to be said of the brokers' text logs.
func (t *Losses) Notes(notes []logdir.Note) {
	t.notes = append(t.notes, evidenceNotes(notes)...)
}

func evidenceNotes(notes []logdir.Note) []string {
	var out []string
	for _, n := range notes {
		if n.Kind == logdir.NoteServerLog || n.Kind == logdir.NoteGroupCommit || n.Kind == logdir.NoteRepaired {
			out = append(out, visible.Escape(n.Text))
		}
	}
	return out
}

// Add takes in one partition. Nothing of it is kept but text.
func (t *Losses) Add(x *incident.Partition) {
	var lines []string
	say := func(more ...string) { lines = append(lines, more...) }
	fact := func(label, prose string) { say(labelled(2, label, prose)...) }
	name := t.Paths.label(x)
	t.verdict.LossOnly = true
	v := t.verdict.Add(x)
	t.count(x, v)
	for _, e := range x.Errors {
		prose := visible.Escape(e.Path) + ": " + visible.Escape(e.Err.Error())
		fact("not read", prose)
		t.unread = append(t.unread, prose)
	}
	for _, u := range x.Undetermined {
		fact("undetermined", undeterminedProse(u))
	}
	switch {
	case v.Leader == verdict.Undetermined:
		fact("leader", rulingProse(x))
		fact("undetermined", visible.Escape(verdict.WhyUndetermined(x)))
	case v.Leader != verdict.OK:
		t.openCase(x, say)
		if len(x.Losses) > 0 { // whoever leads
			t.lostRecords(x, say)
		}
	case len(x.Losses) > 0:
		t.lostRecords(x, say)
	case len(lines) == 0:
		t.none++
	}
	if x.Retried > 0 {
		fact("no loss", words.Count(x.Retried, "record was", "records were")+" written again at another offset by an idempotent retry")
	}
	if len(lines) > 0 {
		t.blocks = append(t.blocks, name+"\n"+strings.Join(lines, "\n"))
	}
}

// count keeps what the summary says of a partition.
func (t *Losses) count(x *incident.Partition, v verdict.Partition) {
	classes := []verdict.Class{v.Leader}
	for _, part := range verdict.Parts(x) {
		classes = append(classes, part.Class)
	}
	if v.Leader == verdict.Undetermined {
		t.reasons.add(strings.Replace(verdict.WhyUndetermined(x), " leads "+x.Name+",", " is the leader,", 1))
	} else if len(x.Undetermined) > 0 {
		classes = append(classes, verdict.Undetermined)
	}
	if t.topics == nil {
		t.topics = map[verdict.Class]tallies{}
	}
	for _, k := range classes {
		topics := t.topics[k]
		topics.add(x.Topic)
		t.topics[k] = topics
	}
	totals := verdict.Total(x.Topic, x.Losses)
	if cmp.Or(cmp.Compare(v.Class, t.worst.class), verdict.Compare(totals, t.worst.totals)) > 0 {
		t.worst.name, t.worst.class, t.worst.totals = x.Name, v.Class, totals
	}
}

func (t *Losses) openCase(x *incident.Partition, say func(...string)) {
	prose, body := t.Paths.candidates(x, 2)
	say(indented("  ", prose)...)
	say(body...)
	for i := range x.Candidates {
		c := &x.Candidates[i]
		for k := range c.Losses {
			l := &c.Losses[k]
			if l.Counts() {
				say(indented("  ", fmt.Sprintf("if broker %s leads, lost: %s", visible.Escape(c.Leader.Name), lossLineOf(x.Topic, l)))...)
				say(t.Paths.proof(x, l, 4)...)
			}
		}
	}
}

func (t *Losses) lostRecords(x *incident.Partition, say func(...string)) {
	if x.Ruling.Leader != nil || len(x.Candidates) == 0 {
		say(labelled(2, "leader", rulingProse(x))...)
	} else {
		say(indented("  ", "whoever leads:")...)
	}
	counts, atRisk := false, false
	for i := range x.Losses {
		l := &x.Losses[i]
		if why := l.GroupsUnknown; why != "" && l.Counts() && !slices.Contains(t.groups, why) {
			t.groups = append(t.groups, why)
		}
		class, word := verdict.LossClass(x, l), "no loss"
		if class != verdict.OK {
			word = class.Word()
		}
		atRisk = atRisk || class == verdict.AtRisk
		say(labelled(2, word, lossLineOf(x.Topic, l))...)
		say(t.Paths.proof(x, l, 4)...)
		if l.Committed == commitment.No {
			say(labelled(4, "so", neverCommitted)...)
		}
		counts = counts || l.Counts()
	}
	if !counts {
		return
	}
	if atRisk {
		say(indented("  ", "What is at risk is not gone yet: the next start of "+leaderOf(x)+" deletes it from its log, in favour of the .swap files beside it.")...)
	}
	say(adviceLines("  ", verdict.Advise(x), true)...)
	if next := t.Paths.next(x); next != "" {
		say("  To see the records: " + next)
		return
	}
	for i := range x.Losses {
		l := &x.Losses[i]
		if l.Counts() && l.Basis == "trace" && len(l.Copies) == 0 {
			t.untold = t.untold || l.To == nil && l.Cause != incident.CauseDamage
			for _, id := range l.AskFor {
				if !slices.Contains(t.askFor, id) {
					t.askFor = append(t.askFor, id)
				}
			}
		}
	}
}

// next is what to run, or to fetch, after this answer as a whole.
func (t *Losses) next() []string {
	steps := []string{t.Paths.exportCommand(t.verdict.Missing()), t.Paths.electCommand(&t.verdict)}
	if t.verdict.Repairable.Partitions > 0 {
		steps = append(steps, t.Paths.Again("repair", "plan"))
	}
	switch lines := nextSteps(steps...); {
	case len(lines) > 0:
		return lines
	case len(t.askFor) > 0:
		return indented("Next: ", "copy the log directories of "+idList(t.askFor)+" and give them as well: they may hold what is lost here.")
	case t.untold && !t.Paths.ServerLogs:
		return append(indented("Next: ", "the brokers' own text logs may say how much was cut off. Give the server.log of each broker, with the older ones (server.log.DATE, .gz as they are):"),
			"  "+t.Paths.Again("loss", "--server-log", "FILE"))
	}
	return nil
}

// lossLineOf is a loss in one line.
func lossLineOf(topic string, l *incident.Loss) string {
	s := sumOf([]incident.Loss{*l}, l.Committed)
	return s.where() + ", " + lossSize(topic, l)
}

// Print writes the verdict, then either every affected partition or a summary of them.
func (t *Losses) Print(w io.Writer) error {
	t.verdict.Unread = max(t.verdict.Unread, t.Scope.Errors)
	out := t.headlines(t.verdict.Gone.Partitions > fewPartitions)
	for _, b := range t.blocks {
		out = append(out, "", b)
	}
	out = slices.Concat(out, []string{""}, t.bottom(), t.next())
	if t.Paths.folds(len(t.blocks), out) {
		out = slices.Concat(t.headlines(true), adviceLines("", t.verdict.Advice, false), t.bottom(), t.Paths.unfold(t.worst.name, "loss"), t.next())
	}
	_, err := io.WriteString(w, strings.Join(out, "\n")+"\n")
	return err
}

// headlines is a headline for each class that applies; summary adds causes and topics.
func (t *Losses) headlines(summary bool) []string {
	v, out := &t.verdict, t.Paths.mixed()
	if v.Class() == verdict.OK {
		prose := "nothing is lost"
		if len(t.Scope.Absent) > 0 || t.Scope.WithoutMetadata > 0 || t.Scope.Compared == 0 {
			prose += " as far as these inputs show"
		}
		out = append(out, headed(verdict.OK.Word(), prose+": every record found is in the leader's log, was never committed, or was removed by retention or compaction")...)
	}
	for _, k := range v.Classes() {
		out = append(out, caseHeadline(v, k)...)
		switch {
		case !summary:
		case k >= verdict.MaybeLost:
			out = slices.Concat(out, t.Paths.eventRows(v.Events()), t.Paths.lossTable(v))
		case k == verdict.NotRead:
			out = append(out, t.Paths.firstOf(bodyPad, t.unread)...)
		default:
			out = append(out, labelled(bodyIndent, "topics", t.topics[k].String())...)
			if k == verdict.Undetermined && len(t.reasons) > 0 {
				out = append(out, labelled(bodyIndent, "why", t.reasons.String())...)
			}
		}
	}
	if summary && v.Uncommitted.Ranges > 0 {
		out = append(out, headed("note", "the leaders lack "+v.Uncommitted.Phrase("uncommitted ")+": "+neverCommitted)...)
	}
	return out
}

// bottom says how far the answer goes.
func (t *Losses) bottom() []string {
	out := betterCopy(&t.verdict)
	if len(t.blocks) > 0 && t.none > 0 {
		out = append(out, indented("", "Nothing is lost in "+words.Count(t.none, "other partition", "other partitions")+".")...)
	}
	var groups []string
	for _, why := range t.groups {
		groups = append(groups, "Not known: which consumer groups had read lost records; "+visible.Escape(why)+".")
	}
	return slices.Concat(out, t.Paths.firstOf("", groups), t.Paths.firstOf("note ", t.notes), limits(t.Scope), []string{t.Scope.checked()})
}
