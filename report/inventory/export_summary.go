package inventory

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/parse"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/report/page"
	"kafsck/verdict"
)

// exportTotals is what the summary of an export needs beyond the list of partitions.
type exportTotals struct {
	leftOut       []leftOutPartition
	leftOutTopics page.Tallies
	leaderless    int // partitions in leftOut that lose nothing if the right replica is elected
	// waiting counts by topic all partitions that lose nothing if the right replica is elected, as the verdict does.
	waiting page.Tallies
	// byTopic counts the lost records in the export. found counts those that kafsck loss reports.
	byTopic map[string]*verdict.Totals
	found   verdict.Case
}

// LeaveOut records a partition that is not exported.
func (e *Export) LeaveOut(p *model.Partition, why string) {
	e.Untold = append(e.Untold, p.Name+": "+why)
	e.totals.leftOut = append(e.totals.leftOut, leftOutPartition{p.Name, p.TopicID, why})
	e.totals.leftOutTopics.Add(p.Topic)
	if awaitsLeader(p) {
		e.totals.leaderless++
		e.withoutLeader = append(e.withoutLeader, p.Name)
	}
}

func awaitsLeader(p *model.Partition) bool {
	return p.Ruling.Judged && p.Ruling.Leader == nil && !verdict.AllLose(p)
}

// leftOutPartition is a partition that an export lacks, with the reason.
type leftOutPartition struct{ Name, TopicID, Why string }

// LeftOutOf returns the partitions given to LeaveOut.
func LeftOutOf(e *Export) []leftOutPartition { return e.totals.leftOut }

// LeftOutLines names the partitions that are not exported, or sums them up if they are many.
func (e *Export) LeftOutLines() []string {
	if len(e.Untold) <= page.ShownNames || e.Full {
		return e.Untold
	}
	return []string{words.Partitions(len(e.Untold)) + words.Prefixed(" of ", e.totals.leftOutTopics.String()) + ", such as " + e.Untold[0]}
}

// AddLosses adds the losses of a partition, for comparison with what was written.
func (e *Export) AddLosses(p *model.Partition) {
	e.totals.found.Add(p)
	if awaitsLeader(p) && len(verdict.Parts(p)) == 0 {
		e.totals.waiting.Add(p.Topic)
	}
	e.Scope.Add(p, p.AbsentReplicas().NotGiven)
}

// AddLostRecord counts a lost record that was written.
func (e *Export) AddLostRecord(topic string, committed commitment.Grade, control, aborted bool) {
	t := &e.totals
	ofTopic := t.byTopic[topic]
	if ofTopic == nil {
		if t.byTopic == nil {
			t.byTopic = map[string]*verdict.Totals{}
		}
		ofTopic = new(verdict.Totals)
		t.byTopic[topic] = ofTopic
	}
	ofTopic.AddRecord(topic, committed, control, aborted)
}

// written counts the lost records in the export.
func (t *exportTotals) written() (all verdict.Totals) {
	for _, ofTopic := range t.byTopic {
		all.Add(*ofTopic)
	}
	return all
}

