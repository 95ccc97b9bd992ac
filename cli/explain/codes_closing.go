package explain

// closingGroups are the words of the closing check.
var closingGroups = []group{
	{"what the closing check has not verified", "closing.Doubt", []entry{
		{"commit", "No file shows whether the transaction of these records was committed, so they were not restored. Their producer has committed in another fork."},
		{"deleted", "These records were only on a replica that seems to have missed a tombstone or a marker. The other replicas may have lost them instead."},
		{"remote", "The transaction of these records has lost its marker, and the leader has them only in the remote tier. Another marker may have hidden or exposed them."},
		{"reproduced", "A pipeline was expected to write these records again. The check has not seen that output."},
		{"application-state", "The records belong to an application's state, which the logs do not show."},
		{"restored", "A receipt lists the records, but the new evidence has too little detail to confirm them."},
		{"other-topic", "The records were sent to a topic of another name, in which the check has not looked."},
		{"superseded", "The restore left the records out because of newer values, which the check has not seen."},
		{"expired", "The records were restored, and retention has deleted them since."},
	}},
	{"why no file has the lost records", "verdict.Whereabouts", []entry{
		{"on-no-disk", "No disk had the records when its broker started again."},
		{"left-out-by-prestart", "A disk had the records until its broker's start, but kafsck prestart kept only a later part of that log."},
		{"truncated-without-prestart", "A broker truncated the records at its start, and no file of kafsck prestart is from that start."},
		{"truncated-while-running", "The former leader truncated the records without a restart, so kafsck prestart never saw them."},
		{"unknown", "The files do not show whether a disk had the records until a truncation."},
	}},
}
