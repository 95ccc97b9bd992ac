package verdict

import (
	"kafsck/incident"
	"kafsck/incident/check"
	"kafsck/logdir"
)

// Disks says which log directories are full or failing.
type Disks struct {
	Full []check.FullDisk
	// LostFound are the lost+found folders in which a shard has seen logs. Only a run on all partitions can name those.
	LostFound []string

	failing func() []logdir.FailingDir
}

// DisksOf returns the Disks of open inputs.
func DisksOf(inc *incident.Incident) Disks {
	return Disks{Full: inc.FullDisks(), failing: inc.Case.FailingDirs}
}

// StoredDisks returns the Disks that shards have seen.
func StoredDisks(full []check.FullDisk, failing []logdir.FailingDir, lostFound []string) Disks {
	return Disks{full, lostFound, func() []logdir.FailingDir { return failing }}
}

// Failing lists the log directories in which reads have met bad sectors so far.
func (d Disks) Failing() []logdir.FailingDir {
	if d.failing == nil {
		return nil
	}
	return d.failing()
}
