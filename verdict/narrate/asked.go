package narrate

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/verdict"
)

// namedReplicas is how many partitions a sentence about the cluster's answer names.
const namedReplicas = 3

// askedHeadline is the headline of a verdict that has asked the cluster, and has found no fault.
func askedHeadline(v *verdict.Case) (word, text string) {
	a := &v.Asked
	who := a.Broker.Label()
	intact := words.If(v.LossOnly, "no loss was found on ", "no damage was found on ") + who
	behind := len(a.With(model.AskedCatchingUp))
	synced := len(a.With(model.AskedSynced))
	switch {
	case v.IsDone() && synced == 0:
		return v.Quick.Word("DONE"), who + " runs, and has no partition"
	case v.IsDone():
		return v.Quick.Word("DONE"), who + " is in sync in " + words.Plural(synced, "its only partition", "all "+words.Partitions(synced))
	case len(a.Offline) > 0:
		return "OFFLINE", who + " runs without " + words.Comma(len(a.Offline)) + " of its partitions"
	case behind > 0:
		return "CATCHING UP", who + " is not in sync yet in " + words.Comma(behind) + " of " + words.Partitions(len(a.Replicas))
	case a.AwaitsRestore():
		return "INCOMPLETE", who + " runs, but the restore is not finished"
	case len(a.Suspected()) > 0:
		return verdict.Undetermined.Word(), "whether " + who + " has the same keys as the leader in " + fewReplicas(a.Suspected(), nameOf)
	case len(a.Moves) > 0:
		return "CATCHING UP", unfinishedMoves(a)
	case len(a.Uncompared()) > 0:
		return verdict.NotComparedWord, intact + ", but " + words.Comma(len(a.Uncompared())) + " of " + words.Partitions(len(a.Replicas)) + " could not be compared"
	case a.IsLocked:
		return v.Quick.Word("OK"), intact + ", and it is in sync in the " + words.Partitions(synced) + " of this run"
	case len(a.With(model.AskedFollowerLonger)) > 0:
		return verdict.AtRisk.Word(), "the start of " + who + " would truncate other replicas"
	}
	return v.Quick.Word("OK"), intact + ", and the comparison with the cluster shows no committed record that only it has"
}

// whyUncompared has the cause for each outcome that is no comparison.
var whyUncompared = map[model.Outcome]string{
	model.AskedNotShown:     "the topic was deleted, or this user may not see it",
	model.AskedOtherTopic:   "the cluster has another topic id for it",
	model.AskedUnanswered:   "the leader has not answered",
	model.AskedUnrelated:    "the leader's epochs do not show where the logs diverge",
	model.AskedUnled:        "there is no leader",
	model.AskedFollowerDown: "there is no leader, and another replica is down",
}

// ClusterAnswer returns the sentences on what the running cluster has shown, apart from the losses.
func ClusterAnswer(v *verdict.Case) []string { return clusterAnswer(v, false) }

// ClusterAnswerBesidePatches is ClusterAnswer for a repair that has asked for batches too, and says itself what the leaders have.
func ClusterAnswerBesidePatches(v *verdict.Case) []string { return clusterAnswer(v, true) }

