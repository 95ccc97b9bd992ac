package diagnosis

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"kafsck/commitment"
	"kafsck/finding"
	"kafsck/incident"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/terminal"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/logdir"
	"kafsck/report/internal/page"
)

// Losses collects the losses of all partitions for kafsck loss.
type Losses struct {
	Paths *page.Paths
	Scope *page.Scope

	verdict verdict.Case
	blocks  []string
	none    int // partitions with nothing to report
	// topics counts the partitions of each class by topic. reasons counts why partitions cannot be judged.
	topics  map[verdict.Class]page.Tallies
	reasons page.Tallies
	unread  []string
	// worst is the partition that the summary offers as an example.
	worst struct {
		name   string
		class  verdict.Class
		totals verdict.Totals
	}
	notes      []string
	endUnknown bool    // some loss has no known end, and no copy has its records
	askFor     []int32 // brokers not among the inputs that may hold lost records
	// groups has the reasons why it is not known which groups had read lost records.
	groups []string
	// unserved are the findings about records in -stray directories.
	unserved []finding.Finding
}

// Unserved adds the findings about records that are on a disk but out of service.
func (t *Losses) Unserved(list []finding.Finding) {
	t.unserved = list
	t.verdict.AddFindings(list)
}

// Notes adds the notes about the evidence, such as those on server logs.
func (t *Losses) Notes(notes []logdir.Note) {
	t.notes = append(t.notes, page.EvidenceNotes(notes)...)
}

// Add adds one partition. Only its text is kept.
func (t *Losses) Add(x *incident.Partition) {
	var lines []string
	say := func(more ...string) { lines = append(lines, more...) }
	fact := func(label, prose string) { say(page.LabelRow(2, label, prose)...) }
	name := page.PartitionLabel(t.Paths, x)
	t.verdict.LossOnly = true
	v := t.verdict.Add(x)
	t.count(x, v)
	for _, e := range x.Errors {
		prose := visible.Escape(e.Path) + ": " + visible.Escape(e.Err.Error())
		fact("not read", prose)
		t.unread = append(t.unread, prose)
	}
	for _, u := range x.Undetermined {
		fact("undetermined", narrate.UndeterminedProse(u))
	}
	if c := x.OpenCrash(); c != nil && (len(x.Losses) > 0 || page.ShowsDetail(t.Paths)) {
		fact("undetermined", narrate.CrashOfPartition(c))
	}
	switch {
	case v.Leader == verdict.Undetermined:
		fact("leader", narrate.RulingProse(x))
		fact("undetermined", visible.Escape(verdict.WhyUndetermined(x)))
	case v.Leader != verdict.OK:
		t.openCase(x, say)
		if len(x.Losses) > 0 { // whoever leads
			t.lostRecords(x, say)
		}
	case len(x.Losses) > 0:
		t.lostRecords(x, say)
	case len(lines) == 0 && x.OpenCrash() == nil:
		t.none++
	}
	if x.Retried > 0 {
		fact("no loss", words.Count(x.Retried, "record was", "records were")+" written again at another offset by an idempotent retry")
	}
	if len(lines) > 0 {
		t.blocks = append(t.blocks, name+"\n"+strings.Join(lines, "\n"))
	}
}

// count adds a partition to the counts of the summary.
func (t *Losses) count(x *incident.Partition, v verdict.Partition) {
	classes := []verdict.Class{v.Leader}
	for _, part := range verdict.Parts(x) {
		classes = append(classes, part.Class)
	}
	if v.Leader == verdict.Undetermined {
		t.reasons.Add(verdict.SharedWhyUndetermined(x))
	} else if len(x.Undetermined) > 0 {
		classes = append(classes, verdict.Undetermined)
	}
	if t.topics == nil {
		t.topics = map[verdict.Class]page.Tallies{}
	}
	for _, k := range classes {
		topics := t.topics[k]
		topics.Add(x.Topic)
		t.topics[k] = topics
	}
	totals := verdict.Total(x.Topic, x.Losses)
	if cmp.Or(cmp.Compare(v.Class, t.worst.class), verdict.Compare(totals, t.worst.totals)) > 0 {
		t.worst.name, t.worst.class, t.worst.totals = x.Name, v.Class, totals
	}
}

