package recovery

import (
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/repair"
	"kafsck/report/internal/page"
)

// Applied prints what carrying out a plan did.
type Applied struct {
	Done *repair.Done
	// Lasted is how long it took, in words.
	Lasted string
}

// maxApplied is how many partitions, and runs of dropped bytes, are printed.
const maxApplied = 12

// Print writes the verdict, what a start finds, what was dropped and where it lies, how to put
// the result in place, and the next command.
func (t *Applied) Print(w io.Writer) error {
	d := t.Done
	out := t.verdict()
	if r := d.Plan.Rebuilt; r != nil {
		out = append(aclWarning(r), out...)
	}
	out = append(append(out, ""), t.written()...)
	if m := d.Plan.Manifest; m != nil {
		out = append(out, page.LabelRow(2, "planned from", page.Citation(m))...)
	}
	var logs []string
	for _, s := range d.Starts {
		for _, p := range s.Partitions {
			logs = append(logs, fmt.Sprintf("%s: %s, nothing truncated, %s", visible.Escape(p.Dir), logRange(p.LogStartOffset, p.LogEndOffset), words.Count(len(p.Epochs), "epoch", "epochs")))
		}
	}
	if d.Plan.AfterCrash != nil && d.Complete() { // nearly every log has changed, and the plan has listed them
		out = slices.Concat(out, crashRows(d.Plan), t.cautions(), t.dropped(0))
	} else if d.Plan.Inseparable() != nil {
		out = append(out, t.dropped(0)...)
	} else {
		out = slices.Concat(out, page.LabelRows("start", logs, maxApplied, "repair.json"), t.cautions(), t.dropped(maxApplied))
	}
	for _, x := range d.NotDone {
		out = append(out, page.LabelRow(2, "not done", x.ID+": "+visible.Escape(x.Why))...)
	}
	for _, s := range d.Starts {
		if !s.OK {
			out = append(out, page.LabelRow(2, "start", "of "+visible.Escape(strings.Join(s.Roots, ", "))+" fails: "+visible.Escape(s.Why))...)
		}
	}
	for _, note := range d.Notes {
		out = append(out, page.LabelRow(2, "note", visible.Escape(note))...)
	}
	if len(d.Plan.Left) > 0 {
		out = append(append(out, "", "Not repaired:"), leftLines(d.Plan, false)...)
	}
	out = append(append(out, ""), t.next()...)
	return page.Write(w, out)
}

// logRange is the range of a log from start to end, exclusive.
func logRange(start, end int64) string {
	if start >= end {
		return fmt.Sprintf("empty at offset %d", end)
	}
	return words.Offsets(start, end)
}

func (t *Applied) verdict() []string {
	d := t.Done
	head := words.Count(len(d.Carried), "action", "actions") + " carried out"
	switch {
	case !d.Complete():
		return page.Wrap("REPAIRED IN PART  ", head+", but part of the plan was not. Review the rest before you start a broker")
	case d.Out == "":
		return page.Wrap("REPAIRED  ", head+" in place and verified against the plan")
	}
	return page.Wrap("REPAIRED  ", head+" into "+visible.Escape(d.Out)+" and verified against the plan")
}

func (t *Applied) written() []string {
	f := &t.Done.Files
	var parts []string
	add := func(n int, what string) {
		if n > 0 {
			parts = append(parts, words.Comma(n)+" "+what)
		}
	}
	add(f.Copied, "copied")
	add(f.Cloned, "cloned (blocks shared)")
	add(f.Linked, "hard-linked to the input")
	add(f.Resumed, "kept from the previous run")
	add(f.Composed, "assembled from intact batches")
	add(f.Rebuilt, "rebuilt from the logs")
	add(f.Written, "written")
	if len(parts) == 0 {
		parts = []string{"none"}
	}
	line := strings.Join(parts, ", ") + "; " + words.Bytes(max(f.Bytes, 0))
	if t.Lasted != "" {
		line += " in " + t.Lasted
	}
	return page.LabelRow(2, "files", line)
}

