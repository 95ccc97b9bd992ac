package predict

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"kafsck/broker/clusterstate"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// ThrottleInForce is a configuration of a replication throttle that the cluster
// metadata hold.
type ThrottleInForce struct {
	Layer  string // "broker" or "topic"
	Entity string // a topic, a broker id, or "" for the default of all brokers
	Name   string
	Value  string
}

// The configurations of a throttle (KIP-73, KIP-113), by layer.
var throttleConfigs = []struct {
	layer    string
	resource int8
	names    []string
}{
	{"broker", kraft.ResourceBroker, []string{"follower.replication.throttled.rate", "leader.replication.throttled.rate", "replica.alter.log.dirs.io.max.bytes.per.second"}},
	{"topic", kraft.ResourceTopic, []string{"follower.replication.throttled.replicas", "leader.replication.throttled.replicas"}},
}

// Throttles returns the throttles that the newest metadata set for the brokers and topics of a plan. One of them may be
// left over from an earlier move.
func Throttles(inc *model.Inputs, p *CatchupPlan) []ThrottleInForce {
	entities := map[string][]string{"broker": {""}}
	add := func(layer, name string) {
		entities[layer] = lists.AppendNew(entities[layer], name)
	}
	source := map[string]bool{}
	for f := range lists.Pointers(p.Followers) {
		add("broker", f.Follower.Name)
		add("broker", f.Leader.Name)
		if !source[f.Topic] {
			source[f.Topic] = true
			lists.AppendAt(entities, "topic", f.Topic)
		}
	}
	out := []ThrottleInForce{}
	for _, cl := range inc.Clusters {
		if cl.State == nil {
			continue
		}
		for _, c := range throttleConfigs {
			for _, entity := range entities[c.layer] {
				for _, name := range c.names {
					if value, ok := cl.State.Config(clusterstate.Now, c.resource, entity, name); ok && value != "" {
						out = append(out, ThrottleInForce{c.layer, entity, name, value})
					}
				}
			}
		}
	}
	return out
}

// RatesInForce are the replication throttles in the metadata. A nil value has none.
type RatesInForce struct {
	state *clusterstate.State
}

// ThrottleRates returns the throttles in the newest metadata. It returns nil without metadata, and also for several
// clusters, because their broker ids would be confused.
func ThrottleRates(inc *model.Inputs) *RatesInForce {
	if len(inc.Clusters) != 1 || inc.Clusters[0].State == nil {
		return nil
	}
	return &RatesInForce{inc.Clusters[0].State}
}

// throttleNames gives two settings for each side of replication: the rate, and the list of replicas that it applies to.
// Moves between disks have no list.
var throttleNames = map[string]struct{ rate, list string }{
	"follower": {"follower.replication.throttled.rate", "follower.replication.throttled.replicas"},
	"leader":   {"leader.replication.throttled.rate", "leader.replication.throttled.replicas"},
	"move":     {"replica.alter.log.dirs.io.max.bytes.per.second", ""},
}

// rate is a broker's rate in bytes a second, or 0. Its own setting overrides the cluster default
// (BrokerConfigHandler.processConfigChanges).
func (x *RatesInForce) rate(l link) float64 {
	if x == nil || !l.broker.Known {
		return 0
	}
	for _, entity := range []string{fmt.Sprint(l.broker.ID), ""} {
		value, ok := x.state.Config(clusterstate.Now, kraft.ResourceBroker, entity, throttleNames[l.side].rate)
		if !ok {
			continue
		}
		if n, err := strconv.ParseInt(strings.TrimSpace(value), 10, 64); err == nil && n > 0 && n < math.MaxInt64 {
			return float64(n)
		}
		return 0
	}
	return 0
}

// lists reports whether a list of throttled replicas that is set names the broker's replica:
// "0:1,3:2" are partition:broker, "*" is all, "none" nothing (ThrottledReplicaListValidator).
func (x *RatesInForce) lists(l link, topic string, partition int32) bool {
	if x == nil || !l.broker.Known {
		return false
	}
	value, ok := x.state.Config(clusterstate.Now, kraft.ResourceTopic, topic, throttleNames[l.side].list)
	if !ok {
		return false
	}
	for word := range strings.SplitSeq(value, ",") {
		if word = strings.TrimSpace(word); word == "*" || word == fmt.Sprintf("%d:%d", partition, l.broker.ID) {
			return true
		}
	}
	return false
}
