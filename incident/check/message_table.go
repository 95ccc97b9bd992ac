package check

import (
	"kafsck/format/serverlog"
	"kafsck/incident/finding"
)

// Advice that several rows share.
const (
	keepAll        = "Do not delete or format anything in the log directory."
	keepIntact     = "The files are not at fault, so do not delete any."
	keepIdentity   = "Do not delete or edit meta.properties, and do not format the directory: the broker would lose or abandon its partitions."
	keepMetadata   = "Do not delete __cluster_metadata-0 on a voter, and copy it before any change: a cluster that forgets its topics gives up their directories."
	keepCheckpoint = "Do not delete or empty the file, and do not copy another broker's."
	keepSegments   = "Do not delete segments or .kafka_cleanshutdown: log recovery drops everything after the damage."
	keepZooKeeper  = "Do not delete version-2 unless a majority of the ensemble is intact and running, and never start Kafka with an empty ZooKeeper."
	keepStrays     = "Do not delete -stray or -delete directories, and do not create the topic again yet."
	keepReplicas   = "Do not start a broker that is down, or delete its directories, before the verdict: it may hold the last copy."

	planIt           = "If kafsck reports the damage, kafsck repair can repair it. If it reports none, the file has been repaired or replaced since."
	askAllNodes      = "Give kafsck the directories or bundles of all brokers and of a controller."
	askZooKeeper     = "Give kafsck ZooKeeper's version-2 directories. It prints the repair for each server."
	askVerdict       = "Give kafsck the log directory. It prints the steps."
	planWithReplicas = planIt + " Add the other replicas, which supply intact batches."
	readFirstError   = "Read the first ERROR of that start and its last \"Caused by\", and remove the cause that they name."
	cutShort         = " is damaged, usually by a power cut or a full disk."
)

// Wordings and contexts that several rows share.
const (
	accessDenied = `AccessDeniedException|Permission denied|Operation not permitted`
	noSuchFile   = `NoSuchFileException|No such file or directory`
	segmentFile  = `\d{20}\.(log|index|timeindex|txnindex|snapshot)`
	inLogDir     = segmentFile + `|(offset|epoch)-checkpoint|partition\.metadata|meta\.properties|[/\\]\.lock\b|\.kafka_cleanshutdown|bootstrap\.checkpoint|__cluster_metadata|` +
		` in (log )?dir |data directory|kafka\.[\w.]*\bLogManager|kafka-logs|kafka/data`
	badCheckpoint   = `(reading|Malformed line in|entries in|version of the) (offset )?checkpoint file`
	inZooKeeperData = `version-2|FileTxn|FileSnap|ZKDatabase`
	cutByRecovery   = `Found invalid messages in log segment|Corruption found in segment`
	fromProducer    = `produce (response|request)|\bProducer\b|error when sending|processing append operation|appendAsLeader`
)

// unknownFailure stands for a failure that no row matches.
var unknownFailure = Message{Codes: failedOnly, Cause: "kafsck does not know this error.", Keep: keepAll, Do: readFirstError}

// stoppedInRecovery is known from the order of the messages, and not from any one of them.
var stoppedInRecovery = Message{Says: "Loading logs from log dirs", Codes: failedOnly,
	Cause: "Something stops the node before it has loaded its logs, such as a liveness probe, a start timeout or a memory limit.",
	Do:    "Give the node more time: add a startup probe, or raise TimeoutStartSec for systemd. A higher num.recovery.threads.per.data.dir shortens the recovery.",
	Keep:  "Do not delete segments, and do not create .kafka_cleanshutdown to skip the recovery."}

var idInUse = Message{"DUPLICATE_BROKER_REGISTRATION", saying(`DUPLICATE_?BROKER_?REGISTRATION|broker is already registered on|listeners are already registered by`).
	orIn(`NodeExists|Error while creating ephemeral`, `/brokers/ids|registerBroker|CheckedEphemeral|Exiting Kafka|KafkaServer startup`).unless(`ephemeral at /controller|DUPLICATE_BROKER_REGISTRATION.*Error starting \w`), failedOnly,
	"The session of this broker's previous run has not ended, which is normal for some seconds after a kill. If it lasts, another process has its id or address.",
	"Wait for the session timeout, and check that no other broker has the same id.", keepIdentity}

var failedOnly = codes(finding.StartFailed)

