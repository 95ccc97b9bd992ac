package closing

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"sort"

	"kafsck/incident/knownfile"
	"kafsck/incident/model"
	"kafsck/internal/spans"
	"kafsck/records/receipt"
	"kafsck/replica"
)

// clockSkewMs is how far the clock of the host that ran a restore may be behind that of the controller.
const clockSkewMs = 5_000

// proof is how far the new log bears out a receipt that says where a record is. A higher value is better.
type proof int

const (
	unclaimed    proof = iota // no receipt says that the record is back
	refuted                   // the log has another record there, or none
	notYet                    // the log was copied before the restore had come that far
	inOtherTopic              // the record was sent to a topic of another name
	expiredSince              // the log begins after it
	unseen                    // the log is long enough, and nothing else is known
	proved                    // the log has the record, or the leader epoch in which the restore read it back
)

// doubts are those that remain about a record which counts as restored.
var doubts = map[proof]Doubt{inOtherTopic: InOtherTopic, expiredSince: ExpiredSince, unseen: OnlyInReceipt}

// zone is a range of the new log with the same proof.
type zone struct {
	replica.Span
	proof proof
}

// receiptRange is what a receipt says about one range.
type receiptRange struct {
	*receipt.Range
	isPast bool // the receipt is of a closed incident
	// zones may overlap. The first one that has an offset applies.
	zones []zone
	// leftOut counts the records that the restore did not have to send, and that no record has been matched with yet.
	leftOut map[receipt.Outcome]int64
	reasons []receipt.Outcome // the keys of leftOut
}

func (a *account) loadReceipts() {
	for _, p := range a.Receipts.Of(a.old.Cluster.ID, a.old.TopicID, a.old.Name) {
		if !p.Receipt {
			continue
		}
		zones := a.zonesOf(p)
		for _, known := range slices.Concat(p.Ranges, p.Unfinished) {
			if known.From == nil || known.To == nil {
				continue
			}
			r := receiptRange{Range: known.Receipt, isPast: a.Receipts.IsPast(p.File), zones: zones}
			slices.SortFunc(r.Offsets, func(x, y receipt.Run) int { return cmp.Compare(x.Old, y.Old) })
			if r.Complete {
				r.leftOut = maps.Clone(r.Outcomes)
				maps.DeleteFunc(r.leftOut, func(o receipt.Outcome, n int64) bool { return n <= 0 || leftOutFates[o] == "" })
				r.reasons = slices.Sorted(maps.Keys(r.leftOut))
			}
			a.receipts = append(a.receipts, r)
		}
	}
}

// zonesOf says for every offset of the new log what its bounds and leader epochs show about a receipt.
func (a *account) zonesOf(p *knownfile.Partition) (zones []zone) {
	add := func(from, to int64, proof proof) {
		zones = append(zones, zone{replica.Span{From: from, To: to}, proof})
	}
	absent := notYet
	if a.copiedAfter(p) {
		absent = refuted
	}
	switch {
	case p.Redirected && p.Restore.ToTopic != a.old.Topic:
		add(0, math.MaxInt64, inOtherTopic)
		return zones
	case a.leader == nil || !a.isTargetOf(p):
		add(0, math.MaxInt64, absent)
		return zones
	}
	l := a.leader.Log
	for _, s := range a.removed {
		add(s.From, s.To, refuted)
	}
	remote := a.now.RemotePartOf(a.leader)
	add(0, remote.From, expiredSince)
	add(remote.Unknown.From, remote.Unknown.To, unseen)
	add(l.LogEndOffset, math.MaxInt64, absent)
	for _, e := range p.Restore.Read {
		// A leader that crashes and keeps its epoch writes other records under the same epoch and offsets.
		reused := slices.ContainsFunc(a.now.Crashes, func(c model.Crash) bool { return c.InPlace && c.LeaderEpoch == e.Epoch })
		for _, s := range spans.Gaps(a.intact[e.Epoch], e.From, e.To) {
			add(s.From, s.To, refuted)
		}
		if !reused {
			add(e.From, e.To, proved)
		}
	}
	add(0, math.MaxInt64, unseen)
	return zones
}

