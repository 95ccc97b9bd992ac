package inspect

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/epoch"
	"kafsck/incident/check"
	"kafsck/incident/compare"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/quorum"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/replica"
)

// CheckCopies checks each copy of a partition by itself, and then the set of its directories.
func CheckCopies(ctx context.Context, inc *model.Inputs, p *model.Partition) {
	checkDirectories(ctx, inc, p)
	differences := epochDifferences(inc, p)
	for c := range p.ReadableCopies {
		if c.State == replica.Prestart {
			continue // the start has dealt with its damage, which is no fault of today's replica
		}
		s := check.Subject{Partition: p.Name, TopicID: p.TopicID, Broker: c.Broker.Name, Compacted: p.Compacted(),
			PolicyKnown: p.Ruling.PolicySource == "metadata", RetentionMs: retentionMs(p, c), AlsoDeletes: p.Compacted() && alsoDeletes(p, c)}
		s.SegmentBytes = p.SegmentBytes()
		s.HasHole = p.HoleOf(c) != nil
		s.OthersBeginEarlier = slices.ContainsFunc(p.ReadableLive(), func(o *model.Copy) bool { return isComplete(o) && o.Log.LogStartOffset < c.Log.LogStartOffset })
		s.Extent = c.Extent()
		if s.Extent.HasRemotePart() {
			s.RemoteOffsets = s.Extent.Local - s.Extent.Remote.Offset
		}
		if err := check.ExplainChecksums(ctx, c.Log); err != nil {
			if ctx.Err() == nil {
				c.Err = err
				p.ReadFailed(c.Dir, err)
			}
			continue
		}
		load := loaderOf(ctx, p, c)
		own := withoutCopyArtifacts(p, c, slices.Concat(
			check.LogWith(c.Log, s, load),
			check.Directory(c.Log, s, kraftBroker(c.Log.Partition.LogDir)),
			interruptedSwap(ctx, inc, p, c, s),
			emptiedSegments(p, c, s),
			check.Offsets(c.Log, s),
			lostLogStart(inc, c, s),
			check.Epochs(c.Log, s, differences[c]),
		))
		if c.IsMissing() { // it has no file that could be repaired
			own = check.Offsets(c.Log, s)
		}
		if p.IsEmptyLeftover() {
			own = excuseLeftover(own)
		}
		reportRemovedFromCompacted(p, c, own)
		markExceptions(c, s, load, own)
		if !inc.Options.FilesOnly {
			own = afterStart(inc, p, c, s, load, gradeByLoad(p, c, load, own))
		}
		for i := range own {
			addHolders(p, c, &own[i])
		}
		reportLostBeforeUpload(p, c, own) // after addHolders, because it needs a repair even if no replica has the records
		askForRemoteEpochs(p, c, own)
		if c.IsEarlier {
			own = asRemarks(own)
		}
		p.Findings = append(p.Findings, own...)
	}
	reportDoubtedGaps(p)
	markSalvageGaps(inc, p)
	blameOlderZooKeeper(p)
}

// isComplete reports whether a copy's segments reach back to its first leader epoch.
func isComplete(c *model.Copy) bool {
	first := c.Extent().Listed
	return first.IsPossible() && first.Offset >= c.Log.LogStartOffset
}

// epochDifferences compares leader-epoch-checkpoint with the batches of each copy. If the batches were not read, it
// reports only the faults that the file itself shows.
func epochDifferences(inc *model.Inputs, p *model.Partition) map[*model.Copy][]epoch.Difference {
	out := map[*model.Copy][]epoch.Difference{}
	if !inc.Options.FilesOnly {
		e := p.Epochs()
		for c := range lists.Pointers(e.Copies) {
			out[c.Copy] = c.Differences
		}
		p.Errors = append(p.Errors, e.Errors...)
		return out
	}
	for c := range p.ReadableCopies {
		if c.Log.Partition.EpochsFile == nil || c.Log.Partition.Epochs == nil || c.Log.Partition.Epochs.Malformed != nil {
			continue
		}
		for _, d := range epoch.Compare(epoch.Comparison{File: c.Log.Checkpoint, Loaded: c.Log.Loaded, LogStart: c.Log.LogStartOffset, LogEnd: c.Extent().ResumesAt(), FirstBatch: -1, FirstBatchLast: -1, Live: true}) {
			if d.Kind == epoch.NotMonotonic || d.Kind == epoch.BeyondEnd || d.Kind == epoch.AtEnd {
				lists.AppendAt(out, c, d)
			}
		}
		model.ExcuseEpochSkew(c, out[c])
	}
	return out
}

