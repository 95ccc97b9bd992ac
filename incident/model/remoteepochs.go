package model

import (
	"fmt"
	"slices"

	"kafsck/epoch"
	"kafsck/epoch/remoteepochs"
	"kafsck/format/kraft"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/replica"
)

// RemoteEpochs describes a leader-epoch-checkpoint that does not supply the epochs of a log's remote part.
type RemoteEpochs struct {
	Tier
	// Entries are those that the inputs prove, up to the first local batch. The Index of a replica among their sources is
	// its position in Partition.Copies.
	Entries []remoteepochs.Entry
	// Unknown are the offsets below Entries. No new file may be written unless it is empty.
	Unknown replica.Span
	// Lacking are the remote offsets for which a file that Kafka accepts is shown to have no epoch, or a wrong one.
	Lacking replica.Span
}

// Refusal says why no new file may be written, or is "". The receiver may be nil.
func (r *RemoteEpochs) Refusal() string {
	if r == nil || r.Unknown.From >= r.Unknown.To {
		return ""
	}
	return fmt.Sprintf("this log counts as tiered, because %s. No input has the leader epochs of %s, and without them Kafka can delete those records from remote storage",
		r.Why, words.Offsets(r.Unknown.From, r.Unknown.To))
}

// RemoteEpochsOf returns nil if a copy has no remote part, or its own file can be trusted for that part.
func (p *Partition) RemoteEpochsOf(c *Copy) *RemoteEpochs {
	tier := p.TierOf(c)
	if !tier.HasRemotePart() {
		return nil
	}
	first := firstLocalBatch(c)
	if first.Epoch < 0 { // messages of the old formats have no epochs, and neither have those before them
		return nil
	}
	r := &RemoteEpochs{Tier: *tier, Unknown: replica.Span{From: tier.Start, To: first.StartOffset}}
	r.Entries = remoteepochs.Trace(tier.Start, first, p.epochSources(c))
	if len(r.Entries) > 0 {
		r.Unknown.To = r.Entries[0].StartOffset
	}
	if file := c.Log.Partition.Epochs; file == nil || file.Malformed == nil {
		r.Lacking = p.lackingEpochs(c, r)
	}
	if len(FittingEpochs(c)) > 0 && r.Lacking.From >= r.Lacking.To {
		return nil
	}
	return r
}

func firstLocalBatch(c *Copy) epoch.Entry {
	if l := c.Log.Lineage; len(l) > 0 {
		return epoch.Entry{Epoch: l[0].Epoch, StartOffset: l[0].From}
	}
	return epoch.Entry{Epoch: remoteepochs.NoBatch, StartOffset: c.Log.LogEndOffset}
}

// FileEpochs returns the entries that Kafka would load from a copy's file, whatever its log start is.
func FileEpochs(c *Copy) epoch.Cache {
	if file := c.Log.Partition.Epochs; file == nil || file.Malformed != nil {
		return nil
	}
	return epoch.Load(c.Log.Checkpoint).TruncateFromEnd(c.Log.LogEndOffset)
}

// FittingEpochs is FileEpochs, or nil if the file does not have the epoch of the first local batch.
func FittingEpochs(c *Copy) epoch.Cache {
	file := FileEpochs(c)
	first := firstLocalBatch(c)
	if first.Epoch != remoteepochs.NoBatch && file.EpochFor(first.StartOffset) != first.Epoch {
		return nil
	}
	return file
}

