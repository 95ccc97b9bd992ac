package diagnosis

import (
	"fmt"
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/words"
	"kafsck/report/page"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// ackRun is records of the acks files at adjacent offsets that are not on the leader, for the same reason.
type ackRun struct {
	partition string
	model.AckedRecord
	to      int64
	records int
}

type ackRuns []ackRun

func (runs *ackRuns) add(name string, x *model.Partition) {
	first := len(*runs)
	for _, r := range lists.Without(x.Acked, func(r model.AckedRecord) bool { return r.Fate == model.AckOnLeader }) {
		if last := lists.LastOrNil((*runs)[first:]); last != nil && last.continuesWith(r) {
			last.to = r.Offset + 1
			last.records++
			continue
		}
		*runs = append(*runs, ackRun{name, r, r.Offset + 1, 1})
	}
}

func (run *ackRun) continuesWith(r model.AckedRecord) bool {
	hasSameAnswer := r.Fate == run.Fate && r.Why == run.Why && slices.Equal(r.HeldBy, run.HeldBy)
	return hasSameAnswer && r.Offset <= run.to
}

var (
	fatesWorstFirst = []model.AckFate{model.AckGone, model.AckElsewhere, model.AckUnknown, model.AckRemoved}
	fateWords       = map[model.AckFate]string{model.AckGone: "gone", model.AckElsewhere: "other copy", model.AckUnknown: "unknown", model.AckRemoved: "removed"}
)

// lines answers for the records of the acks files: their numbers, then those that are not on the leader, with each reason once.
func (runs ackRuns) lines(p *page.Paths, totals verdict.Acked) []string {
	const shownRuns = 20
	if p.Acks.Records == 0 {
		return nil
	}
	lists.SortStableBy(runs, func(r ackRun) int { return slices.Index(fatesWorstFirst, r.Fate) })
	shown := runs
	if !page.ShowsDetail(p) && len(runs) > shownRuns+1 {
		shown = runs[:shownRuns]
	}
	table := page.Table{Header: []string{"PARTITION", "OFFSETS", ">RECORDS", "STATE", "STILL ON", "SEE"}}
	var reasons legend
	for _, r := range shown {
		holders := words.If(len(r.HeldBy) == 0, "no copy", narrate.Brokers(r.HeldBy))
		table.Add(r.partition, words.Span(r.Offset, r.to), words.Comma(r.records), fateWords[r.Fate], holders, reasons.keys(r.Why))
	}
	out := acksHeadline(p.Acks, totals)
	if len(shown) > 0 {
		out = append(out, table.Lines(tableIndent)...)
	}
	if rest := len(runs) - len(shown); rest > 0 {
		out = append(out, tableIndent+"… and "+words.Comma(rest)+" more ranges (--full shows all)")
	}
	return slices.Concat(out, reasons.lines, []string{""})
}

func acksHeadline(files page.AckFiles, a verdict.Acked) []string {
	all := words.If(files.Records == 1, "the 1 record", "the "+words.Records(files.Records)) + " in " + files.Name
	counts := fmt.Sprintf("%s on the leader, %s only on another copy, %s rightly removed, %s gone", words.Comma(a.OnLeader), words.Comma(a.Elsewhere), words.Comma(a.Removed), words.Comma(a.Gone))
	counts += words.When(a.Unknown > 0, ", "+words.Comma(a.Unknown)+" unknown")
	if n := a.Unchecked(files.Records); n > 0 {
		counts += ", " + words.Comma(n) + " in partitions that were not checked"
	}
	if missing := a.Elsewhere + a.Gone; missing > 0 {
		return steps.Wrap("MISSING ", words.Comma(missing)+" of "+all+": "+counts)
	}
	return headline("ACKS", "of "+all+": "+counts)
}
