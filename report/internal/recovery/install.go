package recovery

import (
	"fmt"
	"path"
	"slices"

	"kafsck/incident"
	"kafsck/internal/admin/kafkacmd"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/logdir"
	"kafsck/repair"
	"kafsck/report/internal/page"
)

// maxPlaced is for how many log directories of a result the steps are printed.
const maxPlaced = 2

// installSalvage returns the steps that put a salvaged log directory to use. Their order matters: a replica
// in the ISR or ELR that lacks the data is elected as soon as its broker is up, and the salvaged log is then
// truncated to match (PartitionChangeBuilder, KIP-966).
func installSalvage(p *repair.Plan, dir string) []string {
	read := "export the records: "
	for i := range p.Roots {
		if r := &p.Roots[i]; r.New && len(placedIn(p, i)) > 0 {
			read += visible.Command("kafsck", "export", path.Join(dir, r.Name), "--out", "records.jsonl")
			break
		}
	}
	if slices.ContainsFunc(p.Roots, func(r repair.Root) bool { return r.File }) {
		return []string{words.Capital(read)} // a scanned log may be incomplete
	}
	var out []string
	placed := 0
	for i := range p.Roots {
		r := &p.Roots[i]
		list := placedIn(p, i)
		if !r.New || len(list) == 0 {
			continue
		}
		if r.Broker == nil && !slices.ContainsFunc(list, func(x incident.ElectedPartition) bool { return x.Topic != repair.CarvedTopic }) {
			out = append(out, page.Wrap("", "The partitions of the logs in "+visible.Escape(path.Join(dir, r.Name))+" are unknown. The directory names are placeholders, so do not give them to a broker.")...)
			continue
		}
		if placed++; placed > maxPlaced {
			out = append(out, "Do the same for the other log directories in "+visible.Escape(dir)+".")
			break
		}
		at := path.Join(dir, r.Name)
		out = append(out, page.Wrap("", "To put "+visible.Escape(at)+" in place (finish each step before the next; docs/salvage.md says why):")...)
		var s page.Steps
		placeSteps(&s, p, r, at, list)
		out = append(out, s.Out...)
	}
	return append(out, "Or "+read)
}

// placedIn are the partitions in one of the plan's roots.
func placedIn(p *repair.Plan, root int) []incident.ElectedPartition {
	if p.Salvaged == nil {
		return nil
	}
	var list []incident.ElectedPartition
	for i := range p.Salvaged.Partitions {
		x := &p.Salvaged.Partitions[i]
		if d, err := logdir.ParseDirName(x.Dir); x.Root == root && err == nil {
			list = append(list, incident.ElectedPartition{Name: x.Partition, Topic: d.Topic, Number: d.Partition})
		}
	}
	return list
}

func placeSteps(s *page.Steps, p *repair.Plan, r *repair.Root, at string, list []incident.ElectedPartition) {
	id, who := "N", "the broker that is to lead (N)"
	if r.Broker != nil {
		id = fmt.Sprint(*r.Broker)
		who = "broker " + id
	}
	version := releaseOf(p)
	pick := func(one, many string) string { return words.Plural(len(list), one, many) }
	controllers := ""
	if !version.Before(2, 8) {
		controllers = " A majority of the controllers must stay up. If necessary, start stopped nodes as controllers only (" + kafkacmd.ControllerOnly(version) + ")."
	}
	s.Step("Stop all brokers that have a replica of %s, and leave them stopped. This also affects their other partitions.%s", pick("this partition", "these partitions"), controllers)
	s.Step("On %s, move the old %s out of the log directory and keep %s. Copy %s from %s into the log directory, owned by the broker's user. Also copy %s lines of the checkpoint files (docs/salvage.md).",
		who, pick("partition directory", "partition directories"), pick("it", "them"), pick("the new one", "the new ones"), visible.Escape(at), pick("its", "their"))
	s.Step("Start broker %s alone, and check the leader. If there is none, force an unclean election:", id)
	s.Run(page.DescribeCommand(list, version))
	s.Run(page.UncleanCommands(list, version, page.InlineFile)...)
	s.Step("Check that the output says Leader: %s, Isr: %s%s. Do not continue before that: an emptied replica that is still in the ISR or ELR would be elected, and broker %s would then truncate the entire salvaged log.",
		id, id, pick("", " in all of these partitions"), id)
	s.Step("On each other broker in turn, move the %s out of the log directory too. If Elr still lists the broker, delete .kafka_cleanshutdown from its log directories. Start it, and wait until it is in the ISR.", pick("directory of this partition", "directories of these partitions"))
}
