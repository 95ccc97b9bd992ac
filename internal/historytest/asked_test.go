package historytest

import (
	"slices"
	"testing"
)

func TestAskedAnswerIsJudgedByItsOwnDisk(t *testing.T) {
	const ok = `{"type":"verdict","class":"ok"}` + "\n"
	const named = ok + `{"type":"loss","partition":"orders-0","from":0,"to":1,"epochs":[0],"basis":"copy","committed":"yes"}`
	for _, c := range []struct {
		name     string
		isLost   bool
		question Question
		said     string
		want     []string
	}{
		{"its disk has the record", true, Question{Broker: 1}, ok, []string{"silent/copy"}},
		{"only another disk has it", true, Question{Broker: 2}, ok, nil},
		{"it names the record", true, Question{Broker: 1}, named, nil},
		{"an earlier answer has named it", true, Question{Broker: 1, Earlier: []Output{{Stdout: named}}}, ok, nil},
		{"an export has it", true, Question{Broker: 1, Exported: map[string][]int{"orders-0": {0}}}, ok, nil},
		{"the leader has it", false, Question{Broker: 1}, named, []string{"false-loss/on-leader-copy"}},
	} {
		record := Record{Committed: true, Acknowledged: true, Visible: true, OnLeader: !c.isLost, Missing: c.isLost}
		p := &Partition{Name: "orders-0", Leader: 2, Serving: true, Records: []Record{record}, Brokers: []Broker{{ID: 1, Stored: []int{0}}, {ID: 2}}}
		h := &History{Truth: Truth{Script: []string{"kill 1"}, Partitions: []*Partition{p}}, Disks: t.TempDir()}
		result, err := h.CheckAsked(c.question, Output{Stdout: c.said})
		if got := kindsOf(result); err != nil || !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q and the error %v, want %q", c.name, got, err, c.want)
		}
	}
}

func TestStartCostsOnlyWhatALeaderWasServing(t *testing.T) {
	served := Record{Acknowledged: true, Visible: true}
	for _, c := range []struct {
		name          string
		before, after Record
		costs         bool
	}{
		{"it stays", served, served, false},
		{"it is gone", served, Record{Missing: true}, true},
		{"retention has removed it", served, Record{Missing: true, Removed: true}, false},
		{"it was lost before", Record{Acknowledged: true, Visible: true, Missing: true}, Record{Missing: true}, false},
		{"it was never acknowledged", Record{Visible: true}, Record{Missing: true}, false},
	} {
		with := func(r Record) Truth {
			return Truth{Partitions: []*Partition{{Name: "orders-0", Serving: true, Records: []Record{r}}}}
		}
		var result Result
		loop := Loop{History: &History{Truth: with(c.before)}}
		loop.JudgeStart(&result, new(with(c.after)))
		if got := kindsOf(result); (len(got) > 0) != c.costs {
			t.Errorf("%s: got %q", c.name, got)
		}
	}
}
