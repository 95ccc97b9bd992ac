package loss

import (
	"fmt"
	"math"
	"slices"

	"kafsck/format/internaltopic"
	"kafsck/format/kraft"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/incident/past"
	"kafsck/incident/topics"
	"kafsck/internal/lists"
	"kafsck/replica"
)

// farBeyond limits how far a plausible commit lies past all other known offsets, since brokers accept any
// offset. For a longer log the limit is its length.
const farBeyond = 1 << 30

// placed is a group commit with a known leader epoch.
type placed struct {
	topics.Commit
	Epoch  int32
	byTime bool
}

// PlacedCommits returns the group commits whose leader epoch is known, from the commit or from its time.
// The others are kept in unplaced. Deletions, uncommitted transactional offsets and positions in a deleted topic are skipped.
func (j *Finder) PlacedCommits() []placed {
	if j.placedOnce {
		return j.placed
	}
	j.placedOnce = true
	if j.isInternalTopic() || j.commitsIrrelevant() {
		return nil
	}
	p := j.p
	reach := highestOffsetSeen(p)
	groups := j.Groups(j.ctx)
	if slices.ContainsFunc(p.Changes, func(c kraft.Change) bool { return c.Unclean }) && topics.LacksEvidence(groups, p) {
		j.notChecked("__consumer_offsets has too many commits without a leader epoch to keep in memory")
	}
	commits := groups.Commits(p.Topic, p.Number)
	j.placed = make([]placed, 0, len(commits))
	isCarriedOver := j.carriedOver(commits)
	for _, c := range commits {
		isPosition := !c.Deleted && !c.Pending && c.Offset >= 0
		if !isPosition || !c.BelongsTo(p) || isCarriedOver(&c) {
			continue
		}
		if c.Offset-reach > max(reach, farBeyond) {
			j.ignored.addCommit(&c, fmt.Sprintf("ignored, because nothing else shows that the log went past offset %d, and a client can commit any offset", reach))
			continue
		}
		switch {
		case c.LeaderEpoch >= 0:
			if !topics.RecreatedSince(p, &c) {
				j.placed = append(j.placed, placed{c, c.LeaderEpoch, false})
			}
		default:
			if e, ok := epochInForce(p, c.CommitMs); ok {
				j.placed = append(j.placed, placed{c, e, true})
			} else if !topics.RecreatedSince(p, &c) {
				j.unplaced = append(j.unplaced, c)
			}
		}
	}
	return j.placed
}

// epochInForce returns the last epoch with a leader at a given time. ok is false outside the metadata's
// time range, and near an election that may have forked the log.
func epochInForce(p *model.Partition, ms int64) (int32, bool) {
	m := p.Cluster.State
	isInMetadata := m != nil && 0 <= ms && ms <= m.EndTimeMs
	if !isInMetadata || p.Metadata.Part == nil {
		return -1, false
	}
	e, ok := int32(-1), false
	changes := p.Changes
	for i := range changes {
		c := &changes[i]
		if c.TimeMs > ms+model.ClockMargin.Milliseconds() {
			break
		}
		// A state from a snapshot may follow an unclean election that the metadata no longer hold.
		mayFork := c.Unclean || c.Uncertain || (i == 0 && c.FromSnapshot)
		if mayFork && c.TimeMs > ms-model.CommitLag.Milliseconds() {
			return -1, false
		}
		if c.TimeMs > ms {
			continue
		}
		ok = !c.Uncertain
		if c.Leader >= 0 {
			e = c.LeaderEpoch
		}
	}
	return e, ok && e >= 0
}

// readBeyondEveryEnd finds offsets past every log end that a group had read, using commits without an
// epoch. consumedTraces handles those with one.
func (j *Finder) readBeyondEveryEnd(leader *model.Copy) []model.Loss {
	p := j.p
	leaderIsInDoubt := p.Ruling.Guess && !guessSuffices(p)
	if mayHideCommits(p, leader) || leaderIsInDoubt || j.Skips(internaltopic.ConsumerOffsets, p) {
		return nil
	}
	j.PlacedCommits()
	reached := highestLogEnd(p)
	var best *topics.Commit
	for c := range lists.Pointers(j.unplaced) {
		isBeyondEnds := c.Offset > reached && isNewerThanCommit(p, leader, c)
		if isBeyondEnds && (best == nil || c.Offset > best.Offset) {
			best = c
		}
	}
	if best == nil {
		return nil
	}
	return readTraces(p, &placed{*best, -1, true}, replica.Span{From: reached, To: best.Offset})
}

