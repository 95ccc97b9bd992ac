package restart

import (
	"slices"
	"strings"

	"kafsck/broker/kafkacmd"
	"kafsck/incident/model"
	"kafsck/incident/predict"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/report/terminal"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
	"kafsck/verdict/throttle"
)

// maxTopicCommands is how many topics get commands of their own without --all.
const maxTopicCommands = 3

// throttles says how to set and remove the throttle, and how to watch the progress.
func (t *Catchups) throttles(out *narrate.Blocks) {
	var follows, moves bool
	plan := t.Plan
	for f := range lists.Pointers(plan.Followers) {
		if f.FetchBytes > 0 {
			moves = moves || f.State == model.FollowerFuture
			follows = follows || f.State != model.FollowerFuture
		}
	}
	if !follows && !moves {
		return
	}
	out.Gap()
	commands := throttle.Commands(plan, t.Version)
	if t.short() && !t.All && len(commands) > 0 {
		out.Text(0, "This finishes too quickly to need a throttle. --all shows the commands anyway.")
		return
	}
	hasLists := slices.ContainsFunc(commands, func(c throttle.Command) bool { return c.Layer == "topic" })
	set := "Set the throttle:"
	remove := "Remove the throttle when the move has finished:"
	if hasLists {
		set = "Set the throttle before the broker starts. The rates are set as the default of all brokers; a broker's own rate overrides them. --add-config replaces an existing replica list, so check first with --describe."
		if !kafkacmd.DefaultThrottle.In(t.Version) {
			set = "Set the replica lists and the leaders' rates before the broker starts. Set the returning broker's rate as soon as it is up; until then only --leader-throttle limits it. --add-config replaces an existing replica list, so check first with --describe."
		}
		if !kafkacmd.ConfigsViaBroker.In(t.Version) {
			set = "Set the replica lists and the rate of each broker before the broker starts. --add-config replaces an existing replica list, so check first with --describe."
		}
		remove = "Remove the throttle when all replicas are in the ISR, or it slows down the next recovery. Note that kafka-reassign-partitions.sh --verify also removes it, unless you pass --preserve-throttles."
	}
	enough, ok := verdict.WorkingRates(plan)
	switch raised := raisedProse(&plan.Rates, &enough); {
	case !ok:
		out.Text(0, "No throttle commands are shown, because new writes alone would use up each throttle rate that you gave. Give a higher rate.")
	case raised != "":
		out.Text(0, "The given rate is too low, so these commands use twice the write rate: %s.", raised)
	case len(commands) == 0 && !t.limited():
		out.Text(0, "To get the time and the throttle commands, add --throttle RATE (followers), --leader-throttle RATE (leaders) or --move-throttle RATE (moves between disks).")
	}
	t.listCommands(out, commands, "set", set)
	t.listCommands(out, commands, "remove", remove)
	if t.Assumed && len(commands) > 0 {
		out.Text(0, "(Releases before 3.9 need other commands: give --kafka RELEASE, such as --kafka 3.7.)")
	}
	if follows {
		out.Headline("Watch the ISR:", "%s", kafkacmd.Secured(visible.Command(kafkacmd.Describe(t.Version, "--under-replicated-partitions")...), plan.CommandConfig))
	}
	if len(commands) > 0 && plan.CommandConfig == "" {
		out.Text(0, "%s", kafkacmd.Hint)
	}
	if t.showsAll() {
		out.Text(0, "Do not use offsetLag of kafka-log-dirs.sh to watch a follower: it stays 0 however far the follower lags. It is meaningful only for a move between disks.")
	}
}

// listCommands prints the commands that have one purpose, below an introduction.
func (t *Catchups) listCommands(out *narrate.Blocks, commands []throttle.Command, purpose, introduction string) {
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
		out.Text(2, "… and %s more with --all or --json", words.Topics(n))
	}
}

// shortCatchup is the time in seconds below which a throttle is pointless.
const shortCatchup = 10

// short reports whether all brokers catch up within shortCatchup.
func (t *Catchups) short() bool {
	return !slices.ContainsFunc(t.Plan.Brokers, func(b predict.BrokerCatchup) bool { return !(b.Seconds <= shortCatchup) })
}

// limited reports whether a throttle that is already set limits some broker.
func (t *Catchups) limited() bool {
	return slices.ContainsFunc(t.Plan.Brokers, func(b predict.BrokerCatchup) bool { return b.InForce })
}

// raisedProse lists the rates that were raised because they were too low.
func raisedProse(was, is *predict.Rates) string {
	var parts words.Phrases
	for _, x := range []struct {
		name    string
		was, is float64
	}{{"for followers", was.Throttle, is.Throttle}, {"for leaders", was.LeaderThrottle, is.LeaderThrottle}, {"for moves", was.Move, is.Move}} {
		if x.is > x.was {
			parts.Add(rateText(x.is) + " " + x.name)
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
	out.Text(0, "Throttles that are already set in the cluster:")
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
