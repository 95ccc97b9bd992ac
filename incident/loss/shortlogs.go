package loss

import (
	"fmt"
	"math"
	"slices"

	"kafsck/epoch"
	"kafsck/format/kraft"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/logdir"
	"kafsck/replica"
)

// shortLog is a log that ends below its own high watermark, or did so when kafsck prestart saw it. The offsets between
// the two were committed. A start overwrites the checkpoint, so afterwards only the file of prestart shows them.
type shortLog struct {
	own            *model.Copy // the broker's replica as it is now
	isKept         bool
	isRepaired     bool // the backup of a repair shows it, and no file of prestart
	isUnproved     bool // as in bundle.LogEnd
	end, watermark int64
	mayBeOutdated  bool // the high watermark may be from before a truncation
	// The missing records are from the epochs between that of the last batch and the latest one in leader-epoch-checkpoint.
	lastEpoch, latestEpoch int32
	hasEpochFile           bool
	latestFrom             *int64 // where latestEpoch began; nil unless the high watermark is known to be from that epoch
	possiblyFrom           *int64 // the same, if the high watermark may be from that epoch or from an earlier one
	source                 string
	commitment.FileTime
}

// shortNow describes a replica that ends below its checkpointed high watermark, or returns nil.
func shortNow(p *model.Partition, c *model.Copy) *shortLog {
	l := c.Log
	if !l.EndsBelowHighWatermark() || c.End != model.EndFinal || c.Clipped {
		return nil
	}
	w := datedWatermark(p, c)
	s := &shortLog{own: c, end: l.LogEndOffset, watermark: w.Value, source: w.Source, FileTime: w.FileTime}
	s.setEpochs(l.Epochs().Latest(), new(l.Credible().Latest()))
	return s
}

// shortBefore describes each time that kafsck prestart found a replica short.
func shortBefore(p *model.Partition, c *model.Copy) (list []*shortLog) {
	for _, end := range c.Log.Partition.Prestart {
		kept := end.Origin
		if !kept.EndsBelowWatermark() {
			continue
		}
		writtenMs := kept.CheckpointUs / 1000
		// A topic was deleted and created again just before the crash, and the checkpoint still had the old one's line.
		if len(p.Changes) > 0 && isCreation(&p.Changes[0]) && writtenMs < p.Changes[0].TimeMs {
			continue
		}
		s := &shortLog{own: c, isKept: true, isRepaired: kept.Repaired, end: kept.Last.End, watermark: *kept.HighWatermark, source: kept.Path,
			FileTime: commitment.FileTime{WrittenMs: writtenMs, Dated: true, Began: epochsBegan(p, c)}}
		s.setEpochs(kept.Last.Epoch, kept.LatestEpoch)
		if s.isUnproved = kept.Unproved; s.isUnproved && !s.wasOnlyReplica(p) {
			continue // every failover truncates such offsets
		}
		s.mayBeOutdated = s.wasKeptBefore() || s.precedesReturn(p)
		switch beganMs, isDated := s.Began[s.latestEpoch]; {
		case isDated && beganMs < writtenMs && s.provesRecords():
			s.latestFrom = kept.LatestFrom
		case !isDated || s.fetchedInLatestEpoch(p):
			s.possiblyFrom = kept.LatestFrom
		}
		list = append(list, s)
	}
	return list
}

// fetchedInLatestEpoch reports whether another broker led in that epoch. A follower enters an epoch in its checkpoint only
// with the first batch, so that batch existed, however old the high watermark is.
func (s *shortLog) fetchedInLatestEpoch(p *model.Partition) bool {
	return slices.ContainsFunc(kraft.ChangesIn(p.Changes, s.latestEpoch), func(c kraft.Change) bool {
		return c.Leader >= 0 && !s.own.Broker.Is(c.Leader)
	})
}

