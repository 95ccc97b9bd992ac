package logmap

import (
	"fmt"
	"strconv"

	"kafsck/format/kraft"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/verdict/narrate"
)

// QuorumEvents returns the fencings and the unclean elections in a metadata log.
func QuorumEvents(log *kraft.Log) (events []Event) {
	for id, b := range log.Brokers {
		for _, e := range b.Events {
			if e.Kind == kraft.Fenced && !e.FromSnapshot {
				events = append(events, Event{Kind: Fencing, Offset: e.Offset, Text: fmt.Sprintf("broker %d was fenced at offset %d", id, e.Offset)})
			}
		}
	}
	for _, x := range uncleanElections(log) {
		text := fmt.Sprintf("broker %d was elected uncleanly for %s", x.leader, x.partition)
		text += words.When(x.others > 0, " and "+words.Count(x.others, "other partition", "other partitions"))
		events = append(events, Event{Kind: UncleanElection, Level: narrate.LevelWarning, Offset: x.offset, Text: text})
	}
	return events
}

// election stands for all partitions that one broker got at one time, which can be thousands.
type election struct {
	offset, timeMs int64
	leader         int32
	partition      string // the first
	others         int
}

func uncleanElections(log *kraft.Log) (joined []election) {
	var all []election
	for id, p := range log.Partitions {
		for c := range lists.Pointers(p.Changes) {
			if !c.Unclean || c.FromSnapshot {
				continue
			}
			topic := id.Topic.String()
			if t := log.Topics[id.Topic]; t != nil {
				topic = t.Name
			}
			all = append(all, election{offset: c.Offset, timeMs: c.TimeMs, leader: c.Leader, partition: topic + "-" + strconv.Itoa(int(id.Partition))})
		}
	}
	lists.SortBy(all, func(x election) int64 { return x.offset })
	latest := map[int32]int{}
	for _, x := range all {
		if i, exists := latest[x.leader]; exists && joined[i].timeMs == x.timeMs {
			joined[i].others++
			continue
		}
		latest[x.leader] = len(joined)
		joined = append(joined, x)
	}
	return joined
}
