package explain

// absenceGroups say where records went.
var absenceGroups = []group{
	{"why an offset has no record", "absence.Reason", []entry{
		{"below-log-start", "The offset is below the log start, so Kafka no longer serves it."},
		{"remote", "The record is only in the remote tier."},
		{"compacted", "Compaction has removed the record."},
		{"marker", "A transaction marker has the offset. Consumers never get it."},
		{"lost", "The record existed, and the leader's log does not have it."},
		{"damaged", "The bytes that held the offset are damaged."},
		{"other-copy", "Another copy among the inputs has the offset."},
		{"not-written", "The offset is after the end of the log."},
		{"unknown", "The inputs do not show why the offset has no record."},
	}},
	{"why a log start has risen", "serverlog.DeletionCause", []entry{
		{"retention-time", "The records were older than the topic's retention time."},
		{"retention-size", "The log was larger than the topic's retention size."},
		{"delete-records", "A client asked for the deletion of the records."},
		{"leader", "A follower took over the log start of its leader."},
	}},
	{"how a group's position has moved", "topics.MovementKind", []entry{
		{"went-back", "The group committed a lower offset than before."},
		{"jumped", "The group passed over offsets that were deleted before it read them."},
		{"may-have-jumped", "The group passed over deleted offsets, and the inputs do not show whether it had read them first."},
		{"expired", "The position expired or was deleted between two commits, so auto.offset.reset decided where the group went on."},
	}},
	{"what has changed between two copies", "model.ChangeKind", []entry{
		{"replaced", "The log has other records at these offsets."},
		{"truncated", "The log now ends below these offsets."},
		{"missing", "The log now has a hole or damaged bytes at these offsets."},
		{"gone", "The directory is gone, although the broker should still have it."},
		{"oldest-gone", "The log begins later, and neither retention nor a deletion of records explains that."},
		{"log-start-back", "The log start has gone back, so deleted records are readable again."},
		{"high-watermark-back", "The high watermark has gone back."},
		{"sent-again", "These records were truncated, and their producer has written them again."},
		{"topic-deleted", "The topic was deleted."},
		{"reassigned", "The partition was moved to other brokers."},
		{"deleted-or-reassigned", "The directory is gone. Without the metadata, a deletion and a reassignment look the same."},
		{"new", "Only the later copy has the directory."},
		{"moved", "The directory is on another disk of the same broker."},
		{"appended", "These records were written after the earlier copy."},
		{"expired", "Retention or a deletion of records has removed these offsets. Both leave the same files."},
		{"cleaned", "Compaction has removed records at these offsets."},
		{"new-epochs", "The log has further leader epochs."},
	}},
}
