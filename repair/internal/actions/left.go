package actions

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"kafsck/check"
	"kafsck/finding"
	"kafsck/internal/words"
	"kafsck/repair/internal/assemble"
	"kafsck/repair/internal/plan"
)

const (
	moreCopies = "kafsck salvage takes any part of them from any copy, including files that were set aside. If you have another copy of the partition, add it to the PATHs and plan again."
	saveAround = "Save the records around it (kafsck dump --records) before this broker starts after an unclean shutdown. kafsck diff shows what the other replicas have there."
	idOutside  = "The topic id is the same in all partitions of the topic, on all brokers: give one more of them, or the directory of a controller, and plan again."
)

// leftReasons gives, by finding, why it is not repaired and what to do instead ("" for the finding's own
// advice).
var leftReasons = map[finding.Code][2]string{
	finding.HangingTransaction:           {"only the broker can end a transaction: a marker written into a file would exist on only one replica", ""},
	finding.QuorumState:                  {"quorum-state records this voter's vote: if it is removed or replaced, the voter may vote twice in one epoch, and the quorum may elect two leaders", ""},
	finding.VoterLostState:               {"a voter that lost its state may vote twice in one epoch, which can lose committed metadata", ""},
	finding.MetadataLogDamaged:           {"the cluster metadata come from the quorum, never from an edited file", ""},
	finding.MetadataLogDiverges:          {"the cluster metadata come from the quorum, never from an edited file", ""},
	finding.MetadataSnapshotMissing:      {"the cluster metadata come from the quorum, never from an edited file", ""},
	finding.MetadataSnapshotUnusable:     {"the cluster metadata come from the quorum, never from an edited file", ""},
	finding.MetadataSnapshotConflict:     {"the cluster metadata come from the quorum, never from an edited file", ""},
	finding.EpochStartsBeyondEnd:         {"the entry is evidence that this copy once reached further; a load drops it", ""},
	finding.ReplicaFarBehindOwnHW:        {"the records are not in this copy, and lowering the line would only hide that", ""},
	finding.ActiveSegmentRemoved:         {"the records are not in this copy; a follower fetches them from its leader", ""},
	finding.SegmentGap:                   {"no other replica among the inputs has the missing offsets with the same batches on both sides", moreCopies},
	finding.IndexOrphan:                  {"no other replica among the inputs has the missing offsets with the same batches on both sides", moreCopies},
	finding.OffsetGap:                    {"no other replica among the inputs has the missing offsets with the same batches on both sides", moreCopies},
	finding.TopicIDMismatch:              {"the id decides whether the cluster deletes the directory, and the files cannot show which one is right", ""},
	finding.ClusterIDMismatch:            {"only you know which cluster the disk belongs to", ""},
	finding.NodeIDMismatch:               {"only you know which node the disk belongs to", ""},
	finding.DirectoryID:                  {"the id identifies the disk to the controller, and only you know which disk this is", ""},
	finding.MetaPropertiesMissing:        {"no other disk of this broker is among the inputs, and an id is never invented", ""},
	finding.MetaPropertiesMalformed:      {"no other disk of this broker is among the inputs, and an id is never invented", ""},
	finding.PartitionMetadataMissing:     {"neither another replica nor the metadata among the inputs know the topic id", idOutside},
	finding.PartitionMetadataMalformed:   {"neither another replica nor the metadata among the inputs know the topic id", idOutside},
	finding.EpochOutOfLine:               {"no other replica here has the batch with another epoch, and a header is never patched", "Do not let a broker rebuild leader-epoch-checkpoint from this log: kafsck repair epochs writes one without this epoch. kafsck diff shows what the other replicas have there."},
	finding.InnerRecordInvalid:           {"too many batches have a valid CRC and unreadable records for a plan to list them", ""},
	finding.BatchCodecUnknown:            {"the batch passes its CRC, and its encoding cannot be guessed", ""},
	finding.LZ4HeaderChecksumWrong:       {"the batch passes its CRC, so it was written this way", ""},
	finding.BatchHeaderImpossible:        {"the batch passes its CRC, so it was written this way", ""},
	finding.ProducerEpochRegression:      {"the batches pass their CRC, so they were written this way", ""},
	finding.TransactionMarkerInvalid:     {"the batch passes its CRC, so it was written this way", ""},
	finding.TxnDataWithoutMarker:         {"markers are never invented, and no other replica among the inputs has it between the same two batches", moreCopies},
	finding.SequenceGap:                  {"the batches pass their CRC, and what is missing cannot be determined", ""},
	finding.SequenceRepeat:               {"the batches pass their CRC, so they were written this way", ""},
	finding.FutureTimestamp:              {"timestamps are data", ""},
	finding.TimestampNegative:            {"timestamps are data", ""},
	finding.MaxTimestampMismatch:         {"the CRC covers that field. A lookup by time uses it and skips the batch, and the next recovery rebuilds the time index from the headers", "Seek by offset here. If time-based retention would come too early or too late, use retention by size for now."},
	finding.FileUnreadable:               {"a repair does not change permissions", ""},
	finding.LeftoverDirectory:            {"it may hold records that the live directory lacks, or the broker's only copy, so it is not removed", ""},
	finding.RemoteSegmentNotInLineage:    {"kafsck does not change remote storage", ""},
	finding.AckedRecordsOnlyOn:           {"you must choose which copy to keep: export first", "Keep the holders stopped, and save the records that only they have (kafsck export --lost); kafsck loss lists offsets, proof and holders."},
	finding.Divergence:                   {"you must choose which copy to keep: export first", "kafsck diff shows each range, kafsck loss what is lost with it. Save what only one side has (kafsck export --lost); then --truncate [BROKER:]TOPIC-PARTITION@OFFSET plans the cut."},
	finding.ReplicaAheadOfLeader:         {"you must choose which copy to keep: a copy with more records is never cut to one with fewer", ""},
	finding.UncleanElectionEstimate:      {"the election cannot be undone; export the lost records from the remaining copies", ""},
	finding.EpochSkipsCommittedRange:     {"you must choose which copy to keep: export first", ""},
	finding.LeaderBatchBadFollowersStuck: {"no other replica here has the batch", ""},
	finding.OutOfSpacePattern:            {"it summarises other findings, which are planned separately", "Make room on the disk before the broker starts."},
	finding.CleanerStuckBefore:           {"another finding describes what blocks the cleaner", ""},
	finding.MetadataStale:                {"it only concerns which files were copied", ""},
	finding.LeaderNotAmongInputs:         {"it only concerns which files were copied", ""},
	finding.BatchCRCMismatch:             {"", saveAround},
	finding.LogBytesUnreadable:           {"", saveAround},
	finding.LogBytesZeroed:               {"", saveAround},
	finding.BatchMagicUnknown:            {"", saveAround},
	finding.BaseOffsetOutOfLine:          {"", saveAround},
	finding.InterruptedSwap:              {"neither the cleaner's output nor the originals are complete", ""},
	finding.DuplicatePartitionDirs:       {"there are more than two directories, or one must be repaired first", ""},
	finding.BadSegmentName:               {"the file name does not give its offsets", "Move the file out of the log directory, then kafsck salvage --scan FILE."},
}