// kraftBroker reports whether the owner of a log directory belongs to a cluster
// without ZooKeeper: it has a metadata log, or meta.properties of version 1.
func kraftBroker(d *logdir.LogDir) bool {
	if d.Broker == nil {
		return d.Meta != nil && d.Meta.Version >= 1
	}
	return slices.ContainsFunc(d.Broker.Dirs, func(o *logdir.LogDir) bool {
		return o.Metadata != nil || o.HasMeta() && o.Meta.Version >= 1
	})
}

// asRemarks keeps what is wrong with the records of an earlier copy, as notes: no broker loads it, so it needs no repair.
func asRemarks(list []finding.Finding) []finding.Finding {
	list = lists.Filter(list, isDamage)
	for f := range lists.Pointers(list) {
		f.Severity = finding.Note
		f.Summary = "in an earlier copy, " + f.Summary
		f.Unrepairable = true
	}
	return list
}

// checkDirectories adds findings about the partition as a whole.
func checkDirectories(ctx context.Context, inc *model.Inputs, p *model.Partition) {
	stuckMoves := reportFailedPartitions(inc, p)
	live := map[model.BrokerRef]*model.Copy{}
	for _, c := range p.Copies {
		if c.State == replica.Live && !c.Extra {
			live[c.Broker] = c
		}
	}
	for _, c := range p.Copies {
		switch dir := p.DirOf(c); {
		case model.OtherCopyOfBroker(p, c), dir != nil && dir.Renamed:
			// Discovery has noted the copy; a renamed directory is a foreign-directory.
		case c.Extra:
			addFinding(p, finding.DuplicatePartitionDirs, finding.Damage, c.Broker.Name, c.Dir,
				fmt.Sprintf("broker %s has two directories for %s and will not start with both", c.Broker.Name, p.Name), "")
			addEvidence(p, describeCopy(live[c.Broker]), describeCopy(c))
			adviseOnDuplicates(p, live[c.Broker], c, inc.Options.FilesOnly)
		case c.State == replica.Future && slices.Contains(stuckMoves, c.Broker.Name):
		case c.State == replica.Future && live[c.Broker] != nil:
			addFinding(p, finding.DuplicatePartitionDirs, finding.Note, c.Broker.Name, c.Dir,
				fmt.Sprintf("broker %s is moving %s to another disk", c.Broker.Name, p.Name), "The broker swaps the directories once the copy has caught up. If the copy does not grow, add --server-log, which shows whether Kafka has given it up.")
			addEvidence(p, describeCopy(live[c.Broker]), describeCopy(c))
		case (inc.Options.Files || inc.Options.Compare) && isUnserved(ctx, inc, p, c):
			p.Unserved = append(p.Unserved, model.UnservedDir{Topic: p.Topic, Partition: p.Number, TopicID: p.TopicID, Broker: c.Broker.Name, Dir: c.Dir, Records: recordsOf(inc, p, c)})
		case c.State == replica.Stray || c.State == replica.Delete:
			checkLeftover(inc, p, c, live[c.Broker])
		}
	}
	explained := checkDeletedStrays(inc, p) || checkAgainstZooKeeper(p)
	switch {
	case explained:
	case p.Metadata.Owner != "":
		addFinding(p, finding.TopicIDMismatch, finding.Damage, "", "",
			fmt.Sprintf("the cluster metadata assigns topic id %s to %s, so partition.metadata was copied or edited", p.TopicID, p.Metadata.Owner), copiedIDNext)
		lists.LastOrNil(p.Findings).Kafka = copiedIDKafka
		for _, c := range p.Copies {
			addEvidence(p, model.Evidencef("broker %s: %s", c.Broker.Name, c.Dir))
		}
	case p.Metadata.Foreign && slices.ContainsFunc(p.Copies, func(c *model.Copy) bool { return c.State == replica.Live || c.State == replica.Future }):
		addFinding(p, finding.TopicIDMismatch, finding.Warning, "", "",
			fmt.Sprintf("in the cluster metadata, %s does not have topic id %s. These directories belong to another topic of the same name%s", p.Topic, p.TopicID,
				words.If(p.Cluster.UsesZooKeeper(), "", ", and the broker will rename them to -stray")), "")
		if p.Cluster.UsesZooKeeper() {
			code, _ := check.Lookup(finding.ZooKeeperTopicID)
			lists.LastOrNil(p.Findings).Kafka = code.Kafka
		}
		for _, c := range p.Copies {
			addEvidence(p, model.Evidencef("broker %s: %s", c.Broker.Name, c.Dir))
		}
	}
	// Elections go on while running brokers are copied.
	severity := finding.Warning
	if leader := p.Ruling.LeaderCopy; leader != nil && leader.End == model.EndGrowing {
		severity = finding.Note
	}
	isOfOtherCluster := checkOrigin(inc, p)
	switch {
	case explained || isOfOtherCluster || !p.Stale:
	case p.Metadata.Topic == nil && p.TopicID != "" && quorum.KnowsAllTopics(inc, p.Cluster):
		addFinding(p, finding.MetadataStale, finding.Warning, "", "", "no controller in the quorum knows this topic, so the next start renames its directories to -stray",
			"If the topic was not deleted, the quorum has lost metadata. Start no node. If no newer copy of the metadata is left, use kafsck repair plan --rebuild-metadata.")
	default:
		addFinding(p, finding.MetadataStale, severity, "", "",
			fmt.Sprintf("%s (newest epoch in the logs: %d); the leader is a guess", compare.WhyStale(p), p.LatestEpoch()), "")
	}
	if !p.Ruling.Judged && p.Ruling.Reason != "" && p.Ruling.Leader != nil {
		if brokersWithData(inc) <= 1 || p.Known.Unsettled {
			severity = finding.Note // checking the disk of a single broker is normal, and what is known is not reported again
		}
		addFinding(p, finding.LeaderNotAmongInputs, severity, p.Ruling.Leader.Name, "", p.Ruling.Reason,
			"copy broker "+p.Ruling.Leader.Name+"'s log directory and add it")
	}
}

