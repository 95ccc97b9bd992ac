package runbook

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"kafsck/broker"
	"kafsck/broker/kafkacmd"
	"kafsck/incident/model"
	"kafsck/incident/predict"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/visible"
	"kafsck/internal/words"
)

const uncleanEnable = "unclean.leader.election.enable"

// fileFor provides an input file for a command. It returns the path of the file and the commands that create it.
type fileFor func(name, content string) (path string, create []string)

// inlineFile creates the file with a shell command.
func inlineFile(name, content string) (string, []string) {
	if lines := strings.Split(content, "\n"); len(lines) > 1 {
		return name, []string{`printf '%s\n' ` + visible.Command(lines...) + " > " + visible.Word(name)}
	}
	return name, []string{"echo " + visible.Word(content) + " > " + visible.Word(name)}
}

// inlineFileAt is inlineFile for the path that out returns, which is outside the inputs.
func inlineFileAt(out func(name string) string) fileFor {
	return func(name, content string) (string, []string) { return inlineFile(out(name), content) }
}

// ElectionCommands returns the commands that make the recommended replica the leader, once the right brokers are
// up. Only the host has to be filled in.
func ElectionCommands(x *model.Partition) []string {
	commands := electionCommands(x)
	for i, command := range commands {
		commands[i] = kafkacmd.Secured(command, x.Cluster.CommandConfig)
	}
	return commands
}

func electionCommands(x *model.Partition) []string {
	l := x.Leadership
	me := []predict.ElectedPartition{{Name: x.Name, Topic: x.Topic, Number: x.Number}}
	switch describe := describeCommand(me, l.Version); {
	case l.Election() == model.Preferred:
		return append(preferredCommands([]preferredElection{preferredOf(x)}, l.Version, inlineFile), describe)
	case l.Election() != model.Unclean:
		return []string{}
	case kafkacmd.ElectionTool.In(l.Version):
		return append(electCommands("unclean", "elect.json", me, inlineFile), describe)
	default:
		return []string{uncleanConfig(x.Topic, l.Version, true), describe, uncleanConfig(x.Topic, l.Version, false)}
	}
}

// describeCommand returns the command that shows the leaders. It covers all topics if the list has more than one topic.
func describeCommand(list []predict.ElectedPartition, v broker.Version) string {
	parts := kafkacmd.Describe(v)
	if topics := topicsOf(list); len(topics) == 1 {
		parts = append(parts, "--topic", topics[0])
	}
	return visible.Command(parts...)
}

// topicsOf returns the distinct topics of the partitions, in order.
func topicsOf(list []predict.ElectedPartition) (out []string) {
	for _, p := range list {
		out = lists.AppendNew(out, p.Topic)
	}
	return out
}

func namesOf(list []predict.ElectedPartition) string {
	var names []string
	for _, p := range list {
		names = append(names, p.Name)
	}
	return words.Few(names, examples+1)
}

// electCommands returns the commands for one election. Several partitions are passed in a file.
func electCommands(kind, file string, list []predict.ElectedPartition, provide fileFor) []string {
	tool := kafkacmd.Elect(kind)
	if len(list) == 1 {
		return []string{visible.Command(append(tool, "--topic", list[0].Topic, "--partition", fmt.Sprint(list[0].Number))...)}
	}
	var parts []string
	for _, p := range list {
		parts = append(parts, fmt.Sprintf(`{"topic":%s,"partition":%d}`, quoted(p.Topic), p.Number))
	}
	file, out := provide(file, `{"partitions":[`+strings.Join(parts, ",")+`]}`)
	return append(out, visible.Command(append(tool, "--path-to-json-file", file)...))
}

func quoted(topic string) string {
	b, err := json.Marshal(topic)
	if err != nil {
		panic(err) // encoding a string cannot fail
	}
	return string(b)
}

// forceElections returns the steps of an unclean election. With all, the command covers every partition without a
// leader. Before Kafka 2.4 there is no election tool (KIP-460), so the steps enable unclean elections for the topics
// and disable them again.
func forceElections(partitions []predict.ElectedPartition, v broker.Version, all bool, provide fileFor, text string) (list steps.List) {
	s := addTo(&list, steps.Elect, "elect leaders", nil, "%s", text)
	switch {
	case !kafkacmd.ElectionTool.In(v):
		s.Command = uncleanConfigs(partitions, v, true)
		addTo(&list, steps.UndoSetting, "undo the setting", nil, "Once they have leaders, remove that setting again.").Command = uncleanConfigs(partitions, v, false)
	case all && len(partitions) > 1:
		s.Command = visible.Command(kafkacmd.Elect("unclean", "--all-topic-partitions")...)
	default:
		s.Command = inOrder(electCommands("unclean", "elect.json", partitions, provide))
	}
	return list
}

// inOrder joins commands so that each runs only if the one before it succeeded.
func inOrder(commands []string) string { return strings.Join(commands, " && ") }

func uncleanConfigs(partitions []predict.ElectedPartition, v broker.Version, set bool) string {
	var commands []string
	for _, topic := range topicsOf(partitions) {
		commands = append(commands, uncleanConfig(topic, v, set))
	}
	return inOrder(commands)
}

// uncleanConfig returns the command that enables unclean elections for a topic, or removes that setting.
func uncleanConfig(topic string, v broker.Version, set bool) string {
	parts := kafkacmd.Alter(v, "topics", topic)
	if set {
		return visible.Command(append(parts, "--add-config", uncleanEnable+"=true")...)
	}
	return visible.Command(append(parts, "--delete-config", uncleanEnable)...)
}

// preferredElection is a partition whose leadership should move to another in-sync replica.
type preferredElection struct {
	predict.ElectedPartition
	wanted, leader int32
	// order is the replica list with the new leader first; nil if no reassignment is needed.
	order []int32
}

// preferredOf returns the preferred election that makes the recommended replica the leader.
func preferredOf(x *model.Partition) preferredElection {
	l := x.Leadership
	p := preferredElection{ElectedPartition: predict.ElectedPartition{Name: x.Name, Topic: x.Topic, Number: x.Number}, wanted: l.Recommended().Copy.Broker.ID, leader: l.Leader}
	if len(l.Replicas) > 0 && l.Replicas[0] != p.wanted {
		p.order = append([]int32{p.wanted}, slices.DeleteFunc(slices.Clone(l.Replicas), func(id int32) bool { return id == p.wanted })...)
	}
	return p
}

// preferredCommands returns the commands that move the wanted replica to the front of the replica list and then
// elect it.
func preferredCommands(list []preferredElection, v broker.Version, provide fileFor) (out []string) {
	var orders []string
	var all []predict.ElectedPartition
	for _, p := range list {
		all = append(all, p.ElectedPartition)
		if p.order != nil {
			orders = append(orders, fmt.Sprintf(`{"topic":%s,"partition":%d,"replicas":[%s]}`, quoted(p.Topic), p.Number, words.Join(p.order, ",")))
		}
	}
	if len(orders) > 0 {
		plan := `{"version":1,"partitions":[` + strings.Join(orders, ",") + `]}`
		file, create := provide("first.json", plan)
		out = append(create, visible.Command(kafkacmd.Reassign(v, file)...))
	}
	return append(out, electCommands("preferred", "preferred.json", all, provide)...)
}
