package command

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"kafsck/cmd/kafsck-restore/restore"
	"kafsck/internal/exit"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/records/receipt"
)

// maxRows is how many topics, partitions or problems are listed.
const maxRows = 30

const indent = "  "

// result is what a run has to say.
type result struct {
	text  []string
	steps steps.List
	code  int
}

// tally adds up what has become of the records of some partitions.
type tally struct {
	of                       restore.Counts
	sent, inDoubt, rewritten int64
	unknown                  int64 // records whose transaction marker the export could not read
}

func tallyOf(partitions []*restore.Partition) tally {
	t := tally{of: restore.Counts{}}
	for _, p := range partitions {
		for outcome, n := range p.Outcomes() {
			t.of[outcome] += n
		}
		t.sent += p.Sent
		t.inDoubt += p.InDoubt
		t.rewritten += p.Rewritten
		t.unknown += p.Unknown()
	}
	return t
}

func (s *session) totals() tally { return tallyOf(slices.Collect(s.restore.All())) }

// paragraph wraps prose, which may contain text from the export or the cluster.
func paragraph(first, prose string) []string {
	return visible.Wrap(first, strings.Repeat(" ", len(first)), visible.Escape(prose), words.Width())
}

// refusal is the text after a failed check.
func (s *session) refusal(viaZooKeeper bool) result {
	problems := s.restore.Problems
	out := []string{"REFUSED  " + words.Count(len(problems), "check", "checks") + " failed; nothing was sent", ""}
	for _, p := range lists.Head(problems, maxRows) {
		out = append(out, paragraph("", words.If(p.Topic == "", "", p.Topic+": ")+p.Text)...)
	}
	if len(problems) > maxRows {
		out = append(out, fmt.Sprintf("%d more are shown once these are resolved.", len(problems)-maxRows))
	}
	return result{out, s.remedies(lists.Head(problems, maxRows), viaZooKeeper), exit.Refused}
}

// dryRun is the text without --execute.
func (s *session) dryRun() result {
	total := s.totals()
	out := []string{"DRY RUN  " + words.Records(total.of[receipt.Missing]) + " would be sent; the checks passed, and nothing was changed"}
	if s.isIdle() {
		out[0] = "DRY RUN  nothing is left to send, reset or set back; the checks passed, and nothing was changed"
	} else if total.of.Open() == 0 {
		out[0] = "DRY RUN  no record needs to be sent; the checks passed, and nothing was changed"
	}
	out = append(out, s.table()...)
	out = append(out, s.warnings()...)
	if s.restore.OfRemovedRecords() && len(s.groups) == 0 && total.of.Open() > 0 {
		out = append(out, "", "They get new offsets, so an application that had read them cannot tell them from new records.")
	}
	if n := total.of[receipt.Undecided] - total.unknown; n > 0 && len(s.state.Hanging) == 0 {
		out = append(append(out, ""), paragraph("", fmt.Sprintf("%s on transactions that are still open. The restore waits up to %s for them to end.",
			words.Count(n, "record depends", "records depend"), words.Duration(s.timeout.Seconds())))...)
	}
	return result{slices.Concat(out, s.stateLines(), s.groupLines()), s.afterDryRun(), 0}
}

