package runbook

import (
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/words"
	"kafsck/verdict"
)

// maxAdopted is the largest number of topics that one command adopts.
const maxAdopted = 12

// adoptOtherCluster ends the list with the adoption of the logs that another cluster has written. If other logs show that the
// metadata are outdated or damaged, that is the likelier cause, and has its own steps.
func (r *runbook) adoptOtherCluster() (ends bool) {
	x := &r.restart.OtherCluster
	if len(x.Brokers) == 0 || r.restart.Stale || len(r.restart.Blocking) > 0 {
		return false
	}
	r.toStart = verdict.Union(r.toStart, r.withoutRunning(x.Brokers)...)
	if len(x.Internal) > 0 {
		s := r.add(steps.Manual, "move the copied directories out", x.Brokers, "If %s copied from another cluster, move each out of its log directory while the broker is stopped, and keep it. "+
			"Kafka's own topics cannot be adopted. kafsck groups shows the offsets in such a directory.", wereCopied(x.Internal))
		s.Instead = r.ifMetadataRestored()
		return r.copyAndRunAgain()
	}
	flags := []string{"plan"}
	for _, topic := range lists.Head(x.Topics, maxAdopted) {
		flags = append(flags, "--adopt", topic)
	}
	s := r.add(steps.Plan, "plan the adoption", x.Brokers, "If %s copied from another cluster, plan an adoption%s. It keeps the records at their offsets. "+
		"Without it, Kafka can acknowledge new records and not store them.", wereCopied(x.Partitions), words.When(len(x.Topics) > maxAdopted, " of the first topics"))
	s.Command = r.Again("repair", append(flags, "--out", r.Out(planFile))...)
	s.Continues = true
	s.Instead = r.ifMetadataRestored()
	return true
}

func wereCopied(partitions []string) string {
	return words.Few(partitions, examples) + words.Plural(len(partitions), " was", " were")
}

// ifMetadataRestored returns the way on for the other cause that leaves the same files.
func (r *facts) ifMetadataRestored() []steps.Alternative {
	voters := r.Metadata.Quorum.Voters
	if len(voters) == 0 {
		return nil
	}
	command, placeholder := r.rebuildWith(voters)
	text := "Only if this cluster has written the records, and its metadata were restored from a backup, plan new metadata"
	return []steps.Alternative{{Text: text + words.If(placeholder == "", ":", "."+placeholder), Command: command}}
}