// maxCautions is how many cautions are printed.
const maxCautions = 8

// cautions lists the consequences that the result itself no longer shows: dropped committed offsets, and
// transactions with a changed outcome.
func (t *Applied) cautions() []string {
	var said []string
	for i := range t.Done.Plan.Actions {
		a := &t.Done.Plan.Actions[i]
		if !slices.Contains(t.Done.Carried, a.ID) {
			continue
		}
		if a.Committed != nil && (t.Done.Plan.AfterCrash == nil || len(a.Loses) > 0) {
			said = append(said, fmt.Sprintf("%s: %s (%s)", a.Partition, a.Committed.Said(), a.ID))
		}
		for j := range a.Transactions {
			said = append(said, fmt.Sprintf("%s: %s (%s)", a.Partition, a.Transactions[j].Said(), a.ID))
		}
	}
	return page.LabelRows("caution", escapeAll(said), maxCautions, "repair.json")
}

// dropped says which bytes are not in the result, and where they lie. It lists at most limit pieces.
func (t *Applied) dropped(limit int) []string {
	d := t.Done
	if len(d.Dropped) == 0 {
		return page.LabelRow(2, "set aside", "nothing")
	}
	var bytes int64
	for _, x := range d.Dropped {
		bytes += x.To - x.From
	}
	where := path.Join(d.Out, "lost+found")
	if d.Out == "" {
		where = ""
		if len(d.Backups) > 0 {
			where = d.Backups[0]
		}
	}
	out := page.LabelRow(2, "set aside", fmt.Sprintf("%s of the inputs (%s) are not in the result, and are kept in %s", words.Bytes(bytes), words.Count(len(d.Dropped), "piece", "pieces"), visible.Escape(where)))
	if limit == 0 {
		return out
	}
	var pieces []string
	for _, x := range d.Dropped {
		pieces = append(pieces, fmt.Sprintf("%s  %s (%s)", visible.Escape(x.Kept), bytesOf(&x), x.Action))
	}
	return append(out, page.LabelRows("", pieces, limit, words.If(d.Out == "", "repair.json", "lost+found/manifest.json"))...)
}

// bytesOf says which bytes of a file were dropped.
func bytesOf(x *repair.Dropped) string {
	switch {
	case x.To == x.From:
		return "empty"
	case x.From == 0:
		return fmt.Sprintf("%s bytes", words.Comma(x.To))
	}
	return fmt.Sprintf("%s bytes from position %d", words.Comma(x.To-x.From), x.From)
}

// next says how to check the result and put it in place.
func (t *Applied) next() []string {
	d := t.Done
	switch {
	case d.Plan.AfterCrash != nil && d.OK() && t.extendedAll():
		return restartSteps(t.installSteps(), d.Plan, t.resultPaths())
	case d.Plan.Adopted != nil:
		return t.afterAdoption()
	case d.Plan.Rebuilt != nil:
		return t.afterRebuild()
	}
	check := "  " + onPaths(t.resultPaths(), "predict", "start")
	if d.Out == "" {
		return append([]string{"Check the result before you start the broker:", check}, t.undo()...)
	}
	if slices.ContainsFunc(d.Plan.Roots, func(r repair.Root) bool { return r.New }) {
		return append([]string{"Check the result:", "  " + onPaths([]string{d.Out}, "predict", "start")}, installSalvage(d.Plan, d.Out)...)
	}
	out := []string{"Check the result:", check}
	if !d.OK() {
		return append(out, page.Wrap("", "A broker would not start on this result. Fix the problems above, or keep using the old directory.")...)
	}
	out = append(out, page.Wrap("", "Run this on the stopped broker, and "+installNotes)...)
	for _, line := range t.installCommands(maxCommands) {
		out = append(out, "  "+line)
	}
	return out
}

// extendedAll reports whether no extend action was left out. Otherwise the start order still matters.
func (t *Applied) extendedAll() bool {
	actions := t.Done.Plan.Actions
	return !slices.ContainsFunc(t.Done.NotDone, func(n repair.NotDone) bool {
		i := slices.IndexFunc(actions, func(a repair.Action) bool { return a.ID == n.ID })
		return i < 0 || actions[i].Kind == repair.Extend
	})
}

