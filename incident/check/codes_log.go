package check

import "kafsck/incident/finding"

// logCodes are about the segments of one log as a whole.
var logCodes = inScope(ScopeReplica, []Code{
	{Code: finding.InterruptedSwap, Plan: warning, Normal: true, Severities: severities(note, warning, loss),
		When:    "loss if the next start deletes original segments that extend beyond the .swap files; a warning if complete .swap files remain after a clean shutdown",
		Meaning: "Cleaned or split segments were replacing the originals, and the replacement did not finish. Files ending in .cleaned, .swap or .deleted remain.",
		How:     "Normal if the broker was killed or crashed while it renamed cleaned or split segments. After a clean shutdown, it means that something other than Kafka renamed or copied the files.",
		Kafka: "If a .cleaned file exists, Kafka deletes it and the .swap files at or above its offset, and keeps the originals. " +
			"Otherwise it deletes all other files in the offset range of the .swap files, and gives the .swap files their final names. " +
			"It takes the end of that range from the .swap index, so it does not notice a truncated .swap file.",
		Do:             "kafsck predict start shows every deletion and rename; kafsck repair plan finishes or undoes the replacement, whichever keeps the records. Copy the originals (.log and .log.deleted) before the broker is started.",
		WhyNotRepaired: "neither the cleaner's output nor the originals are complete",
		DoByHand:       "kafsck predict start shows every deletion and rename. Copy the originals (.log and .log.deleted) before the broker is started."},
	{Code: finding.OldestSegmentRemoved, Plan: damage, Severities: severities(note, warning, damage), When: "warning if another replica was given with them, and damage if their indexes remain", Meaning: "The oldest segments are missing, and the broker did not finish deleting them itself: leader-epoch-checkpoint still starts at an earlier offset.",
		How:      "The files were deleted by hand or left out of the copy, or the broker was killed before it updated the checkpoint.",
		Kafka:    "Starts at the first remaining segment. Once this replica leads, the others delete those records too.",
		Do:       "No action is needed if the records had expired. Otherwise get them back before starting this broker. kafsck repair LOGDIR prints the steps that fetch the log again, and kafsck repair plan copies the segments for a leader whose indexes remain.",
		DoByHand: "No action is needed if the records had expired. Otherwise copy the segments back from another replica before starting this broker."},
	{Code: finding.MessageFormatFallsBack, Severities: severities(note), Meaning: "Messages of format 0 or 1 follow batches or messages of a newer format.",
		How:   "message.format.version (up to Kafka 3.x) was lowered, or a follower with an older inter.broker.protocol.version was sent down-converted messages. Kafka 4.x writes only format 2, so newer segments in an old format came from elsewhere.",
		Kafka: "Reads both. Formats 0 and 1 have no leader epoch, so followers fall back to truncating to the high watermark. Format 0 has no timestamp, so lookups by time skip those messages.",
		Do:    "The data needs no repair. If nobody lowered the format, find out where the file came from (kafsck dump shows the formats; kafsck diff compares the replicas)."},
})
