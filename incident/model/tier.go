package model

import (
	"fmt"
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/format/internaltopic"
	"kafsck/incident/check"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/logdir/extent"
)

// RemoteList is what the inputs say about a partition's segments in remote storage.
type RemoteList struct {
	// Held are the segments that the remote tier has. Deleted are those that it had, which still show their epochs.
	Held, Deleted []check.RemoteSegment
	// Listed is set if some input names a segment of the partition, even an unfinished one.
	Listed bool
	// Searched is set if some partition of __remote_log_metadata is among the inputs.
	Searched bool
	// MayLackOldest is set if records of __remote_log_metadata are gone or could not be read.
	MayLackOldest bool
}

// Tier describes a copy that counts as tiered. Its offsets [Start, LocalStart) may be only in remote storage.
type Tier struct {
	// Start is the start of the entire log. If no checkpoint has it, it may be too low, which costs no record.
	Start int64
	// LocalStart is the base offset of the first local segment.
	LocalStart int64
	Why        string // the evidence that the log is tiered, for people
}

// HasRemotePart reports whether the log may start below its first local segment. The receiver may be nil.
func (t *Tier) HasRemotePart() bool { return t != nil && t.Start < t.LocalStart }

// TierOf returns nil unless a copy counts as tiered, and its first local segment begins above 0. It shows Extent.Remote.
func (p *Partition) TierOf(c *Copy) *Tier {
	if !c.Readable() || localStart(c) == 0 {
		return nil
	}
	remote := c.Extent().Remote
	if !remote.IsPossible() {
		return nil
	}
	return &Tier{Start: remote.Offset, LocalStart: localStart(c), Why: remote.Why}
}

// remotePart returns Extent.Remote.
func (p *Partition) remotePart(c *Copy) extent.Claim {
	claim := extent.Claim{Offset: localStart(c)}
	claim.Strength, claim.Why = p.isTiered(c)
	if claim.IsPossible() && claim.Offset > 0 {
		claim.Offset = p.tieredStart(c, claim.Offset)
	}
	return claim
}

// MayBeTiered is false only if current cluster metadata show that the topic has no remote storage.
func (p *Partition) MayBeTiered() bool { return p.Metadata.Topic == nil || p.Stale || p.Tiered() }

func (p *Partition) isTiered(c *Copy) (extent.Strength, string) {
	if _, isInternal := internaltopic.TopicOf(p.Topic); isInternal {
		return extent.Refuted, ""
	}
	line, hasLine := checkpointedStart(c)
	switch {
	case p.Metadata.Topic != nil && p.Tiered():
		return extent.Proved, "the topic has " + clusterstate.RemoteStorageEnable + "=true"
	case p.Metadata.Topic != nil && !p.Stale:
		return extent.Refuted, ""
	case len(p.Remote.Held) > 0:
		return extent.Proved, "it has segments in remote storage"
	case hasLine && line < localStart(c):
		why := fmt.Sprintf("it starts at offset %d, and its first local segment at %d", line, localStart(c))
		// Retention leaves an outdated line for up to a minute.
		isCurrent := c.Log.Partition.LogDir.CleanShutdown && !p.Compacted()
		if isCurrent || usesRemoteStorage(c) {
			return extent.Proved, why
		}
		return extent.Possible, why
	case usesRemoteStorage(c):
		return extent.Possible, "its broker uses remote storage, and no cluster metadata show for which topics"
	}
	return extent.Refuted, ""
}

func usesRemoteStorage(c *Copy) bool {
	d := c.Log.Partition.LogDir
	if d.Broker == nil {
		return d.RemoteStorage
	}
	return slices.ContainsFunc(d.Broker.Dirs, func(d *logdir.LogDir) bool { return d.RemoteStorage })
}

// checkpointedStart returns a copy's line in log-start-offset-checkpoint, unless that is impossible.
func checkpointedStart(c *Copy) (offset int64, ok bool) {
	offset, ok = lineOf(c)
	isPossible := offset >= 0 && offset <= c.Log.LogEndOffset
	return offset, ok && isPossible
}

// tieredStart returns the start of the entire log. Kafka deletes the remote segments below that offset, whereas a leader
// raises one that is too low to its first remote segment (RemoteLogManager.findLogStartOffset).
func (p *Partition) tieredStart(c *Copy, localStart int64) int64 {
	if line := p.judgeLine(c); line.IsProved() {
		return line.Offset
	}
	// Kafka cuts leader-epoch-checkpoint at the log start. But a file that was rebuilt from the local batches begins later.
	firstEntry := localStart
	if file := fittingEpochs(c); len(file) > 0 {
		firstEntry = file[0].StartOffset
	}
	var proved []int64
	for _, other := range p.ReadableLive() {
		if line, ok := checkpointedStart(other); ok {
			proved = append(proved, line)
		}
	}
	r := &p.Remote
	if len(r.Held) > 0 {
		oldest := lists.MinBy(r.Held, func(s check.RemoteSegment) int64 { return s.From })
		if firstEntry < min(oldest.To, localStart) {
			return firstEntry
		}
		if len(proved) > 0 && slices.Min(proved) < min(oldest.To, localStart) { // it gives up no segment
			return slices.Min(proved)
		}
		if !r.MayLackOldest {
			return min(oldest.From, localStart)
		}
	} else if firstEntry < localStart {
		return firstEntry
	}
	if len(r.Held) == 0 && len(r.Deleted) > 0 && !r.MayLackOldest {
		proved = append(proved, lists.MaxBy(r.Deleted, func(s check.RemoteSegment) int64 { return s.To }).To)
	}
	if len(proved) == 0 {
		return 0
	}
	return min(slices.Min(proved), localStart)
}
