package repairs

import (
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/repair/plan"
	"kafsck/replica"
	"kafsck/report/page"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
	"kafsck/verdict/runbook"
)

// Salvage prints what a salvage would do, or did.
type Salvage struct {
	Plan  *plan.Plan
	Done  *plan.Done // nil if the plan was not applied
	Paths *page.Paths
	Scope *page.Scope
	File  string // the file that the plan was written to, or ""
	Args  []string
	// Lost is what kafsck loss counts in the same partitions.
	Lost verdict.Totals
}

// maxGaps and maxCopies limit the gaps and the copies that are printed for one partition.
const (
	maxGaps   = 8
	maxCopies = 6
)

// Print writes the headline, each partition or a table by topic, what is left out, and the next command.
func (t *Salvage) Print(w io.Writer) error {
	head := append(t.verdict(), page.HotCopyLines(t.Scope, "Gaps at the ends of these logs may be caused by the copying itself. Salvage a copy of stopped brokers instead.")...)
	list := slices.SortedStableFunc(slices.Values(t.Plan.Salvaged.Partitions), func(a, b plan.SalvagedPartition) int { return troubles(&b) - troubles(&a) })
	var body []string
	for i := range list {
		body = page.Paragraphs(body, t.partition(&list[i]))
		if len(body) > page.LongestText && !page.ShowsDetail(t.Paths) {
			break // the text will be folded anyway
		}
	}
	foot := []string{page.CheckedLine(t.Scope)}
	if len(list) > 1 && page.ShouldFold(t.Paths, len(list), slices.Concat(head, body, t.kept())) {
		body = salvageByTopic(list)
		if t.Done == nil {
			foot = append(foot, page.UnfoldHint(t.Paths, list[0].Partition, "salvage")...)
		} else {
			foot = append(foot, "Details of each partition are in gaps.json in the result.")
		}
	}
	return page.Write(w, page.Paragraphs(head, body, t.kept(), append(foot, t.next()...)))
}

func (t *Salvage) all() string { return words.If(t.Done != nil, "gaps.json", "--json") }

func troubles(p *plan.SalvagedPartition) int {
	switch {
	case p.Root < 0:
		return 3
	case len(p.Gaps) > 0:
		return 2
	case p.Other != nil, p.Unproven != nil, slices.ContainsFunc(p.Copies, func(c plan.SalvagedOf) bool { return c.Damaged > 0 }):
		return 1
	}
	return 0
}

func (t *Salvage) verdict() []string {
	s := t.Plan.Salvaged
	gaps, missing := s.Gaps()
	var batches, size int64
	var whole, none int
	for _, p := range s.Partitions {
		batches += p.Batches
		size += p.Bytes
		switch {
		case p.Root < 0:
			none++
		case len(p.Gaps) == 0:
			whole++
		}
	}
	label := words.If(t.Done == nil, "CAN BE SALVAGED  ", "SALVAGED  ")
	if len(s.Partitions) == 0 {
		return page.Wrap("NOTHING TO SALVAGE  ", "no copy of a partition among the inputs could be read")
	}
	if none == len(s.Partitions) {
		head := "no copy of " + words.Partitions(none) + " has an intact batch"
		if s.Apart() {
			head += " with a confirmed offset"
		}
		if t.unread() {
			head += " in what could be read"
		}
		if t.Done != nil {
			head += "; the bytes are kept in " + path.Join(t.Done.Out, "lost+found")
		}
		return page.Wrap("NOTHING TO SALVAGE  ", head)
	}
	head := fmt.Sprintf("%s of %s: %s (%s)", words.Comma(len(s.Partitions)-none), words.Partitions(len(s.Partitions)), words.Batches(batches), words.Bytes(size))
	switch {
	case gaps == 0 && none == 0:
		head += ", no gap"
	case gaps > 0:
		head += fmt.Sprintf("; %s in %s, where %s missing", words.Quantity(gaps, "gap"), words.Partitions(len(s.Partitions)-none-whole), words.Count(missing, "offset is", "offsets are"))
	}
	if none > 0 {
		head += "; no intact batch in " + words.Partitions(none)
	}
	if t.Done != nil {
		var at words.Phrases
		for _, name := range t.results() {
			at.Add(path.Join(t.Done.Out, name))
		}
		head += "; a broker would " + words.If(t.Done.Complete(), "load ", "fail to load ") + words.Few(at, 4) + words.If(t.Done.Complete(), " without truncating", " (see below)")
	}
	var rows narrate.Lines
	rows.Add("left out", excludedProse(s, "diverging from the chosen log", func(p *plan.SalvagedPartition) *plan.Apart { return p.Other }))
	rows.Add("left out", excludedProse(s, "not proved to belong to the chosen log", func(p *plan.SalvagedPartition) *plan.Apart { return p.Unproven }))
	rows.Add("left out", conflictsProse(s))
	rows.Add("caution", changedOutcomesProse(s))
	if slices.ContainsFunc(s.Partitions, func(p plan.SalvagedPartition) bool { return p.Revives }) {
		rows.Add("caution", "deleted keys may come back")
	}
	if s.OffLine() && t.Lost.Partitions > 0 {
		rows.Add("lost", t.Lost.Phrase()+", according to kafsck loss")
	}
	return append(page.Wrap(label, head), page.Narration(2, rows)...)
}

