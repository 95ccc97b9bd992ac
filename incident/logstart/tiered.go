package logstart

import (
	"fmt"
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/format/internaltopic"
	"kafsck/incident/check"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/logdir/extent"
)

// remotePart returns Extent.Remote.
func (p partition) remotePart(c *model.Copy) extent.Claim {
	claim := extent.Claim{Offset: model.LocalStart(c)}
	claim.Strength, claim.Why = p.isTiered(c)
	if claim.IsPossible() && claim.Offset > 0 {
		claim.Offset = p.tieredStart(c, claim.Offset)
	}
	return claim
}

func (p partition) isTiered(c *model.Copy) (extent.Strength, string) {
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
	case hasLine && line < model.LocalStart(c):
		why := fmt.Sprintf("it starts at offset %d, and its first local segment at %d", line, model.LocalStart(c))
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

func usesRemoteStorage(c *model.Copy) bool {
	d := c.Log.Partition.LogDir
	if d.Broker == nil {
		return d.RemoteStorage
	}
	return slices.ContainsFunc(d.Broker.Dirs, func(d *logdir.LogDir) bool { return d.RemoteStorage })
}

// checkpointedStart returns a copy's line in log-start-offset-checkpoint, unless that is impossible.
func checkpointedStart(c *model.Copy) (offset int64, ok bool) {
	offset, ok = lineOf(c)
	isPossible := offset >= 0 && offset <= c.Log.LogEndOffset
	return offset, ok && isPossible
}

// tieredStart returns the start of the entire log. Kafka deletes the remote segments below that offset, whereas a leader
// raises one that is too low to its first remote segment (RemoteLogManager.findLogStartOffset).
func (p partition) tieredStart(c *model.Copy, localStart int64) int64 {
	if line := p.judgeLine(c); line.IsProved() {
		return line.Offset
	}
	// Kafka cuts leader-epoch-checkpoint at the log start. But a file that was rebuilt from the local batches begins later.
	firstEntry := localStart
	if file := model.FittingEpochs(c); len(file) > 0 {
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
