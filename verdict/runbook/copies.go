package runbook

import (
	"slices"

	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// nameCopies returns the steps for logs without Kafka's names. One of them never supplies a repair or a restore of another.
func (r *runbook) nameCopies() steps.List {
	c := r.Case
	switch {
	case c.Missing().Partitions > 0 || slices.Contains(c.Classes(), verdict.Differs) || slices.Contains(c.Classes(), verdict.LosesAnyway):
		r.add(steps.KeepStopped, "keep stopped", nil, "Keep these copies. If one of their brokers is down, keep it stopped%s", startRisk).IfDown = true
		r.add(steps.AddInput, "name the copies", nil, "Run kafsck on the log directories or the bundles of all nodes. If you have only these logs, %s, and run it on those.", logdir.CopyLayout)
	case r.addUncopied():
	case r.needsPlan():
		r.inspect("repair", "See what can be repaired from each log alone.")
	case c.Class() > verdict.OK:
		r.inspect("check", "See the details.")
	}
	return r.list
}

// addUncopied asks for the rest of logs of which only a part may have been copied, and reports whether there are any.
func (r *runbook) addUncopied() bool {
	if r.addEarlierSegments() || r.addOldestSegments() {
		return true
	}
	if r.Case.Seen.Uncopied == 0 {
		return false
	}
	r.add(steps.AddInput, "add the later segments", nil, "Add the later segments, and run this again. If the broker has none, run kafsck on its entire log directory.")
	return true
}

// addOldestSegments asks for the segments that only an epoch file shows, and reports whether it has.
func (r *runbook) addOldestSegments() bool {
	brokers := r.Case.Seen.LacksOldest
	if len(brokers) == 0 {
		return false
	}
	s := r.add(steps.AddInput, "add the oldest segments", nil, "Add the oldest segments of %s from the disk or a backup, and run this again.", narrate.Brokers(brokers))
	if known := ids(brokers); len(known) == len(brokers) {
		s.Instead = []steps.Alternative{r.alternative("If they are gone for good, or do not matter:", task.Verdict, "--freed", words.Join(known, ","))}
	}
	return true
}

// addEarlierSegments asks for the segments in which a loss begins, and reports whether it has. Segments that somebody has
// removed from the broker look like those that were not copied, so an export without them ends the request.
func (r *runbook) addEarlierSegments() bool {
	const title = "add the earlier segments"
	described := r.described()
	var partitions []string
	isExported := true
	for _, x := range r.restart.Uncopied {
		partitions = append(partitions, x.Partition)
		isExported = isExported && described.Lacks(&x) == 0
	}
	named := words.Few(lists.Distinct(partitions), examples)
	export := func(text string) []steps.Alternative {
		return []steps.Alternative{r.alternative(text, task.Export, "--lost", "--out", r.Out(lostFile))}
	}
	if !isExported {
		s := r.add(steps.AddInput, title, nil, "Add the earlier segments of %s, from the leader too, and run this again. Without them, an export lacks some of the lost records.", named)
		if !r.hasOnlyRenamedLogs() {
			s.Instead = export("Only if the brokers no longer have them, save the other lost records, and go on without those:")
		}
		return true
	}
	if len(partitions) > 0 && len(r.toStart) > 0 { // the operator may have made that export without being asked
		s := r.add(steps.Manual, title, nil, "The export lacks the lost records in the earlier segments of %s. Go on only if the brokers no longer have those, because a start deletes them.", named)
		s.Instead = export("Otherwise add them to the inputs, and export again:")
		s.Optional = true
		s.Task = new(task.Notice) // recover must not wait for it, because no later evidence could show it as taken
	}
	return false
}