// whyLeft returns why a finding is not repaired and what to do instead.
func whyLeft(x *locatedFinding) (why, next string) {
	w := leftReasons[x.Code]
	if why = cmp.Or(x.refusal, w[0]); why == "" {
		why = "these inputs do not support a safe repair"
	}
	for _, next = range []string{w[1], x.Next, check.Next(x.Code)} {
		if next = withoutPlan(next); next != "" {
			return why, next
		}
	}
	return why, "kafsck explain " + string(x.Code) + " has details; kafsck diff compares the replicas."
}

// withoutPlan removes the advice to make a plan, which is useless inside one.
func withoutPlan(next string) string {
	const command = "kafsck repair plan"
	if !strings.Contains(next, command) {
		return next
	}
	var kept []string
	for _, sentence := range strings.SplitAfter(next, ". ") {
		if strings.Contains(sentence, command) {
			clauses := slices.DeleteFunc(strings.Split(strings.TrimSuffix(strings.TrimSpace(sentence), "."), "; "), func(c string) bool { return strings.Contains(c, command) })
			if sentence = strings.Join(clauses, "; "); sentence == "" || strings.HasSuffix(sentence, ":") {
				continue
			}
			sentence = capital(sentence) + "."
		}
		kept = append(kept, strings.TrimSpace(sentence))
	}
	return capital(strings.TrimPrefix(strings.Join(kept, " "), "Else "))
}

