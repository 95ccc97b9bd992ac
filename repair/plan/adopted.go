package plan

// Adopted is what a plan of adopt actions brings back into service.
type Adopted struct {
	// Actions are the ids of the actions. They are carried out together or not at all.
	Actions []string       `json:"actions"`
	Topics  []AdoptedTopic `json:"topics"`
	// AssignmentUnknown is set if no cluster metadata shows that all replicas are among the inputs.
	AssignmentUnknown bool `json:"assignmentUnknown,omitempty"`
	// Transactions were open when their topic was set aside.
	Transactions []CrashTxn `json:"transactions,omitempty"`
}

// AdoptedTopic is an old topic whose records go into a new topic of the same name.
type AdoptedTopic struct {
	Name  string `json:"name"`
	OldID string `json:"oldId,omitempty"` // empty before Kafka 2.8
	NewID string `json:"newId,omitempty"`
	// Stamp describes how the headers of the topic's batches change.
	Stamp Stamp `json:"stamp"`
	// Records and Partitions count what comes back, each record once. Aborted records are included.
	Records    int64   `json:"records"`
	Partitions int     `json:"partitions"`
	Brokers    []int32 `json:"brokers"`
	// Empty are the partitions of the new topic that have no old directory among the inputs.
	Empty []int32 `json:"empty,omitempty"`
	// LeftOut are the records of old replicas that the adopted logs lack.
	LeftOut []Surplus `json:"leftOut,omitempty"`
	// Positions are the groups' committed offsets in the old topic.
	Positions []Position `json:"positions,omitempty"`
	// RetentionUnknown is set if the new topic takes its retention from server.properties files that were not given.
	RetentionUnknown bool `json:"retentionUnknown,omitempty"`
	// Expiry is set if the settings of the new topic would delete adopted records.
	Expiry *Expiry `json:"expiry,omitempty"`
}

// Surplus is the offsets [From, To) of one replica that the chosen log of its partition lacks.
type Surplus struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Broker    int32  `json:"broker"`
	From      int64  `json:"from"`
	To        int64  `json:"to"`
	Records   int64  `json:"records"`
}

// Expiry says that a setting deletes records of a topic soon after the start.
type Expiry struct {
	Setting string `json:"setting"` // retention.ms, retention.bytes or cleanup.policy
	Value   string `json:"value"`
	// Assumed is set if the value is Kafka's default, which the brokers' server.properties may override.
	Assumed bool `json:"assumed,omitempty"`
	// Offsets counts the offsets that are due for deletion within a day. It is 0 for cleanup.policy.
	Offsets int64 `json:"offsets"`
}

// Position is a group's last committed offset in a partition.
type Position struct {
	Group      string `json:"group"`
	GroupBytes []byte `json:"groupBytes,omitempty"` // if the id is not valid UTF-8
	Partition  int32  `json:"partition"`
	Offset     int64  `json:"offset"`
}
