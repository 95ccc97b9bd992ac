package recovery

import (
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/repair"
	"kafsck/report/internal/page"
)

// Salvage prints what a salvage would do, or did.
type Salvage struct {
	Plan  *repair.Plan
	Done  *repair.Done // nil: nothing was carried out
	Paths *page.Paths
	Scope *page.Scope
	File  string // that the plan was written to, "" none
	Args  []string
	// Lost is what kafsck loss counts in the same partitions.
	Lost verdict.Totals
}

// maxSalvaged, maxGaps and maxCopies are how many partitions, gaps of one and copies are printed.
const (
	maxSalvaged = 8
	maxGaps     = 8
	maxCopies   = 6
)

// Print writes the verdict, each partition with its gaps and where its batches come from, what is
// kept, and what to do next.
func (t *Salvage) Print(w io.Writer) error {
	list := t.Plan.Salvaged.Partitions
	out := append(page.HotCopyLines(t.Scope, "Gaps at the ends of logs may only come from copying running brokers. Salvage a copy of stopped brokers instead."), t.verdict()...)
	order := make([]int, len(list))
	for i := range order {
		order[i] = i
	}
	// Those that need attention come first.
	slices.SortStableFunc(order, func(a, b int) int { return troubles(&list[b]) - troubles(&list[a]) })
	for n, i := range order {
		if n == maxSalvaged {
			out = append(out, "", fmt.Sprintf("… and %s more, all in %s", words.Count(len(list)-n, "partition", "partitions"), t.all()))
			break
		}
		out = append(append(out, ""), t.partition(&list[i])...)
	}
	out = append(append(out, ""), t.kept()...)
	out = append(append(out, ""), t.next()...)
	out = append(out, page.CheckedLine(t.Scope))
	return page.Write(w, out)
}

func (t *Salvage) all() string { return words.If(t.Done != nil, "gaps.json", "--json") }

func troubles(p *repair.SalvagedPartition) int {
	switch {
	case p.Root < 0:
		return 3
	case len(p.Gaps) > 0:
		return 2
	case p.Other != nil || p.Unproven != nil:
		return 1
	}
	return 0
}

func (t *Salvage) verdict() []string {
	s := t.Plan.Salvaged
	gaps, missing := s.Gaps()
	var batches, size int64
	whole, none := 0, 0
	for i := range s.Partitions {
		p := &s.Partitions[i]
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
		head := "no copy of " + words.Count(none, "partition", "partitions") + " has a whole batch"
		if s.Apart() {
			head += " with a confirmed offset"
		}
		if t.unread() {
			head += " in what could be read"
		}
		if t.Done != nil {
			head += "; the bytes are kept in " + visible.Escape(path.Join(t.Done.Out, "lost+found"))
		}
		return page.Wrap("NOTHING TO SALVAGE  ", head)
	}
	head := fmt.Sprintf("%s of %s in %s (%s)", words.Count(len(s.Partitions)-none, "partition", "partitions"), words.Comma(len(s.Partitions)), words.Count(batches, "batch", "batches"), words.Bytes(size))
	switch {
	case gaps == 0 && none == 0:
		head += ", no gap"
	case gaps > 0:
		head += fmt.Sprintf("; %s in %s: %s missing", words.Count(gaps, "gap", "gaps"), words.Count(len(s.Partitions)-none-whole, "partition", "partitions"), words.Count(missing, "offset is", "offsets are"))
	}
	if none > 0 {
		head += fmt.Sprintf("; no intact batch in %s", words.Count(none, "partition", "partitions"))
	}
	head += excludedProse(s, "of another history", func(p *repair.SalvagedPartition) *repair.Apart { return p.Other })
	head += excludedProse(s, "whose history is unproven", func(p *repair.SalvagedPartition) *repair.Apart { return p.Unproven })
	head += conflictsProse(s)
	head += changedOutcomesProse(s)
	if slices.ContainsFunc(s.Partitions, func(p repair.SalvagedPartition) bool { return p.Revives }) {
		head += "; deleted keys may come back"
	}
	if t.Done != nil {
		var at []string
		for _, name := range t.results() {
			at = append(at, visible.Escape(path.Join(t.Done.Out, name)))
		}
		head += "; a start on " + words.Few(at, 4) + words.If(t.Done.Complete(), " loads it as planned, nothing truncated", " fails, see below")
	}
	out := page.Wrap(label, head)
	var apart int64
	for i := range s.Partitions {
		if other := s.Partitions[i].Other; other != nil {
			apart += other.Records
		}
	}
	if apart > 0 && t.Lost.Partitions > 0 && apart != t.Lost.Committed.Records {
		out = append(out, page.Wrap("  ", "kafsck loss counts "+t.Lost.Phrase()+" as lost. The figures above count what is left out of this history, committed or not, also in internal topics.")...)
	}
	return out
}

