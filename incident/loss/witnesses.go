package loss

import (
	"maps"
	"math"
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/diff"
	"kafsck/format/kraft"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/replica"
)

// witnesses gathers all evidence on whether the records that leader lacks were committed. gone lists those records by
// the index of the copy that holds them.
func (j *Finder) witnesses(leader *model.Copy, holders []*model.Copy, gone map[int][]diff.Gone) (commitment.Court, error) {
	var witnesses commitment.Court
	for _, c := range holders {
		if len(gone[c.Index]) == 0 || c.Log.HighWatermark == nil {
			continue
		}
		w, err := watermarkWitness(j.p, leader, c, holders, gone[c.Index])
		if err != nil {
			return nil, err
		}
		witnesses = append(witnesses, w)
	}
	witnesses = append(witnesses, gapBelowWatermark(j.p, leader, holders, gone))
	starts, err := logStartWitnesses(leader, holders, gone)
	if err != nil {
		return nil, err
	}
	witnesses = append(witnesses, starts...)
	isr, err := j.isrWitness(holders, gone)
	if err != nil {
		return nil, err
	}
	witnesses = append(witnesses, isr, cleanElectionWitness(j.p, leader, epochsOfGone(holders, gone)))
	if anyGone(gone) {
		witnesses = append(witnesses, shortLogWitnesses(j.p, holders)...)
		witnesses = append(witnesses, storedGradeWitnesses(j.p, leader, holders)...)
		witnesses = append(witnesses, failoverWitness{j.p}, j.groupWitness(holders))
		done, err := j.transactionWitness(holders, gone)
		if err != nil {
			return nil, err
		}
		witnesses = append(witnesses, done, j.tieredWitness())
	}
	acks, err := j.ackWitness(holders, gone)
	if j.Estimates.WithoutAcks(err) != nil {
		return nil, err
	}
	// A function above returns nil if the inputs have no such witness.
	return slices.DeleteFunc(append(witnesses, acks), func(w commitment.Witness) bool { return w == nil }), nil
}

// epochsOfGone returns the leader epochs of the records in gone.
func epochsOfGone(holders []*model.Copy, gone map[int][]diff.Gone) (epochs []int32) {
	for _, h := range holders {
		for _, g := range gone[h.Index] {
			epochs = append(epochs, h.Log.Epochs().In(g.From, g.To)...)
		}
	}
	return lists.Distinct(epochs)
}

func anyGone(gone map[int][]diff.Gone) bool {
	for _, list := range gone {
		if len(list) > 0 {
			return true
		}
	}
	return false
}

// gapBelowWatermark uses the leader's high watermark as evidence for holes in its own log. It returns nil if there is
// no such hole.
func gapBelowWatermark(p *model.Partition, leader *model.Copy, holders []*model.Copy, gone map[int][]diff.Gone) commitment.Witness {
	l := leader.Log
	epochs := l.Credible()
	hasCheckpoints := l.HighWatermark != nil && len(epochs) > 0
	if leader.State != replica.Live || leader.Clipped || !hasCheckpoints {
		return nil
	}
	var gaps []commitment.EpochSpan
	for _, h := range holders {
		for _, g := range gone[h.Index] {
			own := h.Log.HighWatermark // if the holder's own watermark covers the range, that is proof enough
			isProved := own != nil && *own >= g.To
			isHole := g.Reason == diff.Absent || g.Reason == diff.Rotten
			if !isHole || g.Unsure || isProved {
				continue
			}
			for i, e := range epochs {
				to := l.LogEndOffset
				if i+1 < len(epochs) {
					to = min(to, epochs[i+1].StartOffset)
				}
				s := commitment.EpochSpan{Span: commitment.Span{From: max(g.From, e.StartOffset), To: min(g.To, to)}, Epoch: e.Epoch}
				if s.From < s.To {
					gaps = append(gaps, s)
				}
			}
		}
	}
	if len(gaps) == 0 {
		return nil
	}
	d := datedWatermark(p, leader)
	return &commitment.GapBelowWatermark{Broker: d.Broker, Value: d.Value, Source: d.Source, Gaps: lists.WithoutRepeats(gaps), FileTime: d.FileTime}
}