// causeMessages name the cause of a start that fails, or of a log directory that goes offline. The errors of the
// operating system come early, because Kafka wraps them in a message about the file that it was using. The class of an
// exception is never enough, unless Kafka throws it for one cause only.
var causeMessages = []Message{
	{"Failed to load SSL keystore", saying(`Failed to load (PEM )?SSL (key|trust)store|time of key store could not|keystore password was incorrect|Keystore was tampered|Invalid PEM (key|trust)store`).
		orIn(accessDenied+`|`+noSuchFile, `\.(jks|p12|pfx|pem)\b`), failedOnly,
		"A key store or trust store cannot be read: its path, permissions, type or password is wrong.", "Check the file that the message names, and the ssl settings for it.", keepIntact},
	{"Error opening log file 'kafkaServer-gc.log'", saying(`Error opening log file|Invalid -Xlog option`), failedOnly,
		"The JVM cannot write its GC log, or refuses the option for it.", "Let LOG_DIR name a folder that Kafka's user can write and that has space, or correct KAFKA_GC_LOG_OPTS.", keepIntact},
	{"The process cannot access the file because it is being used by another process", saying(`being used by another process|user-mapped section open`).
		orIn(`AccessDeniedException: [^>]{0,400}\\[^>]{0,400} -> `, inLogDir+`|-(delete|stray|future)\b`).
		orIn(`FileSystemException: [a-z]:\\`, `另一个程序正在使用此文件`), failedOnly,
		"On Windows, Kafka cannot rename or delete a file that is open, or a folder with such a file.", "Run Kafka on Linux or in WSL 2, with the log directory on a Linux file system.", keepIntact},
	{`AccessDeniedException: D:\data\__cluster_metadata-0\00000000000000000100-0000000001.checkpoint.deleted`, saying(`AccessDeniedException: [a-z]:\\.{0,400}\d{20}-\d{10}\.checkpoint`), failedOnly,
		"On Windows, Kafka cannot delete an old snapshot of the metadata, probably because it has made that file read-only.",
		"Clear the read-only attribute of the snapshots in __cluster_metadata-0 with attrib -R. Newer snapshots get it again, so run Kafka on Linux or in WSL 2.", keepMetadata},
	{"AccessDeniedException: /data/t-0 -> /data/t-0.ID-delete", saying(`AccessDeniedException: \S+ -> \S+-(delete|stray)\b`), failedOnly,
		"Kafka cannot rename a partition's directory. Either the volume is a folder of Windows, or Kafka's user may not write the log directory.",
		"In a container or in WSL, move the log directory to a Linux file system. Otherwise check its owner.", keepIntact},
	{"No space left on device", saying(`No space left on device|Disk quota exceeded|not enough space on the disk`), codes(finding.DiskFull, finding.OutOfSpacePattern),
		"A disk is full, or has no free inodes.", "Enlarge the volume. If it has a log directory, run kafsck usage on the broker to see what can be moved away.", "Do not delete segments or indexes by hand."},
	{"java.nio.file.AccessDeniedException: /data/t-0/00000000000000000000.log", sayingIn(accessDenied, inLogDir).orIn(`AccessDeniedException: \S+-\d+( |$)`, ``).
		orIn(`Could not read file`, inLogDir+`|LogLoader`).unless(`\b[a-z]:\\|version-2`), codes(finding.FileUnreadable),
		"The broker's user has no permission for a file. A restore or a tool ran as root, or the container runs Kafka as another user.",
		"Give the directory to the user that runs Kafka: chown -R USER:GROUP LOGDIR, then chmod -R u+rwX LOGDIR. In Kubernetes, set fsGroup.", keepIntact},
	{"Input/output error", saying(`Input/output error|Structure needs cleaning|Stale (NFS )?file handle|unsafe memory access`).orIn(`Read-only file system`, inLogDir), codes(finding.StartFailed, finding.LogBytesZeroed, finding.DiskFull),
		"The disk or its file system fails, or is mounted read-only. An unsafe memory access can also mean a full disk.",
		"Look at dmesg and df. If the disk fails, copy it with ddrescue to a new one, and check the copy.", "Do not run fsck on the only copy, and do not format the disk before the other replicas are checked."},
	{"Too many open files", saying(`Too many open files`), failedOnly,
		"The process may not open as many files as it has segments and connections.", "Raise the limit (ulimit -n, or LimitNOFILE for systemd) to at least 100000.", keepIntact},
	{"java.lang.OutOfMemoryError: Map failed", saying(`\bMap failed`), failedOnly,
		"The process may not map as many files as it has indexes.", "Raise vm.max_map_count well above twice the number of segments, and use a 64-bit JVM.", keepIntact},
	{"java.lang.OutOfMemoryError: unable to create native thread", saying(`unable to create (new )?native thread|pthread_create failed|Cannot create (worker )?(GC|VM) thread`), failedOnly,
		"The process has reached a limit on threads or on memory outside the heap.", "Check ulimit -u, TasksMax for systemd, and the limits of the container. A larger heap does not help.", keepIntact},
	{"There is insufficient memory for the Java Runtime Environment to continue", saying(`insufficient memory for the Java|Could not reserve enough space for|os::commit_memory\(`), failedOnly,
		"The system refuses the JVM more memory or more mappings.", "Give the machine or container more memory, or lower the heap in KAFKA_HEAP_OPTS. With many segments, check vm.max_map_count.", keepIntact},
	{"java.lang.OutOfMemoryError: Java heap space at NetworkReceive.readFrom", sayingIn(`OutOfMemoryError: Java heap space`, `NetworkReceive\.readFrom`), failedOnly,
		"A message from the network does not fit the heap. Often one side uses TLS and the other does not, so that the size is misread.", "Compare security.protocol with the listener before you raise the heap.", keepIntact},
	{"java.lang.OutOfMemoryError: Java heap space", saying(`Java heap space|GC overhead limit exceeded`), codes(finding.StartFailed, finding.ProducersNotCompared),
		"The heap is full. On a broker, many producer ids or a large log.cleaner.dedupe.buffer.size need a large one.", "Set a heap in KAFKA_HEAP_OPTS that is large enough and fits the machine.", keepIntact},
	{"Failed to create or validate data directory", saying(`Failed to create (or validate )?data directory|not a readable log directory|No such directory as|can be created or validated`).orIn(`Not a directory`, inLogDir), failedOnly,
		"A path in log.dirs or metadata.log.dir is not a directory that the broker can use.", "Check the setting, the mount and the owner.", "Do not format a mount point whose volume is missing."},
	{"Failed to acquire lock on file .lock", saying(`Failed to acquire lock on file|Kafka instance in another process`).orIn(`OverlappingFileLock`, `LogManager|RaftManager`), failedOnly,
		"Another Kafka process uses this log directory.", "Find it with fuser LOGDIR/.lock and wait for it to end, or give each broker its own log.dirs.",
		"Do not delete .lock: two brokers would then write to the same logs."},
	{"Socket server failed to bind: Address already in use", saying(`Socket server failed to bind|Address already in use`).orIn(`BindException`, `SocketServer|Acceptor`), failedOnly,
		"Another process has the port, or the address is not one of this machine.", "Find the process with ss -ltnp, or correct listeners. The port can also be that of JMX_PORT or of an agent in KAFKA_OPTS.", keepIntact},

	{"'lost+found' is not in the form of topic-partition", saying(`not in the form of topic-partition|should only contain Kafka topic data`), codes(finding.ForeignDirectory),
		"The log directory holds a folder that is not a partition, such as the lost+found of a new volume.",
		"If that folder has a meta.properties or partitions, it is the real log directory, so point log.dirs at it. Otherwise move it out, or remove it with rmdir if it is empty.",
		"Do not point log.dirs at a new folder unless you move all data there: a container would format it and start empty."},
	{"Duplicate log directories for t-0 are found in both", saying(`Duplicate log directories`), codes(finding.DuplicatePartitionDirs),
		"Two disks of the broker have the same partition, after a disk came back or a move was interrupted.", planIt, "Do not pick one to delete: the smaller one may have the newer records."},
	{"Error while reading checkpoint file leader-epoch-checkpoint", saying(badCheckpoint + `.{0,400}leader-epoch-checkpoint|LeaderEpochCheckpointFile\$Formatter`).unless(noSuchFile), codes(finding.EpochFileMalformed),
		"A partition's leader-epoch-checkpoint" + cutShort, planIt, keepCheckpoint + " With wrong epochs, the replicas can differ for good."},
	{"Error while reading checkpoint file replication-offset-checkpoint", saying(badCheckpoint + `.{0,400}replication-offset-checkpoint`).unless(noSuchFile), codes(finding.WatermarkFileMalformed),
		"The file of the high watermarks" + cutShort, planIt, keepCheckpoint},
	{"Error while reading checkpoint file recovery-point-offset-checkpoint", saying(badCheckpoint + `.{0,400}recovery-point-offset-checkpoint`).unless(noSuchFile), codes(finding.RecoveryPointFileMalformed),
		"The file of the recovery points" + cutShort, planIt, keepCheckpoint},
	{"Error while reading checkpoint file log-start-offset-checkpoint", saying(badCheckpoint + `.{0,400}log-start-offset-checkpoint`).unless(noSuchFile), codes(finding.LogStartFileMalformed),
		"The file of the log start offsets" + cutShort, planIt, keepCheckpoint + " Deleted records would reappear."},
	{"Error while reading checkpoint file cleaner-offset-checkpoint", saying(badCheckpoint + `.{0,400}cleaner-offset-checkpoint`).unless(noSuchFile), codes(finding.CleanerFileMalformed),
		"The file of the cleaner's positions" + cutShort, planIt, keepCheckpoint},
	{"Error while reading partition metadata file", saying(`(reading|Malformed line in|version of|topic ID in) partition metadata file|Malformed line in.{0,400}partition\.metadata|PartitionMetadataReadBuffer`).unless(noSuchFile), codes(finding.PartitionMetadataMalformed),
		"A partition.metadata" + cutShort, planIt, "Do not delete the file: Kafka gives up a directory that has no topic id."},
	{"Malformed line in checkpoint file", saying(badCheckpoint + `|OffsetCheckpointFile\$Formatter`).unless(noSuchFile + `|kafka\.streams`),
		codes(finding.EpochFileMalformed, finding.WatermarkFileMalformed, finding.RecoveryPointFileMalformed, finding.LogStartFileMalformed, finding.CleanerFileMalformed),
		"The checkpoint file that the message names" + cutShort, planIt, keepCheckpoint},
	{"does not have a topic ID, which is not allowed when running in KRaft mode", saying(`does not have a topic ID`), codes(finding.PartitionMetadataMissing),
		"A partition's directory has no partition.metadata.", planIt, "Do not delete the directory, or one that was renamed to -stray."},
	{"InconsistentTopicIdException", saying(`INCONSISTENT_?TOPIC_?ID|Tried to (assign|record) topic ID|does not match the topic ID`), codes(finding.TopicIDMismatch, finding.ZooKeeperTopicID),
		"A partition.metadata has another topic id than the cluster: the topic was created again, or ZooKeeper was restored. For a moment after a topic is created, this is normal.", askAllNodes, "Do not delete partition.metadata or the directory before you know which topic its records belong to."},

	{"INCONSISTENT_CLUSTER_ID", saying(`INCONSISTENT_CLUSTER_ID|Expected cluster ID \S+ but got`), codes(finding.ClusterIDMismatch, finding.VoterLostState),
		"This node and a controller have different cluster ids. One of them was formatted with another id, or an address leads to another cluster.",
		"Compare cluster.id in the meta.properties of all nodes, and check the controllers' addresses. Given all nodes, kafsck restores a lost controller from the brokers.", keepIdentity},
	{"The Cluster ID doesn't match stored clusterId in meta.properties", saying(`InconsistentClusterIdException|match stored clusterId`).orIn(`Invalid cluster\.id`, `KafkaServer[. ]startup`), codes(finding.ZooKeeperClusterID, finding.ClusterIDMismatch),
		"The directory belongs to another cluster than ZooKeeper. Usually ZooKeeper has lost its data and made a new id.",
		"Check zookeeper.connect and its chroot, and look for ZooKeeper's old data or a backup. If there is none, kafsck repair plan --rebuild-metadata writes new metadata.", keepIdentity},
	{"Invalid cluster.id at KafkaRaftServer.initializeLogDirs", sayingIn(`Invalid cluster\.id`, `initializeLogDirs`), codes(finding.ClusterIDMismatch),
		"The node's log directories belong to different clusters.", "Attach the right volume, or take the other cluster's directory out of log.dirs.", keepIdentity},
	{"Invalid cluster.id in meta.properties", saying(`Invalid cluster\.id`), codes(finding.ClusterIDMismatch),
		"The node was given another cluster id than the one that its directory has stored, as when a container makes a new id at each start.",
		"If this is the right volume, configure the stored id: in CLUSTER_ID or KAFKA_KRAFT_CLUSTER_ID for a container, in status.clusterId for Strimzi, or after -t for kafka-storage.sh format.", keepIdentity},
	{"Stored node id 2 doesn't match previous node id 1", saying(`Stored node id|match stored (broker|node)\.id|Inconsistent(Broker|Node)Id`), codes(finding.NodeIDMismatch, finding.ZooKeeperBrokerID),
		"The directory belongs to another node than the configuration names: the id was changed, or a volume is attached to the wrong broker.",
		"Set node.id or broker.id to the id in meta.properties, or attach the right volume.", keepIdentity},
	{"BrokerMetadata is not consistent across log.dirs", saying(`InconsistentBrokerMetadata|not consistent across log\.dirs`), codes(finding.NodeIDMismatch, finding.ClusterIDMismatch),
		"The broker's log directories have different broker ids or cluster ids.", "Compare their meta.properties, and attach the right volumes.", keepIdentity},
	{"Invalid reserved directory ID AAAAAAAAAAAAAAAAAAAAAA", saying(`rese?rved directory ID A{22}`), failedOnly,
		"A repair by kafsck was interrupted, or still runs. It writes this id so that Kafka cannot start on half of the changes.", askVerdict, "Do not edit or delete meta.properties: finishing or undoing the repair puts the right one back."},
	{"Duplicate directory ID", saying(`Duplicate directory ID`), codes(finding.DirectoryID),
		"Two log directories have the same directory.id, because a disk or its meta.properties was copied.", "Find out which one is the copy; kafsck explain directory-id says how to give it an id of its own.", keepAll},
	{"Error while reading meta.properties file", saying(`(Error while reading|(Failed|Unable) to read|version in) .{0,300}meta\.properties|\b(cluster|node)\.id was not (found|specified)|Unable to read (directory|node|broker)\.id as`).
		orIn(`as an int\b|find required property`, `MetaProperties`), codes(finding.MetaPropertiesMalformed, finding.MetaPropertiesMissing),
		"A meta.properties is damaged, or is that of a ZooKeeper broker on a KRaft node or the reverse.", "Check process.roles. kafsck prints what belongs into a damaged file.", "Do not format the directory with a new cluster id."},
	idInUse,

	{"Error while reading the Quorum status from the file quorum-state", saying(`reading the Quorum status|Configured voter set|Initialized quorum state|(QuorumStateStore|FileBasedStateStore)\.read`).orIn(`File ended prematurely`, `quorum|raft`), codes(finding.QuorumState, finding.VoterLostState),
		"quorum-state is damaged, or does not fit controller.quorum.voters.", "Undo any change of the voters. Otherwise kafsck explain quorum-state says when the node can do without the file.", keepMetadata},
	{"Inconsistent snapshot state", saying(`Inconsistent snapshot state|have a last fetch epoch`), codes(finding.MetadataSnapshotMissing, finding.MetadataLogDamaged),
		"The metadata log lacks its beginning, and no snapshot covers it. Files were deleted from __cluster_metadata-0.", askAllNodes, keepMetadata},
	{"Can't create a new in-memory snapshot at epoch 150 because there is already a snapshot with epoch 180", saying(`create a new in-memory snapshot at epoch`).orIn(`Cannot increment the log start offset`, `__cluster_metadata`), codes(finding.MetadataLogDamaged),
		"The node's metadata log does not fit its newest snapshot, as when the log has lost its end.", askAllNodes, keepMetadata},
	{"Unable to read bootstrap metadata", saying(`Unable to (read|load) (the )?bootstrap|was found in the bootstrap metadata|BootstrapDirectory\.readFromBinary|BootstrapMetadata\.from(Checkpoint|Directory)`), codes(finding.BootstrapCheckpointDamaged),
		"The metadata that kafka-storage.sh wrote are damaged or missing.", "Copy bootstrap.checkpoint from another node of the cluster.", keepMetadata},
	{"No MetadataVersion with feature level", saying(`No MetadataVersion with|Unsupported metadata version|support the cluster MetadataVersion|Feature incompatibilit|ZK migration is no longer`).
		orIn(`UNSUPPORTED_?VERSION`, `Unable to register`), codes(finding.StartUnsafe),
		"This release of Kafka cannot run the cluster's metadata.version, features or migration state.", "Go back to the release that last ran. kafsck predict start --kafka RELEASE shows which releases can.", keepMetadata},
	{"Found unexpected metadata location in data directory", saying(`unexpected metadata location|Duplicate log directory found`), codes(finding.StartUnsafe),
		"metadata.log.dir or log.dirs was changed, or names a directory twice.", "Restore the earlier setting. Without metadata.log.dir, the first of log.dirs holds the metadata.", keepMetadata},
	{"Error loading metadata log record", saying(`Error loading metadata log record|Unable to (apply|replay) \w+Record|Error generating new metadata image|raft\.internals\.RecordsIterator`).
		orIn(`(Corrupt|Invalid)Record`, `__cluster_metadata`), codes(finding.MetadataLogDamaged, finding.MetadataSnapshotUnusable, finding.MetadataLogDiverges),
		"The node's copy of the cluster metadata is damaged, or contradicts itself.", askAllNodes, keepMetadata},
	{"You have to delete all topics with the property remote.storage.enable=true", saying(`delete all topics with the property|before disabling tiered storage`).orIn(`Tiered Storage functionality is disabled`, `startup|LogManager`), codes(finding.StartUnsafe),
		"A topic has remote.storage.enable, and the broker has remote storage off.", "Set remote.log.storage.system.enable=true again, with the settings of its plugin.", "Do not delete the topics, as the message advises, unless you no longer need their records."},

	{"CorruptRecordException: Found record size 0 smaller than minimum record overhead", saying(`Record (batch )?is corrupt \(|minimum record overhead|invalid messages during fetch|Invalid magic found|contents does not match its CRC`).
		orIn(`CorruptRecordException|CORRUPT_MESSAGE|corrupt message`, `fetch|LogSegment|LogLoader|Cleaner|`+segmentFile).unless(fromProducer + `|` + cutByRecovery),
		codes(finding.BatchCRCMismatch, finding.LogBytesUnreadable, finding.LogBytesZeroed, finding.ZeroTail, finding.LeaderBatchBadFollowersStuck, finding.InnerRecordInvalid),
		"A segment has damaged or zeroed bytes, from a power cut, a full disk or a failing one, or an entry of its index points into a batch. Consumers and followers stop there.", planWithReplicas, keepSegments},
	{"CorruptIndexException: Corrupt index found", saying(`CorruptIndexException|Corrupt (time )?index found|aborted transaction version|append to a full (time )?index|Trying to roll a new log segment`).unless(`lucene|rebuilding index|Found a corrupted index file`), codes(finding.IndexPointsNowhere, finding.IndexFullOfZeros, finding.ZeroCapacityIndex, finding.TxnIndexMalformed),
		"An index does not fit its segment.", planIt, "Do not delete the .log files. Without its index, a segment is recovered, which truncates it at any damage."},
	{"InvalidOffsetException: Attempt to append an offset", saying(`Attempt to append an offset|OffsetOverflowException|Integer overflow for offset|Split operation is only|segment sizes after split|append records from position|OffsetsOutOfOrder|UnexpectedAppendOffset|Unexpected offset in append`),
		codes(finding.BaseOffsetOutOfLine, finding.DuplicateOffsets, finding.BatchBelowSegment, finding.SegmentOverlap, finding.SegmentOffsetOverflow),
		"The offsets in a log are out of order. No CRC covers a batch's base offset.", planIt, keepSegments},
	{"Halting because log truncation is not allowed", saying(`log truncation is not allowed`), codes(finding.ReplicaAheadOfLeader),
		"This follower has records that its leader lacks.", askAllNodes, "Do not delete this replica or allow unclean elections: it has the last copy of those records."},
	{"java.nio.file.NoSuchFileException: /data/t-0/00000000000000000000.log", sayingIn(noSuchFile, segmentFile+`|(offset|epoch)-checkpoint|partition\.metadata`), codes(finding.ActiveSegmentRemoved, finding.SegmentGap, finding.IndexOrphan),
		"A file of the log directory went missing while the broker ran. Usually something else has removed it, such as a cleaner of /tmp or of *.log files.",
		"Check the mount. Keep log.dirs out of /tmp and away from log rotation.", keepAll},

	{"Timed out waiting for connection while in state: CONNECTING", saying(`ZooKeeperClient\w*Exception|waiting for connection while in state|Unable to connect to zookeeper server|KeeperErrorCode = (ConnectionLoss|Session ?Expired|NoAuth|AuthFailed|InvalidACL)`), codes(finding.StartFailed, finding.ZooKeeperDamaged),
		"ZooKeeper is down, has no majority, cannot be reached, or refuses the broker.", "Check zookeeper.connect, the credentials and ZooKeeper's own log.", keepZooKeeper},
	{"No snapshot found, but there are log entries", saying(`No snapshot found, but|find valid snapshots`), codes(finding.ZooKeeperIncomplete), "ZooKeeper has transaction logs, but no intact snapshot.", askZooKeeper, keepZooKeeper},
	{"The current epoch is older than the last zxid", saying(`current epoch.{0,40}older than the last zxid|accepted epoch.{0,40}less than the current epoch|Found .{0,40}in \S+/(current|accepted)Epoch`), codes(finding.ZooKeeperEpoch), "An epoch file of ZooKeeper is empty or outdated.", askZooKeeper, keepZooKeeper},
	{"Unable to load database on disk", saying(`Unable to load database on disk`).orIn(`CRC check failed|Unreasonable length|invalid magic number|EOFException`, inZooKeeperData).unless(accessDenied), codes(finding.ZooKeeperDamaged, finding.ZooKeeperIncomplete, finding.ZooKeeperEpoch),
		"A file of ZooKeeper" + cutShort, askZooKeeper, keepZooKeeper},

	{"SaslAuthenticationException: Authentication failed", saying(`entry in the JAAS configuration|LoginException|(Ssl|Sasl)AuthenticationException|because of an authentication exception`).unless(`Will continue connection`), failedOnly,
		"A login or a TLS handshake has failed.", "Check the credentials, the certificates and the ssl and sasl settings on both sides.", keepIntact},
	{"ClusterAuthorizationException", saying(`CLUSTER_?AUTHORIZATION|AuthorizerNotReady`), failedOnly,
		"The principal lacks an ACL on the cluster, or a node is missing from super.users. Rebuilt metadata have no ACLs.", "List the principals of all nodes in super.users, or add the ACL for a client.", keepIntact},
	{"java.lang.ClassNotFoundException", saying(`ClassNotFoundException|NoClassDefFound|NoSuchMethodError|UnsupportedClassVersion|Could not find or load main class`).unless(`Could not initialize class`), failedOnly,
		"A plugin or a library is missing, or does not fit this release of Kafka or Java.", "Correct the class path or the Java version.", keepIntact},
	{"ConfigException: Invalid value for configuration", saying(`\bConfigException|Invalid value .{0,200}for configuration|Missing required configuration|Error creating broker listeners`).
		orIn(`requirement failed|IllegalArgumentException|NumberFormatException`, `KafkaConfig\b|listener|controller\.quorum|process\.roles|log\.dirs|"tcp://`), failedOnly,
		"A setting is invalid or missing.", "Correct the setting that the message names, in the properties file or in the container's environment.", keepIntact},
	{"NumberFormatException: For input string: \"hs_err_pid1\"", sayingIn(`NumberFormatException`, `offsetFromFile|LogLoader|loadSegment|Log\.filenamePrefix|CheckpointFile|CheckpointReadBuffer|hs_err_pid|logs loading`), codes(finding.BadSegmentName, finding.EpochFileMalformed, finding.PartitionMetadataMalformed),
		"A file in a partition's directory ends in .log or .index but is not named after an offset, or a checkpoint has no number where one belongs.",
		"kafsck names the file. Move a foreign file out of the log directory.", "Do not delete files whose names have 20 digits."},
}

