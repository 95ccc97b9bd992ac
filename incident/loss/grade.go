package loss

import (
	"slices"

	"kafsck/batch"
	"kafsck/broker/clusterstate"
	"kafsck/diff"
	"kafsck/format/bundle"
	"kafsck/format/kraft"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/replica"
	"kafsck/replica/block"
)

// grader turns the ranges that one log lacks into counted and graded losses.
type grader struct {
	*Finder
	leader    *model.Copy
	witnesses commitment.Court
	// estimated is set if the ranges themselves come from leader epochs.
	estimated bool
	// from is the lowest lost offset. aborted caches each copy's aborted transactions from that offset on.
	from    int64
	aborted map[*model.Copy]diff.Aborted

	decompressor *batch.Decompressor
	shortfalls   clusterstate.Shortfalls
}

// grade walks the batches of one part in one of its holders and gives each stretch its grade.
// Stretches with the same answer are joined.
func (g *grader) grade(x part) (out []model.Loss, err error) {
	holder := x.mostDetailed()
	if g.decompressor == nil {
		g.decompressor = batch.NewDecompressor(batch.DefaultLimit)
		g.shortfalls = clusterstate.ShortfallsOf(g.p.Config(), g.p.Changes, g.inc.Options.MinISR)
	}
	estimatesBefore := g.Estimates.Count
	var indexes []int
	common := model.Loss{Basis: "copy", ToExact: true, Acknowledged: commitment.AckedUnknown, HeldBy: slices.Clip(refsOf(x.copies))}
	for _, c := range x.copies {
		indexes = append(indexes, c.Index)
		common.Copies = slices.Clip(append(common.Copies, c.Ref()))
	}
	brokers := brokersOf(x.copies)
	var causeEpoch int32
	var last commitment.Piece // the last one that the witnesses were asked about
	var wasAcknowledged bool
	ended := endedEvidence{proofs: map[commitment.Evidence]bool{}}
	cuts := g.witnesses.Cuts(x.From, x.To)
	times := recordTimes{p: g.p, holder: holder, decompressor: g.decompressor, onlyBounds: g.inc.Options.UndatedLosses}
	for b, err := range holder.Blocks(x.From, x.To) {
		if err != nil {
			return nil, err
		}
		if !b.Whole() {
			continue
		}
		if common.Cause == "" || b.Epoch != causeEpoch {
			common.Cause, common.Election = causeOf(g.p, g.leader, x, max(b.Base, x.From), b.Epoch)
			causeEpoch = b.Epoch
		}
		aborted, err := g.isAborted(&b, x.copies)
		if err != nil {
			return nil, err
		}
		runs, err := diff.RecordRuns(holder.Content(), &b, max(b.Base, x.From), min(b.Next(), x.To))
		lacksHashes := bundle.IsMissing(err)
		if lacksHashes {
			g.Estimates.Add(err)
		} else if err != nil {
			return nil, err
		}
		times.moveTo(&b)
		isAcknowledged := g.wasTakenBelowMinISR(holder, &b)
		for _, run := range runs {
			for from, to := run.From, run.To; from < run.To; from, to = to, run.To {
				next, atCut := slices.BinarySearch(cuts, from)
				if atCut {
					next++
				}
				if next < len(cuts) {
					to = min(to, cuts[next])
				}
				records := to - from
				if lacksHashes {
					records = diff.ShareOfRecords(&b, from, to)
				}
				data := records
				var abortedRecords int64
				if b.Control() {
					data = 0
				} else if aborted {
					abortedRecords = data
				}
				// Most batches of a long tail get the answer of the one before.
				continuesLast := len(out) > 0 && *out[len(out)-1].To == from && !atCut
				isAlike := b.Epoch == last.Epoch && isAcknowledged == wasAcknowledged
				if continuesLast && isAlike && g.sameISR(&last, b.MaxTimestamp) {
					l := &out[len(out)-1]
					for e := range lists.Pointers(l.Evidence) {
						if e.To == from {
							e.To = to
						}
					}
					*l.To, l.LastMs = to, max(l.LastMs, b.MaxTimestamp)
					l.FirstMs = times.oldest(from, to, l.FirstMs)
					*l.Records += records
					*l.DataRecords += data
					l.AbortedRecords += abortedRecords
					continue
				}
				last = commitment.Piece{From: from, To: to, Epoch: b.Epoch, MaxTimestamp: b.MaxTimestamp, Copies: indexes, Brokers: brokers}
				l := g.gradePiece(common, &last, x.Unsure)
				wasAcknowledged = isAcknowledged
				if isAcknowledged && l.Committed != commitment.Yes && l.Acknowledged == commitment.AckedUnknown {
					l.Acknowledged = commitment.AckedLeader
				}
				*l.Records = records
				*l.DataRecords = data
				l.AbortedRecords = abortedRecords
				l.FirstMs = times.oldest(from, to, undated)
				if previous := lists.LastOrNil(out); previous != nil && canJoin(previous, &l) {
					ended.join(previous, &l)
				} else {
					ended.returnTo(previous)
					out = append(out, l)
				}
			}
		}
		if times.err != nil {
			return nil, times.err
		}
	}
	ended.returnTo(lists.LastOrNil(out))
	for i := range out {
		out[i].Estimated = g.estimated || g.Estimates.Count > estimatesBefore
	}
	return out, nil
}

