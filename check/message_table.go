package check

import "kafsck/finding"

// Advice that several rows share.
const (
	keepAll        = "Do not delete or format anything in the log directory."
	keepIntact     = "The files are not at fault, so do not delete any."
	keepIdentity   = "Do not delete or edit meta.properties, and do not format the directory: the broker would lose or abandon its partitions."
	keepMetadata   = "Do not delete __cluster_metadata-0 on a voter, and copy it before any change: a cluster that forgets its topics gives up their directories."
	keepCheckpoint = "Do not delete or empty the file, and do not copy another broker's."
	keepSegments   = "Do not delete segments or .kafka_cleanshutdown: log recovery drops everything after the damage."
	keepZooKeeper  = "Do not delete version-2 unless a majority of the ensemble is intact and running, and never start Kafka with an empty ZooKeeper."
	keepReplicas   = "Do not start a broker that is down, or delete its directories, before the verdict: it may hold the last copy."

	planIt       = "If kafsck reports the damage, kafsck repair plan repairs it. If it reports none, the file has been repaired or replaced since."
	askAllNodes  = "Give kafsck the directories or bundles of all brokers and of a controller."
	askZooKeeper = "Give kafsck ZooKeeper's version-2 directories. It prints the cure for each server."
	cutShort     = " is damaged, usually by a power cut or a full disk."
)

// unknownFailure stands for a failure that no row matches.
var unknownFailure = Message{Codes: failedOnly, Cause: "kafsck does not know this error.", Keep: keepAll,
	Do: "Read the first ERROR of that start and its last \"Caused by\", and remove the cause that they name."}

var failedOnly = codes(finding.StartFailed)

