package clusterstate

import (
	"testing"

	"kafsck/format/kraft"
)

func TestTimingTakesTheLongestSetting(t *testing.T) {
	timing := TimingOf(nil, []Properties{
		{Values: map[string]string{"broker.session.timeout.ms": "30000 ", "replica.lag.time.max.ms": "1000"}},
		{Values: map[string]string{"broker.session.timeout.ms": "12000", "replica.high.watermark.checkpoint.interval.ms": "9223372036854775807"}},
	})
	got := [...]Delay{timing.Fencing(), timing.FollowerLag(), timing.Watermarks(), timing.Unflushed()}
	want := [...]Delay{{30_000, 60_000}, {30_000, 45_000}, {maxSettingMs, 2 * maxSettingMs}, {81_000, 921_000}}
	if got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestShortfalls(t *testing.T) {
	at := func(second int64, epoch int32, isr ...int32) kraft.Change {
		c := kraft.Change{Members: new(kraft.Members)}
		c.Offset = second
		c.TimeMs = second * 1000
		c.LeaderEpoch = epoch
		c.Replicas = []int32{1, 2, 3}
		c.ISR = isr
		return c
	}
	stays := []kraft.Change{at(0, 0, 1, 2), at(100, 0, 1), at(300, 1, 2)}
	for name, c := range map[string]struct {
		changes []kraft.Change
		minISR  int
		second  int64
		want    bool
	}{
		"well after the ISR shrank": {stays, 2, 200, true},
		"under way when it shrank":  {stays, 2, 103, false},
		"a clock that is ahead":     {stays, 2, 500, false},
		"an unknown setting":        {stays, 0, 200, false},
		"enough replicas":           {stays, 1, 200, false},
		"the ISR grew again":        {[]kraft.Change{at(0, 0, 1, 2), at(100, 0, 1), at(250, 0, 1, 2), at(300, 1, 2)}, 2, 200, false},
	} {
		config := NewTopicConfig(&State{EndTimeMs: 900_000}, nil, "t")
		if got := ShortfallsOf(config, c.changes, c.minISR).Has(0, c.second*1000); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
