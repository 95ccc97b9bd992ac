package diagnosis

import (
	"cmp"
	"fmt"
	"io"
	"slices"

	"kafsck/commitment"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/terminal"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/report/internal/page"
)

// maxLines is what fits on a small terminal. A loss in several partitions and a hot copy get more.
const maxLines = 20

// Print writes the verdict. bits is its exit code.
func (t *Triage) Print(w io.Writer, bits int) error {
	v := &t.verdict
	t.finish()
	var top, bottom []string
	switch class := v.Class(); {
	case v.Known.AtRisk.Partitions > 0: // no all-clear while a start can still lose records
	case class <= verdict.Warning && bits == 0:
		top = append(page.Headline(t.Scope.Quick.Word(verdict.OK.Word()), t.allClear()), t.conditionLines()...)
	case class <= verdict.NoLeader && t.Scope.Divergences == 0:
		bottom = append(page.Headline("", "Apart from that: "+t.allClear()), t.conditionLines()...)
	}
	summary, items := t.summary()
	summary, items = t.atRiskSummary(summary, items)
	if advice := page.AdviceLines("", v.Advice, page.ShowsAll(t.Paths)); len(summary) > 0 && !page.ShowsDetail(t.Paths) && len(v.Advice.ExtendFirst) == 0 {
		summary = append(summary, advice...) // keep the advice next to the loss
	} else {
		bottom = append(bottom, advice...)
	}
	crashes := page.CrashLines(t.Paths, &v.Crashes)
	if v.Class() == verdict.Undetermined && v.OnlyCrashed() { // nothing is worse, so they come first
		top, crashes = append(top, crashes...), nil
	}
	advised := len(bottom)
	bottom = slices.Concat(bottom, page.BetterCopy(v), t.footer(), terminal.Render(t.next()))
	// On a narrow terminal the same text takes more lines.
	budget := max(maxLines, maxLines*words.DefaultWidth/words.Width())
	if len(summary) > 0 || len(t.Scope.HotCopies) > 0 || v.Crashes.Open() {
		budget += maxLines / 2 // their advice must not crowd out other headlines
	}
	lines := slices.Concat(top, summary, t.fit(items, budget-len(top)-page.LineCount(bottom)), crashes, bottom[:advised], terminal.Render(t.wayBack().TopicBlocks()), bottom[advised:])
	return page.Write(w, lines)
}

// finish completes the verdict after the last partition, and sorts the items worst first.
func (t *Triage) finish() {
	v := &t.verdict
	if empty := t.Scope.Partitions == 0 && t.Scope.MetadataLogs == 0; empty && !v.Empty {
		v.Empty = true
		t.items = append(t.items, item{class: verdict.Undetermined, prose: v.Headline(verdict.Undetermined), next: t.Paths.Again("check")})
	}
	slices.SortStableFunc(t.items, func(a, b item) int {
		return cmp.Or(cmp.Compare(b.class, a.class), verdict.Compare(b.totals, a.totals))
	})
}

// summary reports a loss in several partitions by event, and returns the items left to show.
func (t *Triage) summary() (lines []string, rest []item) {
	n := t.verdict.Gone.Partitions // their items come first
	if n < 2 {
		return nil, t.items
	}
	lines = page.LossSummary(t.Paths, &t.verdict)
	switch {
	case page.ShowsDetail(t.Paths):
		return append(lines, page.LossTable(t.Paths, &t.verdict)...), t.items
	case n > page.FewPartitions:
		return append(lines, page.LossTable(t.Paths, &t.verdict)...), t.items[n:]
	}
	for i := range t.items[:n] {
		lines = append(lines, page.Wrap(page.BodyPad, t.items[i].short)...)
	}
	return lines, t.items[n:]
}

// atRiskSummary replaces the items of several partitions at risk after a crash with one summary.
func (t *Triage) atRiskSummary(lines []string, items []item) ([]string, []item) {
	v := &t.verdict
	if len(v.Advice.ExtendFirst) == 0 || v.AtRisk.Partitions < 2 || page.ShowsDetail(t.Paths) {
		return lines, items
	}
	var topics page.Tallies
	items = slices.DeleteFunc(slices.Clone(items), func(it item) bool {
		if it.class == verdict.AtRisk {
			topics.Add(it.topic)
		}
		return it.class == verdict.AtRisk
	})
	return slices.Concat(lines, page.CaseHeadline(v, verdict.AtRisk), page.LabelRow(page.BodyIndent, "topics", topics.String()),
		page.LabelRow(page.BodyIndent, "recoverable", page.RecoverableProse(v.AtRisk))), items
}

