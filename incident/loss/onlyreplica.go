package loss

import (
	"fmt"
	"slices"

	"kafsck/format/kraft"
	"kafsck/format/serverlog"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/incident/past"
	"kafsck/internal/lists"
)

// This file finds the signs that a partition's only replica has lost records above its checkpointed high watermark. No
// follower shows them there, and a crash alone is no reason for a doubt.

// isOnlyReplica reports whether the metadata show no other replica at any time.
func isOnlyReplica(p *model.Partition, broker int32) bool {
	hasOther := func(c kraft.Change) bool { return !slices.Equal(c.Replicas, []int32{broker}) }
	return len(p.Changes) > 0 && !slices.ContainsFunc(p.Changes, hasOther)
}

// unflushedEnd finds those signs before the start.
func (j *Finder) unflushedEnd(c *model.Copy) []model.Loss {
	end := c.Log.LogEndOffset
	sign := j.inc.PowerCutSign(j.p, c)
	if sign == nil || past.Of(j.p, c).Reached() > end || !isOnlyReplica(j.p, c.Broker.ID) {
		return nil
	}
	proof := commitment.Evidence{Kind: commitment.DamagedBatchKind, Says: commitment.Unknown, Source: sign.Path, Claim: "the only replica " + sign.What}
	return []model.Loss{openTrace(end, proof)}
}

func openTrace(from int64, evidence ...commitment.Evidence) model.Loss {
	t := trace(from, from, model.CauseUnknown, evidence...)
	t.To = nil
	t.Records = nil
	return t
}

// recovery is what a server log says about a replica after a start without a clean shutdown.
type recovery struct {
	loaded *model.LogLine
	// damaged is the line in which the start truncates a damaged end, or nil.
	damaged *model.LogLine
	// refusals has the first refused batch of each producer soon after the start.
	refusals []*model.LogLine
	// role is the first line in which the broker leads, or follows another one. It may be nil.
	role *model.LogLine
}

func recoveriesOf(lines []model.LogLine) (list []*recovery) {
	latest := map[int32]*recovery{}
	for l := range lists.Pointers(lines) {
		r := latest[l.Broker]
		isLoaded := r != nil && r.loaded != nil
		switch {
		case l.Kind == serverlog.SegmentRecovered, l.Kind == serverlog.DamageTruncated:
			if r == nil || isLoaded {
				r = new(recovery)
				latest[l.Broker] = r
			}
			if l.Kind == serverlog.DamageTruncated {
				r.damaged = l
			}
		case l.Kind == serverlog.LogLoaded && isLoaded:
			delete(latest, l.Broker)
		case l.Kind == serverlog.LogLoaded && r != nil:
			r.loaded = l
			list = append(list, r)
		case isLoaded:
			r.take(l)
		}
	}
	return list
}

func (r *recovery) take(l *model.LogLine) {
	followsOther := l.Kind == serverlog.FollowerStarts && l.Leader != -1
	if r.role == nil && (l.Kind == serverlog.LeaderStarts || followsOther) {
		r.role = l
	}
	isSoon := l.Kind == serverlog.SequenceRefused && l.TimeMs <= r.loaded.TimeMs+model.LongestLoadMs
	if isSoon && !slices.ContainsFunc(r.refusals, func(x *model.LogLine) bool { return x.ProducerID == l.ProducerID }) {
		r.refusals = append(r.refusals, l)
	}
}

// wasAlone reports whether the broker continued the recovered log as its only replica. The crash of the last of several
// replicas is a doubt in any case, for as long as the metadata show it.
func (r *recovery) wasAlone(p *model.Partition) bool {
	if len(p.Changes) > 0 {
		return isOnlyReplica(p, r.loaded.Broker)
	}
	return r.role != nil && r.role.Kind == serverlog.LeaderStarts && len(r.role.ISR) == 1
}

// recoveryTraces finds those signs in the server log, once the start has removed them from the disk.
func (j *Finder) recoveryTraces(leader *model.Copy) (out []model.Loss, err error) {
	for _, r := range recoveriesOf(j.p.ServerLines) {
		end := r.loaded.End
		if end < leader.Log.LogStartOffset || !r.wasAlone(j.p) {
			continue
		}
		skipped, evidence, err := r.skippedSequences(leader)
		if err != nil {
			return nil, err
		}
		if r.damaged != nil && !j.inc.Preallocates(j.p) && !j.followsFullDisk(r.damaged) {
			evidence = append(evidence, commitment.Evidence{Kind: commitment.ServerLogKind, Says: commitment.Unknown, Source: r.damaged.Source(),
				Claim: fmt.Sprintf("broker %d found the end of its log damaged, and truncated it to offset %d%s; a power cut does that, but a kill rarely does",
					r.loaded.Broker, end, clockOf(r.damaged))})
		}
		if skipped > 0 {
			out = append(out, trace(end, end+skipped, model.CauseUnknown, evidence...))
		} else if len(evidence) > 0 {
			out = append(out, openTrace(end, evidence...))
		}
	}
	return out, nil
}

// followsFullDisk reports whether a write had found no space since the broker's last start before a line.
func (j *Finder) followsFullDisk(line *model.LogLine) (isFull bool) {
	for l := range lists.Pointers(j.inc.Lines.Others[j.p.Cluster]) {
		isEarlier := l.Broker == line.Broker && l.TimeMs <= line.TimeMs
		if isEarlier && (l.Kind == serverlog.DiskFull || l.Kind == serverlog.Started) {
			isFull = l.Kind == serverlog.DiskFull
		}
	}
	return isFull
}

// skippedSequences counts the records that running producers had sent before the crash, and did not send again.
func (r *recovery) skippedSequences(log *model.Copy) (records int64, evidence []commitment.Evidence, err error) {
	for _, l := range r.refusals {
		isSkipped, err := neverContinues(log, r.loaded.End, l)
		if err != nil {
			return 0, nil, err
		}
		if isSkipped {
			records += l.End - l.From - 1
			evidence = append(evidence, commitment.Evidence{Kind: commitment.ServerLogKind, Says: commitment.Unknown, Source: l.Source(),
				Claim: fmt.Sprintf("after the start, producer %d went on with sequence number %d, but the log had its records only up to %d", l.ProducerID, l.End, l.From)})
		}
	}
	return records, evidence, nil
}

// neverContinues reports whether a log lacks the sequence numbers before a refused batch. A broker also refuses a batch
// that overtakes a retry, but that retry then fills the gap.
func neverContinues(log *model.Copy, end int64, refusal *model.LogLine) (bool, error) {
	const searched = 100 * nearFork
	for b, err := range log.Blocks(end, refusal.Offset+searched) {
		if err != nil || b.Summary {
			return false, err
		}
		if b.Whole() && !b.Control() && b.ProducerID == refusal.ProducerID {
			return b.BaseSequence == 0 && b.Base >= refusal.Offset, nil
		}
	}
	return !log.Log.Sparse && copiedAfter(log, refusal.TimeMs), nil
}
