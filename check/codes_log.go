package check

import "kafsck/finding"

// logCodes are about the segments of one log as a whole.
var logCodes = []Code{
	{Code: finding.InterruptedSwap, Plan: warning, Normal: true, Scope: ScopeReplica, Severities: severities(note, warning, loss),
		When:           "loss if the next start deletes originals that extend beyond the swap; a warning if a complete swap remains despite a clean shutdown marker",
		Meaning:        "The replacement of segments by cleaned or split ones did not finish: .cleaned, .swap or .deleted files remain.",
		How:            "A kill or a crash while the cleaner, or a start that splits a segment, was renaming files: normal. With a clean shutdown marker, someone else renamed or copied them.",
		Kafka:          "Any .cleaned file invalidates the swap: that file and the .swap files at or above it are deleted, and the originals stay. Otherwise every other file whose name is in the range of the .swap files is deleted, and the .swap files get their final names. A start takes the end of the range from the last entry of the .swap's index, so a truncated .swap is treated as complete.",
		Do:             "kafsck predict start shows every deletion and rename; kafsck repair plan finishes or undoes the replacement, whichever keeps the records. Copy the originals (.log and .log.deleted) before the broker is started.",
		WhyNotRepaired: "neither the cleaner's output nor the originals are complete",
		DoByHand:       "kafsck predict start shows every deletion and rename. Copy the originals (.log and .log.deleted) before the broker is started."},
	{Code: finding.OldestSegmentRemoved, Scope: ScopeReplica, Severities: severities(note), Meaning: "The first segments are gone, and the broker did not delete them: leader-epoch-checkpoint still begins below the log.",
		How:   "Files deleted by hand to free space, a copy that omitted them, a kill between the deletion and the checkpoint write.",
		Kafka: "Starts at the first remaining segment, as after retention. Consumers below it are reset by auto.offset.reset.",
		Do:    "Nothing, if the records had expired. Otherwise copy the segments back from another replica before starting this broker."},
	{Code: finding.MessageFormatFallsBack, Scope: ScopeReplica, Severities: severities(note), Meaning: "Messages of format 0 or 1 follow batches or messages of a newer format.",
		How:   "message.format.version (up to Kafka 3.x) was lowered, or a follower with an older inter.broker.protocol.version was sent down-converted messages. Kafka 4.x writes only format 2, so newer segments in an old format came from elsewhere.",
		Kafka: "Reads both. Formats 0 and 1 have no leader epoch, so followers fall back to truncating to the high watermark. Format 0 has no timestamp, so lookups by time skip those messages.",
		Do:    "Nothing for the data. If nobody lowered the format, find out where the file came from (kafsck dump shows the formats; kafsck diff compares the replicas)."},
}
