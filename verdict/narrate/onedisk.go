package narrate

import (
	"fmt"
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/verdict"
)

// LostEnds is the headline for the logs of one broker that end too early.
func LostEnds(v *verdict.Case) string {
	short := lists.Filter(v.Restart.OwnLogs, func(l verdict.OwnLog) bool { return l.AtStart == model.FindsShort })
	return fmt.Sprintf("%s has lost the %s, as in a power cut", short[0].Broker.Label(), words.Plural(len(short), "end of ", "ends of ")+words.Quantity(len(short), "log"))
}

// UnreadPeers names the replicas that should have what the damaged logs lack, or returns "".
func UnreadPeers(v *verdict.Case) string {
	var peers []model.BrokerRef
	for _, l := range v.Restart.OwnLogs {
		peers = verdict.Union(peers, verdict.BrokerRefs(l.UnreadISR...)...)
	}
	if len(peers) == 0 || v.Crashes.Open() || !v.LacksReplicas() {
		return ""
	}
	return words.Capital(Brokers(peers)) + words.Plural(len(peers), " was in sync, so it", " were in sync, so they") + " should have those records."
}

// electedUncleanly returns the brokers that unclean elections have chosen.
func electedUncleanly(v *verdict.Case) (brokers []model.BrokerRef) {
	for _, e := range verdict.UncleanElections(v) {
		brokers = verdict.Union(brokers, verdict.BrokerRefs(e.Leader)...)
	}
	return brokers
}

// UnjudgedElections warns of the unclean elections whose result only a missing disk can show.
func UnjudgedElections(v *verdict.Case) (out Lines) {
	if v.Seen.Unclean == 0 {
		return nil
	}
	text := words.Partitions(v.Seen.Unclean) + " had an unclean election and may have lost records."
	out.At(LevelWarning, "CAUTION", text+" Kafka chose "+brokerIDs(v.Seen.ElectedUncleanly)+". Add the leaders' disks.")
	return out
}

// HarmlessElections names the unclean elections that no other line does, or returns "".
func HarmlessElections(v *verdict.Case) string {
	elected := electedUncleanly(v)
	isPast := v.Known.Any() || v.Closing != nil
	isNamed := v.Seen.Unclean > 0 || slices.ContainsFunc(v.Events(), verdict.Event.IsUncleanElection)
	if len(elected) == 0 || isPast || isNamed {
		return ""
	}
	return "The metadata show an unclean election of " + Brokers(elected) + "; kafsck history has the details."
}

// LastStart says what a start has done to the ends that kafsck prestart kept. It returns "" before that start.
func LastStart(x model.KeptEnds) string {
	if x.Intact+x.Truncated == 0 {
		return ""
	}
	truncated := words.If(x.Truncated == 0, "none", words.Comma(x.Truncated))
	return fmt.Sprintf("The last start has truncated %s of %s that kafsck prestart kept%s%s.", truncated, words.Quantity(x.Intact+x.Truncated, "log end"),
		words.When(x.Truncated > 0, ", and its file has those batches"), words.When(x.Open > 0, "; "+words.Comma(x.Open)+" more cannot be checked yet"))
}
