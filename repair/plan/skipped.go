package plan

import (
	"fmt"
	"slices"

	"kafsck/internal/lists"
)

// SkippedLog is the code in Plan.Left of a log whose actions were all left out.
const SkippedLog = "skipped-log"

// LogName returns the name by which Select leaves out all actions of a partition in one root.
func (p *Plan) LogName(root int, partition string) string {
	if root >= len(p.Roots) || p.Roots[root].Broker == nil {
		return partition
	}
	return fmt.Sprintf("%d:%s", *p.Roots[root].Broker, partition)
}

// SkippedLogs returns the partitions whose actions were all left out on some broker.
func (p *Plan) SkippedLogs() (partitions []string) {
	for _, l := range p.Left {
		if l.Code == SkippedLog {
			partitions = lists.AppendNew(partitions, l.Partition)
		}
	}
	return partitions
}

// expandLogs replaces each name of a log with the ids of its actions, and returns those logs as entries of Left.
func (p *Plan) expandLogs(names []string) (expanded []string, logs []Left) {
	isName := map[string]bool{}
	for _, name := range names {
		isName[name] = true
	}
	isLog := map[string]bool{}
	listed := map[FileKey]bool{}
	for a := range lists.Pointers(p.Actions) {
		if a.Partition == "" {
			continue
		}
		onBroker := p.LogName(a.Root, a.Partition)
		if !isName[a.Partition] && !isName[onBroker] {
			continue
		}
		isLog[a.Partition] = true
		isLog[onBroker] = true
		expanded = append(expanded, a.ID)
		if at := At(a.Root, a.Partition); !listed[at] {
			listed[at] = true
			logs = append(logs, Left{Code: SkippedLog, Partition: a.Partition, Root: new(a.Root), Why: "its actions were left out, and a new plan would have the same ones",
				Next: "Salvage this log, or let the broker fetch it again from an intact leader."})
		}
	}
	return slices.Concat(expanded, lists.Without(names, func(name string) bool { return isLog[name] })), logs
}