func (t *Losses) openCase(x *incident.Partition, say func(...string)) {
	prose, body := candidateRows(t.Paths, x, 2)
	say(page.Wrap("  ", prose)...)
	say(body...)
	for i := range x.Candidates {
		c := &x.Candidates[i]
		for k := range c.Losses {
			l := &c.Losses[k]
			if l.Counts() {
				say(page.Wrap("  ", fmt.Sprintf("if broker %s leads, lost: %s", visible.Escape(c.Leader.Name), narrate.LossLine(x.Topic, l)))...)
				say(page.Narration(4, narrate.LossProof(l, false))...)
			}
		}
	}
}

func (t *Losses) lostRecords(x *incident.Partition, say func(...string)) {
	if x.Ruling.Leader != nil || len(x.Candidates) == 0 {
		say(page.LabelRow(2, "leader", narrate.RulingProse(x))...)
	} else {
		say(page.Wrap("  ", "lost under any leader:")...)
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
		atRisk = atRisk || x.Pending(l)
		say(page.LabelRow(2, word, narrate.LossLine(x.Topic, l))...)
		say(page.Narration(4, narrate.LossProof(l, false))...)
		if l.Committed == commitment.No {
			say(page.LabelRow(4, "effect", narrate.NeverCommitted)...)
		}
		counts = counts || l.Counts()
	}
	if !counts {
		return
	}
	if atRisk {
		say(page.Wrap("  ", "These records are not gone yet. When "+narrate.LeaderOf(x)+" starts, it replaces them with the .swap files in the same directory.")...)
	}
	say(page.AdviceLines("  ", verdict.Advise(x), true)...)
	if next := narrate.DumpCommand(t.Paths.Typed, x); next != "" {
		say("  To see the records: " + next)
		return
	}
	for i := range x.Losses {
		l := &x.Losses[i]
		if l.Counts() && l.Basis == "trace" && len(l.Copies) == 0 {
			t.endUnknown = t.endUnknown || l.To == nil && l.Cause != incident.CauseDamage
			for _, id := range l.AskFor {
				if !slices.Contains(t.askFor, id) {
					t.askFor = append(t.askFor, id)
				}
			}
		}
	}
}

// next returns the next commands, or says which input to add.
func (t *Losses) next() []string {
	if extend := page.ExtendSteps(t.Paths, &t.verdict); len(extend) > 0 {
		return extend
	}
	if w := t.Scope.Wait(); w.Any() {
		return page.WaitSteps(w, nil, page.ExportCommand(t.Paths, t.verdict.Missing()))
	}
	steps := []string{page.ExportCommand(t.Paths, t.verdict.Missing()), page.ElectCommand(t.Paths, &t.verdict)}
	if len(t.unserved) > 0 {
		steps = append(steps, page.WayBack(t.Paths, &t.verdict).ExportStrays())
	}
	if t.verdict.Repairable.Partitions > 0 {
		steps = append(steps, t.Paths.Again("repair", "plan"))
	}
	switch lines := page.NextSteps(steps...); {
	case len(lines) > 0:
		return lines
	case len(t.askFor) > 0:
		return page.Wrap("Next: ", "copy the log directories of "+page.BrokerIDs(t.askFor)+" and add them to the inputs. They may have the lost records.")
	case t.endUnknown && !t.Paths.ServerLogs:
		return append(page.Wrap("Next: ", "the server logs may show how much was truncated. Add each broker's server.log and its rotated files (.gz is fine):"),
			"  "+t.Paths.Again("loss", "--server-log", "FILE"))
	}
	return nil
}