// allClear returns the sentence of an OK, with its limits.
func (t *Triage) allClear() string {
	said := t.Scope.Known.NothingLost() + ", nothing is damaged"
	if len(t.Scope.Absent) > 0 {
		said = t.Scope.Known.NothingLost() + " as far as these inputs show, nothing is damaged"
	}
	switch {
	case t.Scope.Partitions == 0:
		return "cluster metadata only (" + words.Count(t.Scope.MetadataLogs, "metadata log", "metadata logs") + "): it is intact. No partition is among these inputs, so no records were checked"
	case t.Scope.Known.Any():
	case t.Scope.Removed == t.Scope.Partitions:
	case t.Scope.Compared == 0:
		said = "nothing is damaged; these inputs have only one replica of each partition, so nothing was compared"
	case t.Scope.Compared < t.Scope.Partitions-t.Scope.Removed:
		said += fmt.Sprintf(", and the replicas agree (%s had only one replica among these inputs)", words.Count(t.Scope.Partitions-t.Scope.Removed-t.Scope.Compared, "partition", "partitions"))
	default:
		said += ", and the replicas agree"
	}
	if t.Scope.Behind > 0 {
		said += words.If(t.Scope.Known.Any(), "", ", apart from normal follower lag")
	}
	if n := t.Scope.Losses[commitment.No]; n > 0 {
		said += "; see the note on records that were never committed"
	}
	return t.Scope.Quick.Limit(said)
}

// conditions returns what must be true for an OK to hold. There is none if the verdict is worse than a warning.
func (t *Triage) conditions() (out []string) {
	for _, c := range page.Conditions(t.Scope) {
		// After a known unclean election, a caution replaces the doubt about a later one.
		if t.verdict.Class() <= verdict.Warning && (t.unclean == 0 || c.Text != page.LaterElection(t.Scope)) {
			out = append(out, c.Text)
		}
	}
	return out
}

func (t *Triage) conditionLines() (out []string) {
	if t.verdict.Class() <= verdict.Warning && t.unclean > 0 {
		out = page.Headline("CAUTION", words.Count(t.unclean, "partition", "partitions")+" had an unclean election and may have lost records. Add the leaders' disks to find out.")
	}
	for _, text := range t.conditions() {
		out = append(out, page.Headline("ONLY IF", visible.Escape(text))...)
	}
	return out
}

// fit lays out the items in at most room lines. Every group of items gets a headline, and the remaining room goes
// to their details, worst first. Whatever is left out is counted.
func (t *Triage) fit(items []item, room int) []string {
	var all []string
	for i := range items {
		all = append(append(all, items[i].head()...), items[i].body...)
	}
	// If many partitions lost records, details of single partitions would distract from the summary.
	groups := groupItems(items)
	repeats := slices.ContainsFunc(groups, func(g []item) bool { return g[0].class == verdict.Undetermined && len(g) > page.ShownNames })
	if len(all) <= room && t.verdict.Gone.Partitions <= page.FewPartitions && !repeats || page.ShowsDetail(t.Paths) {
		return all
	}
	heads := make([][]string, len(groups))
	used := 0
	for i, g := range groups {
		heads[i] = g[0].head()
		if len(g) > 1 {
			word, prose := t.groupHead(g)
			heads[i] = page.Wrap(word, prose+":")
		}
		if i > 0 && used+len(heads[i]) >= room {
			rest := 0
			for _, g := range groups[i:] {
				rest += len(g)
			}
			return append(slices.Concat(heads[:i]...), fmt.Sprintf("… and %s: %s", words.Count(rest, "more result", "more results"), t.moreOf(groups[i][0].class)))
		}
		used += len(heads[i])
	}
	left := room - used
	var lines []string
	for i, g := range groups {
		later := 0 // groups that should get some room as well
		for _, o := range groups[i+1:] {
			if len(o) > 1 || len(o[0].body) > 0 {
				later++
			}
		}
		inner := t.groupBody(g, left-2*min(later, 2))
		if len(g) > 1 && len(inner) == 0 { // nothing follows its colon
			word, prose := t.groupHead(g)
			head := page.Wrap(word, prose+":"+placesOf(g))
			if len(head) > len(heads[i])+max(left, 0) || placesOf(g) == "" {
				head = page.Wrap(word, prose)
			}
			left -= len(head) - len(heads[i])
			heads[i] = head
		}
		lines = append(append(lines, heads[i]...), inner...)
		left -= len(inner)
	}
	return lines
}