// generalMessages name a cause unless another error of the same start is more exact.
var generalMessages = []Message{
	{"No readable meta.properties files found.", saying(`No readable meta\.properties|No .?meta\.properties.? found|meta\.properties.? could not be loaded|director.{0,300} not (appear )?(to be )?formatted`), codes(finding.MetaPropertiesMissing),
		"The log directory has no meta.properties: it is new, its volume is not mounted, log.dirs is wrong, or the file was deleted.",
		"A new directory must be formatted first, with kafka-storage.sh format and the cluster's id. If it should hold data, check the mount and log.dirs; kafsck prints what belongs into a lost file.",
		"Do not format a directory of an existing cluster with a new cluster id or with --standalone."},
	{"Permission denied", saying(accessDenied), failedOnly,
		"The process has no permission for what the message names.", "Compare the owner and the mode of that path with the user that runs the process.", keepIntact},
	{"No available log directories to format.", saying(`No available log directories to format|I/O error trying to read log directory`), codes(finding.StartFailed, finding.FileUnreadable, finding.MetaPropertiesMalformed),
		"kafka-storage.sh could not read meta.properties in a log directory, and gives up if that is so in all of them. The user has no permission, the path is not a directory, or the disk fails.",
		"The line \"I/O error trying to read log directory\" names each one. Check its owner, its mount and dmesg.", keepIdentity},
	{"Command [dub path /var/lib/kafka/data writable] FAILED", saying(`\bd?ub path \S+ writable\]? FAILED|file not writable`), failedOnly,
		"The image's start script has found that its user has no permission to write a folder, so Kafka has not run.", "Make the container's user the owner of the volume. In Kubernetes, set fsGroup.", keepIntact},
	{"exited with code 137", saying(`exited (\(|with (exit )?code )137\b|Exit Code: 137\b|OOMKilled`), failedOnly,
		"The container was killed, usually at its memory limit, or because it did not stop in time.", "See whether docker inspect or kubectl describe says OOMKilled. If so, raise the limit, or lower the heap in KAFKA_HEAP_OPTS.", keepIntact},
	{"No such file or directory", saying(noSuchFile), failedOnly,
		"The path that the message names does not exist.", "Check that path, the setting that gives it, and the mounts.", keepAll},
	{"java.net.UnknownHostException", saying(`UnknownHostException`), failedOnly,
		"The host name in the message cannot be resolved.", "Check that name, DNS and /etc/hosts. The name of a container exists only while it runs.", keepIntact},
	{"Kafka server is still starting up, cannot shut down!", saying(`still starting up, cannot shut down`), failedOnly,
		"Something has stopped the node during its start, such as a liveness probe or a start timeout.", stoppedInRecovery.Do, stoppedInRecovery.Keep},
	{"Could not create the Java Virtual Machine", saying(`Could not create the Java Virtual Machine|Error occurred during initialization of VM|Unrecognized VM option|Invalid (initial|maximum) heap size`), failedOnly,
		"The JVM does not start with its options, so Kafka has not run.", "The lines around this one name the option. Check KAFKA_OPTS, KAFKA_HEAP_OPTS, KAFKA_GC_LOG_OPTS and the Java version.", keepIntact},
}

