package repairs

import (
	"cmp"
	"slices"
	"strings"

	"kafsck/incident/finding"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/repair/plan"
	"kafsck/report/page"
)

// maxLeft is how many kinds of unrepaired findings are printed without --full.
const maxLeft = 6

// withOwnStep are the codes whose advice is always among the steps.
var withOwnStep = []finding.Code{finding.MetaPropertiesMissing, finding.MetaPropertiesMalformed, finding.CheckpointNotAFile}

// notRepaired is the section about the findings that the plan leaves, if there are any. Each advice is printed once. Unless
// all is set, the first finding of each code stands for the others.
func notRepaired(p *plan.Plan, all bool) []string {
	if len(p.Left) == 0 {
		return nil
	}
	var byCode lists.Groups[string, plan.Left]
	codes := map[string]bool{}
	for _, l := range p.Left {
		if l.Code == string(finding.AckedRecordsOnlyOn) && p.Saved != "" {
			l.Why = "the records are saved in " + p.Saved + ", and the steps restore them"
			l.Next = ""
		}
		byCode.Add(l.Code, l)
		codes[l.Code] = true
	}
	out := page.Lines{"", "Not repaired:"}
	shown := 0
	for _, list := range byCode.All {
		if shown == maxLeft && !all {
			return append(out, "  … and "+words.Quantity(len(codes)-maxLeft, "more kind")+", all in --json")
		}
		shown++
		out.Add(leftLines(p, list, all)...)
	}
	return out
}

// leftLines describes the findings of one code.
func leftLines(p *plan.Plan, list []plan.Left, all bool) (out page.Lines) {
	say := func(l plan.Left, where string) {
		out.Wrap("  ", l.Code+words.When(where != "", " ("+visible.Escape(where)+")")+": "+l.Why+".")
	}
	var places, advice []string
	for _, l := range list {
		places = append(places, placeOf(p, l))
		if l.Next != "" && (all || len(advice) == 0) && !slices.Contains(withOwnStep, finding.Code(l.Code)) {
			advice = lists.AppendNew(advice, l.Next)
		}
		if all {
			say(l, lists.Last(places))
		}
	}
	if !all {
		say(list[0], words.Few(places, 3))
	}
	for _, text := range advice {
		out.Wrap("    -> ", text)
	}
	return out
}

// placeOf names the file of a finding, or its partition if that file is about all partitions.
func placeOf(p *plan.Plan, l plan.Left) string {
	place := l.File
	if !strings.Contains(place, l.Partition) {
		place = l.Partition
	}
	return strings.TrimSpace(planRoot(p, l.Root) + " " + cmp.Or(place, l.File))
}
