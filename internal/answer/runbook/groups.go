package runbook

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/internal/admin/kafkacmd"
	"kafsck/internal/base/steps"
	"kafsck/internal/base/visible"
	"kafsck/repair"
)

// resetAdvice is needed because Kafka's tool prints an error for an active group and still exits with 0. The members
// of a crashed consumer count as active until their sessions end.
const resetAdvice = " If it says that the group is active or Stable, nothing was reset: wait for the members' sessions to end, and repeat it."

// ForGroups is the list of kafsck groups, which judges only the partitions that groups read. The resets come after
// whatever has to be saved or repaired, and only the verdict lists that. blocked is set if a group is harmed by
// something that no reset cures.
func ForGroups(s State, blocked bool) steps.List {
	c := s.Case
	if c.Extension.Needed || len(c.Restart.Unsaved) > 0 || len(s.Resets) == 0 && blocked {
		r := &runbook{State: s, restart: &c.Restart, toStart: c.Restart.Stopped, list: ToVerdict(s.Commands), ended: true}
		r.list[0].Continues = len(s.Resets) == 0
		return slices.Concat(r.keepStopped(), r.list, s.Resets)
	}
	return s.Resets
}

// ResetStep moves the positions of some groups. first is set for the first of several, which explains them all.
func ResetStep(group string, commands []string, first bool) steps.Step {
	s := steps.Step{Kind: steps.ResetGroups, Brokers: []int32{}, Title: "reset the groups", Command: strings.Join(commands, " && "),
		Text: "Stop the consumers of " + group + ", and reset the positions."}
	if first {
		s.Text += resetAdvice
	}
	return s
}

// crashResets moves back the groups that had read beyond the end of an extended log.
func crashResets(after *repair.AfterCrash, provide fileFor) (list steps.List) {
	var groups []kafkacmd.Group
	resets := map[kafkacmd.Group][]int{} // indexes into after.Resets
	for k, x := range after.Resets {
		g := kafkacmd.Group{ID: x.Group, Share: x.Share}
		if resets[g] == nil {
			groups = append(groups, g)
		}
		resets[g] = append(resets[g], k)
	}
	for i, g := range groups {
		var commands, lines []string
		for _, k := range resets[g] {
			if x := after.Resets[k]; x.ToTimeMs != nil {
				commands = append(commands, visible.Command(g.ResetToTime(x.Topic, x.Partition, *x.ToTimeMs)...))
			} else if len(resets[g]) == 1 {
				commands = append(commands, visible.Command(g.ResetTo(x.Topic, x.Partition, x.Offset)...))
			} else {
				lines = append(lines, kafkacmd.ResetLine(x.Topic, x.Partition, x.Offset))
			}
		}
		if len(lines) > 0 {
			file, create := provide(fmt.Sprintf("reset-%d.csv", i+1), strings.Join(lines, "\n"), len(lines))
			commands = append(create, visible.Command(g.ResetFromFile(file)...))
		}
		list = append(list, ResetStep("group "+g.ID, commands, i == 0))
	}
	return list
}
