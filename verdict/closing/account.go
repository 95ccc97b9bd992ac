package closing

import (
	"math"
	"slices"
	"strings"

	"kafsck/format/bundle"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/spans"
	"kafsck/replica"
	"kafsck/replica/block"
	"kafsck/verdict/keep"
)

// account is the closing check of one partition.
type account struct {
	*check
	old, now *model.Partition
	key      [2]string
	// leader is the new leader's log. It is nil if the topic is not back.
	leader *model.Copy
	// intact are the leader's records, also in the remote tier. held are those of the first evidence that it has at their old offsets.
	intact, held keep.Holding
	// expiredBelow is where retention has cut the new log. removed are the offsets that it lost with entire segments.
	expiredBelow int64
	removed      []replica.Span
	// from is the lowest offset of the new log at which a record can have been written again.
	from         int64
	transactions map[*replica.Log]loadedTransactions
	receipts     []receiptRange
	lacks        []*lack
	pending      []pending
	// replaced has the hashed requests and contents of the records whose key has a later lost value. Their copies are as old as they are.
	replaced map[uint64]bool
	// lastSequences has that of each producer in the lacks. It shows the retries of records that the cleaner has removed from those.
	lastSequences map[producer]int32
	// hiddenIndex is nil until hiddenBatches is called, and newBatches has what batchesOf has read.
	hiddenIndex sentBatches
	newBatches  map[beginning]sentBatches
	cursor      cursor
	newTimes    *newTimes // nil until they are needed
	// matched are the offsets of the new log that account for a record already.
	matched offsetSet
	fates   map[Fate]int64
}

func (a *account) count(fate Fate, n int64) { a.fates[fate] += n }

// doubt notes records that are accounted for, although the new log does not show it.
func (a *account) doubt(why Doubt, n int64) { a.doubtIn(a.old.Topic, why, n) }

func (x *check) doubtIn(topic string, why Doubt, n int64) {
	if n == 0 {
		return
	}
	if x.Unverified[why] == nil {
		x.Unverified[why] = map[string]int64{}
	}
	x.Unverified[why][topic] += n
}

// recreated reports whether the new log belongs to another topic of the same name.
func (a *account) recreated() bool {
	if a.now == nil {
		return true
	}
	return a.old.TopicID != a.now.TopicID && a.old.TopicID != "" && a.now.TopicID != ""
}

func (a *account) run() {
	a.transactions = map[*replica.Log]loadedTransactions{}
	a.newBatches = map[beginning]sentBatches{}
	a.matched = offsetSet{}
	a.fates = map[Fate]int64{}
	a.from = math.MaxInt64
	if a.recreated() {
		a.from = 0
	}
	sources := keep.Sources(a.old)
	a.takeOverGaps(sources)
	a.findHeld(sources)
	a.findRemoved(sources)
	a.loadReceipts()
	reported := a.newlyReported()
	a.findLacks(sources)
	a.countCleaned(reported)
	if a.leader != nil {
		a.addHidden(sources)
		a.findOpen(sources)
		a.findSkips()
		a.findUndone()
		a.findRevived()
		a.cursor = cursor{check: a.check, log: a.leader.Log, decompressor: a.decompressors.found}
		defer a.cursor.close()
	}
	own, prior := a.settlePrior()
	a.settleOrRecall(own)
	a.addGaps(own)
	a.findUnproved(sources, slices.Concat(own, prior))
	if strings.HasSuffix(a.old.Topic, "-changelog") {
		for _, fate := range []Fate{Restored, Superseded, Reproduced, Declined, Accepted} {
			a.doubt(ApplicationState, a.fates[fate])
		}
	}
}

func (a *account) settleAll(lacks []*lack) {
	if len(lacks) == 0 {
		return
	}
	for _, x := range lacks {
		a.settle(x)
	}
	a.search()
}

func (a *account) addGaps(lacks []*lack) {
	for _, x := range lacks {
		a.addGap(x.gap)
	}
}

func (a *account) addGap(g Gap) {
	switch {
	case g.Records == 0:
	case a.Accepts(a.evidence, a.old, &g):
		a.count(Accepted, g.Records)
		a.AcceptedUncommitted += g.Uncommitted
	default:
		a.count(Missing, g.Records)
		a.Gaps = append(a.Gaps, g)
	}
}

