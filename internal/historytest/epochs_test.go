package historytest

import "testing"

func TestCertainEpochsAreThoseOfTheRecords(t *testing.T) {
	p := &Partition{Name: "t-0", Records: []Record{{Offset: 5, Epoch: 0}, {Offset: 6, Epoch: 1}, {Offset: 7, Epoch: 2}}}
	for _, row := range []struct {
		rule       string
		epochs     []int32
		areCertain bool
		holds      bool
	}{
		{"Both epochs are named", []int32{0, 1}, true, true},
		{"One is left out", []int32{1}, true, false},
		{"One has no record there", []int32{0, 1, 2}, true, false},
		{"Possible epochs claim nothing", []int32{0, 1, 2}, false, true},
	} {
		var result Result
		l := loss{Partition: p.Name, From: new(int64(5)), To: new(int64(7)), Epochs: row.epochs, EpochsCertain: row.areCertain}
		p.inventsNoEpoch(&result, &answer{losses: []loss{l}})
		if holds := len(result.Violations) == 0; holds != row.holds {
			t.Errorf("%s: violations %v", row.rule, result.Violations)
		}
	}
}
