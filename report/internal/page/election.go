package page

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"kafsck/broker"
	"kafsck/incident"
	"kafsck/internal/admin/kafkacmd"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
)

const UncleanEnable = "unclean.leader.election.enable"

// fileFor provides an input file for a command. entries is the number of items in content. It returns the path of
// the file and the commands that create it.
type fileFor func(name, content string, entries int) (path string, create []string)

// InlineFile creates the file with a shell command.
func InlineFile(name, content string, _ int) (string, []string) {
	return name, []string{"echo " + visible.Word(content) + " > " + name}
}

// ElectionCommands returns the commands that make the recommended replica the leader, once the right brokers are
// up. Only the host has to be filled in.
func ElectionCommands(x *incident.Partition) []string {
	l := x.Leadership
	me := []incident.ElectedPartition{{Name: x.Name, Topic: x.Topic, Number: x.Number}}
	switch l.Election() {
	case incident.Preferred:
		return PreferredCommands([]PreferredElection{PreferredOf(x)}, l.Version, InlineFile)
	case incident.Unclean:
		return UncleanCommands(me, l.Version, InlineFile)
	}
	return []string{}
}

// DescribeCommand returns the command that shows the leaders: of one topic, or of all topics if the list has
// several.
func DescribeCommand(list []incident.ElectedPartition, v broker.Version) string {
	parts := kafkacmd.Describe(v)
	if topics := TopicsOf(list); len(topics) == 1 {
		parts = append(parts, "--topic", topics[0])
	}
	return visible.Command(parts...)
}

// TopicsOf returns the distinct topics of the partitions, in order.
func TopicsOf(list []incident.ElectedPartition) (out []string) {
	for _, p := range list {
		if !slices.Contains(out, p.Topic) {
			out = append(out, p.Topic)
		}
	}
	return out
}

// electCommands returns the commands for one election. Several partitions are passed in a file.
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
		panic(err) // encoding a string cannot fail
	}
	return string(b)
}

// UncleanCommands returns the commands for an unclean election. Before Kafka 2.4 there is no election tool
// (KIP-460), so the commands enable unclean elections for the topic and disable them again.
func UncleanCommands(list []incident.ElectedPartition, v broker.Version, provide fileFor) (out []string) {
	if kafkacmd.ElectionTool.In(v) {
		return append(electCommands("unclean", "elect.json", list, provide), DescribeCommand(list, v))
	}
	for _, topic := range TopicsOf(list) {
		out = append(out, UncleanConfig(topic, v, true))
	}
	out = append(out, DescribeCommand(list, v))
	for _, topic := range TopicsOf(list) {
		out = append(out, UncleanConfig(topic, v, false))
	}
	return out
}

// UncleanConfig returns the command that enables unclean elections for a topic, or removes that setting.
func UncleanConfig(topic string, v broker.Version, set bool) string {
	parts := kafkacmd.Alter(v, "topics", topic)
	if set {
		return visible.Command(append(parts, "--add-config", UncleanEnable+"=true")...)
	}
	return visible.Command(append(parts, "--delete-config", UncleanEnable)...)
}

// PreferredElection is a partition whose leadership should move to another in-sync replica.
type PreferredElection struct {
	incident.ElectedPartition
	Wanted, Leader int32
	// order is the replica list with the new leader first; nil if no reassignment is needed.
	order []int32
}

// PreferredOf returns the preferred election that makes the recommended replica the leader.
func PreferredOf(x *incident.Partition) PreferredElection {
	l := x.Leadership
	p := PreferredElection{ElectedPartition: incident.ElectedPartition{Name: x.Name, Topic: x.Topic, Number: x.Number}, Wanted: l.Recommended().Copy.Broker.ID, Leader: l.Leader}
	if len(l.Replicas) > 0 && l.Replicas[0] != p.Wanted {
		p.order = append([]int32{p.Wanted}, idsWithout(l.Replicas, p.Wanted)...)
	}
	return p
}

// PreferredCommands returns the commands that move the wanted replica to the front of the replica list and then
// elect it.
func PreferredCommands(list []PreferredElection, v broker.Version, provide fileFor) (out []string) {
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
	return append(append(out, electCommands("preferred", "preferred.json", all, provide)...), DescribeCommand(all, v))
}

func idsWithout(list []int32, id int32) []int32 {
	return slices.DeleteFunc(slices.Clone(list), func(x int32) bool { return x == id })
}