func clusterAnswer(v *verdict.Case, hasBatches bool) (sentences []string) {
	a := &v.Asked
	if a.Survey == nil {
		return nil
	}
	say := func(list []verdict.AskedReplica, format string, describe func(verdict.AskedReplica) string) {
		if len(list) > 0 {
			sentences = append(sentences, fmt.Sprintf(format, fewReplicas(list, describe)))
		}
	}
	name := nameOf
	tails := lists.Filter(a.Replicas, func(x verdict.AskedReplica) bool { return len(x.Tail) > 0 })
	if len(a.Offline) > 0 {
		sentences = append(sentences, fmt.Sprintf("%s has taken %s offline, with %s. Its server log has the cause, and only a restart brings that back.",
			words.Capital(a.Broker.Label()), offlineDirs(a), words.Few(a.Offline, namedReplicas)))
	}
	say(a.With(model.AskedUnassigned), "The cluster no longer assigns %s to this broker, so that log is only left over.", name)
	say(lists.Filter(a.Replicas, func(x verdict.AskedReplica) bool { return x.WasShortened }),
		"Kafka has deleted old records of %s here that the leader still has, as after a change of the retention. They go once this broker leads.", name)
	if !hasBatches {
		say(covered(v), "The leader's log covers the offsets that this broker lacks in %s.", ledBy)
	}
	say(lists.Without(a.With(model.AskedCatchingUp), func(x verdict.AskedReplica) bool { return x.State.StuckAt != nil }), "Still catching up: %s.", distance)
	say(lists.Filter(a.Replicas, func(x verdict.AskedReplica) bool { return len(x.NeverSaved) > 0 }),
		"Not restored, because no intact copy had them: %s. Replay those records from upstream.", neverSaved)
	say(lists.Filter(a.Replicas, func(x verdict.AskedReplica) bool { return x.RefusesFirstBatch }),
		"This broker cannot catch up in %s without a refetch: a deletion of records has removed the offset at which it diverges from the leader.", name)
	say(a.Stuck(), "Not catching up: %s.", stuck)
	say(a.WithHoleInLeader(), "The leader itself lacks offsets, which a refetch cannot bring: %s.", hole)
	say(lists.Filter(a.Replicas, func(x verdict.AskedReplica) bool { return x.HadUncleanElection }),
		"An earlier leader of %s was elected uncleanly. This disk shows no record that it has cost.", name)
	say(a.With(model.AskedFollowerLonger), "A start would truncate a longer replica of %s.", longerFollower)
	truncated := words.If(a.IsLocked, "has truncated ", "truncates ") + words.Quantity(a.TruncatedRecords(), "record")
	say(tails, "The start "+truncated+" above the high watermark, as after an ordinary failover: %s. Nothing shows that they were committed.", tail)
	say(a.With(model.AskedPassed), "The leader's log of %s begins after this one ends, so Kafka rebuilds it. That is no loss, but does not exclude one.", name)
	say(lists.Filter(a.Replicas, func(x verdict.AskedReplica) bool { return x.HasObsoleteDamage }),
		"Records that the cluster has deleted are damaged in %s. That needs no repair.", name)
	say(lists.Filter(a.Replicas, func(x verdict.AskedReplica) bool { return x.HasUnaskedGaps }),
		"Not checked: gaps in %s that its own cleaner has not made, because the leader's batches could not be read. Run this as a user who may read that topic.", name)
	say(a.WithUnproved(), "Not sent, because no file of this broker proves whether their transaction was committed: %s.", unprovedRecords)
	say(a.WithSkippingGroups(), "Not reset, so that they may skip records: %s.", skippingGroups)
	for _, x := range a.OnlyInSafetyCopy() {
		sentences = append(sentences, fmt.Sprintf("%s has lost records of %s that no later export can have, and has not been restored.", x.File, words.Few(x.OnlyHere, namedReplicas)))
	}
	var bySuspicion lists.Groups[string, verdict.AskedReplica]
	for _, x := range a.Suspected() {
		bySuspicion.Add(describeSuspicion(x.Suspicion), x)
	}
	for text, list := range bySuspicion.All {
		say(list, "In %s, "+strings.ReplaceAll(text, "%", "%%")+".", name)
	}
	var byCause lists.Groups[string, verdict.AskedReplica]
	for _, x := range a.Uncompared() {
		byCause.Add(whyNotCompared(a, x), x)
	}
	for cause, list := range byCause.All {
		say(list, "Not compared: %s, because "+strings.ReplaceAll(cause, "%", "%%")+".", name)
	}
	if a.IsInSync() && !v.IsDone() && v.Class() != verdict.OK {
		sentences = append(sentences, words.Capital(a.Broker.Label())+" is in sync in all its partitions.")
	}
	if len(a.NotOnDisk) > 0 && len(a.Replicas) > 0 {
		sentences = append(sentences, "The cluster also assigns "+words.Few(a.NotOnDisk, namedReplicas)+" to this broker, which these directories lack.")
	}
	if others := a.Survey.Leaderless; len(others) > 0 {
		sentences = append(sentences, "No leader answers for "+words.Few(others, namedReplicas)+", of which this broker has no replica.")
	}
	compared := len(a.Replicas) - len(a.Uncompared())
	batches := words.When(!hasBatches, ", but no batches")
	if fetched := lists.Filter(a.Replicas, func(x verdict.AskedReplica) bool { return x.WasFetched }); len(fetched) > 0 {
		batches = ", and all keys of " + fewReplicas(fetched, name)
	}
	return append(sentences, "Compared with the running cluster: the epochs and offsets of "+words.Partitions(compared)+batches+".")
}