// withKeptEnds returns the replicas whose brokers may have seen them short, also those that a reassignment has removed since.
func withKeptEnds(p *model.Partition) (list []*model.Copy) {
	for c := range p.ReadableCopies {
		if c.State == replica.Live || c.State == replica.Delete {
			list = append(list, c)
		}
	}
	for _, m := range p.Former {
		list = append(list, &model.Copy{Broker: p.Cluster.BrokerRefs[m.Broker], Log: &replica.Log{Source: replica.Source{Partition: m.Dir}}})
	}
	return list
}

// wasKeptBefore reports whether kafsck prestart saw the same high watermark when the log still reached it, in an earlier
// epoch. The broker started, truncated its log, fetched other records, and crashed before it rewrote that checkpoint.
func (s *shortLog) wasKeptBefore() bool {
	return slices.ContainsFunc(s.own.Log.Partition.Prestart, func(end *logdir.Partition) bool {
		kept := end.Origin
		isSame := kept.HighWatermark != nil && *kept.HighWatermark == s.watermark
		return isSame && kept.Last.End >= s.watermark && kept.Last.Epoch < s.lastEpoch
	})
}

// precedesReturn reports whether the metadata allow for those events: the high watermark is from after an unclean election
// whose epoch the log has reached, and from before the broker was in sync again.
func (s *shortLog) precedesReturn(p *model.Partition) (isOutOfSync bool) {
	for c := range lists.Pointers(p.Changes) {
		if c.TimeMs >= s.WrittenMs {
			break
		}
		isOutOfSync = isOutOfSync || (c.Unclean && c.LeaderEpoch <= s.latestEpoch)
		isOutOfSync = isOutOfSync && !s.own.Broker.In(c.ISR)
	}
	return isOutOfSync
}

func isCreation(c *kraft.Change) bool { return c.LeaderEpoch == 0 && !c.FromSnapshot && !c.Uncertain }

func (s *shortLog) setEpochs(ofLastBatch int32, inFile *int32) {
	s.lastEpoch = ofLastBatch
	s.latestEpoch = ofLastBatch
	s.hasEpochFile = inFile != nil && *inFile >= max(ofLastBatch, 0)
	if s.hasEpochFile {
		s.latestEpoch = *inFile
	}
}

// shortLogWitnesses proves the records committed that short logs have lost, and that other copies hold.
func shortLogWitnesses(p *model.Partition, holders []*model.Copy) (witnesses commitment.Court) {
	for _, c := range p.ReadableLive() {
		for _, s := range append(shortBefore(p, c), shortNow(p, c)) {
			if s == nil || !s.provesRecords() || slices.ContainsFunc(holders, s.isRedundantTo) {
				continue
			}
			gap := commitment.EpochSpan{Span: commitment.Span{From: s.end, To: s.watermark}, Epoch: s.latestEpoch}
			witnesses = append(witnesses, &commitment.GapBelowWatermark{Broker: c.Broker.ID, Value: s.watermark, Source: s.source,
				Gaps: []commitment.EpochSpan{gap}, FileTime: s.FileTime})
		}
	}
	return witnesses
}

// provesRecords reports whether the high watermark says in which epoch its offsets were committed.
func (s *shortLog) provesRecords() bool { return s.hasEpochFile && !s.mayBeOutdated && !s.isUnproved }

// isRedundantTo reports whether a copy proves all the missing records by its own high watermark.
func (s *shortLog) isRedundantTo(c *model.Copy) bool {
	return c.Log.HighWatermark != nil && *c.Log.HighWatermark >= s.watermark && c.Log.Epochs().At(s.watermark-1) == s.latestEpoch
}

// forkIn returns the offset from which on a log has an epoch that the missing records cannot have had. Without such an
// epoch, it returns the end of that log.
func (s *shortLog) forkIn(p *model.Partition, log *model.Copy) (offset int64, isFork bool) {
	if e, found := s.forkEpochIn(p, log); found {
		return min(model.StartOrLogEnd(log, e), log.Log.LogEndOffset), true
	}
	return log.Log.LogEndOffset, false
}