// causeMessages name the cause of a start that fails, or of a log directory that goes offline. The errors of the
// operating system come first, because Kafka wraps them in a message about the file that it was using.
var causeMessages = []Message{
	{"No space left on device", `No space left on device|Disk quota exceeded|not enough space on the disk`, codes(finding.DiskFull, finding.OutOfSpacePattern),
		"The disk of a log directory is full, or has no free inodes.", "Enlarge the volume, or run kafsck usage on the broker to see what can be moved away.", "Do not delete segments or indexes by hand."},
	{"java.nio.file.AccessDeniedException", `AccessDeniedException|Permission denied|Operation not permitted`, codes(finding.FileUnreadable),
		"The broker's user has no permission for a file. A restore or a tool ran as root, or the container runs Kafka as another user.",
		"Give the directory to the user that runs Kafka: chown -R USER:GROUP LOGDIR, then chmod -R u+rwX LOGDIR. In Kubernetes, set fsGroup.", keepIntact},
	{"Input/output error", `Input/output error|Read-only file system|Structure needs cleaning|Stale (NFS )?file handle|unsafe memory access`, codes(finding.StartFailed, finding.LogBytesZeroed),
		"The disk or its file system fails, or is mounted read-only. An unsafe memory access can also mean a full disk.",
		"Look at dmesg and df. If the disk fails, copy it with ddrescue to a new one, and check the copy.", "Do not run fsck on the only copy, and do not format the disk before the other replicas are checked."},
	{"Too many open files", `Too many open files`, failedOnly,
		"The process may not open as many files as it has segments and connections.", "Raise the limit (ulimit -n, or LimitNOFILE for systemd) to at least 100000.", keepIntact},
	{"java.lang.OutOfMemoryError: Map failed", `Map failed`, failedOnly,
		"The process may not map as many files as it has indexes.", "Raise vm.max_map_count well above twice the number of segments.", keepIntact},
	{"java.lang.OutOfMemoryError: Java heap space", `OutOfMemoryError|insufficient memory for the Java|initialization of VM`, codes(finding.StartFailed, finding.ProducersNotCompared),
		"The JVM lacks memory. Many producer ids or a large log.cleaner.dedupe.buffer.size need a large heap.", "Set a heap in KAFKA_HEAP_OPTS that is large enough and fits the machine.", keepIntact},
	{"Failed to create or validate data directory", `create (or validate )?data directory|not a readable log directory|Not a directory|is not a directory|No such directory as|can be created or validated`, failedOnly,
		"A path in log.dirs or metadata.log.dir is not a directory that the broker can use.", "Check the setting, the mount and the owner.", "Do not format a mount point whose volume is missing."},
	{"Failed to acquire lock on file .lock", `Failed to acquire lock on file|OverlappingFileLock|Kafka instance in another process`, failedOnly,
		"Another Kafka process uses this log directory.", "Find it with fuser LOGDIR/.lock and wait for it to end, or give each broker its own log.dirs.",
		"Do not delete .lock: two brokers would then write to the same logs."},
	{"Socket server failed to bind: Address already in use", `failed to bind|BindException|Address already in use|Cannot assign requested address`, failedOnly,
		"Another process has the listener's port, or the address is not one of this machine.", "Find the process with ss -ltnp, or correct listeners.", keepIntact},
	{"The process cannot access the file because it is being used by another process", `being used by another process|user-mapped section open`, failedOnly,
		"On Windows, Kafka cannot rename or delete a file that is open.", "Run Kafka on Linux or in WSL 2, with the log directory on a Linux file system.", keepIntact},

	{"'lost+found' is not in the form of topic-partition", `not in the form of topic-partition|should only contain Kafka topic data`, codes(finding.ForeignDirectory),
		"The log directory holds a folder that is not a partition, such as the lost+found of a new volume.",
		"Move that folder out of the log directory, or remove it with rmdir if it is empty. The lasting cure is a log.dirs below the mount point.", "Do not delete the partitions' directories."},
	{"Duplicate log directories for t-0 are found in both", `Duplicate log directories`, codes(finding.DuplicatePartitionDirs),
		"Two disks of the broker have the same partition, after a disk came back or a move was interrupted.", planIt, "Do not pick one to delete: the smaller one may have the newer records."},
	{"Error while reading checkpoint file leader-epoch-checkpoint", `checkpoint file.{0,400}leader-epoch-checkpoint|LeaderEpochCheckpointFile\$Formatter`, codes(finding.EpochFileMalformed),
		"A partition's leader-epoch-checkpoint" + cutShort, planIt, keepCheckpoint + " With wrong epochs, the replicas can differ for good."},
	{"Error while reading checkpoint file replication-offset-checkpoint", `checkpoint file.{0,400}replication-offset-checkpoint`, codes(finding.WatermarkFileMalformed),
		"The file of the high watermarks" + cutShort, planIt, keepCheckpoint},
	{"Error while reading checkpoint file recovery-point-offset-checkpoint", `checkpoint file.{0,400}recovery-point-offset-checkpoint`, codes(finding.RecoveryPointFileMalformed),
		"The file of the recovery points" + cutShort, planIt, keepCheckpoint},
	{"Error while reading checkpoint file log-start-offset-checkpoint", `checkpoint file.{0,400}log-start-offset-checkpoint`, codes(finding.LogStartFileMalformed),
		"The file of the log start offsets" + cutShort, planIt, keepCheckpoint + " Deleted records would reappear."},
	{"Error while reading checkpoint file cleaner-offset-checkpoint", `checkpoint file.{0,400}cleaner-offset-checkpoint`, codes(finding.CleanerFileMalformed),
		"The file of the cleaner's positions" + cutShort, planIt, keepCheckpoint},
	{"Error while reading partition metadata file", `partition metadata file|partition\.metadata|PartitionMetadataReadBuffer`, codes(finding.PartitionMetadataMalformed),
		"A partition.metadata" + cutShort, planIt, "Do not delete the file: Kafka gives up a directory that has no topic id."},
	{"Malformed line in checkpoint file", `Malformed line in|entries in checkpoint file|version.{0,60}checkpoint file|reading checkpoint file|OffsetCheckpointFile\$Formatter`,
		codes(finding.EpochFileMalformed, finding.WatermarkFileMalformed, finding.RecoveryPointFileMalformed, finding.LogStartFileMalformed, finding.CleanerFileMalformed),
		"The checkpoint file that the message names" + cutShort, planIt, keepCheckpoint},
	{"does not have a topic ID, which is not allowed when running in KRaft mode", `does not have a topic ID`, codes(finding.PartitionMetadataMissing),
		"A partition's directory has no partition.metadata.", planIt, "Do not delete the directory, or one that was renamed to -stray."},
	{"InconsistentTopicIdException", `INCONSISTENT_?TOPIC_?ID|Tried to (assign|record) topic ID|does not match the topic ID`, codes(finding.TopicIDMismatch, finding.ZooKeeperTopicID),
		"A partition.metadata has another topic id than the cluster: the topic was created again, or ZooKeeper was restored.", askAllNodes, "Do not delete partition.metadata or the directory before you know which topic its records belong to."},

	{"Invalid cluster.id in meta.properties", `INCONSISTENT_?CLUSTER_?ID|Invalid cluster\.id|match stored clusterId`, codes(finding.ZooKeeperClusterID, finding.ClusterIDMismatch),
		"The directory belongs to another cluster than ZooKeeper, the controllers or the broker's other disks. Usually ZooKeeper or a controller has lost its data and made a new id.",
		"Check zookeeper.connect and its chroot, or the controllers' addresses, and look for their old data or a backup. If there is none, kafsck repair plan --rebuild-metadata writes new metadata.", keepIdentity},
	{"Stored node id 2 doesn't match previous node id 1", `Stored node id|match stored (broker|node)\.id|Inconsistent(Broker|Node)Id|InconsistentBrokerMetadata|not consistent across log\.dirs`, codes(finding.NodeIDMismatch, finding.ZooKeeperBrokerID),
		"The directory belongs to another node than the configuration names: the id was changed, or a volume is attached to the wrong broker.",
		"Set node.id or broker.id to the id in meta.properties, or attach the right volume.", keepIdentity},
	{"Duplicate directory ID", `Duplicate directory ID|rese?rved directory ID`, codes(finding.DirectoryID),
		"Two log directories have the same directory.id, because a disk or its meta.properties was copied.", "Find out which one is the copy; kafsck explain directory-id says how to give it an id of its own.", keepAll},
	{"Error while reading meta.properties file", `(reading|to read|version in).{0,300}meta\.properties|\.id was not (found|specified)|as a Uuid|as an int\b|find required property`, codes(finding.MetaPropertiesMalformed, finding.MetaPropertiesMissing),
		"A meta.properties is damaged, or is that of a ZooKeeper broker on a KRaft node or the reverse.", "Check process.roles. kafsck prints what belongs into a damaged file.", "Do not format the directory with a new cluster id."},
	{"DUPLICATE_BROKER_REGISTRATION", `DUPLICATE_?BROKER_?REGISTRATION|NodeExists|Error while creating ephemeral|already registered (by|on)`, failedOnly,
		"Another process has this broker's id or address, or the session of its previous run has not ended.", "Check that no other broker has the same id, and wait for the session timeout.", keepIdentity},

	{"Error while reading the Quorum status from the file quorum-state", `Quorum status|File ended prematurely|quorum-state|QuorumStateStore|FileBasedStateStore|Configured voter set|Initialized quorum state`, codes(finding.QuorumState, finding.VoterLostState),
		"quorum-state is damaged, or does not fit controller.quorum.voters.", "Undo any change of the voters. Otherwise kafsck explain quorum-state says when the node can do without the file.", keepMetadata},
	{"Inconsistent snapshot state", `Inconsistent snapshot state|have a last fetch epoch`, codes(finding.MetadataSnapshotMissing, finding.MetadataLogDamaged),
		"The metadata log lacks its beginning, and no snapshot covers it. Files were deleted from __cluster_metadata-0.", askAllNodes, keepMetadata},
	{"Unable to read bootstrap metadata", `bootstrap metadata|bootstrap\.checkpoint|BootstrapDirectory\.readFrom`, codes(finding.BootstrapCheckpointDamaged),
		"The metadata that kafka-storage.sh wrote are damaged or missing.", "Copy bootstrap.checkpoint from another node of the cluster.", keepMetadata},
	{"No MetadataVersion with feature level", `No MetadataVersion with|Unsupported metadata version|support the cluster MetadataVersion|UNSUPPORTED_VERSION|feature.? incompatib|incompatible feature|ZkMigrationState|ZK migrations? (enabled|is no)`, codes(finding.StartUnsafe),
		"This release of Kafka cannot run the cluster's metadata.version, features or migration state.", "Go back to the release that last ran. kafsck predict start --kafka RELEASE shows which releases can.", keepMetadata},
	{"Found unexpected metadata location in data directory", `unexpected metadata location|Duplicate log directory found`, codes(finding.StartUnsafe),
		"metadata.log.dir or log.dirs was changed, or names a directory twice.", "Restore the earlier setting. Without metadata.log.dir, the first of log.dirs holds the metadata.", keepMetadata},
	{"Error loading metadata log record", `metadata log record|MetadataLoader#|Unable to (apply|replay) |new metadata image|raft\.internals\.Records|(Corrupt|Invalid)Record.{0,400}__cluster_metadata`, codes(finding.MetadataLogDamaged, finding.MetadataSnapshotUnusable, finding.MetadataLogDiverges),
		"The node's copy of the cluster metadata is damaged, or contradicts itself.", askAllNodes, keepMetadata},
	{"You have to delete all topics with the property remote.storage.enable=true", `delete all topics with the property|before disabling tiered storage|Tiered Storage functionality is disabled`, codes(finding.StartUnsafe),
		"A topic has remote.storage.enable, and the broker has remote storage off.", "Set remote.log.storage.system.enable=true again, with the settings of its plugin.", "Do not delete the topics, as the message advises, unless you no longer need their records."},

	{"CorruptRecordException: Found record size 0 smaller than minimum record overhead", `CorruptRecordException|CORRUPT_MESSAGE|Record (batch .{0,300})?is (corrupt|invalid)|minimum record overhead|invalid messages during fetch|Invalid magic found|seek past the record`,
		codes(finding.BatchCRCMismatch, finding.LogBytesUnreadable, finding.LogBytesZeroed, finding.ZeroTail, finding.LeaderBatchBadFollowersStuck, finding.InnerRecordInvalid),
		"A segment has damaged or zeroed bytes, from a power cut, a full disk or a failing one. Consumers and followers stop there.", planIt + " Add the other replicas, which supply intact batches.", keepSegments},
	{"CorruptIndexException: Corrupt index found", `CorruptIndexException|Corrupt (time )?index|aborted transaction version|append to a full (time )?index|Trying to roll a new log segment`, codes(finding.IndexPointsNowhere, finding.IndexFullOfZeros, finding.ZeroCapacityIndex, finding.TxnIndexMalformed),
		"An index does not fit its segment.", planIt, "Do not delete the .log files. Without its index, a segment is recovered, which truncates it at any damage."},
	{"InvalidOffsetException: Attempt to append an offset", `InvalidOffsetException|Attempt to append an offset|OffsetOverflowException|Integer overflow for offset|Split operation is only|segment sizes after split|append records from position|OffsetsOutOfOrder|UnexpectedAppendOffset|Unexpected offset in append|Offset mismatch for partition`,
		codes(finding.BaseOffsetOutOfLine, finding.DuplicateOffsets, finding.BatchBelowSegment, finding.SegmentOverlap, finding.SegmentOffsetOverflow),
		"The offsets in a log are out of order. No CRC covers a batch's base offset.", planIt, keepSegments},
	{"Halting because log truncation is not allowed", `log truncation is not allowed`, codes(finding.ReplicaAheadOfLeader),
		"This follower has records that its leader lacks.", askAllNodes, "Do not delete this replica or allow unclean elections: it has the last copy of those records."},
	{"java.nio.file.NoSuchFileException", `NoSuchFileException|No such file or directory`, codes(finding.ActiveSegmentRemoved, finding.SegmentGap, finding.IndexOrphan),
		"A file is missing. If it is in the log directory, something removed it while the broker ran, such as a cleaner of /tmp or of *.log files.",
		"Check the path. Keep log.dirs out of /tmp and away from log rotation.", keepAll},

	{"Timed out waiting for connection while in state: CONNECTING", `ZooKeeperClient\w*Exception|waiting for connection while in state|KeeperErrorCode`, codes(finding.StartFailed, finding.ZooKeeperDamaged),
		"ZooKeeper is down, has no majority, cannot be reached, or refuses the broker.", "Check zookeeper.connect, the credentials and ZooKeeper's own log.", keepZooKeeper},
	{"No snapshot found, but there are log entries", `No snapshot found|find valid snapshots`, codes(finding.ZooKeeperIncomplete), "ZooKeeper has transaction logs, but no intact snapshot.", askZooKeeper, keepZooKeeper},
	{"The current epoch is older than the last zxid", `(current|accepted) epoch.{0,40}(older|less) than|/(current|accepted)Epoch`, codes(finding.ZooKeeperEpoch), "An epoch file of ZooKeeper is empty or outdated.", askZooKeeper, keepZooKeeper},
	{"Unable to load database on disk", `Unable to load database|CRC check failed|Unreasonable length|invalid magic number`, codes(finding.ZooKeeperDamaged, finding.ZooKeeperIncomplete, finding.ZooKeeperEpoch),
		"A file of ZooKeeper" + cutShort, askZooKeeper, keepZooKeeper},

	{"Failed to load SSL keystore", `SSL (key|trust)store|keystore password|JAAS configuration|LoginException|(Ssl|Sasl)AuthenticationException|an authentication exception|CLUSTER_?AUTHORIZATION`, failedOnly,
		"A key store, a password or a login of the broker is wrong or has expired.", "Correct the ssl and sasl settings that the message names.", keepIntact},
	{"java.lang.ClassNotFoundException", `ClassNotFound|NoClassDefFound|NoSuchMethodError|UnsupportedClassVersion|UnsatisfiedLink`, failedOnly,
		"A plugin or a library is missing, or does not fit this release of Kafka or Java.", "Correct the class path or the Java version.", keepIntact},
	{"ConfigException: Invalid value for configuration", `ConfigException|Invalid value .{0,200}for configuration|Missing required configuration|requirement failed|KafkaConfig\.validate`, failedOnly,
		"A setting is invalid or missing.", "Correct the setting that the message names, in server.properties or in the container's environment.", keepIntact},
	{"NumberFormatException: For input string", `NumberFormatException`, codes(finding.BadSegmentName, finding.EpochFileMalformed, finding.PartitionMetadataMalformed),
		"A file in a partition's directory ends in .log or .index but is not named after an offset, or a checkpoint has no number where one belongs.",
		"kafsck names the file. Move a foreign file out of the log directory.", "Do not delete files whose names have 20 digits."},
}

