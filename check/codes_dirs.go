package check

import "kafsck/finding"

// dirCodes are about the files, identities and metadata of nodes, rather than about a single log.
var dirCodes = inScope(ScopeLogDir, []Code{
	{Code: finding.FileUnreadable, Severities: severities(damage), Meaning: "The owner of the log directory may not read some files or directories, or may not write those that Kafka opens for writing.",
		How:   "A restore, an upgrade or a tool ran as another user, or someone ran chmod. The contents may be intact.",
		Kafka: "Opening fails with an IOException: the log directory goes offline, and with one log directory the broker stops. A .log is opened when its partition is loaded.",
		Do: "In the copy that you will start, give everything to the broker's user: chown -R USER:GROUP LOGDIR, then chmod -R u+rwX LOGDIR. " +
			"Files that kafsck itself could not read are reported separately as errors.",
		WhyNotRepaired: "a repair does not change permissions"},
	{Code: finding.DiskFull, Severities: severities(warning, damage), When: "a warning if the broker still runs, if space has been freed, or if the disk holds several brokers",
		Meaning:        "The file system of a log directory has less than 1% and less than 1 GiB free, or no free inodes, or the server log shows that a write found no space.",
		How:            "A topic grew faster than its retention allows for, partitions were moved here, or other files share the disk.",
		Kafka:          "Takes the log directory offline at the first failed write, and stops if it was the last one or holds the metadata log. A start fails in the same way, before retention frees anything.",
		Do:             "Enlarge the volume, or run kafsck usage on the broker: it shows what to move away and which setting keeps the disk from filling again. Do not delete files by hand.",
		WhyNotRepaired: "a repair frees no space"},
	{Code: finding.RecoveryWillScan, Normal: true, Severities: severities(note), Meaning: "The next start is unclean, and the broker must scan older segments as well as the active ones before it serves clients.",
		How: "The broker was killed while its recovery points were out of date. Kafka writes them once a minute, at a clean shutdown, and after loading all logs. " +
			"If a start is killed before that, the next one repeats the scan.",
		Kafka: "Scans each log from the segment with its recovery point to the end, and rebuilds the indexes. " +
			"It works on num.recovery.threads.per.data.dir logs at a time. Then it writes the new recovery points.",
		Do: "Let the start finish; raise the timeout of whatever restarts the broker. " +
			"kafsck check --level batches checks every CRC beforehand and changes nothing. " +
			"Do not raise recovery points by hand, because that would hide any damage. kafsck repair plan --all raises them after such a check."},
	{Code: finding.StartUnsafe, Severities: severities(damage), Meaning: "The next start fails, may fail or drops records, for a reason that no other finding covers.",
		How:   "A meta.properties that contradicts the cluster metadata, or a combination of faults that are each harmless.",
		Kafka: "Stops, takes the log directory offline, or serves only some of the records in the files.",
		Do:    "Copy the directory before any start, and correct the named file. kafsck predict start shows what a start does."},
	{Code: finding.StartFailed, Scope: ScopeBroker, Severities: severities(damage), Meaning: "The server log shows that the broker's last start failed, or that a log directory went offline after it.",
		How:            "The finding quotes Kafka's message and names its cause. The files may be intact, as with a wrong owner, a wrong setting or a port that is in use.",
		Kafka:          "Fails in the same way until the cause is removed.",
		Do:             "Remove the cause that the message names. Do not delete or format anything in the log directory to get past it. The finding ends once the log shows a successful start.",
		WhyNotRepaired: "it comes from the server log; damage to the files has findings of its own"},
	{Code: finding.JournalReadOffset, Severities: severities(note, damage), When: "a note if the offset is in the journal",
		Meaning: "The committed read offset of Graylog's journal is not a number, or lies beyond the end of the journal.",
		How:     "A power cut or a full disk, or segments were deleted while graylog2-committed-read-offset was kept.",
		Kafka:   "Is not involved. Graylog does not start without a number, and skips new messages up to an offset that is too high.",
		Do:      "Stop Graylog, and correct the file as the finding says. Do not delete the journal, which holds the unprocessed messages."},
	{Code: finding.ForeignFiles, Severities: severities(note), Meaning: "Partition directories hold files that are not Kafka's.",
		How:   "Backups made by hand, log rotation, or an interrupted copy.",
		Kafka: "Ignores them. Neither retention nor a restart frees their space.",
		Do:    "Check their contents, then move them out of the log directory."},
	{Code: finding.DeletedFilesRemain, Normal: true, Severities: severities(note), Meaning: "Files that were renamed to .deleted still take up space.",
		How:   "Normal for a minute after retention, compaction or a truncation. They stay if the broker stops first, or if their directory is renamed meanwhile (KAFKA-16424).",
		Kafka: "Tries to remove them once, after file.delete.delay.ms. After that, only a restart removes them.",
		Do:    "If the files remain on a running broker, restart it. Run kafsck predict start first, because they may be the last copy of lost records."},
	{Code: finding.DirectoryID, Scope: ScopeCase, Severities: severities(note, warning, damage), When: "a note if a directory has no id yet; a warning if two disks of a broker may be copies of the same disk",
		Meaning: "The directory.id of a log directory is a reserved value, duplicates that of another directory, or is missing although the broker's other directories have one.",
		How:     "A disk or volume was cloned, or meta.properties was copied from another directory.",
		Kafka:   "Kafka 3.7 and later refuse to start with a reserved directory.id, or with the same id in two log directories (\"Duplicate directory ID\"). Older versions do not check.",
		Do: "A clone of another broker's disk must be replaced by an empty, newly formatted directory. Otherwise, in the copy that you will start, delete the directory.id line of the cloned directory. Kafka 3.7 and later then write a new one. " +
			"Do not do this in the metadata directory of a voter with kraft.version 1, because the quorum identifies the voter by that id (kafsck " +
			"explain voter-directory-mismatch). kafsck ls shows what each directory contains.",
		WhyNotRepaired: "the id identifies the disk to the controller, and only you know which disk this is"},
	{Code: finding.NodeIDMismatch, Scope: ScopeCase, Severities: severities(damage), Meaning: "The log directories in one broker's folder have different node ids in meta.properties, or a disk was cloned and its id edited.",
		How:            "A volume was attached to the wrong broker, meta.properties was copied from another broker, or the inputs were placed in the wrong folder.",
		Kafka:          "Refuses to start (\"Stored node id doesn't match\").",
		Do:             "Find out whose partitions the directory holds before you change anything: kafsck ls lists them, and kafsck history shows who had which replica. If the copies were only misplaced, use one folder per broker.",
		WhyNotRepaired: "only you know which node the disk belongs to"},
	{Code: finding.BootstrapCheckpointDamaged, Severities: severities(damage), Meaning: "bootstrap.checkpoint is damaged: a CRC, the header, the footer or a record is invalid.",
		How: "A power cut, a full disk, or a bad copy.",
		Kafka: "Reads the file at startup, and fails to start if a record cannot be decoded. The content matters only to a cluster that has no metadata log yet. " +
			"Kafka 4.3 reads the file only if the metadata directory has no 00000000000000000000-0000000000.checkpoint.",
		Do: "Replace it with the file from another node of the cluster, in the copy that you will start. kafsck dump shows its contents."},
	{Code: finding.MetadataSnapshotMissing, Traits: MetadataSnapshot | MetadataFile, Severities: severities(damage), Meaning: "The metadata log starts above offset 0, and no snapshot in this directory covers the earlier offsets.",
		How:            "Snapshots deleted by hand to free space, or not restored.",
		Kafka:          "Refuses to open the log: \"Inconsistent snapshot state\". The node does not start.",
		Do:             "Copy the snapshot from another node of the same cluster. Snapshots with the same end offset and epoch are equivalent on all nodes. Otherwise refetch all the metadata. " + rebuildNode,
		WhyNotRepaired: metadataFromQuorum},
	{Code: finding.MetadataSnapshotUnusable, Traits: MetadataSnapshot | MetadataFile, Severities: severities(damage), Meaning: "A snapshot of the cluster metadata has damaged batches, no header, or no footer.",
		How:   "A power cut, a full disk, a bad copy, or bit rot.",
		Kafka: "Opens the directory without an error if a snapshot's file name covers the log start. It then fails when it loads the newest snapshot.",
		Do: "If an older snapshot is intact and the log continues from it, move the damaged one away in the copy that you will start. " +
			"Otherwise copy it from another node, or refetch all the metadata. " + rebuildNode,
		WhyNotRepaired: metadataFromQuorum},
	{Code: finding.MetadataSnapshotConflict, Traits: MetadataSnapshot | MetadataFile, Severities: severities(damage), Meaning: "A snapshot contradicts the metadata log next to it: the raft epoch differs, or the content differs from a replay of the log.",
		How:            "A snapshot restored from a different time or node, a changed record, or a bug.",
		Kafka:          "Does not compare them. A node that starts from the snapshot ends up with different metadata than one that replays the log.",
		Do:             "Compare with the other nodes (pass all their directories to kafsck check and kafsck history), then let this one refetch the metadata. " + rebuildNode,
		WhyNotRepaired: metadataFromQuorum},
	{Code: finding.MetadataLogDiverges, Traits: MetadataFile, Scope: ScopeCase, Severities: severities(warning, damage), When: "a warning if the raft epochs differ and no snapshot covers the records, which means that a failed leader left uncommitted records",
		Meaning: "Copies of the metadata log hold different records at the same offset.",
		How: "A record was changed on one disk along with its CRC, or a directory was restored from another time. " +
			"A voter that lost its state and voted twice, or a failed leader with uncommitted records, can also cause it.",
		Kafka:          "Does not compare records. The node replays its own copy, and fails at every start if a record contradicts its state.",
		Do:             "Do not try to skip the record that differs. This node must refetch the metadata. " + rebuildNode,
		WhyNotRepaired: metadataFromQuorum},
	{Code: finding.VoterLostState, Scope: ScopeCase, Severities: severities(note, warning, loss), When: "loss if the node is or may be a voter; a warning if its role is unknown, only quorum-state is missing, or a voter's metadata directory is " +
		"not among the inputs; a note if the node is only a broker",
		Meaning: "A formatted node no longer has a metadata log or a record of its votes.",
		How:     "The metadata directory was wiped, not restored, or its volume was replaced (KAFKA-12181).",
		Kafka:   "Starts as if the node had never voted: it may vote again in the same epoch. With one more node down, an election may lose committed metadata.",
		Do: "Do not treat this as a new node. Keep it stopped, and save the other voters' metadata directories. " +
			"With dynamic voters (kraft.version 1), run kafka-metadata-quorum.sh remove-controller with its old directory.id. " +
			"Then format it with --no-initial-controllers, never with --standalone. Start the node, and run add-controller once it has caught up. With static voters, start it only when two conditions hold. " +
			"First, the others have elected a leader since it stopped (describe --status shows a higher LeaderEpoch), so its forgotten vote no longer counts. " +
			"Second, a majority of all voters have zero lag (describe --replication). Do one node at a time. " +
			"If the other voters are not a majority, no safe procedure is documented, so keep every copy.",
		WhyNotRepaired: "a voter that lost its state may vote twice in one epoch, which can lose committed metadata"},
	{Code: finding.QuorumLeaderConflict, Scope: ScopeCase, Severities: severities(damage), Meaning: "One raft epoch has two different leaders. The quorum-state files of two nodes disagree, or one disagrees with the metadata log.",
		How:   "A voter forgot its vote and voted twice, or quorum-state was copied from another node or time.",
		Kafka: "Does not notice unless the nodes communicate in that epoch.",
		Do:    "Compare the metadata logs (kafsck history): the epoch's LEADER_CHANGE record names its leader. The node that disagrees must refetch the metadata. " + rebuildNode},
	{Code: finding.VoterDirectoryMismatch, Scope: ScopeCase, Severities: severities(warning, damage), When: "damage if no majority is left", Meaning: "A voter's directory.id in the quorum differs from the one in its metadata directory (kraft.version 1).",
		How:   "The disk was reformatted, or metadata.log.dir was moved.",
		Kafka: "Treats the node as an observer instead of a voter, so the quorum has one voter fewer than it lists (KIP-853).",
		Do:    "Remove the old voter and add the new one: kafka-metadata-quorum.sh remove-controller, then add-controller."},
	{Code: finding.ReplicasMissing, Scope: ScopeBroker, Severities: severities(warning), Meaning: "The cluster metadata assigns replicas to a broker, but they are not in that broker's log directories among the inputs.",
		How: "A disk was replaced, formatted, emptied, not mounted, or left out of the copy. kafsck ignores replicas that are being added, and those that a hot copy may have missed.",
		Kafka: "Creates empty replicas at the next start and fetches them from their leaders. If a log directory fails to load, they stay offline. " +
			"Until they catch up, these partitions have one replica fewer. If an empty replica is elected, the others truncate their logs.",
		Do:             "If a disk was left out of the copy, add it. Otherwise keep the other replicas up, start this broker after them, and wait until it is back in the ISR before you stop another one.",
		WhyNotRepaired: "a broker fetches missing replicas from their leaders"},
	{Code: finding.OutOfSpacePattern, Scope: ScopeBroker, Severities: severities(warning), Meaning: "Several partitions on one disk show signs that it was full: partly written batches at the log ends, and empty producer snapshots or unfinished checkpoints.",
		How: "The disk was full (KAFKA-13773).",
		Kafka: "Takes the log directory offline at the first failed write. The next unclean start truncates the partly written batches and rebuilds the rest. " +
			"A start with a clean shutdown marker does not check.",
		Do: "Free some space before the start. kafsck repair plan removes the partly written batches. " +
			"A start without .kafka_cleanshutdown removes them too, but it also truncates logs at any other damage (see kafsck predict start). " +
			"The findings for the individual partitions have this same cause.",
		WhyNotRepaired: "it summarises other findings, which are planned separately",
		DoByHand:       "Make room on the disk before the broker starts."},
	{Code: finding.RemoteSegmentNotInLineage, Scope: ScopeCase, Severities: severities(warning), Meaning: "A segment in the remote tier has leader epochs that do not match those of the local log.",
		How:            "An unclean election after the segment was copied. Older releases also misjudged valid segments this way (KAFKA-16511, KAFKA-15241).",
		Kafka:          "Does not serve those offsets from the segment, and never deletes it by retention, so the segment stays in remote storage.",
		Do:             "Do not delete the segment yet. It may be the last copy of acknowledged records, and kafsck loss shows whether it is. kafsck epochs shows the log's epochs.",
		WhyNotRepaired: "kafsck does not change remote storage"},
	{Code: finding.RemoteSegmentsNotChecked, Normal: true, Scope: ScopeCase, Severities: severities(note), Meaning: "A partition has segments in the remote tier, and nothing among the inputs lists them.",
		How:   "__remote_log_metadata is not among the inputs.",
		Kafka: "Kafka is not affected. This finding concerns only the inputs.",
		Do:    "Add the brokers that hold __remote_log_metadata, or give a list: kafsck check --remote-segments PARTITION=FILE."},
	{Code: finding.RemoteIndexCacheCorrupt, Plan: warning, Severities: severities(warning), Meaning: "A file in remote-log-index-cache is not a valid index: its entries are incomplete or out of order.",
		How:      "A crash while the index was downloaded, or a bad file in the remote store (KAFKA-15511, KAFKA-15401).",
		Kafka:    "Current releases check the index on load and download it again. Older releases keep the invalid index, so every read of that segment fails.",
		Do:       "The file is a cache: kafsck repair plan removes it, and the broker refetches it. Local segments are not affected. If the finding recurs, the index in the remote store is bad.",
		DoByHand: "Local segments are not affected. If the finding recurs, the index in the remote store is bad."},
})