var lastLeaderAgain = Message{"UNCLEAN partition change: leader: -1 -> 1, leaderRecoveryState: RECOVERED -> RECOVERING, lastKnownElr: [1] -> []",
	saying(`RECOVERED -> RECOVERING`).where(serverlog.ElectsLastLeader), codes(finding.UncleanElectionEstimate),
	"The last leader was elected again after it had stopped uncleanly. A killed process loses nothing; if its machine went down, the unflushed records are gone.",
	askAllNodes, keepReplicas}

var metadataEmptied = Message{"[LogLoader partition=__cluster_metadata-0] Corruption found in segment 0, truncating to offset 0",
	sayingIn(`Corruption found in segment 0\b.{0,400}truncating to offset 0\b|creating an empty one with starting offset 0\b`, `__cluster_metadata`), codes(finding.MetadataLogDamaged, finding.TopicsSetAside),
	"The metadata log was damaged, and the start has emptied it. Unless a snapshot or another voter has the metadata, the cluster forgets its topics, and renames their directories to -stray.",
	askAllNodes, keepStrays}

var topicUnknown = Message{"UnknownTopicOrPartitionException", saying(`UNKNOWN_?TOPIC_?(OR_?PARTITION|ID)|marked stray|Found stray (log|partition)|\.[0-9a-f]{32}-stray\b`), codes(finding.TopicsSetAside, finding.LeftoverDirectory, finding.ZooKeeperTopicMissing),
	"The cluster does not know the topic: it was deleted or never created, or the metadata were lost.", askAllNodes, keepStrays}