func nameOf(x verdict.AskedReplica) string { return x.Name }

func describeSuspicion(s *model.Suspicion) string {
	switch s.Result {
	case model.ValuesDisputed:
		return "this replica has values that the leader lacks. Either it has missed their tombstones, or the leader has lost them"
	case model.KeysDiffer:
		return "the latest values differ from the leader's, and the fault may be the leader's"
	}
	cause := words.If(s.IsOfAbsence, "deleted keys can be back, because this replica was away for longer than delete.retention.ms",
		"the leader has keys in a gap of this replica, which may have lost a segment")
	return cause + ". The logs were not compared, because " + words.If(s.Result == model.LeaderDenied, "this user may not read the topic", s.Failure)
}

func unprovedRecords(x verdict.AskedReplica) string {
	return words.Records(x.Unfinished.Unproved) + " of " + x.Name
}

func skippingGroups(x verdict.AskedReplica) string {
	return words.Few(x.Unfinished.Groups, namedReplicas) + " in " + x.Name
}

func offlineDirs(a *verdict.Asked) string {
	dirs := a.Survey.OfflineDirs
	if len(dirs) == 0 {
		return "a log directory"
	}
	return words.Plural(len(dirs), "the log directory ", "the log directories ") + words.Few(dirs, namedReplicas)
}

func fewReplicas(list []verdict.AskedReplica, describe func(verdict.AskedReplica) string) string {
	var parts []string
	for _, x := range list {
		parts = append(parts, describe(x))
	}
	return words.Few(parts, namedReplicas)
}

func whyNotCompared(a *verdict.Asked, x verdict.AskedReplica) string {
	if x.Outcome != model.AskedUnanswered {
		return whyUncompared[x.Outcome]
	}
	if a.Broker.Is(x.State.Leader) && !a.IsLocked {
		return "the cluster still names this broker as the leader"
	}
	if address := a.Survey.Addresses[x.State.Leader]; address != "" {
		return fmt.Sprintf("the leader, broker %d, cannot be reached at %s", x.State.Leader, address)
	}
	return whyUncompared[x.Outcome] + " (" + x.State.Failure + ")"
}

// covered returns the short or damaged replicas whose leaders have lost nothing.
func covered(v *verdict.Case) []verdict.AskedReplica {
	lacksRecords := map[string]bool{}
	for _, log := range v.Restart.OwnLogs {
		lacksRecords[log.Name] = log.EndsEarly() || log.AtStart >= model.KeepsHole
	}
	return lists.Filter(v.Asked.With(model.AskedFollows), func(x verdict.AskedReplica) bool { return lacksRecords[x.Name] && v.Gone.Partitions == 0 })
}

func ledBy(x verdict.AskedReplica) string {
	return fmt.Sprintf("%s (broker %d)", x.Name, x.State.Leader)
}

func distance(x verdict.AskedReplica) string {
	if behind := x.Behind(); behind > 0 {
		return x.Name + " (" + words.Quantity(behind, "offset") + " behind)"
	}
	return x.Name + " (about to join the ISR)"
}

func neverSaved(x verdict.AskedReplica) string {
	var ranges []string
	for _, s := range x.NeverSaved {
		ranges = append(ranges, words.Offsets(s.From, s.To))
	}
	return words.Few(ranges, 3) + " of " + x.Name
}

func stuck(x verdict.AskedReplica) string {
	return fmt.Sprintf("%s (it stays at offset %d, and broker %d leads)", x.Name, *x.State.StuckAt, x.State.Leader)
}

func hole(x verdict.AskedReplica) string {
	return fmt.Sprintf("%s of %s on broker %d", words.Offsets(x.LeaderLacks[0].From, x.LeaderLacks[0].To), x.Name, x.State.Leader)
}

func tail(x verdict.AskedReplica) string {
	return x.Name + " (" + words.Offsets(*x.Tail[0].From, *lists.Last(x.Tail).To) + ")"
}

func longerFollower(x verdict.AskedReplica) string {
	longest := slices.MaxFunc(lists.SortedKeys(x.State.Ends), func(a, b int32) int { return int(x.State.Ends[a] - x.State.Ends[b]) })
	return fmt.Sprintf("%s (broker %d has %s)", x.Name, longest, words.Offsets(x.End, x.State.Ends[longest]))
}