// unread reports whether a copy could not be read.
func (t *Salvage) unread() bool {
	return slices.ContainsFunc(t.Plan.Salvaged.Partitions, func(p plan.SalvagedPartition) bool {
		return slices.ContainsFunc(p.Copies, func(c plan.SalvagedOf) bool { return c.Error != "" })
	})
}

// excludedProse counts one kind of intact batches that are not in the result.
func excludedProse(s *plan.Salvaged, what string, of func(*plan.SalvagedPartition) *plan.Apart) string {
	var all plan.Apart
	n := 0
	for i := range s.Partitions {
		if a := of(&s.Partitions[i]); a != nil {
			if n++; n == 1 {
				all = *a
				continue
			}
			all.Batches += a.Batches
			all.Records += a.Records
		}
	}
	if n == 0 {
		return ""
	}
	in := words.Records(all.Records)
	if n == 1 {
		in += ", " + words.Offsets(all.From, all.To)
	}
	return fmt.Sprintf("%s %s (%s)", words.Batches(all.Batches), what, in)
}

// contradicted reports whether intact batches were left out of the result because other batches contradict them.
func (t *Salvage) contradicted() bool {
	return slices.ContainsFunc(t.Plan.Salvaged.Partitions, func(p plan.SalvagedPartition) bool { return p.Contradicted != nil })
}

// conflictsProse counts the intact batches that were left out for conflicting offsets.
func conflictsProse(s *plan.Salvaged) string {
	var batches, records int64
	at := ""
	n := 0
	for i := range s.Partitions {
		c := s.Partitions[i].Contradicted
		if c == nil {
			continue
		}
		batches += c.Batches
		records += c.Records
		if n++; c.From != nil {
			at = ", " + words.Offsets(*c.From, *c.To)
		}
	}
	if n == 0 {
		return ""
	}
	if n > 1 {
		at = ""
	}
	return words.Batches(batches) + " with conflicting offsets (" + words.Records(records) + at + ")"
}

func (t *Salvage) partition(p *plan.SalvagedPartition) []string {
	name := visible.Escape(p.Partition)
	if p.Root < 0 {
		out := page.Lines{name + "  nothing: " + visible.Escape(p.Why)}
		return append(out, t.copies(p)...)
	}
	if len(t.results()) > 1 {
		name += " in " + visible.Escape(t.Plan.Roots[p.Root].Name)
		if p.TopicID != "" {
			name += ", topic id " + visible.Escape(p.TopicID)
		}
	}
	head := name + "  " + logRange(p.LogStartOffset, p.LogEndOffset)
	if p.Records != nil {
		head += ", " + words.Records(*p.Records) + " in " + words.Batches(p.Batches)
	} else {
		head += ", " + words.Batches(p.Batches) + " of message format 0 or 1"
	}
	if len(p.Gaps) == 0 {
		head += ", no gap"
	}
	out := page.Lines{head}
	out.Row(2, "chosen log", p.Why)
	out.Add(t.copies(p)...)
	var gaps words.Phrases
	for i := range p.Gaps {
		gaps.Add(t.gap(p, &p.Gaps[i]))
	}
	out.Add(page.LabelRows(words.Quantity(len(gaps), "gap"), gaps, maxGaps, t.all())...)
	if p.Cleaned > 0 {
		out.Row(2, "cleaned", words.Quantity(p.Cleaned, "hole")+" between batches, left by compaction: no record is missing there")
	}
	if p.HighWatermark != nil {
		out.Row(2, "committed", fmt.Sprintf("high watermark %d: %s", *p.HighWatermark, p.HighWatermarkWhy))
	} else if p.Batches > 0 {
		out.Row(2, "committed", "no high watermark: "+p.HighWatermarkWhy)
	}
	out.Add(t.transactionRows(p)...)
	for _, n := range p.Notes {
		out.Row(2, "note", n)
	}
	return out
}

