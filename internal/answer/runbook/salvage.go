package runbook

import (
	"fmt"
	"path"
	"slices"

	"kafsck/incident"
	"kafsck/internal/admin/kafkacmd"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/steps"
	"kafsck/internal/base/words"
	"kafsck/logdir"
	"kafsck/repair"
)

// Write returns the steps for a salvage or a scan that has only displayed its result. command is the command that
// writes the result.
func Write(text, command string) steps.List {
	return steps.List{{Kind: steps.Repair, Brokers: []int32{}, Title: "write the result", Text: text, Command: command, Continues: true}}
}

// AfterSalvage returns the steps that check salvaged log directories and put them to use.
func AfterSalvage(p *repair.Plan, out string) (list steps.List) {
	scanned := slices.ContainsFunc(p.Roots, func(r repair.Root) bool { return r.File })
	for i := range p.Roots {
		r, partitions := &p.Roots[i], placedIn(p, i)
		if !r.New || len(partitions) == 0 {
			continue
		}
		at := path.Join(out, r.Name)
		check := Inspect("Check the result.", OnPaths(at)("check"))
		check.Instead = []steps.Alternative{{Text: "To use only its records, export them:", Command: OnPaths(at)("export", "--out", "records/")}}
		list = append(list, check)
		// A scanned log may be incomplete. If its partition is unknown, its name is only a placeholder.
		if !scanned && (r.Broker != nil || slices.ContainsFunc(partitions, func(x incident.ElectedPartition) bool { return x.Topic != repair.CarvedTopic })) {
			list = append(list, placeSalvaged(p, r, at, partitions)...)
		}
	}
	return list
}

// placedIn returns the partitions in one of the plan's roots.
func placedIn(p *repair.Plan, root int) (list []incident.ElectedPartition) {
	for i := range p.Salvaged.Partitions {
		x := &p.Salvaged.Partitions[i]
		if d, err := logdir.ParseDirName(x.Dir); x.Root == root && err == nil {
			list = append(list, incident.ElectedPartition{Name: x.Partition, Topic: d.Topic, Number: d.Partition})
		}
	}
	return list
}

// placeSalvaged adds the steps that make a salvaged log the leader's log. The order matters: a replica in the ISR or
// ELR that lacks the data is elected as soon as its broker is up, and the salvaged log is then truncated to match
// (KIP-966).
func placeSalvaged(p *repair.Plan, r *repair.Root, at string, partitions []incident.ElectedPartition) (list steps.List) {
	id, v := "N", releaseOf(p)
	var leader []incident.BrokerRef
	if r.Broker != nil {
		id, leader = fmt.Sprint(*r.Broker), verdict.BrokerRefs(*r.Broker)
	}
	pick := func(one, many string) string { return words.Plural(len(partitions), one, many) }
	addTo(&list, steps.Stop, "stop the brokers", nil, "Stop all brokers that have a replica of %s. This also affects their other partitions.%s", namesOf(partitions),
		words.If(v.Before(2, 8), "", " A majority of the controllers must stay up. If necessary, start stopped nodes as controllers only ("+kafkacmd.ControllerOnly(v)+")."))
	addTo(&list, steps.Manual, "put the result in place", leader, "On %s, move the old %s out of the log directory and keep %s. Copy %s from %s into the log directory, owned by the broker's user. Also copy %s lines of the checkpoint files.",
		words.If(r.Broker == nil, "the broker that is to lead (N)", "broker "+id), pick("partition directory", "partition directories"), pick("it", "them"), pick("the new one", "the new ones"), at, pick("its", "their"))
	addUnjudgedStart(&list, "start broker "+id, leader, "Start broker %s alone.", id)
	list = append(list, forceElections(partitions, v, false, inlineFile, "If there is no leader then, force an unclean election.")...)
	list = append(list, Inspect(fmt.Sprintf("Continue only when this says Leader: %s, Isr: %[1]s. An emptied replica that is still in the ISR or ELR would be elected, and broker %[1]s would then truncate the entire salvaged log.", id), describeCommand(partitions, v)))
	addTo(&list, steps.Manual, "start the other brokers", nil, "On each other broker in turn, move the %s out of the log directory too. If Elr still lists the broker, delete .kafka_cleanshutdown from its log directories. Start it, and wait until it is in the ISR.",
		pick("directory of this partition", "directories of these partitions"))
	return list
}
