package compare

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"kafsck/diff"
	"kafsck/format/bundle"
	"kafsck/incident/model"
	"kafsck/internal/spans"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/replica/anomaly"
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

// MissingDetail lists what the bundles lacked. Where leader epochs give the ranges, more detail is only a refinement.
// The rest is undetermined, and the conclusions that depend on it are withdrawn. It asks for enough that one more
// collection settles the partition.
func MissingDetail(inc *model.Inputs, p *model.Partition, estimates *model.Estimates) {
	if !slices.ContainsFunc(p.Copies, fromBundle) {
		return
	}
	m := &missingDetail{Partition: p}
	refinements := &missingDetail{Partition: p, lacks: estimates.Lacks}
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
				m.uncompared(a, b, refinements)
				m.beforeSince(a, b)
				m.beforeSince(b, a)
			}
		}
	}
	if m.withdraw {
		// Without epochs, a guessed leader is given up once the logs turn out to differ.
		m.askAboutDifferences(inc.Options.Leadership != nil || p.Ruling.Guess && p.LatestEpoch() < 0)
	}
	matters := len(m.allLosses())+len(m.lacks) > 0 || p.KeysUncompared
	if matters && estimates.Count+len(refinements.lacks) > 0 {
		refinements.askAboutLosses()
		undetermined := m.joined()
		for _, lack := range refinements.joined() {
			listed := slices.ContainsFunc(undetermined, func(u *bundle.Missing) bool { return *u == *lack })
			if !lack.Anew && !listed {
				p.Refinements = append(p.Refinements, m.describe(lack))
			}
		}
	}
	m.report(inc.Options.Leadership != nil)
	reportAcks(p, estimates.ForAcks)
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
	if m.CompactedAt(s.From) && detail == bundle.Hashes {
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

func (m *missingDetail) uncompared(a, b *model.Copy, refinements *missingDetail) {
	p := m.Partition
	for _, s := range a.Log.Uncompared(b.Log) {
		// Old messages have no epochs that could show a fork.
		decisive := a.Log.HasLegacy && a.Log.Epochs().At(s.From) < 0
		if !decisive && (outOfScope(a, b, s) || outOfScope(b, a, s)) {
			continue
		}
		if !decisive && m.epochsSuffice(a, b, s) {
			p.ByEpochs = true
			p.KeysUncompared = p.KeysUncompared || m.mayHideKeys(a, b, s)
			refinements.askToCompare(a.Log, b.Log, s)
			continue
		}
		p.Divergences = slices.DeleteFunc(p.Divergences, func(d model.Divergence) bool {
			ofPair := d.A == a && d.B == b || d.A == b && d.B == a
			overlaps := d.From < s.To && s.From < d.To
			mayContinueFork := decisive && d.From == s.To
			depends := overlaps || mayContinueFork
			return ofPair && depends && d.Kind != diff.EpochFork
		})
		known := len(m.lacks)
		m.askToCompare(a.Log, b.Log, s)
		if len(m.lacks) == known {
			AddUndetermined(p, a, s.From, s.To, "these offsets could not be compared with a bundle; compare the directories")
		}
		m.withdraw = m.withdraw || decisive
	}
}

// mayHideKeys reports whether one of two replicas may lack the latest value of a key in a span whose checksums differ.
// Leader epochs cannot tell that from the work of the cleaner.
func (m *missingDetail) mayHideKeys(a, b *model.Copy, s replica.Span) bool {
	bothLive := a.State == replica.Live && b.State == replica.Live
	return m.CompactedAt(s.From) && bothLive && !spans.Contains(a.Log.OtherEpochs(b.Log), s.From, s.To)
}

// atEdge reports whether one log begins or ends in a span, and the other goes on.
func atEdge(x, y *replica.Log, s replica.Span) bool {
	begins := s.From == max(x.LogStartOffset, y.LogStartOffset) && x.LogStartOffset != y.LogStartOffset
	ends := s.To == min(x.LogEndOffset, y.LogEndOffset) && x.LogEndOffset != y.LogEndOffset
	return begins || ends
}

// askToCompare requests the detail with which two logs can be compared in a span.
func (m *missingDetail) askToCompare(x, y *replica.Log, s replica.Span) {
	// At an edge, headers nearly always show that the logs agree.
	if !atEdge(x, y, s) || x.HasLegacy || m.CompactedAt(s.From) {
		m.askAll(s, bundle.Hashes)
		return
	}
	m.add(x.Lacks(s.From, s.To, bundle.Batches))
	m.add(y.Lacks(s.From, s.To, bundle.Batches))
}

// epochsSuffice reports whether nothing suggests a fault in a span that leader epochs would not show. Checksums must
// differ where a fork begins, where a log begins or ends, and where the cleaners have worked. A full run still claims
// to have compared everything, unless the partition has lost records to fetch.
func (m *missingDetail) epochsSuffice(a, b *model.Copy, s replica.Span) bool {
	if m.isDamaged(a.Log, s) || m.isDamaged(b.Log, s) {
		return !m.Compacted() && m.PendingCrash() != nil
	}
	hasGap := hasGapOfSetAside(a.Log, s) || hasGapOfSetAside(b.Log, s)
	if hasGap || spans.Overlaps(a.Log.OtherEpochs(b.Log), s.From-1, s.To+1) {
		return true
	}
	hasIncident := slices.ContainsFunc(m.allLosses(), func(l model.Loss) bool { return l.Basis == "copy" })
	mustDiffer := m.CompactedAt(s.From) || atEdge(a.Log, b.Log, s)
	return mustDiffer && (hasIncident || slices.ContainsFunc(m.Copies, fromQuickBundle))
}

// isGapOfSetAside reports whether an anomaly only lies between segments that were deleted separately, as by retention
// and by a truncation.
func isGapOfSetAside(l *replica.Log, a anomaly.Anomaly) bool {
	return l.State == replica.Deleted && a.Kind == anomaly.SegmentGap
}

func hasGapOfSetAside(l *replica.Log, s replica.Span) bool {
	return l.Anomalies.Any(func(a anomaly.Anomaly) bool { return isGapOfSetAside(l, a) && a.From < s.To && s.From < a.To })
}

func fromQuickBundle(c *model.Copy) bool {
	return fromBundle(c) && c.Log.Partition.Collected.LogDir.Bundle.Quick
}

// isDamaged reports whether a log has a fault in a span that compaction does not explain. The output of an
// interrupted cleaner may have one anywhere.
func (m *missingDetail) isDamaged(l *replica.Log, s replica.Span) bool {
	return !l.Ascending || l.Swapped || l.Anomalies.Any(func(a anomaly.Anomaly) bool {
		isGap := a.Kind == anomaly.Gap || a.Kind == anomaly.SegmentGap && !isGapOfSetAside(l, a)
		isFault := slices.Contains(model.UnreadableKinds, a.Kind) || (isGap && !m.CompactedAt(a.To-1))
		return isFault && a.From < s.To && s.From < a.To
	})
}

// askAboutLosses requests what the search for losses reads once it has the headers of the lost batches.
func (m *missingDetail) askAboutLosses() {
	lost := replica.Span{From: math.MaxInt64}
	for _, l := range m.allLosses() {
		if l.Basis == "copy" {
			lost = replica.Span{From: min(lost.From, *l.From), To: max(lost.To, *l.To)}
		}
	}
	if lost.From >= lost.To {
		return
	}
	m.askAll(lost, bundle.Hashes)
	m.askAll(replica.Span{From: lost.From, To: math.MaxInt64}, bundle.Batches)
	for c := range m.ReadableCopies {
		for _, r := range c.Log.Lineage {
			if r.From >= lost.From {
				m.ask(c, replica.Span{From: r.From, To: r.From + retryOffsets}, bundle.Hashes)
			}
		}
	}
}

// retryOffsets is how far after a leader change the hashes are requested in which to find retried records.
const retryOffsets = 10_000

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
	return slices.ContainsFunc(m.allLosses(), func(l model.Loss) bool { return l.Overlaps(s.From, s.To) })
}

