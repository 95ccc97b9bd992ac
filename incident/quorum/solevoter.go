package quorum

import (
	"fmt"
	"slices"

	"kafsck/format/kraft"
	"kafsck/incident/check"
	"kafsck/incident/model"
)

// soleVoter returns the only voter that a copy of the metadata log knows at its end, or -1. Whatever such a voter
// has in its own log is committed.
func soleVoter(l *kraft.Log) int32 {
	if len(l.Voters) != 1 {
		return -1
	}
	return l.Voters[0].ID
}

// overruledVoter describes an only voter whose metadata other nodes contradict, as controllers do that were
// formatted later and elected a leader among themselves. It returns "" if there is none. This is left for inputs whose
// topics do not show the true history, such as those without brokers.
func overruledVoter(inc *model.Inputs, cl *model.Cluster) string {
	for _, c := range cl.MetadataCopies {
		id := soleVoter(c.Log)
		if !c.Broker.Known || id != c.Broker.ID || !slices.ContainsFunc(cl.MetadataCopies, func(o model.MetadataDir) bool { return len(o.Log.Voters) > 0 && soleVoter(o.Log) != id }) {
			continue
		}
		for _, fork := range metadataForks(inc, cl, nil) {
			if side := fork.Overruled(); side != nil {
				return fmt.Sprintf("node %s committed its metadata from offset %d on as the only voter, but other controllers have other records there", side.Broker, fork.Offset)
			}
		}
	}
	return ""
}

// markVoters notes who votes according to each side's own log.
func markVoters(side *check.ForkSide, c *model.MetadataDir) {
	side.SoleVoter = soleVoter(c.Log)
	side.Committed = c.Broker.Known && side.SoleVoter == c.Broker.ID
}
