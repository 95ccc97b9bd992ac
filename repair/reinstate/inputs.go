package reinstate

import (
	"cmp"
	"slices"
	"time"

	"kafsck/broker"
	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/repair/assemble"
)

// Options are common to both planners.
type Options struct {
	Kafsck string         // the kafsck version that makes the plan
	Kafka  broker.Version // the release that will run on the result, if KafkaNamed is set
	// KafkaNamed is true if the user chose the release in the field Kafka. Otherwise the release is inferred.
	KafkaNamed bool
	Now        time.Time
	// Earlier holds copies that were taken before the inputs, or is nil. They are only read.
	Earlier *incident.Incident
	// Typed and EarlierTyped convert a displayed path to the form that the user would type, for the inputs and for
	// Earlier respectively.
	Typed, EarlierTyped func(shown string) string
	// Seen, unless nil, is called for each partition of the inputs once it is read.
	Seen func(p *model.Partition)
	// Hash is called with the total size of the inputs before hashing, Progress with the bytes hashed.
	Hash, Progress func(bytes int64)
}

// Refused says why no safe plan exists for these inputs, and what to do.
type Refused = assemble.Refused

// Cluster returns the only cluster that has partitions among the inputs. The inputs must be the entire log directories
// of its nodes, each given once, or they are refused. earlier may be nil.
func Cluster(inc, earlier *incident.Incident) (*model.Cluster, error) {
	clusters := lists.Without(inc.Clusters, func(cl *model.Cluster) bool {
		return !slices.ContainsFunc(cl.Brokers, (*logdir.Broker).HasPartitions)
	})
	switch err := cmp.Or(failedRead(inc), failedRead(earlier)); {
	case err != nil:
		return nil, err
	case len(clusters) == 0:
		return nil, assemble.Refusef("there is no partition directory among the inputs. Give the log directories of all brokers")
	case len(clusters) > 1:
		return nil, assemble.Refusef("the inputs have partitions of %d clusters, such as %s and %s. Give those of one cluster", len(clusters), describe(clusters[0]), describe(clusters[1]))
	}
	seen := map[int32]*logdir.Broker{}
	for _, b := range slices.Concat(clusters[0].Brokers, clusters[0].Earlier) {
		for _, d := range b.Dirs {
			switch {
			case d.Collected != nil && d.Collected.LogDir.Bundle.SinceMs != 0:
				return nil, assemble.Refusef("%s was collected with --since, so it lacks the older segments. Collect it again with --quick instead", d.Path)
			case d.Partial:
				return nil, assemble.Refusef("only some partitions of %s were given. Give the entire log directory, because its checkpoint files change too", d.Path)
			case !b.IDKnown:
				return nil, assemble.Refusef("%s has no meta.properties that names its broker. Repair that first with kafsck repair plan", d.Path)
			}
		}
		if other := seen[b.ID]; other != nil {
			return nil, assemble.Refusef("%s and %s are both copies of node %d. Give the newer one as a PATH, and the earlier one with --with", other.Dirs[0].Path, b.Dirs[0].Path, b.ID)
		}
		seen[b.ID] = b
	}
	return clusters[0], nil
}

func describe(cl *model.Cluster) string {
	return words.If(cl.ID == "", "one without a cluster id", cl.ID)
}