// runningMessages are what clients and running brokers report because of a finding. None of them stops a start.
var runningMessages = []Message{
	{"OffsetOutOfRangeException: Fetch position is out of range", saying(`OFFSET_?OUT_?OF_?RANGE|Fetch (position|offset) .{0,400}is out of range|Offsets? out of range`).unless(`increment the log start|__cluster_metadata|ReplicaFetcher|DeleteRecords`), codes(finding.UncleanElectionEstimate, finding.ReplicaFarBehindOwnHW, finding.RetentionEmptiesLog, finding.TimestampInSeconds),
		"The consumer's position is not in the log. Usually retention has overtaken the group. A position above the log end means that records were lost.",
		"kafsck groups --group NAME on the same inputs shows which it is, even if the consumer has reset itself since, and prints any reset that is needed.", "Do not delete the group or reset it to the latest offset: that skips records."},
	lastLeaderAgain,
	{"Truncating to offset 100 below high watermark 200", saying(`below high watermark|LogTruncationException|truncation detected|Detected truncated partitions|RECOVERED -> RECOVERING|using an unclean election|Unclean leader election\. Partition|There.s potential data loss`),
		codes(finding.AckedRecordsOnlyOn, finding.UncleanElectionEstimate, finding.ReplicaAheadOfLeader, finding.Divergence),
		"A replica that lacked committed records became the leader, after an unclean election or a power cut.", askAllNodes + " Hurry: truncated segments are deleted after a minute.", keepReplicas},
	{"Deleting segment LogSegment(largestRecordTimestamp=0) due to log retention time", sayingIn(`largest(RecordTimestamp|Time)=(Some\()?0\b`, `retention time`), codes(finding.RetentionEmptiesLog, finding.IndexFullOfZeros),
		"Retention has dated a segment to 1970. Its time index ends in zeros, or its records have the timestamp 0.", "Copy the partition's directory at once, because its .deleted files are removed after a minute. " + askAllNodes, keepReplicas},
	{"This message has failed its CRC checksum, exceeds the valid size, has a null key for a compacted topic", saying(`null key for a compacted topic|cannot accept message without key`).orIn(`CORRUPT_MESSAGE|CorruptRecordException`, fromProducer), codes(),
		"If a producer gets this, the broker has refused its request and stored nothing. Often a record for a compacted topic has no key.", "The leader's log has the exact reason. If a consumer gets it, check the leader's files.", keepAll},
	{"Received exception when fetching the next record", saying(`exception when fetching the next record`).unless(`Caused by|serializ`), codes(finding.BatchCRCMismatch, finding.InnerRecordInvalid),
		"The consumer cannot read a batch. The \"Caused by\" after this line says whether the batch is damaged.", askAllNodes, "Do not seek past the record before the other replicas are checked."},
	{"A replica 2 sent a voter key in the VOTE request that doesn't match the local key", saying(`sent a voter key .{0,300}doesn.t match the local key`), codes(finding.VoterDirectoryMismatch, finding.QuorumLost),
		"The quorum knows this voter by another directory.id, because its disk was replaced or formatted again. It cannot vote, so the other voters need a majority without it.",
		"Start any voter that is down. Then give kafsck all nodes, and add --dead with the id of each that is gone for good. Voters can be changed only while the quorum has a leader.", keepMetadata},
	{"LEADER_NOT_AVAILABLE", saying(`LEADER_?NOT_?AVAILABLE|NOT_?ENOUGH_?REPLICAS|fewer in-sync replicas|insufficient to satisfy the min\.isr|NOT_?LEADER_?(OR_?FOLLOWER|FOR_?PARTITION)`), codes(finding.ReplicasMissing, finding.LeaderNotAmongInputs),
		"The partition has no leader or too few in-sync replicas, because brokers are down or unreachable, or min.insync.replicas is too high. For a few seconds after an election or for a new topic, this is normal.", askAllNodes, "Do not force an unclean election or delete a replica before the verdict shows what that loses."},
	{"2 partitions have leader brokers without a matching listener", saying(`have leader brokers without a matching listener`), codes(finding.ReplicasMissing, finding.LeaderNotAmongInputs),
		"Often those partitions have no leader, because their only broker is down. If their leader runs, it lacks the listener that the client uses.",
		askAllNodes, "Do not force an unclean election or delete a replica before the verdict shows what that loses."},
	metadataEmptied,
	{"Corruption found in segment 0, truncating to offset 10", saying(cutByRecovery), codes(finding.ReplicaFarBehindOwnHW, finding.UncleanElectionEstimate),
		"The recovery after an unclean stop has truncated the log at its first damaged batch, and has gone on. The file no longer has that damage, but any records after that batch are gone from this replica.",
		askAllNodes, keepReplicas},
	topicUnknown,
	{"OutOfOrderSequenceException", saying(`OUT_?OF_?ORDER_?SEQUENCE|UNKNOWN_?PRODUCER_?ID|INVALID_?PRODUCER_?EPOCH|CorruptSnapshot|Snapshot is corrupt`), codes(finding.UncleanElectionEstimate, finding.ProducerSnapshotContent, finding.ProducerSnapshotCorrupt, finding.ProducerEpochRegression),
		"The leader's state of a producer differs from the producer's own: records were lost or have expired, a snapshot is wrong, or a transaction timed out.", askAllNodes, keepReplicas},
	{"UNSTABLE_OFFSET_COMMIT", saying(`UNSTABLE_?OFFSET|have unstable offsets|PartitionsWithLateTransactions`), codes(finding.HangingTransaction),
		"If this lasts, a transaction stays open, so read_committed consumers cannot go on.", "kafsck txns on the same inputs shows whether it hangs, and prints the command that ends it.", "Do not delete producer snapshots or .txnindex files."},
	{"COORDINATOR_LOAD_IN_PROGRESS", saying(`COORDINATOR_?(LOAD_?IN_?PROGRESS|NOT_?AVAILABLE)|Error loading (offsets|transactions) from`), codes(finding.BatchCRCMismatch, finding.CleanerStuckBefore),
		"If this lasts, a partition of __consumer_offsets or __transaction_state has no leader, is damaged, or is no longer compacted. A new cluster may have fewer brokers than the replication factor of those topics.", askAllNodes, "Do not delete those partitions: every group on them would lose its position."},
	{"INVALID_REPLICATION_FACTOR", saying(`INVALID_?REPLICATION_?FACTOR|larger than available brokers|does not meet the required replication factor`), codes(),
		"A topic cannot be created, because its replication factor is above the number of running brokers. Without __consumer_offsets, no group gets records.",
		"Start the other brokers. In a smaller cluster, lower offsets.topic.replication.factor and transaction.state.log.replication.factor, or the factor of that topic.", keepIntact},
	{"Marking its partition as uncleanable", saying(`as uncleanable|LogCleaningException|Resetting first dirty offset`), codes(finding.CleanerStuckBefore, finding.CleanerPositionOutOfRange),
		"The log cleaner skips a partition after an error, or begins it again because its position is outside the log. Damage is one cause.", planIt, keepSegments},
}

