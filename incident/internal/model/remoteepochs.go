package model

import (
	"fmt"
	"slices"
	"time"

	"kafsck/check"
	"kafsck/epoch"
	"kafsck/internal/base/lists"
	"kafsck/internal/base/words"
	"kafsck/internal/logs/remoteepochs"
	"kafsck/kraft"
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
	if len(fittingEpochs(c)) > 0 && r.Lacking.From >= r.Lacking.To {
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

// fileEpochs returns the entries that Kafka would load from a copy's file, whatever its log start is.
func fileEpochs(c *Copy) epoch.Cache {
	if file := c.Log.Partition.Epochs; file == nil || file.Malformed != nil {
		return nil
	}
	return epoch.Load(c.Log.Checkpoint).TruncateFromEnd(c.Log.LogEndOffset)
}

// fittingEpochs is fileEpochs, or nil if the file does not have the epoch of the first local batch.
func fittingEpochs(c *Copy) epoch.Cache {
	file := fileEpochs(c)
	first := firstLocalBatch(c)
	if first.Epoch != remoteepochs.NoBatch && file.EpochFor(first.StartOffset) != first.Epoch {
		return nil
	}
	return file
}

func (p *Partition) epochSources(c *Copy) []remoteepochs.Source {
	sources := []remoteepochs.Source{{Kind: remoteepochs.OwnFile, Epochs: fittingEpochs(c), End: c.Log.LogEndOffset, SameHistory: true}}
	for i, other := range p.Copies {
		if other == c || !other.Readable() || !other.State.Served() {
			continue
		}
		if p.Assumed { // an assumed pairing supplies no repair
			break
		}
		epochs := fittingEpochs(other)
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
	file := fileEpochs(c)
	start := r.Start
	if first := firstListedOffset(c); first > start && p.mayStartAt(c, first, r) {
		start = first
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
	if !p.Remote.Listed && p.provesRemotePart(c) && file.EpochFor(start) < 0 {
		add(start, r.LocalStart)
		if len(file) > 0 {
			lacking.To = min(lacking.To, file[0].StartOffset)
		}
	}
	return lacking
}

// firstListedOffset returns where the first entry of a copy's file begins, or -1. After all records were deleted, that is
// the log end. Only the epoch of the last batch shows such a deletion, because a new leader writes the same into an
// emptied file.
func firstListedOffset(c *Copy) int64 {
	if file := fileEpochs(c); len(file) > 0 {
		return file[0].StartOffset
	}
	end := c.Log.LogEndOffset
	if slices.Equal(c.Log.Checkpoint, []epoch.Entry{{Epoch: c.Log.Lineage.Latest(), StartOffset: end}}) {
		return end
	}
	return -1
}

// provesRemotePart reports whether a copy has a remote part, although no input lists its segments. A log start below the
// first segment does not suffice, because retention leaves an outdated line for up to a minute.
func (p *Partition) provesRemotePart(c *Copy) bool {
	_, hasLine := checkpointedStart(c)
	if !hasLine {
		return p.Tiered() && len(fileEpochs(c)) == 0
	}
	isLineCurrent := c.Log.Partition.LogDir.CleanShutdown && !p.Compacted()
	return p.Tiered() || usesRemoteStorage(c) || isLineCurrent
}

// logStartInterval is the default of log.flush.start.offset.checkpoint.interval.ms.
const logStartInterval = time.Minute

// mayStartAt reports whether the first entry of a copy's file may be a new log start. Retention and kafka-delete-records
// cut that file at once, and log-start-offset-checkpoint follows later. A file that was rebuilt from the local batches
// looks similar, but begins where a segment or an epoch does.
func (p *Partition) mayStartAt(c *Copy, offset int64, r *RemoteEpochs) bool {
	dir := c.Log.Partition
	_, hasLine := checkpointedStart(c)
	if hasLine {
		age := dir.LogDir.LogStarts.File.ModTime.Sub(dir.EpochsFile.ModTime)
		if dir.LogDir.CleanShutdown || age > logStartInterval {
			return false
		}
	}
	startsThere := func(other *Copy) bool {
		line, ok := checkpointedStart(other)
		return ok && line >= offset
	}
	if c.Hot() || slices.ContainsFunc(p.ReadableLive(), startsThere) {
		return true
	}
	if len(p.Remote.Held) == 0 { // the records may have been deleted before any segment was uploaded
		return p.Remote.Searched || offset != r.LocalStart
	}
	if offset > r.LocalStart {
		return p.mayAllStartAt(c, offset)
	}
	beginsThere := func(s check.RemoteSegment) bool {
		return slices.ContainsFunc(s.Cache(), func(e epoch.Entry) bool { return e.StartOffset == offset })
	}
	return offset < r.LocalStart && !slices.ContainsFunc(p.Remote.Held, beginsThere)
}

// mayAllStartAt reports whether records were deleted up to an offset among a copy's local batches. A broker that appends
// after its file was emptied leaves the same entry, but only a deletion reaches the other in-sync replicas too.
func (p *Partition) mayAllStartAt(c *Copy, offset int64) bool {
	last := p.Metadata.Last()
	if last == nil || p.Stale || !c.Broker.In(last.ISR) {
		return false
	}
	agreeing := lists.Filter(p.ReadableLive(), func(other *Copy) bool { return other.Broker.In(last.ISR) && firstListedOffset(other) == offset })
	return len(agreeing) == len(last.ISR)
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
