package runbook

import (
	"kafsck/broker/kafkacmd"
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/verdict/narrate"
)

const deletionTitle = "repeat the deletion"

// repeatDeletions adds the cure for the leaders that serve deleted records again. No program takes it, because it destroys data.
func (r *runbook) repeatDeletions() {
	x := r.check()
	if x == nil || len(x.Undone) == 0 {
		return
	}
	var starts []kafkacmd.LogStart
	for _, d := range x.Undone {
		starts = append(starts, kafkacmd.LogStart{Topic: d.Topic, Partition: d.Partition, Offset: d.To})
	}
	s := r.add(steps.Manual, deletionTitle, nil, "Consumers get %s. Unless their owners want them back, repeat that deletion. The files show it up to a minute later.", narrate.Undone(x.Undone))
	s.Command = kafkacmd.DeleteRecords(r.restart.Release, starts)
	s.Optional = true
	s.Task = new(task.Notice)
}
