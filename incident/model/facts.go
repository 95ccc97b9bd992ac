package model

// Facts holds what the verdict needs to know about a partition in addition to its results. Computing it requires the
// open logs and the full cluster state. It is plain data, so that it can be stored in a shard.
type Facts struct {
	// Missing is set if the shard was written by a kafsck release that did not store these facts.
	Missing bool
	// HasRecords is set if a live replica is not empty.
	HasRecords bool
	// Stopped are the replicas whose brokers have to be started, whether their disks are among the inputs or not.
	Stopped []BrokerRef
	// Locked are the replicas whose brokers held the locks of their log directories.
	Locked []BrokerRef `cbor:",omitempty"`
	// Extend is set if a crash has left replicas of different lengths. Running lists the replicas whose brokers have
	// started since the crash, which prevents an extension. Unextended lists the replicas that a plan must leave
	// unchanged.
	Extend              bool
	Running, Unextended []BrokerRef
	// Extensible is set if some replica lacks records that a plan can take from another one.
	Extensible bool
	// Bundles are the replicas of a crashed partition that were given as bundles, and BundleFolder is their folder.
	Bundles      []BundledBroker
	BundleFolder string
	// Visits are the brokers on which collect --tails has something to fetch.
	Visits []Visit
	// NeedsMarkers is set if only other partitions may show the outcome of a transaction that a loss has cut.
	// WithOlderMarkers has the leader if its bundles list only its newest transactions.
	NeedsMarkers     bool
	WithOlderMarkers []BrokerRef

	// MayLead are the brokers that the controller may elect once the stopped brokers start. It is empty if the
	// partition keeps its leader. An election is certain only after all of Awaited have started.
	MayLead, Awaited []int32
	// NeedsElection is set if the controller may wait for a dead broker, so that an election has to be forced.
	NeedsElection bool
	// Harmful lists the replicas whose election would make another replica truncate records that are neither repaired
	// nor exported before the start.
	Harmful []int32
	// NoDirectory lists the Harmful replicas whose disks have no directory for the partition.
	NoDirectory []int32
	// StartsEmpty is set if a broker has lost its replica with a disk, and the metadata are from before that.
	StartsEmpty bool `cbor:",omitempty"`
	// ShortISR is the ISR of a partition that has a leader, if an ISR member lacks committed records. Kafka can elect
	// that member once the entire ISR has been stopped.
	ShortISR []int32
	// MayHaveCrashed is the result of Partition.MayHaveCrashed.
	MayHaveCrashed []BrokerRef
	// LosesIfAllDown is the result of Partition.LosesIfAllDown.
	LosesIfAllDown bool `cbor:",omitempty"`
	// Unchecked are the brokers that are not among the inputs, and whose logs decide what a start truncates.
	Unchecked []int32
	// Forked are the followers that keep their diverged records, or lack the latest values of keys, although they follow
	// the leader.
	Forked []BrokerRef

	// OwnLogs are those of the partition. HasOwnLogs is false in the shards of earlier releases.
	OwnLogs    []OwnLog `cbor:",omitempty"`
	HasOwnLogs bool
	// UncomparedDirs are the directory of the only replica, and one with records that Kafka does not serve.
	UncomparedDirs []string `cbor:",omitempty"`

	// Unkept are the records that some replica lacks, and that no bundle has.
	Unkept []RecordRange
	// Exportable is set only in a shard, whose logs no longer show which of the lost records their bundles have.
	Exportable *[]RecordRange `cbor:",omitempty"`
	// Trusted is the leader, if some of its records need no keeping only because it runs.
	Trusted []BrokerRef
	// Written is the period in which the permanently lost records were written, and Held that of the other lost records.
	// Unflushed is the period of the records that a crash may have lost without a trace.
	Written, Held, Unflushed Period
	// Takeovers are the unclean elections.
	Takeovers []Takeover

	// Voters are the controllers, and DynamicQuorum is set if they can be added and removed while the cluster runs.
	Voters        []int32
	DynamicQuorum bool
}

// Period is a span of time in milliseconds since 1970. The zero value is unknown.
type Period struct{ FromMs, ToMs int64 }

// With returns the period that covers p and o. It ignores o if its beginning is unknown.
func (p Period) With(o Period) Period {
	switch {
	case o.FromMs <= 0:
		return p
	case p.FromMs <= 0:
		return Period{o.FromMs, max(o.FromMs, o.ToMs)}
	}
	return Period{min(p.FromMs, o.FromMs), max(p.ToMs, o.FromMs, o.ToMs)}
}

// BundledBroker is a broker whose input is a bundle.
type BundledBroker struct {
	Name   string
	Bundle string   // the bundle's file name, without the extension
	Dirs   []string // the paths of the log directories on the broker
	// LacksTails is set if the bundle lacks the last records of some log. collect --tails can add them.
	LacksTails bool
}

// Visit is a broker whose bundle lacks detail. Records is set if that includes records, Lost if an export needs
// them, and Unkept if a start could destroy them.
type Visit struct {
	Broker                BrokerRef
	Records, Lost, Unkept bool
}

// RecordRange is the records of a partition at the offsets [From, To) that were written in one of some leader epochs.
type RecordRange struct {
	Partition, TopicID string
	Epochs             []int32 // empty if they are not known
	From, To           int64
	Holders            []BrokerRef
	// Records counts those that a headline counts, and Bytes estimates their size. Each is 0 where it is not needed.
	Records, Bytes int64
	// InBundle is set if the holder was given as a bundle. Internal is set for Kafka's own topics.
	InBundle, Internal bool
	// Abandoned and Uncompared are the answers of package keep, for a range of Facts.Unkept.
	Abandoned, Uncompared bool
	// Intact is set for lost records if some holder has no damaged bytes in the partition.
	Intact bool
}

// Takeover is an unclean election. Down are the brokers whose absence led to it.
type Takeover struct {
	Leader int32
	TimeMs int64
	Down   []Downtime
}

// Downtime says when a broker went offline.
type Downtime struct {
	Broker int32
	TimeMs int64
}