func (s *shortLog) forkEpochIn(p *model.Partition, log *model.Copy) (e int32, found bool) {
	began := epochsBegan(p, log)
	for e := lastToShorten(log, s.latestEpoch); e < math.MaxInt32; e = lastToShorten(log, e) {
		isLater := s.Dated && began[e] > s.WrittenMs
		// A start that fails cuts leader-epoch-checkpoint to the log's end, and leaves the high watermark. That file alone
		// therefore does not overrule a clean election.
		isDoubted := s.isKept || model.UncleanAfter(p, s.latestEpoch) || (standsForRunningLeader(p, log) && endsBefore(p, e))
		isUnknownToFile := s.hasEpochFile && isDoubted && cleanSuccession(p, s.latestEpoch, e) == nil
		if isLater || isUnknownToFile {
			return e, true
		}
	}
	return 0, false
}

// isOutdated reports whether a high watermark that may be from before a truncation must be, because the leaders that have
// ended its epoch had every committed record.
func (s *shortLog) isOutdated(p *model.Partition, leader *model.Copy) bool {
	if !s.mayBeOutdated {
		return false
	}
	e, found := s.forkEpochIn(p, leader)
	return found && cleanSuccession(p, s.latestEpoch, e) != nil
}

// beyondKeptEnds is beyondEnds for the high watermarks in the files of kafsck prestart. It leaves out the offsets that
// were fetched again, and those of the losses in held.
func beyondKeptEnds(p *model.Partition, leader *model.Copy, held []model.Loss) (out []model.Loss, err error) {
	var sources []*shortLog // of each loss in out
	for _, c := range withKeptEnds(p) {
		for _, s := range shortBefore(p, c) {
			more, err := s.traces(p, leader, held)
			if err != nil {
				return nil, err
			}
			counted := s.countedIn(out, sources)
			for _, t := range more {
				for _, rest := range spans.Gaps(counted, *t.From, *t.To) {
					out = append(out, pieceOf(t, rest.From, rest.To)...)
					sources = append(sources, s)
				}
			}
		}
	}
	return out, nil
}

// countedIn returns the offsets at which the losses of other short logs may be the same records under another epoch. In a
// shutdown, a follower takes over and enters its epoch in its checkpoint, and then both lose the same records in a power cut.
func (s *shortLog) countedIn(losses []model.Loss, sources []*shortLog) (list []replica.Span) {
	for i, other := range sources {
		sharesEpoch := max(s.lastEpoch, other.lastEpoch) <= min(s.latestEpoch, other.latestEpoch)
		mayBeSame := sharesEpoch && other.own != s.own && other.latestEpoch != s.latestEpoch
		if mayBeSame && losses[i].Committed == commitment.Yes {
			list = append(list, replica.Span{From: *losses[i].From, To: *losses[i].To})
		}
	}
	return spans.Merge(list)
}

