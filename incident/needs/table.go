package needs

import "kafsck/incident/finding"

// A row has the need of a code as a warning, and as damage or loss.
type row struct{ warning, damage Need }

var (
	none             = row{None, None}
	start            = row{Start, Start}
	repair           = row{Repair, Repair}
	refetch          = row{Refetch, Refetch}
	decision         = row{Decision, Decision}
	repairIfDamage   = row{None, Repair}
	refetchIfDamage  = row{None, Refetch}
	decisionIfDamage = row{None, Decision}
)

// exceptions has the codes whose row applies only in one case. Otherwise they need nothing.
var exceptions = map[finding.Code]Exception{
	// The broker replaces or ignores these, but it uploads snapshots and indexes as they are, and trusts the start of a tiered log.
	finding.IndexMisaligned:         IfTiered,
	finding.IndexSpanMissing:        IfTiered,
	finding.ProducerSnapshotCorrupt: IfTiered,
	finding.LogStartNegative:        IfTiered,

	// The CRC is valid, so the leader has the same bytes, and a refetch brings them back.
	finding.InnerRecordInvalid:       IfRecoveryFails,
	finding.BatchCodecUnknown:        IfRecoveryFails,
	finding.LZ4HeaderChecksumWrong:   IfRecoveryFails,
	finding.TransactionMarkerInvalid: IfRecoveryFails,
}

