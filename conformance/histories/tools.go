package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"kafsck/broker/kafkacmd"
)

// call is the words of a command.
type call []string

// value returns the word after a flag, or "".
func (c call) value(flag string) string {
	if at := slices.Index(c, flag); at >= 0 && at+1 < len(c) {
		return c[at+1]
	}
	return ""
}

// imitate does to the simulated cluster what kafsck-restore or one of Kafka's tools would do.
func (o *operator) imitate(c call) error {
	switch c[0] {
	case "kafsck-restore":
		if slices.Contains(c, "--execute") {
			return o.restore(filepath.Join(o.desk, c[1]))
		}
	case "kafka-configs.sh":
		return o.ask(settingEvents(c)...)
	case "kafka-delete-records.sh":
		return o.deleteRecords(c[1])
	case "kafka-leader-election.sh":
		return o.elect(c)
	case "kafka-reassign-partitions.sh":
		partitions, err := o.readPartitions(c.value("--reassignment-json-file"))
		for _, p := range partitions {
			if err := o.ask(fmt.Sprint("reassign ", joinIDs(p.Replicas), " ", p.Topic)); err != nil {
				return err
			}
		}
		return err
	case "kafka-transactions.sh":
		if slices.Contains(c, "abort") {
			return o.ask(fmt.Sprint("abort ", c.value("--start-offset"), " ", c.value("--topic")), "wait 1")
		}
		if p, _ := o.partition(c.value("--topic")); p.Leader <= 0 { // The step asks for the running cluster.
			if err := o.startBrokers(o.down()); err != nil {
				return err
			}
		}
		printed, err := o.exportHanging(c.value("--topic"))
		if err != nil {
			return err
		}
		return o.abortHanging(c.value("--topic"), func(int64) bool { return true }, printed...) // as the step with find-hanging says
	}
	return nil // The other commands only show something, or concern consumer groups.
}

// exportHanging runs the exports that kafsck txns asks for before an abort. That command needs the real files, so it gets the
// brokers' own directories, whatever the habit. It returns the offsets of the printed aborts.
func (o *operator) exportHanging(topic string) (aborts []int64, err error) {
	o.note("$ kafsck txns --topic %s disks", topic)
	remedies, err := o.remedies("txns", "--topic", topic, "disks")
	if err != nil {
		return nil, err
	}
	for _, r := range remedies {
		aborts = append(aborts, r.From)
		if !strings.HasPrefix(r.Commands[0], "kafsck export ") {
			continue
		}
		if err := o.runOnce(step{Kind: "save"}, r.Commands[0]); err != nil {
			return nil, err
		}
	}
	return aborts, nil
}

// abortHanging aborts the chosen transactions, by their first offsets, if they still block consumers after the coordinator
// has ended all that it knows. A consumer stops before a gap, so a printed offset after its position takes precedence.
func (o *operator) abortHanging(topic string, isChosen func(first int64) bool, printed ...int64) error {
	tried := int64(-1)
	for waited := false; ; waited = true {
		if p, _ := o.partition(topic); p.Leader <= 0 {
			return nil
		}
		reading, err := o.read(topic)
		isDone := (reading.Reached >= reading.End && !reading.Open) || reading.Reached == tried
		if err != nil || isDone || !isChosen(reading.Reached) {
			return err
		}
		events := []string{"wait 65"}
		if waited {
			tried = reading.Reached
			first := tried
			if at := slices.IndexFunc(printed, func(offset int64) bool { return offset >= tried }); at >= 0 {
				first = printed[at]
			}
			events = []string{fmt.Sprint("abort ", first, " ", topic), "wait 1"}
		}
		if err := o.play(events...); err != nil {
			return err
		}
	}
}

// deleteRecords takes the input of kafka-delete-records.sh. The truth calls whatever is deleted rightly gone, so this is the
// place to check that a step only repeats a client's deletion.
func (o *operator) deleteRecords(input string) error {
	var request struct{ Partitions []kafkacmd.LogStart }
	truth, err := o.truth()
	if err := errors.Join(err, json.Unmarshal([]byte(input), &request)); err != nil {
		return err
	}
	for _, x := range request.Partitions {
		for _, r := range truth.Partition(x.Topic + "-0").Records {
			wasGone := r.Deleted || r.Removed
			if r.OnLeader && r.Offset < x.Offset && !wasGone {
				return o.fail("destroyed", "a step deletes %v of %s, which no client had deleted", r, x.Topic)
			}
		}
		if err := o.ask(fmt.Sprint("delete-records 0 ", x.Topic, " below=", x.Offset), "wait 1"); err != nil {
			return err
		}
	}
	return nil
}

var assignment = regexp.MustCompile(`([\w.]+)=(\[[^\]]*\]|[^,]*)`)

// settingEvents leaves out the settings of brokers, which no event changes.
func settingEvents(c call) (events []string) {
	topic := c.value("--entity-name")
	if c.value("--entity-type") != "topics" {
		return nil
	}
	for _, setting := range assignment.FindAllStringSubmatch(c.value("--add-config"), -1) {
		events = append(events, fmt.Sprintf("set %s %s=%s", topic, setting[1], strings.Trim(setting[2], "[]")))
	}
	for name := range strings.FieldsFuncSeq(c.value("--delete-config"), func(r rune) bool { return r == ',' }) {
		events = append(events, fmt.Sprint("unset ", name, " ", topic))
	}
	return events
}

func (o *operator) elect(c call) error {
	topics := []string{c.value("--topic")} // "" stands for all
	if file := c.value("--path-to-json-file"); file != "" {
		partitions, err := o.readPartitions(file)
		if err != nil {
			return err
		}
		topics = nil
		for _, p := range partitions {
			topics = append(topics, p.Topic)
		}
	}
	var events []string
	for _, topic := range topics {
		events = append(events, fmt.Sprint("elect ", strings.ToLower(c.value("--election-type")), " ", topic))
	}
	return o.ask(append(events, "wait 15")...)
}

// readPartitions reads an input file of Kafka's tools.
func (o *operator) readPartitions(file string) ([]partitionStatus, error) {
	var content struct{ Partitions []partitionStatus }
	text, err := os.ReadFile(filepath.Join(o.desk, file))
	if err == nil {
		err = json.Unmarshal(text, &content)
	}
	if err != nil {
		return nil, o.fail("step/elect", "Kafka's tool cannot read its input: %v", err)
	}
	return content.Partitions, nil
}
