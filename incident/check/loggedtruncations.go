package check

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"kafsck/format/serverlog"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/logdir"
)

// LoggedIncidents is what the server logs of all nodes together show of lost records.
type LoggedIncidents struct {
	Elections   []*LoggedElection   // oldest first
	Truncations []*LoggedTruncation // by topic and partition
	Cuts        []LoggedCut         // oldest first
}

// LoggedCut is a log that the recovery after an unclean stop has truncated at its first damaged batch.
type LoggedCut struct {
	Partition string
	Broker    int32 // -1 unknown
	Offset    int64
	TimeMs    int64 // -1 unknown
	Source    string
}

// LoggedElection is the unclean election of one broker in any number of partitions.
type LoggedElection struct {
	Leader          int32 // -1 unknown
	FirstMs, LastMs int64 // when it was logged, which a standby controller does later; -1 unknown
	Partitions      int
	// IsSameLeader is set if the partitions went back to their last leader, which had stopped uncleanly.
	IsSameLeader bool
	// ByController is false if only the new leader has logged it. It does so after the crash of a single replica too.
	ByController bool
	Source       string // the file and line of its first message
}

// LoggedTruncation is what the replicas of a partition have cut off after the same election.
type LoggedTruncation struct {
	Topic     string
	Partition int32
	Brokers   []int32 // ascending; without those that no log names
	// From is the lowest offset to which a replica has truncated. Offsets counts those that were below the high
	// watermark of some replica, each once. It is 0 if only an election or a restart makes the truncation suspicious.
	From, Offsets   int64
	FirstMs, LastMs int64
	// AfterRestart counts the offsets that a release without leader epochs has cut off after loading them. Such a broker
	// truncates to its own high watermark, which may be out of date.
	AfterRestart int64
	// Election is the last unclean one before it, or nil.
	Election *LoggedElection
	Source   string

	below, loaded []struct{ From, To int64 }
}

// oneEventMs is the time within which the lines about one election or one truncation are written.
const oneEventMs = 60_000

type partitionKey struct {
	topic  string
	number int32
}

// logLine is an event with the name of its topic, or else the topic's id.
type logLine struct {
	*serverlog.Event
	partition partitionKey
	file      string
}

func (l logLine) source() string {
	return FailedStart{entry: &serverlog.Entry{File: l.file, Line: l.Line}}.Source()
}

// partitionElection is an election in one partition, which up to three lines report.
type partitionElection struct {
	LoggedElection
	event   *LoggedElection
	epoch   int32 // -1 unknown
	topicID string
	// followedMs says when each broker first truncated afterwards. A much later truncation has another cause.
	followedMs map[int32]int64
}

// IncidentsIn merges the unclean elections and the truncations of the selected partitions.
func IncidentsIn(files []*serverlog.File, selects func(topic string, partition int32) bool) (found LoggedIncidents) {
	lines := linesAboutLoss(files, selects)
	elections := found.addElections(lines)
	type key struct {
		partitionKey
		election *partitionElection
	}
	byKey := map[key]*LoggedTruncation{}
	type replica struct {
		partitionKey
		broker int32
	}
	loadedEnds := map[replica]int64{}
	for _, l := range lines {
		own := replica{l.partition, l.Broker}
		if l.Kind == serverlog.DamageTruncated {
			found.Cuts = append(found.Cuts, LoggedCut{fmt.Sprint(l.partition.topic, "-", l.partition.number), l.Broker, l.Offset, l.TimeMs, l.source()})
		}
		if l.Kind == serverlog.LogLoaded {
			loadedEnds[own] = 0
			if l.From < 0 && l.HighWatermark < 0 { // the wording before 0.11
				loadedEnds[own] = l.End
			}
		}
		if l.Kind != serverlog.Truncated && l.Kind != serverlog.TruncatedBelow {
			continue
		}
		election := electionBefore(l, elections[l.partition])
		loadedEnd := loadedEnds[own]
		delete(loadedEnds, own)
		if l.Kind == serverlog.Truncated && election == nil && loadedEnd <= l.Offset {
			continue // every change of the leader can cause one
		}
		k := key{l.partition, election}
		if byKey[k] == nil {
			byKey[k] = &LoggedTruncation{Topic: k.topic, Partition: k.number, From: l.Offset, FirstMs: l.TimeMs, Source: l.source()}
			if election != nil {
				byKey[k].Election = election.event
			}
		}
		byKey[k].add(l)
		if l.Offset < loadedEnd {
			byKey[k].loaded = append(byKey[k].loaded, struct{ From, To int64 }{l.Offset, loadedEnd})
		}
	}
	found.Truncations = slices.SortedFunc(maps.Values(byKey), func(a, b *LoggedTruncation) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition), cmp.Compare(a.FirstMs, b.FirstMs), cmp.Compare(a.From, b.From))
	})
	for _, t := range found.Truncations {
		for _, r := range spans.Merge(t.below) {
			t.Offsets += r.To - r.From
		}
		for _, r := range spans.Merge(t.loaded) {
			t.AfterRestart += r.To - r.From
		}
	}
	return found
}