// none reports whether no partition of the plan has a batch.
func (t *Salvage) none() bool {
	return !slices.ContainsFunc(t.Plan.Salvaged.Partitions, func(p repair.SalvagedPartition) bool { return p.Root >= 0 })
}

// unread reports whether a copy could not be read.
func (t *Salvage) unread() bool {
	return slices.ContainsFunc(t.Plan.Salvaged.Partitions, func(p repair.SalvagedPartition) bool {
		return slices.ContainsFunc(p.Copies, func(c repair.SalvagedOf) bool { return c.Error != "" })
	})
}

// excludedProse counts one kind of intact batches that are not in the result.
func excludedProse(s *repair.Salvaged, what string, of func(*repair.SalvagedPartition) *repair.Apart) string {
	var all repair.Apart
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
	verb := words.Plural(all.Batches, "is", "are")
	in := words.Count(all.Records, "record", "records")
	if n == 1 {
		in += ", " + words.Offsets(all.From, all.To)
	}
	return fmt.Sprintf("; %s %s (%s) %s not in it", words.Count(all.Batches, "batch", "batches"), what, in, verb)
}

// contradicted reports whether whole batches are not in the result because others contradict them.
func (t *Salvage) contradicted() bool {
	return slices.ContainsFunc(t.Plan.Salvaged.Partitions, func(p repair.SalvagedPartition) bool { return p.Contradicted != nil })
}

// conflictsProse counts the intact batches that were left out for conflicting offsets.
func conflictsProse(s *repair.Salvaged) string {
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
	verb := words.Plural(batches, "is", "are")
	return fmt.Sprintf("; %s with conflicting offsets (%s%s) %s not in it", words.Count(batches, "batch", "batches"), words.Count(records, "record", "records"), at, verb)
}

func (t *Salvage) partition(p *repair.SalvagedPartition) []string {
	name := visible.Escape(p.Partition)
	if p.Root < 0 {
		out := []string{name + "  nothing: " + visible.Escape(p.Why)}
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
		head += fmt.Sprintf(", %s in %s", words.Count(*p.Records, "record", "records"), words.Count(p.Batches, "batch", "batches"))
	} else {
		head += fmt.Sprintf(", %s of message format 0 or 1", words.Count(p.Batches, "batch", "batches"))
	}
	if len(p.Gaps) == 0 {
		head += ", no gap"
	}
	out := []string{head}
	out = append(out, page.LabelRow(2, "history", visible.Escape(p.Why))...)
	out = append(out, t.copies(p)...)
	var gaps []string
	for i := range p.Gaps {
		gaps = append(gaps, t.gap(p, &p.Gaps[i]))
	}
	out = append(out, page.LabelRows(words.Count(len(gaps), "gap", "gaps"), gaps, maxGaps, t.all())...)
	if p.Cleaned > 0 {
		out = append(out, page.LabelRow(2, "cleaned", fmt.Sprintf("%s between batches, left by compaction: no record is missing there", words.Count(p.Cleaned, "hole", "holes")))...)
	}
	if p.HighWatermark != nil {
		out = append(out, page.LabelRow(2, "watermark", fmt.Sprintf("%s: %s", words.Comma(*p.HighWatermark), visible.Escape(p.HighWatermarkWhy)))...)
	} else if p.Batches > 0 {
		out = append(out, page.LabelRow(2, "watermark", "none: "+visible.Escape(p.HighWatermarkWhy))...)
	}
	out = append(out, t.transactionRows(p)...)
	for _, n := range p.Notes {
		out = append(out, page.LabelRow(2, "note", visible.Escape(n))...)
	}
	return out
}

// copies says what the result has of each copy.
func (t *Salvage) copies(p *repair.SalvagedPartition) []string {
	var rows []string
	for i := range p.Copies {
		if c := &p.Copies[i]; i == p.Line || c.Taken != 0 || c.KeptBytes != 0 || c.Error != "" || len(p.Copies) <= 2 {
			rows = append(rows, t.copy(c))
		}
	}
	return page.LabelRows("from", rows, maxCopies, t.all())
}

