package adopt_test

import (
	"errors"
	"testing"

	"kafsck/broker"
	"kafsck/repair/adopt"
	"kafsck/repair/plantest"
	"kafsck/repair/reinstate"
)

// A drawing begins with the new topic's replica. The old topic's directory follows.
func TestAdoption(t *testing.T) {
	t.Parallel()
	const (
		deleted = " [topic t-0 id=BF7bEvJ3TEm5wvFBX5mlPw dir=t-0.0123456789abcdef0123456789abcdef-delete] "
		stray   = " [topic t-0 id=BF7bEvJ3TEm5wvFBX5mlPw dir=t-0.0123456789abcdef0123456789abcdef-stray] "
	)
	for _, r := range []struct {
		name            string
		replicas        []string
		log             string // of broker 1; empty if the adoption is refused
		confirm, shifts bool
	}{
		{name: "A broker gets its own old log", replicas: []string{"|0" + deleted + "e3 0-9 | 10-19", "|0" + deleted + "e3 0-9 | 10-19"}, log: "0-9 | 10-19"},
		{name: "Every replica gets the longest old log", replicas: []string{"|0" + deleted + "0-9", "|0" + deleted + "0-9 10-19"}, log: "0-9<2 10-19<2"},
		{name: "A partly written last batch is left out", replicas: []string{"|0" + deleted + "0-9 10-19~"}, log: "0-9"},
		{name: "A damaged log is passed over, and leaving out its records needs confirmation",
			replicas: []string{"|0" + deleted + "0-9 10-19! 20-29", "|0" + deleted + "0-9"}, log: "0-9<2", confirm: true},
		{name: "Replacing the markers of the new topic needs confirmation", replicas: []string{"0(abort,pid=7)" + deleted + "0-9"}, log: "0-9", confirm: true},
		{name: "A -stray topic may be older than the metadata, so its producer ids are raised", replicas: []string{"|0" + stray + "0-9"}, log: "0-9", shifts: true},
		{name: "A new topic that has records is never replaced", replicas: []string{"0-4" + deleted + "0-9"}},
		{name: "Nothing is adopted if every old log is damaged", replicas: []string{"|0" + deleted + "0-9! 10-19"}},
	} {
		t.Run(r.name, func(t *testing.T) {
			disks := plantest.Draw(t, r.replicas...)
			p, err := adopt.Plan(t.Context(), disks.Open(t), []adopt.Request{{Topic: "t"}}, reinstate.Options{Kafka: broker.Latest, KafkaNamed: true})
			if _, refused := errors.AsType[*reinstate.Refused](err); refused && r.log == "" {
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			a, stamp := p.Actions[0], p.Adopted.Topics[0].Stamp
			if got := disks.Result(p, a.Root); got != r.log || a.Confirm != r.confirm || (stamp.AddToProducerID > 0) != r.shifts {
				t.Errorf("the log is %q, with %+v; confirmation: %v", got, stamp, a.Confirm)
			}
			if epochs := p.Promises[0].Epochs; len(epochs) != 1 || epochs[0] != [2]int64{0, 0} {
				t.Errorf("the epochs are %v, but a new topic accepts only epoch 0", epochs)
			}
		})
	}
}
