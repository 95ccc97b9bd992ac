package restart

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/broker"
	"kafsck/incident"
	"kafsck/internal/admin/kafkacmd"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/terminal"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
)

// ThrottleCommand is a command that sets or removes a part of a throttle.
type ThrottleCommand struct {
	Purpose string // "set" or "remove"
	Layer   string // "broker" (rates) or "topic" (lists of replicas)
	Entity  string // topic, broker id, or "" for the default of all brokers
	Words   []string
}

// maxTopicCommands is how many topics get commands of their own without --all.
const maxTopicCommands = 3

// ThrottleCommands returns the commands that set and remove a throttle on a release. A rate and the replica
// lists only work together (KIP-73); moves between disks need only a rate. A rate too low for the new data is
// raised, and if none would work there are no commands.
func ThrottleCommands(p *incident.CatchupPlan, v broker.Version) []ThrottleCommand {
	enough, ok := verdict.WorkingRates(p)
	if !ok {
		return nil
	}
	rates, lists := throttleRates(p, &enough, v), throttleLists(p, &enough)
	var out []ThrottleCommand
	for _, purpose := range []string{"set", "remove"} {
		for _, layer := range []struct {
			name, entities string
			of             []throttled
		}{{"topic", "topics", lists}, {"broker", "brokers", rates}} {
			for _, x := range layer.of {
				parts := kafkacmd.Alter(v, layer.entities, x.entity)
				var names, pairs []string
				for _, c := range x.configs {
					names = append(names, c[0])
					pairs = append(pairs, c[0]+"="+c[1])
				}
				if purpose == "set" {
					parts = append(parts, "--add-config", strings.Join(pairs, ","))
				} else {
					parts = append(parts, "--delete-config", strings.Join(names, ","))
				}
				out = append(out, ThrottleCommand{purpose, layer.name, x.entity, parts})
			}
		}
	}
	return out
}

// throttled is a broker or a topic with its configuration, name and value.
type throttled struct {
	entity  string
	configs [][2]string
}

// throttleRates are the rates, for the default of all brokers (entity ""): only the
// broker itself takes a configuration of its own over --bootstrap-server, and the one
// that returns is down (4.3.1: "Timed out waiting for a node assignment"). The lists
// confine them (BrokerConfigHandler.processConfigChanges falls back to the default).
// A move has no list, and its broker runs. Before 3.9 a default has no effect, so each broker gets its own.
func throttleRates(p *incident.CatchupPlan, r *incident.Rates, v broker.Version) []throttled {
	var out []throttled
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
	for i := range p.Followers {
		switch f := &p.Followers[i]; {
		case f.FetchBytes == 0:
		case f.State == incident.FollowerFuture:
			add(f.Follower.Name, "replica.alter.log.dirs.io.max.bytes.per.second", r.Move)
		default:
			follower, leader := "", ""
			if !kafkacmd.DefaultThrottle.In(v) {
				follower, leader = f.Follower.Name, f.Leader.Name
			}
			add(follower, "follower.replication.throttled.rate", r.Throttle)
			add(leader, "leader.replication.throttled.rate", r.LeaderThrottle)
		}
	}
	if kafkacmd.ConfigsViaBroker.In(v) { // a returning broker's command can only run after its start
		returning := func(x throttled) bool {
			return slices.ContainsFunc(x.configs, func(c [2]string) bool { return x.entity != "" && strings.HasPrefix(c[0], "follower.") })
		}
		first := slices.DeleteFunc(slices.Clone(out), returning)
		out = append(first, slices.DeleteFunc(out, func(x throttled) bool { return !returning(x) })...)
	}
	return out
}

