package repairs

import (
	"cmp"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/repair/plan"
	"kafsck/report/page"
	"kafsck/verdict/runbook"
)

// Applied prints the result of applying a plan.
type Applied struct {
	Done *plan.Done
	// Lasted is how long applying the plan took, in words.
	Lasted string
	// Patches is the command that writes the same actions as patches. It is a pointer so that Applied stays comparable.
	Patches *[]string
	// CommandConfig is the value of --command-config. Without it, the steps have that of the plan.
	CommandConfig string
	// Remaining, unless nil, are the steps of a command that has just printed the plan.
	Remaining *steps.List
	// Brief leaves out the files and bytes, and only names the steps that the next command prints again.
	Brief bool
	// Unshown is the plan, if the command has applied it without printing it.
	Unshown *RepairPlan
}

// maxApplied is how many partitions and ranges of dropped bytes are printed.
const maxApplied = 12

// Print writes the verdict, what the next start will find, what was dropped and where it is now, and the steps.
func (t *Applied) Print(w io.Writer) error {
	d := t.Done
	out := page.Lines(t.verdict())
	if r := d.Plan.Rebuilt; r != nil {
		out = append(aclWarning(r), out...)
	}
	if t.Brief {
		out.Add(t.cautions()...)
	} else {
		out.Add(t.details()...)
	}
	var notDone lists.Groups[string, string]
	for _, x := range d.NotDone {
		notDone.Add(x.Why, x.ID)
	}
	for why, ids := range notDone.All {
		out.Row(2, "not done", words.Some(ids, page.FoldedRows)+": "+why)
	}
	for _, s := range d.Starts {
		if !s.OK {
			out.Row(2, "start", "of "+strings.Join(s.Roots, ", ")+" fails: "+s.Why)
		}
	}
	if t.Brief {
		out.Add(page.LabelRows("note", d.Notes, page.FewPartitions, "repair.json")...)
	} else {
		for _, note := range d.Notes {
			out.Row(2, "note", note)
		}
	}
	if t.Remaining == nil {
		out.Add(warnings(d.Plan)...)
		out.Add(notRepaired(d.Plan, false)...)
	}
	if !t.Brief {
		out.Add("")
	}
	out.Add(t.next()...)
	return page.Write(w, out)
}

// details says what was written and set aside, and what the next start will find.
func (t *Applied) details() (out page.Lines) {
	d := t.Done
	out.Add("")
	out.Add(t.written()...)
	if m := d.Plan.Manifest; m != nil {
		out.Row(2, "planned from", page.Citation(m))
	}
	var logs words.Phrases
	for _, s := range d.Starts {
		for _, p := range s.Partitions {
			logs.Addf("%s: %s, loads without truncation, %s", p.Dir, logRange(p.LogStartOffset, p.LogEndOffset), words.Quantity(len(p.Epochs), "epoch"))
		}
	}
	if d.Plan.AfterCrash != nil && d.Complete() { // nearly every log has changed, and the plan has listed them
		out = slices.Concat(out, crashRows(d.Plan), t.cautions(), t.dropped(0))
	} else if d.Plan.Inseparable() != nil {
		out.Add(t.dropped(0)...)
	} else {
		out = slices.Concat(out, page.LabelRows("start", logs, maxApplied, "repair.json"), t.cautions(), t.dropped(maxApplied))
	}
	return out
}

// logRange formats the offsets [start, end) of a log.
func logRange(start, end int64) string {
	if start >= end {
		return fmt.Sprintf("empty at offset %d", end)
	}
	return words.Offsets(start, end)
}

func (t *Applied) verdict() []string {
	d := t.Done
	damaged := d.Plan.StayDamaged()
	if t.Unshown != nil {
		return t.Unshown.result(words.If(d.Complete() && d.Plan.Findings()+len(damaged) == 0, "REPAIRED", "REPAIRED IN PART"))
	}
	head := words.Quantity(len(d.Carried), "action") + " carried out"
	switch {
	case !d.Complete():
		return page.Wrap("REPAIRED IN PART  ", head+", but part of the plan was not")
	case t.Remaining != nil && d.Plan.Findings() > 0:
		return page.Wrap("REPAIRED IN PART  ", head+" in place and verified, but "+words.Count(d.Plan.Findings(), "finding above is", "findings above are")+" not repaired")
	case len(damaged) > 0:
		return page.Wrap("REPAIRED IN PART  ", head+" in place and verified, but "+words.Few(damaged, page.ShownNames)+" still "+words.Plural(len(damaged), "has", "have")+" to be fetched again")
	case d.Out == "":
		return page.Wrap("REPAIRED  ", head+" in place and verified against the plan")
	}
	return page.Wrap("REPAIRED  ", head+" into "+d.Out+" and verified against the plan")
}