// wasTakenBelowMinISR reports whether a batch must be that of an acks=1 or acks=0 producer. Idempotent producers and the
// coordinators always use acks=all, so a timestamp of theirs in such a time comes from a wrong clock.
func (g *grader) wasTakenBelowMinISR(holder *model.Copy, b *block.Block) bool {
	isIdempotent := !b.Legacy && !b.Summary && b.ProducerID >= 0
	if isIdempotent || g.isInternalTopic() || len(g.shortfalls) == 0 {
		return false
	}
	return g.shortfalls.Has(b.Epoch, b.MaxTimestamp) || g.wasAppendedInShortfall(holder, b)
}

// wasAppendedInShortfall dates a batch by its segment's file, if its timestamp is not that of the append. Producers choose
// timestamps, as in a replay of old events. Only the leader's file counts, because a follower may have fetched the batch later.
func (g *grader) wasAppendedInShortfall(holder *model.Copy, b *block.Block) bool {
	l := holder.Log
	if b.Summary || b.Segment < 0 || b.Segment >= len(l.Segments) {
		return false
	}
	window := holder.Disk.Window
	file := l.Segments[b.Segment].Log
	written := window.Times.Of(file)
	if holder.State == replica.Prestart { // its file stores the time that the segment had on the broker
		written = file.ModTime
	}
	beganMs, isInShortfall := g.shortfalls.Began(b.Epoch, written.UnixMilli())
	hasLed := func(c kraft.Change) bool { return holder.Broker.Is(c.Leader) }
	if written.IsZero() || !isInShortfall || !slices.ContainsFunc(kraft.ChangesIn(g.p.Changes, b.Epoch), hasLed) {
		return false
	}
	// If the timestamps fit the file, the batches from just before the ISR shrank may be those of acks=all.
	isTooOld := b.MaxTimestamp < beganMs-window.Timing.FollowerLag().LongestMs
	return isTooOld || !g.shortfalls.Has(b.Epoch, l.SegmentTime(b.Segment))
}

// mostDetailed returns the first holder of a part that lacks no detail of it, or else the first one.
func (x *part) mostDetailed() *model.Copy {
	for _, detail := range []bundle.Detail{bundle.Hashes, bundle.Batches} {
		for _, c := range x.copies {
			if c.Log.Lacks(x.From, x.To, detail) == nil {
				return c
			}
		}
	}
	return x.copies[0]
}

// timeBefore returns the newest known timestamp below an offset in the history of holder, or -1. Another replica that
// ends or diverges there has headers which the holder's bundle lacks.
func timeBefore(p *model.Partition, holder *model.Copy, offset int64) int64 {
	ms := int64(-1)
	for c := range p.ReadableCopies {
		if c.Log.Empty() {
			continue
		}
		shared := min(offset, c.Log.SharedEnd(holder.Log))
		atLeast, _ := c.Log.TimesAround(shared)
		ms = max(ms, atLeast)
		for b, err := range c.Log.Blocks(shared-1, shared) {
			if err == nil && b.Whole() {
				ms = max(ms, b.MaxTimestamp)
			}
		}
	}
	return ms
}

// gradePiece completes l for a piece that has a record at every offset.
func (g *grader) gradePiece(l model.Loss, p *commitment.Piece, unsure bool) model.Loss {
	l.From, l.To, l.Records, l.DataRecords = new(p.From), new(p.To), new(p.To-p.From), new(p.To-p.From)
	l.FirstBatchMs = p.MaxTimestamp
	l.FirstMs, l.LastMs, l.Epochs = p.MaxTimestamp, p.MaxTimestamp, []int32{}
	if p.Epoch >= 0 {
		l.Epochs = []int32{p.Epoch}
	}
	l.Evidence = g.witnesses.Hear(p)
	if unsure && commitment.Weigh(l.Evidence) != commitment.No { // compaction may explain the absence of a committed record
		l.Evidence = nil
	}
	if l.Cause == model.CauseUnclean {
		// These records survived until the unclean election, perhaps because a producer sent them again. An earlier
		// clean election therefore proves nothing against them.
		l.Evidence = slices.DeleteFunc(l.Evidence, func(e commitment.Evidence) bool { return e.Kind == commitment.CleanElectionKind })
	}
	for proof := range lists.Pointers(l.Evidence) {
		proof.From, proof.To = p.From, p.To
	}
	l.Committed = commitment.Weigh(l.Evidence)
	for _, w := range g.witnesses {
		if acks, ok := w.(*commitment.Acks); ok {
			l.Acknowledged = acks.Of(p)
		}
	}
	g.alsoRemote(&l, p.Epoch)
	return l
}

// isAborted reports whether a batch belongs to an aborted transaction. It checks every holder, because a shorter one
// may end before the marker.
func (g *grader) isAborted(b *block.Block, holders []*model.Copy) (bool, error) {
	if b.Legacy || !b.Attributes.Transactional() {
		return false, nil
	}
	for _, c := range holders {
		if g.aborted[c] == nil {
			found, err := diff.FindAborted(c.Content(), g.from)
			if err != nil {
				return false, err
			}
			g.aborted[c] = found
		}
		if g.aborted[c].Holds(b) {
			return true, nil
		}
	}
	return false, nil
}

// sameISR reports whether the same ISR was in force when a piece was written and at the time ms. The ISR is the only
// evidence that depends on the time, so batches under one ISR can share a grade.
func (g *grader) sameISR(p *commitment.Piece, ms int64) bool {
	for _, w := range g.witnesses {
		if history, ok := w.(*commitment.ISRHistory); ok {
			return !slices.ContainsFunc(history.Epochs[p.Epoch], func(x commitment.ISRWindow) bool {
				return (x.FromMs <= ms && ms < x.ToMs) != (x.FromMs <= p.MaxTimestamp && p.MaxTimestamp < x.ToMs)
			})
		}
	}
	return true
}
