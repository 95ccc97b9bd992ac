package loss

import (
	"math"
	"slices"

	"kafsck/diff"
	"kafsck/format/kraft"
	"kafsck/incident/commitment"
	"kafsck/incident/compare"
	"kafsck/incident/reader"
	"kafsck/logdir"
	"kafsck/replica"
)

// ofThisTopic narrows missing, the acknowledgements that no copy has a record for, to those that are certainly
// of this topic. An acknowledgement has no topic id, so it may be of an earlier topic with the same name.
// firstHeld is the earliest one whose record a copy has, or nil.
func (j *Finder) ofThisTopic(missing []commitment.Ack, firstHeld *commitment.Ack) ([]commitment.Ack, error) {
	if len(missing) == 0 {
		return nil, nil
	}
	seen := map[string]bool{} // ids of earlier topics whose files could be compared
	p := j.p
	for _, dir := range p.Namesakes() {
		var err error
		if missing, err = j.withoutHeldBy(dir, missing); err != nil {
			return nil, err
		}
		seen[dir.TopicID.String()] = true
	}
	if len(missing) == 0 || j.earlierTopics() <= len(seen) {
		return missing, nil
	}
	live := p.ReadableLive()
	if len(live) == 0 {
		return nil, nil
	}
	// Within one file, every line after a record of this topic belongs to this topic. An earlier line can belong to it
	// only if the log was emptied, which needs an unclean election or a crash.
	ordered := firstHeld != nil && len(j.inc.Options.Acks.Files()) == 1
	doubt := len(p.Crashes) > 0 || slices.ContainsFunc(p.Changes, func(c kraft.Change) bool { return c.Unclean })
	return slices.DeleteFunc(missing, func(a commitment.Ack) bool {
		if ordered && a.Order > firstHeld.Order {
			return false
		}
		if doubt {
			compare.AddUndetermined(p, live[0], a.Offset, a.Offset+1,
				"the topic was deleted and created again, and these acknowledgements may be of either topic; give --acks only those since its creation")
		}
		return true
	}), nil
}

// earlierTopics counts the deleted topics that had the partition's name, as far as the cluster state remembers.
func (j *Finder) earlierTopics() (n int) {
	if state := j.p.Cluster.State; state != nil {
		for _, t := range state.TopicByName(j.p.Topic) {
			if t.RemovedAt >= 0 && t != j.p.Metadata.Topic {
				n++
			}
		}
	}
	return n
}

// withoutHeldBy drops the acknowledgements whose record a directory of another topic has, or has had.
func (j *Finder) withoutHeldBy(dir *logdir.Partition, acks []commitment.Ack) ([]commitment.Ack, error) {
	if len(acks) == 0 {
		return nil, nil
	}
	sources, err := replica.View(dir)
	if err != nil {
		return nil, err
	}
	log, _, err := reader.ReadLog(j.inc, j.ctx, sources[0], nil)
	if err != nil {
		return nil, err
	}
	defer log.Release()
	marks := map[int64][]commitment.Mark{}
	for _, a := range acks {
		marks[a.Offset] = nil
	}
	for r, err := range diff.Records(diff.LogContent{Log: log}, []replica.Span{{From: acks[0].Offset, To: min(acks[len(acks)-1].Offset, math.MaxInt64-1) + 1}}) {
		if err != nil {
			return nil, err
		}
		if _, wanted := marks[r.Offset]; wanted {
			marks[r.Offset] = commitment.MarksOf(r.Value, r.Timestamp)
		}
	}
	// Where retention or compaction has removed that topic's record, it explains one acknowledgement: the first.
	explained := map[int64]bool{}
	return slices.DeleteFunc(acks, func(a commitment.Ack) bool {
		offset := a.Offset
		if marks[offset] != nil {
			return slices.Contains(marks[offset], a.Mark(log.Comparable))
		}
		first := offset < log.LogEndOffset && !explained[offset]
		explained[offset] = true
		return first
	}), nil
}