func (t *Applied) written() []string {
	f := &t.Done.Files
	var parts words.Phrases
	add := func(n int, what string) {
		if n > 0 {
			parts.Add(words.Comma(n) + " " + what)
		}
	}
	add(f.Copied, "copied")
	add(f.Cloned, "cloned (blocks shared)")
	add(f.Linked, "hard-linked to the input")
	add(f.Resumed, "kept from the previous run")
	add(f.Composed, "assembled from intact batches")
	add(f.Rebuilt, "rebuilt from the logs")
	add(f.Written, "written")
	return page.LabelRow(2, "files", cmp.Or(strings.Join(parts, ", "), "none")+"; "+words.Bytes(max(f.Bytes, 0))+words.Prefixed(" in ", t.Lasted))
}

// droppedOffsets returns the ranges that an action has removed as damaged. The start and end of the log do not show them.
func droppedOffsets(p *plan.Plan, a *plan.Action) (ranges []string) {
	for _, l := range a.Loses {
		if a.Kind == plan.Quarantine && !p.StaysOnBroker(a, &l) {
			ranges = append(ranges, words.Offsets(l.From, l.To))
		}
	}
	return ranges
}

// maxCautions is how many cautions are printed.
const maxCautions = 8

// cautions lists the consequences that the result itself no longer shows: dropped committed offsets, and
// transactions with a changed outcome.
func (t *Applied) cautions() []string {
	carried := map[string]bool{}
	for _, id := range t.Done.Carried {
		carried[id] = true
	}
	return cautionsOf(t.Done.Plan, lists.Filter(t.Done.Plan.Actions, func(a plan.Action) bool { return carried[a.ID] }), "repair.json")
}

// cautionsOf is cautions for some actions of a plan. rest says where to find those that do not fit.
func cautionsOf(p *plan.Plan, actions []plan.Action, rest string) []string {
	var said words.Phrases
	earlier := cautions{}
	for _, a := range actions {
		if a.Committed != nil && (p.AfterCrash == nil || len(a.Loses) > 0) {
			said.Addf("%s: %s (%s)", a.Partition, earlier.committed(&a), a.ID)
		}
		if dropped := droppedOffsets(p, &a); len(dropped) > 0 && a.Committed == nil {
			said.Addf("%s: this replica has lost records at %s (%s)", a.Partition, words.Few(dropped, 3), a.ID)
		}
		for j := range a.Transactions {
			said.Addf("%s: %s (%s)", a.Partition, earlier.transaction(&a, &a.Transactions[j]), a.ID)
		}
	}
	return append(page.LabelRows("caution", said, maxCautions, rest), sideEffects(p, actions)...)
}

// dropped says which bytes are not in the result, and where they are now. It lists at most limit pieces.
func (t *Applied) dropped(limit int) []string {
	d := t.Done
	if len(d.Dropped) == 0 {
		return page.LabelRow(2, "set aside", "nothing")
	}
	var bytes int64
	for _, x := range d.Dropped {
		bytes += x.To - x.From - x.HoleBytes
	}
	where := path.Join(d.Out, "lost+found")
	if d.Out == "" {
		where = ""
		if len(d.Backups) > 0 {
			where = d.Backups[0]
		}
	}
	out := page.LabelRow(2, "set aside", words.Bytes(bytes)+" of the inputs ("+words.Quantity(len(d.Dropped), "piece")+") are not in the result, and are kept in "+where)
	if limit == 0 {
		return out
	}
	var pieces words.Phrases
	for _, x := range d.Dropped {
		pieces.Addf("%s  %s (%s)", x.Kept, bytesOf(&x), x.Action)
	}
	return append(out, page.LabelRows("", pieces, limit, words.If(d.Out == "", "repair.json", "lost+found/manifest.json"))...)
}

// bytesOf says which bytes of a file were dropped.
func bytesOf(x *plan.Dropped) string {
	switch {
	case x.To == x.From:
		return "empty"
	case x.From == 0:
		return words.Comma(x.To-x.HoleBytes) + " bytes"
	}
	return fmt.Sprintf("%s bytes from position %d", words.Comma(x.To-x.From-x.HoleBytes), x.From)
}

// Steps returns what remains to be done.
func (t *Applied) Steps() steps.List {
	if t.Remaining != nil {
		return *t.Remaining
	}
	var patches []string
	if t.Patches != nil {
		patches = *t.Patches
	}
	return runbook.AfterApply(t.Done, patches, t.CommandConfig)
}

// next says how to revert the repair, and gives the steps.
func (t *Applied) next() (out []string) {
	if backups := t.Done.Backups; len(backups) > 0 && t.Brief {
		out = []string{undoLine(backups[0])}
	} else if len(backups) > 0 { // keep the command inside a sentence, so that it is not mistaken for a step
		out = []string{"Until a broker starts, this can be reverted with " + visible.Command("kafsck", "repair", "undo", backups[0])}
	}
	if t.Brief {
		return append(out, t.Steps().Lines(false)...)
	}
	return t.Steps().After(out, true)
}
