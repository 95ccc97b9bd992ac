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
	}},
}
