// Package missed finds the replicas that never got a tombstone or a transaction marker. Each broker compacts by itself,
// and removes both after delete.retention.ms. A follower that is away for longer fetches a gap in their place, and keeps
// the records that they had ended:
//
//	witness | a=1 |     |              | b=2 |
//	holder  | a=1 | k=1 |              | b=2 |
//	                      ^ k=null was here
//
// Three things must hold. The witness lacks a record that nothing replaces, or an entire transaction. Both logs lack
// later offsets, which the cleaner has passed. And the holder can have been out of sync for long enough when those were
// written, because a leader cleans only what the whole ISR has. Otherwise the record stays a loss. If the files fit both
// causes, it is disputed, and only the operator decides.
package missed

import (
	"slices"

	"kafsck/diff"
	"kafsck/format/bundle"
	"kafsck/format/internaltopic"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

// Find sets p.Missed. It runs before the replicas are compared, so that the comparison and the search for losses can
// leave those records out. The error is a failed read.
func Find(opt *model.Options, p *model.Partition) error {
	if !p.CompactedAt(0) || p.Ruling.Removed || p.Metadata.Foreign {
		return nil
	}
	leader := p.Ruling.LeaderCopy
	withLeader := func(holder, witness *model.Copy) bool { return leader == nil || holder == leader || witness == leader }
	if err := findInPairs(p, withLeader); err != nil {
		return err
	}
	// Followers that agree with the leader have missed what it has missed, and must not be elected in its place.
	if slices.ContainsFunc(p.Missed, func(m *model.Missed) bool { return m.Leads }) {
		if err := findInPairs(p, func(holder, witness *model.Copy) bool { return !withLeader(holder, witness) }); err != nil {
			return err
		}
	}
	for r := range lists.Pointers(opt.Revived) {
		if r.Partition == p.Name && r.TopicID == p.TopicID {
			addRevived(p, r)
		}
	}
	return settleDisputes(p, model.AnswerOn(opt, p))
}

func findInPairs(p *model.Partition, selects func(holder, witness *model.Copy) bool) error {
	for _, holder := range p.Directories() {
		for _, witness := range p.ReadableLive() {
			isPair := holder.Broker != witness.Broker && !holder.Extra && witness.IsRelatedTo(holder)
			if !isPair || !selects(holder, witness) {
				continue
			}
			// The comparison that follows asks for what a bundle lacks.
			if err := findInPair(p, holder, witness); err != nil && !bundle.IsMissing(err) {
				return err
			}
		}
	}
	return nil
}

// pair compares a replica that may have missed something with one that may have seen it.
type pair struct {
	p               *model.Partition
	holder, witness *model.Copy
	// from is the first offset at which they differ. The holder has the witness's history up to end.
	from, end int64
	absences  []absence
	// hasOtherCause is set if the partition may have lost records. Only a known absence explains a missing batch then.
	hasOtherCause bool
	// values are the records that only the holder has, and that no later record replaces.
	values []replica.Span
}

func findInPair(p *model.Partition, holder, witness *model.Copy) error {
	x := &pair{p: p, holder: holder, witness: witness, end: min(holder.Log.LogEndOffset, witness.Log.LogEndOffset)}
	x.absences = absencesOf(p, holder, witness)
	if holder.Log.DivergesFrom(witness.Log) {
		x.end = min(x.end, holder.Log.SharedEnd(witness.Log))
	}
	isForked := slices.ContainsFunc(p.ReadableLive(), func(c *model.Copy) bool { return c.Log.DivergesFrom(holder.Log) })
	needsKnownAbsence := mayHaveTruncated(p, witness) || (isForked && len(p.Changes) == 0)
	x.hasOtherCause = needsKnownAbsence || len(p.Crashes) > 0
	if needsKnownAbsence {
		x.absences = lists.Filter(x.absences, func(a absence) bool { return a.isKnown })
	}
	if len(x.absences) == 0 || !holder.Log.Ascending || !witness.Log.Ascending {
		return nil
	}
	start := max(holder.Log.LogStartOffset, witness.Log.LogStartOffset)
	differing := witness.Content().Differing(holder.Content())
	if len(differing) == 0 || max(start, differing[0].From) >= x.end {
		return nil
	}
	x.from = max(start, differing[0].From)
	if err := x.findValues(start); err != nil {
		return err
	}
	if _, wasAway := x.absenceOfUndeleted(); len(x.values) == 0 && !wasAway && !x.mayLackMarker() {
		return nil
	}
	w, err := x.walk()
	if err != nil {
		return err
	}
	for _, t := range w.unmarked {
		x.addTransaction(t)
	}
	if err := x.addKeys(w); err != nil {
		return err
	}
	if err := x.addUndeleted(); err != nil {
		return err
	}
	for _, m := range p.Missed {
		if m.Index == holder.Index {
			m.Keys = keysOf(p, holder, m.Values)
		}
	}
	return nil
}

// mayLackMarker reports whether the headers are worth reading again although the holder has no value of its own.
func (x *pair) mayLackMarker() bool {
	tally := x.holder.Log.Txns
	showsSign := tally != nil && (len(tally.Open) > 0 || tally.Spanned > 0)
	return showsSign && !x.hasOtherCause && slices.ContainsFunc(x.absences, func(a absence) bool { return !a.isKnown })
}

func (x *pair) findValues(start int64) error {
	gone, err := diff.MissingWith(x.witness.Content(), x.holder.Content(), start, x.p.DiffOptions())
	for _, g := range gone {
		mayBeCleaned := g.Reason == diff.Latest && !g.HasOlderValue
		if mayBeCleaned && g.From < x.end && !showsLoss(x.witness, g.From, g.To) {
			x.values = spans.Append(x.values, replica.Span{From: g.From, To: min(g.To, x.end)})
		}
	}
	if err != nil {
		return err
	}
	return x.dropReplacedByAborted()
}

// dropReplacedByAborted leaves out the values whose absence needs no tombstone. The cleaner removes the aborted records that it
// passes. If some are left, it had taken them for committed, because their marker or .txnindex was different then.
func (x *pair) dropReplacedByAborted() error {
	cleaned := x.witness.Log.CleanedBelow().Proved
	if len(x.values) == 0 || cleaned <= x.values[0].From {
		return nil
	}
	lost, err := diff.ReplacedByAborted(x.witness.Content(), x.holder.Content(), replica.Span{From: x.values[0].From, To: cleaned})
	x.values = spans.Intersect(x.values, spans.Gaps(lost, 0, x.end))
	return err
}

// showsLoss reports whether a copy's own files show that it has lost some offsets. The cleaner replaces a segment together
// with its indexes.
func showsLoss(c *model.Copy, from, to int64) bool {
	segments := c.Log.Partition.Segments
	for i, s := range segments {
		overlaps := s.BaseOffset < to && (i+1 == len(segments) || from < segments[i+1].BaseOffset)
		hasOnlyIndex := s.Log == nil && s.Index != nil && s.Index.Suffix == logdir.NoSuffix
		if overlaps && hasOnlyIndex {
			return true
		}
	}
	return model.DamagedAt(c, from, to) || c.Log.Anomalies.Any(func(a anomaly.Anomaly) bool {
		return a.Kind == anomaly.IndexPointsNowhere && from <= a.From && a.From < to
	})
}

// addTransaction reports a transaction that may lack its marker. Without proof of that, only its values are reported,
// because a healthy replica that was cleaned less looks the same.
func (x *pair) addTransaction(t *transaction) {
	values := spans.Intersect(x.values, t.ranges)
	ranges := t.ranges
	records := t.records
	if !t.isProved {
		ranges = values
		records = spans.Length(values)
	}
	if len(ranges) == 0 || spans.Overlaps(x.reported(), ranges[0].From, ranges[0].To) {
		return
	}
	m := x.entry(t.effect, !t.isProved || t.gap.absence.precedesLoss, t.gap)
	m.Ranges = spans.Merge(append(m.Ranges, ranges...))
	m.Values = spans.Merge(append(m.Values, values...))
	m.Records += records
	m.Transactions = append(m.Transactions, model.MissedTransaction{ProducerID: t.producer, First: t.ranges[0].From})
	lists.SortBy(m.Transactions, func(t model.MissedTransaction) int64 { return t.First })
}

// addKeys reports the other values that a missed tombstone can explain.
func (x *pair) addKeys(w *walk) error {
	reported := x.reported()
	for _, value := range x.values {
		for _, rest := range spans.Gaps(reported, value.From, value.To) {
			cleaned, err := CleanedFromBatches(x.witness, rest)
			if err != nil {
				return err
			}
			for _, s := range cleaned {
				x.addValues(s, w.anyGaps, false)
			}
			for _, s := range spans.Gaps(cleaned, rest.From, rest.To) {
				x.addValues(s, w.timelyGaps, true)
			}
		}
	}
	for _, m := range x.p.Missed {
		m.Ranges = spans.Merge(m.Ranges)
		m.Values = spans.Merge(m.Values)
	}
	return nil
}

// absenceOfUndeleted returns an absence that justifies reading the keys of both logs again. Every old cluster has a time that
// its metadata do not cover, so that counts only if the holder has a gap which its own cleaner has not made.
func (x *pair) absenceOfUndeleted() (absence, bool) {
	if away, found := lists.Find(x.absences, absence.isTooLong); found {
		return away, true
	}
	away, found := lists.Find(x.absences, func(a absence) bool { return !a.isKnown })
	return away, found && x.holder.Log.Anomalies.Any(func(a anomaly.Anomaly) bool {
		return a.Kind == anomaly.Gap && x.neverHad(&gap{Span: replica.Span{From: a.From, To: a.To}})
	})
}

// addUndeleted reports the values whose tombstones the witness still has. The holder has fetched those offsets from an
// earlier leader, whose cleaner was further.
func (x *pair) addUndeleted() error {
	away, wasAway := x.absenceOfUndeleted()
	if !wasAway {
		return nil
	}
	found, err := diff.Undeleted(x.holder.Content(), x.witness.Content(), replica.Span{From: x.from, To: x.end})
	reported := x.reported()
	var values, tombstones []replica.Span
	tombstone := gap{absence: away}
	for _, u := range found {
		if !spans.OverlapsSorted(reported, u.Value, u.Value+1) && !showsLoss(x.holder, u.Tombstone, u.Tombstone+1) {
			values = spans.Append(values, replica.Span{From: u.Value, To: u.Value + 1})
			tombstone.Span = replica.Span{From: u.Tombstone, To: u.Tombstone + 1}
			tombstones = append(tombstones, tombstone.Span)
		}
	}
	if len(values) > 0 {
		m := x.entry(model.KeysReturn, false, &tombstone)
		m.WitnessHasTombstone = m.WitnessHasTombstone || m.Records == 0
		m.Ranges = spans.Merge(append(m.Ranges, values...))
		m.Values = spans.Merge(append(m.Values, values...))
		m.Tombstones = spans.Merge(append(m.Tombstones, tombstones...))
		m.Records += spans.Length(values)
	}
	return err
}

// endsAtCleanerOffset reports whether a gap ends where the witness's cleaner has stopped. Since Kafka 4.0, the cleaner keeps the
// last batch of its round even if that is empty (Cleaner.cleanInto), so it may not have made this gap.
func (x *pair) endsAtCleanerOffset(g *gap) bool {
	return x.witness.Log.Partition.Cleaner().Is(g.To)
}

func (x *pair) addValues(s replica.Span, gaps gapSummary, lacksBatch bool) {
	if gaps.last == nil || gaps.last.From <= s.From {
		return
	}
	s.To = min(s.To, gaps.last.From)
	// A hot copy can lack the segments that the cleaner was replacing.
	if lacksBatch && !gaps.last.absence.isKnown && x.p.SeemsHot(x.witness) {
		return
	}
	g := gaps.widest
	if g.From < s.To {
		g = gaps.last
	}
	mayLackBatch := lacksBatch || x.endsAtCleanerOffset(g) || x.endsAtCleanerOffset(gaps.last)
	m := x.entry(model.KeysReturn, mayLackBatch || !g.absence.isKnown || g.absence.precedesLoss, g)
	m.Ranges = append(m.Ranges, s)
	m.Values = append(m.Values, s)
	m.Records += s.To - s.From
}

// CleanedFromBatches returns the offsets of a span at which a copy has an intact batch. Only the cleaner takes a record out of
// that, whereas anything can remove an entire batch.
func CleanedFromBatches(c *model.Copy, s replica.Span) (list []replica.Span, err error) {
	for b, err := range c.Blocks(s.From, s.To) {
		if err != nil {
			return nil, err
		}
		if b.Whole() && !b.Summary {
			list = spans.Append(list, replica.Span{From: max(b.Base, s.From), To: min(b.Next(), s.To)})
		}
	}
	return list, nil
}

// reported returns the offsets of the holder that are reported already, perhaps because of another witness.
func (x *pair) reported() (list []replica.Span) {
	for _, m := range x.p.Missed {
		if m.Index == x.holder.Index {
			list = append(list, m.Ranges...)
		}
	}
	return spans.Merge(list)
}

// entry returns the holder's entry for an effect, and adds one if there is none.
func (x *pair) entry(effect model.MissedEffect, mayBeLoss bool, g *gap) *model.Missed {
	for _, m := range x.p.Missed {
		if m.Index == x.holder.Index && m.Effect == effect && m.MayBeLoss == mayBeLoss {
			return m
		}
	}
	m := &model.Missed{
		Effect: effect, Holder: x.holder.Ref(), Index: x.holder.Index, LogDir: x.holder.Log.Partition.LogDir.Path,
		Leads: x.holder == x.p.Ruling.LeaderCopy && !x.p.Ruling.Guess, Witness: x.witness.Broker,
		Gap: g.Span, Pending: g.From >= x.end, MayBeLoss: mayBeLoss, RetentionMs: -1,
	}
	if a := g.absence; a.isKnown {
		m.Away = a.Period
		if a.isTooLong() {
			m.RetentionMs = a.retentionMs
		}
	}
	x.holder.HasMissed = true
	x.p.Missed = append(x.p.Missed, m)
	return m
}

// maxKeys is how many keys an entry names. An export has all of them.
const maxKeys = 20

// keysOf returns the first keys at some offsets. They only add to a message, so it leaves out those that cannot be read.
func keysOf(p *model.Partition, c *model.Copy, offsets []replica.Span) (keys []string) {
	if c.Log.RecordsHashed() {
		return nil
	}
	topic, isInternal := internaltopic.TopicOf(p.Topic)
	for r, err := range diff.Records(c.Content(), offsets) {
		if err != nil || len(keys) == maxKeys {
			break
		}
		key := lists.Head(r.Key, model.MaxKeyBytes)
		if isInternal {
			if record := topic.Decode(r.Key, nil); record.KeyDecoded {
				key = record.AppendKeyData(nil)
			}
		}
		keys = append(keys, string(key))
	}
	return keys
}
