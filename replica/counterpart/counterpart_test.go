package counterpart

import "testing"

func TestARetryKeepsAllButTheBrokersTimestamp(t *testing.T) {
	sent := Record[string]{Body: "ping", Timestamp: 5, Number: Number{ProducerID: 7, Sequence: 3}}
	for name, c := range map[string]struct {
		change func(first, second *Record[string])
		want   bool
	}{
		"the same request":     {func(_, _ *Record[string]) {}, true},
		"another timestamp":    {func(_, r *Record[string]) { r.Timestamp++ }, false},
		"another body":         {func(_, r *Record[string]) { r.Body = "pong" }, false},
		"another sequence":     {func(_, r *Record[string]) { r.Sequence++ }, false},
		"a new producer epoch": {func(_, r *Record[string]) { r.ProducerEpoch++ }, false},
		"no producer id":       {func(a, b *Record[string]) { a.ProducerID, b.ProducerID = -1, -1 }, false},
		"the brokers' times":   {func(a, b *Record[string]) { a.IsAppendTime, b.IsAppendTime, b.Timestamp = true, true, 9 }, true},
	} {
		first, second := sent, sent
		c.change(&first, &second)
		if got := second.IsRetryOf(first); got != c.want {
			t.Errorf("%s: it is a retry: %v", name, got)
		}
	}
}

func TestOnlyAVisibleRecordStandsForACommittedOne(t *testing.T) {
	for _, c := range []struct {
		holder, log  Outcome
		sameProducer bool
		want         Answer
	}{
		{Committed, Committed, false, Yes},
		{Committed, NoTransaction, false, Yes},
		{Committed, Aborted, true, No},
		{Committed, Open, true, IfCommitted},
		{NoTransaction, Aborted, false, No},
		{NoTransaction, Open, false, No},
		{Open, Aborted, true, Yes},
		{Open, Aborted, false, No},
		{Open, Open, false, Yes},
		{Aborted, Open, false, Yes},
	} {
		if got := Judge(c.holder, c.sameProducer, func() Outcome { return c.log }); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
