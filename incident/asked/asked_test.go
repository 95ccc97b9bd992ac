package asked_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"kafsck/format/restorecall"
	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
	"kafsck/internal/words"
)

// led is the answer for a partition that broker 2 leads. epochs are EPOCH:START.
func led(start, end int64, epochs ...string) *restorecall.Partition {
	p := &restorecall.Partition{Leader: 2, Replicas: []int32{1, 2}, ISR: []int32{2}, Log: &restorecall.Log{Start: start, End: end}}
	for _, text := range epochs {
		var e restorecall.Epoch
		if _, err := fmt.Sscanf(text, "%d:%d", &e.Epoch, &e.Start); err != nil {
			panic(err)
		}
		p.Log.Epochs = append(p.Log.Epochs, e)
		p.LeaderEpoch = e.Epoch
	}
	return p
}

// with changes some fields of an answer.
func with(p *restorecall.Partition, fields string) *restorecall.Partition {
	if err := json.Unmarshal([]byte(fields), p); err != nil {
		panic(err)
	}
	return p
}

func unled(fields string) *restorecall.Partition {
	return with(&restorecall.Partition{Leader: -1, Replicas: []int32{1, 2}, ISR: []int32{1}}, fields)
}

func result(p *model.Partition) string {
	said := []string{string(p.Asked.Outcome)}
	for _, l := range p.Losses {
		said = append(said, fmt.Sprintf("lost %d..%d %s %s", *l.From, *l.To, l.Committed, l.Cause))
		if l.Uncounted != "" {
			said = append(said, "at least")
		}
	}
	for _, l := range p.Asked.Tail {
		said = append(said, fmt.Sprintf("tail %d..%d", *l.From, *l.To))
	}
	for _, f := range p.Findings {
		if f.Code == "oldest-segment-removed" {
			said = append(said, fmt.Sprintf("lacks %d..%d", f.At.From, f.At.To))
		}
	}
	return strings.Join(said, ", ")
}

