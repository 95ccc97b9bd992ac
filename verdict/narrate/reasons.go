package narrate

import (
	"cmp"
	"fmt"

	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// proofKinds say what each kind of evidence shows, in words that hold for every partition.
var proofKinds = map[commitment.Kind]string{
	commitment.HighWatermarkKind:   "a replica's high watermark was above them",
	commitment.LogStartKind:        "a replica had deleted them, and Kafka deletes only committed records from the start of a log",
	commitment.ISRHistoryKind:      "all in-sync replicas had them, as the cluster metadata show",
	commitment.CleanElectionKind:   "the next leader was elected cleanly without them",
	commitment.LostDisksKind:       "the metadata show that the replicas began again with empty logs",
	commitment.UncleanElectionKind: "the metadata show an unclean election",
	commitment.AcksKind:            "the producers' acknowledgements show it",
	commitment.RecoveryPointKind:   "a replica's recovery point shows that its log was longer",
	commitment.EpochStartKind:      "a leader-epoch-checkpoint shows that the log was longer",
	commitment.SegmentFileKind:     "other files show that a segment had these offsets",
	commitment.GroupCommitKind:     "a consumer group has committed an offset above them",
	commitment.TransactionKind:     "the state of a transaction shows it",
	commitment.TieredKind:          "they were copied to remote storage, which takes only committed records",
	commitment.ServerLogKind:       "a server log reports these offsets",
	commitment.LaterRecordKind:     "later records of the same log show it",
	commitment.MinISRKind:          "fewer replicas than min.insync.replicas were in sync",
	commitment.DamagedBatchKind:    "damaged bytes are in their place",
}

var proofLabels = map[commitment.Grade]string{commitment.Yes: "committed", commitment.No: "not committed", commitment.Unknown: "unproved"}

// Reasons returns the causes of some losses, the kinds of their proofs, and why they may be larger. No line names a partition or
// an offset, so that a table of many partitions can give each once.
func Reasons(losses []model.Loss) (out Lines) {
	for l := range lists.Pointers(losses) {
		out.Add("cause", sharedCause(l))
		proofs := lists.Filter(l.Evidence, func(e commitment.Evidence) bool { return e.Says == l.Committed })
		for _, e := range proofs {
			out.Add(proofLabels[e.Says], cmp.Or(proofKinds[e.Kind], string(e.Kind)))
		}
		if len(proofs) == 0 && l.Committed == commitment.Unknown {
			out.Add(proofLabels[l.Committed], unproved(nil))
		}
		out.Add("acknowledged", acknowledgement(l))
		out.Add(uncountedLabel, l.Uncounted)
	}
	return lists.WithoutRepeats(out)
}

// sharedCause is causeOf without the details of the election, which differ between partitions.
func sharedCause(l *model.Loss) string {
	switch {
	case l.Election == nil:
		return Causes[l.Cause]
	case l.Cause == model.CauseUnclean:
		return fmt.Sprintf("unclean election of broker %d", l.Election.Leader)
	}
	return fmt.Sprintf("broker %d had not fetched these records when it was elected", l.Election.Leader)
}
