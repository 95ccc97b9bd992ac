package agreement

import (
	"slices"

	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// owners returns the brokers to which all partitions that a broker has without an assignment belong. It returns nil
// unless those are most of its partitions.
func owners(cl *model.Cluster, b *logdir.Broker) []int32 {
	own, foreign := assignments(cl.State, b)
	if !b.IDKnown || len(foreign) <= own {
		return nil
	}
	return slices.DeleteFunc(slices.Sorted(slices.Values(foreign[0])), func(id int32) bool {
		return slices.ContainsFunc(foreign, func(replicas []int32) bool { return !slices.Contains(replicas, id) })
	})
}

// Clones reports the KRaft brokers whose id was edited. A broker registers before it gets a partition, so its own copy of
// the metadata knows it. registered finds the broker to which a directory of a node is registered, if any.
func Clones(cl *model.Cluster, registered func(*model.Cluster, *logdir.Broker) (*logdir.LogDir, int32)) (out []finding.Finding) {
	for _, b := range cl.Brokers {
		own := cl.Disks[b].Metadata
		if own == nil || len(own.Brokers) == 0 || own.Brokers[b.ID] != nil {
			continue
		}
		ids := owners(cl, b)
		if dir, id := registered(cl, b); dir != nil && len(ids) > 0 {
			if cl.Broker(id) == nil {
				continue // the prediction of its start names that broker
			}
			ids = []int32{id}
		}
		if len(ids) > 0 {
			out = append(out, cloned(finding.NodeIDMismatch, cl, b, ids))
		}
	}
	return out
}

// cloned describes a disk that has the partitions of one of the given brokers under another id.
func cloned(code finding.Code, cl *model.Cluster, b *logdir.Broker, ids []int32) finding.Finding {
	f := newFinding(code, b.String())
	f.At.File = b.Dirs[0].Path
	f.Summary = "this disk is a clone of broker " + words.Join(ids, "'s or ") + "'s, with the id edited: its partitions were never assigned to broker " + b.String()
	f.Kafka = "Does not serve the partitions under this id. With KRaft it renames them to -stray, and before 3.6.1 deletes them."
	f.Next = check.IfCloned
	if model.LacksAnyOf(cl, ids) {
		f.Summary += ". It may also be the original"
		f.Next += " If it is the only disk of its former broker, put that id, " + words.Join(ids, " or ") + ", back in meta.properties and in the configuration."
	}
	return f
}