// takeOverGaps makes this evidence the source of the missing records that it holds, and that earlier bundles only list.
func (a *account) takeOverGaps(sources []*model.Copy) {
	if len(a.seen[a.key]) == 0 {
		return
	}
	for i := range a.Gaps {
		g := &a.Gaps[i]
		if g.Partition.Name != a.old.Name || g.Partition.TopicID != a.old.TopicID || g.HasRecords() {
			continue
		}
		at := slices.IndexFunc(sources, func(c *model.Copy) bool {
			return len(keep.Intact(a.old, c).Lacks(g.From, g.To, g.Epoch)) == 0 && c.Log.Lacks(g.From, g.To, bundle.Records) == nil
		})
		if at >= 0 {
			g.Partition = a.old
			g.Copy = sources[at]
			g.Evidence = a.evidence
			g.Committed = min(g.Committed, a.graded(commitment.Yes, g.Epoch, g.From, g.To))
		}
	}
}

// findLacks finds the records that the new log does not have at their old offsets, each in one copy.
func (a *account) findLacks(sources []*model.Copy) {
	if a.seen[a.key] == nil {
		a.seen[a.key] = keep.Holding{}
	}
	seen := a.seen[a.key]
	for _, c := range sources {
		own := keep.Intact(a.old, c)
		own.Remove(replica.Span{From: math.MinInt64, To: max(a.logStart(), a.old.DeletedIn(c))})
		for epoch, s := range own.Without(seen).All() {
			for _, part := range spans.ClipSorted(a.removed, s.From, s.To) {
				a.addLack(keep.Piece{Span: part, Epoch: epoch, Copy: c}, nil).removed = true
				seen.Add(epoch, part.From, part.To)
			}
		}
		lacked := own.Without(a.held)
		lacked.Merge(a.otherBatches(c, own.Without(lacked)))
		if cleaned := a.cleanedStart(c); cleaned.From < cleaned.To {
			lacked.Remove(cleaned)
		}
		for epoch, s := range lacked.Without(seen).All() {
			x := a.addLack(keep.Piece{Span: s, Epoch: epoch, Copy: c}, nil)
			if s.To > x.expiredBelow {
				a.from = min(a.from, s.From)
			}
		}
		seen.Merge(lacked)
	}
}

// logStart returns the offset below which retention had removed the records of the first evidence. The new log shows
// where the replicas were only late to do so, unless the topic is gone.
func (a *account) logStart() int64 {
	var starts []int64
	for _, c := range a.old.Directories() {
		starts = append(starts, a.old.StartOf(c))
	}
	switch {
	case len(starts) == 0:
		return 0
	case a.recreated():
		return slices.Max(starts)
	}
	return slices.Min(starts)
}

// findHeld finds what the new leader has at the old offsets. In a topic that was created again, that is nothing, unless
// the old directories were adopted.
func (a *account) findHeld(sources []*model.Copy) {
	a.held = keep.Holding{}
	if a.leader == nil {
		return
	}
	a.intact = keep.Served(a.now, a.leader)
	if !a.recreated() {
		a.held = a.intact
		return
	}
	for _, c := range sources {
		if same, known := sameBatch(c.Log, a.leader.Log, c.Log.LogEndOffset-1); same && known {
			a.held.Merge(keep.Intact(a.old, c))
		}
	}
}

// otherBatches returns the offsets at which the new log has other batches under the same leader epoch. If two logs have
// parted that way, their last batches of that epoch differ. Logs without epochs can meet again, so all of them are compared.
func (a *account) otherBatches(c *model.Copy, shared keep.Holding) keep.Holding {
	other := keep.Holding{}
	for epoch, s := range shared.All() {
		if same, known := sameBatch(c.Log, a.leader.Log, s.To-1); epoch >= 0 && (same || !known) {
			continue
		}
		for b, err := range c.Log.Outline(s.From, s.To) {
			if err != nil || b.Summary {
				continue // the bundle does not have these headers
			}
			if same, known := sameBatch(c.Log, a.leader.Log, min(b.Last, s.To-1)); known && !same {
				other.Add(epoch, b.Base, b.Next())
			}
		}
	}
	return other
}

// sameBatch reports whether two logs have the same batch at an offset. known is false if one of them has no intact batch
// there that the cleaner has left unchanged, or if a bundle lacks its header.
func sameBatch(old, now *replica.Log, offset int64) (same, known bool) {
	x := batchAt(old, offset)
	y := batchAt(now, offset)
	known = x != nil && y != nil
	return known && x.SameRecords(y), known
}

func batchAt(l *replica.Log, offset int64) *block.Block {
	for b, err := range l.Blocks(offset, offset+1) {
		complete := b.Legacy || int64(b.Records) == b.Next()-b.Base && !b.Attributes.DeleteHorizon()
		if err == nil && b.Whole() && complete {
			return &b
		}
	}
	return nil
}
