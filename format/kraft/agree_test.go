package kraft

import "testing"

// Any two recorded nodes, of one cluster or of two, agree exactly if Merge finds no fork.
func TestAgreeMatchesMerge(t *testing.T) {
	var inputs []Input
	var logs []*Log
	dirs, seen := nodes(t), map[bool]int{}
	for i, dir := range dirs {
		inputs = append(inputs, node(t, dir, false))
		logs = append(logs, read(t, inputs[i]))
		for k := max(i-4, 0); k < i; k++ {
			m := merge(t, inputs[i], inputs[k])
			want := m.Copies[0].ForkAt < 0 && m.Copies[1].ForkAt < 0
			if got := Agree([]Input{inputs[i], inputs[k]}, []*Log{logs[i], logs[k]}); got != want {
				t.Errorf("%s and %s: Agree is %v, Merge gives %+v", dir, dirs[k], got, m.Copies)
			}
			seen[want]++
		}
	}
	if len(seen) != 2 {
		t.Errorf("pairs by outcome: %v", seen)
	}
}
