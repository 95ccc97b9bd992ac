package verdict

import (
	"kafsck/broker"
	"kafsck/incident/predict"
)

// WorkingRates returns throttle rates at which every replica catches up. If new writes alone would use up a rate
// of the plan, it is raised to twice the write rate. ok is false if no rate would help.
func WorkingRates(p *predict.CatchupPlan) (r predict.Rates, ok bool) {
	r = p.Rates
	raise := func(rate *float64, least float64) { *rate = max(*rate, 2*least) }
	for i := range p.Brokers {
		b := &p.Brokers[i]
		if b.Never > 0 && len(b.Needs) == 0 {
			return r, false
		}
		for _, n := range b.Needs {
			switch n.Side {
			case "follower":
				raise(&r.Throttle, n.Rate)
			case "leader":
				raise(&r.LeaderThrottle, n.Rate)
			case "move":
				raise(&r.Move, n.Rate)
			}
		}
	}
	return r, true
}

// CaughtUp reports whether a broker has nothing to fetch and nothing to truncate.
func CaughtUp(b *predict.BrokerCatchup) bool {
	return b.Replicas[broker.InSync] == b.Size() && b.Truncated == 0
}
