package incident

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
)

// Omitted describes what exists, but is no part of a run.
type Omitted struct {
	// Filtered is set if Options.Match leaves a partition out.
	Filtered bool
	// Absent counts the selected partitions of the metadata that have no directory among the inputs, and may have records.
	Absent int
	// Leaderless names those of them that have no leader, and are on brokers that were not given.
	Leaderless []string
	// Prestart is set if partitions were given without the files of kafsck prestart that lie beside them.
	Prestart bool
}

type omittedOnce struct {
	once  sync.Once
	found Omitted
}

// Omitted compares the inputs with the metadata. It reads no log.
func (inc *Incident) Omitted() Omitted {
	inc.omitted.once.Do(func() { inc.omitted.found = inc.findOmitted() })
	o := inc.omitted.found
	o.Leaderless = slices.Clone(o.Leaderless)
	return o
}

func (inc *Incident) findOmitted() (o Omitted) {
	in := inc.inputs()
	o.Prestart = len(inc.Case.UnreadPrestartDirs()) > 0
	for _, cl := range inc.Clusters {
		present := map[string]bool{}
		for p := range cl.AllPartitions() {
			present[p.Name()] = present[p.Name()] || p.State == logdir.Live
			o.Filtered = o.Filtered || !in.Selects(p.Topic, p.Partition)
		}
		if cl.State == nil {
			continue
		}
		for id, p := range cl.State.Partitions {
			t := cl.State.Topics[id.Topic]
			if t == nil || t.RemovedAt >= 0 {
				continue
			}
			name := fmt.Sprintf("%s-%d", t.Name, id.Partition)
			last := lists.Last(p.Changes)
			switch loss := cl.DiskLosses[id]; {
			case present[name], isCheckpointedEmpty(cl, last.Replicas, t.Name, id.Partition):
			case !in.Selects(t.Name, id.Partition):
				o.Filtered = true
			case loss == nil || !loss.AllDead:
				o.Absent++
				if last.Leader < 0 && !slices.ContainsFunc(last.Replicas, func(b int32) bool { return cl.Broker(b) != nil }) {
					o.Leaderless = append(o.Leaderless, name)
				}
			}
		}
	}
	// The topics of applications come first, because only a few names are shown.
	slices.Sort(o.Leaderless)
	lists.SortStableBy(o.Leaderless, func(name string) int { return model.BoolToInt(strings.HasPrefix(name, "__")) })
	return o
}

// isCheckpointedEmpty reports whether every replica has the high watermark 0.
func isCheckpointedEmpty(cl *model.Cluster, replicas []int32, topic string, number int32) bool {
	isEmptyIn := func(d *logdir.LogDir) bool { return d.Named(topic, number).HighWatermark().Possible == 0 }
	return !slices.ContainsFunc(replicas, func(id int32) bool {
		b := cl.Broker(id)
		return b == nil || !slices.ContainsFunc(b.Dirs, isEmptyIn)
	})
}
