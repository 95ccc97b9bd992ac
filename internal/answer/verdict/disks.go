package verdict

import (
	"kafsck/check"
	"kafsck/incident"
	"kafsck/logdir"
)

// Disks says which log directories are full or failing.
type Disks struct {
	Full   []check.FullDisk
	inputs *logdir.Case
}

// DisksOf returns the Disks of open inputs.
func DisksOf(inc *incident.Incident) Disks { return Disks{inc.FullDisks(), inc.Case} }

// Failing lists the log directories in which reads have met bad sectors so far.
func (d Disks) Failing() []logdir.FailingDir {
	if d.inputs == nil {
		return nil
	}
	return d.inputs.FailingDirs()
}