// checkLeftover judges a -stray or -delete directory.
func checkLeftover(inc *model.Inputs, p *model.Partition, c, live *model.Copy) {
	if !c.Readable() {
		return
	}
	end := c.Log.LogEndOffset
	if c.State == replica.Stray && live.Readable() && end > live.Log.LogEndOffset && p.TopicID != "" && !inc.Options.FilesOnly {
		addFinding(p, finding.LeftoverDirectory, finding.Loss, c.Broker.Name, c.Dir,
			fmt.Sprintf("the -stray directory has the same topic id and ends at offset %d, but the current directory ends at %d; no broker serves the offsets in between", end, live.Log.LogEndOffset),
			"Copy this directory before anyone deletes it, and save "+words.Offsets(live.Log.LogEndOffset, end)+" (kafsck dump --records), which the current directory lacks. kafsck never removes it.")
		addEvidence(p, describeCopy(live), describeCopy(c))
		return
	}
	// Records that a later leader has replaced are judged as losses, because most were never committed.
	replaced := slices.ContainsFunc(p.ReadableLive(), func(o *model.Copy) bool { return c.Log.DivergesFrom(o.Log) })
	if c.State == replica.Delete && live.Readable() && p.TopicID != "" && !inc.Options.FilesOnly && reachesFurthest(p, end) && !replaced {
		addFinding(p, finding.LeftoverDirectory, finding.Loss, c.Broker.Name, c.Dir,
			fmt.Sprintf("the next start deletes this -delete directory, but the directory belongs to the current topic (same topic id) and ends at offset %d, beyond every current replica among the inputs", end), "Copy the directory before the broker starts. kafsck dump --records shows its records.")
		addEvidence(p, describeCopy(live), describeCopy(c))
		return
	}
	if c.State == replica.Stray && live == nil && isAssigned(p, c) && c.Log.Bytes > 0 && !inc.Options.FilesOnly && !p.AbsentReplicas().LacksDisk() && reachesFurthest(p, end) {
		advice := "Do not delete this directory. Save its records with kafsck export --stray."
		if len(p.Live()) == 0 { // otherwise clients may have written other records at these offsets
			advice += " To serve them again, rename each -stray directory of this partition to " + p.Name + " before you start any of its brokers."
		}
		addFinding(p, finding.LeftoverDirectory, finding.Loss, c.Broker.Name, c.Dir,
			fmt.Sprintf("no current replica reaches offset %d, where this -stray directory ends; broker %s starts with an empty log instead", end, c.Broker.Name), advice)
		addEvidence(p, describeCopy(c))
		return
	}
	if live == nil && isAssigned(p, c) && !isLeftByEarlierAssignment(p, c) {
		addFinding(p, finding.LeftoverDirectory, finding.Warning, c.Broker.Name, c.Dir,
			fmt.Sprintf("the cluster metadata assigns this partition to broker %s, but the broker has only a %s directory for it", c.Broker.Name, c.State),
			"On start, the broker creates an empty directory and fetches everything again. "+
				"If no other replica is as long (see kafsck ls and kafsck diff), save the records in this directory first (kafsck dump --records).")
		addEvidence(p, describeCopy(c))
		return
	}
	what := "keeps it forever"
	if c.State == replica.Delete {
		what = "deletes it soon after its start"
	}
	if m := p.Cluster.Metadata; c.State == replica.Stray && m != nil && m.SnapshotEnd > 0 && p.Metadata.Topic == nil && c.Log.Bytes > 0 {
		what += ". The metadata does not go back far enough to show whether its topic was deleted; if it was not, see kafsck explain " + string(finding.TopicsSetAside)
	}
	addFinding(p, finding.LeftoverDirectory, finding.Note, c.Broker.Name, c.Dir, fmt.Sprintf("a %s directory is left over; the broker %s", c.State, what), "")
	addEvidence(p, describeCopy(c))
}