// readTraces returns the traces of a range that a group had read. The offset comes from a client, so
// without a known epoch it is trusted only as far as other evidence reaches.
func readTraces(p *model.Partition, c *placed, s replica.Span) (out []model.Loss) {
	mark := c.mark()
	proof := commitment.Evidence{Kind: commitment.GroupCommitKind, Says: commitment.Yes, Claim: mark.Claim(), Source: mark.Source}
	reach := max(s.From, highestOffsetSeen(p))
	if c.Epoch >= 0 || s.To <= reach {
		return []model.Loss{trace(s.From, s.To, model.CauseUnknown, proof)}
	}
	if s.From < reach {
		out = append(out, trace(s.From, reach, model.CauseUnknown, proof))
	}
	proof.Says, proof.Claim = commitment.Unknown, mark.Told()+fmt.Sprintf("; this is no proof, because nothing else shows that the log went past offset %d, and a client can commit any offset", reach)
	return append(out, trace(reach, s.To, model.CauseUnknown, proof))
}

func (p *placed) mark() commitment.GroupCommit {
	return commitment.GroupCommit{Group: p.Group, Offset: p.Offset, Epoch: p.Epoch, ByTime: p.byTime, CommitMs: p.CommitMs,
		Source: fmt.Sprintf("%s, __consumer_offsets-%d offset %d", p.File, p.OffsetsPartition, p.RecordOffset)}
}

// groupWitness prepares the commits as a witness on the copies' records.
func (j *Finder) groupWitness(holders []*model.Copy) commitment.Witness {
	w := &commitment.GroupCommits{Highest: map[int32]commitment.GroupCommit{}, Epochs: map[int][]int32{}}
	for _, c := range j.PlacedCommits() {
		if best, ok := w.Highest[c.Epoch]; !ok || c.Offset > best.Offset {
			w.Highest[c.Epoch] = c.mark()
		}
	}
	if len(w.Highest) == 0 {
		return nil
	}
	for _, h := range holders {
		for _, r := range h.Log.Lineage {
			if _, hasCommit := w.Highest[r.Epoch]; hasCommit {
				lists.AppendAt(w.Epochs, h.Index, r.Epoch)
			}
		}
		w.Epochs[h.Index] = lists.Distinct(w.Epochs[h.Index])
	}
	return w
}

// consumedTraces finds offsets that a group had read on an abandoned fork.
func (j *Finder) consumedTraces(leader *model.Copy) (out []model.Loss) {
	if mayHideCommits(j.p, leader) || leader.Log.LatestEpoch() < 0 || j.Skips(internaltopic.ConsumerOffsets, j.p) {
		return nil
	}
	highest := map[int32]placed{}       // by epoch, for commits that name their epoch
	highestByTime := map[int32]placed{} // by epoch, for commits whose epoch is inferred from their time
	for _, c := range j.PlacedCommits() {
		m := highest
		if c.byTime {
			m = highestByTime
		}
		if best, ok := m[c.Epoch]; !ok || c.Offset > best.Offset {
			m[c.Epoch] = c
		}
	}
	newest := newestKnownEpoch(j.p)
	for e, c := range highest {
		if e > newest {
			out = append(out, j.readInUnknownEpoch(leader, &c)...)
			continue
		}
		out = append(out, j.readAfterFork(leader, &c)...)
	}
	for _, c := range highestByTime {
		out = append(out, j.readAfterFork(leader, &c)...)
	}
	Sort(out)
	return out
}

// readAfterFork finds what a group had read after the place where the leader's log left the commit's
// epoch.
func (j *Finder) readAfterFork(leader *model.Copy, c *placed) []model.Loss {
	left, ok := forkOffset(j.p, leader, c)
	if !ok {
		return nil
	}
	s := replica.Span{From: max(left, j.p.StartOf(leader)), To: c.Offset}
	if s.From >= s.To {
		return nil
	}
	out := readTraces(j.p, c, s)
	cause, election := traceCause(j.p, leader, s.From, c.Epoch)
	for l := range lists.Pointers(out) {
		l.Epochs, l.Cause, l.Election = []int32{c.Epoch}, cause, election
	}
	return out
}

// readInUnknownEpoch handles a commit whose leader epoch is newer than all logs, checkpoints and metadata. The last
// record that the group read is of that epoch, so the leader lacks it. The commit is ignored if the leader's log may
// have been copied before it, because the leader may have the record by now.
func (j *Finder) readInUnknownEpoch(leader *model.Copy, c *placed) []model.Loss {
	if copied := copyTime(leader); copied >= 0 && c.CommitMs >= 0 && !copiedAfter(leader, c.CommitMs) {
		j.ignored.addCommit(&c.Commit, fmt.Sprintf("its leader epoch %d is newer than all logs and metadata among the inputs, so the commit was made after they were copied", c.Epoch))
		return nil
	}
	s := replica.Span{From: max(min(leader.Log.LogEndOffset, c.Offset-1), leader.Log.LogStartOffset), To: c.Offset}
	if s.From >= s.To {
		return nil
	}
	mark := c.mark()
	proof := commitment.Evidence{Kind: commitment.GroupCommitKind, Says: commitment.Unknown, Source: mark.Source,
		Claim: mark.Told() + "; no log or metadata among the inputs has that epoch, so the inputs either are older than the commit or have lost that epoch"}
	l := trace(s.From, s.To, model.CauseUnknown, proof)
	l.Epochs = []int32{c.Epoch}
	return []model.Loss{l}
}

