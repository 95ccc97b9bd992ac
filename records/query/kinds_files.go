package query

import "kafsck/format/checkpoint"

// The kinds of lines of the small text files.
var (
	EpochFile = fileKind("epoch-checkpoint", "leader-epoch-checkpoint",
		num("version", "", func(l *Line) int { return l.Epochs.Version }),
		num("entries", "the number of entries", func(l *Line) int { return len(l.Epochs.Entries) }),
		malformed(func(l *Line) *checkpoint.Malformed { return l.Epochs.Malformed }),
	)

	OffsetFile = fileKind("offset-checkpoint", "one of the four *-offset-checkpoint files",
		str("name", "the file's name", func(l *Line) string { return l.Name }),
		num("version", "", func(l *Line) int { return l.Offsets.Version }),
		num("entries", "the number of entries", func(l *Line) int { return len(l.Offsets.Entries) }),
		malformed(func(l *Line) *checkpoint.Malformed { return l.Offsets.Malformed }),
	)

	PartitionFile = fileKind("partition-metadata", "partition.metadata",
		num("version", "", func(l *Line) int { return l.Partition.Version }),
		strMaybe("id", "topic id", func(l *Line) string {
			if l.Partition.TopicID.IsZero() {
				return ""
			}
			return l.Partition.TopicID.String()
		}),
		malformed(func(l *Line) *checkpoint.Malformed { return l.Partition.Malformed }),
	)

	PropertiesFile = fileKind("meta-properties", "meta.properties",
		num("version", "", func(l *Line) int { return l.Properties.Version }),
		numMaybe("nodeId", "", func(l *Line) (int32, bool) { return l.Properties.NodeID, l.Properties.HasNodeID }),
		strMaybe("clusterId", "", func(l *Line) string { return l.Properties.ClusterID }),
		strMaybe("directoryId", "", func(l *Line) string { return l.Properties.DirectoryID }),
		Field{Name: "properties", Type: Number, Doc: "the number of properties; properties[\"node.id\"] gives one value, as text",
			get: func(l *Line) value { return number(int64(len(l.Properties.Properties))) },
			keyed: func(l *Line, key string) value {
				s, ok := l.Properties.Properties[key]
				return value{s: s, ok: ok}
			}},
		malformed(func(l *Line) *checkpoint.Malformed { return l.Properties.Malformed }),
	)

	QuorumFile = fileKind("quorum-state", "quorum-state",
		num("version", "0 or 1", func(l *Line) int16 { return l.Quorum.Version }),
		strMaybe("clusterId", "", func(l *Line) string { return l.Quorum.ClusterID }),
		num("leaderId", "-1 if it is unknown", func(l *Line) int32 { return l.Quorum.LeaderID }),
		num("leaderEpoch", "raft epoch", func(l *Line) int32 { return l.Quorum.LeaderEpoch }),
		renamed("leaderEpoch", num("epoch", "the same as leaderEpoch", func(l *Line) int32 { return l.Quorum.LeaderEpoch })),
		num("votedId", "-1 if it has not voted", func(l *Line) int32 { return l.Quorum.VotedID }),
		strMaybe("votedDirectoryId", "", func(l *Line) string {
			if l.Quorum.VotedDirectoryID.IsZero() {
				return ""
			}
			return l.Quorum.VotedDirectoryID.String()
		}),
		num("appliedOffset", "", func(l *Line) int64 { return l.Quorum.AppliedOffset }),
		numMaybe("voters", "the number of voters; nil in version 1", func(l *Line) (int, bool) { return len(l.Quorum.Voters), l.Quorum.Voters != nil }),
		malformed(func(l *Line) *checkpoint.Malformed { return l.Quorum.Malformed }),
	)

	ShutdownFile = fileKind("clean-shutdown", ".kafka_cleanshutdown",
		numMaybe("brokerEpoch", "", func(l *Line) (int64, bool) { return l.Shutdown.BrokerEpoch, l.Shutdown.HasBrokerEpoch }),
	)

	OtherFile = fileKind("other-file", "a file that kafsck recognises but does not decode",
		str("name", "the file's name", func(l *Line) string { return l.Name }),
		str("says", "what the file is for", func(l *Line) string { return l.Why }),
	)
)

// fileKind returns a kind whose name is also the type of its JSON line.
func fileKind(name, doc string, fields ...Field) *Kind {
	return newKind(name, doc, place(name), fields)
}

func malformed(of func(l *Line) *checkpoint.Malformed) Field {
	return strMaybe("malformed", "why Kafka refuses the file", func(l *Line) string {
		if m := of(l); m != nil {
			return m.Reason
		}
		return ""
	})
}

// DumpKinds are all kinds of lines that dump prints, in the order of docs/reference/json.md.
var DumpKinds = []*Kind{
	Batch, Record, LegacyRecord, Message, Embedded, Stretch,
	IndexFile, IndexEntry, TimeEntry, ZeroEntries, AbortedTxn, Snapshot, Producer,
	EpochFile, OffsetFile, PartitionFile, PropertiesFile, QuorumFile, ShutdownFile, OtherFile,
}
