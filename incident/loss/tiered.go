package loss

import (
	"fmt"
	"math"
	"slices"

	"kafsck/format/internaltopic"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/replica"
)

// tieredRun is a run of offsets of one epoch in a remote segment.
type tieredRun struct {
	commitment.TieredSegment
	held bool
}

// remoteRuns are the runs of this partition's finished remote segments, by epoch.
func (j *Finder) remoteRuns() []tieredRun {
	if j.tieredOnce {
		return j.tieredRuns
	}
	j.tieredOnce = true
	if !j.isInternalTopic() && j.RemoteSegments(j.ctx).Dropped > 0 {
		j.notChecked("__remote_log_metadata has too many segments to keep in memory")
	}
	if j.isInternalTopic() || j.p.Topic == model.RemoteLogTopic {
		return nil
	}
	for _, s := range j.RemoteSegments(j.ctx).Of(j.p) {
		if !s.Known || !s.Finished {
			continue
		}
		for i, e := range s.Epochs {
			to := s.To
			if i+1 < len(s.Epochs) {
				to = min(to, s.Epochs[i+1].Start)
			}
			from := max(s.From, e.Start)
			if from >= to {
				continue
			}
			at := s.FinishedAt
			j.tieredRuns = append(j.tieredRuns, tieredRun{commitment.TieredSegment{From: from, To: to, Epoch: e.Epoch, ID: s.ID.String(),
				Source: fmt.Sprintf("%s, %s-%d offset %d", at.File, model.RemoteLogTopic, at.Partition, at.Offset)}, s.Held()})
		}
	}
	return j.tieredRuns
}

// tieredWitness prepares the remote segments as a witness.
func (j *Finder) tieredWitness() commitment.Witness {
	w := &commitment.Tiered{}
	for _, r := range j.remoteRuns() {
		w.Segments = append(w.Segments, r.TieredSegment)
	}
	if len(w.Segments) == 0 {
		return nil
	}
	return w
}

// alsoRemote adds the remote tier to the holders of a loss if one remote segment has all its records.
func (j *Finder) alsoRemote(l *model.Loss, e int32) {
	for _, r := range j.remoteRuns() {
		hasAllRecords := r.held && r.Epoch == e && r.From <= *l.From && *l.To <= r.To
		if hasAllRecords {
			l.HeldBy = append(slices.Clone(l.HeldBy), model.RemoteTier)
			l.Copies = append(slices.Clone(l.Copies), model.CopyRef{Broker: model.RemoteTier, State: model.RemoteState, File: r.ID})
			return
		}
	}
}

// onlyRemote finds records in the remote tier whose epoch ends at a lower offset in the leader's log. Brokers no longer
// serve them, because a remote segment is used only if its epochs match the leader's.
func (j *Finder) onlyRemote(leader *model.Copy) (out []model.Loss) {
	if j.p.Compacted() || leader.Log.LatestEpoch() < 0 || j.Skips(internaltopic.RemoteLogMetadata, j.p) {
		return nil
	}
	start := j.p.StartOf(leader)
	for _, r := range j.remoteRuns() {
		left, ok := epochEnd(leader, r.Epoch)
		if !ok {
			continue
		}
		s := replica.Span{From: max(r.From, left, start), To: r.To}
		if s.From >= s.To {
			continue
		}
		w := &commitment.Tiered{Segments: []commitment.TieredSegment{r.TieredSegment}}
		proof, _ := w.Testify(&commitment.Piece{From: s.From, To: s.To, Epoch: r.Epoch})
		cause, election := traceCause(j.p, leader, s.From, r.Epoch)
		l := trace(s.From, s.To, cause, proof)
		l.Epochs, l.Election = []int32{r.Epoch}, election
		if r.held {
			l.HeldBy, l.Copies = []model.BrokerRef{model.RemoteTier}, []model.CopyRef{{Broker: model.RemoteTier, State: model.RemoteState, File: r.ID}}
		}
		out = append(out, l)
	}
	return out
}

// WithRemoteParts adds to the losses under a possible leader the records that other replicas have only in the remote tier.
// A leader serves a remote segment only if that has its own leader epochs. The given list stays as it is.
func WithRemoteParts(p *model.Partition, candidate *model.Copy, losses []model.Loss) []model.Loss {
	remote := p.RemotePartOf(candidate)
	own := slices.Concat(remote.Epochs, candidate.Log.Lineage)
	losses = slices.Clip(losses)
	for _, h := range p.ReadableLive() {
		if h.Index == candidate.Index {
			continue
		}
		for _, r := range p.RemotePartOf(h).Epochs {
			explained := []replica.Span{{From: math.MinInt64, To: max(remote.From, remote.Unknown.To)}}
			for _, x := range own {
				if x.Epoch == r.Epoch {
					explained = append(explained, replica.Span{From: x.From, To: x.To})
				}
			}
			for l := range lists.Pointers(losses) {
				if l.Overlaps(r.From, r.To) && l.To != nil && slices.Contains(l.Epochs, r.Epoch) {
					explained = append(explained, replica.Span{From: *l.From, To: *l.To})
				}
			}
			for _, s := range spans.Without([]replica.Span{{From: r.From, To: r.To}}, explained) {
				losses = append(losses, remoteLoss(p, candidate, h, s, r.Epoch))
			}
		}
	}
	return losses
}

func remoteLoss(p *model.Partition, candidate, holder *model.Copy, s replica.Span, e int32) model.Loss {
	l := trace(s.From, s.To, model.CauseUnknown, commitment.Evidence{Kind: commitment.TieredKind, Says: commitment.Yes, Source: holder.Dir,
		Claim: fmt.Sprintf("broker %s has moved them to the remote tier, which takes only committed records", holder.Broker.Name)})
	l.Cause, l.Election = traceCause(p, candidate, s.From, e)
	l.Epochs = []int32{e}
	l.ToExact = true
	l.DataRecords = l.Records
	l.HeldBy = []model.BrokerRef{model.RemoteTier}
	l.Copies = []model.CopyRef{{Broker: model.RemoteTier, State: model.RemoteState, File: holder.Dir}}
	return l
}
