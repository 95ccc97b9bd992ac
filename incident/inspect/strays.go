package inspect

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"kafsck/broker"
	"kafsck/diff"
	"kafsck/format/bundle"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/quorum"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/replica"
)

// checkDeletedStrays reports live directories that an old release deletes at its next start, if no replica
// that stays has their records. Topics that were deleted on purpose are left out.
func checkDeletedStrays(inc *model.Inputs, p *model.Partition) (found bool) {
	if p.Metadata.Removed || p.Cluster.Metadata == nil || !p.Cluster.DeletesStrays() {
		return false
	}
	belongs := quorum.NewMembership(inc, p.Cluster)
	var doomed []*model.Copy
	why, kept := "", int64(0)
	for _, c := range p.ReadableLive() {
		switch m := belongs.Of(c.Broker.ID, c.Log.Partition); {
		case m == broker.TopicGone:
			doomed, why = append(doomed, c), "no topic in the cluster metadata has the topic id "+p.TopicID
		case m == broker.Unassigned && c.Broker.Known && p.Ruling.Judged && len(p.Ruling.Eligible) > 0 && !p.AbsentReplicas().LacksDisk():
			doomed, why = append(doomed, c), "the cluster metadata assigns the partition to other brokers"
		default:
			kept = max(kept, c.Log.LogEndOffset)
		}
	}
	doomed = slices.DeleteFunc(doomed, func(c *model.Copy) bool { return c.Log.LogEndOffset <= max(kept, c.Log.LogStartOffset) })
	if len(doomed) == 0 {
		return false
	}
	records := recordsOf(inc, p, model.Longest(doomed))
	release := model.LikelyRelease(p.Cluster)
	code := finding.StartUnsafe
	if p.Metadata.Foreign {
		code = finding.TopicIDMismatch
	}
	addFinding(p, code, finding.Damage, "", "",
		fmt.Sprintf("the next start of Kafka %s deletes this partition%s, because %s", release, words.When(records > 0, " with its "+words.Records(records)), why),
		"Copy the directories before any start. kafsck export saves their records.")
	f := lists.LastOrNil(p.Findings)
	f.Records, f.Unrepairable, f.Kafka = records, true, "Before 3.6.1, a KRaft broker deletes any directory that the metadata does not assign to it."
	for _, c := range doomed {
		addEvidence(p, describeCopy(c))
	}
	return true
}

// recordsOf counts the records of a copy. It returns 0 if they are not read in this run.
func recordsOf(inc *model.Inputs, p *model.Partition, c *model.Copy) int64 {
	if inc.Options.FilesOnly {
		return 0
	}
	n, exact, err := model.EstimateRecords(c, replica.Span{From: c.Log.LogStartOffset, To: c.Log.LogEndOffset})
	if failedRead(p, c.Dir, err); !exact {
		return 0
	}
	return n
}

// failedRead records err, unless it only says that a bundle lacks the records.
func failedRead(p *model.Partition, dir string, err error) {
	if _, lacksDetail := errors.AsType[*bundle.Missing](err); err != nil && !lacksDetail {
		p.ReadFailed(dir, err)
	}
}

// isUnserved reports whether a -stray directory holds records that nobody deleted and no broker serves.
func isUnserved(ctx context.Context, inc *model.Inputs, p *model.Partition, c *model.Copy) bool {
	dir, m := p.DirOf(c), p.Cluster.Metadata
	if c.State != replica.Stray || !c.Readable() || c.Log.Bytes == 0 || dir == nil || m == nil {
		return false
	}
	// A KRaft broker writes the topic id before the first record, so a directory without one is not that
	// of a deleted topic. For any other, only a complete history shows that it was never deleted.
	if dir.HasTopicID && (m.Topics[dir.TopicID] != nil || m.StartOffset > 0 || m.SnapshotEnd > 0 || len(m.Gaps) > 0) {
		return false
	}
	for _, live := range liveDirsNamed(p) {
		if inc.Options.FilesOnly {
			return false
		}
		held, err := holdsAll(ctx, p, live, c)
		if ctx.Err() == nil {
			failedRead(p, live.Dir, err)
		}
		if held {
			return false
		}
	}
	return true
}

// liveDirsNamed returns the live directories with the name of a partition, whatever their topic id.
func liveDirsNamed(p *model.Partition) (out []*logdir.Partition) {
	for dir := range p.Cluster.AllPartitions() {
		if dir.Partition == p.Number && dir.State == logdir.Live && dir.Topic == p.Topic {
			out = append(out, dir.Listed())
		}
	}
	return out
}

// holdsAll reports whether a live directory has the records of a copy, apart from those below its log start offset.
func holdsAll(ctx context.Context, p *model.Partition, live *logdir.Partition, c *model.Copy) (bool, error) {
	var log *replica.Log
	if known, found := lists.Find(p.Copies, func(o *model.Copy) bool { return o.Dir == live.Dir && o.State == replica.Live }); found {
		log = known.Log
		if !known.Readable() {
			return false, nil
		}
	} else {
		sources, err := replica.View(live)
		at := slices.IndexFunc(sources, func(s replica.Source) bool { return s.State == replica.Live })
		if err != nil || at < 0 {
			return false, err
		}
		if log, err = replica.Read(ctx, sources[at], replica.Options{}); err != nil {
			return false, err
		}
		defer log.Release()
	}
	if log.LogStartOffset >= c.Log.LogEndOffset || log.LogEndOffset < c.Log.LogEndOffset {
		return false, nil
	}
	missing, err := diff.Missing(diff.LogContent{Log: log}, c.Content(), c.Log.LogStartOffset, log.Sparse)
	return err == nil && len(missing) == 0, err
}

// excuseLeftover makes a note of the missing topic id of a directory that has nothing to lose.
func excuseLeftover(list []finding.Finding) []finding.Finding {
	for f := range lists.Pointers(list) {
		if f.Code == finding.PartitionMetadataMissing {
			f.Severity = finding.Note
			f.Next = "No action is needed. The directory has no records, and the cluster has no such topic."
		}
	}
	return list
}