// runningMessages are what clients and running brokers report because of a finding. None of them stops a start.
var runningMessages = []Message{
	{"OffsetOutOfRangeException: Fetch position is out of range", `OFFSET_?OUT_?OF_?RANGE|(position|offsets?).{0,400}out of range`, codes(finding.UncleanElectionEstimate, finding.ReplicaFarBehindOwnHW, finding.RetentionEmptiesLog, finding.TimestampInSeconds),
		"The consumer's position is not in the log. Usually retention has overtaken the group. A position above the log end means that records were lost.",
		"kafsck groups on the same inputs shows which it is, and prints the reset.", "Do not delete the group or reset it to the latest offset: that skips records."},
	{"Truncating to offset 100 below high watermark 200", `below high watermark|LogTruncationException|truncation detected|truncated partitions|UNCLEAN partition change|unclean (leader )?election|potential data loss`,
		codes(finding.AckedRecordsOnlyOn, finding.UncleanElectionEstimate, finding.ReplicaAheadOfLeader, finding.Divergence),
		"A replica that lacked committed records became the leader, after an unclean election or a power cut.", askAllNodes + " Hurry: truncated segments are deleted after a minute.", keepReplicas},
	{"LEADER_NOT_AVAILABLE", `LEADER_?NOT_?AVAILABLE|NOT_?ENOUGH_?REPLICAS|fewer in-sync replicas|insufficient to satisfy the min\.isr|NOT_?LEADER_?(OR_?FOLLOWER|FOR_?PARTITION)`, codes(finding.ReplicasMissing, finding.LeaderNotAmongInputs),
		"The partition has no leader or too few in-sync replicas, because brokers are down. For a few seconds after an election this is normal.", askAllNodes, "Do not force an unclean election or delete a replica before the verdict shows what that loses."},
	{"UnknownTopicOrPartitionException", `UNKNOWN_?TOPIC_?(OR_?PARTITION|ID)|marked stray|stray (log|partition)|-stray\b`, codes(finding.TopicsSetAside, finding.LeftoverDirectory, finding.ZooKeeperTopicMissing),
		"The cluster does not know the topic: it was deleted or never created, or the metadata were lost.", askAllNodes, "Do not delete -stray or -delete directories, and do not create the topic again yet."},
	{"OutOfOrderSequenceException", `OUT_?OF_?ORDER_?SEQUENCE|UNKNOWN_?PRODUCER_?ID|INVALID_?PRODUCER_?EPOCH|CorruptSnapshot|Snapshot is corrupt`, codes(finding.UncleanElectionEstimate, finding.ProducerSnapshotContent, finding.ProducerSnapshotCorrupt, finding.ProducerEpochRegression),
		"The leader's state of a producer differs from the producer's own: records were lost or have expired, a snapshot is wrong, or a transaction timed out.", askAllNodes, keepReplicas},
	{"UNSTABLE_OFFSET_COMMIT", `UNSTABLE_?OFFSET|unstable offsets|last stable offset|PartitionsWithLateTransactions`, codes(finding.HangingTransaction),
		"A transaction stays open, so read_committed consumers cannot go on.", "kafsck txns on the same inputs shows whether it hangs, and prints the command that ends it.", "Do not delete producer snapshots or .txnindex files."},
	{"COORDINATOR_LOAD_IN_PROGRESS", `COORDINATOR_?(LOAD_?IN_?PROGRESS|NOT_?AVAILABLE)|Error loading (offsets|transactions) from`, codes(finding.BatchCRCMismatch, finding.CleanerStuckBefore),
		"If this lasts, a partition of __consumer_offsets or __transaction_state has no leader, is damaged, or is no longer compacted.", askAllNodes, "Do not delete those partitions: every group on them would lose its position."},
	{"Marking its partition as uncleanable", `uncleanable|LogCleaningException|Resetting first dirty offset`, codes(finding.CleanerStuckBefore, finding.CleanerPositionOutOfRange),
		"The log cleaner has met damage or a wrong position, and skips the partition.", planIt, keepSegments},
}

