package check

import "kafsck/incident/finding"

// rebuildNode says how a node fetches its metadata log from the quorum again. An observer never votes, so it can safely
// lose the entire log (KIP-595). The entry for voter-lost-state covers voters.
const rebuildNode = "If the node is only a broker, stop it and move its __cluster_metadata-0 away. It fetches that log at its next start. " +
	"Before that start, run kafsck again with a controller's directory or bundle, which shows whether partitions would become -stray. " +
	"If the node is a voter, read kafsck explain voter-lost-state first, because a voter without that directory forgets its vote. Never do this on two voters at once."

const forgetVote = "If the node is only a broker, which never votes, move the file away in the copy that you will start. " +
	"A voter that loses this file forgets its vote and may vote twice in one epoch. kafsck explain voter-lost-state says when a voter can safely start without it."

// logDirCodes are about the files of a log directory and of a whole broker.
var logDirCodes = inScope(ScopeLogDir, []Code{
	{Code: finding.WatermarkFileMalformed, Plan: warning, Severities: severities(note, warning, damage), When: "a note if the file is missing; a warning if it only has duplicate lines",
		Meaning:  "replication-offset-checkpoint cannot be parsed, so its high watermarks are not used as evidence.",
		How:      "A power cut, a full disk or a manual edit. Duplicate lines mean that two tools wrote the file.",
		Kafka:    "Takes the log directory offline when it first reads the file, shortly after startup. If a number does not parse, the directory stays online, but none of its replicas can lead or fetch. Duplicate lines are harmless; the last one applies.",
		Do:       "kafsck repair FILE rebuilds the file from its readable lines, and kafsck dump shows its contents. A partition without a line gets its log start offset as the high watermark.",
		DoByHand: "kafsck dump shows the file. A partition without a line gets its log start offset as the high watermark."},
	{Code: finding.RecoveryPointFileMalformed, Plan: warning, Severities: severities(warning, damage), When: "damage if it takes the log directory offline", Meaning: "recovery-point-offset-checkpoint cannot be parsed, or lists a partition twice.",
		How: "A power cut, a full disk, or a manual edit (KAFKA-1758).",
		Kafka: "Logs a warning and treats all recovery points as 0, so an unclean start scans every segment. " +
			"A malformed line, version or count also takes the log directory offline later in the startup, which stops a broker that has only one. " +
			"Duplicate lines are harmless; the last one applies.",
		Do: "kafsck repair FILE rebuilds the file from the partitions, so that the next start scans only what it must."},
	{Code: finding.LogStartFileMalformed, Plan: warning, Severities: severities(warning, damage), When: "damage if it takes the log directory offline", Meaning: "log-start-offset-checkpoint cannot be parsed, lists a partition twice, or is incomplete, empty or missing although records were deleted.",
		How: "A power cut, a full disk, or a manual edit. A broker that finds no controller for a minute gives up its start, and empties this file and its recovery points.",
		Kafka: "Logs a warning and starts every log at its first segment, so records deleted by DeleteRecords reappear. " +
			"A malformed line also takes the log directory offline later in the startup. Duplicate lines are harmless; the last one applies.",
		Do: "kafsck repair FILE rebuilds it from the readable lines and the partitions."},
	{Code: finding.CleanerFileMalformed, Plan: warning, Severities: severities(warning, damage), When: "damage if it takes the log directory offline", Meaning: "cleaner-offset-checkpoint cannot be parsed, or lists a partition twice.",
		How:   "A power cut, a full disk, or a manual edit.",
		Kafka: "A malformed line, version or count takes the log directory offline as soon as the cleaner runs. A number that does not parse stops the cleaner.",
		Do:    "kafsck repair FILE rebuilds it from the readable lines."},
	{Code: finding.CheckpointEntryOrphan, Normal: true, Severities: severities(note), Meaning: "A checkpoint file has lines for partitions that have no directory here.",
		How:   "Topics that were deleted, or partitions that were moved.",
		Kafka: "Ignores them.",
		Do:    "No action is needed; kafsck repair plan --all removes the lines."},
	{Code: finding.MetaPropertiesMissing, Severities: severities(note, warning, damage), When: "a note if cluster.id is present but empty; a warning in ZooKeeper mode",
		Meaning:        "meta.properties is absent, empty, or lacks the node id or the cluster id.",
		How:            "The file was deleted or not restored, or the disk was formatted for another use.",
		Kafka:          "In KRaft mode the broker refuses to start. With ZooKeeper it takes a new broker id, and all its partitions are under-replicated.",
		Do:             "If another disk of the broker is among the PATHs, kafsck repair plan writes the file (needs --confirm). With no other disk, write a new file by hand: node.id from server.properties, cluster.id from meta.properties of any other node of the cluster. kafsck check shows the ids found in the inputs.",
		WhyNotRepaired: "no other disk of this broker is among the inputs to copy it from",
		DoByHand:       "With no other disk, write a new file by hand: node.id from server.properties, cluster.id from meta.properties of any other node of the cluster. kafsck check shows the ids found in the inputs."},
	{Code: finding.MetaPropertiesMalformed, Severities: severities(damage), Meaning: "meta.properties cannot be parsed: an unknown version, or an invalid number or id.",
		How:            "A manual edit, damage.",
		Kafka:          "Refuses to start, or takes the log directory offline if others are healthy.",
		Do:             "kafsck dump shows what is wrong. Write a new file, as kafsck explain meta-properties-missing describes. kafsck check shows the ids found in the inputs.",
		WhyNotRepaired: "no other disk of this broker is among the inputs to copy it from"},
	{Code: finding.QuorumState, Plan: damage, Severities: severities(warning, damage), When: "a warning if the file is valid but older than the metadata log",
		Meaning:        "quorum-state is malformed, or names an older epoch than the metadata log.",
		How:            "A power cut, or a file restored from a different time.",
		Kafka:          "Fails to start if the file is empty or malformed. If its epoch is only out of date, Kafka logs a warning and uses the epoch of the log.",
		Do:             forgetVote + " For the only voter of a cluster, kafsck repair plan writes a new one.",
		DoByHand:       forgetVote,
		WhyNotRepaired: "quorum-state records this voter's vote. Without the original file, the voter may vote twice in one epoch, and the quorum may elect two leaders"},
	{Code: finding.MetadataLogDamaged, Traits: MetadataFile, Severities: severities(warning, damage), When: "a warning if an intact snapshot covers the missing records, or if only the end of the log is missing and no partition becomes -stray as a result",
		Meaning:        "Parts of the cluster metadata log cannot be read, or are missing between two batches.",
		How:            "Bit rot, a lost write, a segment that was deleted by hand or emptied, or a bad copy.",
		Kafka:          "The node does not start, or stops when it replays that part. A voter may truncate its log there and refetch. Kafka does not notice missing records.",
		Do:             "Check the other nodes first, then let this one refetch the metadata. " + rebuildNode,
		WhyNotRepaired: metadataFromQuorum},
	{Code: finding.ForeignDirectory, Plan: damage, Severities: severities(damage), Meaning: "A directory in the log directory is not named TOPIC-PARTITION.",
		How:            "The lost+found folder of a new volume, a backup, or a mount point.",
		Kafka:          "Refuses to start. Unknown files and the remote-log-index-cache directory are harmless.",
		Do:             "Move it out of the log directory (kafsck repair plan leaves it out of the copy), or point log.dirs to a folder below the mount point.",
		WhyNotRepaired: "a repair never moves a folder that holds Kafka's data, or that it could not read",
		DoByHand:       "If it holds the broker's partitions, point log.dirs at it. Otherwise move it out of the log directory."},
	{Code: finding.CleanerCheckpointForForeignPartition, Plan: warning, Scope: ScopeBroker, Severities: severities(warning), Meaning: "cleaner-offset-checkpoint on one disk has a line for a partition on another disk of the broker.",
		How:   "A move between disks (KAFKA-8362).",
		Kafka: "Some versions compact from the outdated offset, or stop compacting that partition.",
		Do:    "kafsck repair LOGDIR removes the line."},
	{Code: finding.DuplicatePartitionDirs, Plan: damage, Scope: ScopeBroker, Severities: severities(note, damage), When: "a note if the second is a -future directory (a move in progress)",
		Meaning: "A broker has two directories for the same partition.",
		How:     "A disk that failed and came back, a restore, or a move between disks that was interrupted.",
		Kafka:   "Refuses to start, unless one of them is a -future directory. In that case it continues the move.",
		Do: "Unless one is a -future directory, run kafsck repair plan. It keeps the directory with the latest leader epoch (on a tie, the longer log). " +
			"If you confirm, it moves the other out of the log directory. kafsck ls shows both.",
		WhyNotRepaired: "the broker has more than two directories for the partition, or one of them must be repaired first"},
})