// table has a row for each code that can be more than a note.
var table = map[finding.Code]row{
	// The bytes of a segment.
	finding.TornTail:                 start,
	finding.ZeroTail:                 start,
	finding.BatchCRCMismatch:         refetch,
	finding.LogBytesUnreadable:       refetch,
	finding.LogBytesZeroed:           refetch,
	finding.BatchMagicUnknown:        refetch,
	finding.BaseOffsetOutOfLine:      refetch,
	finding.EpochOutOfLine:           refetch,
	finding.DuplicateOffsets:         refetch,
	finding.BatchBelowSegment:        refetch,
	finding.InnerRecordInvalid:       refetchIfDamage,
	finding.BatchCodecUnknown:        refetchIfDamage,
	finding.LZ4HeaderChecksumWrong:   refetchIfDamage,
	finding.TransactionMarkerInvalid: refetchIfDamage,
	finding.SegmentOffsetOverflow:    repair,

	// What clients or a leader have written. The other replicas have the same, so a start changes nothing.
	finding.BatchHeaderImpossible:       none,
	finding.MaxTimestampMismatch:        none,
	finding.FutureTimestamp:             none,
	finding.TimestampInSeconds:          none,
	finding.TimestampNegative:           none,
	finding.SequenceGap:                 none,
	finding.SequenceStart:               none,
	finding.SequenceRepeat:              none,
	finding.ProducerEpochRegression:     none,
	finding.HangingTransaction:          none,
	finding.ProducerBlocked:             none,
	finding.TransactionPartlyVisible:    none,
	finding.CommittedByLaterTransaction: none,

	// Offsets that a log lacks.
	finding.OffsetGap:                 refetch,
	finding.SegmentGap:                refetch,
	finding.SegmentOverlap:            refetch,
	finding.IndexOrphan:               refetch,
	finding.OldestSegmentRemoved:      refetch,
	finding.TxnDataWithoutMarker:      refetch,
	finding.ReplicaFarBehindOwnHW:     start,
	finding.ActiveSegmentRemoved:      start,
	finding.RecoveryPointBeyondEnd:    start,
	finding.EpochStartsBeyondEnd:      start,
	finding.ProducerSnapshotBeyondEnd: start,
	finding.ReplicasMissing:           start,

	// The other files of a partition.
	finding.IndexMisaligned:            repair,
	finding.IndexNotTrimmed:            repair,
	finding.IndexFullOfZeros:           repair,
	finding.TimeIndexFullOfZeros:       repair,
	finding.ZeroCapacityIndex:          repair,
	finding.IndexOutOfOrder:            repair,
	finding.TimeIndexOutOfOrder:        repair,
	finding.IndexPointsNowhere:         repair,
	finding.IndexWrongOffset:           repair,
	finding.TimeIndexWrong:             repair,
	finding.IndexSpanMissing:           repair,
	finding.TxnIndexMalformed:          repair,
	finding.TxnIndexMismatch:           repair,
	finding.ProducerSnapshotCorrupt:    repair,
	finding.ProducerSnapshotContent:    repair,
	finding.EpochFileMalformed:         repair,
	finding.EpochFileLacksRemote:       repair,
	finding.EpochFileNotMonotonic:      repair,
	finding.EpochFileOnLegacyFormat:    repair,
	finding.EpochRangeMissing:          repair,
	finding.EpochStartWrong:            repair,
	finding.EpochFileOfSibling:         repair,
	finding.EpochBatchesMissing:        repair,
	finding.EpochFileMissing:           repair,
	finding.InterruptedSwap:            repair,
	finding.PartialRename:              repair,
	finding.PartitionMetadataMissing:   repair,
	finding.PartitionMetadataMalformed: repair,
	finding.TopicIDMismatch:            repairIfDamage,
	finding.LogOfOtherCluster:          decision,
	finding.BadSegmentName:             decision,

	// The files of a log directory.
	finding.WatermarkFileMalformed:               repair,
	finding.RecoveryPointFileMalformed:           repair,
	finding.LogStartFileMalformed:                repair,
	finding.CleanerFileMalformed:                 repair,
	finding.LogStartBeyondEnd:                    repair,
	finding.LogStartOutdated:                     repair,
	finding.LogStartNegative:                     repair,
	finding.LogStartsDiffer:                      {Decision, Refetch},
	finding.CleanerPositionOutOfRange:            repair,
	finding.CleanerCheckpointForForeignPartition: repair,
	finding.RemoteIndexCacheCorrupt:              none,
	finding.ForeignDirectory:                     repair,
	finding.DuplicatePartitionDirs:               repair,
	finding.BootstrapCheckpointDamaged:           repair,
	finding.MetaPropertiesMissing:                decision,
	finding.MetaPropertiesMalformed:              decision,
	finding.DirectoryID:                          decisionIfDamage,
	finding.NodeIDMismatch:                       decision,
	finding.ClusterIDMismatch:                    decision,
	finding.CheckpointNotAFile:                   decision,
	finding.FileUnreadable:                       decision,
	finding.RemovedSegmentsOpen:                  decisionIfDamage,
	finding.DiskFull:                             decisionIfDamage,
	finding.StartUnsafe:                          decision,
	finding.JournalReadOffset:                    decision,

	// The node's copy of the cluster metadata, which it fetches from the other voters.
	finding.QuorumState:              refetchIfDamage,
	finding.VoterLostState:           refetch,
	finding.MetadataLogDamaged:       refetch,
	finding.MetadataSnapshotMissing:  refetch,
	finding.MetadataSnapshotUnusable: refetch,
	finding.MetadataSnapshotConflict: refetch,
	finding.MetadataLogDiverges:      decisionIfDamage,
	finding.VoterDirectoryMismatch:   decisionIfDamage,
	finding.QuorumLost:               decision,
	finding.QuorumLeaderConflict:     decision,

	// ZooKeeper.
	finding.ZooKeeperClusterID:     decision,
	finding.ZooKeeperBrokerID:      decision,
	finding.ZooKeeperTopicID:       decision,
	finding.ZooKeeperEpoch:         decision,
	finding.ZooKeeperMembersDiffer: decision,
	finding.ZooKeeperDamaged:       decisionIfDamage,
	finding.ZooKeeperIncomplete:    decisionIfDamage,
	finding.ZooKeeperMigrationLeft: decisionIfDamage,
	finding.ZooKeeperTopicMissing:  none,
	finding.ZooKeeperTopicDeleting: none,
	finding.ZooKeeperOlder:         none,

	// What a comparison of replicas shows. Those with the trait check.Restates count through the loss or the divergence that they
	// repeat, since only some verbs report them as findings.
	finding.MissedTombstone:              refetch,
	finding.MissedMarker:                 refetch,
	finding.LeaderBatchBadFollowersStuck: refetch,
	finding.Divergence:                   decision,
	finding.AckedRecordsOnlyOn:           decision,
	finding.ReplicaAheadOfLeader:         decision,
	finding.UncleanElectionEstimate:      decision,
	finding.EpochSkipsCommittedRange:     decision,

	// What only follows from another finding, concerns the inputs or an earlier start, or has steps of its own.
	finding.CleanerStuckBefore:        none,
	finding.OutOfSpacePattern:         none,
	finding.MetadataStale:             none,
	finding.LeaderNotAmongInputs:      none,
	finding.PartitionMarkedFailed:     none,
	finding.StartFailed:               none,
	finding.TruncatedAtStart:          none,
	finding.PrestartFileStays:         none,
	finding.TopicsSetAside:            none,
	finding.LeftoverDirectory:         none,
	finding.DeletionUndone:            none,
	finding.RetentionEmptiesLog:       none,
	finding.RemoteSegmentNotInLineage: none,
}
