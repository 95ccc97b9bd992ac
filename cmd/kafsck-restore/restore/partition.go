package restore

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"kafsck/broker/groupreset"
	"kafsck/cmd/kafsck-restore/cluster"
	"kafsck/cmd/kafsck-restore/lostfile"
	"kafsck/cmd/kafsck-restore/match"
	"kafsck/records/receipt"
)

// Partition is a partition of the export and its state in this run.
type Partition struct {
	Lost *lostfile.Partition
	// Sent counts the lost records that brokers acknowledged in this run.
	Sent int64
	// InDoubt counts the records of a request that was not answered, and may still arrive.
	InDoubt int64
	// Rewritten counts the values of other producers that were written again, because they arrived
	// just before a lost value of the same key.
	Rewritten int64

	resets  map[int][]groupreset.Done // those of this run, by file
	run     *Restore
	topic   *Topic
	log     *cluster.Log
	records *match.Partition // nil if the live log was not consulted
	reader  reader
	fork    int64 // the offset from which the live log was read
	hasGap  bool  // it lacks some offset from there on
	planned planned
	// compared has the results of compareRange.
	compared map[*receipt.Loss]comparison
}

// All yields the partitions of all topics.
func (r *Restore) All() iter.Seq[*Partition] {
	return func(yield func(*Partition) bool) {
		for _, t := range r.Topics {
			for _, p := range t.Partitions {
				if !yield(p) {
					return
				}
			}
		}
	}
}

// plan compares the lost records with the live log.
func (p *Partition) plan(ctx context.Context, unreplicated bool) (err error) {
	writer := WriterID(p.Lost.Topic)
	options := match.Options{Compacted: p.topic.Compacted, Redirected: p.redirected(), Writer: writer, Rewriter: writer + 1}
	options.Output = slices.ContainsFunc(p.run.Export.Pipelines, func(x *groupreset.Pipeline) bool { return slices.Contains(x.Outputs, p.Lost.Topic) })
	if d := p.Lost.Described; d != nil {
		options.Taken = d.Taken
	}
	if p.records, err = match.Load(p.Lost.Records(), p.Lost.Count, options); err != nil {
		return err
	}
	offset, epoch, sendable := p.records.Oldest()
	if !sendable {
		return nil
	}
	p.log = p.run.client.Log(p.topic.Live, p.Lost.Number).Essential()
	// Read the leader's producer state first, so that every batch it reflects lies below the log end that is read next.
	producers, err := p.log.Producers(ctx)
	if err != nil {
		return err
	}
	start, end, err := p.log.Bounds(ctx, unreplicated)
	if err != nil {
		return err
	}
	if !options.Redirected && epoch >= 0 {
		// The fork is below the first lost offset if the export lacks the first part of the loss.
		epochEnd, _, err := p.log.EndOfEpoch(ctx, epoch)
		if err != nil {
			return err
		}
		p.fork = max(min(offset, epochEnd, end), 0)
	}
	if err := p.readFromFork(ctx, max(p.fork, start), end, producers); err != nil {
		return err
	}
	p.records.Decide()
	p.hasGap = max(start, p.reader.gapEnd) > p.fork
	if start > p.fork {
		earlier := p.earlierRanges()
		p.records.Deleted(start, func(offset int64, epoch int32) int64 { return earlierOffset(earlier, offset, epoch) })
	}
	return nil
}

// readFromFork reads the live log between two offsets. If that shows that offsets were used again, the fork may be lower, so it
// begins again at the time of the oldest lost value.
func (p *Partition) readFromFork(ctx context.Context, from, end int64, producers []cluster.Producer) error {
	leaderEpoch := p.log.LeaderEpoch()
	read := func(from int64) error {
		p.records.ObserveEnd(end, leaderEpoch)
		p.reader = newReader(p.log, p.records, from, producers, p.run.Progress)
		return p.reader.readTo(ctx, end, p.run.client.Patience)
	}
	if err := read(from); err != nil {
		return err
	}
	ms, isReused := p.records.ReusedSince()
	if !isReused {
		return nil
	}
	earlier, err := p.log.FirstSince(ctx, ms)
	if err != nil || earlier >= from {
		return err
	}
	if p.records, err = match.Load(p.Lost.Records(), p.Lost.Count, p.records.Options); err != nil {
		return err
	}
	return read(earlier)
}

