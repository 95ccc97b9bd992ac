package runbook

import (
	"slices"
	"strings"

	"kafsck/broker"
	"kafsck/broker/kafkacmd"
	"kafsck/format/restorecall"
	"kafsck/incident/model"
	"kafsck/incident/predict"
	"kafsck/internal/lists"
	"kafsck/internal/parse"
	"kafsck/internal/steps"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/verdict"
	"kafsck/verdict/starts"
	"kafsck/verdict/throttle"
)

// This file has the settings that hold while a broker fetches logs again.

// uncleanSetting returns nil if the cluster has not shown whether a partition may have an unclean election.
func uncleanSetting(p *restorecall.Partition) *bool {
	if p.Settings == nil {
		return nil
	}
	return p.Settings.AllowsUnclean
}

// startFetching adds a start, and around it the settings for the logs that begin empty.
func (r *runbook) startFetching(b model.BrokerRef, start func()) {
	r.withoutUncleanElections(starts.Names(r.judgement().Moved()), func() { r.startThrottled(b, start) })
}

// withoutUncleanElections adds a start, and keeps the empty logs of some partitions from being elected until they are in sync.
func (r *runbook) withoutUncleanElections(empty []string, start func()) {
	var own, inherited, unknown, unproved []string
	survey := r.judgement().Survey()
	for _, name := range empty {
		if survey == nil || !survey.IsLedElsewhere(name) {
			continue
		}
		switch p := survey.Partitions[name]; {
		case uncleanSetting(p) == nil:
			unknown = lists.AppendNew(unknown, parse.Topic(name))
		case !*uncleanSetting(p) && p.Settings.IsUncleanFromBroker:
			unproved = lists.AppendNew(unproved, parse.Topic(name))
		case !*uncleanSetting(p):
		case p.Settings.SetsUnclean:
			own = lists.AppendNew(own, parse.Topic(name))
		default:
			inherited = lists.AppendNew(inherited, parse.Topic(name))
		}
	}
	if len(unknown) > 0 {
		r.add(steps.Setting, "mind unclean elections", nil, "%s of %s could not be read. If it is true, an empty log can lead and empty the other replicas, so stop no other broker until this one is in sync.",
			uncleanEnable, words.Few(unknown, examples)).Optional = true
	}
	defer r.mindControllers(unproved)
	allowing := slices.Concat(own, inherited)
	if len(allowing) == 0 {
		start()
		return
	}
	r.add(steps.Setting, "forbid unclean elections", nil, "Turn unclean elections off for %s, or an empty log can lead and empty the other replicas.", words.Few(allowing, examples)).
		Command = r.alterTopics(allowing, "--add-config", uncleanEnable+"=false")
	start()
	back := []string{r.alterTopics(own, "--add-config", uncleanEnable+"=true"), r.alterTopics(inherited, "--delete-config", uncleanEnable)}
	r.add(steps.UndoSetting, "allow unclean elections again", nil, "Once it is in sync, and not before, turn unclean elections on again.").
		Command = strings.Join(slices.DeleteFunc(back, func(command string) bool { return command == "" }), " && ")
}

// mindControllers adds a line to the start, for the topics whose unclean elections are off only by a broker's own setting.
func (r *runbook) mindControllers(topics []string) {
	at := slices.IndexFunc(r.list, func(s steps.Step) bool { return s.Kind == steps.Start })
	if at >= 0 && len(topics) > 0 {
		r.list[at].GoOn("If a controller's server.properties has " + uncleanEnable + "=true, first set it to false for the " +
			words.Plural(len(topics), "topic ", "topics ") + words.Few(topics, examples) + ".")
	}
}

// alterTopics returns the command that changes a setting of some topics, or "" if there are none.
func (r *facts) alterTopics(topics []string, change ...string) string {
	alter := func(topic string) string {
		return visible.Command(kafkacmd.Alter(r.restart.Release, "topics", topic, change...)...)
	}
	if len(topics) > examples {
		return visible.Command(append([]string{"printf", `%s\n`}, topics...)...) + " | xargs -I TOPIC " + alter("TOPIC")
	}
	var commands []string
	for _, topic := range topics {
		commands = append(commands, alter(topic))
	}
	return strings.Join(commands, " && ")
}