func (t *Salvage) copy(c *repair.SalvagedOf) string {
	who := "broker " + visible.Escape(c.Broker)
	if c.State != "live" {
		who += " (" + c.State + ")"
	}
	if c.Error != "" {
		return who + ": could not be read, so it was not used: " + visible.Escape(c.Error)
	}
	var parts []string
	if c.Taken > 0 {
		parts = append(parts, words.Count(c.Taken, "batch", "batches"))
	} else if c.SameBytes > 0 {
		parts = append(parts, "none used (identical to those used)")
	} else {
		parts = append(parts, "none used")
	}
	for _, x := range []struct {
		n    int64
		what string
	}{{c.Damaged, "damaged"}, {c.Doubles, "duplicate"}} {
		if x.n > 0 {
			parts = append(parts, words.Comma(x.n)+" "+x.what)
		}
	}
	if x := c.Contradicted; x != nil {
		s := words.Comma(x.Batches) + " with conflicting offsets"
		if x.From != nil {
			s += " (" + words.Offsets(*x.From, *x.To) + ")"
		}
		parts = append(parts, s)
	}
	for what, a := range map[string]*repair.Apart{"of another history": c.Other, "whose history is unproven": c.Unproven} {
		if a != nil {
			parts = append(parts, fmt.Sprintf("%s %s (%s)", words.Comma(a.Batches), what, words.Offsets(a.From, a.To)))
		}
	}
	slices.Sort(parts[1:])
	s := who + ": " + strings.Join(parts, ", ")
	if c.KeptBytes > 0 {
		s += "; " + words.Bytes(c.KeptBytes) + " to lost+found"
	}
	return s
}

// gapReasons explains each cause of a gap.
var gapReasons = map[repair.GapWhy]string{
	repair.GapDamaged:  "intact in no copy",
	repair.GapMissing:  "in no copy",
	repair.GapUnproven: "the history or the offsets of the batches there are unproven",
	repair.GapTail:     "above the end of every copy with this history",
}

// gapContents describes what a copy holds in a gap.
var gapContents = map[repair.GapHas]string{
	repair.HasDamage: "damaged", repair.HasNothing: "nothing there", repair.HasOther: "another history", repair.HasUnproven: "batches, unproven",
	repair.HasNotYet: "starts above", repair.HasEnded: "ends below", repair.HasUnread: "could not be read",
}

func (t *Salvage) gap(p *repair.SalvagedPartition, g *repair.Gap) string {
	s := words.Offsets(g.From, g.To)
	switch {
	case g.Before != nil && g.After != nil && *g.Before == *g.After:
		s += fmt.Sprintf(" of epoch %d", *g.Before)
	case g.Before != nil && g.After != nil:
		s += fmt.Sprintf(" between epochs %d and %d", *g.Before, *g.After)
	case g.Before != nil:
		s += fmt.Sprintf(" after epoch %d", *g.Before)
	case g.After != nil:
		s += fmt.Sprintf(" before epoch %d", *g.After)
	}
	s += ": " + gapReasons[g.Why]
	by := map[repair.GapHas][]string{}
	var kinds []repair.GapHas
	for i, h := range g.Has {
		if c := &p.Copies[i]; c.State == "live" || h != repair.HasNotYet && h != repair.HasEnded && h != repair.HasNothing {
			who := visible.Escape(c.Broker)
			if c.State != "live" {
				who += " " + c.State
			}
			if by[h] == nil {
				kinds = append(kinds, h)
			}
			if !slices.Contains(by[h], who) {
				by[h] = append(by[h], who)
			}
		}
	}
	var parts []string
	for _, h := range kinds {
		parts = append(parts, strings.Join(by[h], ", ")+" "+gapContents[h])
	}
	if len(parts) > 0 {
		s += " (" + strings.Join(parts, "; ") + ")"
	}
	return s
}

// changedOutcomesProse counts the transactions whose outcome differs from that in the copies.
func changedOutcomesProse(s *repair.Salvaged) string {
	n, may := 0, ""
	for i := range s.Partitions {
		p := &s.Partitions[i]
		n += p.TransactionCount
		if p.TransactionCount > len(p.Transactions) || slices.ContainsFunc(p.Transactions, repair.PlanTxn.Unsure) {
			may = ", or may"
		}
	}
	if n == 0 {
		return ""
	}
	return "; " + words.Count(n, "transaction ends", "transactions end") + " differently than in the copies" + may
}

// transactionRows lists the transactions that lost their marker or changed their outcome.
func (t *Salvage) transactionRows(p *repair.SalvagedPartition) []string {
	var out []string
	if p.OpenCount > 0 && len(p.Open) > 0 {
		byGap := 0
		for _, x := range p.Open {
			if x.Gap {
				byGap++
			}
		}
		s := fmt.Sprintf("%s no end in this log; read_committed consumers stop at offset %s", words.Count(p.OpenCount, "transaction has", "transactions have"), words.Comma(p.Open[0].From))
		if byGap > 0 {
			s += fmt.Sprintf("; the end of %s may have been in a gap", words.Plural(p.OpenCount, "it", words.Comma(byGap)+" of them"))
		}
		out = append(out, page.LabelRow(2, "open", s)...)
	}
	for i := range p.Transactions {
		if i == maxTransactions && p.TransactionCount > maxTransactions+1 {
			more := words.Count(p.TransactionCount-i, "transaction", "transactions")
			if p.TransactionCount > len(p.Transactions) {
				more += fmt.Sprintf(", the first %s", words.Comma(len(p.Transactions)))
			}
			out = append(out, page.LabelRow(2, "", fmt.Sprintf("… and %s more, in %s", more, t.all()))...)
			break
		}
		out = append(out, page.LabelRow(2, words.If(i == 0, "txns", ""), visible.Escape(p.Transactions[i].Said()))...)
	}
	if p.Ended > 0 {
		out = append(out, page.LabelRow(2, "ended", fmt.Sprintf("%s over a gap: the marker after it may belong to a later one, and what was aborted in between may read as committed", words.Count(p.Ended, "transaction reaches", "transactions reach")))...)
	}
	return out
}