// newestKnownEpoch is the highest leader epoch that a copy, the metadata or a server log knows of the
// partition.
func newestKnownEpoch(p *model.Partition) int32 {
	newest := int32(-1)
	for c := range p.ReadableCopies {
		newest = max(newest, c.Log.Epochs().Latest())
		for _, e := range c.Log.Credible() {
			newest = max(newest, e.Epoch)
		}
	}
	if last := p.Metadata.Last(); last != nil {
		newest = max(newest, last.LeaderEpoch)
	}
	for _, l := range p.ServerLines {
		newest = max(newest, l.Epoch)
	}
	return newest
}

// forkOffset returns the offset at which the leader's log leaves a commit's epoch. If the log still ends in that epoch,
// the answer is its end. That is reliable only if the log was copied after the commit, and if it is certainly the
// leader's or the longest of several. Otherwise ok is false.
func forkOffset(p *model.Partition, leader *model.Copy, c *placed) (int64, bool) {
	if start, ok := epochEnd(leader, c.Epoch); ok {
		return start, true
	}
	switch {
	case !isNewerThanCommit(p, leader, &c.Commit):
		return 0, false
	case p.Ruling.Guess:
		return highestLogEnd(p), guessSuffices(p)
	}
	return leader.Log.LogEndOffset, !p.Stale
}

// guessSuffices reports whether a commit past a guessed leader's end shows a loss. It needs several replicas and no
// metadata, because a single disk is more likely to be a follower that lags.
func guessSuffices(p *model.Partition) bool {
	return p.Metadata.Part == nil && len(p.ReadableLive()) > 1
}

// highestLogEnd is the highest log end of all copies.
func highestLogEnd(p *model.Partition) int64 {
	var end int64
	for c := range p.ReadableCopies {
		end = max(end, c.Log.LogEndOffset)
	}
	if outline := p.Ruling.Outline; outline != nil {
		end = max(end, outline.Log.LogEndOffset)
	}
	return end
}

// highestOffsetSeen is the highest offset in any copy, checkpoint file or server log.
func highestOffsetSeen(p *model.Partition) int64 {
	end := highestLogEnd(p)
	for c := range p.ReadableCopies {
		end = max(end, past.Of(p, c).Reached())
	}
	for _, l := range p.ServerLines {
		end = max(end, l.Offset, l.From, l.End, l.HighWatermark)
	}
	return end
}

// copyTime returns when the disk of a copy was copied, in milliseconds, or -1 if that is unknown.
func copyTime(c *model.Copy) int64 {
	if d := c.Disk; d.Metadata != nil {
		return d.Metadata.EndTimeMs
	} else if !d.Newest.IsZero() {
		return d.Newest.UnixMilli()
	} else if d.Window.Times.WhyNone != "" {
		return math.MaxInt64 // the file times are unusable, so assume that the copy is newer than any commit
	}
	return -1
}

// copiedAfter reports whether the disk of a copy was surely copied after a time.
func copiedAfter(c *model.Copy, ms int64) bool {
	copied := copyTime(c)
	return ms >= 0 && copied >= 0 && ms <= copied-model.ClockMargin.Milliseconds()
}

// isNewerThanCommit reports whether a log was surely copied after a commit. That needs no clock if the commit is from the
// same disk of a stopped node, whose metadata may end before it.
func isNewerThanCommit(p *model.Partition, c *model.Copy, commit *topics.Commit) bool {
	isSameStoppedDisk := commit.Broker == c.Broker && c.Activity().LooksStopped
	return copiedAfter(c, commit.CommitMs) || (isSameStoppedDisk && isOnlyReplica(p, c.Broker.ID))
}

// mayHideCommits reports whether the cleaner may have moved the start of an epoch, so that a commit seems to lie past a
// fork. An only replica has none.
func mayHideCommits(p *model.Partition, leader *model.Copy) bool {
	return p.Compacted() && !isOnlyReplica(p, leader.Broker.ID)
}

// epochEnd returns where the leader's log continues in an epoch above e; ok is false if it does not.
func epochEnd(leader *model.Copy, e int32) (int64, bool) {
	start, ok := model.StartAtOrAfter(leader, e+1)
	return min(start, leader.Log.LogEndOffset), ok
}

// commitsIrrelevant reports whether the commits need not be read. A run that asks only for divergences needs them only
// for a hot copy with an uncertain end, where a commit can make a range undetermined.
func (j *Finder) commitsIrrelevant() bool {
	return j.inc.Options.DivergencesOnly && !slices.ContainsFunc(j.p.Copies, func(c *model.Copy) bool { return c.Hot() && c.End == model.EndUncertain })
}
