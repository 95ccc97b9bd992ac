// Package throttle writes the commands that limit the rate of a catch-up, in the order in which Kafka accepts them.
package throttle

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/broker"
	"kafsck/broker/kafkacmd"
	"kafsck/incident/model"
	"kafsck/incident/predict"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/verdict"
)

// Command is a command that sets or removes a part of a throttle.
type Command struct {
	Purpose string // "set" or "remove"
	Layer   string // "broker" (rates) or "topic" (lists of replicas)
	Entity  string // topic, broker id, or "" for the default of all brokers
	Words   []string
}

// Commands returns the commands that set and remove a throttle on a Kafka release. A replication throttle
// needs both a rate and replica lists (KIP-73); a move between disks needs only a rate. A rate that new writes
// would use up is raised. If no rate would work, there are no commands.
func Commands(p *predict.CatchupPlan, v broker.Version) (out []Command) {
	enough, ok := verdict.WorkingRates(p)
	if !ok {
		return nil
	}
	rates, replicas := throttleRates(p, &enough, v), throttleLists(p, &enough)
	for _, purpose := range []string{"set", "remove"} {
		for _, layer := range []struct {
			name, entities string
			of             []throttled
		}{{"topic", "topics", replicas}, {"broker", "brokers", rates}} {
			for _, x := range layer.of {
				parts := kafkacmd.SecuredWords(kafkacmd.Alter(v, layer.entities, x.entity), p.CommandConfig)
				var names, pairs words.Phrases
				for _, c := range x.configs {
					names.Add(c[0])
					pairs.Add(c[0] + "=" + c[1])
				}
				if purpose == "set" {
					parts = append(parts, "--add-config", strings.Join(pairs, ","))
				} else {
					parts = append(parts, "--delete-config", strings.Join(names, ","))
				}
				out = append(out, Command{purpose, layer.name, x.entity, parts})
			}
		}
	}
	return out
}

// throttled is a broker or a topic with the settings to give it, as pairs of name and value.
type throttled struct {
	entity  string
	configs [][2]string
}

// throttleRates returns the rate settings. They are set as the default of all brokers (entity ""), because the
// returning broker is down, and a broker that is down cannot accept a setting of its own. The replica lists limit
// the default to the right partitions. Before Kafka 3.9 a default rate has no effect, so each broker gets its own.
// So does a broker that moves replicas between its disks, since it is running.
func throttleRates(p *predict.CatchupPlan, r *predict.Rates, v broker.Version) (out []throttled) {
	seen := map[[2]string]bool{}
	add := func(entity, name string, rate float64) {
		if k := [2]string{entity, name}; rate > 0 && !seen[k] {
			seen[k] = true
			at := slices.IndexFunc(out, func(x throttled) bool { return x.entity == entity })
			if at < 0 {
				out = append(out, throttled{entity: entity})
				at = len(out) - 1
			}
			out[at].configs = append(out[at].configs, [2]string{name, fmt.Sprintf("%.0f", rate)})
		}
	}
	for f := range lists.Pointers(p.Followers) {
		switch {
		case f.FetchBytes == 0:
		case f.State == model.FollowerFuture:
			add(f.Follower.Name, "replica.alter.log.dirs.io.max.bytes.per.second", r.Move)
		default:
			var follower, leader string
			if !kafkacmd.DefaultThrottle.In(v) {
				follower, leader = f.Follower.Name, f.Leader.Name
			}
			add(follower, "follower.replication.throttled.rate", r.Throttle)
			add(leader, "leader.replication.throttled.rate", r.LeaderThrottle)
		}
	}
	if kafkacmd.ConfigsViaBroker.In(v) { // the returning broker accepts its setting only after its start, so list it last
		returning := func(x throttled) bool {
			return slices.ContainsFunc(x.configs, func(c [2]string) bool { return x.entity != "" && strings.HasPrefix(c[0], "follower.") })
		}
		out = append(lists.Without(out, returning), lists.Filter(out, returning)...)
	}
	return out
}

func throttleLists(p *predict.CatchupPlan, r *predict.Rates) (out []throttled) {
	type replicas struct{ leader, follower []string }
	byTopic := map[string]*replicas{}
	for _, f := range p.Followers {
		if f.FetchBytes == 0 || f.State == model.FollowerFuture || !f.Follower.Known || !f.Leader.Known {
			continue
		}
		x := byTopic[f.Topic]
		if x == nil {
			x = &replicas{}
			byTopic[f.Topic] = x
		}
		x.leader = lists.AppendNew(x.leader, fmt.Sprintf("%d:%d", f.Number, f.Leader.ID))
		x.follower = append(x.follower, fmt.Sprintf("%d:%d", f.Number, f.Follower.ID))
	}
	for _, topic := range lists.SortedKeys(byTopic) {
		t := throttled{entity: topic}
		if r.LeaderThrottle > 0 {
			t.configs = append(t.configs, [2]string{"leader.replication.throttled.replicas", "[" + strings.Join(byTopic[topic].leader, ",") + "]"})
		}
		if r.Throttle > 0 {
			t.configs = append(t.configs, [2]string{"follower.replication.throttled.replicas", "[" + strings.Join(byTopic[topic].follower, ",") + "]"})
		}
		if len(t.configs) > 0 {
			out = append(out, t)
		}
	}
	return out
}
