package narrate_test

import (
	"testing"

	"kafsck/incident/model"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

func TestBrokersAreNamedInTheOrderOfTheirCrashes(t *testing.T) {
	const firstMs = 1_800_000_000_000 // 2027-01-15 08:00:00Z
	for want, seconds := range map[string]map[int32]int64{
		"Brokers 3, 1 and 2 crashed one after the other, from 2027-01-15 08:00:00Z": {1: 10, 2: 20, 3: 0},
		"Brokers 1, 2 and 3 crashed at 2027-01-15 08:00:00Z":                        {1: 2, 2: 1, 3: 0},
		"Broker 3 crashed at 2027-01-15 08:00:00Z, then brokers 1 and 2":            {1: 20, 2: 20, 3: 0},
		"Brokers 1, 2 and 3 crashed during 2027-01-15 08:00:00–08:00:20Z":           {1: 20, 3: 0},
	} {
		c := model.Crash{TimeMs: firstMs, Processes: []model.Process{{Broker: 1}, {Broker: 2}, {Broker: 3}}}
		for broker, s := range seconds {
			c.Down = append(c.Down, model.Downtime{Broker: broker, TimeMs: firstMs + 1000*s})
			c.TimeMs = max(c.TimeMs, firstMs+1000*s)
		}
		c.LeadMs = c.TimeMs - firstMs
		if got := narrate.Crashed(new(verdict.EventOf(nil, &c))); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
