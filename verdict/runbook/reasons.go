package runbook

import (
	"kafsck/internal/decision"
	"kafsck/verdict/starts"
)

// reasons words each kind of obstacle for the first line of an answer. The first that applies is the main one.
var reasons = []struct {
	kind decision.Obstacle
	text string
}{
	{decision.RunsElsewhere, "it already runs on other directories"},
	{decision.LastCopy, "a start would truncate the only copy of some records"},
	{decision.Unmet, "a condition of the start does not hold"},
	{decision.Denied, "this user may not read all files"},
	{decision.Unread, "some files could not be read"},
	{decision.UncheckedDisks, "a missing disk decides what a start truncates"},
	{decision.MissingDirectory, "a partition has no directory"},
	{decision.EmptyDisk, "a log directory is empty"},
	{decision.NewDisk, "a log directory is empty"},
	{decision.FullDisk, "a disk is full"},
	{decision.OwnMetadata, "the metadata log is not among the inputs"},
	{decision.OtherDisks, "not all log directories were checked"},
	{decision.Filtered, "only some partitions were checked"},
	{decision.OlderShards, "these shards do not show what a start loses"},
	{decision.UnexaminedLogs, "these shards do not show what each log needs"},
	{decision.RebuiltNode, "a node with rebuilt metadata was not checked"},
	{decision.Comparison, "only the other replicas can show that a start is safe"},
	{decision.NoMetadata, "the cluster metadata are missing or too old"},
	{decision.NoQuorum, "most of the controllers are dead"},
	{decision.Finding, "a finding needs a decision first"},
	{decision.MetadataRefetch, "its metadata are damaged"},
	{decision.Repair, "the files need a repair first"},
	{decision.Refetch, "a start would keep a damaged log"},
	{decision.DamagedLeader, "a start can truncate a log at its damage"},
	{decision.Election, "Kafka can elect a replica that lacks records"},
	{decision.UnseenReplicas, "the other replicas were not checked"},
	{decision.Unsaved, "a start can delete records that are not exported yet"},
	{decision.DeadNode, "a node has lost its disks, so the order of the starts matters"},
	{decision.Undetermined, "it is not known yet whether records are lost"},
	{decision.Loss, "a leader lacks records"},
	{decision.Divergence, "the replicas differ, or have no running leader"},
	{decision.EarlierStep, "the steps before the start come first"},
}

// mainReason words the weightiest of some obstacles. Without any, the decision waits for an earlier step.
func mainReason(obstacles starts.Obstacles) string {
	for _, x := range reasons {
		if obstacles.Has(x.kind) {
			return x.text
		}
	}
	return reasons[len(reasons)-1].text
}