// routineMessages look alarming, but a healthy broker writes them too. They never stand for a log with other errors.
var routineMessages = []Message{
	{"Could not find offset index file corresponding to log file", saying(`Could not find (offset )?index file corresponding to log file`), codes(finding.IndexMissing),
		"A segment has no .index file. The broker rebuilds it from the batches, which loses nothing unless that segment is damaged.",
		"Let the start finish. If this repeats, look for a job that deletes files in the log directory.", keepSegments},
	{"Found a corrupted index file", saying(`Found a corrupted index file`), codes(finding.IndexNotTrimmed),
		"An index was not closed properly, which is usual after an unclean stop. The broker rebuilds it by itself, which loses nothing unless that segment is damaged.",
		"Let the start finish. If this happens at every start, give the shutdown more time: systemd and Kubernetes kill a broker that takes too long.", keepSegments},
	{"Non-monotonic update of high watermark", saying(`Non-monotonic update of high watermark`), codes(),
		"A replica's high watermark went back. That is common on a follower after a change of leader, and by itself shows no loss.",
		"Look for \"below high watermark\" about the same partition, which does show that committed records were truncated.", keepIntact},
	{"Completed rollback of ongoing transaction for transactionalId sink-0 due to timeout", saying(`rollback of ongoing transaction for transactionalId .{0,400}due to timeout`), codes(),
		"The transaction was open for longer than its producer's transaction.timeout.ms, so the coordinator has aborted it. Consumers with read_committed never get its records. That is normal after a producer has died, but a stream processor that commits late, such as Flink, has lost them.",
		"kafsck txns lists such transactions with their offsets, and kafsck export --where 'transactionState == \"aborted\"' saves aborted records until retention or compaction removes them. Raise transaction.timeout.ms above the longest outage of the application, and the brokers' transaction.max.timeout.ms with it.", keepIntact},
	{"UNKNOWN_LEADER_EPOCH", saying(`(UNKNOWN|FENCED)_?LEADER_?EPOCH`), codes(),
		"One side of a request has heard of a change of leader before the other. The request is repeated, and for some seconds after an election this is normal.",
		"If it lasts, check that both brokers reach the controller. If the metadata were restored from a backup, give kafsck all nodes.", keepIntact},
}