// reachesFurthest reports whether every live copy ends below an offset.
func reachesFurthest(p *model.Partition, end int64) bool {
	for _, c := range p.Live() {
		if !c.Readable() || c.Log.LogEndOffset >= end {
			return false
		}
	}
	return true
}

// isAssigned reports whether the newest metadata give a broker a replica of the partition, under the
// topic id that the directory has.
func isAssigned(p *model.Partition, c *model.Copy) bool {
	last := p.Metadata.Last()
	return last != nil && p.Metadata.Topic != nil && !p.Metadata.Removed && c.Broker.Known && p.TopicID != "" && slices.Contains(last.Replicas, c.Broker.ID)
}

// isLeftByEarlierAssignment reports whether a reassignment gives a partition back to a broker that has only its old -delete
// directory, and whether a current replica continues that log. Retention may have moved its start since.
func isLeftByEarlierAssignment(p *model.Partition, c *model.Copy) bool {
	continuesIt := func(o *model.Copy) bool {
		return o.Log.LogEndOffset >= c.Log.LogEndOffset && !c.Log.DivergesFrom(o.Log)
	}
	return c.State == replica.Delete && c.Broker.In(p.Metadata.Last().Adding) && slices.ContainsFunc(p.ReadableLive(), continuesIt)
}

// describeCopy says what a directory holds.
func describeCopy(c *model.Copy) finding.Evidence {
	if c == nil {
		return model.Evidencef("no current directory")
	}
	if !c.Readable() {
		return finding.About(c.Dir, " could not be read")
	}
	l := c.Log
	return finding.About(c.Dir, ": log start offset %d, log end offset %d, latest epoch %d, %s bytes", l.LogStartOffset, l.LogEndOffset, l.LatestEpoch(), words.Comma(l.Bytes))
}

// addEvidence adds evidence to the finding that was added last.
func addEvidence(p *model.Partition, list ...finding.Evidence) {
	f := lists.LastOrNil(p.Findings)
	f.Evidence = append(f.Evidence, list...)
}

// brokersWithData counts the brokers with a partition among those selected.
func brokersWithData(inc *model.Inputs) (n int) {
	selected := func(p *logdir.Partition) bool {
		return inc.Selects(p.Topic, p.Partition)
	}
	for _, b := range inc.Case.Brokers {
		if slices.ContainsFunc(b.Dirs, func(d *logdir.LogDir) bool { return slices.ContainsFunc(d.Partitions, selected) }) {
			n++
		}
	}
	return n
}

// addFinding records a judged fact about the partition as a whole. What to do is
// what the code's entry says, unless next is more exact.
func addFinding(p *model.Partition, code finding.Code, sev finding.Severity, broker, file, summary, next string) {
	p.Findings = append(p.Findings, finding.Finding{
		Code: code, Severity: sev, Count: 1, Summary: summary, Next: cmp.Or(next, check.Next(code)),
		At: subjectOf(p, broker).At(file),
	})
}

// subjectOf names the partition's replica on a broker.
func subjectOf(p *model.Partition, broker string) check.Subject {
	return check.Subject{Partition: p.Name, TopicID: p.TopicID, Broker: broker}
}

// retentionMs returns the retention.ms of a copy: -1 for no limit, 0 if no input sets it.
func retentionMs(p *model.Partition, c *model.Copy) int64 {
	switch s := p.Config().OnBroker(c.Broker.ID).Get(clusterstate.RetentionMs); {
	case s.Int() < 0:
		return -1
	case s.Origin == clusterstate.KafkaDefault:
		return 0
	default:
		return max(s.Int(), 1)
	}
}

func alsoDeletes(p *model.Partition, c *model.Copy) bool {
	policy := p.Config().OnBroker(c.Broker.ID).Get(clusterstate.CleanupPolicy)
	return policy.Has("compact") && policy.Has("delete")
}
