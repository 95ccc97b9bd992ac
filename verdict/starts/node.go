package starts

import (
	"slices"

	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/needs"
	"kafsck/internal/decision"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/verdict"
)

// ofNodes returns the obstacles in the files that belong to no single log.
func (f Facts) ofNodes() (l Obstacles) {
	x := &f.Case.Restart
	for _, found := range slices.Concat(x.Blocking, x.NodeFaults) {
		if o := f.ofFinding(found); o.Kind != "" {
			l = append(l, o)
		}
	}
	for _, d := range f.Metadata.EmptyDisks {
		kind := decision.EmptyDisk
		if d.IsNew {
			kind = decision.NewDisk
		}
		l = append(l, Obstacle{Kind: kind, Broker: verdict.BrokerRefs(d.Broker)[0]})
	}
	l.addIf(f.Case.Disks.StopsBroker(), decision.FullDisk)
	return l
}

// ofFinding returns the obstacle that a finding about a node is. Its Kind is "" if it is none.
func (f Facts) ofFinding(found finding.Finding) Obstacle {
	isPlanned := check.Planned(&found)
	left := f.unrepaired(found, isPlanned)
	switch {
	case left == nil && f.Plan != nil && f.Plan.IsApplied:
		return Obstacle{}
	case left == nil:
		return Obstacle{Kind: decision.Repair}
	case f.isFetchedFromQuorum(&found):
		return Obstacle{Kind: decision.MetadataRefetch, Finding: left}
	case isPlanned && found.Severity >= finding.Damage:
		return Obstacle{Kind: decision.Finding, Broker: brokerOf(&found), Finding: left}
	case found.Severity >= finding.Damage || slices.ContainsFunc(f.Case.Restart.Blocking, isSameAs(&found)):
		return Obstacle{Kind: decision.Finding, Finding: left}
	case f.IsOneDisk && needs.Of(&found) != needs.Repair: // with all disks, the start itself is predicted
		return Obstacle{Kind: decision.Finding, Finding: left}
	}
	return Obstacle{}
}

func isSameAs(f *finding.Finding) func(finding.Finding) bool {
	return func(other finding.Finding) bool { return other.Code == f.Code && other.At == f.At }
}

// isFetchedFromQuorum reports whether the other voters can cure a finding about this node's metadata. A dynamic voter that has
// lost its log has to be removed from the quorum first.
func (f Facts) isFetchedFromQuorum(found *finding.Finding) bool {
	voting := &f.Metadata.OneDisk.Voting
	isOfMetadata := found.At.Partition == "" && needs.Of(found) == needs.Refetch
	if !f.IsOneDisk || !isOfMetadata || voting.IsNeeded() || voting.LogDir == "" {
		return false
	}
	losesLog := found.Severity == finding.Loss || slices.Contains(f.movedFor(found), logdir.MetadataDir)
	return !losesLog || !voting.IsDynamicVoter()
}

// movedFor returns what has to leave the log directory, so that the node starts in spite of a finding about its metadata.
func (f Facts) movedFor(found *finding.Finding) (names []string) {
	switch {
	case found.Code == finding.QuorumState:
		return []string{logdir.MetadataDir + "/quorum-state"}
	case found.Code == finding.VoterLostState || found.Severity < finding.Damage:
		return nil
	case found.Code == finding.MetadataSnapshotUnusable && len(f.Metadata.OneDisk.Voting.SpareSnapshots) > 0:
		for _, name := range f.Metadata.OneDisk.Voting.SpareSnapshots {
			names = append(names, logdir.MetadataDir+"/"+name)
		}
		return names
	}
	return []string{logdir.MetadataDir}
}

// MovedMetadata returns the files that have to leave the directory of the metadata log, relative to its log directory.
func (j *Judgement) MovedMetadata() (names []string) {
	for _, o := range j.Obstacles.Of(decision.MetadataRefetch) {
		names = lists.AppendNew(names, j.facts.movedFor(o.Finding)...)
	}
	if slices.Contains(names, logdir.MetadataDir) {
		return []string{logdir.MetadataDir}
	}
	return names
}

// losesOnlySnapshots reports whether the node keeps its vote and its log in spite of a finding about its metadata.
func (f Facts) losesOnlySnapshots(found *finding.Finding) bool {
	return check.Has(found.Code, check.MetadataSnapshot) && !slices.Contains(f.movedFor(found), logdir.MetadataDir)
}
