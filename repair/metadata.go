package repair

import (
	"fmt"
	"path"
	"slices"
	"time"

	"kafsck/broker/clusterstate"
	"kafsck/format/kraft"
	"kafsck/incident/finding"
	"kafsck/incident/quorum"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
	"kafsck/segment"
)

// restoredCodes are the findings that a restore repairs.
var restoredCodes = []finding.Code{finding.MetadataLogDamaged, finding.MetadataSnapshotMissing, finding.MetadataSnapshotUnusable, finding.MetadataSnapshotConflict, finding.VoterDirectoryMismatch, finding.QuorumState}

// restoreMetadata rebuilds the metadata directories of voters whose quorum has no intact majority, beside other repairs.
func (b *builder) restoreMetadata() {
	for _, r := range b.inc.MetadataRestores() {
		switch t := b.ByDir[r.Target.Path]; {
		case t == nil || t.Partition != nil:
		case r.Refusal != "":
			refuse(slices.Concat(b.findingsOfRoot(t, restoredCodes...), b.findingsOfRoot(t, finding.VoterLostState)), r.Refusal)
		case !b.quorumNeedsMore():
			b.restoreNode(t, &r)
		}
	}
}

// restoreNode adds the action that gives a node the newest copy, and the new voters if the plan has any.
func (b *builder) restoreNode(t *assemble.Target, r *quorum.MetadataRestore) {
	a := plan.Action{Kind: plan.RestoreMetadata, Confirm: true, Edits: b.metadataEdits(t, r)}
	var numbers clusterstate.Numbering
	var subject, missing string
	end := r.Log.EndOffset
	switch {
	case r.FromSnapshot:
		subject = fmt.Sprintf("the segments of %s are removed with their indexes, producer snapshots and epochs, so that the node starts from its snapshot at offset %d", logdir.MetadataDir, end)
		missing = "the snapshot knows every partition on these disks, but changes that only the log has are lost"
	case r.Source != r.Target.Metadata:
		subject = fmt.Sprintf("%s is rebuilt from %s, up to %s (%s)", logdir.MetadataDir, r.Source.Dir, numbers.Position(end-1), time.UnixMilli(r.Log.EndTimeMs).UTC().Format(time.RFC3339))
	case slices.ContainsFunc(r.Log.Snapshots, func(s kraft.Snapshot) bool { return !s.Complete }):
		subject = fmt.Sprintf("the damaged snapshots are removed from %s. Its other files have the complete metadata, up to offset %d", logdir.MetadataDir, end-1)
	default:
		subject = logdir.MetadataDir + " keeps its records"
	}
	if b.changesVoters() {
		subject += ". The new voters are appended"
	}
	if t.Spec.New || !r.DirectoryID.IsZero() && r.Target.Meta.DirectoryID != r.DirectoryID.String() {
		a.AddEdits(assemble.WriteKRaftMeta(*t.Spec.Broker, r.Source.LogDir.Meta.ClusterID, r.DirectoryID))
		subject += words.If(t.Spec.New, ". meta.properties is written", ". meta.properties gets the directory.id that the quorum has for this voter")
	}
	answer(&a, b.findingsOfRoot(t, restoredCodes...)...)
	dismiss(b.findingsOfRoot(t, finding.VoterLostState)) // a lost vote cannot be restored
	b.addTo(t, nil, a, nil, subject, r.Why, missing, words.When(r.Reached > end, "the result lacks at least "+numbers.Positions(end, r.Reached)))
}

// metadataEdits returns the edits that replace the node's files by the segments and complete snapshots of the source.
// A start rebuilds the other files.
func (b *builder) metadataEdits(t *assemble.Target, r *quorum.MetadataRestore) (edits []plan.Edit) {
	keep := map[string]bool{"quorum-state": true, "partition.metadata": true}
	write := func(name string, e plan.Edit) {
		e.File = path.Join(logdir.MetadataDir, name)
		edits = append(edits, e)
		keep[name] = true
	}
	own := r.Target.Metadata
	hasSegment := false
	for f := range r.Source.AllFiles() {
		length := b.usableLength(r, f)
		switch {
		case length == 0:
			continue
		case r.Source != own:
			write(f.Name, plan.Edit{Op: plan.Compose, Pieces: firstBytes(b.MetadataFile(r.Source, f), length)})
		case length < f.Size:
			write(f.Name, plan.Edit{Op: plan.Compose, Pieces: []plan.Piece{{Root: t.Index, File: assemble.FilePath(own, f.Name), Length: length}}})
		default:
			keep[f.Name] = true
		}
		hasSegment = hasSegment || path.Ext(f.Name) == ".log"
	}
	if b.changesVoters() {
		write(b.Plan.Quorum.LogName(), plan.Edit{Op: plan.WriteMetadata})
	} else if !hasSegment { // Kafka does the same when it discards a log, and without any segment the result would look damaged
		write(assemble.LogName(r.Log.EndOffset), plan.Edit{Op: plan.Compose})
	}
	// In an old epoch, the node could vote twice, and it exits if another voter still names it as the leader
	// (QuorumState.transitionToFollower). Brokers ignore a leader whose epoch is below their own.
	if r.Source != own || b.Plan.Quorum != nil {
		write("quorum-state", plan.Edit{Op: plan.Write, Text: new(assemble.QuorumState(r.Epoch+1, r.Voters, r.Log.KRaftVersion >= 1))})
	}
	if own != nil {
		for f := range own.AllFiles() {
			if !keep[f.Name] {
				edits = append(edits, assemble.Remove(path.Join(logdir.MetadataDir, f.Name)))
			}
		}
	}
	return edits
}

// usableLength returns how many bytes of one of the source's files the result needs. A partly written batch must not stay,
// because log recovery would delete the segments after it.
func (b *builder) usableLength(r *quorum.MetadataRestore, f *logdir.File) (length int64) {
	isDamaged := func(s kraft.Snapshot) bool { return s.Name == f.Name && !s.Complete }
	switch ext := path.Ext(f.Name); {
	case ext == ".checkpoint" && !slices.ContainsFunc(r.Log.Snapshots, isDamaged):
		return f.Size
	case ext != ".log" || r.FromSnapshot:
		return 0
	case !r.Log.TornTail && len(r.Log.Damaged) == 0:
		return f.Size
	}
	for frame, err := range f.Frames(segment.ScanOptions{NextOffset: f.BaseOffset}) {
		if !b.Check(err) || frame.Kind != segment.Batch || frame.Damage != nil {
			break
		}
		length = frame.End()
	}
	return length
}

func firstBytes(pieces []plan.Piece, length int64) (first []plan.Piece) {
	for _, x := range pieces {
		x.Length = min(x.Length, length)
		length -= x.Length
		if x.Length > 0 {
			first = append(first, x)
		}
	}
	return first
}
