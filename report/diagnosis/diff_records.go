package diagnosis

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"kafsck/format/bundle"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/records/registry"
	"kafsck/report/aligned"
	"kafsck/report/page"
	"kafsck/report/record"
	"kafsck/report/recordtext"
	"kafsck/verdict"
)

// DiffRecords gathers the first records at which replicas differ, in the layout of a unified diff.
type DiffRecords struct {
	Paths   *page.Paths
	Limit   int64 // for each side of a pair of replicas
	Schemas *registry.Registry
	// Normal includes the differences that healthy replicas have, such as lag, in a partition that has no others.
	Normal bool

	lines      page.Lines
	partitions int
}

// Add reads the records of a partition, and returns the reads that have failed.
func (t *DiffRecords) Add(ctx context.Context, x *model.Partition) (failed []logdir.PathError) {
	list := lists.Filter(x.Divergences, func(d model.Divergence) bool {
		return verdict.Matters(&d) || (d.B.IsEarlier && x.Changed.HasDropped(d.From, d.To))
	})
	if len(list) == 0 && t.Normal {
		list = x.Divergences
	}
	if len(list) == 0 {
		return nil
	}
	t.partitions++
	if t.omitted() > 0 {
		return nil
	}
	var pairs lists.Groups[[2]*model.Copy, *model.Divergence]
	for d := range lists.Pointers(list) {
		copies, _ := OrderSides(d)
		pairs.Add(copies, d)
	}
	for copies, divergences := range pairs.All {
		if err := t.addPair(ctx, x, copies, divergences); err != nil && ctx.Err() == nil {
			t.lines.Wrap("", "The other records could not be read.")
			failed = append(failed, logdir.PathError{Path: x.Name, Err: err})
		}
	}
	return failed
}

var diffSigns = [2]string{"-", "+"}

func (t *DiffRecords) addPair(ctx context.Context, x *model.Partition, copies [2]*model.Copy, list []*model.Divergence) error {
	source := &aligned.Source{Records: true, Decoder: record.Decoders{Schemas: t.Schemas}.For(x.Topic)}
	t.lines.Add("")
	for i, c := range copies {
		defer c.Log.Release()
		source.Logs[i] = c.Log
		source.From = max(source.From, c.Log.LogStartOffset)
		isLeader := c == x.Ruling.LeaderCopy && !x.Ruling.Guess
		t.lines.Add(strings.Repeat(diffSigns[i], 3) + " " + page.PartitionLabel(t.Paths, x) + ", " + sideName(copies, i) + words.When(isLeader, " (leader)"))
	}
	left := [2]int64{t.Limit, t.Limit}
	for _, d := range list {
		_, sides := OrderSides(d)
		isWanted := func(i int) bool { return left[i] > 0 && sides[i].From < sides[i].To }
		if !isWanted(0) && !isWanted(1) {
			continue
		}
		e, err := source.Excerpt(ctx, d.From, [2]int64{sides[0].To, sides[1].To}, left)
		t.lines.Add("@@ " + words.Offsets(d.From, d.To) + " @@ " + cmp.Or(differenceNames[d.Kind], string(d.Kind)))
		if e.Common.OK {
			t.lines.Add(" " + t.line(&source.Decoder, &e.Common))
		}
		for i, c := range copies {
			isComplete := t.addSide(source, i, e.Sides[i]) && !bundle.IsMissing(err)
			if !isComplete && isWanted(i) {
				t.lines.Wrap("", whyNotShown(c, sides[i].From, sides[i].To))
				left[i] = 0
			}
			left[i] -= int64(len(e.Sides[i]))
		}
		if err != nil && !bundle.IsMissing(err) {
			return err
		}
	}
	return nil
}

func whyNotShown(c *model.Copy, from, to int64) string {
	if c.Log.Lacks(from, to, bundle.Records) != nil {
		return "The bundle of " + c.Broker.Label() + " does not have these records. Give its log directory to see them."
	}
	return "The records of " + c.Broker.Label() + " cannot be shown beside a bundle here. kafsck dump --records shows those of a directory."
}

// addSide prints items up to the first whose records a bundle lacks, and reports whether it has printed all.
func (t *DiffRecords) addSide(source *aligned.Source, side int, items []aligned.Item) bool {
	for item := range lists.Pointers(items) {
		isHeader := !item.IsRecord && !item.Damaged && source.Logs[side].Lacks(item.Base, item.Last+1, bundle.Records) != nil
		if item.Hashed || isHeader {
			return false
		}
		t.lines.Add(diffSigns[side] + t.line(&source.Decoder, item))
	}
	return true
}

func (t *DiffRecords) line(decoder *record.Decoder, item *aligned.Item) string {
	const longestValue = 64 << 10
	head := words.Inclusive(item.Base, item.Last) + words.When(item.Epoch >= 0, fmt.Sprint("  epoch ", item.Epoch))
	if !item.IsRecord {
		return head + words.If(item.Damaged, "  a damaged batch", "  a batch without readable records")
	}
	text := item.Text
	if r := item.Record; r != nil && !r.IsControl() {
		if page.ShowsAll(t.Paths) {
			text = words.When(!decoder.IsOwn(), decoder.KeyCell(r)+" → ") + decoder.LongCell(r, longestValue)
		}
		for i, h := range r.Headers {
			text += words.If(i == 0, "  headers ", ", ") + h.Key + "=" + record.Cell(h.Value)
		}
	}
	return head + "  " + recordtext.Time(item.TimeMs) + "  " + visible.Escape(text)
}

// omitted counts the partitions whose records are not shown.
func (t *DiffRecords) omitted() int {
	if page.ShowsDetail(t.Paths) || t.Paths.ByPartition {
		return 0
	}
	return t.partitions - page.MaxListed
}

// text returns the lines of all partitions. t may be nil.
func (t *DiffRecords) text() []string {
	if t == nil || len(t.lines) == 0 {
		return nil
	}
	if n := t.omitted(); n > 0 {
		return append(t.lines, "", "… and "+words.Quantity(n, "more partition")+", whose records --topic or --full shows", "")
	}
	return append(t.lines, "")
}