// linesAboutLoss returns the lines in the order of their times. One of the controller's lines has only the topic's id.
func linesAboutLoss(files []*serverlog.File, selects func(string, int32) bool) (lines []logLine) {
	names := map[string]string{}
	for _, f := range files {
		for e := range lists.Pointers(f.Events) {
			if e.Topic != "" && e.TopicID != "" {
				names[e.TopicID] = e.Topic
			}
		}
	}
	kinds := []serverlog.Kind{serverlog.UncleanElection, serverlog.LeaderRecovering, serverlog.Truncated, serverlog.TruncatedBelow, serverlog.LogLoaded, serverlog.DamageTruncated}
	for _, f := range files {
		for e := range lists.Pointers(f.Events) {
			if !slices.Contains(kinds, e.Kind) {
				continue
			}
			topic := cmp.Or(e.Topic, names[e.TopicID], fmt.Sprint("topic id ", e.TopicID))
			if topic != logdir.MetadataTopic && selects(topic, e.Partition) {
				lines = append(lines, logLine{e, partitionKey{topic, e.Partition}, f.Name})
			}
		}
	}
	lists.SortStableBy(lines, func(l logLine) int64 { return l.TimeMs })
	return lines
}

// addElections joins the lines about each election, and returns those of each partition, oldest first.
func (found *LoggedIncidents) addElections(lines []logLine) map[partitionKey][]*partitionElection {
	byPartition := map[partitionKey][]*partitionElection{}
	var all []*partitionElection
	for _, l := range lines {
		leader := max(l.Leader, -1)
		if l.Kind == serverlog.LeaderRecovering {
			leader = l.Broker
		} else if l.Kind != serverlog.UncleanElection {
			continue
		}
		x, isKnown := lists.Find(byPartition[l.partition], func(x *partitionElection) bool {
			if x.epoch >= 0 && l.Epoch >= 0 { // a controller logs it again whenever it replays the metadata
				return x.epoch == l.Epoch && x.topicID == l.TopicID
			}
			return (x.Leader == leader || leader < 0) && l.TimeMs-x.FirstMs <= oneEventMs
		})
		if !isKnown {
			x = &partitionElection{LoggedElection: LoggedElection{Leader: leader, FirstMs: l.TimeMs, Source: l.source()}, epoch: -1, followedMs: map[int32]int64{}}
			lists.AppendAt(byPartition, l.partition, x)
			all = append(all, x)
		}
		if l.Epoch >= 0 {
			x.epoch = l.Epoch
			x.topicID = l.TopicID
		}
		x.ByController = x.ByController || l.Kind == serverlog.UncleanElection
		x.IsSameLeader = x.IsSameLeader || serverlog.ElectsLastLeader(l.Detail)
	}
	for _, x := range all {
		x.event, _ = lists.Find(found.Elections, func(e *LoggedElection) bool {
			isAlike := e.Leader == x.Leader && e.IsSameLeader == x.IsSameLeader && e.ByController == x.ByController
			return isAlike && x.FirstMs-e.LastMs <= oneEventMs
		})
		if x.event == nil {
			x.event = new(x.LoggedElection)
			found.Elections = append(found.Elections, x.event)
		}
		x.event.Partitions++
		x.event.LastMs = x.FirstMs
	}
	return byPartition
}

// clocksDifferMs is how far the clock of a follower may be behind that of the controller.
const clocksDifferMs = 2000

// electionBefore returns the election that a truncation follows, unless the broker had followed that leader long before.
func electionBefore(l logLine, elections []*partitionElection) *partitionElection {
	for _, x := range slices.Backward(elections) {
		if x.FirstMs > l.TimeMs+clocksDifferMs {
			continue
		}
		if _, hasFollowed := x.followedMs[l.Broker]; !hasFollowed {
			x.followedMs[l.Broker] = l.TimeMs
		}
		isOwnElection := x.Leader >= 0 && l.Broker == x.Leader
		if isOwnElection || l.TimeMs-x.followedMs[l.Broker] > oneEventMs {
			return nil
		}
		return x
	}
	return nil
}

func (t *LoggedTruncation) add(l logLine) {
	if l.Broker >= 0 {
		t.Brokers = lists.Distinct(append(t.Brokers, l.Broker))
	}
	t.From = min(t.From, l.Offset)
	t.LastMs = l.TimeMs
	if l.Kind == serverlog.TruncatedBelow && l.Offset < l.HighWatermark {
		t.below = append(t.below, struct{ From, To int64 }{l.Offset, l.HighWatermark})
	}
}
