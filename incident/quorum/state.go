package quorum

import (
	"kafsck/broker/clusterstate"
	"kafsck/incident/model"
)

// ReadState reads the copies of a cluster's KRaft metadata log into Cluster.Metadata, and returns
// the state that they describe. It returns nil if no copy holds a record.
func ReadState(inc *model.Inputs, cl *model.Cluster) *clusterstate.State {
	ReadMetadata(inc, cl)
	JoinMetadata(inc, cl)
	NoteNewer(inc, cl)
	return clusterstate.FromKRaft(cl.Metadata, cl.MetadataFrom)
}