func (p *Partition) epochSources(c *Copy) []remoteepochs.Source {
	sources := []remoteepochs.Source{{Kind: remoteepochs.OwnFile, Epochs: FittingEpochs(c), End: c.Log.LogEndOffset, SameHistory: true}}
	for i, other := range p.Copies {
		if other == c || !other.Readable() || !other.State.Served() {
			continue
		}
		if p.Assumed { // an assumed pairing supplies no repair
			break
		}
		epochs := FittingEpochs(other)
		if len(epochs) == 0 {
			epochs = other.Log.Lineage.Rebuild()
		}
		sources = append(sources, remoteepochs.Source{Kind: remoteepochs.Replica, Index: i, Epochs: epochs, End: other.Log.LogEndOffset, SameHistory: p.sharesHistory(c, other)})
	}
	for _, s := range slices.Concat(p.Remote.Held, p.Remote.Deleted) {
		sources = append(sources, remoteepochs.Source{Kind: remoteepochs.Segment, Epochs: s.Cache(), End: s.To})
	}
	return sources
}

// sharesHistory reports whether another replica has the history of a copy that has no local batch to compare. Only
// committed records go to remote storage, so only an unclean election can give the other replica different ones.
func (p *Partition) sharesHistory(c, other *Copy) bool {
	last := p.Metadata.Last()
	isCurrent := last != nil && !p.Stale
	if isCurrent && c.Broker.In(last.ISR) && other.Broker.In(last.ISR) {
		return true
	}
	if slices.ContainsFunc(p.Changes, func(x kraft.Change) bool { return x.Unclean }) {
		return false
	}
	end := c.Log.LogEndOffset
	hasCommitted := other.Log.HighWatermark != nil && *other.Log.HighWatermark >= end
	hasRolled := slices.ContainsFunc(other.Log.Segments, func(s *logdir.Segment) bool { return s.BaseOffset == end })
	return (isCurrent && hasCommitted) || hasRolled || other.Log.LogEndOffset == end
}

// lackingEpochs returns the remote offsets that Kafka would not find with a copy's file.
func (p *Partition) lackingEpochs(c *Copy, r *RemoteEpochs) replica.Span {
	file := FileEpochs(c)
	start := r.Start
	x := c.Extent()
	if x.Latest.IsPossible() {
		start = x.Latest.Offset
	}
	lacking := replica.Span{From: r.LocalStart}
	add := func(from, to int64) {
		lacking.From = min(lacking.From, from)
		lacking.To = max(lacking.To, to)
	}
	var history epoch.Cache
	for _, e := range r.Entries {
		history = append(history, e.Entry)
	}
	for _, s := range p.Remote.Held {
		from := max(s.From, start)
		to := min(s.To, r.LocalStart)
		if from >= to {
			continue
		}
		own := s.Cache().EntriesInRange(from, to)
		isOfHistory := slices.Equal(own, history.EntriesInRange(from, to))
		isUntraced := from < r.Unknown.To && file.EpochFor(from) < 0
		if isUntraced || (isOfHistory && !slices.Equal(own, file.EntriesInRange(from, to))) {
			add(from, to)
		}
	}
	// Without a line, the start is a guess, which only an empty file is sure to miss.
	isStartKnown := x.Remote.IsProved() && (x.Line.IsProved() || len(file) == 0)
	if !p.Remote.Listed && isStartKnown && file.EpochFor(start) < 0 {
		add(start, r.LocalStart)
		if len(file) > 0 {
			lacking.To = min(lacking.To, file[0].StartOffset)
		}
	}
	return lacking
}

// withRemoteDifference adds the lack of remote epochs to the differences between a copy's file and its log.
func (p *Partition) withRemoteDifference(c *Copy, list []epoch.Difference) []epoch.Difference {
	if !c.State.Served() {
		return list
	}
	r := p.RemoteEpochsOf(c)
	if r == nil || r.Lacking.From >= r.Lacking.To {
		return list
	}
	// An empty file is not normal here, and a start rebuilds only the local part of it.
	list = slices.DeleteFunc(list, func(d epoch.Difference) bool { return d.Kind == epoch.FileAbsent || d.Kind == epoch.FileEmpty })
	return append(list, epoch.Difference{Kind: epoch.RemoteMissing, Epoch: -1, StartOffset: r.Lacking.From,
		Reason: "the file lacks the epochs of " + words.Offsets(r.Lacking.From, r.Lacking.To) + ", which are in remote storage"})
}