// kept says what is in lost+found.
func (t *Salvage) kept() []string {
	pieces, size := 0, int64(0)
	by := map[string]int{}
	var whys []string
	for i := range t.Plan.Actions {
		for _, e := range t.Plan.Actions[i].Edits {
			if e.Op != repair.Keep {
				continue
			}
			pieces++
			size += e.Pieces[0].Length
			if by[e.Kept.Why]++; by[e.Kept.Why] == 1 {
				whys = append(whys, e.Kept.Why)
			}
		}
	}
	if pieces == 0 {
		return page.Wrap("Not in the result: ", "nothing; every batch that the copies of these partitions hold is in it.")
	}
	where := "lost+found"
	if t.Done != nil {
		where = path.Join(t.Done.Out, "lost+found")
	}
	out := page.Wrap("Not in the result: ", fmt.Sprintf("%s in %s, byte for byte in %s:", words.Bytes(size), words.Count(pieces, "piece", "pieces"), visible.Escape(where)))
	for _, why := range whys {
		out = append(out, page.Wrap(fmt.Sprintf("  %6s  ", words.Comma(by[why])), visible.Escape(why))...)
	}
	return out
}

// next is what to do with it.
func (t *Salvage) next() []string {
	switch {
	case t.none():
		return page.Wrap("", "Give it other copies of these partitions: replicas on other brokers, older snapshots of the disks, what a broker has set aside. Files without any batch may be encrypted, or belong to another program. kafsck salvage --scan FILE looks for batches in any file, whatever its name.")
	case len(t.Plan.Actions) == 0:
		return nil
	case t.Done == nil && t.Plan.Salvaged.OffLine() && t.File == "":
		out := []string{"Nothing was written. Records outside this history may have been acknowledged:", "  " + t.Paths.Again("loss"), "  " + t.Paths.Again("export", "--lost", "--out", "lost.jsonl")}
		return append(out, "Next, or with --prefer BROKER for another history:", "  "+t.Paths.Again("salvage", "--out", "salvaged"))
	case t.File != "":
		return []string{"Written: " + visible.Escape(t.File) + ", and nothing else.", "Next: " + visible.Command("kafsck", "repair", "apply", t.File, "--out", "salvaged")}
	case t.Done == nil && t.contradicted():
		return []string{"Nothing was written. Batches with conflicting offsets, with file and position:", "  " + t.Paths.Again("check"), "Next:", "  " + t.Paths.Again("salvage", "--out", "salvaged")}
	case t.Done == nil:
		return []string{"Nothing was written. Next: " + t.Paths.Again("salvage", "--out", "salvaged")}
	}
	var out []string
	if t.Plan.Salvaged.OffLine() {
		out = append(out, "Records outside this history may have been acknowledged:", "  "+t.Paths.Again("loss"), "  "+t.Paths.Again("export", "--lost", "--out", "lost.jsonl"))
	}
	if t.contradicted() {
		out = append(out, page.Wrap("", "Batches with conflicting offsets, with file and position: "+visible.Escape(path.Join(t.Done.Out, "lost+found", "manifest.json")))...)
	}
	out = append(out, "Look at the result:")
	for _, name := range t.results() {
		at := path.Join(t.Done.Out, name)
		out = append(out, "  "+visible.Command("kafsck", "check", at), "  "+visible.Command("kafsck", "predict", "start", at))
	}
	return append(out, installSalvage(t.Plan, t.Done.Out)...)
}

// results returns the log directories of the result. Topics of the same name, or of different clusters, need
// separate ones.
func (t *Salvage) results() (names []string) {
	for i := range t.Plan.Salvaged.Partitions {
		if p := &t.Plan.Salvaged.Partitions[i]; p.Root >= 0 && !slices.Contains(names, t.Plan.Roots[p.Root].Name) {
			names = append(names, t.Plan.Roots[p.Root].Name)
		}
	}
	return names
}
