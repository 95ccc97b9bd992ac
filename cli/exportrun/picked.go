package exportrun

import (
	"context"
	"fmt"
	"sort"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/records/export"
	"kafsck/report/inventory"
)

// Pick is the offsets [From, To) of one copy of a partition.
type Pick struct {
	// Log identifies the copy by the path of its first segment, as kafsck displays it.
	Log      string
	From, To int64
}

// Picks are the records that a user chose in the browser, by partition name. In an export of lost
// records only the offsets of a Pick matter, because the export chooses the copy itself.
type Picks map[string][]Pick

// Sort orders each partition's picks by offset, as the export requires. The picks of one log must
// not overlap.
func (p Picks) Sort() {
	for _, list := range p {
		lists.SortBy(list, func(p Pick) int64 { return p.From })
	}
}

// covers reports whether one of the sorted picks contains offset.
func covers(picks []Pick, offset int64) bool {
	i := sort.Search(len(picks), func(i int) bool { return picks[i].To > offset })
	return i < len(picks) && picks[i].From <= offset
}

// exportPicked exports the chosen records of a partition, copy by copy.
func (x *Exporter) exportPicked(ctx context.Context, p *model.Partition, out *inventory.ExportedPartition) error {
	byLog := map[string][]Pick{}
	for _, pick := range x.o.Picked[p.Name] {
		lists.AppendAt(byLog, pick.Log, pick)
	}
	hanging := x.hanging(ctx, p)
	var sources []*export.Source
	picksOf := map[*export.Source][]Pick{}
	for _, c := range p.Copies {
		if c.Log == nil || len(c.Log.Segments) == 0 {
			continue
		}
		picks := byLog[c.Log.Segments[0].Log.Path]
		if len(picks) == 0 {
			continue
		}
		if c.Err != nil {
			return fmt.Errorf("%s: %w", c.Dir, c.Err)
		}
		s := x.source(p, c, hanging)
		s.From, s.To, s.Overlaps = picks[0].From, min(picks[len(picks)-1].To, c.Log.LogEndOffset), true
		s.From = max(s.From, c.Log.Segments[0].BaseOffset)
		if len(sources) == 0 {
			out.Broker, out.State, out.Dir, out.LogEnd = c.Broker, c.State, c.Dir, c.Log.LogEndOffset
			out.From, out.Why = s.From, "chosen in the browser"
		} else {
			out.Why += ", and from " + c.Dir
		}
		out.From, out.To = min(out.From, s.From), max(out.To, s.To)
		sources, picksOf[s] = append(sources, s), picks
	}
	if sources = x.collectedPart(p, sources); len(sources) == 0 {
		return nil
	}
	picked := func(s *export.Source, r *export.Record) bool { return covers(picksOf[s], r.Offset) }
	return x.write(p, out, x.selected(ctx, recordsOf(ctx, sources, picked), out), sources...)
}
