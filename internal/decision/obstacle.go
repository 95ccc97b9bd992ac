package decision

// Obstacle is a kind of fact that keeps a node stopped, unless the steps before its start remove it. The values appear in JSON.
type Obstacle string

// The obstacles in what was read.
const (
	Filtered       Obstacle = "filtered"        // only some partitions were judged
	Unread         Obstacle = "unread"          // an input could not be read
	Denied         Obstacle = "denied"          // the user who ran kafsck may not read an input
	OtherDisks     Obstacle = "other-disks"     // the broker has log directories that were not given
	OwnMetadata    Obstacle = "own-metadata"    // its metadata log was not given
	OlderShards    Obstacle = "older-shards"    // shards of an earlier release do not show what a start loses
	UnexaminedLogs Obstacle = "unexamined-logs" // such shards do not show what each log needs
	UnseenReplicas Obstacle = "unseen-replicas" // some broker is not among the inputs
	UncheckedDisks Obstacle = "unchecked-disks" // a missing disk decides what the start truncates
	NoMetadata     Obstacle = "no-metadata"     // the cluster metadata are missing or older than the logs
	Undetermined   Obstacle = "undetermined"    // the inputs leave open whether records are lost
)

// The obstacles on a node's own disks.
const (
	Finding          Obstacle = "finding"           // a person has to decide on a finding
	Repair           Obstacle = "repair"            // a file needs a repair
	Refetch          Obstacle = "refetch"           // a log has to be fetched again
	MetadataRefetch  Obstacle = "metadata-refetch"  // the node has lost some of its metadata or its vote
	Comparison       Obstacle = "comparison"        // only the other replicas can show that the start of a log is safe
	MissingDirectory Obstacle = "missing-directory" // a partition that had records has no directory
	EmptyDisk        Obstacle = "empty-disk"        // a log directory is empty, and may only be unmounted
	NewDisk          Obstacle = "new-disk"          // a new disk has to be prepared
	FullDisk         Obstacle = "full-disk"         // a disk has no free space
)

// The obstacles in the cluster.
const (
	DeadNode      Obstacle = "dead-node"      // the disks of a node are gone for good
	Loss          Obstacle = "loss"           // a leader lacks records
	Divergence    Obstacle = "divergence"     // replicas differ by more than a lost end, or have no running leader
	NoQuorum      Obstacle = "no-quorum"      // most voters are dead
	Election      Obstacle = "election"       // in every order of starts, Kafka may elect a replica that lacks records
	DamagedLeader Obstacle = "damaged-leader" // a replica that may lead would be truncated at its damage
	Unsaved       Obstacle = "unsaved"        // a start can delete records that are neither kept nor exported
	RebuiltNode   Obstacle = "rebuilt-node"   // the node is to start on rebuilt metadata, and is not among the inputs
	EarlierStep   Obstacle = "earlier-step"   // the result of an earlier step has to be checked first
)

// The obstacles that only the running cluster shows.
const (
	LastCopy      Obstacle = "last-copy"       // the start would truncate lost records that are neither kept nor exported
	Unmet         Obstacle = "unmet-condition" // a condition of the start does not hold
	RunsElsewhere Obstacle = "runs-elsewhere"  // the broker answers, but not from these directories
	// NoIntactLeader means that a log needs the batches of its leader, which is damaged in the same place.
	NoIntactLeader Obstacle = "no-intact-leader"
)
