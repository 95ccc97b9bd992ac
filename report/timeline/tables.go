package timeline

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"kafsck/format/kraft"
	"kafsck/incident/history"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/report/page"
	"kafsck/verdict/narrate"
)

// partitions shows the partitions that get a block of their own: those with an unclean election, or all if there
// are few.
func (t *History) partitions(h *history.History) []string {
	var full []*history.PartitionHistory
	for _, p := range h.Partitions {
		// Re-electing the last leader is common after a kill, and loses nothing.
		if narrate.UncleanBefore(p) || slices.ContainsFunc(p.Unclean, func(u history.UncleanElection) bool { return !u.SameLeader }) {
			full = append(full, p)
		}
	}
	lists.SortStableBy(full, func(p *history.PartitionHistory) int { return -gravity(p) })
	if len(h.Partitions) <= fullOthers || page.ShowsAll(t.Paths) {
		full = h.Partitions
	}
	var out, rest page.Lines
	for i, p := range full {
		if i >= fullUnclean && t.Limit > 0 {
			rest.Add(t.name(p))
			continue
		}
		out.Add("")
		out.Add(t.block(h, p)...)
	}
	if n := len(rest); n > 0 {
		if n > page.MaxListed {
			rest = append(rest[:page.MaxListed], words.Quantity(n-page.MaxListed, "other"))
		}
		out.Add("")
		out.Wrap("", "Unclean elections also in "+words.List(rest)+". --full shows all, and --partition NAME shows one.")
	}
	if len(full) < len(h.Partitions) {
		out.Add(t.newestDeletions(h.Partitions)...)
	}
	return out
}

// newestDeletions returns a row for each of the first partitions whose log start has moved, if they get no block.
func (t *History) newestDeletions(partitions []*history.PartitionHistory) (out page.Lines) {
	moved := lists.Filter(partitions, func(p *history.PartitionHistory) bool { return len(p.Deletions) > 0 })
	if len(moved) == 0 {
		return nil
	}
	out.Add("")
	out.Wrap("", "The log start has moved in "+words.Partitions(len(moved))+". --partition NAME shows all deletions of one.")
	for _, p := range moved[:min(len(moved), page.MaxListed)] {
		d := lists.Last(p.Deletions)
		out.Wrap("  ", t.name(p)+": "+d.Says()+words.Prefixed(", ", words.Period(d.FirstMs, d.LastMs)))
	}
	return out
}

// gravity ranks a partition by its worst unclean election. A certain loss ranks highest.
func gravity(p *history.PartitionHistory) int {
	worst := 0
	for i := range p.Unclean {
		worst = max(worst, map[history.Lost]int{history.LostYes: 3, history.LostMaybe: 2, history.LostUnknown: 1}[p.Unclean[i].Lost])
	}
	return worst
}

// block shows one partition in full: its unclean elections, changes and totals.
func (t *History) block(h *history.History, p *history.PartitionHistory) []string {
	out := page.Lines{t.name(p) + deleted(p)}
	if narrate.UncleanBefore(p) {
		out.Row(2, "UNCLEAN", "before the metadata begins, at an unknown time: the oldest snapshot marks the partition RECOVERING")
	}
	for i := range p.Unclean {
		lines := narrate.UncleanElection(p, &p.Unclean[i])
		out = append(out, page.Narration(2, lines[:1])...)
		out = append(out, page.Narration(4, lines[1:])...)
	}
	out.Add(t.changes(h, p)...)
	out.Add(t.deletions(p)...)
	return append(out, page.LabelRow(2, "totals", churnProse(p))...)
}

// deletions returns a row for each of the newest runs of deletions.
func (t *History) deletions(p *history.PartitionHistory) (out page.Lines) {
	list := p.Deletions
	if earlier := len(list) - t.Limit; t.Limit > 0 && earlier > 0 {
		out.Row(2, "log start", "… "+words.Quantity(earlier, "earlier deletion")+", all with --limit 0")
		list = list[earlier:]
	}
	for _, d := range list {
		out.Row(2, "log start", d.Says()+words.Prefixed(", ", words.Period(d.FirstMs, d.LastMs)))
	}
	return out
}

func deleted(p *history.PartitionHistory) string {
	if p.Topic.RemovedAt < 0 {
		return ""
	}
	return ", deleted at " + p.Numbering.Position(p.Topic.RemovedAt) + words.Prefixed(", ", words.TimeOr(p.Topic.RemovedMs, ""))
}