// groupBody returns what follows the headline of a group, in at most room lines.
func (t *Triage) groupBody(g []item, room int) []string {
	more := fmt.Sprintf("%*s… more: %s", page.BodyIndent, "", t.moreOf(g[0].class))
	if len(g) == 1 {
		switch body := g[0].body; {
		case len(body) <= room:
			return body
		case room < 2:
			return nil // the headline stands alone, and Next says where the rest is
		default:
			n := room - 1
			for n > 0 && g[0].breaks != nil && !slices.Contains(g[0].breaks, n) {
				n--
			}
			return append(slices.Clone(body[:n]), more)
		}
	}
	if len(g) > page.ShownNames && g[0].topic != "" {
		return topicRows(g, room)
	}
	var lines []string
	for i := range g {
		row := page.Wrap(fmt.Sprintf("%*s", page.BodyIndent, ""), cmp.Or(g[i].short, g[i].prose))
		last := i+1 == len(g)
		if len(lines)+len(row) > room || !last && len(lines)+len(row) == room {
			if i == 0 {
				return nil
			}
			return append(lines, fmt.Sprintf("%*s… and %s: %s", page.BodyIndent, "", words.Comma(len(g)-i)+" more", t.moreOf(g[0].class)))
		}
		lines = append(lines, row...)
	}
	return lines
}

// topicRows sums up many items by topic, with one example, in at most room lines.
func topicRows(g []item, room int) []string {
	var topics page.Tallies
	for i := range g {
		topics.Add(cmp.Or(g[i].topic, "log directories"))
	}
	lines := page.LabelRow(page.BodyIndent, "topics", topics.String())
	if len(lines) > room {
		return nil
	}
	example := page.LabelRow(page.BodyIndent, "for example", cmp.Or(g[0].short, g[0].prose))
	if g[0].class == verdict.NoLeader || len(lines)+len(example) > room {
		return lines
	}
	return append(lines, example...)
}

func (t *Triage) moreOf(c verdict.Class) string {
	if verb := detailVerbs[c]; verb != "" {
		return t.Paths.Again(verb)
	}
	return t.Paths.Again("", "--full")
}

// groupItems groups the items by class and group, in the order of their first occurrence.
func groupItems(items []item) [][]item {
	var out [][]item
	index := map[string]int{}
	for _, it := range items {
		key := fmt.Sprint(it.class, it.group)
		i, ok := index[key]
		if !ok {
			i = len(out)
			index[key] = i
			out = append(out, nil)
		}
		out[i] = append(out[i], it)
	}
	return out
}

// groupHead sums up several items on one line.
func (t *Triage) groupHead(g []item) (word, prose string) {
	switch first := &g[0]; first.class {
	case verdict.OK:
		prose = words.Count(len(g), "note", "notes") + " of one kind"
	case verdict.Damaged, verdict.Warning:
		prose = fmt.Sprintf("%s (%s)", words.Count(len(g), "finding", "findings"), first.group)
	default:
		prose = t.verdict.Headline(first.class)
	}
	return fmt.Sprintf("%-6s ", g[0].word()), prose
}

// placesOf names the partitions or brokers that a group of findings is about.
func placesOf(g []item) string {
	const most = 3
	var where []string
	for i := range g {
		if w := g[i].where; w != "" && !slices.Contains(where, w) {
			where = append(where, w)
		}
	}
	return words.Prefixed(" ", words.Some(where, most))
}

// footer returns the remarks on the verdict, its limits, and what was checked.
func (t *Triage) footer() (out []string) {
	for _, sentence := range slices.Concat(t.limits(), t.remarks(page.ShowsDetail(t.Paths))) {
		out = append(out, page.Wrap("", sentence)...)
	}
	out = append(out, page.RebuildLines(t.Paths, t.Scope)...)
	if t.verdict.Class() <= verdict.Warning || page.ShowsDetail(t.Paths) { // during an incident it would only distract
		out = append(out, terminal.Render(t.wayBack().RetentionBlocks())...)
	}
	return append(out, page.ScopeLine(t.Scope, t.checked()))
}

func (t *Triage) wayBack() narrate.WayBack { return page.WayBack(t.Paths, &t.verdict) }

