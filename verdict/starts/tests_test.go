package starts

import (
	"encoding/json"
	"testing"

	"kafsck/format/restorecall"
	"kafsck/internal/decision"
)

func TestConditionsAgainstTheAnswer(t *testing.T) {
	type condition = decision.Condition
	own := []string{"a-0"}
	led := condition{Kind: decision.PartitionsLed}
	another := condition{Kind: decision.AnotherLeads, Partitions: own, OutsideELR: true}
	for _, c := range []struct {
		rule string
		condition
		// These change the answer, in which broker 1 leads a-0 and broker 2 is down.
		survey, partition string
		want              Result
	}{
		{"every partition has a leader", led, `{}`, `{}`, Holds},
		{"a silent leader is none", led, `{"Silent":[1]}`, `{}`, Fails},
		{"a start cannot change other brokers' partitions", led, `{"Leaderless":["b-0"]}`, `{}`, Holds},
		{"nor one that is no longer assigned to it", led, `{}`, `{"Leader":-1,"Replicas":[1,3]}`, Holds},
		{"only this broker can lead its only replica", led, `{}`, `{"Leader":-1,"Replicas":[2]}`, Holds},
		{"or what it was the last to have", condition{Kind: decision.PartitionsLed, Partitions: own}, `{}`, `{"Leader":-1}`, Holds},
		{"without a quorum, the leaders are outdated", condition{Kind: decision.PartitionsLed, Nodes: []int32{3}}, `{"Brokers":[1,2]}`, `{}`, Untested},

		{"another broker leads", another, `{}`, `{}`, Holds},
		{"this one is still in the ISR", another, `{}`, `{"ISR":[1,2]}`, Fails},
		{"or in the ELR", another, `{}`, `{"ELR":[2]}`, Fails},
		{"an unknown ELR is no pass", another, `{}`, `{"IsELRUnknown":true}`, Fails},
		{"neither is a leader without a log", another, `{}`, `{"Log":null}`, Untested},
		{"nor a missing topic", another, `{"Partitions":{"a-0":null}}`, `{}`, Untested},

		{"the last copy waits for this broker", condition{Kind: decision.LastCopySafe, Partitions: own}, `{}`, `{"Leader":-1}`, Holds},
		{"another leader needs the export", condition{Kind: decision.LastCopySafe, Partitions: own}, `{}`, `{}`, Untested},

		{"all other voters follow", condition{Kind: decision.VotersFollow}, `{}`, `{}`, Holds},
		{"one lags", condition{Kind: decision.VotersFollow}, `{"Quorum":{"Following":[1]}}`, `{}`, Fails},
		{"one has only just stopped", condition{Kind: decision.QuorumStands}, `{"Brokers":[1,2]}`, `{}`, Fails},
		{"the quorum is hidden", condition{Kind: decision.VotersFollow}, `{"Quorum":null}`, `{}`, Untested},
		{"three of five voters suffice", condition{Kind: decision.QuorumStands}, `{"Quorum":{"Voters":[1,2,3,4,5],"Following":[1,3,4]}}`, `{}`, Holds},
		{"this one does not count", condition{Kind: decision.QuorumStands}, `{"Quorum":{"Following":[1,2]}}`, `{}`, Fails},

		{"the other brokers answer", condition{Kind: decision.BrokersRun}, `{"Brokers":[1,2,3],"Silent":[2]}`, `{}`, Holds},
		{"one does not", condition{Kind: decision.BrokersRun}, `{"Silent":[3]}`, `{}`, Fails},
		{"another replica can take over", condition{Kind: decision.OthersInSync}, `{}`, `{}`, Holds},
		{"none is in sync", condition{Kind: decision.OthersInSync}, `{}`, `{"ISR":[2]}`, Fails},
	} {
		p := &restorecall.Partition{Leader: 1, Replicas: []int32{1, 2, 3}, ISR: []int32{1, 3}, Log: &restorecall.Log{Bytes: new(int64(100))}}
		s := &restorecall.Survey{Broker: 2, Brokers: []int32{1, 3}, Partitions: map[string]*restorecall.Partition{"a-0": p},
			Quorum: &restorecall.Quorum{Voters: []int32{1, 2, 3}, Following: []int32{1, 3}}}
		if json.Unmarshal([]byte(c.survey), s) != nil || json.Unmarshal([]byte(c.partition), p) != nil {
			t.Fatal(c.rule)
		}
		f := oneDisk()
		f.Case.Seen.Absent = []int32{1, 3}
		f.Metadata.OneDisk.Survey = s
		if got := new(Judge(f)).Test(c.condition).Result; got != c.want {
			t.Errorf("%s: got %d, want %d", c.rule, got, c.want)
		}
	}
}
