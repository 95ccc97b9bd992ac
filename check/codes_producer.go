package check

import "kafsck/finding"

// recordCodes are about what batches claim although their CRC is right, and about timestamps.
var recordCodes = []Code{
	{Code: finding.BatchHeaderImpossible, Scope: ScopeSegment, Severities: severities(warning, damage), When: "a warning if the file is no longer in use",
		Meaning:        "The CRC of a batch is valid, but its header contradicts itself: more records than offsets, or a negative number of either.",
		How:            "A third-party producer or proxy, a broker without the checks of KAFKA-8106, or an edit with a new CRC.",
		Kafka:          "A leader rejects it from a client (InvalidRecordException); recovery and followers do not check. Consumers fail on it, or read offsets twice.",
		Do:             "kafsck dump shows the header; kafsck diff shows whether the other replicas have the same bytes. Skip the offset in the consumer.",
		WhyNotRepaired: writtenThisWay},
	{Code: finding.BatchAttributesUnknown, Scope: ScopeSegment, Severities: severities(note), Meaning: "A batch has attribute bits set that no Kafka up to 4.3 uses (bits 7 to 15). The CRC covers them, so whoever wrote the batch set them.",
		How:   "A third-party client, or a release newer than this kafsck.",
		Kafka: "Ignores these bits.",
		Do:    "No action is needed. kafsck knows bit 6, the delete horizon, and does not report it."},
	{Code: finding.RecordsMissingInBatches, Scope: ScopeReplica, Severities: severities(note), Meaning: "Batches have fewer records than offsets, though the cluster metadata says the topic is not compacted.",
		How:   "Normal if the topic used to be compacted and cleanup.policy was changed. Otherwise records were removed from the file.",
		Kafka: "Does not check this; consumers skip the offsets.",
		Do:    "If the topic was never compacted, kafsck diff shows which replica has these records."},
	{Code: finding.FutureTimestamp, Scope: ScopeReplica, Severities: severities(note, warning), When: "a warning if it delays retention by time; a note if the topic is only compacted, with retention.ms=-1, or if the file is no longer in use",
		Meaning:        "Records have timestamps more than a day ahead of this machine's clock.",
		How:            "A producer with a wrong clock, or one that sends microseconds instead of milliseconds. Since 3.6, message.timestamp.after.max.ms rejects it; before 4.0 the default allows any timestamp.",
		Kafka:          "A segment's largest timestamp sets its age. Deletion by time stops at the first unexpired segment and keeps all later ones. Lookups by time miss older records that follow such a timestamp. Retention by size is not affected.",
		Do:             "The data needs no repair. kafsck usage shows how to free the space. Set message.timestamp.after.max.ms. kafsck dump --records shows the record.",
		WhyNotRepaired: "timestamps are part of the records, and kafsck does not change records"},
	{Code: finding.TimestampInSeconds, Scope: ScopeReplica, Severities: severities(note, warning), When: "a note if the topic is only compacted, with retention.ms=-1, or if the file is no longer in use",
		Meaning:        "The records of a segment are dated early in 1970, because their timestamps count seconds and not milliseconds.",
		How:            "A producer passes a Unix time in seconds as the record's timestamp.",
		Kafka:          "The records count as decades old. Retention by time deletes their segment at its next check, even if it is the active one.",
		Do:             "To keep the records, set retention.ms=-1 on the topic, or save them with kafsck export before the broker starts. Then correct the producer, or set message.timestamp.type=LogAppendTime.",
		WhyNotRepaired: "timestamps are part of the records, and kafsck does not change records"},
	{Code: finding.TimestampNegative, Scope: ScopeSegment, Severities: severities(warning), Meaning: "A batch has a timestamp below -1 (-1 means none).",
		How:            "A third-party client, or a damaged header with a matching CRC.",
		Kafka:          "A leader rejects it from a client; recovery and followers do not check. Lookups and retention by time treat the segment as older than it is.",
		Do:             "kafsck dump --records shows the record; the data needs no repair.",
		WhyNotRepaired: "timestamps are part of the records, and kafsck does not change records"},
}

