package runbook

import (
	"path"
	"slices"

	"kafsck/incident/predict"
	"kafsck/internal/steps"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/repair/carve"
	"kafsck/repair/plan"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// Write returns the steps for a salvage or a scan that has only displayed its result. command is the command that
// writes the result.
func Write(text, command string) steps.List {
	return steps.List{{Kind: steps.Repair, Brokers: []int32{}, Title: "write the result", Text: text, Command: command, Continues: true}}
}

// AfterSalvage returns the steps that check salvaged log directories and put them to use. Every replica gets the result,
// so that Kafka may elect any. It would elect an emptied one in the ISR or ELR too, and truncate the others (KIP-966).
func AfterSalvage(p *plan.Plan, out, commandConfig string) (list steps.List) {
	scanned := slices.ContainsFunc(p.Roots, func(r plan.Root) bool { return r.File })
	for i, r := range p.Roots {
		partitions := placedIn(p, i)
		if !r.New || len(partitions) == 0 {
			continue
		}
		at := path.Join(out, r.Name)
		check := Inspect("Check the result, and then go on with this list.", OnPaths(at)("check"))
		check.Instead = []steps.Alternative{{Text: "To use only its records, export them:", Command: OnPaths(at)("export", "--out", "records/")}}
		list = append(list, check)
		// A scanned log may be incomplete. If its partition is unknown, its name is only a placeholder.
		isKnown := r.Broker != nil || slices.ContainsFunc(partitions, func(x predict.ElectedPartition) bool { return x.Topic != carve.CarvedTopic })
		if !scanned && isKnown {
			if absent := verdict.BrokerRefs(p.Salvaged.AbsentBrokers...); len(absent) > 0 {
				addTo(&list, steps.AddInput, "add the other replicas", absent, "The inputs lack the replicas on %s, and the next steps would drop any record that only those have. "+
					"Salvage again with them, and go on here only if their disks are gone for good.", narrate.Brokers(absent))
			}
			// If the result ends below a group's position, new records would take the offsets in between. Once they have, the
			// files may no longer show that the group skips them.
			addTo(&list, steps.Manual, "stop the clients", nil, "Stop the producers and consumers of %s. Start them again only when the verdict after the brokers' start asks for no reset of a group.", namesOf(partitions))
			addTo(&list, steps.Stop, "stop the brokers", nil, "Stop all brokers that have a replica of %s. This also affects their other partitions.", namesOf(partitions))
			addTo(&list, steps.Manual, "check the inputs", nil, "The result has only the records of %s. If one of those brokers is not among these inputs, or has run since, "+
				"do not go on: the next step would drop its records. Salvage new copies of all that still have their disks.", words.Few(p.Paths, examples))
			addTo(&list, steps.Manual, "put the result in place", nil, "For every replica of those partitions, move its directory out of the log directory, and keep it. "+
				"As root, put a copy of the one from %s in its place, owned by the broker's user. Also copy its lines of the checkpoint files.", at)
		}
	}
	if list.Has(steps.Stop) {
		flags := append([]string{"--down", "ID"}, repeated("--before", p.Paths)...) // the result no longer shows a loss at the end of a log
		if commandConfig != "" {
			flags = append(flags, "--command-config", commandConfig)
		}
		list = append(list, verdictOnNewInputs("", &plan.Continuation{Flags: flags}, false)...)
		list[len(list)-1].Text += " For ID, put the stopped brokers, such as 1,2."
	}
	return list
}

// placedIn returns the partitions in one of the plan's roots.
func placedIn(p *plan.Plan, root int) (list []predict.ElectedPartition) {
	for i := range p.Salvaged.Partitions {
		x := &p.Salvaged.Partitions[i]
		if d, err := logdir.ParseDirName(x.Dir); x.Root == root && err == nil {
			list = append(list, predict.ElectedPartition{Name: x.Partition, Topic: d.Topic, Number: d.Partition})
		}
	}
	return list
}
