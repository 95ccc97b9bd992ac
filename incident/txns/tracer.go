package txns

import (
	"cmp"
	"context"
	"math"
	"slices"

	"kafsck/incident/model"
	"kafsck/incident/topics"
	"kafsck/internal/budget"
	"kafsck/internal/lists"
	"kafsck/replica"
	"kafsck/replica/block"
	"kafsck/replica/transactions"
)

// Tracer follows transactions across partitions, to find what a loss has done to them. It reads nothing
// unless a log was cut. Its partitions need Options.Compare and Options.Transactions.
type Tracer struct {
	source *topics.Source
	// shortest assumes that the shortest log survives a pending crash, rather than the log that a repair would produce.
	shortest bool
	logs     []*tracedLog
	// removed are the partitions of deleted topics. Only the commits for them are traced.
	removed []*model.Partition
}

// NewTracer returns a tracer. With shortest, it assumes that no replica is extended after a crash.
func NewTracer(source *topics.Source, shortest bool) *Tracer {
	return &Tracer{source: source, shortest: shortest}
}

// tracedLog is what the tracer keeps of a partition.
type tracedLog struct {
	cluster *model.Cluster
	topic   string
	topicID string
	number  int32
	kept    *replica.Log // the log of the current or future leader; nil if it has no transactions
	end     int64        // the log end offset of that log
	cuts    []cut        // in the order of their offsets
	lost    []lostRange
	// gone is set if some lost records are in no copy, and undated if no cut shows when they were written. mayBeGone is set
	// if others may have left no trace, because of a crash or a disk that is not among the inputs.
	gone, undated, mayBeGone bool
	// history has the partition's elections and crashes, and holders has the copy of each log.
	history *model.Partition
	holders map[*replica.Log]*model.Copy
	// heldTo is the end of the lost offsets that some copy has.
	heldTo int64
	// reads finds the commits of pipelines for the partition.
	reads func(ctx context.Context) []read
}

// cut is an offset at which a log lost its end, or may have.
type cut struct {
	offset int64
	// The lost records were written between beforeMs and afterMs, the times of the markers before and after the cut.
	beforeMs, afterMs int64
	// crashMs is the time of the crash if a crash is the only reason to suspect a loss here. Otherwise it is 0.
	crashMs int64
}

// lostRange is a range of lost offsets that another copy still holds.
type lostRange struct {
	from, to int64
	holder   *replica.Log
}

// read is an offset commit of a pipeline. The input records from lostFrom up to the committed offset were lost.
type read struct {
	topics.Step
	lostFrom int64
	// mayReturn is set if those records count as lost only because the shortest replica is assumed to be elected.
	mayReturn bool
	// removed is set if the topic has been deleted, so that the offsets are no positions on the running cluster.
	removed bool
}

// Add adds a partition that has already been judged. It coarsens the fingerprints of the logs, so comparing them takes
// longer afterwards.
func (t *Tracer) Add(ctx context.Context, p *model.Partition) {
	name := &model.Partition{Topic: p.Topic, Number: p.Number, TopicID: p.TopicID, Cluster: p.Cluster, Metadata: p.Metadata}
	if p.Ruling.Removed || p.Removal != "" {
		t.removed = append(t.removed, name)
		return
	}
	kept := topics.SurvivingLog(p)
	if t.shortest {
		kept = cmp.Or(p.LossBaseline(), kept)
	}
	if !kept.Readable() {
		return
	}
	l := &tracedLog{cluster: p.Cluster, topic: p.Topic, topicID: p.TopicID, number: p.Number, end: kept.Log.LogEndOffset}
	l.holders = map[*replica.Log]*model.Copy{}
	t.logs = append(t.logs, l)
	l.findCuts(p, kept)
	l.findGone(p)
	if slices.Contains(model.InternalTopics, p.Topic) {
		l.lost = nil
		return
	}
	if kept.Log.HasTransactions() || len(l.lost) > 0 {
		l.kept = kept.Log
		l.kept.Coarsen()
		l.history = &model.Partition{Changes: p.Changes, Crashes: p.Crashes}
		l.holders[kept.Log] = kept
	}
	if len(l.cuts) > 0 {
		reads := t.readsOf(ctx, p, kept)
		l.reads = func(context.Context) []read { return reads }
		return
	}
	l.reads = func(ctx context.Context) []read { return t.readsOf(ctx, name, nil) }
}

// MayHaveUnmarked reports whether Trace.Unmarked can have hidden records of a partition that was just added.
func (t *Tracer) MayHaveUnmarked(p *model.Partition) bool {
	if len(t.logs) == 0 {
		return false
	}
	l := lists.Last(t.logs)
	return l.name() == p.Name && len(l.cuts) > 0 && l.kept != nil && l.kept.HasTransactions()
}

