package diagnosis

import (
	"cmp"
	"fmt"
	"io"
	"slices"

	"kafsck/commitment"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/report/internal/page"
)

// maxLines is what fits on a small terminal. A loss in several partitions and a hot copy get more.
const maxLines = 20

// Print writes the verdict. bits are the exit bits that it leads to.
func (t *Triage) Print(w io.Writer, bits int) error {
	v := &t.verdict
	if v.Empty = t.Scope.Partitions == 0 && t.Scope.MetadataLogs == 0; v.Empty {
		t.items = append(t.items, item{class: verdict.Undetermined, prose: v.Headline(verdict.Undetermined), next: t.Paths.Again("check")})
	}
	slices.SortStableFunc(t.items, func(a, b item) int {
		return cmp.Or(cmp.Compare(b.class, a.class), verdict.Compare(b.totals, a.totals))
	})
	var top, bottom []string
	switch class := v.Class(); {
	case v.Known.AtRisk.Partitions > 0: // no all-clear while a start can still lose records
	case class <= verdict.Warning && bits == 0:
		top = append(page.Headline(verdict.OK.Word(), t.allClear()), t.conditions()...)
	case class <= verdict.NoLeader && t.Scope.Divergences == 0:
		bottom = append(page.Headline("", "Apart from that: "+t.allClear()), t.conditions()...)
	}
	summary, items := t.summary()
	summary, items = t.atRiskSummary(summary, items)
	if advice := page.AdviceLines("", v.Advice, page.ShowsAll(t.Paths)); len(summary) > 0 && !page.ShowsDetail(t.Paths) && len(v.Advice.ExtendFirst) == 0 {
		summary = append(summary, advice...) // next to the records that it speaks of
	} else {
		bottom = append(bottom, advice...)
	}
	crashes := page.CrashLines(t.Paths, &v.Crashes)
	if v.Class() == verdict.Undetermined && v.OnlyCrashed() { // nothing is worse, so they come first
		top, crashes = append(top, crashes...), nil
	}
	bottom = slices.Concat(bottom, page.BetterCopy(v), t.footer(), t.next())
	// On a narrow terminal the same text takes more lines.
	budget := max(maxLines, maxLines*words.DefaultWidth/words.Width())
	if len(summary) > 0 || len(t.Scope.HotCopies) > 0 || v.Crashes.Open() {
		budget += maxLines / 2 // their advice must not crowd out other headlines
	}
	lines := slices.Concat(top, summary, t.fit(items, budget-len(top)-page.LineCount(bottom)), crashes, bottom)
	return page.Write(w, lines)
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

// atRiskSummary adds what an extension of the replicas saves in several partitions, in place of their items.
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

// allClear says what was not found, and how far that goes.
func (t *Triage) allClear() string {
	said := t.Scope.Known.NothingLost() + ", nothing is damaged"
	if len(t.Scope.Absent) > 0 {
		said = t.Scope.Known.NothingLost() + " as far as these inputs show, nothing is damaged"
	}
	switch {
	case t.Scope.Partitions == 0:
		return "cluster metadata only (" + words.Count(t.Scope.MetadataLogs, "metadata log", "metadata logs") + "): nothing is damaged there; no partition is among these inputs, so nothing can be said about records"
	case t.Scope.Known.Any():
	case t.Scope.Compared == 0:
		said = "nothing is damaged; one replica of each partition is among these inputs, so nothing was compared"
	case t.Scope.Compared < t.Scope.Partitions:
		said += fmt.Sprintf(", and the replicas agree (%s had nothing to compare with)", words.Count(t.Scope.Partitions-t.Scope.Compared, "partition", "partitions"))
	default:
		said += ", and the replicas agree"
	}
	if t.Scope.Behind > 0 {
		said += fmt.Sprintf(" (%s not fetched everything yet, which is normal)", words.Count(t.Scope.Behind, "follower has", "followers have"))
	}
	if n := t.Scope.Losses[commitment.No]; n > 0 {
		said += "; see the note on records that were never committed"
	}
	return said
}

// conditions says what an all-clear does not cover; nothing for a worse verdict.
func (t *Triage) conditions() []string {
	if t.verdict.Class() > verdict.Warning {
		return nil
	}
	if t.unclean == 0 {
		return page.LaterElectionLines(t.Scope)
	}
	return page.Wrap("CAUTION ", words.Count(t.unclean, "partition", "partitions")+" had an unclean election and may have lost records. Add the leaders' disks to find out.")
}

// fit lays out the items in room lines: every group of items gets its headline,
// and what is left of the room goes to their proof, worst first. Nothing is left
// out in silence.
func (t *Triage) fit(items []item, room int) []string {
	var all []string
	for i := range items {
		all = append(append(all, items[i].head()...), items[i].body...)
	}
	// Below the summary of a wide loss, the proof of single partitions would only distract.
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
			return append(slices.Concat(heads[:i]...), fmt.Sprintf("… and %s: %s", words.Count(rest, "more thing", "more things"), t.moreOf(groups[i][0].class)))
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

// groupItems splits the items into runs of one class and group.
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

// placesOf names what findings of one code are about: partitions, or the brokers themselves.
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

// footer returns the remarks that apply to the whole verdict: its limits and scope.
func (t *Triage) footer() []string {
	var out []string
	say := func(format string, args ...any) { out = append(out, page.Wrap("", fmt.Sprintf(format, args...))...) }
	if t.elsewhere > 0 {
		say("One broker's data alone: %s led by brokers that are not among these inputs, so losses there cannot be determined.", words.Count(t.elsewhere, "partition is", "partitions are"))
	}
	if t.unjudged > 0 {
		say("%s no leader. Some replicas are not among these inputs, so an unclean election may lose records.", words.Count(t.unjudged, "partition has", "partitions have"))
	}
	if t.leaderless > 0 {
		one, many := "partition has", "partitions have"
		if slices.ContainsFunc(t.items, func(it item) bool { return it.class == verdict.NoLeader || it.class == verdict.LosesAnyway }) {
			one, many = "other partition has", "other partitions have"
		}
		say("%s no leader, as after a clean stop; whoever is elected, nothing is lost there.", words.Count(t.leaderless, one, many))
	}
	out = append(out, page.CrashRemarks(&t.verdict.Crashes)...)
	if t.removed > 0 {
		say("%s to a topic that was deleted: nothing there is a loss.", words.Count(t.removed, "partition belongs", "partitions belong"))
	}
	if t.retried > 0 {
		say("%s written again at another offset by an idempotent retry: no loss.", words.Count(t.retried, "record was", "records were"))
	}
	if n := len(t.noteOrder); n > 0 {
		first := t.notes[t.noteOrder[0]]
		line := visible.Escape(first.summaries[0])
		switch len(first.summaries) {
		case 1:
		case 2:
			line += "; " + visible.Escape(first.summaries[1])
		default:
			line += "; and others"
		}
		if first.n > 1 {
			line = fmt.Sprintf("%s × %s (%s)", words.Comma(first.n), t.noteOrder[0], line)
		}
		if n > 1 {
			line += fmt.Sprintf(", and %s", words.Count(n-1, "other kind of note", "other kinds of notes"))
		}
		say("Harmless: %s; all are in --json.", line)
	}
	out = append(out, page.LimitLines(t.Scope)...)
	checked := page.ScopeProse(t.Scope)
	if t.Scope.Batches > 0 && t.verdict.Class() <= verdict.Warning {
		checked += "; records inside batches were not decoded (kafsck check --level records)"
	}
	return append(out, page.ScopeLine(t.Scope, checked))
}

// next is the commands to run now. Saving lost records comes before anything that changes a log.
func (t *Triage) next() []string {
	if len(t.items) == 0 && t.Scope.Partitions == 0 {
		return page.NextSteps(t.Paths.Again("history"))
	}
	if extend := page.ExtendSteps(t.Paths, &t.verdict); len(extend) > 0 {
		return extend
	}
	classes := t.verdict.Classes()
	plan, alternative := planCommand(&t.plan, t.Paths)
	if w := t.Scope.Wait(); w.Any() {
		return page.WaitSteps(w, nil, page.ExportCommand(t.Paths, t.verdict.Missing()), plan)
	}
	if len(classes) == 0 && t.verdict.Known.Any() {
		plan = "" // notes alone do not reopen a closed incident
	}
	worse := slices.ContainsFunc(classes, func(c verdict.Class) bool { return c > verdict.Damaged && c != verdict.Repairable })
	if plan != "" && !worse {
		return append(page.NextSteps(plan), alternative...)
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
	return page.NextSteps(first, page.ElectCommand(t.Paths, &t.verdict), plan)
}