// copies says what each copy contributes to the result.
func (t *Salvage) copies(p *plan.SalvagedPartition) []string {
	var rows words.Phrases
	for i := range p.Copies {
		if c := &p.Copies[i]; i == p.Line || c.Taken != 0 || c.KeptBytes != 0 || c.Error != "" || len(p.Copies) <= 2 {
			rows.Add(t.copy(c))
		}
	}
	return page.LabelRows("from", rows, maxCopies, t.all())
}

func (t *Salvage) copy(c *plan.SalvagedOf) string {
	who := narrate.ReplicaName(c.Broker, replica.State(c.State))
	if c.Error != "" {
		return who + ": could not be read, so it was not used: " + c.Error
	}
	parts := []string{words.If(c.Taken > 0, words.Batches(c.Taken)+" used", "no batch needed")}
	if c.Damaged > 0 {
		parts = append(parts, words.Comma(c.Damaged)+" damaged")
	}
	if c.Doubles > 0 {
		parts = append(parts, words.Comma(c.Doubles)+" duplicate")
	}
	if x := c.Contradicted; x != nil {
		s := words.Comma(x.Batches) + " with conflicting offsets"
		if x.From != nil {
			s += " (" + words.Offsets(*x.From, *x.To) + ")"
		}
		parts = append(parts, s)
	}
	for what, a := range map[string]*plan.Apart{"diverging from the chosen log": c.Other, "not proved to belong to the chosen log": c.Unproven} {
		if a != nil {
			parts = append(parts, fmt.Sprintf("%s %s (%s)", words.Comma(a.Batches), what, words.Offsets(a.From, a.To)))
		}
	}
	slices.Sort(parts[1:])
	s := who + ": " + strings.Join(parts, ", ")
	if c.KeptBytes > 0 {
		s += "; " + words.Bytes(c.KeptBytes) + " saved in lost+found"
	}
	return s
}

// gapReasons explains each cause of a gap.
var gapReasons = map[plan.GapWhy]string{
	plan.GapDamaged:  "no copy has them intact",
	plan.GapMissing:  "in no copy",
	plan.GapUnproven: "the batches found there are not proved to belong to this log",
	plan.GapTail:     "no copy reaches these offsets",
}

// gapContents describes what a copy holds in a gap.
var gapContents = map[plan.GapHas]string{
	plan.HasDamage: "damaged", plan.HasNothing: "missing", plan.HasOther: "diverged", plan.HasUnproven: "unproven",
	plan.HasNotYet: "log starts later", plan.HasEnded: "log ends earlier", plan.HasUnread: "could not be read",
}

func (t *Salvage) gap(p *plan.SalvagedPartition, g *plan.Gap) string {
	s := words.Offsets(g.From, g.To)
	before := g.Before
	after := g.After
	switch {
	case before != nil && after != nil && *before == *after:
		s += fmt.Sprintf(" of epoch %d", *before)
	case before != nil && after != nil:
		s += fmt.Sprintf(" between epochs %d and %d", *before, *after)
	case before != nil:
		s += fmt.Sprintf(" after epoch %d", *before)
	case after != nil:
		s += fmt.Sprintf(" before epoch %d", *after)
	}
	s += ": " + gapReasons[g.Why]
	by := map[plan.GapHas][]string{}
	var kinds []plan.GapHas
	for i, h := range g.Has {
		if c := &p.Copies[i]; c.State == "live" || h != plan.HasNotYet && h != plan.HasEnded && h != plan.HasNothing {
			who := visible.Escape(c.Broker)
			if c.State != "live" {
				who += " " + c.State
			}
			if by[h] == nil {
				kinds = append(kinds, h)
			}
			by[h] = lists.AppendNew(by[h], who)
		}
	}
	var parts words.Phrases
	for _, h := range kinds {
		parts.Add(words.Named("broker", by[h], len(by[h])) + ": " + gapContents[h])
	}
	if len(parts) > 0 && (g.Why != plan.GapTail || len(kinds) > 1) {
		s += " (" + strings.Join(parts, "; ") + ")"
	}
	return s
}

// changedOutcomesProse counts the transactions whose outcome differs from that in the copies.
func changedOutcomesProse(s *plan.Salvaged) string {
	n, may := 0, ""
	for _, p := range s.Partitions {
		n += p.TransactionCount
		if p.TransactionCount > len(p.Transactions) || slices.ContainsFunc(p.Transactions, plan.PlanTxn.Unsure) {
			may = "may "
		}
	}
	if n == 0 {
		return ""
	}
	return words.Transactions(n) + " " + may + words.If(n == 1 && may == "", "has", "have") + " a different outcome than in the copies"
}