func (t *Tracer) readsOf(ctx context.Context, p *model.Partition, cutLog *model.Copy) (out []read) {
	for _, s := range t.source.Groups(ctx).Steps(p) {
		r := read{Step: s, lostFrom: s.Offset}
		// A consumer that had read a lost branch goes back to the fork by itself, and continues in a later epoch.
		if before := lists.LastOrNil(out); before != nil && before.Group == s.Group && before.LeaderEpoch < s.LeaderEpoch {
			if before.lostFrom < before.Offset && before.lostFrom < cutLog.Log.LogEndOffset {
				r.From = min(r.From, before.lostFrom)
			}
		}
		if cutLog != nil {
			if m := topics.MeetUnder(&s.Commit, p, cutLog); m.Harmful() {
				r.lostFrom, r.mayReturn = m.From, t.shortest && p.PendingCrash() != nil
			}
		}
		out = append(out, r)
	}
	return out
}

// readsOfRemoved returns the commits for the deleted topics of a cluster. Without them, the transactions that have read
// those topics would seem to have lost their commits.
func (t *Tracer) readsOfRemoved(ctx context.Context, cluster *model.Cluster) (out []read) {
	for _, p := range t.removed {
		if p.Cluster != cluster {
			continue
		}
		for _, r := range t.readsOf(ctx, p, nil) {
			r.removed = true
			out = append(out, r)
		}
	}
	return out
}

func (l *tracedLog) findCuts(p *model.Partition, kept *model.Copy) {
	positions := map[int64]int{} // in l.cuts, by offset
	add := func(offset, crashMs int64) {
		if i, found := positions[offset]; found {
			l.cuts[i].crashMs = min(l.cuts[i].crashMs, crashMs)
		} else {
			positions[offset] = len(l.cuts)
			l.cuts = append(l.cuts, cut{offset, -1, math.MaxInt64, crashMs})
		}
	}
	for _, c := range p.Crashes {
		if c.Pending {
			add(l.end, c.FirstMs())
		} else if c.End != nil && !c.Past {
			add(*c.End, c.FirstMs())
		}
	}
	for x := range model.Pieces(p.Losses) {
		if x.Cause == model.CauseCrash && p.CrashBefore(x) == nil {
			continue // damaged batches before the cut that the crash has made
		}
		if x.From == nil || x.Cause == model.CauseDamage || len(x.Epochs) == 0 && (*x.From >= l.end || p.CrashBefore(x) != nil) && len(l.cuts) > 0 {
			continue
		}
		at := min(*x.From, l.end)
		if len(x.Epochs) > 0 {
			at = model.StartOrLogEnd(kept, slices.Max(x.Epochs)+1)
		}
		if at > *x.From {
			continue // a hole in the log, or records that extending the replica restores
		}
		add(at, 0)
		holder, found := lists.Find(p.Copies, func(c *model.Copy) bool {
			return c.Readable() && c.Log.HasTransactions() && slices.Contains(x.Copies, c.Ref())
		})
		if found && x.To != nil {
			holder.Log.Coarsen()
			l.holders[holder.Log] = holder
			l.lost = append(l.lost, lostRange{*x.From, *x.To, holder.Log})
		}
	}
	lists.SortBy(l.cuts, func(a cut) int64 { return a.offset })
}

// dateCuts finds the markers around each cut.
func (l *tracedLog) dateCuts(ctx context.Context) error {
	from := l.cuts[0].offset
	if from >= l.end {
		if l.kept.Txns != nil {
			l.cuts[0].beforeMs = l.kept.Txns.NewestMarkerMs
		}
		return nil
	}
	defer l.spreadDates()
	for x, err := range l.kept.TransactionsSince(ctx, from-1) {
		if err != nil {
			return err
		}
		if x.Marker < 0 {
			continue
		}
		next := len(lists.Through(l.cuts, x.Marker, offsetOfCut))
		if next < len(l.cuts) {
			l.cuts[next].beforeMs = max(l.cuts[next].beforeMs, x.MarkerMs)
		}
		if next > 0 {
			l.cuts[next-1].afterMs = min(l.cuts[next-1].afterMs, x.MarkerMs)
		}
	}
	return nil
}

// spreadDates gives each cut the markers beyond its neighbours too.
func (l *tracedLog) spreadDates() {
	for i := 1; i < len(l.cuts); i++ {
		l.cuts[i].beforeMs = max(l.cuts[i].beforeMs, l.cuts[i-1].beforeMs)
	}
	for i := len(l.cuts) - 2; i >= 0; i-- {
		l.cuts[i].afterMs = min(l.cuts[i].afterMs, l.cuts[i+1].afterMs)
	}
}

