package verdict

import (
	"slices"
	"testing"

	"kafsck/epoch"
	"kafsck/format/restorecall"
	"kafsck/incident/model"
)

func TestWhatOnlyTheSafetyCopyHas(t *testing.T) {
	lost := ProvisionalRange{RecordRange: model.RecordRange{Partition: "t-0", Epochs: []int32{1}, From: 10, To: 20}, IsCommitted: true}
	safety := Export{File: "first", Provisional: []ProvisionalRange{lost}}
	second := Export{File: "second", Records: Saved{}}
	second.Records.Of("t-0", "").Add(1, 10, 20)
	restored := safety
	restored.Restored = true
	inSync := func(shownTo int64) model.Asked {
		return model.Asked{Outcome: model.AskedSynced, StandsForLeader: true, Shown: []epoch.Range{{Epoch: 1, From: 0, To: shownTo}}}
	}
	asTail := inSync(20)
	asTail.Tail = []model.Loss{{From: new(int64(10)), To: new(int64(20))}}
	for _, row := range []struct {
		rule    string
		runs    bool
		replica model.Asked
		exports []Export
		want    []string
	}{
		{"before the start, the kept ends are going to show the records", false, model.Asked{Outcome: model.AskedTruncates}, []Export{safety}, nil},
		{"so they are while the broker catches up", true, model.Asked{Outcome: model.AskedCatchingUp, State: &restorecall.Partition{}}, []Export{safety}, nil},
		{"the files of the broker in sync show them", true, inSync(20), []Export{safety}, nil},
		{"kept ends that lack some do not", true, inSync(15), []Export{safety}, []string{"t-0"}},
		{"a committed loss must not pass for a tail", true, asTail, []Export{safety}, []string{"t-0"}},
		{"a later export accounts for them", true, inSync(15), []Export{safety, second}, nil},
		{"so does its own restore", true, inSync(15), []Export{restored}, nil},
	} {
		t.Run(row.rule, func(t *testing.T) {
			a := &Asked{Survey: &restorecall.Survey{}, IsLocked: row.runs, Replicas: []AskedReplica{{Name: "t-0", Asked: &row.replica}}}
			a.weighExports(row.exports)
			var got []string
			for _, x := range a.OnlyInSafetyCopy() {
				got = append(got, x.OnlyHere...)
			}
			if !slices.Equal(got, row.want) || a.AwaitsRestore() != (len(row.want) > 0) {
				t.Errorf("got %v, want %v", got, row.want)
			}
		})
	}
}
