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

// fileFor provides a file that a command reads, and that lists a number of entries. It returns the
// file's path and the commands that create it.
type fileFor func(name, content string, entries int) (path string, create []string)

// InlineFile creates the file with a shell command.
func InlineFile(name, content string, _ int) (string, []string) {
	return name, []string{"echo " + visible.Word(content) + " > " + name}
}

// ElectionCommands are the commands that make a partition's recommended replica its leader,
// when the right brokers are up. They are complete, but for the host.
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

// DescribeCommand shows who leads, in all topics if several are concerned.
func DescribeCommand(list []incident.ElectedPartition, v broker.Version) string {
	parts := kafkacmd.Describe(v)
	if topics := TopicsOf(list); len(topics) == 1 {
		parts = append(parts, "--topic", topics[0])
	}
	return visible.Command(parts...)
}

func TopicsOf(list []incident.ElectedPartition) (out []string) {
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

// UncleanCommands elect what is alive. kafka-leader-election.sh is of 2.4 (KIP-460); before
// that the configuration of the topic makes the controller do it.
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

// UncleanConfig sets or deletes the topic's configuration, through ZooKeeper.
func UncleanConfig(topic string, v broker.Version, set bool) string {
	parts := kafkacmd.Alter(v, "topics", topic)
	if set {
		return visible.Command(append(parts, "--add-config", UncleanEnable+"=true")...)
	}
	return visible.Command(append(parts, "--delete-config", UncleanEnable)...)
}

// PreferredElection is a partition that another replica of the ISR is to lead.
type PreferredElection struct {
	incident.ElectedPartition
	Wanted, Leader int32
	// order is the assignment with the wanted one first, nil if it is that already.
	order []int32
}

func PreferredOf(x *incident.Partition) PreferredElection {
	l := x.Leadership
	p := PreferredElection{ElectedPartition: incident.ElectedPartition{Name: x.Name, Topic: x.Topic, Number: x.Number}, Wanted: l.Recommended().Copy.Broker.ID, Leader: l.Leader}
	if len(l.Replicas) > 0 && l.Replicas[0] != p.Wanted {
		p.order = append([]int32{p.Wanted}, idsWithout(l.Replicas, p.Wanted)...)
	}
	return p
}

// PreferredCommands elect the first of the assignment, and put the wanted replica there first.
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