func (s *shortLog) traces(p *model.Partition, leader *model.Copy, held []model.Loss) (out []model.Loss, err error) {
	if s.isOutdated(p, leader) {
		return nil, nil
	}
	fork, isFork := s.forkIn(p, leader)
	reused, err := s.reusedFrom(p, leader, min(fork, s.watermark))
	if err != nil {
		return nil, err
	}
	isSettled := isFork || s.ledOn(p) || isFinalEnd(p, leader)
	proof := commitment.Evidence{Kind: commitment.HighWatermarkKind, Says: commitment.Yes, Source: s.source,
		Claim: fmt.Sprintf("before a start, the log of broker %s ended at %d, below its high watermark %d", s.own.Broker.Name, s.end, s.watermark)}
	if s.isRepaired {
		proof.Claim = fmt.Sprintf("a repair ended the log of broker %s at %d, below its high watermark %d", s.own.Broker.Name, s.end, s.watermark)
	}
	doubt := proof
	doubt.Says = commitment.Unknown
	doubt.Claim += ", which may be from before its last truncation"
	switch {
	case s.isUnproved:
		proof.Says = commitment.Unknown
		proof.Claim = fmt.Sprintf("before a start or a repair, the log of broker %s ended at %d, although its other files reached offset %d", s.own.Broker.Name, s.end, s.watermark)
	case isSettled && s.mayBeOutdated:
		proof = doubt
	case reused < fork && !s.ledOn(p):
		proof.Says = commitment.Unknown
		proof.Claim += "; by their timestamps, the records that now have these offsets are newer"
	case isSettled:
		proof.Claim += ", so these offsets were committed"
	case p.Ruling.Guess && p.Cluster.State == nil:
		proof.Says = commitment.Unknown
		proof.Claim += "; these offsets are lost unless it can still fetch them from another replica"
	default:
		return nil, nil
	}
	add := func(list []replica.Span, e commitment.Evidence) {
		for _, gone := range list {
			t := trace(gone.From, gone.To, model.CauseUnknown, e)
			if s.latestEpoch >= 0 {
				t.Epochs = []int32{s.latestEpoch}
				t.Cause, t.Election = traceCause(p, leader, gone.From, s.latestEpoch)
			}
			out = append(out, t)
		}
	}
	from := max(s.end, leader.Extent().Recorded)
	gone := spans.Gaps(s.inCopies(p, reused, held, s.latestFrom), from, s.watermark)
	add(gone, proof)
	if s.possiblyFrom != nil && isSettled {
		add(spans.Gaps(spans.Merge(append(s.inCopies(p, reused, held, s.possiblyFrom), gone...)), from, s.watermark), doubt)
		Sort(out)
	}
	return out, nil
}

// isFinalEnd reports whether a log will not fetch the offsets after its end. A single disk may be that of a follower.
func isFinalEnd(p *model.Partition, log *model.Copy) bool {
	if standsForRunningLeader(p, log) {
		return true
	}
	last := p.Metadata.Last()
	if last == nil || p.Stale || last.Leader < 0 {
		return log.End == model.EndFinal && (len(p.Live()) > 1 || (!p.Stale && p.HasAllReplicas()))
	}
	return log.End == model.EndFinal && (log.Broker.Is(last.Leader) || p.PendingCrash() != nil)
}

// inCopies returns the offsets at which some copy may have the missing records. From the offset reused on, an equal epoch
// does not show that. From latestFrom on, the records are of the latest epoch.
func (s *shortLog) inCopies(p *model.Partition, reused int64, held []model.Loss, latestFrom *int64) (list []replica.Span) {
	copies := slices.Collect(p.ReadableCopies)
	if outline := p.Ruling.Outline; outline != nil {
		copies = append(copies, outline)
	}
	for _, c := range copies {
		from := c.Extent().Recorded
		if s.lastEpoch >= 0 {
			from = max(from, model.StartOrLogEnd(c, s.lastEpoch))
		}
		to, _ := s.forkIn(p, c)
		to = min(to, startOfCleanedEpoch(p, c, to), max(reused, s.continuesUpTo(c)))
		if latestFrom != nil && c.Log.LatestEpoch() < s.latestEpoch { // from there on, this copy has another fork
			to = min(to, *latestFrom)
		}
		if from < to {
			list = append(list, replica.Span{From: from, To: to})
		}
	}
	for l := range lists.Pointers(held) {
		if len(l.Epochs) == 0 || slices.Contains(l.Epochs, s.latestEpoch) {
			list = append(list, replica.Span{From: *l.From, To: *l.To})
		}
	}
	return spans.Merge(list)
}

