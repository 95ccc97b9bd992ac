package compare

import (
	"context"
	"fmt"
	"slices"

	"kafsck/diff"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/replica"
	"kafsck/report/aligned"
	"kafsck/tui/state"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// choosePair picks the requested pair, or else the pair with the worst difference, or else the first two live replicas.
// If there is no pair, it returns the reason.
func (s *diffScreen) choosePair() string {
	if s.brokers[0] != "" {
		for i, name := range s.brokers {
			k := slices.IndexFunc(s.Result.Copies, func(c *model.Copy) bool { return c.Broker.Name == name && c.Readable() && c.State == replica.Live })
			if k < 0 {
				k = slices.IndexFunc(s.Result.Copies, func(c *model.Copy) bool { return c.Broker.Name == name && c.Readable() })
			}
			if k < 0 {
				s.pair = [2]int{-1, -1}
				return "Broker " + name + " has no readable copy of this partition."
			}
			s.pair[i] = k
		}
		return ""
	}
	if s.pair[0] >= 0 || s.pairWithLeader() {
		return ""
	}
	best := narrate.LevelNone
	for i := range s.Result.Divergences {
		d := &s.Result.Divergences[i]
		a, b := slices.Index(s.Result.Copies, d.A), slices.Index(s.Result.Copies, d.B)
		if l := hunkLevel(d.Kind); a >= 0 && b >= 0 && l > best {
			best, s.pair = l, [2]int{a, b}
		}
	}
	if best > narrate.LevelNone {
		return ""
	}
	var live, aside []int
	for i, c := range s.Result.Copies {
		switch {
		case !c.Readable():
		case c.State == replica.Live && !c.Extra:
			live = append(live, i)
		default:
			aside = append(aside, i)
		}
	}
	live = append(live, aside...)
	if len(live) < 2 {
		return "There is nothing to compare: fewer than two copies could be read."
	}
	s.pair = [2]int{live[0], live[1]}
	for i, a := range live { // compacted logs can differ in batches but not in content
		for _, b := range live[i+1:] {
			if !s.Result.Copies[a].Log.SameBlocks(s.Result.Copies[b].Log) {
				s.pair = [2]int{a, b}
				return ""
			}
		}
	}
	return ""
}

// pairWithLeader pairs the log of a record with the leader's log. If the record is the leader's own, it prefers a
// replica that differs at that offset, and falls back to any other.
func (s *diffScreen) pairWithLeader() bool {
	own, other := state.CopyNamed(s.Result, s.log), s.Result.LossBaseline()
	if own == nil {
		return false
	}
	if other == nil || other == own || !other.Readable() {
		other = nil
		for _, c := range s.Result.ReadableLive() {
			if c != own && (other == nil || s.offset != nil && c.EpochAt(*s.offset) != own.EpochAt(*s.offset)) {
				other = c
			}
		}
	}
	if other != nil {
		s.pair = [2]int{slices.Index(s.Result.Copies, own), slices.Index(s.Result.Copies, other)}
	}
	return other != nil
}

func hunkLevel(k diff.Kind) narrate.Level {
	switch k {
	case diff.Behind, diff.Compaction:
		return narrate.LevelNote
	case diff.Damaged:
		return narrate.LevelDamage
	}
	return narrate.LevelWarning
}

// compare takes the pair's differences from the analysis, or compares the two logs.
func (s *diffScreen) compare() ui.Task {
	s.window.Reset(nil, false, false, 0)
	if s.src, s.none = nil, s.choosePair(); s.none != "" {
		return nil
	}
	a, b := s.copyOn(0), s.copyOn(1)
	src := &aligned.Source{Logs: [2]*replica.Log{a.Log, b.Log}, Context: 3, Records: !s.batches, Decoder: s.Session.Decoders.For(s.Result.Topic),
		From: min(a.Log.LogStartOffset, b.Log.LogStartOffset), To: max(a.Log.LogEndOffset, b.Log.LogEndOffset)}
	for i := range s.Result.Divergences {
		d := &s.Result.Divergences[i]
		switch {
		case d.A == a && d.B == b:
			src.Hunks = append(src.Hunks, hunkOf(&d.Divergence, a, b))
		case d.A == b && d.B == a:
			x := d.Divergence
			x.Sides[0], x.Sides[1] = x.Sides[1], x.Sides[0]
			if x.Bad >= 0 {
				x.Bad = 1 - x.Bad
			}
			src.Hunks = append(src.Hunks, hunkOf(&x, a, b))
		}
	}
	options := s.Result.DiffOptions()
	return ui.Then(func(ctx context.Context) (_ *aligned.Source, err error) {
		if len(src.Hunks) == 0 && !a.Log.SameBlocks(b.Log) { // the analysis compares only some pairs
			var list []diff.Divergence
			list, err = diff.Pair(a.Content(), b.Content(), options)
			for i := range list {
				src.Hunks = append(src.Hunks, hunkOf(&list[i], a, b))
			}
		}
		lists.SortStableBy(src.Hunks, func(h aligned.Hunk) int64 { return h.From })
		return src, err
	}, s.begin)
}

func hunkOf(d *diff.Divergence, a, b *model.Copy) aligned.Hunk {
	sides := d.Sides
	if d.Kind == diff.RecordLoss && d.Bad >= 0 { // the side without the records has their range too
		sides[d.Bad].To = sides[d.Bad].From
	}
	has := func(c *model.Copy, side *diff.Side) string {
		return words.Capital(c.Label()) + " has " + narrate.SideText(side) + words.When(side.From >= side.To, " there")
	}
	text := has(a, &sides[0]) + ". " + has(b, &sides[1])
	if d.EqualFrom != nil {
		text += fmt.Sprintf(". The logs are equal again from offset %d", *d.EqualFrom)
	}
	if d.CopiedLater {
		text += ". The difference is only that one copy was taken later"
	}
	return aligned.Hunk{From: d.From, To: d.To, Kind: d.Kind, Level: hunkLevel(d.Kind), Text: text}
}