// transactionRows lists the transactions that lost their marker or changed their outcome.
func (t *Salvage) transactionRows(p *plan.SalvagedPartition) []string {
	var out page.Lines
	if p.OpenCount > 0 && len(p.Open) > 0 {
		byGap := 0
		for _, x := range p.Open {
			if x.Gap {
				byGap++
			}
		}
		s := words.Count(p.OpenCount, "transaction has", "transactions have") + " no marker in this log, so read_committed consumers stop at offset " + words.Comma(p.Open[0].From)
		if byGap > 0 {
			s += "; the marker of " + words.Plural(p.OpenCount, "it", words.Comma(byGap)+" of them") + " may have been in a gap"
		}
		out.Row(2, "open", s)
	}
	for i := range p.Transactions {
		if i == maxTransactions && p.TransactionCount > maxTransactions+1 {
			more := words.Transactions(p.TransactionCount - i)
			if p.TransactionCount > len(p.Transactions) {
				more += ", the first " + words.Comma(len(p.Transactions))
			}
			out.Row(2, "", "… and "+more+" more, in "+t.all())
			break
		}
		out.Row(2, words.When(i == 0, "txns"), p.Transactions[i].Said())
	}
	if p.Ended > 0 {
		out.Row(2, "ended", words.Count(p.Ended, "transaction reaches", "transactions reach")+" across a gap. If an ABORT marker was in the gap, aborted records may now read as committed")
	}
	return out
}

// kept says what is in lost+found.
func (t *Salvage) kept() []string {
	pieces, size := 0, int64(0)
	var byReason lists.Groups[string, plan.Edit]
	for action := range lists.Pointers(t.Plan.Actions) {
		for _, e := range action.Edits {
			if e.Op != plan.Keep {
				continue
			}
			pieces++
			size += e.Pieces[0].Length
			byReason.Add(e.Kept.Why, e)
		}
	}
	if pieces == 0 {
		return page.Wrap("Not in the result: ", "nothing. Every batch of the copies is in the result.")
	}
	where := "lost+found"
	if t.Done != nil {
		where = path.Join(t.Done.Out, "lost+found")
	}
	out := page.Wrap("Not in the result: ", fmt.Sprintf("%s in %s, saved unchanged in %s:", words.Bytes(size), words.Quantity(pieces, "piece"), where))
	for why, edits := range byReason.All {
		out = append(out, page.Wrap(fmt.Sprintf("  %6s  ", words.Comma(len(edits))), why)...)
	}
	return out
}

// next returns the next commands.
func (t *Salvage) next() []string {
	plan := t.Plan
	switch {
	case len(t.results()) == 0:
		return page.Wrap("", "Add other copies of these partitions, such as other brokers' replicas or older disk snapshots. Files without any batch may be encrypted or may not be Kafka's. kafsck salvage --scan FILE searches any file for batches.")
	case len(plan.Actions) == 0:
		return nil
	}
	var out page.Lines
	commands := page.Commands(t.Paths)
	if plan.Salvaged.OffLine() {
		out.Add("The records that are left out may have been acknowledged. To list and save them:", "  "+commands.Again("loss"), "  "+commands.Again("export", "--lost", "--out", commands.Out("lost.jsonl")))
	}
	switch {
	case t.File != "":
		return slices.Concat(out, []string{page.Written(t.File)}, runbook.Write("Apply the plan.", visible.Command("kafsck", "repair", "apply", t.File, "--out", commands.Out("salvaged"))).Lines(true))
	case t.Done == nil:
		if t.contradicted() {
			out.Add("To see where the batches with conflicting offsets are:", "  "+commands.Again("check"))
		}
		text := "Nothing was written yet. Write the salvaged logs." + words.When(plan.Salvaged.OffLine(), " Add --prefer BROKER to keep that broker's records instead.")
		return append(out, runbook.Write(text, commands.Again("salvage", "--out", commands.Out("salvaged"))).Lines(true)...)
	case t.contradicted():
		out.Wrap("", "The batches with conflicting offsets are listed in "+path.Join(t.Done.Out, "lost+found", "manifest.json"))
	}
	return append(out, runbook.AfterSalvage(plan, t.Done.Out, commands.CommandConfig).Lines(true)...)
}

// results returns the log directories of the result. Topics of the same name, or of different clusters, need
// separate ones.
func (t *Salvage) results() (names []string) {
	for _, p := range t.Plan.Salvaged.Partitions {
		if p.Root >= 0 {
			names = lists.AppendNew(names, t.Plan.Roots[p.Root].Name)
		}
	}
	return names
}