// redirected reports whether the records are sent to a topic other than their original one.
func (p *Partition) redirected() bool {
	live := p.topic.Live
	if live != nil && p.Lost.TopicGone() && (p.Lost.TopicID == "" || p.Lost.TopicID != live.ID()) {
		return true
	}
	return live != nil && p.run.ToTopic != "" && (live.Name != p.Lost.Topic || p.Lost.TopicID != live.ID() && p.Lost.TopicID != "" && live.ID() != "")
}

// readToEnd reads the records appended since the last read, and decides again what is missing.
func (p *Partition) readToEnd(ctx context.Context) error {
	start, end, err := p.log.Bounds(ctx, true)
	if err != nil {
		return err
	}
	unexpected, restored := p.records.Unexpected, p.Outcomes()[receipt.Restored]
	if err := p.reader.readTo(ctx, end, p.run.client.Patience); err != nil {
		return err
	}
	if p.Sent > 0 && p.records.Unexpected > unexpected {
		return fmt.Errorf("%d records were read back with different content; is a proxy changing them, or is another export being restored?", p.records.Unexpected-unexpected)
	}
	p.topic.siblings.written(p, p.reader.position-1)
	p.records.ReadBack(max(start, p.reader.deletedBelow))
	p.records.Decide()
	if arrived := min(p.Outcomes()[receipt.Restored]-restored, p.InDoubt); arrived > 0 {
		p.Sent, p.InDoubt = p.Sent+arrived, 0
		p.run.Progress.Sent.Add(arrived)
	}
	return p.topic.siblings.inform(ctx, p, true)
}

// waits reports whether the partition cannot be finished before a transaction ends.
func (p *Partition) waits() bool {
	if p.log == nil {
		return false
	}
	for i := range p.records.Len() {
		if p.records.Waits(i) {
			return true
		}
	}
	_, undecided := p.records.Overtaken()
	return undecided
}

// maxRounds limits the rounds of sending to a partition without visible progress.
const maxRounds = 20

// restore sends records and reads them back until none is missing, or the remaining ones depend on an open transaction.
func (p *Partition) restore(ctx context.Context) error {
	if p.log == nil {
		return nil
	}
	fewest := int64(p.records.Len()) + 1
	var progressed time.Time
	var round int
	countMissing := func() int64 {
		missing := p.Outcomes()[receipt.Missing]
		if missing < fewest {
			fewest = missing
			round = 0
			progressed = time.Now()
		}
		return missing
	}
	for ; round < maxRounds; round++ {
		missing := countMissing()
		overtaken, _ := p.records.Overtaken()
		var err error
		switch {
		case len(overtaken) > 0:
			err = p.rewrite(ctx, overtaken)
		case missing == 0 || !p.topic.Compacted && p.waits(): // events must stay in order
			return nil
		default:
			err = p.send(ctx)
		}
		forgotten, _ := errors.AsType[*forgottenError](err)
		if uncertain, ok := errors.AsType[*cluster.UncertainError](err); ok && uncertain.MayPass() {
			countMissing() // each acknowledgement before the failure was progress
			if stalled := time.Since(progressed); stalled < p.run.client.Patience {
				// The pause lets a request that the broker has queued reach the log.
				err = cluster.Pause(ctx, min(p.run.client.Patience/1000+stalled/10, time.Second))
				round--
			}
		}
		if err == nil || forgotten != nil || errors.Is(err, cluster.ErrOutOfSequence) {
			err = p.readToEnd(ctx)
		}
		if err != nil {
			p.settle(ctx)
			return err
		}
		if forgotten != nil {
			p.reader.sequences[forgotten.producerID] = 0
		}
	}
	return errors.New("the sent records do not appear in the log, or other producers keep writing faster")
}

// settleTime bounds the work on a partition after the restore has been stopped.
const settleTime = 10 * time.Second

// settle finds out the result of an unanswered request, and makes sure that no key is left with an outdated value. If
// it fails, the next run does both.
func (p *Partition) settle(ctx context.Context) {
	if p.InDoubt == 0 && !(p.topic.Compacted && p.Sent > 0) {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), min(settleTime, p.run.client.Patience))
	defer cancel()
	if p.readToEnd(ctx) != nil {
		return
	}
	if overtaken, _ := p.records.Overtaken(); len(overtaken) > 0 {
		_ = p.rewrite(ctx, overtaken)
	}
}

// Twice returns the offsets at which a restore has added a second copy of a record.
func (p *Partition) Twice() []int64 {
	if p.records == nil {
		return nil
	}
	return p.records.Twice
}