// watermarkWitness uses the high watermark of one holder as evidence.
func watermarkWitness(p *model.Partition, leader, c *model.Copy, holders []*model.Copy, gone []diff.Gone) (*commitment.HighWatermark, error) {
	w := datedWatermark(p, c)
	spans := diff.SpansOf(gone)
	for _, o := range append([]*model.Copy{leader}, holders...) {
		if o == c || !o.State.Served() {
			continue
		}
		conflicts, err := diff.Conflicts(o.Content(), c.Content(), spans)
		if err != nil {
			return nil, err
		}
		for _, s := range conflicts {
			mine := c.Log.Epochs().At(s.From)
			isInSameEpoch := mine >= 0 && o.Log.Epochs().At(s.From) == mine
			if isInSameEpoch || shareLater(c, o, mine) {
				w.Silent = append(w.Silent, commitment.Span{From: s.From, To: s.To})
			}
		}
	}
	return w, nil
}

// datedWatermark returns the high watermark of a copy, with the time of its file and the times at which the epochs
// began. A file that is older than an epoch proves nothing about that epoch.
func datedWatermark(p *model.Partition, c *model.Copy) *commitment.HighWatermark {
	w := &commitment.HighWatermark{Copy: c.Index, Broker: c.Broker.ID, Value: *c.Log.HighWatermark, FileTime: commitment.FileTime{Began: epochsBegan(p, c)}}
	if f := c.Log.HighWatermarkFile; f != nil {
		w.Source = f.Path
	}
	w.WrittenMs, w.Dated = model.WatermarkWrittenMs(c)
	return w
}

// epochsBegan returns the time of each epoch's election, or else that of its first batch in a copy.
func epochsBegan(p *model.Partition, c *model.Copy) map[int32]int64 {
	began := map[int32]int64{}
	maps.Copy(began, c.Log.EpochStarted)
	if p.Metadata.Part != nil {
		for _, x := range p.Changes {
			if x.LeaderWritten && !x.FromSnapshot && !x.Uncertain {
				began[x.LeaderEpoch] = x.TimeMs
			}
		}
	}
	return began
}

// shareLater reports whether two logs have a common epoch newer than e in their
// batches.
func shareLater(a, b *model.Copy, e int32) bool {
	for _, r := range a.Log.Lineage[a.Log.Epochs().FirstFrom(e):] {
		if r.Epoch > e && b.Log.Epochs().Has(r.Epoch) {
			return true
		}
	}
	return false
}

// logStartWitnesses prepares the log starts of live replicas that lie above some lost
// record.
func logStartWitnesses(leader *model.Copy, holders []*model.Copy, gone map[int][]diff.Gone) (witnesses commitment.Court, err error) {
	lowest := int64(math.MaxInt64)
	for _, list := range gone {
		for _, g := range list {
			lowest = min(lowest, g.From)
		}
	}
	for _, r := range holders {
		if r == leader || r.State != replica.Live || r.Log.LogStartOffset <= lowest {
			continue
		}
		w := &commitment.LogStart{Broker: r.Broker.ID, Value: r.Log.LogStartOffset, Source: r.Dir}
		for _, h := range holders {
			if h == r || len(gone[h.Index]) == 0 {
				continue
			}
			to := min(r.Log.LogEndOffset, h.Log.LogEndOffset)
			if to <= w.Value {
				continue
			}
			shared, err := diff.Held(h.Content(), r.Content(), []replica.Span{{From: w.Value, To: to}})
			if err != nil {
				return nil, err
			}
			if len(shared) > 0 {
				w.Sharing = append(w.Sharing, h.Index)
			}
		}
		if len(w.Sharing) > 0 {
			witnesses = append(witnesses, logStartOf{w, r})
		}
	}
	return witnesses, nil
}

// logStartOf limits the log start of a replica to the epochs that it had below that offset. A follower that rejoins at its
// leader's log start truncates nothing, so two logs can share all later batches and still differ there.
type logStartOf struct {
	*commitment.LogStart
	replica *model.Copy
}

func (w logStartOf) Cuts(from, to int64) []int64 {
	cuts := w.LogStart.Cuts(from, to)
	for _, r := range w.replica.Log.Lineage {
		if from < r.To && r.To < min(to, w.Value) {
			cuts = append(cuts, r.To)
		}
	}
	return cuts
}

func (w logStartOf) Testify(piece *commitment.Piece) (commitment.Evidence, bool) {
	had := w.replica.EpochAt(piece.From)
	if had < 0 { // an epoch that reaches the log start has no gap below it
		had = w.replica.EpochAt(w.Value)
	}
	if piece.Epoch >= 0 && piece.Epoch != had {
		return commitment.Evidence{}, false
	}
	return w.LogStart.Testify(piece)
}