// lostRows explains every difference between the records written and the totals of kafsck loss.
func (e *Export) lostRows(records int64) (out []string) {
	row := func(label, prose string) { out = append(out, page.LabelRow(page.BodyIndent, label, prose)...) }
	totals := &e.totals
	written, found := totals.written(), totals.found.Missing()
	lost := written.Lost()
	if lost.Records < records {
		var kinds words.Phrases
		if lost.All() > 0 {
			kinds.Add(lost.Phrase("lost ") + words.Prefixed(", ", lost.Apart()))
		}
		if n := written.Uncommitted.All(); n > 0 {
			kinds.Add(words.Comma(n) + " never committed")
		}
		if e.MayBeDeleted > 0 {
			kinds.Add(words.Comma(e.MayBeDeleted) + " that may have been deleted or aborted, because their replica has missed a tombstone or a marker. kafsck-restore holds those back")
		}
		if e.BeforeFork > 0 {
			kinds.Add(words.Comma(e.BeforeFork) + " earlier records of transactions whose COMMIT marker is lost")
		}
		row("written", words.Records(records)+" in all"+words.Prefixed(": ", strings.Join(kinds, "; ")))
	}
	if e.HeldBack > 0 {
		row("held back", words.Records(e.HeldBack)+" that a client may have deleted, by request or by a tombstone that has expired. They have the cause maybe-deleted, and kafsck-restore sends them only with --send TOPIC")
	}
	if written.Committed.All() > 0 && written.Unproven.All() > 0 && written.Phrase() != totals.found.AtRisk.Phrase() {
		row("of these", written.Phrase())
	}
	for _, k := range []verdict.Class{verdict.AtRisk, verdict.Repairable} {
		if v := &totals.found; v.Totals(k).Partitions > 0 {
			row(words.If(k == verdict.AtRisk, "at risk", "repairable"), v.Headline(k))
		}
	}
	if found.Recoverable.Ranges < found.Lost().Ranges {
		row("lost in all", found.Phrase()+words.When(found.Recoverable.Ranges > 0, ", of which these inputs have "+found.Recoverable.Phrase("")))
	}
	acknowledged := min(found.Acknowledged.All(), written.Uncommitted.All())
	if n := found.Recoverable.All() - lost.All() - acknowledged; n > 0 {
		row("not written", words.Quantity(n, "recoverable record")+": not selected, unreadable, only in the remote tier, or in a partition that was left out")
	}
	if n := totals.waiting.Sum(); n > 0 && totals.leaderless > 0 {
		row("left out", words.Count(n, "partition has", "partitions have")+" no leader yet, in "+totals.waiting.String()+". Nothing is lost there unless the wrong replica is elected.")
	}
	return append(out, page.TornHeadline(&totals.found)...)
}

// summary summarises the export by topic.
func (e *Export) summary() []string {
	type topic struct {
		partitions, records, incomplete int64
		apart                           string
		neverCommitted                  bool
	}
	topics := map[string]topic{}
	for _, p := range e.List {
		name := parse.Topic(p.Partition)
		t := topics[name]
		t.partitions++
		t.records += p.Records
		if p.incomplete() {
			t.incomplete++
		}
		topics[name] = t
	}
	for name, written := range e.totals.byTopic { // count as the verdict does
		if t, lost := topics[name], written.Lost(); lost.Records > 0 {
			t.records, t.apart = lost.Records, lost.Apart()
			topics[name] = t
		} else if lost.All() == 0 {
			t.neverCommitted = true
			topics[name] = t
		}
	}
	tab := page.Table{Header: []string{"TOPIC", ">PARTITIONS", ">RECORDS", ""}}
	for _, name := range slices.SortedFunc(maps.Keys(topics), func(a, b string) int {
		return cmp.Or(cmp.Compare(topics[b].incomplete, topics[a].incomplete), cmp.Compare(topics[b].records, topics[a].records), cmp.Compare(a, b))
	}) {
		t := topics[name]
		remark := words.If(t.neverCommitted, "never committed", words.Prefixed("plus ", t.apart))
		if t.incomplete > 0 {
			remark = "incomplete in " + words.Partitions(t.incomplete)
		}
		tab.Add(visible.Escape(name), words.Comma(t.partitions), words.Comma(t.records), remark)
	}
	return slices.Concat([]string{""}, tab.Top(page.BodyPad, "topic", "topics"), []string{"", "--full or --json shows every partition."})
}

// incomplete reports whether records that were asked for are missing, damaged or in doubt.
func (p *ExportedPartition) incomplete() bool {
	return p.SkippedN+p.MissingN+p.Undecided.Records+p.Overlaps.Records > 0 || p.Against != nil && p.Against.NoCopy+p.Against.Untold > 0
}

// partitionsWithLoss counts the partitions of the export that the verdict counts too. The others have only records
// that were never committed.
func (e *Export) partitionsWithLoss() (n int) {
	for _, p := range e.List {
		if a := p.Against; a == nil || a.Grades[commitment.Yes]+a.Grades[commitment.Unknown] > 0 {
			n++
		}
	}
	return n
}

// hasNothingToSave reports whether an export of lost records found none in the partition, and left none out.
func (p *ExportedPartition) hasNothingToSave() bool {
	leftOut := p.Filtered + p.SkippedN + p.MissingN + p.Undecided.Records
	return p.Against != nil && p.Records+leftOut == 0 && p.Against.Untold == 0
}