// limits says what cannot be seen because an input is missing.
func (t *Triage) limits() (out []string) {
	if t.elsewhere > 0 {
		out = append(out, "These inputs are one broker's data. "+words.Count(t.elsewhere, "partition is", "partitions are")+" led by other brokers, so a loss there cannot be seen.")
	}
	out = append(out, page.Limits(t.Scope)...)
	if hint := page.QuorumHint(t.Paths, t.Scope); hint != "" && !t.Scope.Metadata.Absent {
		out = append(out, hint)
	}
	return out
}

// remarks returns the facts that are no problem in themselves. Without all, it leaves out those that ask nothing of the reader.
func (t *Triage) remarks(all bool) (out []string) {
	say := func(format string, args ...any) { out = append(out, fmt.Sprintf(format, args...)) }
	if t.unjudged > 0 {
		say("%s no leader. Some replicas are not among these inputs, so an unclean election may lose records.", words.Count(t.unjudged, "partition has", "partitions have"))
	}
	if t.leaderless > 0 && all {
		say("%s no leader, but would lose nothing in an election.", words.Count(t.leaderless, "partition has", "partitions have"))
	}
	out = append(out, narrate.CrashRemarks(t.verdict.Crashes.List())...)
	if t.removed > 0 && len(t.verdict.Remains.Deleted()) == 0 {
		say("%s to a deleted topic, so missing records there are not counted as lost.", words.Count(t.removed, "partition belongs", "partitions belong"))
	}
	if t.retried > 0 {
		say("%s not lost but written again at another offset, by an idempotent retry.", words.Count(t.retried, "record was", "records were"))
	}
	if all {
		for _, code := range t.noteOrder {
			say("Harmless: %s × %s, such as: %s.", words.Comma(t.notes[code].n), code, t.notes[code].example)
		}
	}
	return out
}

// checked says what was checked.
func (t *Triage) checked() string {
	if t.Scope.Batches > 0 && t.verdict.Class() <= verdict.Warning {
		return page.ScopeProse(t.Scope) + "; records inside batches were not decoded (kafsck check --level records)"
	}
	return page.ScopeProse(t.Scope)
}

// next returns the commands to run now. Saving lost records comes before anything that changes a log.
func (t *Triage) next() narrate.Blocks {
	if len(t.items) == 0 && t.Scope.Partitions == 0 {
		return page.NextBlocks(t.Paths.Again("history"))
	}
	if extend := page.ExtendBlocks(t.Paths, &t.verdict); len(extend) > 0 {
		return extend
	}
	classes := t.verdict.Classes()
	plan, _ := planCommand(&t.plan, t.Paths)
	if w := t.Scope.Wait(); w.Any() {
		return page.WaitBlocks(w, nil, page.ExportCommand(t.Paths, t.verdict.Missing()), plan)
	}
	if len(classes) == 0 && t.verdict.Known.Any() {
		plan = "" // notes alone do not reopen a closed incident
	}
	worse := slices.ContainsFunc(classes, func(c verdict.Class) bool { return c > verdict.Damaged && c != verdict.Repairable })
	if plan != "" && !worse {
		next := page.NextBlocks(plan)
		if t.plan.Salvage {
			next.Command(6, salvageInstead, t.Paths.Again("salvage"))
		}
		return next
	}
	first := page.ExportCommand(t.Paths, t.verdict.Missing())
	for i := 0; first == "" && i < len(t.items); i++ {
		first = t.items[i].next
		if verb := detailVerbs[t.items[i].class]; first == "" && verb != "" {
			first = t.Paths.Again(verb)
		}
	}
	if first == "" && t.unclean > 0 {
		first = t.Paths.Again("history")
	}
	if first == "" && t.verdict.OnlyCrashed() && !slices.ContainsFunc(t.verdict.Crashes.List(), func(e verdict.CrashEvent) bool { return e.Pending }) {
		return page.AcceptSteps(t.Paths)
	}
	if first == "" && plan == "" && len(classes) == 0 && !t.Scope.Preliminary {
		first = t.Paths.InFull
	}
	next := page.NextBlocks(first, page.ElectCommand(t.Paths, &t.verdict), plan)
	if first == t.wayBack().ExportStrays() {
		next = slices.Insert(next, 1, t.wayBack().AdoptStrays()...)
	}
	if m := t.Scope.Metadata; len(next) == 0 && t.Scope.WithoutMetadata > 0 && m.ZooKeeper && !m.Unusable {
		next.Text(0, "Next: add a copy of ZooKeeper's version-2 directory (from dataDir and dataLogDir), or its bundle, and run kafsck again.")
	}
	return next
}
