package compare

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"kafsck/incident/internal/model"
	"kafsck/internal/base/spans"
	"kafsck/internal/base/words"
	"kafsck/internal/files/bundle"
	"kafsck/logdir"
	"kafsck/replica"
)

func fromBundle(c *model.Copy) bool { return c.Readable() && c.Log.FromBundle() }

func prepareForBundles(p *model.Partition) {
	if !slices.ContainsFunc(p.Copies, fromBundle) {
		return
	}
	for c := range p.ReadableCopies {
		c.Log.CompareWithBundles(p.Compacted())
	}
}

// MissingDetail reports as undetermined what bundles had too little detail to compare, and withdraws
// the conclusions that depend on it. It asks for enough that one more collection settles the partition.
func MissingDetail(inc *model.Inputs, p *model.Partition) {
	if !slices.ContainsFunc(p.Copies, fromBundle) {
		return
	}
	m := &missingDetail{Partition: p}
	p.Errors = slices.DeleteFunc(p.Errors, func(e logdir.PathError) bool {
		lack, ok := errors.AsType[*bundle.Missing](e.Err)
		if ok {
			m.withdraw = true
			m.add(lack)
			m.askAll(replica.Span{From: lack.From, To: lack.To}, lack.Detail)
		}
		return ok
	})
	for i, a := range p.Copies {
		for _, b := range p.Copies[:i] {
			if a.Readable() && b.Readable() {
				m.uncompared(a, b)
				m.beforeSince(a, b)
				m.beforeSince(b, a)
			}
		}
	}
	if m.withdraw {
		// Without epochs, a guessed leader is given up once the logs turn out to differ.
		m.askAboutDifferences(inc.Options.Leadership != nil || p.Ruling.Guess && p.LatestEpoch() < 0)
	}
	m.report(inc.Options.Leadership != nil)
}

type missingDetail struct {
	*model.Partition
	lacks    []*bundle.Missing
	withdraw bool
}

func (m *missingDetail) add(lack *bundle.Missing) {
	if lack != nil {
		m.lacks = append(m.lacks, lack)
	}
}

// ask requests a range together with its neighbouring batches, which a repair needs to recognise a source. In a
// compacted topic any later record may matter too.
func (m *missingDetail) ask(c *model.Copy, s replica.Span, detail bundle.Detail) {
	if m.Compacted() && detail == bundle.Hashes {
		s.To = math.MaxInt64
	}
	if fromBundle(c) {
		m.add(c.Log.Lacks(s.From-1, min(s.To, math.MaxInt64-1)+1, detail))
	}
}

func (m *missingDetail) askAll(s replica.Span, detail bundle.Detail) {
	for _, c := range m.Copies {
		m.ask(c, s, detail)
	}
}

func (m *missingDetail) uncompared(a, b *model.Copy) {
	p := m.Partition
	for _, s := range a.Log.Uncompared(b.Log) {
		// Old messages have no epochs that could show a fork.
		decisive := m.touchesLoss(s) || a.Log.HasLegacy && a.Log.Lineage.At(s.From) < 0 || spans.Overlaps(a.Log.OtherEpochs(b.Log), s.From, s.To)
		if !decisive && (outOfScope(a, b, s) || outOfScope(b, a, s)) {
			continue
		}
		p.Divergences = slices.DeleteFunc(p.Divergences, func(d model.Divergence) bool {
			return (d.A == a && d.B == b || d.A == b && d.B == a) && d.From < s.To && s.From < d.To
		})
		// Where one log begins or ends inside the other, headers nearly always show that they agree.
		known, x, y := len(m.lacks), a.Log, b.Log
		edge := s.From == max(x.LogStartOffset, y.LogStartOffset) || s.To == min(x.LogEndOffset, y.LogEndOffset) && x.LogEndOffset != y.LogEndOffset
		if edge && !decisive && !p.Compacted() {
			m.add(x.Lacks(s.From, s.To, bundle.Batches))
			m.add(y.Lacks(s.From, s.To, bundle.Batches))
		} else {
			m.askAll(s, bundle.Hashes)
		}
		if len(m.lacks) == known {
			AddUndetermined(p, a, s.From, s.To, "these offsets could not be compared with a bundle; compare the directories")
		}
		m.withdraw = m.withdraw || decisive
	}
}

// outOfScope reports whether a span at the edge of c lies outside what the verdict claims to cover: it was
// written while a running broker was being read, or before the time of --since.
func outOfScope(c, other *model.Copy, s replica.Span) bool {
	if s.To == c.Log.LogEndOffset && s.To < other.Log.LogEndOffset && c.End == model.EndGrowing {
		written, _ := other.Log.TimesAround(s.From)
		return written >= c.Disk.Window.SettledBeforeMs()
	}
	if in := c.Log.Partition.Collected; in != nil && in.OlderSegments > 0 && s.From == c.Log.LogStartOffset {
		_, written := other.Log.TimesAround(s.To)
		return written >= 0 && written < in.LogDir.Bundle.SinceMs
	}
	return false
}