// comparisonCodes are about differences between replicas. kafsck loss gives the details of what is lost, and whether it
// was committed.
var comparisonCodes = inScope(ScopeCase, []Code{
	{Code: finding.MissedTombstone, Traits: Restates, Severities: severities(note, damage), When: "a note in a directory that no broker serves",
		Meaning: "A replica of a compacted topic still has a key that was probably deleted, because it never got the tombstone.",
		How: "The replica was out of sync for longer than delete.retention.ms, and the leader's cleaner removed the tombstone meanwhile. " +
			"If the other replica lacks the entire batch, it may instead have lost it.",
		Kafka:          "Kafka does not notice. The replica rejoins the ISR, and the deleted key comes back whenever it leads.",
		Do:             refetchReplica,
		WhyNotRepaired: onlyRefetch},
	{Code: finding.MissedMarker, Traits: Restates, Severities: severities(note, damage), When: "a note in a directory that no broker serves",
		Meaning:        "A replica of a compacted topic has the records of a transaction, but never got its marker.",
		How:            "The replica was out of sync for longer than delete.retention.ms, and the leader's cleaner removed the marker meanwhile.",
		Kafka:          "Kafka does not notice. When that replica leads, the producer's next marker decides about the records, so aborted ones can become readable. Without one, read_committed consumers stop there.",
		Do:             refetchReplica,
		WhyNotRepaired: onlyRefetch},
	{Code: finding.Divergence, Traits: Restates, Severities: severities(warning, damage, loss), When: "loss if only one replica has records that were or may have been committed; a warning if they were never committed",
		Meaning: "Two replicas hold different records at the same offsets.",
		How:     "An unclean election, a truncation to the high watermark on old versions, or a damaged epoch file.",
		Kafka:   "A follower truncates to the point of divergence if the leader epochs reveal it. Otherwise the follower keeps its different records permanently.",
		Do: "kafsck diff shows each range, and kafsck loss shows what is lost. " +
			"Before you truncate a replica, save the records that only it has (kafsck export --lost). kafsck repair plan prints the command.",
		WhyNotRepaired: chooseCopy,
		DoByHand: "kafsck diff shows each range, and kafsck loss shows what is lost. Save the records that only one replica has (kafsck export --lost). " +
			"Then plan the truncation with --truncate [BROKER:]TOPIC-PARTITION@OFFSET."},
	{Code: finding.AckedRecordsOnlyOn, Traits: Restates, Severities: severities(loss), Meaning: "Committed records are missing from the leader's log, but other replicas still have them.",
		How:            "An unclean election, or a truncation to the high watermark (KIP-101).",
		Kafka:          "A replica that has these records truncates them when it starts as a follower.",
		Do:             "Keep those brokers stopped and save the records that only they have (kafsck export --lost); kafsck loss lists the offsets, evidence and brokers.",
		WhyNotRepaired: chooseCopy,
		DoByHand:       "Keep the brokers that have the records stopped, and save the records (kafsck export --lost). kafsck loss lists the offsets, evidence and brokers."},
	{Code: finding.ReplicaAheadOfLeader, Traits: Restates, Severities: severities(loss), Meaning: "A follower has more records than the leader in the leader's latest epoch.",
		How:            "The leader lost the end of its log in a crash, or a crashed leader was elected again.",
		Kafka:          "The follower truncates to the leader's log end; old versions stop with a fatal error instead.",
		Do:             "Elect the longer replica, or save its records first (see kafsck loss). Do not delete its data as old guides advise, because that loses the records.",
		WhyNotRepaired: "you must choose which replica to keep; kafsck does not truncate a longer replica to match a shorter one"},
	{Code: finding.UncleanElectionEstimate, Traits: Restates, Severities: severities(loss), Meaning: "A replica that lacked records became leader. The finding estimates how many records were lost for each producer acks setting.",
		How:            "unclean.leader.election.enable was true, or an operator forced the election.",
		Kafka:          "The other replicas truncate to where the new epoch starts.",
		Do:             "Save the longer logs before their brokers start; kafsck loss lists the ranges.",
		WhyNotRepaired: "the election cannot be undone; export the lost records from the remaining copies"},
	{Code: finding.EpochSkipsCommittedRange, Traits: Restates, Severities: severities(loss), Meaning: "A new leader epoch starts below the high watermark of an older one, so it replaced committed records.",
		How:            "A replica that joined the ISR too early and then became leader (KAFKA-7128).",
		Kafka:          "Replicas with the older epoch truncate.",
		Do:             "Save the log that still has the older epoch; kafsck loss names the offsets.",
		WhyNotRepaired: chooseCopy},
	{Code: finding.LeaderBatchBadFollowersStuck, Traits: Undecoded | LogEdit, Plan: loss, Severities: severities(loss), Meaning: "The leader's log has a damaged batch at the offset where the followers' logs end. They cannot fetch past it, so only the leader has the later records.",
		How: "Damage on the leader's disk before the batch was replicated (KAFKA-4384, KAFKA-9206).",
		Kafka: "The followers reject the bytes and retry forever. A running leader does not check its own file. " +
			"If an unclean start recovers the segment, it truncates the log at the batch and drops everything after it.",
		Do: "Do not stop this broker uncleanly, and leave .kafka_cleanshutdown in place. The records after the batch exist nowhere else. " +
			"Save them first (kafsck dump --records --offsets); kafsck repair plan then shows what can be removed.",
		WhyNotRepaired: "no other replica among the inputs has the batch",
		DoByHand: "Do not stop this broker uncleanly, and leave .kafka_cleanshutdown in place. The records after the batch exist nowhere else. " +
			"Save them first (kafsck dump --records --offsets)."},
})