const findQuorum = "A dynamic quorum keeps calling its old addresses: if they have changed, give kafsck all nodes, and each controller's file with --server-properties. If controllers have lost their disks, add --dead with their ids."

// effectMessages say that the broker gives up. An earlier error may name a more exact cause.
var effectMessages = []Message{
	{"Shutting down because we were unable to register with the controller quorum", saying(`unable to register with the controller|(error|Timed out) while waiting for the (controller to acknowledge|broker to catch up|initial broker metadata)`).
		orIn(`CancellationException`, `BrokerLifecycleManager`), codes(finding.StartFailed, finding.VoterLostState, finding.QuorumLost),
		"No active controller accepted the broker in time: most controllers are down, cannot be reached, or have refused it.", "Check the controllers' logs, and controller.quorum.voters or controller.quorum.bootstrap.servers. " + findQuorum, keepMetadata},
	{"The loader is still catching up because we still don't know the high water mark yet", saying(`still don.t know the high water mark`), codes(finding.StartFailed, finding.VoterLostState, finding.QuorumLost),
		"The node has found no leader of the KRaft quorum. That is normal for some seconds. After that, most voters are down, have lost their disks, or cannot be reached at the addresses that the quorum has for them.",
		"Check that most controllers run and can reach each other. " + findQuorum, keepMetadata},
	{"Shutdown broker because all log dirs have failed", saying(`Shutdown broker because|Stopping serving (replicas|logs) in dir|KAFKA_?STORAGE_?(Exception|ERROR)|Disk error (when|while)|in an offline log dir|Error while .{0,300} in (log )?dir |I/O error in metadata log`).
		unless(`java\.n?io\.[\w.]*Exception`),
		codes(finding.DiskFull, finding.FileUnreadable, finding.EpochFileMalformed, finding.WatermarkFileMalformed, finding.RecoveryPointFileMalformed),
		"An I/O error took a log directory offline. The usual causes are a full disk, a wrong owner, a damaged checkpoint and a failing disk.",
		"The first ERROR before this line names the cause. Give kafsck the entire server.log.", "Do not delete the log directory, as many guides advise: it may hold the only copy of records."},
}

// gaveUp is of use only for a pasted line. In a log, the exception after it says more.
var gaveUp = Message{"Exiting Kafka due to fatal exception", saying(`Exiting Kafka|Fatal error during \w+ startup|Encountered fatal fault|fatal error while waiting`), failedOnly,
	"This line only says that the broker gives up. The exception after it, or the first ERROR of that start, has the cause.", readFirstError, keepAll}

// corruptSomewhere is for an error without the context that shows whether a read or a write has failed.
var corruptSomewhere = Message{"CORRUPT_MESSAGE", saying(`CorruptRecordException|CORRUPT_MESSAGE`),
	codes(finding.BatchCRCMismatch, finding.LogBytesUnreadable, finding.LogBytesZeroed, finding.InnerRecordInvalid),
	"If a consumer or a follower gets this, a segment probably has damaged bytes. If a producer gets it, the broker has refused its request and stored nothing, often because a record for a compacted topic has no key.",
	"The leader's server.log has the exact reason. Unless a producer got the error, give kafsck the log directories of all replicas.", keepSegments}
