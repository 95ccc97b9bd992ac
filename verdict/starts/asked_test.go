package starts

import (
	"encoding/json"
	"fmt"
	"testing"

	"kafsck/format/restorecall"
	"kafsck/incident/model"
	"kafsck/internal/decision"
	"kafsck/verdict"
)

const mebibyte = 1 << 20

// answerOf returns an answer in which broker 2 is down, and broker 1 leads a-0 and b-0, of 100 MiB each. The changes are JSON.
func answerOf(t *testing.T, survey, a, b string) *restorecall.Survey {
	s := &restorecall.Survey{Broker: 2, Brokers: []int32{1, 3}, Partitions: map[string]*restorecall.Partition{},
		Quorum: &restorecall.Quorum{Voters: []int32{1, 2, 3}, Following: []int32{1, 3}}}
	for name, change := range map[string]string{"a-0": a, "b-0": b} {
		p := &restorecall.Partition{Leader: 1, Replicas: []int32{1, 2, 3}, ISR: []int32{1, 3}, Log: &restorecall.Log{Bytes: new(int64(100 * mebibyte))}}
		if err := json.Unmarshal([]byte(change), p); err != nil {
			t.Fatal(err)
		}
		s.Partitions[name] = p
	}
	if err := json.Unmarshal([]byte(survey), s); err != nil {
		t.Fatal(err)
	}
	return s
}

// withDamagedLog returns a cleanly stopped broker whose a-0 has a damaged batch, and whose b-0 has 40 MiB.
func withDamagedLog(s *restorecall.Survey) Facts {
	f := oneDisk()
	log := verdict.OwnLog{OwnLog: model.OwnLog{LogDir: "one", AtStart: model.KeepsDamage, Standing: model.HasInSyncPeer, HasCleanMarker: true, Bytes: 90 * mebibyte}}
	log.Name = "a-0"
	f.Case.Restart.OwnLogs = []verdict.OwnLog{log}
	f.Case.Asked = verdict.Asked{Survey: s, Replicas: []verdict.AskedReplica{
		{Name: "a-0", Asked: &model.Asked{Outcome: model.AskedFollows, State: s.Partitions["a-0"], LogDir: "one", Bytes: log.Bytes}},
		{Name: "b-0", Asked: &model.Asked{Outcome: model.AskedFollows, State: s.Partitions["b-0"], LogDir: "one", Bytes: 40 * mebibyte}}}}
	f.Metadata.OneDisk.Survey = s
	f.Metadata.OneDisk.RegistersAsClean = true
	return f
}

func TestMarkerOfAMove(t *testing.T) {
	const eligible = `{"ISR":[1],"ELR":[2]}`
	for _, c := range []struct {
		rule, a, b string
		empties    bool
		move       Result
	}{
		{"outside the ELR, it stays", `{}`, `{}`, false, Holds},
		{"in the ELR, it is emptied", eligible, `{}`, true, Holds},
		{"also if the ELR is unknown", `{"IsELRUnknown":true}`, `{}`, true, Holds},
		{"not if a partition then waits for a stopped broker", eligible, `{"Leader":-1,"ISR":[],"ELR":[2,4]}`, false, Fails},
		{"or may wait for one", eligible, `{"Leader":-1,"ISR":[],"Replicas":[2,4],"IsELRUnknown":true}`, false, Fails},
		{"or gets its last leader back", eligible, `{"Leader":-1,"ISR":[],"ELR":[2],"LastLeader":4}`, false, Fails},
		{"the last leader is elected without it", eligible, `{"Leader":-1,"ISR":[],"ELR":[2],"LastLeader":2}`, true, Holds},
		{"a waiting partition does not matter outside the ELR", `{}`, `{"Leader":-1,"ISR":[],"ELR":[2,4]}`, false, Holds},
	} {
		j := Judge(withDamagedLog(answerOf(t, `{}`, c.a, c.b)))
		logs := j.Moved()
		if empties, move := j.EmptiesMarker(logs), j.Test(j.ledElsewhere(logs)).Result; len(logs) != 1 || empties != c.empties || move != c.move {
			t.Errorf("%s: %d logs, empties %v, result %d", c.rule, len(logs), empties, move)
		}
	}
}

func TestRepairThatDropsTheMarkerWaits(t *testing.T) {
	for partition, want := range map[string]string{"c-0": "[c-0]", "a-0": "[]"} {
		f := withDamagedLog(answerOf(t, `{}`, `{}`, `{"Leader":-1,"ISR":[],"ELR":[2,4]}`))
		f.Plan = &Plan{dropsMarker: []string{partition}}
		if got := fmt.Sprint(new(Judge(f)).HeldByMarker()); got != want {
			t.Errorf("%s: got %s, want %s", partition, got, want)
		}
	}
}

