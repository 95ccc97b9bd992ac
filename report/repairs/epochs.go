package repairs

import (
	"fmt"
	"io"
	"strings"

	"kafsck/epoch"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/repair/epochfile"
	"kafsck/report/page"
)

// RepairedEpochs prints the result of "repair epochs" for each leader-epoch-checkpoint.
type RepairedEpochs struct {
	Paths *page.Paths
	Scope *page.Scope
	Out   string // the directory as the user typed it
	Files []page.RepairedFile
}

// maxRefused is how many refused entries of one file are listed in text.
const maxRefused = 12

// Print writes the verdict, each file that was written, one line for each other file, and the commands that verify and
// install the new files.
func (t *RepairedEpochs) Print(w io.Writer) error {
	var changed, right []page.RepairedFile
	written := 0
	for _, f := range t.Files {
		if f.Written != "" {
			written++
		}
		isOnlyFile := len(t.Files) == 1 && f.Written != ""
		if f.Plan.Changed || f.Plan.Warning != "" || isOnlyFile {
			changed = append(changed, f)
		} else {
			right = append(right, f)
		}
	}
	out := page.Lines(t.verdict(written))
	for i := range changed {
		out.Add("")
		out.Add(t.file(&changed[i])...)
	}
	if len(right) > 0 {
		out.Add("")
	}
	for i := range right {
		if i == page.MaxListed {
			out.Add("… and " + words.Comma(len(right)-i) + " more that are already correct, all in --json")
			break
		}
		out.Wrap("", t.unchangedLine(&right[i]))
	}
	out.Add("")
	out.Add(t.next(changed)...)
	out.Add(page.CheckedLine(t.Scope))
	return page.Write(w, out)
}

func (t *RepairedEpochs) verdict(written int) []string {
	files := t.Files
	changed := len(changedFiles(files))
	total := words.Quantity(len(files), "leader-epoch-checkpoint file")
	right := total + words.If(len(files) > 1, " are", " is") + " already correct"
	out := t.Out
	switch {
	case written == 0:
		return page.Wrap("OK     ", right+": nothing was written")
	case changed == 0:
		return page.Wrap("OK     ", right+"; what was written to "+out+" is equivalent")
	case len(files) == 1 && files[0].Plan.Warning != "":
		return page.Wrap("CAUTION ", "a leader-epoch-checkpoint was written to "+out+", but it may lack earlier epochs")
	case len(files) == 1:
		return page.Wrap("WRONG  ", "the leader-epoch-checkpoint "+wrong(files[0].Plan)+"; a regenerated one was written to "+out)
	}
	return page.Wrap("WRONG  ", fmt.Sprintf("%s of %s; %s written to %s", words.Comma(changed), total, words.Quantity(written, "regenerated file"), out))
}

func wrong(p *epochfile.EpochPlan) string {
	switch {
	case p.Old.Absent:
		return "is missing"
	case p.Old.Malformed != nil:
		return "cannot be parsed"
	case len(p.Old.Loaded) == 0 && len(p.Entries) > 0:
		return "has no epoch that Kafka would load"
	}
	return "does not match its log"
}

func (t *RepairedEpochs) title(f *page.RepairedFile) string {
	p := f.Plan
	held := "no offsets"
	if p.LogStart < p.LogEnd {
		held = words.Offsets(p.LogStart, p.LogEnd)
	}
	return fmt.Sprintf("%s on broker %s (%s, %s)", f.Label, visible.Escape(p.Broker.Name), visible.Escape(p.Dir), held)
}

func (t *RepairedEpochs) file(f *page.RepairedFile) []string {
	p := f.Plan
	out := page.Lines{t.title(f)}
	say := func(label, prose string) { out.Row(2, label, prose) }
	say("old file", oldFile(p))
	say("written", visible.Escape(t.Out)+"/"+visible.Escape(f.Written))
	rows := page.Table{Header: []string{"", "", ""}, Wrap: true}
	for _, c := range p.Changes() {
		rows.Add(string(c.Op), fmt.Sprintf("%d %d", c.Epoch, c.StartOffset), c.Why)
	}
	if len(rows.Rows) == 0 {
		out.Add("                (no entries)")
	}
	out.Add(rows.Lines(strings.Repeat(" ", 2+page.LabelWidth))...)
	others := lists.Without(p.Refused, func(r epochfile.RefusedEntry) bool { return r.Source == epochfile.File })
	for i, r := range others {
		if i == maxRefused {
			say("", fmt.Sprintf("… and %d more, all in --json", len(others)-i))
			break
		}
		say("refused", refusedProse(&r))
	}
	for _, u := range p.Unknown {
		say("undetermined", u)
	}
	if p.Warning != "" {
		say("WARNING", p.Warning)
	}
	for _, n := range p.Notes {
		say("note", n)
	}
	return out
}

