package narrate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/verdict"
)

// Brokers names brokers with their noun: "brokers 1 and 3". Those without an id follow under their own names.
func Brokers(refs []model.BrokerRef) string {
	var ids, others []string
	for _, b := range refs {
		if b.Known {
			ids = lists.AppendNew(ids, b.Name)
		} else {
			others = lists.AppendNew(others, b.Label())
		}
	}
	if len(ids) > 0 || len(others) == 0 {
		others = slices.Insert(others, 0, words.Plural(len(ids), "broker ", "brokers ")+words.List(ids))
	}
	return words.List(others)
}

// Assumptions says which logs are taken as copies of one partition. The list is empty if none are.
func Assumptions(c *logdir.Case) (sentences []string) {
	notes := lists.Filter(c.Notes, func(n logdir.Note) bool { return n.Kind == logdir.NoteAssumed })
	if len(notes) == 0 {
		return nil
	}
	var others []string
	for _, n := range notes[1:] {
		others = append(others, words.Some(n.Paths, 4))
	}
	return []string{notes[0].Text + words.Prefixed(". So are ", strings.Join(words.First(others, 8), "; ")) + "."}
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
func LeaderOf(x *model.Partition) string {
	r := &x.Ruling
	switch kept, crash := duplicateLeaderCopy(x), x.PendingCrash(); {
	case r.Leader == nil, crash != nil && crash.Shortest != nil:
		return "whoever is elected"
	case r.LeaderCopy != nil && r.LeaderCopy.HasEarlier && !r.Leader.Known:
		return "the copy from after"
	case r.LeaderCopy != nil && r.LeaderCopy.HasEarlier:
		return words.When(!r.Guess, "its leader, ") + r.Leader.Label() + ", in the copy from after"
	case kept != nil:
		return r.Leader.Label() + " in " + kept.Dir + " (the current one of its directories for this partition)"
	case r.Guess:
		return r.Leader.Label() + " (guessed to be the leader)"
	}
	return "its leader, " + r.Leader.Label()
}

// duplicateLeaderCopy returns the leader's replica if the leader has two directories for the partition, and
// otherwise nil.
func duplicateLeaderCopy(x *model.Partition) *model.Copy {
	l := x.Ruling.Leader
	if l == nil || !slices.ContainsFunc(x.Copies, func(c *model.Copy) bool { return c.Extra && c.Broker == *l }) {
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
func RulingProse(x *model.Partition) string {
	if crash := x.PendingCrash(); crash != nil && !crash.Single && x.Ruling.Basis != model.LeaderByCluster {
		return "nobody: " + MayLead(crash)
	}
	if x.Ruling.Leader == nil {
		return "nobody: " + x.Ruling.Why
	}
	return x.Ruling.Leader.Label() + ": " + x.Ruling.Why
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
	if refs := verdict.BrokerNamed(broker); len(refs) > 0 {
		broker = refs[0].Label()
	}
	return broker + words.When(state != replica.Live, " ("+StateFiles(state)+")")
}