func offsetOfCut(c *cut) int64 { return c.offset }

// listedSinceMs returns a time after which the log's bundles list every marker, or 0 if they omit none.
func (l *tracedLog) listedSinceMs(ctx context.Context) int64 {
	if l.kept.TransactionsFrom() <= l.kept.LogStartOffset {
		return 0
	}
	for x, err := range l.kept.Transactions(ctx) {
		if err == nil && x.Marker >= 0 {
			return x.MarkerMs
		}
	}
	_, newest := l.kept.TimesAround(l.end)
	return newest
}

// part describes the records of one transaction in one partition.
type part struct {
	log      *tracedLog
	holder   *replica.Log // the copy from which it was read
	producer int64
	epoch    int16
	from, to int64
	// markerMs is when the part's own marker was written, or -1 if no copy has that marker. beforeMs is the time of the
	// producer's previous marker.
	markerMs, beforeMs int64
	firstMs, lastMs    int64 // the timestamps of the first and the last batch
	// committed says that the part's own marker is a COMMIT, and markerEpoch is that marker's producer epoch.
	committed   bool
	markerEpoch int16
	// afterCut is set if the log joins the part to records before a cut. beforeMs and firstMs are then theirs.
	afterCut bool
	// epochFrom, if above from, is where the records of the part's epoch begin. Those before it have another outcome.
	epochFrom int64
	// doubtful is set if the records may belong to several transactions.
	doubtful bool
	// hiddenTo is the offset after the records that the log has before a cut, unless a later marker has committed them.
	hiddenTo     int64
	abortedLater bool
	// These fields count the records by outcome. The saved records exist only in another copy.
	visible, open, aborted, saved int64
	// cutShort is set if the part may have had more records, which no copy has.
	cutShort bool
}

// maxParts limits the number of parts that are traced.
const maxParts = 500_000

// parts returns the transactions of the log and of its lost ranges that ended at sinceMs or later.
func (l *tracedLog) parts(ctx context.Context, sinceMs int64) (out []*part, err error) {
	type start struct{ producer, first int64 }
	heads := map[start]*part{}
	for x, err := range l.kept.TransactionsSince(ctx, l.kept.TransactionsBefore(sinceMs)) {
		if err != nil || len(out) > budget.Scale(maxParts) {
			return out, err
		}
		if x.Marker >= 0 && x.MarkerMs < sinceMs {
			continue
		}
		parts, err := l.splitAtCuts(&x)
		if err != nil {
			return out, err
		}
		for _, p := range parts {
			if out = append(out, p); p.cutShort {
				heads[start{x.ProducerID, p.from}] = p
			}
		}
	}
	for i, r := range l.lost {
		holder := r.holder
		if slices.ContainsFunc(l.lost[:i], func(other lostRange) bool { return other.holder == holder }) {
			continue
		}
		ranges := lists.Without(l.lost, func(other lostRange) bool { return other.holder != holder })
		from := slices.MinFunc(ranges, func(a, b lostRange) int { return cmp.Compare(a.from, b.from) }).from
		// Read the earlier markers too. They show which transaction a part without a marker belongs to.
		for x, err := range holder.TransactionsSince(ctx, min(from, holder.TransactionsBefore(sinceMs))) {
			if err != nil || len(out) > budget.Scale(maxParts) {
				return out, err
			}
			p := l.partOf(holder, &x)
			if !slices.ContainsFunc(ranges, func(r lostRange) bool { return p.from < r.to && max(x.Last, x.Marker) >= r.from }) {
				continue
			}
			p.saved = x.Records
			p.cutShort = x.Marker < 0 || l.mayBeLaterAbort(holder, &x)
			if p.cutShort {
				p.markerMs = -1
			}
			if x.SpansEpochs() {
				p.afterCut = true
				p.epochFrom = lastEpochFrom(holder, &x)
			}
			known := heads[start{x.ProducerID, p.from}]
			switch {
			case known == nil || known.epoch != x.FirstEpoch || !beginAlike(known, p):
				out, heads[start{x.ProducerID, p.from}] = append(out, p), p
			case known.cutShort: // this copy has more of the transaction
				p.visible, p.open = min(known.visible, x.Records), min(known.open, x.Records)
				p.saved -= p.visible + p.open
				p.hiddenTo, p.abortedLater = known.hiddenTo, known.abortedLater
				*known = *p
			}
		}
	}
	return out, nil
}

// mayBeLaterAbort reports whether a holder may have lost the marker of x too, before it got the ABORT that ends x there.
// A second crash or election can then take that ABORT from the leader, and leave it in a lost range.
func (l *tracedLog) mayBeLaterAbort(holder *replica.Log, x *transactions.Transaction) bool {
	isAborted := x.State == transactions.Aborted && x.First >= 0
	return isAborted && mayBeCutBetween(l.history, l.holders[holder], x.Last, x.Marker)
}

