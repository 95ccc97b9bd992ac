package incident

import "kafsck/broker"

// BrokerState returns what a broker of release v holds in memory of a readable copy after a
// start that leaves its files unchanged.
func (c *Copy) BrokerState(v broker.Version) broker.State {
	s, _ := stateOf(c, v)
	return s
}
