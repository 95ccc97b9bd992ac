package diagnosis

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"kafsck/incident/model"
	"kafsck/internal/spans"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/replica"
	"kafsck/report/page"
	"kafsck/verdict"
)

const defaultChartWidth = 80

// offsetRange is the offsets [From, To).
type offsetRange struct{ From, To int64 }

// soleChart keeps the chart of epochs for an answer about one partition: the only one that was selected, or the only one
// with a problem.
type soleChart struct {
	lines                []string
	partitions, affected int
}

func (c *soleChart) add(x *model.Partition, affected bool, width int, ascii bool) {
	c.partitions++
	if affected {
		c.affected++
	}
	if c.partitions == 1 || affected && c.affected == 1 {
		c.lines = partitionChart(x, cmp.Or(width, defaultChartWidth), ascii)
	}
}

func (c *soleChart) applies() bool { return c.partitions == 1 || c.affected == 1 }

// placeIn puts the chart below the headline of its partition.
func (c *soleChart) placeIn(s *sheet) {
	if !c.applies() {
		return
	}
	for _, section := range s.sections {
		if i := slices.IndexFunc(section.items, func(it item) bool { return it.partition != "" }); i >= 0 {
			section.items[i].body = append([][]string{c.lines}, section.items[i].body...)
			return
		}
	}
	s.bottom = slices.Concat(c.lines, s.bottom)
}

// partitionChart draws the leader epochs of the directories of a partition.
func partitionChart(x *model.Partition, width int, ascii bool) []string {
	var bars []bar
	for _, c := range x.Copies {
		if !c.Readable() || (c.State.IsSetAside() && !isTruncatedEnd(x, c)) {
			continue
		}
		label := words.When(c.Broker.Known, "broker ") + page.CopyName(c)
		if slices.ContainsFunc(x.Copies, func(o *model.Copy) bool { return o != c && hasSameName(o, c) }) {
			label += " " + visible.Escape(c.Dir)
		}
		if c == x.Ruling.LeaderCopy && !x.Ruling.Guess {
			label += ", leader"
		}
		bars = append(bars, bar{label: label, from: c.Log.LogStartOffset, to: c.Log.LogEndOffset, ranges: c.Log.LineageWithDamage(), damaged: c.Log.DamagedOffsets()})
	}
	legend := []string{"offsets above, leader epochs in the bars"}
	if zoom(bars, offsetsInQuestion(x)) {
		legend = append(legend, "< > the log continues")
	}
	return chartLines(bars, width, ascii, page.BodyPad, legend...)
}

// isTruncatedEnd reports whether kafsck prestart has kept a copy, and its broker has truncated some of it since.
func isTruncatedEnd(x *model.Partition, c *model.Copy) bool {
	if c.State != replica.Prestart || !c.Readable() {
		return false
	}
	return slices.ContainsFunc(x.ReadableLive(), func(now *model.Copy) bool {
		// The end of a log with a hole lacks the batches that a repair has put back, so only its last one is compared.
		last := c.Log.LogEndOffset - 1
		isReplaced := now.Log.DivergesFrom(c.Log) && now.EpochAt(last) != c.EpochAt(last)
		return now.Broker == c.Broker && (now.Log.LogEndOffset <= last || isReplaced)
	})
}

// offsetsInQuestion returns the offsets from the first to the last lost one, or else those at which replicas differ.
func offsetsInQuestion(x *model.Partition) offsetRange {
	all := offsetRange{From: math.MaxInt64}
	include := func(from, to int64) { all = offsetRange{From: min(all.From, from), To: max(all.To, to)} }
	for _, l := range x.Losses {
		if l.From != nil && l.To != nil {
			include(*l.From, *l.To)
		}
	}
	if all.From < all.To {
		return all
	}
	for i := range x.Divergences {
		if d := &x.Divergences[i]; verdict.Matters(d) {
			include(d.From, d.To)
		}
	}
	return all
}

// zoom cuts the bars to the surroundings of some offsets, and reports whether it did. A few hundred lost records of a log
// with millions would otherwise share one column with its end.
func zoom(bars []bar, focus offsetRange) (cut bool) {
	const visibleShare = 10 // a tenth of the width can be read
	size := focus.To - focus.From
	if focus.From < 0 || size <= 0 || !slices.ContainsFunc(bars, func(b bar) bool { return (b.to-b.from)/visibleShare > size }) {
		return false
	}
	from := focus.From - size
	to := verdict.Sum(focus.To, size)
	for _, b := range bars {
		if b.from < b.to { // every log stays in the chart
			from = min(from, b.to-1)
			to = max(to, b.from+1)
		}
	}
	for i := range bars {
		b := &bars[i]
		if b.from >= b.to {
			continue
		}
		b.beginsEarlier = b.from < from
		b.endsLater = b.to > to
		b.from = max(b.from, from)
		b.to = min(b.to, to)
		cut = cut || b.beginsEarlier || b.endsLater
	}
	return cut
}

// chartLines draws bars, and explains the signs that they use after the given entries of the legend.
func chartLines(bars []bar, width int, ascii bool, indent string, legend ...string) []string {
	style := unicodeBars
	if ascii {
		style = asciiBars
	}
	lines, crowded, gaps := drawBars(bars, width, style, indent)
	if crowded {
		legend = append(legend, string(style.crowd)+" several epochs begin here")
	}
	if slices.ContainsFunc(bars, func(b bar) bool { return spans.Overlaps(b.damaged, b.from, b.to) }) {
		legend = append(legend, string(style.damage)+" damaged batches")
	}
	if gaps {
		legend = append(legend, string(style.gap)+" offsets without a batch")
	}
	if len(lines) > 0 && len(legend) > 0 {
		lines = append(lines, page.Wrap(indent, "("+strings.Join(legend, "; ")+")")...)
	}
	return lines
}
