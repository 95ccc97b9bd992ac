package model

// EmptyDisk describes the log directories of one node that have lost their content.
type EmptyDisk struct {
	Broker int32
	// Paths are the empty folders. There are none once they have been formatted.
	Paths []string
	// Origins are the same folders as the node's own machine names them.
	Origins []string
	// IsNew is set if the operator has said that the disk was replaced. Otherwise it may just not be mounted.
	IsNew bool
	// Replicas counts those that the node lacks. OnlyCopies are those of them that no other broker has, and OnlyInSync
	// those of which the inputs have no other replica in sync.
	Replicas               int
	OnlyCopies, OnlyInSync []string
	// HadMetadata is set if the node's metadata log is gone. VoterDirectory is then its directory.id in a dynamic quorum.
	HadMetadata    bool
	VoterDirectory string
}

// IsReplicated reports whether other in-sync replicas have all that was on the disk.
func (d *EmptyDisk) IsReplicated() bool { return len(d.OnlyCopies)+len(d.OnlyInSync) == 0 }
