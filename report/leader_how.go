package report

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"kafsck/broker"
	"kafsck/incident"
	"kafsck/internal/kafkacmd"
	"kafsck/internal/visible"
	"kafsck/internal/words"
)

const uncleanEnable = "unclean.leader.election.enable"

// fileFor provides a file that a command reads, and that lists a number of entries. It returns the
// file's path and the commands that create it.
type fileFor func(name, content string, entries int) (path string, create []string)

// inlineFile creates the file with a shell command.
func inlineFile(name, content string, _ int) (string, []string) {
	return name, []string{"echo " + visible.Word(content) + " > " + name}
}

// electionCommands are the commands that make a partition's recommended replica its leader,
// when the right brokers are up. They are complete, but for the host.
func electionCommands(x *incident.Partition) []string {
	l := x.Leadership
	me := []incident.ElectedPartition{{Name: x.Name, Topic: x.Topic, Number: x.Number}}
	switch l.Election() {
	case incident.Preferred:
		return preferredCommands([]preferredElection{preferredOf(x)}, l.Version, inlineFile)
	case incident.Unclean:
		return uncleanCommands(me, l.Version, inlineFile)
	}
	return []string{}
}

// describeCommand shows who leads, in all topics if several are concerned.
func describeCommand(list []incident.ElectedPartition, v broker.Version) string {
	parts := kafkacmd.Describe(v)
	if topics := topicsOf(list); len(topics) == 1 {
		parts = append(parts, "--topic", topics[0])
	}
	return visible.Command(parts...)
}

func topicsOf(list []incident.ElectedPartition) (out []string) {
	for _, p := range list {
		if !slices.Contains(out, p.Topic) {
			out = append(out, p.Topic)
		}
	}
	return out
}

// electCommands is one election, of one partition or of a list in a file.
func electCommands(kind, file string, list []incident.ElectedPartition, provide fileFor) []string {
	tool := kafkacmd.Elect(kind)
	if len(list) == 1 {
		return []string{visible.Command(append(tool, "--topic", list[0].Topic, "--partition", fmt.Sprint(list[0].Number))...)}
	}
	var parts []string
	for _, p := range list {
		parts = append(parts, fmt.Sprintf(`{"topic":%s,"partition":%d}`, quoted(p.Topic), p.Number))
	}
	file, out := provide(file, `{"partitions":[`+strings.Join(parts, ",")+`]}`, len(list))
	return append(out, visible.Command(append(tool, "--path-to-json-file", file)...))
}

func quoted(topic string) string {
	b, err := json.Marshal(topic)
	if err != nil {
		panic(err) // a string always is
	}
	return string(b)
}

// uncleanCommands elect what is alive. kafka-leader-election.sh is of 2.4 (KIP-460); before
// that the configuration of the topic makes the controller do it.
func uncleanCommands(list []incident.ElectedPartition, v broker.Version, provide fileFor) (out []string) {
	if kafkacmd.ElectionTool.In(v) {
		return append(electCommands("unclean", "elect.json", list, provide), describeCommand(list, v))
	}
	for _, topic := range topicsOf(list) {
		out = append(out, uncleanConfig(topic, v, true))
	}
	out = append(out, describeCommand(list, v))
	for _, topic := range topicsOf(list) {
		out = append(out, uncleanConfig(topic, v, false))
	}
	return out
}

// uncleanConfig sets or deletes the topic's configuration, through ZooKeeper.
func uncleanConfig(topic string, v broker.Version, set bool) string {
	parts := kafkacmd.Alter(v, "topics", topic)
	if set {
		return visible.Command(append(parts, "--add-config", uncleanEnable+"=true")...)
	}
	return visible.Command(append(parts, "--delete-config", uncleanEnable)...)
}

// preferredElection is a partition that another replica of the ISR is to lead.
type preferredElection struct {
	incident.ElectedPartition
	wanted, leader int32
	// order is the assignment with the wanted one first, nil if it is that already.
	order []int32
}

func preferredOf(x *incident.Partition) preferredElection {
	l := x.Leadership
	p := preferredElection{ElectedPartition: incident.ElectedPartition{Name: x.Name, Topic: x.Topic, Number: x.Number}, wanted: l.Recommended().Copy.Broker.ID, leader: l.Leader}
	if len(l.Replicas) > 0 && l.Replicas[0] != p.wanted {
		p.order = append([]int32{p.wanted}, idsWithout(l.Replicas, p.wanted)...)
	}
	return p
}

// preferredCommands elect the first of the assignment, and put the wanted replica there first.
func preferredCommands(list []preferredElection, v broker.Version, provide fileFor) (out []string) {
	var orders []string
	var all []incident.ElectedPartition
	for _, p := range list {
		all = append(all, p.ElectedPartition)
		if p.order != nil {
			orders = append(orders, fmt.Sprintf(`{"topic":%s,"partition":%d,"replicas":[%s]}`, quoted(p.Topic), p.Number, words.Join(p.order, ",")))
		}
	}
	if len(orders) > 0 {
		plan := `{"version":1,"partitions":[` + strings.Join(orders, ",") + `]}`
		file, create := provide("first.json", plan, len(orders))
		out = append(create, visible.Command(kafkacmd.Reassign(file)...))
	}
	return append(append(out, electCommands("preferred", "preferred.json", all, provide)...), describeCommand(all, v))
}

func idsWithout(list []int32, id int32) []int32 {
	return slices.DeleteFunc(slices.Clone(list), func(x int32) bool { return x == id })
}
