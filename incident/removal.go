package incident

import (
	"kafsck/incident/history"
	"kafsck/incident/model"
	"kafsck/replica"
)

// These types describe records that Kafka has removed, and whose files are still on disk.
type (
	Removal = model.Removal
	Remains = model.Remains
)

// Deletion is a rise of a log start that a server log reports.
type Deletion = model.Deletion

// TimeDeletion is the kind of a TimelineEvent that joins the deletions of a partition.
const TimeDeletion = history.TimeDeletion

// JoinDeletions joins neighbours that have the same cause.
func JoinDeletions(list []Deletion) []Deletion { return model.JoinDeletions(list) }

// The values of Removal.
const (
	RemovedWithTopic   = model.RemovedWithTopic
	RemovedOrMoved     = model.RemovedOrMoved
	RemovedAsStray     = model.RemovedAsStray
	RemovedByRetention = model.RemovedByRetention
)

// Fullest returns the longest of some readable copies with the latest leader epoch.
func Fullest(copies []*Copy) *Copy { return model.Fullest(copies) }

// MostRecent returns the longest of some readable copies that followed the latest leader, even if it is empty.
func MostRecent(copies []*Copy) *Copy { return model.MostRecent(copies) }

// EstimateRecords counts a copy's data records in a range of offsets. Offsets that were not read count as records.
func EstimateRecords(c *Copy, from, to int64) (n int64, exact bool, err error) {
	return model.EstimateRecords(c, replica.Span{From: from, To: to})
}

// VoterIDs returns the node ids of a cluster's controllers, or nothing if no input names them.
func VoterIDs(cl *Cluster) []int32 { return model.VoterIDs(cl) }