// allLosses returns the losses under the leader and under every candidate.
func (m *missingDetail) allLosses() []model.Loss {
	losses := slices.Clone(m.Losses)
	for _, c := range m.Candidates {
		losses = append(losses, c.Losses...)
	}
	if l := m.Leadership; l != nil {
		for i := range l.Candidates {
			losses = append(losses, l.Candidates[i].Losses...)
		}
	}
	return losses
}

// beforeSince handles another copy that ends or diverges inside the segments of c that --since left out.
func (m *missingDetail) beforeSince(c, other *model.Copy) {
	in, start, o := c.Log.Partition.Collected, c.Log.LogStartOffset, other.Log
	if in == nil || in.OlderSegments == 0 || c.State != replica.Live || c.Log.LogStartSource != "segment" {
		return
	}
	last := min(start, o.LogEndOffset) - 1
	mine, theirs := c.Log.CredibleLoaded().EpochFor(last), other.EpochAt(last)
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
				damaged := l.Anomalies.Any(func(a anomaly.Anomaly) bool { return a.File == nil && a.From < s.To && s.From < a.To })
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

// joined returns the requests of each directory, without those that others include.
func (m *missingDetail) joined() (list []*bundle.Missing) {
	slices.SortStableFunc(m.lacks, func(a, b *bundle.Missing) int {
		return cmp.Or(cmp.Compare(b.Detail, a.Detail), cmp.Compare(a.From, b.From))
	})
	for _, dir := range m.Dirs {
		var joined []*bundle.Missing
		for _, x := range m.lacks {
			i := slices.IndexFunc(joined, func(j *bundle.Missing) bool {
				continues := x.To <= j.To || j.Detail == x.Detail && x.From <= j.To
				return j.Anew == x.Anew && j.From <= x.From && continues
			})
			switch {
			case x.In != dir.Dir.Collected:
			case i < 0:
				joined = append(joined, new(*x))
			default:
				joined[i].To = max(joined[i].To, x.To)
			}
		}
		list = append(list, joined...)
	}
	return list
}

func (m *missingDetail) dirOf(x *bundle.Missing) model.ReplicaDir {
	return m.Dirs[slices.IndexFunc(m.Dirs, func(d model.ReplicaDir) bool { return d.Dir.Collected == x.In })]
}

func (m *missingDetail) describe(x *bundle.Missing) model.Undetermined {
	u := model.Undetermined{Broker: m.Cluster.BrokerRefs[m.dirOf(x).Broker], From: x.From, To: x.To, Collect: x.Command()}
	u.Why = "the bundle of broker " + u.Broker.Name + " lacks the " + x.What() + " of " + words.Offsets(x.From, x.To)
	u.Replace, u.Whole = x.Replacement()
	if x.Anew {
		u.Why += ", and must be replaced by a new one"
	} else {
		u.Detail = x.Detail.String()
	}
	return u
}

// report lists the requests as undetermined ranges.
func (m *missingDetail) report(predicting bool) {
	p := m.Partition
	for _, x := range m.joined() {
		u := m.describe(x)
		p.Undetermined = append(p.Undetermined, u)
		if m.withdraw {
			p.Ruling.Reason = u.Why
		}
		if predicting { // a prediction lists failed reads, not ranges
			p.Errors = append(p.Errors, logdir.PathError{Path: m.dirOf(x).Dir.Dir, Err: x})
		}
	}
	if m.withdraw {
		p.Ruling.Judged = false
		p.Losses = nil
		p.Candidates = nil
		p.Leadership = nil
	}
}

// reportAcks lists the ranges in which acknowledged records could not be looked up.
func reportAcks(p *model.Partition, lacks []*bundle.Missing) {
	if len(lacks) == 0 {
		return
	}
	m := &missingDetail{Partition: p, lacks: lacks}
	m.askAll(replica.Span{To: math.MaxInt64}, bundle.Hashes)
	for _, x := range m.joined() {
		u := m.describe(x)
		u.Why = "--acks was not checked, because " + u.Why
		u.ForAcks = true
		p.Undetermined = append(p.Undetermined, u)
	}
	for i := range p.Crashes {
		if c := &p.Crashes[i]; c.SettledBy == model.SettledByAcks {
			c.SettledBy = ""
		}
	}
}