func TestComparison(t *testing.T) {
	const inSync = "create 1,2\nreplica 1 e0:0..10 ; "
	const alone = "create 1,2 min.insync.replicas=1\nfence 2 ; change isr=1\nwrite e0:5..10\nreplica 1 e0:0..10 ; "
	const shortened = "create 1,2\nreplica 1 e0:5..10 ; hw 10"
	const late = shortened + " ; epochs 0:0"
	for _, row := range []struct {
		rule, scenario string
		answer         *restorecall.Partition
		want           string
	}{
		{"a leader that continues the log truncates nothing", inSync + "hw 10", led(0, 20, "0:0", "1:10"), "follows"},
		{"the tail of an ordinary failover is no loss", inSync + "hw 7", led(0, 20, "0:0", "1:8"), "truncates, tail 8..10"},
		{"several elections in a row are no ordinary failover", inSync + "hw 7", led(0, 20, "0:0", "2:8"), "truncates, lost 8..10 unknown unknown"},
		{"the tail of a handover that the metadata show is no loss", "create 1,2\nleader 2\nreplica 1 e0:0..10 ; hw 7", led(0, 20, "0:0", "1:8"), "truncates, tail 8..10"},
		{"that holds without metadata too", "replica 1 e0:0..10 ; hw 7", led(0, 20, "0:0", "1:8"), "truncates, tail 8..10"},
		{"records below the high watermark are lost, and the rest may be", inSync + "hw 7", led(0, 20, "0:0", "1:5"), "truncates, lost 5..7 yes unknown, lost 7..10 unknown unknown"},
		{"what the last in-sync replica wrote is lost, whatever its checkpoint says", alone + "hw 5", led(0, 7, "0:0", "2:5"), "truncates, lost 5..10 yes unclean-election"},
		{"a leader that is shorter in the same epoch lacks records", inSync + "hw 10", led(0, 6, "0:0"), "truncates, lost 6..10 yes leader-behind"},
		{"it also lacks what only the high watermark shows", inSync + "hw 14", led(0, 12, "0:0"), "follows, lost 12..14 yes unknown"},
		{"a short log has lost nothing that the leader has in the same epoch", inSync + "hw 14", led(0, 20, "0:0"), "follows"},
		{"a hole in the fork is lost too", "replica 1 e0:0..4 ; segment 7 ; records e0:7..10 ; hw 10", led(0, 20, "0:0", "1:5"), "truncates, lost 5..7 yes unknown, lost 7..10 yes unknown"},
		{"a log start after the end of the log is no loss", inSync + "hw 10", led(30, 40, "3:30"), "passed"},
		{"offsets below the leader's start are not lost", inSync + "hw 10", led(8, 20, "0:8", "1:10"), "follows"},
		{"the fork may lie before the leader's oldest epoch", inSync + "hw 10", led(8, 20, "3:8"), "truncates, lost 8..10 yes unknown, at least"},
		{"an emptied leader lacks everything", inSync + "hw 10", led(0, 0, "3:0"), "truncates, lost 0..10 yes unknown"},
		{"an epoch that this log lacks leads to the next lower one", "replica 1 e0:0..4 e2:4..10 ; hw 10", led(0, 20, "0:0", "1:3", "3:12"), "truncates, lost 3..10 yes unknown"},
		{"epochs that were not read prove nothing", inSync + "hw 10", with(led(0, 90, "70:80"), `{"Log":{"LacksOldest":true}}`), "unrelated"},
		{"nor do those that the leader has forgotten", "replica 1 e0:0..4 e1:4..10 ; hw 10", led(0, 20, "1:6"), "follows"},
		{"what follows a committed loss is no ordinary tail", "replica 1 e0:0..4 e1:4..10 ; hw 4", led(0, 0, "3:0"), "truncates, lost 0..4 yes unknown, lost 4..10 unknown unknown"},
		{"a leader with older epochs proves nothing", "replica 1 e5:0..10 ; hw 10", led(0, 20, "0:0"), "unrelated"},

		{"a later start is a hole if retention does not explain it", late, with(led(0, 10, "0:0"), `{"Log":{"Retention":{"Unexpired":2,"Bytes":-1}}}`), "follows, lacks 2..5"},
		{"unless the epoch file shows that Kafka has deleted them", shortened, with(led(0, 10, "0:0"), `{"Log":{"Retention":{"Unexpired":2,"Bytes":-1}}}`), "follows"},
		{"the age of the records explains it", late, with(led(0, 10, "0:0"), `{"Log":{"Retention":{"Unexpired":5,"Bytes":-1}}}`), "follows"},
		{"so does the size of the log", late, with(led(0, 10, "0:0"), `{"Log":{"Retention":{"Unexpired":0,"Bytes":100}}}`), "follows"},
		{"a tiered log has its own rules", late, led(0, 10, "0:0"), "follows"},

		{"the last in-sync replica has all that its followers have", alone + "hw 10", unled(`{"Ends":{"2":5}}`), "longest"},
		{"a longer follower would be truncated", alone + "hw 10", unled(`{"Ends":{"2":11}}`), "follower-longer"},
		{"what no replica reaches is lost", inSync + "hw 14", unled(`{"Ends":{"2":10}}`), "longest, lost 10..14 yes unknown"},
		{"also if another broker led", "create 2,1\nreplica 1 e0:0..10 ; hw 14", unled(`{"Ends":{"2":10}}`), "longest, lost 10..14 yes unknown"},
		{"that begins at the longest of them", inSync + "hw 14", unled(`{"Ends":{"2":12}}`), "follower-longer, lost 12..14 yes unknown"},
		{"a follower that is down may have those records", inSync + "hw 14", unled(`{}`), "follower-down"},
		{"even if it has left the ISR", alone + "hw 14", unled(`{}`), "follower-down"},
		{"a follower that is down leaves that unknown", alone + "hw 10", unled(`{}`), "follower-down"},
		{"a partition may wait for another broker", inSync + "hw 10", unled(`{"ISR":[2]}`), "no-leader"},

		{"a missing topic is never a pass", inSync + "hw 10", nil, "not-shown"},
		{"neither is one with another id", inSync + "hw 10", with(led(0, 20, "0:0"), `{"TopicID":"AAAAAAAAAAAAAAAAAAAAAg"}`), "other-topic"},
		{"nor a leader that does not answer", inSync + "hw 10", with(led(0, 0), `{"Log":null}`), "unanswered"},
	} {
		t.Run(row.rule, func(t *testing.T) {
			ownMetadata := words.When(strings.HasPrefix(row.scenario, "create"), " ; metadata")
			inc := scenario.Open(t, row.scenario+ownMetadata, incident.Options{Files: true})
			inc.Clusters[0].Survey = &restorecall.Survey{Broker: 1, Brokers: []int32{2}, Partitions: map[string]*restorecall.Partition{"t-0": row.answer}}
			if got := result(scenario.Partition(t, inc)); got != row.want {
				t.Errorf("got  %s\nwant %s", got, row.want)
			}
		})
	}
}