func (m *missingDetail) touchesLoss(s replica.Span) bool {
	losses := slices.Clone(m.Losses)
	for _, c := range m.Candidates {
		losses = append(losses, c.Losses...)
	}
	if l := m.Leadership; l != nil {
		for i := range l.Candidates {
			losses = append(losses, l.Candidates[i].Losses...)
		}
	}
	return slices.ContainsFunc(losses, func(l model.Loss) bool { return l.Overlaps(s.From, s.To) })
}

// beforeSince handles another copy that ends or diverges inside the segments of c that --since left out.
func (m *missingDetail) beforeSince(c, other *model.Copy) {
	in, start, o := c.Log.Partition.Collected, c.Log.LogStartOffset, other.Log
	if in == nil || in.OlderSegments == 0 || c.State != replica.Live || c.Log.LogStartSource != "segment" {
		return
	}
	last := min(start, o.LogEndOffset) - 1
	mine, theirs := c.Log.Loaded.EpochFor(last), other.EpochAt(last)
	if other.State == replica.Live && o.LogEndOffset < start || min(mine, theirs) >= 0 && mine != theirs || m.touchesLoss(replica.Span{From: start - 1, To: start + 1}) {
		m.withdraw, m.Divergences = true, nil
		m.add(&bundle.Missing{Range: bundle.Range{Partition: m.Name, From: max(last, 0), To: start}, In: in, Anew: true})
	}
}

// askAboutDifferences requests the ranges that the search for losses will need in the next run.
func (m *missingDetail) askAboutDifferences(anyLeader bool) {
	for _, leader := range m.ReadableLive() {
		if actual := m.Ruling.LeaderCopy; actual != nil && actual != leader && !anyLeader {
			continue
		}
		for _, holder := range m.Copies {
			if holder == leader || !holder.Readable() {
				continue
			}
			l, h := leader.Log, holder.Log
			if h.LogEndOffset < l.LogEndOffset { // the leader's tail is walked for divergences
				for _, err := range l.Outline(h.LogEndOffset, l.LogEndOffset) {
					if lack, ok := errors.AsType[*bundle.Missing](err); ok {
						m.add(lack)
					}
				}
			}
			if h.LogEndOffset > l.LogEndOffset { // the holder's tail may be lost
				m.add(h.Lacks(l.LogEndOffset, h.LogEndOffset, bundle.Batches))
			}
			for _, s := range spans.Clip(slices.Concat(l.Differing(h), l.Uncompared(h)), max(l.LogStartOffset, h.LogStartOffset), h.LogEndOffset) {
				// Evidence about lost records is sought from there to the end, as are retries after damage.
				rest := replica.Span{From: s.From, To: math.MaxInt64}
				damaged := l.Anomalies.Any(func(a replica.Anomaly) bool { return a.File == nil && a.From < s.To && s.From < a.To })
				if damaged {
					m.ask(leader, rest, bundle.Batches)
				}
				if damaged || s.From > max(l.LogStartOffset, h.LogStartOffset) {
					m.ask(holder, rest, bundle.Batches)
				}
				if s.From < l.LogEndOffset || h.HasLegacy || h.Sparse {
					m.askAll(s, bundle.Hashes)
				}
			}
		}
	}
}

// report joins the requests of each directory, and lists them.
func (m *missingDetail) report(predicting bool) {
	p := m.Partition
	slices.SortStableFunc(m.lacks, func(a, b *bundle.Missing) int {
		return cmp.Or(cmp.Compare(b.Detail, a.Detail), cmp.Compare(a.From, b.From))
	})
	for _, dir := range p.Dirs {
		var joined []*bundle.Missing
		for _, x := range m.lacks {
			i := slices.IndexFunc(joined, func(j *bundle.Missing) bool {
				return j.Anew == x.Anew && j.From <= x.From && (x.To <= j.To || j.Detail == x.Detail && x.From <= j.To)
			})
			switch {
			case x.In != dir.Dir.Collected:
			case i < 0:
				joined = append(joined, new(*x))
			default:
				joined[i].To = max(joined[i].To, x.To)
			}
		}
		for _, x := range joined {
			u := model.Undetermined{Broker: p.Cluster.BrokerRefs[dir.Broker], From: x.From, To: x.To, Collect: x.Command()}
			u.Why = "the bundle of broker " + u.Broker.Name + " lacks the " + x.What() + " of " + words.Offsets(x.From, x.To)
			if x.Anew {
				u.Why += ", and must be replaced by a new one"
				u.Replace, u.Whole = x.Replacement()
			} else {
				u.Detail = x.Detail.String()
			}
			if p.Undetermined = append(p.Undetermined, u); m.withdraw {
				p.Ruling.Reason = u.Why
			}
			if predicting { // a prediction lists failed reads, not ranges
				p.Errors = append(p.Errors, logdir.PathError{Path: dir.Dir.Dir, Err: x})
			}
		}
	}
	if m.withdraw {
		p.Ruling.Judged, p.Losses, p.Candidates, p.Leadership = false, nil, nil, nil
	}
}
