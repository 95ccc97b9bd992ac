package repair

import (
	"fmt"
	"slices"

	"kafsck/broker"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
)

// NeedRelease says that the plan depends on the Kafka release, which the inputs do not determine.
type NeedRelease struct{ Why string }

func (n *NeedRelease) Error() string {
	return n.Why + ". Use --kafka to name the release that will run on the result"
}

// chooseRelease infers the release from the inputs, as predict start does, unless the user named one.
func (b *builder) chooseRelease() error {
	defer b.noteReleaseDoubts()
	if b.KafkaNamed {
		return nil
	}
	asked := b.Kafka
	var first *broker.Version
	for _, cl := range b.inc.Clusters {
		v, hint := cl.ReleaseFor(asked, false)
		if first != nil && *first != v {
			return &NeedRelease{fmt.Sprintf("the inputs come from clusters of different releases, %s and %s", first, v)}
		}
		first = &v
		if b.Kafka = v; hint != nil {
			b.Plan.KafkaWhy = hint.Why
		}
	}
	b.Plan.Kafka = b.Kafka.String()
	return nil
}

// noteReleaseDoubts records why the directories do not fit the chosen release.
func (b *builder) noteReleaseDoubts() {
	for _, cl := range b.inc.Clusters {
		b.Plan.KafkaDoubts = lists.AppendNew(b.Plan.KafkaDoubts, cl.Contradicts(b.Kafka)...)
	}
}

// checkStrayRisk asks for the release if no directory of a repaired root has a topic id. Since 3.8 a start would
// rename them all to -stray (LogManager.isStrayReplica).
func (b *builder) checkStrayRisk() error {
	if b.KafkaNamed || b.Kafka.Before(3, 8) || b.Plan.KafkaWhy != "" {
		return nil
	}
	checked := map[int]bool{}
	for _, p := range b.Plan.Promises {
		if checked[p.Root] {
			continue
		}
		checked[p.Root] = true
		t := b.Roots[p.Root]
		parts, shown := t.Dir.Partitions, t.Dir.Path+"/"+p.Dir
		if t.Partition != nil {
			parts, shown = []*logdir.Partition{t.Partition}, t.Partition.Dir
		}
		old := true
		for _, d := range parts {
			old = old && d.MetaFile == nil && !b.writes(t, assemble.FilePath(d, "partition.metadata"))
		}
		if !old {
			continue
		}
		why := fmt.Sprintf("%s has no partition.metadata, so Kafka %s would rename it to -stray (releases before 2.8 do not write that file)", shown, b.Kafka)
		// Checkpoints and indexes are the same for every release. A log directory around the partition may know its id.
		changesLogs := slices.ContainsFunc(b.Plan.Actions, func(a plan.Action) bool { return a.Root == p.Root && a.ChangesLogs() })
		mayLearnMore := t.Dir.Partial && !t.Dir.Bare && t.Partition.Partition >= 0
		if !b.MissingFiles || changesLogs || mayLearnMore {
			return &NeedRelease{why}
		}
	}
	return nil
}

// writes reports whether an action writes a file of a root.
func (b *builder) writes(t *assemble.Target, name string) bool {
	return slices.ContainsFunc(b.Plan.Actions, func(a plan.Action) bool {
		return a.Root == t.Index && slices.ContainsFunc(a.Edits, func(e plan.Edit) bool { return e.Op == plan.Write && e.File == name })
	})
}
