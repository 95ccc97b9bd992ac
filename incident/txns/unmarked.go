package txns

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/incident/topics"
	"kafsck/internal/lists"
	"kafsck/records/receipt"
	"kafsck/replica/transactions"
)

// UnmarkedPart describes the records of a committed transaction in a log that has lost their marker. The producer's
// next marker ends them there, and may be an ABORT.
type UnmarkedPart struct {
	Partition     string
	TopicID       string
	ProducerID    int64
	ProducerEpoch int16
	// The records lie within the offsets [From, To). Those below HiddenTo are in the leader's log, where read_committed
	// consumers do not see them. Aborted means that a later marker has aborted them there.
	From, To, HiddenTo int64
	Aborted            bool
	// The records have the leader epochs [FromLeaderEpoch, ToLeaderEpoch). Another fork has other records at those
	// offsets. ToLeaderEpoch is 0 if the log does not show it.
	FromLeaderEpoch, ToLeaderEpoch int32
}

// Line returns the part as an export describes it.
func (u *UnmarkedPart) Line() receipt.CommittedTransaction {
	return receipt.CommittedTransaction{Partition: u.Partition, ProducerID: u.ProducerID, ProducerEpoch: u.ProducerEpoch, From: u.From, To: u.To,
		FromLeaderEpoch: u.FromLeaderEpoch, ToLeaderEpoch: u.ToLeaderEpoch}
}

// IsProvedCommitted reports whether all records of the transaction were committed.
func (x *OpenTransaction) IsProvedCommitted() bool {
	return x.Decision == "commit" && x.HasProvedOutcome()
}

// IsDeleted reports whether all records of the transaction are below the log start, or were removed by the cleaner.
func (x *OpenTransaction) IsDeleted() bool {
	return max(x.First, x.Last) < x.ReadableFrom || (x.isEmptied() && !x.FromSnapshot)
}

func (x *OpenTransaction) isEmptied() bool { return x.Batches > 0 && x.Records == 0 }

// HasCommittedRecords reports whether an abort would hide records that consumers should get.
func (x *OpenTransaction) HasCommittedRecords() bool { return x.Decision == "commit" && !x.IsDeleted() }

// HasProvedOutcome reports whether Decision holds for all records of the transaction.
func (x *OpenTransaction) HasProvedOutcome() bool {
	return x.Decision != "" && !x.ByLaterMarker && !x.SpansEpochs()
}

// Committed returns the transactions that are open in a copy of p, although they were committed.
func (t *Transactions) Committed(p *model.Partition) (list []UnmarkedPart) {
	for _, c := range t.Copies {
		for _, x := range c.Open {
			if x.IsProvedCommitted() {
				list = append(list, UnmarkedPart{Partition: p.Name, TopicID: p.TopicID, ProducerID: x.ProducerID, ProducerEpoch: x.ProducerEpoch, From: x.First, To: x.Last + 1,
					FromLeaderEpoch: c.Copy.EpochAt(x.First), ToLeaderEpoch: c.Copy.EpochAt(x.Last) + 1})
			}
		}
	}
	return list
}

// unmarked returns the parts of t whose marker is lost: the committed ones, and those that are not to be sent. A pipeline's
// transaction is among the latter, because the pipeline writes its output again if its offsets were not committed.
func (t *transaction) unmarked(evidence *Evidence, pipelines []*topics.Pipeline) (committed, unwanted []UnmarkedPart) {
	cutShort := lists.Filter(t.parts, func(p *part) bool { return p.cutShort && !p.doubtful })
	if len(cutShort) == 0 || slices.ContainsFunc(pipelines, func(p *topics.Pipeline) bool { return p.Producers[t.producer] }) {
		for _, p := range cutShort {
			unwanted = append(unwanted, p.asUnmarked()...)
		}
		return nil, unwanted
	}
	// The times by which parts are assembled prove nothing, but they exclude a producer epoch that was given out twice.
	clear(evidence.of(cutShort[0].log.cluster, t.producer).markers)
	for _, p := range cutShort {
		evidence.Expect(p.located())
	}
	for _, p := range t.parts {
		if p.markerMs >= 0 && !p.doubtful && p.from < p.to {
			evidence.AddMarker(p.located())
		}
	}
	for _, p := range cutShort {
		switch outcome := evidence.Outcome(p.located()); {
		case outcome == nil:
		case outcome.Committed:
			committed = append(committed, p.asUnmarked()...)
		case !outcome.ByOneClock:
			unwanted = append(unwanted, p.asUnmarked()...)
		}
	}
	return committed, unwanted
}

// asUnmarked describes the part in its holder. If its producer has sent the first records again to the next leader, a
// second element describes those that the kept log hides.
func (p *part) asUnmarked() []UnmarkedPart {
	from := max(p.from, p.epochFrom)
	held := UnmarkedPart{Partition: p.log.name(), TopicID: p.log.topicID, ProducerID: p.producer, ProducerEpoch: p.epoch,
		From: from, To: p.to, HiddenTo: max(p.hiddenTo, from), Aborted: p.abortedLater,
		FromLeaderEpoch: p.holder.Epochs().At(from), ToLeaderEpoch: p.holder.Epochs().At(p.to-1) + 1}
	if held.HiddenTo == from || p.log.kept.Epochs().At(from) == held.FromLeaderEpoch {
		return []UnmarkedPart{held}
	}
	resent := held
	resent.To = held.HiddenTo
	resent.FromLeaderEpoch = p.log.kept.Epochs().At(from)
	resent.ToLeaderEpoch = resent.FromLeaderEpoch + 1
	held.HiddenTo = from
	return []UnmarkedPart{held, resent}
}

// undecided names the partitions that hide records of t, if none of its markers was seen and one may be too old for
// the bundles to list.
func (t *transaction) undecided(listedSinceMs int64) (names []string) {
	if listedSinceMs == 0 || slices.ContainsFunc(t.parts, func(p *part) bool { return p.markerMs >= 0 }) {
		return nil
	}
	for _, p := range t.parts {
		if p.from < p.hiddenTo && p.firstMs <= listedSinceMs {
			names = append(names, p.log.name())
		}
	}
	return names
}

// located returns the part as if it were all that its log shows of the producer's transaction.
func (p *part) located() Located {
	t := transactions.Transaction{ProducerID: p.producer, ProducerEpoch: p.epoch, State: transactions.Aborted, MarkerEpoch: p.markerEpoch,
		First: p.from, BeforeMs: p.beforeMs, FirstMs: p.firstMs, LastMs: p.lastMs, MarkerMs: p.markerMs}
	if p.committed {
		t.State = transactions.Committed
	}
	// The trace knows a cut only if something shows the lost records.
	interrupted := p.afterCut || mayBeCutBetween(p.log.history, p.log.holders[p.holder], p.from, p.to-1)
	return Located{t, p.log.cluster, place{p.log.topic, p.log.number}, interrupted}
}