// capital capitalises a sentence unless it begins with a command.
func capital(s string) string { return words.If(strings.HasPrefix(s, "kafsck "), s, words.Capital(s)) }

// listUnrepaired adds each finding above a note that no action repairs to Plan.Left.
func (b *builder) listUnrepaired() {
	type key struct {
		code, partition, file string
		target                *assemble.Target
	}
	listed := map[key]bool{}
	replaced := map[plan.FileKey]*plan.Action{}
	for i := range slices.Backward(b.Plan.Actions) { // the first action wins
		a := &b.Plan.Actions[i]
		for _, e := range a.Edits {
			if e.Op == plan.Rebuild || e.Op == plan.Remove {
				replaced[plan.At(a.Root, e.File)] = a
			}
		}
	}
	for _, x := range b.findings {
		if x.answered || x.Severity == 0 || answerByReplacement(x, replaced) {
			continue
		}
		l := plan.Left{Code: string(x.Code), Partition: x.At.Partition}
		if x.target != nil {
			l.Root = new(x.target.Index)
			l.File = relativeFile(x)
		}
		l.Why, l.Next = whyLeft(x)
		if k := (key{l.Code, l.Partition, l.File, x.target}); !listed[k] {
			listed[k] = true
			b.Plan.Left = append(b.Plan.Left, l)
		}
	}
}

// answerByReplacement attributes a finding to the action that rebuilds or removes its only file, and reports
// whether there is one.
func answerByReplacement(x *locatedFinding, replaced map[plan.FileKey]*plan.Action) bool {
	if x.target == nil || !concernsOneFile(x) || !slices.Contains([]string{".index", ".timeindex", ".txnindex", ".snapshot"}, path.Ext(x.At.File)) {
		return false
	}
	if a := replaced[plan.At(x.target.Index, relativeFile(x))]; a != nil {
		// Replacing an index does not bring back missing records.
		if x.Code == finding.IndexOrphan || x.Code == finding.TxnDataWithoutMarker || x.Severity >= finding.Loss {
			return false
		}
		answer(a, x)
		return true
	}
	return false
}

// concernsOneFile reports whether all that a finding counts lies in the file that it names.
func concernsOneFile(x *locatedFinding) bool {
	if x.Count > 1 && x.Count > len(x.Evidence) && len(x.Places) < x.Count {
		return false
	}
	return !slices.ContainsFunc(x.Evidence, func(e finding.Evidence) bool { return !strings.HasPrefix(e.Claim, x.At.File) }) &&
		!slices.ContainsFunc(x.Places, func(p finding.Place) bool { return p.File != x.At.File })
}

// relativeFile returns the finding's file relative to its root.
func relativeFile(x *locatedFinding) string {
	name := x.At.File
	switch {
	case x.dir != nil && (name == x.dir.Dir || plan.IsBelow(name, x.dir.Dir)):
		return path.Join(assemble.DirName(x.dir), name[len(x.dir.Dir):])
	case plan.IsBelow(name, x.target.Dir.Path) && x.target.Dir.Path != ".":
		return name[len(x.target.Dir.Path)+1:]
	case name == x.target.Dir.Path:
		return ""
	}
	return name
}