// startOfCleanedEpoch returns where the epoch that begins at an offset of a copy really began. A follower that has fetched a
// compacted log enters it only at the first batch that the cleaner has left.
func startOfCleanedEpoch(p *model.Partition, c *model.Copy, offset int64) int64 {
	e := c.EpochAt(offset)
	for other := range p.ReadableCopies {
		entry, found := lists.Find(other.Log.Credible(), func(x epoch.Entry) bool { return x.Epoch == e })
		if found && entry.StartOffset < offset && !hasHistoryIn(c, e, entry.StartOffset, offset) {
			offset = entry.StartOffset
		}
	}
	return offset
}

// continuesUpTo returns the offset up to which the short log had the records of a copy that kafsck prestart kept at an earlier
// start of the same broker. It returns 0 for any other copy.
func (s *shortLog) continuesUpTo(c *model.Copy) int64 {
	earlier := c.Log.Partition.Origin
	if earlier == nil || c.Broker != s.own.Broker || earlier.CheckpointUs/1000 >= s.WrittenMs {
		return 0
	}
	to := earlier.Last.End
	for _, end := range s.own.Log.Partition.Prestart {
		kept := end.Origin
		if earlier.CheckpointUs <= kept.CheckpointUs && kept.CheckpointUs/1000 < s.WrittenMs {
			to = min(to, kept.Last.End)
		}
	}
	return to
}

// wasOnlyReplica reports whether the broker had nobody to fetch the records from.
func (s *shortLog) wasOnlyReplica(p *model.Partition) bool {
	if p.LacksElectionAfter(s.latestEpoch) && len(p.Cluster.State.Brokers) > 1 { // a reassignment may have followed
		return false
	}
	for _, c := range slices.Backward(p.Changes) {
		if c.LeaderEpoch <= s.latestEpoch || c.Offset == p.Changes[0].Offset {
			return len(c.Replicas) == 1 && s.own.Broker.In(c.Replicas)
		}
	}
	return false
}

// ledOn reports whether the broker continued its short log as the leader, which need not begin a new epoch.
func (s *shortLog) ledOn(p *model.Partition) bool {
	if s.wasOnlyReplica(p) {
		return true
	}
	if len(p.Changes) == 0 || p.Cluster.State.Brokers[s.own.Broker.ID] == nil {
		return false
	}
	served, found := lists.Find(p.Cluster.State.Brokers[s.own.Broker.ID].Events, func(e kraft.BrokerEvent) bool {
		return e.TimeMs > s.WrittenMs && !e.Fenced && !e.InControlledShutdown
	})
	for _, c := range slices.Backward(p.Changes) {
		if found && c.Offset <= served.Offset {
			return c.LeaderEpoch == s.latestEpoch && s.own.Broker.Is(c.Leader)
		}
	}
	return false
}

// reusedFrom returns the first offset below to that a log has given to a new record of the same epoch, or math.MaxInt64.
// Where a fetch or a repair can have brought the records back, only the timestamps show that.
func (s *shortLog) reusedFrom(p *model.Partition, log *model.Copy, to int64) (int64, error) {
	if s.wasOnlyReplica(p) && !s.isRepaired { // after a repair, the steps ask for the records from a backup
		return s.end, nil
	}
	ledOn := s.ledOn(p)
	if to <= s.end || (isInMetadata(p, s.latestEpoch) && !ledOn) {
		return math.MaxInt64, nil
	}
	marginMs := model.ClockMargin.Milliseconds()
	previousMs := s.WrittenMs
	for b, err := range log.Blocks(s.end-1, to) {
		if err != nil || b.Summary {
			return math.MaxInt64, err
		}
		if !b.Whole() {
			continue
		}
		// The clock of a producer may be ahead, so without the metadata the pause of the restart must show too.
		followsPause := previousMs <= s.WrittenMs+marginMs && b.MaxTimestamp > max(previousMs, s.WrittenMs)+marginMs
		isNew := followsPause || (ledOn && b.MaxTimestamp > s.WrittenMs)
		if isNew && b.Base >= s.end {
			return b.Base, nil
		}
		previousMs = b.MaxTimestamp
	}
	return math.MaxInt64, nil
}