// installSteps begins the steps of a repair that all brokers need before any of them starts.
func (t *Applied) installSteps() *page.Steps {
	s := new(page.Steps)
	if backups := t.Done.Backups; len(backups) > 0 { // not on a line of its own, where it would pass for a step
		s.Out = []string{"Until a broker starts, this can be reverted with " + visible.Command("kafsck", "repair", "undo", backups[0]), ""}
	} else {
		s.Step("Put the result in place. Run this on each stopped broker, and %s", installNotes)
		s.Run(t.installCommands(maxInstalls)...)
		if t.Done.Plan.Rebuilt != nil && slices.ContainsFunc(t.Done.Plan.Roots, func(r repair.Root) bool { return r.Source }) {
			s.Out = append(s.Out, page.Wrap("     ", "All other log directories stay as they are.")...)
		}
	}
	return s
}

func (t *Applied) undo() []string {
	if len(t.Done.Backups) == 0 {
		return nil
	}
	return []string{"To undo it, as long as no broker has run on it:", "  " + visible.Command("kafsck", "repair", "undo", t.Done.Backups[0])}
}

// resultPaths returns the repaired directories and the inputs that needed no repair. Without the latter, kafsck
// could take the wrong broker for the leader.
func (t *Applied) resultPaths() (paths []string) {
	d := t.Done
	if d.Out != "" {
		paths = append(paths, d.Out)
	}
	for i := range d.Plan.Roots {
		switch r := &d.Plan.Roots[i]; {
		case r.New && d.Out == "":
			paths = append(paths, r.Place)
		case !r.Bundle && !r.File && !r.New && !r.Earlier && (d.Out == "" || !isRepaired(d, i)):
			paths = append(paths, r.Path)
		}
	}
	return append(paths, d.Plan.Unused...)
}

const installNotes = "make the broker's user the owner of the new files. LOGDIR is its log directory. If LOGDIR is a mount point, do not run the mv command; move the contents of LOGDIR to a folder outside LOGDIR instead:"

// maxInstalls is for how many log directories the steps after a crash have commands.
const maxInstalls = 12

// installCommands puts the repaired directories on their brokers. The plan's paths are those of copies, so the
// commands use a placeholder.
func (t *Applied) installCommands(limit int) (out []string) {
	d, n := t.Done, 0
	for i := range d.Plan.Roots {
		r := &d.Plan.Roots[i]
		if !isRepaired(d, i) {
			continue
		}
		if n++; n > limit {
			return append(out, "… and so on for all directories of the result")
		}
		from, to, aside := path.Join(d.Out, r.Name), "LOGDIR", "LOGDIR.before-repair"
		if r.Partition { // an unknown folder inside a log directory would stop the broker
			dir := path.Base(strings.TrimSuffix(r.Path, "/"))
			from, to, aside = path.Join(d.Out, dir), "LOGDIR/"+dir, "LOGDIR.before-repair-"+dir
		}
		who := visible.Escape(r.Path)
		if r.Broker != nil {
			who += fmt.Sprintf(" (broker %d)", *r.Broker)
		}
		if out = append(out, "# "+who); r.New { // the controller's directory may be gone, or formatted again
			out[len(out)-1] = fmt.Sprintf("# controller %d", *r.Broker)
			out = append(out, visible.Command("mkdir", "-p", to))
		}
		out = append(out, visible.Command("mv", to, aside), visible.Command("cp", "-a", from+"/.", to))
	}
	return out
}

// isRepaired reports whether any action was applied to a root.
func isRepaired(d *repair.Done, root int) bool {
	return slices.ContainsFunc(d.Plan.Actions, func(a repair.Action) bool { return a.Root == root && slices.Contains(d.Carried, a.ID) })
}

func escapeAll(items []string) (escaped []string) {
	for _, s := range items {
		escaped = append(escaped, visible.Escape(s))
	}
	return escaped
}