// Print writes the verdict, then either every affected partition or a summary of them.
func (t *Losses) Print(w io.Writer) error {
	t.verdict.Unread = max(t.verdict.Unread, t.Scope.Errors)
	out := t.headlines(t.verdict.Gone.Partitions > page.FewPartitions)
	for _, b := range t.blocks {
		out = append(out, "", b)
	}
	out = slices.Concat(out, []string{""}, t.bottom(), t.next())
	if page.ShouldFold(t.Paths, len(t.blocks), out) {
		out = slices.Concat(t.headlines(true), page.AdviceLines("", t.verdict.Advice, false), t.bottom(), page.UnfoldHint(t.Paths, t.worst.name, "loss"), t.next())
	}
	return page.Write(w, out)
}

// headlines returns a headline for each class that applies. With summary, it adds the causes and the topics.
func (t *Losses) headlines(summary bool) []string {
	v, out := &t.verdict, page.MixedHeadline(t.Paths)
	if v.Class() == verdict.OK && v.Known.AtRisk.Partitions == 0 {
		prose := v.Known.NothingLost()
		if len(t.Scope.Absent) > 0 || t.Scope.WithoutMetadata > 0 || t.Scope.Compared == 0 {
			prose += " as far as these inputs show"
		}
		out = append(out, page.Headline(t.Scope.Quick.Word(verdict.OK.Word()), t.Scope.Quick.Limit(prose)+words.If(v.Known.Any() || t.Scope.Quick.Used || t.Scope.Removed > 0, "", ". Every record is in the leader's log, was never committed, or was removed by retention or compaction"))...)
		out = append(out, page.LaterElectionLines(t.Scope)...)
	}
	for _, k := range v.Classes() {
		if k == verdict.Undetermined && v.OnlyCrashed() {
			continue
		}
		if k == verdict.Damaged {
			for _, f := range t.unserved {
				out = slices.Concat(out, page.Headline(k.Word(), visible.Escape(f.Summary)), page.LabelRow(page.BodyIndent, "do", f.Next))
			}
			continue
		}
		out = append(out, page.CaseHeadline(v, k)...)
		switch {
		case !summary:
		case k >= verdict.MaybeLost:
			out = slices.Concat(out, page.EventRows(t.Paths, v.Events()), page.LossTable(t.Paths, v))
		case k == verdict.NotRead:
			out = append(out, page.FirstSentences(t.Paths, page.BodyPad, t.unread)...)
		default:
			out = append(out, page.LabelRow(page.BodyIndent, "topics", t.topics[k].String())...)
			if k == verdict.Undetermined {
				out = append(out, t.reasons.Rows(page.BodyIndent, "why")...)
			}
		}
	}
	out = slices.Concat(out, page.CrashLines(t.Paths, &v.Crashes), terminal.Render(page.WayBack(t.Paths, v).TopicBlocks()))
	if summary && v.Uncommitted.Ranges > 0 {
		out = append(out, page.Headline("note", "the leaders lack "+v.Uncommitted.Phrase("uncommitted ")+": "+narrate.NeverCommitted)...)
	}
	return out
}

// bottom returns the remarks, the limits of the answer, and what was checked.
func (t *Losses) bottom() []string {
	out := append(page.BetterCopy(&t.verdict), page.CrashRemarks(&t.verdict.Crashes)...)
	if len(t.blocks) > 0 && t.none > 0 {
		out = append(out, page.Wrap("", words.Capital(t.verdict.Known.NothingLost())+" in "+words.Count(t.none, "other partition", "other partitions")+".")...)
	}
	var groups []string
	for _, why := range t.groups {
		groups = append(groups, "It is not known which consumer groups had read lost records: "+visible.Escape(why)+".")
	}
	return slices.Concat(out, page.FirstSentences(t.Paths, "", groups), page.FirstSentences(t.Paths, "note ", t.notes), page.LimitLines(t.Scope), []string{page.CheckedLine(t.Scope)})
}