// changes returns the table of a partition's changes.
func (t *History) changes(h *history.History, p *history.PartitionHistory) []string {
	var inside []int
	changes := p.Changes
	for i := range changes {
		if ms := changes[i].TimeMs; ms < 0 || h.FromMs <= ms && ms < h.ToMs {
			inside = append(inside, i)
		}
	}
	if len(inside) == 0 {
		return page.LabelRow(2, "changes", "none in the selected period")
	}
	var times []int64
	for _, i := range inside {
		times = append(times, changes[i].TimeMs)
	}
	title, cell := page.ClockColumn(times)
	elr := slices.ContainsFunc(inside, func(i int) bool { return len(changes[i].ELR)+len(changes[i].LastKnownELR) > 0 })
	tab := page.Table{Header: []string{title, offsetHeader(h), ">LEADER", ">EPOCH", "ISR"}, Wrap: true}
	if elr {
		tab.Header = append(tab.Header, "ELR")
	}
	tab.Header = append(tab.Header, "WHAT HAPPENED")
	rows := shownRows(len(inside), t.Limit, func(k int) importance {
		switch i := inside[k]; {
		case p.UncleanAt(i) != nil:
			return essential
		case i == 0 || changes[i].Leader != changes[i-1].Leader || k == len(inside)-1:
			return important
		}
		return routine
	})
	for _, at := range rows {
		i := inside[at]
		c := &changes[i]
		leader := words.NumberOr(c.Leader, "none")
		line := []string{cell(c.TimeMs), p.Numbering.Number(c.Offset), leader, fmt.Sprint(c.LeaderEpoch), ids(c.ISR)}
		if elr {
			line = append(line, elrCell(c))
		}
		tab.Add(append(line, h.Happened(p, i))...)
	}
	if n := len(inside) - len(rows); n > 0 {
		tab.Note("… " + words.Quantity(n, "more change") + " (--full shows all)")
	}
	return tab.Lines("  ")
}

// ids prints broker ids: "1,2,3", "-" for none.
func ids(l []int32) string {
	return cmp.Or(words.Join(l, ","), "-")
}

func elrCell(c *kraft.Change) string {
	if len(c.ELR) == 0 && len(c.LastKnownELR) > 0 {
		return "(last known " + ids(c.LastKnownELR) + ")"
	}
	return ids(c.ELR)
}

// churnProse states a partition's totals in a sentence.
func churnProse(p *history.PartitionHistory) string {
	n := &p.Churn
	parts := []string{words.Quantity(n.LeaderChanges, "leader change"), words.Quantity(n.Shrinks, "ISR shrink"), words.Quantity(n.Expands, "ISR expansion")}
	if n.Leaderless > 0 || n.LeaderlessMs > 0 {
		still := words.When(p.Last().Leader < 0 && p.Topic.RemovedAt < 0, " and still without one at the end")
		parts = append(parts, "without a leader for "+words.Millis(n.LeaderlessMs)+still)
	}
	switch {
	case n.UnderMinISRMs == nil:
		parts = append(parts, "min.insync.replicas not known (give it with --min-isr N or --server-properties FILE)")
	case *n.UnderMinISRMs > 0:
		parts = append(parts, fmt.Sprintf("under min.insync.replicas %d (%s) for %s", n.MinISR, n.MinISRSource, words.Millis(*n.UnderMinISRMs)))
	default:
		parts = append(parts, fmt.Sprintf("never under min.insync.replicas %d (%s)", n.MinISR, n.MinISRSource))
	}
	if n.Reassigned > 0 {
		parts = append(parts, words.Count(n.Reassigned, "change of replicas", "changes of replicas"))
	}
	return strings.Join(parts, ", ")
}

// busy scores how much has happened to a partition. It is 0 if nothing has.
func busy(n *history.Churn) int {
	return 100*n.Unclean + 3*n.LeaderChanges + n.Leaderless + n.Shrinks + n.Expands
}