func TestShortLogWithAMarkerIsNotMoved(t *testing.T) {
	for a, want := range map[string]int{`{}`: 0, `{"ISR":[1],"ELR":[2]}`: 1} {
		f := withDamagedLog(answerOf(t, `{}`, a, `{}`))
		f.Case.Restart.OwnLogs[0].AtStart = model.FindsShort
		j := Judge(f)
		if logs := j.Obstacles.Logs(decision.Refetch); len(j.Moved()) > 0 || len(logs) != want || j.EmptiesMarker(logs) != (want > 0) {
			t.Errorf("%s: %+v", a, logs)
		}
	}
}

func TestSpaceForAllThatTheStartFetches(t *testing.T) {
	for _, c := range []struct {
		rule     string
		change   func(*Facts)
		one, two int64
		want     string
	}{
		{"the moved log, the rest of the other and a tenth fit", func(*Facts) {}, 176, 0, "[]"},
		{"the margin counts", func(*Facts) {}, 175, 0, "[one]"},
		{"another disk takes the moved log", func(f *Facts) { f.MovesToOtherDisk = true }, 86, 0, "[]"},
		{"an intact broker has to catch up too", func(f *Facts) { f.Case.Restart.OwnLogs = nil }, 70, 0, "[one]"},
		{"with ZooKeeper, the log goes to the disk with the fewest", func(f *Facts) { f.Metadata.ZooKeeper = true }, 176, 100, "[two]"},
		{"two directories share a disk", func(f *Facts) {
			f.Case.Asked.Replicas[1].LogDir = "two"
			f.Metadata.OneDisk.Device["two"] = 1
		}, 150, 150, "[one two]"},
	} {
		f := withDamagedLog(answerOf(t, `{}`, `{}`, `{}`))
		f.Metadata.OneDisk.Free = map[string]int64{"one": c.one * mebibyte, "two": c.two * mebibyte}
		f.Metadata.OneDisk.Device = map[string]uint64{"one": 1, "two": 2}
		c.change(&f)
		j := Judge(f)
		var full []string
		for _, test := range j.Failed(j.spaceFree()) {
			full = append(full, test.LogDir)
		}
		if got := fmt.Sprint(full); got != c.want {
			t.Errorf("%s: got %s, want %s", c.rule, got, c.want)
		}
	}
}

func TestEmptyDisk(t *testing.T) {
	for _, c := range []struct {
		rule, survey, a string
		starts          bool
		byEye           string
	}{
		{"others lead, and the voters follow", `{}`, `{}`, true, "[]"},
		{"the only stopped node is this one", `{"Broker":-1}`, `{}`, true, "[]"},
		{"it could empty another replica", `{}`, `{"Leader":-1,"ISR":[],"ELR":[2]}`, false, "[]"},
		{"it still counts as in sync", `{}`, `{"ISR":[1,2]}`, false, "[]"},
		{"an only replica is lost anyway", `{}`, `{"Leader":-1,"ISR":[],"Replicas":[2]}`, true, "[]"},
		{"another voter does not follow", `{"Quorum":{"Following":[1]}}`, `{}`, false, "[]"},
		{"that does not concern a mere broker", `{"Quorum":{"Voters":[7,8,9],"Following":[7,8]}}`, `{}`, true, "[]"},
		{"a dynamic voter has to be replaced", `{"Quorum":{"IsDynamic":true}}`, `{}`, false, "[]"},
		{"the broker answers", `{"Brokers":[1,2,3]}`, `{}`, false, "[]"},
		{"topics may be hidden", `{"MayHideTopics":true}`, `{}`, true, "[partitions-led]"},
		{"the quorum is hidden", `{"Quorum":null}`, `{}`, true, "[voters-follow]"},
		{"ZooKeeper has none", `{"Quorum":null,"UsesZooKeeper":true}`, `{}`, true, "[]"},
	} {
		j := JudgeEmptyDisk(EmptyDisk{Survey: answerOf(t, c.survey, c.a, `{}`)})
		var byEye []decision.ConditionKind
		for _, condition := range j.StartConditions() {
			if j.Test(condition).Result == Untested {
				byEye = append(byEye, condition.Kind)
			}
		}
		if starts := j.Allows(OneDisk); starts != c.starts || fmt.Sprint(byEye) != c.byEye {
			t.Errorf("%s: starts %v, with %v", c.rule, starts, byEye)
		}
	}
}

func TestVoterStartsWhoseVoteEndsAnOutage(t *testing.T) {
	for isr, want := range map[string]Result{`{"ISR":[1,3]}`: Holds, `{"ISR":[1]}`: Fails, `{"ISR":[1,2,3]}`: Fails} {
		f := withDamagedLog(answerOf(t, `{"Silent":[1],"Quorum":null}`, isr, isr))
		f.Metadata.OneDisk.Voting = verdict.Voting{IsVoter: true, Others: []int32{1, 3}}
		if got := new(Judge(f)).Test(decision.Condition{Kind: decision.PartitionsLed}).Result; got != want {
			t.Errorf("%s: got %d, want %d", isr, got, want)
		}
	}
}