// isTargetOf reports whether the new log belongs to the topic that a restore wrote to.
func (a *account) isTargetOf(p *knownfile.Partition) bool {
	id := p.Restore.ToTopicID
	return id == "" || a.now.TopicID == "" || id == a.now.TopicID
}

// copiedAfter reports whether the newest inputs are surely from after a receipt.
func (x *check) copiedAfter(p *knownfile.Partition) bool {
	if x.IsNewerThan != nil {
		if isNewer, isKnown := x.IsNewerThan(p.File); isKnown {
			return isNewer
		}
	}
	return slices.ContainsFunc(x.now.Clusters, func(cl *model.Cluster) bool {
		return cl.State != nil && cl.State.EndTimeMs > p.WrittenMs+clockSkewMs
	})
}

// receiptsOf returns the ranges that say something about a gap.
func (a *account) receiptsOf(g *Gap) (list []*receiptRange) {
	for i := range a.receipts {
		r := &a.receipts[i]
		hasEpoch := len(r.Epochs) == 0 || slices.Contains(r.Epochs, g.Epoch)
		if hasEpoch && *r.From < g.To && g.From < *r.To {
			list = append(list, r)
		}
	}
	return list
}

// claim returns where the range says that the record of an old offset is now, and the proof without reading any record.
// The same holds for n offsets.
func (r *receiptRange) claim(offset int64) (at int64, p proof, n int64) {
	i := sort.Search(len(r.Offsets), func(i int) bool { return offset-r.Offsets[i].Old < r.Offsets[i].Count })
	if i == len(r.Offsets) {
		return 0, unclaimed, math.MaxInt64
	}
	run := r.Offsets[i]
	if offset < run.Old {
		return 0, unclaimed, run.Old - offset
	}
	at = run.New + offset - run.Old
	n = run.Count - (offset - run.Old)
	for _, z := range r.zones {
		switch {
		case at < z.From:
			n = min(n, z.From-at)
		case at < z.To:
			return at, z.proof, min(n, z.To-at)
		}
	}
	return at, refuted, n
}

// proofOfOffsets returns the best proof for the first offsets of [from, to), and where it ends.
func (x *lack) proofOfOffsets(from, to int64) (best proof, end int64) {
	count := to - from
	for _, r := range x.receipts {
		_, p, n := r.claim(from)
		best = max(best, p)
		count = min(count, n)
	}
	return best, from + max(count, 1)
}

// proofOfRecord looks for a record where the receipts say that it is.
func (a *account) proofOfRecord(x *lack, lost *record) (best proof) {
	for _, r := range x.receipts {
		at, p, _ := r.claim(lost.offset)
		if p >= unseen {
			switch found, known := a.cursor.at(at); {
			case found != nil && r.isCopy(lost, found):
				p = proved
				a.matched.add(at)
			case found != nil, known && !a.now.Compacted():
				p = refuted
			}
		}
		best = max(best, p)
	}
	return best
}

func (r *receiptRange) isCopy(lost, found *record) bool {
	// A record that was present may have been written again by a pipeline, with a new timestamp.
	anyTime := found.IsAppendTime || r.Outcomes[receipt.Present] > 0
	return lost.Body == found.Body && (anyTime || lost.Timestamp == found.Timestamp)
}

// leftOutFates are the fates of the records that a restore leaves out on purpose. A marker is matched, but not counted.
var leftOutFates = map[receipt.Outcome]Fate{
	receipt.Replaced: Superseded, receipt.Superseded: Superseded, receipt.Reproduced: Reproduced, receipt.Declined: Declined,
	receipt.Marker: Aborted, receipt.Aborted: Aborted, receipt.Uncommitted: Aborted, receipt.Internal: Fate(receipt.Internal),
}

// takeLeftOut matches up to n records at an offset with some that a restore has left out for one reason, and returns
// their number. committed is set if they are known to be neither markers nor aborted.
func (x *lack) takeLeftOut(offset, n int64, committed bool) (reason receipt.Outcome, taken int64) {
	for _, r := range x.receipts {
		if offset < *r.From || offset >= *r.To {
			continue
		}
		for _, reason := range r.reasons {
			taken = min(n, r.leftOut[reason], *r.To-offset)
			if taken == 0 || committed && leftOutFates[reason] == Aborted {
				continue
			}
			r.leftOut[reason] -= taken
			return reason, taken
		}
	}
	return "", 0
}