// result is the text and the exit code after a restore that ran to its end. partlySaved counts the partitions
// whose export is incomplete.
func (s *session) result(partlySaved int) result {
	code := exit.Findings
	total := s.totals()
	open := total.of.Open()
	headline := words.Count(total.sent, "record was", "records were") + " sent and read back"
	if total.sent == 0 {
		headline = "no record needed to be sent"
	}
	twice, where := s.twice()
	switch left := s.groupsLeft(); {
	case twice > 0:
		headline = "DUPLICATES  " + words.Count(twice, "record is", "records are") + " in the log twice; " + headline + words.If(open > 0, ", and "+words.Comma(open)+" held back", "")
	case open > 0:
		headline = "INCOMPLETE  " + words.If(total.sent > 0, headline+"; ", "") + words.Count(open, "record was", "records were") + " held back"
	case left > 0:
		headline = "INCOMPLETE  " + headline + "; " + words.Count(left, "group was", "groups were") + " not reset"
	case len(s.state.Hanging)+len(s.state.Beyond) > 0:
		headline = "INCOMPLETE  " + headline + "; some consumers cannot read on correctly"
	case len(s.changes(true)) > 0:
		headline = "INCOMPLETE  " + headline + "; some temporary settings remain"
	case s.outageHidesResult():
		headline = "UNVERIFIED  " + headline + "; a part of the cluster did not answer"
	case len(s.state.Unknown) > 0:
		headline = "UNVERIFIED  " + headline + "; this user may not check the result"
	default:
		headline = "RESTORED  " + headline + "; the live check has passed" + words.Prefixed(", but gaps or duplicates are possible for ", visible.Escape(words.Some(restore.IDs(lists.Filter(s.groups, isDoubtful)), 3)))
		code = 0
	}
	out := slices.Concat([]string{headline}, s.table(), s.warnings(), s.stateLines(), s.groupLines(), []string{""})
	if twice > 0 {
		out = append(out, paragraph("", "The second copies are at "+words.Some(where, 5)+"; the receipt lists all. A request arrived late, or another program sent the same records. "+
			"Kafka cannot remove them, so tell the owners of the data.")...)
	}
	if total.rewritten > 0 {
		out = append(out, paragraph("", words.Count(total.rewritten, "key was", "keys were")+" updated by another producer just before the lost value was restored. The newer value was written again, so that it remains the latest.")...)
	}
	if n := total.unknown; n > 0 {
		out = append(out, paragraph("", "The marker that ended the transaction of "+words.Records(n)+" is damaged, so those records may have been aborted. Export again from another copy, if there is one.")...)
	}
	if n := total.of[receipt.Uncommitted]; n > 0 && s.lost.ListsUnproved() {
		out = append(out, paragraph("", "The transactions of "+words.Records(n)+" were aborted, or their pipeline writes them again, so those remain in the export.")...)
	} else if n > 0 {
		out = append(out, paragraph("", "The files do not prove that the transactions of "+words.Records(n)+" were committed, so those remain in the export.")...)
	}
	if partlySaved > 0 {
		out = append(out, paragraph("", "The export has only a part of the lost records of "+words.Count(partlySaved, "partition", "partitions")+", so kafsck will keep reporting them. Export without filters to restore the rest.")...)
	}
	out = append(out, words.Plural(len(s.receipts), "Receipt: ", "Receipts: ")+visible.Escape(words.List(s.receipts)))
	list := s.afterRestore(open > total.unknown+total.of[receipt.Held])
	if len(list) == 0 {
		out = append(out, "The records have new offsets, which the receipt lists."+words.If(len(s.warnings()) == 0, " Nothing else is left to do.", ""))
	}
	return result{out, list, code}
}

// twice counts the second copies, and says where they are.
func (s *session) twice() (n int, where []string) {
	for p := range s.restore.All() {
		if offsets := p.Twice(); len(offsets) > 0 {
			n, where = n+len(offsets), append(where, p.Lost.Name()+" "+words.Offsets(offsets[0], offsets[len(offsets)-1]+1))
		}
	}
	return n, where
}

func partlySaved(r *receipt.Receipt) (partitions int) {
	for _, p := range r.Partitions {
		if slices.ContainsFunc(p.Ranges, func(x receipt.Range) bool { return !x.Complete && x.Saved == receipt.SavedPart }) {
			partitions++
		}
	}
	return partitions
}

// stopped is the text after a failure in the middle of a restore.
func (s *session) stopped(ctx context.Context, failure, receiptError error) result {
	if ctx.Err() != nil && failure != nil {
		failure = exit.ErrInterrupted
	}
	total := s.totals()
	out := []string{fmt.Sprintf("STOPPED  %s written in this run, and %s left to send", words.Count(total.sent, "record was", "records were"),
		words.Count(total.of[receipt.Missing]+total.of[receipt.Undecided], "is", "are"))}
	for _, err := range []error{failure, receiptError} {
		if err != nil {
			out = append(out, paragraph(indent+"cause: ", err.Error())...)
		}
	}
	if total.inDoubt > 0 {
		out = append(out, indent+"Of those left, "+words.Comma(total.inDoubt)+" may have been written too.")
	}
	if receiptError == nil {
		out = append(out, "", "Every offset is listed in "+visible.Escape(words.List(s.receipts))+".")
	}
	return result{out, steps.List{s.rerun("Continue where this run stopped. What it has written is not sent again.", s.sameFlags()...)}, exit.Incomplete}
}