// isrWitness prepares the periods in which each ISR was in force. It also uses stale metadata, because later changes
// cannot undo that a record was committed.
func (j *Finder) isrWitness(holders []*model.Copy, gone map[int][]diff.Gone) (commitment.Witness, error) {
	p := j.p
	m := p.Cluster.State
	if m == nil || p.Metadata.Part == nil || p.Metadata.Topic == nil {
		return nil, nil
	}
	if !anyGone(gone) {
		return nil, nil
	}
	w := &commitment.ISRHistory{Source: m.Source.Name, Numbering: m.Source.Numbering, Files: m.Source.Files, Epochs: map[int32][]commitment.ISRWindow{}}
	changes := p.Changes
	settings := lists.Filter(m.ConfigsFor(p.Metadata.Topic.Name), func(cfg kraft.ConfigChange) bool {
		return cfg.Name == clusterstate.MinISR && !cfg.FromSnapshot
	})
	for i := range changes {
		c := &changes[i]
		if c.Leader < 0 || c.Uncertain {
			continue
		}
		endOffset, endMs := int64(math.MaxInt64), int64(math.MaxInt64)
		if i+1 < len(changes) {
			endOffset, endMs = changes[i+1].Offset, changes[i+1].TimeMs
		}
		// A change of min.insync.replicas inside the window cuts it in two.
		type cut struct{ offset, ms int64 }
		cuts := []cut{{c.Offset, c.TimeMs}}
		for _, cfg := range kraft.ConfigsBetween(settings, c.Offset, endOffset) {
			cuts = append(cuts, cut{cfg.Offset, cfg.TimeMs})
		}
		for k, at := range cuts {
			win := commitment.ISRWindow{FromMs: at.ms, ToMs: endMs, ISR: c.ISR, Replicas: len(c.Replicas), MetadataOffset: c.Offset}
			if k+1 < len(cuts) {
				win.ToMs = cuts[k+1].ms
			}
			win.MinISR, win.MinISRSource = model.MinISR(p.Config().At(at.offset).OnBroker(c.Leader), j.inc.Options.MinISR, j.inc.Options.MinISRSource)
			lists.AppendAt(w.Epochs, c.LeaderEpoch, win)
		}
	}
	// The timestamps of the holders' batches show under which ISRs the leader wrote.
	for _, h := range holders {
		if len(gone[h.Index]) == 0 {
			continue
		}
		for b, err := range h.Blocks(gone[h.Index][0].From, math.MaxInt64) {
			if err != nil {
				return nil, err
			}
			windows := w.Epochs[b.Epoch]
			for window := range lists.Pointers(windows) {
				if b.Whole() && window.FromMs <= b.MaxTimestamp && b.MaxTimestamp < window.ToMs {
					window.Wrote = true
				}
			}
		}
	}
	return w, nil
}

// ackWitness matches the acknowledgement log with the lost records of each holder.
func (j *Finder) ackWitness(holders []*model.Copy, gone map[int][]diff.Gone) (commitment.Witness, error) {
	log := j.inc.Options.Acks
	if log == nil {
		return nil, nil
	}
	w := &commitment.Acks{Source: log.Name}
	for _, h := range holders {
		for r, err := range diff.Records(h.Content(), diff.SpansOf(gone[h.Index])) {
			if err != nil {
				return nil, err
			}
			answer := log.AnswerFunc(j.p.Name, r.Offset, func(a commitment.Ack) bool { return a.IsOf(r.Value, r.Timestamp, j.comparable) })
			last := lists.LastOrNil(w.Runs)
			adjoins := last != nil && last.Copy == h.Index && last.To == r.Offset
			if adjoins && last.Answer == answer {
				last.To++
				continue
			}
			w.Runs = append(w.Runs, commitment.AckRun{From: r.Offset, To: r.Offset + 1, Copy: h.Index, Answer: answer})
		}
	}
	return w, nil
}

// brokersOf returns the ids of the brokers that have the copies, each once.
func brokersOf(copies []*model.Copy) (out []int32) {
	for _, c := range copies {
		out = lists.AppendNew(out, c.Broker.ID)
	}
	return out
}

func refsOf(copies []*model.Copy) (out []model.BrokerRef) {
	for _, c := range copies {
		out = lists.AppendNew(out, c.Broker)
	}
	lists.SortBy(out, func(a model.BrokerRef) int32 { return a.ID })
	return out
}

// metadataSource returns the text that cites a metadata offset as the source of evidence.
func metadataSource(p *model.Partition, offset int64) string {
	return p.Cluster.State.Source.Cite(offset)
}