// producerCodes are about the batches and markers of one producer, in the order of the log.
var producerCodes = []Code{
	{Code: finding.SequenceGap, Scope: ScopeSegment, Severities: severities(warning), Meaning: "A batch of an idempotent producer skips sequence numbers after the previous batch, but no offset is missing between the two.",
		How: "The leader lost a write that the producer did not retry, an old broker did not check, or records were assembled by hand. " +
			"kafsck does not report it for compacted topics, across missing bytes or offsets, or after a day without writes (when the broker forgets the producer).",
		Kafka:          "A leader rejects such a batch from a client (OutOfOrderSequenceException); followers, recovery and readers do not check. Nothing fails.",
		Do:             "kafsck diff shows whether another replica has the batches in between; the producer's own log shows whether it sent them.",
		WhyNotRepaired: "the batches have valid CRCs, and it is unknown what is missing"},
	{Code: finding.SequenceRepeat, Scope: ScopeSegment, Severities: severities(warning), Meaning: "A batch of an idempotent producer repeats sequence numbers from lower offsets: its records may be duplicates.",
		How: "The broker did not recognize a retry. Causes include a lost producer snapshot, a repeated append (KAFKA-7866), and a client older than 2.4 " +
			"that restarted at sequence 0 in the same epoch.",
		Kafka:          "A leader drops a repeat of any of a producer's last five batches and rejects other repeats. Followers, recovery and readers do not check: consumers read the records twice.",
		Do:             "kafsck dump --records --offsets A..B shows both batches. Compare their values before you treat them as duplicates.",
		WhyNotRepaired: "the batches have valid CRCs, so they were written this way"},
	{Code: finding.ProducerEpochRegression, Scope: ScopeSegment, Severities: severities(warning, damage), When: "a warning if the file is no longer in use",
		Meaning:        "A batch or marker has an older producer epoch than an earlier one from the same producer: a fenced producer wrote to the log.",
		How:            "A leader that had lost the producer's state, records assembled by hand, or a damaged header with a matching CRC.",
		Kafka:          "A leader rejects it from a client (InvalidProducerEpochException). Recovery logs a warning and treats the older epoch as current, so the real producer is then rejected and the fenced one accepted.",
		Do:             "kafsck dump shows the producer's batches, and kafsck txns shows their transactions; kafsck diff shows whether the other replicas match.",
		WhyNotRepaired: "the batches have valid CRCs, so they were written this way"},
	{Code: finding.CoordinatorEpochRegression, Scope: ScopeSegment, Severities: severities(note), Meaning: "A transaction marker has an older coordinator epoch than the producer's previous marker.",
		How:   "A marker from a coordinator that had already been replaced (KAFKA-9144), or a recreated __transaction_state.",
		Kafka: "A leader rejects it from a coordinator (TransactionCoordinatorFencedException); recovery and followers accept it. Nothing fails.",
		Do:    "Nothing."},
	{Code: finding.TransactionMarkerInvalid, Scope: ScopeSegment, Severities: severities(warning, damage), When: "a warning if the file is no longer in use",
		Meaning: "The CRC of a producer's control batch is valid, but its record is not an ABORT or COMMIT marker.",
		How:     "A third-party client or proxy, or an edit with a new CRC.",
		Kafka: "If recovery reaches the batch, it truncates the log there or aborts the start, depending on the record's type. kafsck predict start shows which. " +
			"Consumers skip control records.",
		Do:             "kafsck dump --records shows the record; kafsck diff shows what the other replicas have there.",
		WhyNotRepaired: writtenThisWay},
	{Code: finding.ProducersNotCompared, Scope: ScopeReplica, Severities: severities(note), Meaning: "The log has more producers than kafsck tracks within its memory budget (1,048,576 by default; raise it with --memory). Later producers, and .txnindex and .snapshot files from there on, are not checked.",
		How:   "Short-lived producers, each with its own id.",
		Kafka: "Keeps the state of every producer that wrote in the last day (producer.id.expiration.ms), so these producers also use a lot of broker memory.",
		Do:    "The data needs no repair. Look for clients that create a new producer for each batch."},
	{Code: finding.CleanerStuckBefore, Traits: LogEdit | Secondary, Plan: warning, Scope: ScopeReplica, Severities: severities(damage), Meaning: "The log cleaner cannot get past unreadable bytes in the log, so nothing after them is compacted.",
		How: "A batch with a bad CRC or records that do not decode, or zeros at the end of a preallocated segment (KAFKA-5431).",
		Kafka: "The log cleaner fails there once, and then skips the partition until the broker restarts (uncleanable-partitions-count). " +
			"Before 2.1 its thread died, which stopped all compaction. The partition keeps growing. For __consumer_offsets, each load then takes longer.",
		Do: "kafsck repair plan restores the batch from an intact replica. Compaction resumes only after a restart. " +
			"Do not move the offset in cleaner-offset-checkpoint past the damage, or the records below it will never be compacted.",
		WhyNotRepaired: "the damage that blocks the log cleaner has its own finding",
		DoByHand:       "Compaction resumes only after a restart. Do not move the offset in cleaner-offset-checkpoint past the damage, or the records below it will never be compacted."},
}
