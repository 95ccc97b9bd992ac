package check_test

import (
	"testing"

	"kafsck/broker"
	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/replica"
)

// Zeros at the end of a sealed segment are damage exactly where the predicted start deletes the
// segments after them.
func TestZeroTailFollowsThePredictedStart(t *testing.T) {
	const first, second = "00000000000000000000", "00000000000000000003"
	l := read(t, "broker 1\ntopic t-0\nsegment 0\nbatch base=0 records=3 epoch=1\nraw hex=00000000000000000000000000000000\nsegment 3\nbatch base=3 records=3 epoch=1\nepochs 1:0", replica.Options{})
	recovers := broker.Action{Action: broker.ActRecover, File: first + ".log"}
	for name, c := range map[string]struct {
		start *broker.Loaded
		want  finding.Severity
	}{
		"not known":        {nil, finding.Warning},
		"not read":         {&broker.Loaded{Outcome: broker.OK}, finding.Warning},
		"recovered":        {&broker.Loaded{Outcome: broker.OK, Actions: []broker.Action{recovers}}, finding.Damage},
		"read alone":       {&broker.Loaded{Outcome: broker.OK, Actions: []broker.Action{{Action: broker.ActRebuildIndex, File: first + ".index"}, recovers}}, finding.Warning},
		"another one read": {&broker.Loaded{Outcome: broker.OK, Actions: []broker.Action{{Action: broker.ActRecover, File: second + ".log"}}}, finding.Warning},
	} {
		got := check.LogWith(l, check.Subject{}, func() *broker.Loaded { return c.start })
		if len(got) != 1 || got[0].Code != finding.ZeroTail || got[0].Severity != c.want {
			t.Errorf("%s: %+v, want a zero-tail of severity %s", name, got, c.want)
		}
	}
}
