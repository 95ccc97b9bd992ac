package explain

// clientsGroups are the codes of kafsck groups, txns and export, and of kafsck-restore.
var clientsGroups = []group{
	{"where a group's position is in the log", "topics.MeetingKind", []entry{
		{"in-log", "The position is inside the log, and nothing before it was replaced."},
		{"beyond-log-end", "The position is above the log end, so auto.offset.reset applies. If producers write past it first, the group skips those records."},
		{"below-log-start", "The position is below the log start offset, so auto.offset.reset applies."},
		{"replaced", "The records before the position were truncated and replaced by new ones, which the group may skip."},
		{"lost-epoch", "The position was committed in a leader epoch that the log no longer has. No client notices this."},
		{"commit-lost", "All of the group's offset commits for the partition were lost. The position shown comes from another copy."},
		{"other-topic", "The position belongs to an earlier topic of the same name."},
		{"unknown", "The inputs do not show whether the position still fits the log."},
	}},
	{"what a group does after a loss", "model.Meets", []entry{
		{"reset", "Its position is above the log end or is lost, so auto.offset.reset applies."},
		{"truncation-detected", "The consumer notices the truncation (KIP-320) and resumes where the logs diverge, or throws LogTruncationException with auto.offset.reset=none."},
		{"gap", "New records were written below its position, and it never reads them."},
		{"duplicates", "It reads the new records that took the offsets of records that it had already read."},
		{"nothing", "It has already resumed in the leader's log."},
		{"unknown", "The inputs do not show what it does."},
	}},
	{"whether a group skips new records", "topics.Skip", []entry{
		{"will-skip", "Its position is after the point where the logs diverge, and nothing makes it go back."},
		{"client-decides", "It goes back by itself only if its client checks leader epochs (KIP-320)."},
		{"has-skipped", "It has continued from a position after the point where the logs diverge."},
		{"may-have-skipped", "It has continued, and its commits do not show whether it went back first."},
	}},
	{"what kafsck-restore expects of a group", "groupreset.Risk", []entry{
		{"safe", "It has resumed at or before the point where the logs diverge, or its client checks leader epochs."},
		{"open", "Its position was not after that point, but a consumer that kept running may still commit such a position."},
		{"stranded", "Its position was on lost records, with a leader epoch that lets its client notice."},
		{"skips", "It will skip records, has skipped them, or may have."},
	}},
	{"why offset commits may be lost", "topics.GapCause", []entry{
		{"unclean-election", "A partition of __consumer_offsets had an unclean election."},
		{"crash", "All in-sync replicas of a partition of __consumer_offsets crashed."},
		{"loss", "A partition of __consumer_offsets lost records for another reason."},
	}},
	{"what blocks a group", "topics.StopCause", []entry{
		{"damaged-batch", "A batch cannot be read, so the consumer fails there until it is moved past it."},
		{"hanging-transaction", "A transaction hangs, so a read_committed consumer waits at its first record."},
	}},
	{"type of group", "internaltopic.GroupKind groupreset.Kind", []entry{
		{"classic", "A consumer group that uses the classic rebalance protocol."},
		{"consumer", "A consumer group that uses the protocol of KIP-848. In an export it stands for any group that commits offsets."},
		{"share", "A share group (KIP-932)."},
		{"streams", "A Kafka Streams group (KIP-1071)."},
	}},
	{"state of a transaction", "export.TransactionState transactions.State plan.Txn", []entry{
		{"none", "The record was not written in a transaction."},
		{"committed", "A COMMIT marker ends the transaction."},
		{"aborted", "An ABORT marker ends the transaction."},
		{"open", "This replica has no marker for the transaction yet."},
		{"hanging", "The transaction is open, and nothing will end it. kafsck txns prints the command that aborts it."},
		{"unknown", "The marker may be in damaged or missing bytes, or too many transactions were open to track this one."},
	}},
	{"evidence that a transaction hangs", "txns.HangingBasis", []entry{
		{"coordinator", "__transaction_state shows that the transaction is over, or does not know it."},
		{"producer-epoch", "The producer has continued with a newer epoch."},
		{"broker-clocks", "According to the brokers' clocks, it has been open for longer than any timeout."},
		{"file-times", "According to the file times, it has been open for more than a week."},
	}},
	{"why consumers do not see a committed record", "export.Cause", []entry{
		{"aborted-by-later-marker", "Its COMMIT marker was lost, and the producer's next marker in the new log is an ABORT."},
		{"commit-marker-lost", "Its COMMIT marker was lost, and no marker has ended the transaction in the new log yet."},
	}},
	{"state of an exported record in the new log", "export.MarkKind", []entry{
		{"absent", "The new log has neither this record nor a newer one with its key."},
		{"superseded", "The new log has a newer record with its key."},
		{"duplicate", "The new log has the same record at another offset."},
		{"unknown", "The new log is in a bundle without records, so the two could not be compared."},
	}},
	{"how much of a loss an export has", "receipt.Saved", []entry{
		{"all", "The export has every record that could be read from a copy."},
		{"part", "A flag, a limit or a bundle without records left out some records that a copy has."},
		{"no-copy", "No input had the records, so they cannot be recovered."},
		{"undetermined", "The inputs did not show whether anything was lost there."},
	}},
	{"what kafsck-restore did with a record", "receipt.Outcome", []entry{
		{"restored", "kafsck-restore wrote it, in this run or an earlier one."},
		{"present", "The log already had it."},
		{"replaced", "It was not sent, because a later lost record has the same key in a compacted topic."},
		{"superseded", "It was not sent, because another producer has written its key since."},
		{"internal", "It was not sent, because it belongs to one of Kafka's own topics."},
		{"marker", "It was not sent, because it is a transaction marker."},
		{"aborted", "It was not sent, because its transaction was aborted."},
		{"uncommitted", "It was not sent, because its transaction was never committed."},
		{"undecided", "It was held back, because it depends on a transaction whose outcome is unknown."},
		{"missing", "It has yet to be sent."},
	}},
}
