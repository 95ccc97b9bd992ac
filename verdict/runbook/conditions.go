package runbook

import (
	"cmp"
	"fmt"
	"strings"

	"kafsck/broker/kafkacmd"
	"kafsck/incident/model"
	"kafsck/internal/decision"
	"kafsck/internal/lists"
	"kafsck/internal/parse"
	"kafsck/internal/steps"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// This file has the command of each kind of condition, and the output with which it holds.

// AllKept is what kafsck prestart says if it has kept all records that are known to be at risk.
const AllKept = "nothing is left to save"

const otherwiseRecover = "Otherwise start no broker; run kafsck recover."

// largeRefetch is the size from which a refetch can slow down the clients of its leader.
const largeRefetch = 1 << 30

// checkConditions adds a step for each condition of a broker's start or stop.
func (r *runbook) checkConditions(b model.BrokerRef, conditions ...decision.Condition) {
	for _, c := range r.untested(conditions) {
		map[decision.ConditionKind]func(model.BrokerRef, decision.Condition) *steps.Step{
			decision.PartitionsLed: r.checkPartitionsLed,
			decision.BrokersRun:    r.checkBrokersRun,
			decision.VotersFollow:  r.checkVotersFollow,
			decision.AnotherLeads:  r.checkAnotherLeads,
			decision.LastCopySafe:  r.checkLastCopy,
			decision.SpaceFree:     r.checkSpace,
			decision.EndsKept:      r.keepEnds,
			decision.OthersInSync:  r.checkOthersInSync,
			decision.QuorumStands:  r.checkQuorumStands,
		}[c.Kind](b, c).Condition = &c
	}
}

// addCheck adds a step whose command only shows the cluster.
func (r *runbook) addCheck(title, command, format string, args ...any) *steps.Step {
	s := r.add(steps.Inspect, title, nil, format, args...)
	s.Command = command
	return s
}

func (r *runbook) describe(args ...string) string {
	return visible.Command(kafkacmd.Describe(r.restart.Release, args...)...)
}

// describeLogs returns the command that shows the leaders of some partitions. The tool takes a regular expression.
func (r *runbook) describeLogs(partitions []string) string {
	if topics := fewTopics(partitions); len(topics) > 0 {
		return r.describe("--topic", kafkacmd.TopicPattern(topics...))
	}
	return r.describe()
}

// fewTopics returns the topics of some partitions, or nil if they are too many for a command.
func fewTopics(partitions []string) (topics []string) {
	for _, name := range partitions {
		if topics = lists.AppendNew(topics, parse.Topic(name)); len(topics) > maxGone {
			return nil
		}
	}
	return topics
}

func (r *runbook) checkPartitionsLed(b model.BrokerRef, c decision.Condition) *steps.Step {
	if c.Except == decision.OnlyOnDead {
		return r.addCheck("check that the partitions have leaders", r.describe("--unavailable-partitions"),
			"Continue only when this prints no partition that a running broker has, or Kafka may elect an empty broker.")
	}
	var allowed []string
	if c.Except != "" {
		allowed = append(allowed, fmt.Sprintf(`lines with "%s: %s" alone`, words.If(c.Except == decision.OnlyInSync, "Isr", "Replicas"), b.Name))
	}
	if len(c.Partitions) > 0 {
		allowed = append(allowed, partitionsToTest(c.Partitions))
	}
	s := r.addCheck("check that the partitions have leaders", r.describe("--unavailable-partitions"),
		"%s the offline partitions, with access to all topics.", words.If(r.Case.Seen.WithoutMetadata, "If there are other brokers, list", "List"))
	s.GoOn("Go on if it succeeds and lists nothing" + words.Prefixed(" but ", words.List(allowed)) + ". " + otherwiseRecover)
	if len(c.Nodes) > 0 {
		s.Instead = []steps.Alternative{{Command: kafkacmd.ListBrokers(),
			Text: "If " + voters(c.Nodes) + " still down, that command times out, because no quorum exists without this node. Then go on if this lists all other brokers:"}}
	}
	return s
}

func voters(ids []int32) string {
	return words.Plural(len(ids), "voter ", "voters ") + words.List(words.Each(ids)) + words.Plural(len(ids), " is", " are")
}

func (r *runbook) checkBrokersRun(b model.BrokerRef, _ decision.Condition) *steps.Step {
	return r.addCheck("check that the other brokers run", kafkacmd.ListBrokers(),
		"No controller quorum exists without %s, so only check that the other brokers run.", b.Label()).
		GoOn("Go on if it lists each of them without an error. " + otherwiseRecover)
}

func (r *runbook) checkVotersFollow(_ model.BrokerRef, c decision.Condition) *steps.Step {
	subject := words.If(len(c.Nodes) > 0, "This voter may have", "If the node is also a controller, it has")
	others := words.If(len(c.Nodes) > 0, voters(c.Nodes), "all other voters are")
	return r.addCheck("check the quorum", kafkacmd.DescribeQuorum(),
		"%s lost a vote or metadata, so check the quorum.", subject).
		GoOn("Go on only if it shows a Leader, and " + others + " listed with a Lag near 0.")
}

func (r *runbook) checkQuorumStands(b model.BrokerRef, c decision.Condition) *steps.Step {
	majority := (len(c.Nodes)+1)/2 + 1
	return r.addCheck("check the quorum", kafkacmd.DescribeQuorum(),
		"%s is also a voter, so check that the quorum survives its stop.", words.Capital(b.Label())).
		GoOn("Go on only if " + words.When(majority < len(c.Nodes), fmt.Sprint("at least ", majority, " of ")) + voters(c.Nodes) +
			" listed with a Lag near 0. Otherwise start the missing voters first.")
}

func (r *runbook) checkOthersInSync(model.BrokerRef, decision.Condition) *steps.Step {
	return r.addCheck("check that the others are in sync", r.describe("--under-replicated-partitions"),
		"Check that the other brokers can take over.").GoOn("Go on only if each line has another broker in Isr.")
}

func (r *runbook) checkAnotherLeads(b model.BrokerRef, c decision.Condition) *steps.Step {
	s := r.addCheck("check that another replica leads", r.describeLogs(c.Partitions), "Check who leads the partitions that are fetched again.")
	s.GoOn(fmt.Sprintf("Go on only if it shows another broker as Leader of %s, and no %s in Isr%s.", partitionsToTest(c.Partitions), b.Name, words.When(c.OutsideELR, " or Elr")))
	if r.Case.Seen.WithoutMetadata {
		s.Instead = []steps.Alternative{{Text: "Only if there is no other replica, repair this one instead:", Command: r.Again("repair")}}
	}
	return s
}

func (r *runbook) checkLastCopy(b model.BrokerRef, c decision.Condition) *steps.Step {
	s := r.addCheck("check the last in-sync replicas", r.describeLogs(c.Partitions), "Check the partitions of which %s was the last in-sync replica.", b.Label())
	s.GoOn(`Go on if it shows "Leader: none" or -1 for ` + partitionsToTest(c.Partitions) + ".")
	if len(c.Nodes) > 0 {
		s.GoOn("After this crash, Kafka also waits for " + narrate.Brokers(verdict.BrokerRefs(c.Nodes...)) + " as an eligible leader replica (Elr).")
	}
	s.Instead = []steps.Alternative{{Text: "If another broker leads, the start can truncate the only copy. Save the records first:",
		Command: r.Again("export", append(selecting(c.Partitions), "--out", r.Out("last-copy.jsonl"))...)}}
	return s
}

// selecting returns the flags that select some partitions. If those are too many to read, it selects more.
func selecting(partitions []string) []string {
	if len(partitions) <= maxGone {
		return []string{"--partition", strings.Join(partitions, ",")}
	}
	if topics := fewTopics(partitions); len(topics) > 0 {
		return []string{"--topic", strings.Join(topics, ",")}
	}
	return nil
}

func (r *runbook) checkSpace(_ model.BrokerRef, c decision.Condition) *steps.Step {
	copied := "the broker's log directory" + words.When(r.Metadata.OneDisk.Dirs > 1, words.Prefixed(" that was copied to ", c.LogDir))
	free := "the free space that df shows for " + cmp.Or(r.Metadata.OneDisk.Own[c.LogDir], copied)
	if bytes, isKnown := r.Metadata.OneDisk.Free[c.LogDir]; isKnown {
		free = "the " + words.Bytes(bytes) + " that are free"
	}
	s := r.addCheck("check the free space", visible.Command(kafkacmd.DescribeLogDirs(fewTopics(c.Partitions))...),
		"Check that the leaders' logs fit on this disk.")
	s.GoOn(fmt.Sprintf("Go on only if the size of %s on the leader%s fits into %s, plus what is moved to another disk.",
		partitionsToTest(c.Partitions), words.When(c.Bytes > 0, ", at least "+words.Bytes(c.Bytes)+","), free))
	if c.Bytes >= largeRefetch {
		s.GoOn("To spare the clients, throttle it with leader.replication.throttled.rate and .replicas; kafsck predict catchup on the leader's files prints those commands.")
	}
	return s
}

// keepEnds adds kafsck prestart, whose exit code is always 0.
func (r *runbook) keepEnds(b model.BrokerRef, _ decision.Condition) *steps.Step {
	return r.addPrestart(b, fmt.Sprintf("Go on if it prints %q.", AllKept))
}

// explainOwnDirs says what the result of ownDirs stands for, or returns "" if those are known to be the broker's directories.
func (r *facts) explainOwnDirs() string {
	switch {
	case r.Metadata.OneDisk.IsWhole():
		return ""
	case r.inPlace != nil:
		return "It needs all the broker's log directories, never copies."
	}
	return "LOGDIR means all the broker's log directories, never copies."
}

func (r *runbook) addPrestart(b model.BrokerRef, afterwards ...string) *steps.Step {
	dirs := r.ownDirs()
	s := r.add(steps.Keep, "save the newest records", []model.BrokerRef{b}, "On %s, save the records that a start can truncate.", b.Label())
	s.GoOn(strings.Join(afterwards, " "))
	s.GoOn(r.explainOwnDirs())
	s.Command = cmp.Or(r.Online.Kept.Command, OnPaths(dirs...)("prestart"))
	s.OnBroker = true
	return s
}
