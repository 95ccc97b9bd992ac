package narrate

import (
	"cmp"
	"fmt"
	"slices"

	"kafsck/incident"
	"kafsck/internal/base/lists"
	"kafsck/internal/base/words"
	"kafsck/replica"
)

// Brokers names brokers with their noun: "brokers 1 and 3".
func Brokers(refs []incident.BrokerRef) string {
	var names []string
	tier := ""
	for _, b := range refs {
		if b.IsRemoteTier() {
			tier = "the remote tier"
		} else {
			names = lists.AppendNew(names, b.Name)
		}
	}
	parts := "brokers " + words.List(names)
	switch {
	case len(names) == 0 && tier != "":
		return tier
	case len(names) == 1:
		parts = "broker " + names[0]
	}
	if tier != "" {
		parts += " and " + tier
	}
	return parts
}

// BrokerIDs names each broker with its noun: "broker 1 and broker 3".
func BrokerIDs(ids []int32) string {
	parts := make([]string, len(ids))
	for i, id := range ids {
		parts[i] = fmt.Sprintf("broker %d", id)
	}
	return words.List(parts)
}

// LeaderOf names the leader and says when it is a guess.
func LeaderOf(x *incident.Partition) string {
	r := &x.Ruling
	switch kept, crash := duplicateLeaderCopy(x), x.PendingCrash(); {
	case r.Leader == nil, crash != nil && crash.Shortest != nil:
		return "whoever is elected"
	case kept != nil:
		return "broker " + r.Leader.Name + " in " + kept.Dir + " (the newer of its two directories for this partition)"
	case r.Guess:
		return "broker " + r.Leader.Name + " (guessed to be the leader)"
	}
	return "its leader, broker " + r.Leader.Name
}

// duplicateLeaderCopy returns the leader's replica if the leader has two directories for the partition, and
// otherwise nil.
func duplicateLeaderCopy(x *incident.Partition) *incident.Copy {
	l := x.Ruling.Leader
	if l == nil || !slices.ContainsFunc(x.Copies, func(c *incident.Copy) bool { return c.Extra && c.Broker == *l }) {
		return nil
	}
	for _, c := range x.Live() {
		if c.Broker == *l {
			return c
		}
	}
	return nil
}

// RulingProse says who leads and how that is known.
func RulingProse(x *incident.Partition) string {
	if crash := x.PendingCrash(); crash != nil && !crash.Single {
		return "nobody: " + MayLead(crash)
	}
	if x.Ruling.Leader == nil {
		return "nobody: " + x.Ruling.Why
	}
	return "broker " + x.Ruling.Leader.Name + ": " + x.Ruling.Why
}

// stateFiles describes each kind of file that a broker keeps in a partition directory but does not
// use.
var stateFiles = map[replica.State]string{
	replica.Deleted:  ".deleted files",
	replica.Swap:     ".swap files",
	replica.Cleaned:  ".cleaned files",
	replica.Replaced: "files that a compaction replaces",
	replica.Prestart: "a prestart file",
}

// StateFiles names the files or the directory of a copy that its broker does not use, such as ".deleted files".
func StateFiles(state replica.State) string {
	return cmp.Or(stateFiles[state], "a -"+string(state)+" directory")
}

// ReplicaName names a broker's copy of a partition: "broker 1", or "broker 1 (.deleted files)". The state of an
// ordinary replica is left out, because its name, "live", would suggest that the broker is running.
func ReplicaName(broker string, state replica.State) string {
	if state == replica.Live {
		return "broker " + broker
	}
	return "broker " + broker + " (" + StateFiles(state) + ")"
}
