package absence_test

import (
	"fmt"
	"testing"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
	"kafsck/internal/lists"
	"kafsck/verdict/absence"
)

var doubts = map[absence.Doubt]string{
	absence.Unexplained: "unexplained", absence.NotCleanedYet: "not cleaned yet", absence.MaybeLost: "maybe lost",
	absence.LeaderAbsent: "leader absent", absence.MaybeRemote: "maybe remote",
}

// absencesOnBroker1 describes the offsets below 12 at which consumers get no record from broker 1.
func absencesOnBroker1(t *testing.T, inc *incident.Incident) (list []string) {
	p := scenario.Partition(t, inc)
	own, _ := lists.Find(p.Copies, func(c *model.Copy) bool { return c.Broker.ID == 1 })
	subject := &absence.Subject{Partition: p, Compared: true}
	for a, err := range subject.Copy(own).Between(t.Context(), 0, 12) {
		if err != nil {
			t.Fatal(err)
		}
		text := fmt.Sprintf("%d..%d %s", a.From, a.To, a.Reason)
		switch {
		case a.Reason == absence.Unknown:
			text += ": " + doubts[a.Doubt]
		case a.Holder != nil:
			text += ": broker " + a.Holder.Broker.Name
		case a.StillOnDisk:
			text += ", still on disk"
		}
		list = append(list, text)
	}
	return list
}

func TestWhyAnOffsetHasNoRecord(t *testing.T) {
	scenario.Rules[[]string]{
		{"An offset with a record is not absent", "create 1 \n replica 1 e0:0..12", nil},
		{"Offsets after the leader's end are not written yet", "create 1 \n replica 1 e0:0..8",
			[]string{"8..12 not-written"}},
		{"Records below the log start may still be on disk", "create 1 \n replica 1 e0:2..12 ; logstart 5",
			[]string{"0..2 below-log-start", "2..5 below-log-start, still on disk"}},
		{"A marker has an offset, but is no record", `
			create 1
			replica 1 ; segment 0 ; records e0:0..3 pid=1 pepoch=0 txn ; marker commit pid=1 pepoch=0 ; records e0:4..12`,
			[]string{"3..4 marker"}},
		{"The cleaner explains a gap below its position", `
			create 1 cleanup.policy=compact
			replica 1 e0:0..2 e0:5..12 ; cleaner 8`,
			[]string{"2..5 compacted"}},
		{"It explains none above that", `
			create 1 cleanup.policy=compact
			replica 1 e0:0..2 e0:5..12 ; cleaner 3`,
			[]string{"2..3 compacted", "3..5 unknown: not cleaned yet"}},
		{"Without compaction, a gap in the leader's log is lost", "create 1 \n replica 1 e0:0..2 e0:5..12",
			[]string{"2..5 lost"}},
		{"A gap in a follower's log names the copy that has the records", `
			create 2,1
			replica 1 e0:0..2 e0:5..12
			replica 2 e0:0..12`,
			[]string{"2..5 other-copy: broker 2"}},
		{"A follower that lags names the leader", `
			create 2,1
			replica 1 e0:0..6
			replica 2 e0:0..10`,
			[]string{"6..10 other-copy: broker 2", "10..12 not-written"}},
		{"Without the leader's disk, the end of a follower proves nothing", "create 2,1 \n replica 1 e0:0..6",
			[]string{"6..12 unknown: leader absent"}},
		{"What an unclean election has removed is lost", `
			create 2,1
			change isr=2
			fence 2 ; leader 1 isr=1
			replica 1 e0:0..6
			replica 2 e0:0..12 ; hw 12`,
			[]string{"6..12 lost"}},
	}.CheckIncident(t, incident.Options{}, absencesOnBroker1)
}