func throttleLists(p *incident.CatchupPlan, r *incident.Rates) []throttled {
	type replicas struct{ leader, follower []string }
	byTopic := map[string]*replicas{}
	var topics []string
	for i := range p.Followers {
		f := &p.Followers[i]
		if f.FetchBytes == 0 || f.State == incident.FollowerFuture || !f.Follower.Known || !f.Leader.Known {
			continue
		}
		x := byTopic[f.Topic]
		if x == nil {
			x = &replicas{}
			byTopic[f.Topic] = x
			topics = append(topics, f.Topic)
		}
		lead := fmt.Sprintf("%d:%d", f.Number, f.Leader.ID)
		if !slices.Contains(x.leader, lead) {
			x.leader = append(x.leader, lead)
		}
		x.follower = append(x.follower, fmt.Sprintf("%d:%d", f.Number, f.Follower.ID))
	}
	slices.Sort(topics)
	var out []throttled
	for _, topic := range topics {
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

// throttles is how to set and remove the throttle, and how to watch.
func (t *Catchups) throttles(out *narrate.Blocks) {
	follows, moves := false, false
	for i := range t.Plan.Followers {
		if f := &t.Plan.Followers[i]; f.FetchBytes > 0 {
			moves = moves || f.State == incident.FollowerFuture
			follows = follows || f.State != incident.FollowerFuture
		}
	}
	if !follows && !moves {
		return
	}
	out.Gap()
	commands := ThrottleCommands(t.Plan, t.Version)
	if t.short() && !t.All && len(commands) > 0 {
		out.Text(0, "This finishes too quickly to need a throttle. The commands that set and remove one, and what to watch: --all")
		return
	}
	lists := slices.ContainsFunc(commands, func(c ThrottleCommand) bool { return c.Layer == "topic" })
	set := "Set the throttle:"
	remove := "Remove it when the copies have taken their replica's place:"
	if lists {
		set = "Set the throttle before the broker starts, in both layers: the replicas it applies to, and the rates, as the default of all brokers, since a broker that is down takes no configuration of its own; a broker's own rate takes precedence. --add-config replaces an existing list; look first with --describe."
		if !kafkacmd.DefaultThrottle.In(t.Version) {
			set = "Set the replica lists and the leaders' rates before the broker starts. Set the returning broker's own rate as soon as it answers: it accepts none while it is down, and before 3.9 a default rate has no effect. Until then only a leader's rate (--leader-throttle) limits it. --add-config replaces an existing list; look first with --describe."
		}
		if !kafkacmd.ConfigsViaBroker.In(t.Version) {
			set = "Set the throttle before the broker starts, in both layers: the replicas it applies to, and the rate of each broker. --add-config replaces an existing list; look first with --describe."
		}
		remove = "Remove it when all replicas are in the ISR: one that stays slows the next recovery down. kafka-reassign-partitions.sh --verify removes throttles of its own accord, unless --preserve-throttles is given."
	}
	enough, ok := verdict.WorkingRates(t.Plan)
	switch raised := raisedProse(&t.Plan.Rates, &enough); {
	case !ok:
		out.Text(0, "No commands for a throttle: new data use up every budget that is known. Give a greater rate.")
	case raised != "":
		out.Text(0, "These commands set a sufficient rate, twice the rate of new data: %s.", raised)
	case len(commands) == 0 && !t.limited():
		out.Text(0, "For the time and the commands that set a throttle give --throttle RATE (follower's side), --leader-throttle RATE, or --move-throttle RATE for -future copies.")
	}
	t.listCommands(out, commands, "set", set)
	t.listCommands(out, commands, "remove", remove)
	if t.Assumed && len(commands) > 0 {
		out.Text(0, "(Releases before 3.9 need other commands: give --kafka RELEASE, such as --kafka 3.7.)")
	}
	if follows {
		out.Headline("Watch the ISR:", "%s", visible.Command(kafkacmd.Describe(t.Version, "--under-replicated-partitions")...))
	}
	out.Text(0, "Do not trust offsetLag of kafka-log-dirs.sh: for a replica it is the broker's own high watermark less its own log end, which is 0 "+
		"however far it is behind its leader. Only for a -future copy is it a distance, to the broker's own replica. -1 is not known. It counts offsets, not bytes.")
}

// listCommands prints the commands that have one purpose, below an introduction.
func (t *Catchups) listCommands(out *narrate.Blocks, commands []ThrottleCommand, purpose, introduction string) {
	if len(commands) == 0 {
		return
	}
	out.Text(0, "%s", introduction)
	topics := 0
	for _, c := range commands {
		if c.Purpose == purpose && c.Layer == "topic" {
			topics++
		}
		if c.Purpose == purpose && (c.Layer != "topic" || topics <= maxTopicCommands || t.All) {
			out.Command(2, "", visible.Command(c.Words...))
		}
	}
	if n := topics - maxTopicCommands; n > 0 && !t.All {
		out.Text(2, "… and %s more with --all or --json", words.Count(n, "topic", "topics"))
	}
}

// shortCatchup is the time in seconds below which a throttle is pointless.
const shortCatchup = 10

// short reports whether everything is done within shortCatchup, under the rates that are known.
func (t *Catchups) short() bool {
	return !slices.ContainsFunc(t.Plan.Brokers, func(b incident.BrokerCatchup) bool { return !(b.Seconds <= shortCatchup) })
}

// limited reports whether throttles that are set already limit what is to be fetched.
func (t *Catchups) limited() bool {
	return slices.ContainsFunc(t.Plan.Brokers, func(b incident.BrokerCatchup) bool { return b.InForce })
}

// raisedProse names the rates that are set in place of those that are too small.
func raisedProse(was, is *incident.Rates) string {
	var parts []string
	for _, x := range []struct {
		name    string
		was, is float64
	}{{"for followers", was.Throttle, is.Throttle}, {"for leaders", was.LeaderThrottle, is.LeaderThrottle}, {"for moves", was.Move, is.Move}} {
		if x.is > x.was {
			parts = append(parts, rateText(x.is)+" "+x.name)
		}
	}
	return words.List(parts)
}

// inForce lists the throttles that are already set.
func (t *Catchups) inForce(out *narrate.Blocks) {
	if len(t.InForce) == 0 {
		return
	}
	out.Gap()
	out.Text(0, "Set already, by the newest metadata among these inputs:")
	var items narrate.Blocks
	for _, x := range t.InForce {
		value := x.Value
		if len(value) > 60 {
			value = strings.ToValidUTF8(value[:60], "") + "…"
		}
		items.Command(2, "", words.If(x.Entity == "", "all brokers", x.Layer+" "+x.Entity)+": "+x.Name+"="+value)
	}
	out.List(items, terminal.Limit(maxInForce, t.All), "… and %s more with --all or --json")
}