// effectMessages say that the broker gives up. An earlier error may name a more exact cause.
var effectMessages = []Message{
	{"No readable meta.properties files found.", `No readable meta\.properties|No .?meta\.properties.? found|meta\.properties.? could not be loaded|not (to be )?formatted`, codes(finding.MetaPropertiesMissing),
		"The log directory has no meta.properties: it is new, its volume is not mounted, log.dirs is wrong, or the file was deleted.",
		"A new directory must be formatted first, with kafka-storage.sh format and the cluster's id. If it should hold data, check the mount and log.dirs; kafsck prints what belongs into a lost file.",
		"Do not format a directory of an existing cluster with a new cluster id or with --standalone."},
	{"Shutting down because we were unable to register with the controller quorum", `unable to register with the controller|waiting for the (controller to acknowledge|broker to catch up|initial broker metadata)|concurrent\.CancellationException$`, codes(finding.StartFailed, finding.VoterLostState),
		"The broker found no active controller in time: most controllers are down, or their addresses are wrong.", "Check the controllers' logs, and controller.quorum.voters or controller.quorum.bootstrap.servers.", keepMetadata},
	{"Shutdown broker because all log dirs have failed", `Shutdown broker because|Stopping serving (replicas|logs) in dir|KAFKA_?STORAGE_?(Exception|ERROR)|Disk error|offline log dir|Error while .{0,300} in (log )?dir|I/O error in metadata log`,
		codes(finding.DiskFull, finding.FileUnreadable, finding.EpochFileMalformed, finding.WatermarkFileMalformed, finding.RecoveryPointFileMalformed),
		"An I/O error took a log directory offline. The usual causes are a full disk, a wrong owner, a damaged checkpoint and a failing disk.",
		"The first ERROR before this line names the cause. Give kafsck the entire server.log.", "Do not delete the log directory, as many guides advise: it may hold the only copy of records."},
}

// gaveUp is of use only for a pasted line. In a log, the exception after it says more.
var gaveUp = Message{"Exiting Kafka due to fatal exception", `Exiting Kafka|Fatal error during \w+ startup|fatal fault|fatal error while waiting`, failedOnly,
	"This line only says that the broker gives up. The exception after it, or the first ERROR of that start, has the cause.", unknownFailure.Do, keepAll}
