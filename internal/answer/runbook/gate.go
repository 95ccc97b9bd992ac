package runbook

import (
	"fmt"
	"slices"

	"kafsck/incident"
	"kafsck/internal/answer/starts"
	"kafsck/internal/base/steps"
	"kafsck/internal/base/task"
	"kafsck/internal/base/words"
)

// obstacles returns all that stands in the way of a start.
func (r *runbook) obstacles() starts.Obstacles {
	return starts.Find(starts.Facts{Case: r.Case, Metadata: &r.Metadata, IsFiltered: r.Unfiltered != "", LacksPartitions: r.LacksPartitions,
		HasUnreadPaths: len(r.UnreadPaths) > 0, Dead: r.Dead})
}

// isOpen reports whether the steps of a route remove every obstacle.
func (r *runbook) isOpen(route starts.Route) bool { return len(r.obstacles().After(route)) == 0 }

// mayStart is the gate of every start. It reports whether the disks, as they are, show that the start destroys no
// record that is not saved.
func (r *runbook) mayStart() bool {
	if r.list.Has(steps.Plan, steps.Repair) {
		return false
	}
	onlyControllers := len(r.toStart) > 0 && slices.Equal(r.toStart, r.Metadata.Controllers)
	hasNoReplica := r.Metadata.Journal || onlyControllers || r.isEmptyDisk
	truncatesNoReplica := hasNoReplica || r.Metadata.OnlyNode
	return r.isPredicted || truncatesNoReplica || r.rejoinsAlone()
}

// addStart adds a start. A stage that calls it while the gate is shut has a bug, which must not become advice.
func (r *runbook) addStart(brokers []incident.BrokerRef, format string, args ...any) *steps.Step {
	if !r.mayStart() {
		panic("runbook: a start that nothing has checked")
	}
	title := "start " + words.If(len(brokers) == 0, "the broker", r.nodes(brokers))
	if r.Metadata.Journal {
		title = "start Graylog"
	}
	s := appendStep(&r.list, steps.Start, title, brokers, fmt.Sprintf(format, args...))
	s.Task = &task.AwaitStart{Until: task.InSync}
	return s
}
