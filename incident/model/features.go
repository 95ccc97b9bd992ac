package model

import (
	"slices"

	"kafsck/broker/kafkacmd"
)

// Has reports whether the inputs prove that the cluster's Kafka release has a feature. The evidence is the
// metadata.version, or the format of the nodes in ZooKeeper.
func (cl *Cluster) Has(f kafkacmd.Feature) bool {
	if cl.StateFromZooKeeper() {
		return f.In(cl.ZooKeeper.Oldest)
	}
	_, release, ok := cl.metadataRelease()
	return ok && f.In(release)
}

// TruncatesOnFetch reports whether the inputs prove that followers use the truncation protocol of Kafka 2.7 and later.
func (cl *Cluster) TruncatesOnFetch() bool {
	return cl.Metadata != nil || cl.StateFromZooKeeper() && !cl.ZooKeeper.Oldest.Before(2, 7)
}

// Secured gives the Address and the file of Options.CommandConfig to a command of Kafka's tools. The cluster may be nil.
func (cl *Cluster) Secured(command []string) []string {
	if cl == nil {
		return command
	}
	command = slices.Clone(kafkacmd.SecuredWords(command, cl.CommandConfig))
	if at := slices.Index(command, kafkacmd.Broker); at >= 0 && cl.Address != "" {
		command[at] = cl.Address
	}
	return command
}