// throttleRate is a rate that most networks and disks can spare.
const throttleRate = 50 << 20

// throttleRelease is the release for whose throttle the commands are written. A ZooKeeper broker's disk does not show its own,
// and a default rate has no effect before 3.9.
func (r *facts) throttleRelease() broker.Version {
	if r.restart.ZooKeeper && !r.ReleaseNamed && kafkacmd.DefaultThrottle.In(r.restart.Release) {
		return broker.Version{Major: 3, Minor: 8}
	}
	return r.restart.Release
}

// throttleCommands returns the commands for the throttle of a large refetch, and the size of that refetch.
func (r *facts) throttleCommands(b model.BrokerRef) (commands []throttle.Command, bytes int64) {
	if !r.hasAnswer() {
		return nil, 0
	}
	survey := r.Metadata.OneDisk.Survey
	plan := &predict.CatchupPlan{Rates: predict.Rates{Throttle: throttleRate, LeaderThrottle: throttleRate}}
	for _, log := range r.judgement().Moved() {
		if size := survey.LeadersBytes(log.Name); size != nil {
			var f predict.TimedCatchup
			f.Topic = log.Topic
			f.Number = log.Number
			f.Follower = b
			f.Leader = verdict.BrokerRefs(survey.Partitions[log.Name].Leader)[0]
			f.FetchBytes = *size
			plan.Followers = append(plan.Followers, f)
			bytes += *size
		}
	}
	if bytes < largeRefetch {
		return nil, bytes
	}
	return throttle.Commands(plan, r.throttleRelease()), bytes
}

// startThrottled adds a start, and around it the throttle of a large refetch.
func (r *runbook) startThrottled(b model.BrokerRef, start func()) {
	commands, bytes := r.throttleCommands(b)
	add := func(kind steps.Kind, title, text string, is func(throttle.Command) bool) {
		var lines []string
		for _, c := range lists.Filter(commands, is) {
			lines = append(lines, visible.Command(c.Words...))
		}
		if len(lines) > 0 {
			s := r.add(kind, title, nil, "%s", text)
			s.Command = strings.Join(lines, " && ")
			s.Optional = true
		}
	}
	// A broker that is down cannot accept a setting of its own.
	needsBroker := func(c throttle.Command) bool {
		return c.Layer == "broker" && c.Entity == b.Name && kafkacmd.ConfigsViaBroker.In(r.restart.Release)
	}
	add(steps.Setting, "throttle the refetch", "To spare the clients, throttle the refetch of "+words.Bytes(bytes)+
		". The rate has to exceed that of the writes times the number of followers, and this replaces any existing list of replicas.",
		func(c throttle.Command) bool { return c.Purpose == "set" && !needsBroker(c) })
	start()
	add(steps.Setting, "throttle the refetch", "As soon as the broker is up, set its own rate.", func(c throttle.Command) bool { return c.Purpose == "set" && needsBroker(c) })
	add(steps.UndoSetting, "remove the throttle", "Once it is in sync, remove the throttle, or it slows down the next recovery.", func(c throttle.Command) bool { return c.Purpose == "remove" })
}

// removeThrottles adds the removal of the throttles that still name a broker which is in sync.
func (r *runbook) removeThrottles() {
	throttled := r.Case.Asked.Throttled()
	topics := lists.SortedKeys(throttled)
	var bySettings lists.Groups[string, string]
	for _, topic := range topics {
		bySettings.Add(strings.Join(throttled[topic], ","), topic)
	}
	var commands []string
	for settings, topics := range bySettings.All {
		commands = append(commands, r.alterTopics(topics, "--delete-config", settings))
	}
	if len(commands) > 0 {
		s := r.add(steps.UndoSetting, "remove the throttle", nil, "This broker is still throttled in %s. Remove that, unless a reassignment needs it.", words.Few(topics, examples))
		s.Command = strings.Join(commands, " && ")
		s.Optional = true
	}
}