// totals shows the churn of partitions and brokers.
func (t *History) totals(h *history.History) []string {
	var out page.Lines
	if len(h.Partitions) > fullOthers || t.Churn {
		parts := slices.Clone(h.Partitions)
		lists.SortStableBy(parts, func(p *history.PartitionHistory) int { return -busy(&p.Churn) })
		shown := parts
		if quiet := slices.IndexFunc(parts, func(p *history.PartitionHistory) bool { return busy(&p.Churn) == 0 }); quiet > 0 && len(parts) > page.MaxListed && !t.Churn {
			shown = parts[:quiet]
		}
		if n := t.shortRows(); n > 0 && len(shown) > n {
			shown = parts[:n]
		}
		tab := page.Table{Header: []string{"PARTITION", ">LEADER", ">EPOCH", "ISR", ">LEADER CHANGES", ">UNCLEAN", ">SHRINKS", ">EXPANDS", ">LEADERLESS", ">UNDER MIN ISR"}}
		unknown := false
		for _, p := range shown {
			c, n := p.Last(), &p.Churn
			leader := words.NumberOr(c.Leader, "none")
			if p.Topic.RemovedAt >= 0 {
				leader = "deleted"
			}
			under := "?"
			if n.UnderMinISRMs != nil {
				under = millisOrDash(*n.UnderMinISRMs)
			} else {
				unknown = true
			}
			leaderless := millisOrDash(n.LeaderlessMs)
			if c.Leader < 0 && p.Topic.RemovedAt < 0 {
				leaderless = words.If(n.LeaderlessMs > 0, leaderless+", still", "still")
			}
			tab.Add(t.name(p), leader, fmt.Sprint(c.LeaderEpoch), ids(c.ISR), words.Comma(n.LeaderChanges), words.Comma(n.Unclean), words.Comma(n.Shrinks), words.Comma(n.Expands), leaderless, under)
		}
		if words.Width() < words.DefaultWidth && !t.Churn {
			leaveOut(&tab, ">EPOCH", ">SHRINKS", ">EXPANDS", ">UNDER MIN ISR")
			unknown = false
		}
		out.Add("")
		out.Add(tab.Lines("")...)
		if n := len(parts) - len(shown); n > 0 {
			out.Add("… and " + words.Quantity(n, "quieter partition") + ". --churn shows all, and --partition NAME shows one in full.")
		}
		if unknown {
			out.Wrap("", "?: min.insync.replicas is not in the metadata; give it with --min-isr N or --server-properties FILE.")
		}
	}
	if t.Churn {
		out.Add(brokers(h)...)
	}
	return out
}

// leaveOut removes the columns for which a narrow terminal has no room.
func leaveOut(tab *page.Table, columns ...string) {
	for _, column := range columns {
		at := slices.Index(tab.Header, column)
		tab.Header = slices.Delete(tab.Header, at, at+1)
		for i, row := range tab.Rows {
			tab.Rows[i] = slices.Delete(row, at, at+1)
		}
	}
}

// shortRows returns the row limit for the tables of totals; 0 means no limit.
func (t *History) shortRows() int {
	switch {
	case t.Churn:
		return 0
	case t.Limit > 0:
		return min(t.Limit, page.MaxListed)
	}
	return page.MaxListed
}

func brokers(h *history.History) []string {
	if len(h.Brokers) == 0 {
		return nil
	}
	down := words.If(h.Cluster.StateFromZooKeeper(), "offline", "fenced")
	tab := page.Table{Header: []string{">BROKER", ">STARTS", ">" + strings.ToUpper(down), strings.ToUpper(down) + " FOR", ">LEADERSHIPS", "", ">UNCLEAN", ">ISR", "", "AT THE END"}}
	for _, b := range h.Brokers {
		state := "not in the metadata"
		if b.Known {
			state = "serving"
			last := &b.Last
			switch {
			case last.Kind == kraft.Unregistered:
				state = "unregistered"
			case last.Fenced:
				state = down + " since " + words.Time(last.TimeMs)
			case last.InControlledShutdown:
				state = "in a controlled shutdown since " + words.Time(last.TimeMs)
			}
		}
		fenced := ""
		if b.FencedMs > 0 {
			fenced = words.Millis(b.FencedMs)
			if b.Fenced == 0 {
				fenced += ", while starting"
			}
		}
		tab.Add(fmt.Sprint(b.ID), words.Comma(b.Registered), words.Comma(b.Fenced), fenced, "+"+words.Comma(b.LeaderGained), "-"+words.Comma(b.LeaderLost), words.Comma(b.UncleanlyElected), "+"+words.Comma(b.JoinedISR), "-"+words.Comma(b.LeftISR), state)
	}
	return append([]string{""}, tab.Lines("")...)
}

// BrokerState describes the final state of a broker's registration in one word.
func BrokerState(b *history.BrokerHistory) string {
	switch {
	case !b.Known:
		return "unknown"
	case b.Last.Kind == kraft.Unregistered:
		return "unregistered"
	case b.Last.Fenced:
		return "fenced"
	case b.Last.InControlledShutdown:
		return "controlled-shutdown"
	}
	return "active"
}

// offsetHeader names the column with the numbers of the changes.
func offsetHeader(h *history.History) string {
	return words.If(h.Cluster.StateFromZooKeeper(), ">ZXID", ">OFFSET")
}

func millisOrDash(ms int64) string { return words.If(ms > 0, words.Millis(ms), "-") }