// caseCodes are about the inputs as a whole.
var caseCodes = inScope(ScopeCase, []Code{
	{Code: finding.TopicIDMismatch, Plan: damage, Severities: severities(warning, damage), When: "a warning if the cluster metadata has a different id, which means that the directory belongs to an older topic of the same name",
		Meaning:        "Directories of one topic have different topic ids, or several topics share one id.",
		How:            "The topic was deleted and recreated while a broker was down, or partition.metadata was edited or copied.",
		Kafka:          "Renames a directory to -stray if its id is not in the metadata; before 3.6.1 it deletes the directory. A follower with a different id cannot fetch from the leader.",
		Do:             "Compare only directories with the same topic id. If the records prove that it is the same topic, kafsck repair plan writes the other replicas' id (needs --confirm).",
		WhyNotRepaired: "the topic id decides whether the cluster deletes the directory, and the files do not show which id is right",
		DoByHand:       "Compare only directories with the same topic id."},
	{Code: finding.LogOfOtherCluster, Severities: severities(note, warning), When: "a note if the directory has no other topic id than the metadata, and those may be older than the log",
		Meaning: "A log has producer ids that the KRaft metadata have not handed out, or leader epochs for which they have elected no leader.",
		How:     "The directory or its segments were copied from another cluster, or the metadata are older than the log.",
		Kafka: "Hands out the same producer ids again. It can then take a new producer's records for duplicates, and acknowledge them without storing them. " +
			"Leader epochs can go backwards, so that followers and consumers stop.",
		Do: "If the log was copied from another cluster, stop all brokers and run kafsck repair plan --adopt TOPIC, which keeps the offsets and gives the batches other producer ids and epochs. " +
			"If instead the metadata were restored from a backup, use kafsck repair plan --rebuild-metadata.",
		WhyNotRepaired: "another cluster's log needs an adoption, because with only the right topic id Kafka can acknowledge new records without storing them"},
	{Code: finding.TopicsSetAside, Severities: severities(damage), Meaning: "A broker renamed directories to -stray although their topics were never deleted, and no current replica has their records.",
		How:            "The volume of a ZooKeeper broker was formatted for KRaft, the cluster metadata was lost or reformatted, or partition.metadata was missing.",
		Kafka:          "Keeps the directories and serves nothing from them. A client may create an empty topic of the same name.",
		Do:             "Do not delete the -stray directories. Save the records with kafsck export --stray and send them with kafsck-restore, or put the directories back with kafsck repair plan --adopt TOPIC, which keeps the offsets.",
		WhyNotRepaired: "the topics must be created again in the running cluster first"},
	{Code: finding.ClusterIDMismatch, Severities: severities(damage), Meaning: "Brokers that share a topic, or disks of one broker, have different cluster ids in meta.properties.",
		How:            "A volume from another cluster, or a reformatted node.",
		Kafka:          "The broker whose id differs refuses to start or to register.",
		Do:             "Find out which cluster the data belongs to before you change cluster.id in a copy.",
		WhyNotRepaired: "only you know which cluster the disk belongs to"},
	{Code: finding.MetadataStale, Severities: severities(note, warning), When: "a note if the leader was copied while it was running",
		Meaning: "The cluster metadata among the inputs is older than a partition's log, so kafsck has to guess the current leader.",
		How:     "The metadata was copied before the data, comes from an isolated controller, or was restored from a backup.",
		Kafka:   "Is not affected, unless the controllers really have only these metadata.",
		Do: "Add the metadata directory of a controller, or of the broker that was copied last. If no node has newer metadata, as after a restore from a backup, do not start any node, " +
			"because topics that the metadata lack are renamed to -stray. Use kafsck repair plan --rebuild-metadata.",
		WhyNotRepaired: "the files do not show whether newer metadata exist elsewhere"},
	{Code: finding.LeaderNotAmongInputs, Severities: severities(note, warning), When: "a note if only one broker was given, or if the leader was copied while it was running",
		Meaning:        "The current leader's disk is missing, or was copied before its election, so the loss cannot be determined.",
		How:            "Not all brokers were copied.",
		Kafka:          "Kafka is not affected. This finding concerns only the inputs.",
		Do:             "Add that broker's log directory.",
		WhyNotRepaired: "the leader's disk is not among the inputs, and its log decides what the other replicas truncate"},
})