func (s *session) warnings() (out []string) {
	var byCause lists.Groups[string, string]
	for _, t := range s.suspects() {
		for _, why := range t.Suspicions {
			byCause.Add(why, t.Name)
		}
	}
	for why, names := range byCause.All {
		out = append(out, paragraph("HELD     ", words.Some(names, maxRows)+": Records wait for your choice. "+why)...)
	}
	list := s.restore.Warnings
	for _, w := range lists.Head(list, maxRows) {
		if !s.execute || w.Check != restore.CheckReplicas { // they have come back since
			out = append(out, paragraph("WARNING  ", w.Topic+": "+w.Text)...)
		}
	}
	if len(list) > maxRows {
		out = append(out, fmt.Sprintf("WARNING  %d more; select topics with --topic to see them", len(list)-maxRows))
	}
	if len(out) > 0 {
		out = slices.Insert(out, 0, "")
	}
	return out
}

// notSent words the outcomes of records that are left out.
var notSent = []struct {
	outcome   receipt.Outcome
	one, many string
}{
	{receipt.Undecided, "undecided", "undecided"},
	{receipt.Held, "held back", "held back"},
	{receipt.Reproduced, "derived", "derived"},
	{receipt.Declined, "left out by choice", "left out by choice"},
	{receipt.Superseded, "key overwritten since", "keys overwritten since"},
	{receipt.Replaced, "older value", "older values"},
	{receipt.Resent, "duplicate", "duplicates"},
	{receipt.Uncommitted, "with no commit found", "with no commit found"},
	{receipt.Aborted, "aborted", "aborted"},
	{receipt.Marker, "marker", "markers"},
	{receipt.Internal, "internal record", "internal records"},
}

// table has a row for each topic with records, those with the most to send first.
func (s *session) table() []string {
	type row struct {
		weight int64
		cells  []string
	}
	var rows []row
	var byName lists.Groups[string, *restore.Topic]
	for _, t := range s.restore.Topics {
		byName.Add(t.Name, t)
	}
	for _, same := range byName.All {
		t := same[0]
		var partitions []*restore.Partition
		for _, x := range same {
			partitions = append(partitions, x.Partitions...)
			if x.Live != nil { // a plan has no records, and so does not look the topic up
				t = x
			}
		}
		total := tallyOf(partitions)
		if len(total.of) == 0 {
			continue
		}
		var left []string
		first := total.sent
		if !s.execute {
			first = total.of[receipt.Missing]
		} else if n := total.of[receipt.Missing]; n > 0 {
			left = append(left, words.Comma(n)+" held back")
		}
		for _, x := range notSent {
			if total.of[x.outcome] > 0 {
				left = append(left, words.Count(total.of[x.outcome], x.one, x.many))
			}
		}
		name := t.Name + words.If(t.Live != nil && s.toTopic != "" && s.toTopic != t.Name, " -> "+s.toTopic, "")
		there := max(total.of[receipt.Present]+total.of[receipt.Restored]-total.sent, 0)
		policy := words.If(t.Internal, "internal", words.If(t.Compacted, "compacted", "events"))
		rows = append(rows, row{first + total.of[receipt.Undecided], []string{name, policy, words.Comma(first), words.Comma(there), strings.Join(left, ", ")}})
	}
	if len(rows) == 0 {
		return nil
	}
	slices.SortStableFunc(rows, func(a, b row) int {
		return cmp.Or(cmp.Compare(b.weight, a.weight), cmp.Compare(a.cells[0], b.cells[0]))
	})
	more := len(rows) - maxRows
	rows = slices.Insert(lists.Head(rows, maxRows), 0, row{0, []string{"TOPIC", "KIND", words.If(s.execute, "SENT", "TO SEND"), "ALREADY THERE", "NOT SENT"}})
	var widths [4]int
	for _, r := range rows {
		for i := range widths {
			widths[i] = max(widths[i], len(r.cells[i]))
		}
	}
	out := []string{""}
	for _, r := range rows {
		c := r.cells
		out = append(out, strings.TrimRight(fmt.Sprintf("%s%-*s  %-*s  %*s  %*s  %s", indent, widths[0], c[0], widths[1], c[1], widths[2], c[2], widths[3], c[3], c[4]), " "))
	}
	if more > 0 {
		out = append(out, indent+"and "+words.Count(more, "more topic", "more topics")+"; select them with --topic to see them")
	}
	return out
}