func refusedProse(r *epochfile.RefusedEntry) string {
	from := "batch headers"
	if r.Broker != nil {
		from = "broker " + r.Broker.Name
	}
	return fmt.Sprintf("entry \"%d %d\" from %s: %s", r.Epoch, r.StartOffset, from, r.Why)
}

func oldFile(p *epochfile.EpochPlan) string {
	o := &p.Old
	switch {
	case o.Absent && len(p.Entries) == 0:
		return "none, and none is needed: no batch has a leader epoch"
	case o.Absent:
		return "missing: after a clean stop Kafka would start with no epochs at all"
	case o.Malformed != nil:
		effect := words.If(o.Malformed.Unchecked, "the broker does not start", "Kafka takes the log directory offline")
		return "malformed, " + o.Malformed.String() + "; " + effect
	case !p.Changed:
		return "already correct"
	}
	return "Kafka would load " + entries(o.Loaded) + " from it"
}

func entries(c epoch.Cache) string {
	if len(c) == 0 {
		return "no epochs"
	}
	var parts words.Phrases
	for _, e := range c {
		parts.Addf("%d %d", e.Epoch, e.StartOffset)
	}
	return strings.Join(words.First(parts, 8), ", ")
}

// unchangedLine describes a file that needs no change.
func (t *RepairedEpochs) unchangedLine(f *page.RepairedFile) string {
	p := f.Plan
	line := t.title(f) + ": already correct, " + words.Count(len(p.Entries), "entry", "entries")
	if p.Old.Absent {
		line = t.title(f) + ": no file, and none is needed: no batch records an epoch"
	}
	odd := lists.Without(p.Refused, func(r epochfile.RefusedEntry) bool { return r.EmptyTail })
	if n := len(odd); n > 0 {
		r := &odd[0]
		from := "its file"
		switch {
		case r.Broker != nil:
			from = "broker " + r.Broker.Name
		case r.Source == epochfile.Headers:
			from = "a batch header"
		}
		line += fmt.Sprintf("; ignored the entry \"%d %d\" from %s", r.Epoch, r.StartOffset, from)
		if n > 1 {
			line += fmt.Sprintf(" and %d more (in --json)", n-1)
		}
	}
	return line
}

// maxCommands is how many files get commands of their own.
const maxCommands = 3

// next returns the commands that compare the files, install them, and verify the result.
func (t *RepairedEpochs) next(written []page.RepairedFile) []string {
	changed := lists.Filter(changedFiles(written), func(f page.RepairedFile) bool { return f.Plan.Warning == "" })
	if len(changed) == 0 {
		return nil
	}
	var diffs, moves words.Phrases
	note := "Install each file while its broker is stopped, and make the broker's user its owner. On the broker, replace these paths with its log directory"
	for _, f := range lists.Head(changed, maxCommands) {
		fresh := strings.TrimSuffix(t.Out, "/") + "/" + f.Written
		if !f.Plan.Old.Absent {
			diffs.Add("  " + visible.Command("diff", "-u", f.Typed, fresh))
			moves.Add("  " + visible.Command("mv", f.Typed, f.Typed+".damaged"))
		}
		moves.Add("  " + visible.Command("cp", "-p", fresh, f.Typed))
	}
	var out page.Lines
	if len(diffs) > 0 {
		out.Add("Compare:")
		out.Add(diffs...)
		note += ". Kafka ignores the old file that stays next to the new one"
	}
	out.Wrap("", note+":")
	out.Add(moves...)
	if n := len(changed); n > maxCommands {
		out.Add("  … and so on for all " + words.Comma(n) + " files")
	}
	return append(out, "Then verify: "+t.Paths.Again("epochs"))
}

func changedFiles(files []page.RepairedFile) []page.RepairedFile {
	return lists.Without(files, func(f page.RepairedFile) bool { return !f.Plan.Changed })
}