// beginAlike reports whether two parts with the same first offset begin with the same batch. Another fork has another
// transaction there, unless the producer has sent that batch again to the next leader.
func beginAlike(a, b *part) bool {
	if a.holder.Epochs().At(a.from) == b.holder.Epochs().At(b.from) {
		return true
	}
	first := a.firstBatch()
	other := b.firstBatch()
	return first != nil && other != nil && first.SameRecords(other)
}

// firstBatch returns nil if the holder cannot show that batch.
func (p *part) firstBatch() *block.Block {
	defer p.holder.Release()
	for b, err := range p.holder.Blocks(p.from, p.from+1) {
		if err == nil {
			return &b
		}
		break
	}
	return nil
}

// lastEpochFrom returns the offset of the first batch that x has in its last producer epoch. If the log cannot show its
// batches, it returns the start of the last one's leader epoch, or else the last offset.
func lastEpochFrom(l *replica.Log, x *transactions.Transaction) int64 {
	defer l.Release()
	for b, err := range l.Blocks(x.First, x.Last+1) {
		if err != nil {
			break
		}
		if b.Whole() && b.ProducerID == x.ProducerID && b.ProducerEpoch == x.ProducerEpoch {
			return b.Base
		}
	}
	if start, ok := l.Epochs().Known.AtOrAfter(l.Epochs().At(x.Last)); ok && start > x.First {
		return start
	}
	return x.Last
}

// splitAtCuts returns the parts of what the log shows as one transaction. A cut within it has removed a marker, so
// the records on either side belong to different transactions, although one later marker decides the outcome of all.
func (l *tracedLog) splitAtCuts(x *transactions.Transaction) (list []*part, err error) {
	rest, counted := l.partOf(l.kept, x), int64(0)
	for _, c := range lists.From(l.cuts, x.First+1, offsetOfCut) {
		offset := c.offset
		if !x.Across(offset) {
			break
		}
		head, records := *rest, x.Records
		head.markerMs, head.committed, head.cutShort = -1, false, true
		if x.Last >= offset {
			if records, head.to, err = l.recordsBelow(x, offset); err != nil {
				return nil, err
			}
			head.lastMs = x.FirstMs
		}
		if len(list) == 0 {
			head.epoch = x.FirstEpoch
		} else if x.Last >= offset && x.SpansEpochs() {
			head.doubtful = true // the producer epoch between two cuts is not known
		}
		if x.State != transactions.Committed {
			head.hiddenTo, head.abortedLater = head.to, x.State == transactions.Aborted
		}
		if head.count(x.State, records-counted); head.from < head.to || len(list) == 0 {
			list = append(list, &head)
		}
		if x.Last < offset {
			return list, nil
		}
		if l.kept.FromBundle() {
			records = max(x.Records-(x.Last-offset+1), 0) // so that the count after the cut is an upper bound too
		}
		rest.from, counted = offset, records
		rest.afterCut = true
	}
	rest.count(x.State, x.Records-counted)
	return append(list, rest), nil
}

// recordsBelow counts the records of a transaction below an offset, and returns the offset after the last of them.
// A bundle may lack those batches, and the result is then an upper bound.
func (l *tracedLog) recordsBelow(x *transactions.Transaction, offset int64) (records, end int64, err error) {
	if l.kept.FromBundle() {
		return min(x.Records, offset-x.First), offset, nil
	}
	defer l.kept.Release()
	end = x.First
	for b, err := range l.kept.Blocks(x.First, offset) {
		if err != nil {
			return 0, 0, err
		}
		if b.Whole() && !b.Legacy && b.ProducerID == x.ProducerID && !b.Control() {
			records, end = records+int64(b.Records), b.Next()
		}
	}
	return records, end, nil
}

func (l *tracedLog) partOf(holder *replica.Log, x *transactions.Transaction) *part {
	p := &part{log: l, holder: holder, producer: x.ProducerID, epoch: x.ProducerEpoch, from: x.First, to: x.Last + 1, markerMs: x.MarkerMs, beforeMs: x.BeforeMs,
		firstMs: x.FirstMs, lastMs: x.LastMs, committed: x.State == transactions.Committed, markerEpoch: x.MarkerEpoch, doubtful: x.Doubtful()}
	if x.First < 0 {
		p.from, p.to = x.Marker, x.Marker
	}
	return p
}

func (p *part) count(state transactions.State, records int64) {
	switch state {
	case transactions.Committed:
		p.visible = records
	case transactions.Open:
		p.open = records
	default:
		p.aborted = records
	}
}
