package inspect

import (
	"path/filepath"
	"slices"
	"strings"

	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// minVoters is the smallest quorum that can give a voter its metadata log back.
const minVoters = 3

// FindEmptyDisks sets cl.EmptyDisks. An empty folder counts only if the metadata, the node's properties or the operator
// show that the node has lost a log directory.
func FindEmptyDisks(inc *model.Inputs, cl *model.Cluster) {
	empty := lists.Filter(inc.Case.Errors, logdir.PathError.HasNoLogDir)
	if len(empty)+len(inc.Options.NewDisks) == 0 || cl.State == nil {
		return
	}
	// The empty folder may be the disk that is not among the inputs.
	absent := absentReplicas(inc, cl, false)
	lacksMetadata := func(b *logdir.Broker) bool { return cl.Metadata != nil && !b.HasMetadataLog() }
	paths := map[*logdir.Broker][]string{}
	for _, e := range empty {
		owners := lists.Filter(nearestNodes(inc.Case.Brokers, e.Path), func(b *logdir.Broker) bool {
			// A rebuild of the metadata gives a node with new disks only the directory of its metadata log.
			isNewNode := len(cl.State.Brokers) == 0 && !b.HasPartitions()
			isShown := len(absent[b]) > 0 || lacksMetadata(b) || isNewNode
			return isShown || isConfigured(cl, b, e.Path) || slices.Contains(inc.Options.NewDisks, b.ID)
		})
		if len(owners) == 1 {
			lists.AppendAt(paths, owners[0], e.Path)
		}
	}
	// A broker that has all of its disks may lack a partition only because that was left out of the copy.
	mayStillHave := func(id int32, partition string) bool {
		b := cl.Broker(id)
		hasEmptyDisk := len(paths[b]) > 0 || slices.Contains(inc.Options.NewDisks, id)
		wasOnIt := hasEmptyDisk && slices.ContainsFunc(absent[b], func(r absentReplica) bool { return r.name == partition })
		return !wasOnIt && !slices.Contains(cl.Dead, id)
	}
	voters := model.VoterIDs(cl)
	for _, b := range cl.Brokers {
		d := model.EmptyDisk{Broker: b.ID, Paths: paths[b], IsNew: slices.Contains(inc.Options.NewDisks, b.ID), Replicas: len(absent[b])}
		own := cl.Disks[b].Metadata
		d.HadMetadata = cl.Metadata != nil && (own == nil || own.EndOffset <= 0)
		isFormatted := d.IsNew && (d.Replicas > 0 || d.HadMetadata)
		losesQuorum := d.HadMetadata && slices.Contains(voters, b.ID) && (len(voters) < minVoters || cl.Quorum.Outage != nil)
		if !b.IDKnown || losesQuorum || (len(d.Paths) == 0 && !isFormatted) {
			continue
		}
		for _, path := range d.Paths {
			d.Origins = append(d.Origins, originOf(b, path))
		}
		for _, r := range absent[b] {
			if r.uncovered && !slices.ContainsFunc(r.assigned, func(id int32) bool { return mayStillHave(id, r.name) }) {
				d.OnlyCopies = append(d.OnlyCopies, r.name)
			} else if !r.isInSyncElsewhere {
				d.OnlyInSync = append(d.OnlyInSync, r.name)
			}
		}
		if d.HadMetadata && cl.Metadata.KRaftVersion > 0 {
			for _, v := range cl.Metadata.Voters {
				if v.ID == b.ID {
					d.VoterDirectory = v.DirectoryID.String()
				}
			}
		}
		cl.EmptyDisks = append(cl.EmptyDisks, d)
	}
}

// originOf returns the path that collect was given for a folder that it could not read.
func originOf(b *logdir.Broker, shown string) string {
	for _, d := range b.Dirs {
		if d.Collected == nil {
			continue
		}
		for _, e := range d.Collected.LogDir.Bundle.Errors {
			if strings.HasSuffix(shown, filepath.ToSlash(filepath.Clean(e.Path))) {
				return e.Path
			}
		}
	}
	return shown
}

// nearestNodes returns the nodes whose log directories share the most leading folders with a path.
func nearestNodes(nodes []*logdir.Broker, path string) (nearest []*logdir.Broker) {
	folders := func(path string) []string { return strings.Split(filepath.ToSlash(filepath.Clean(path)), "/") }
	wanted := folders(path)
	best := 0
	for _, b := range nodes {
		shared := 0
		for _, d := range b.Dirs {
			for _, other := range [][]string{folders(d.Path), folders(d.HostPath)} {
				n := 0
				for n < min(len(wanted), len(other)) && wanted[n] == other[n] {
					n++
				}
				shared = max(shared, n)
			}
		}
		if shared > best {
			best = shared
			nearest = nil
		}
		if shared == best {
			nearest = append(nearest, b)
		}
	}
	return nearest
}

// isConfigured reports whether a node's own properties name a path as a log directory.
func isConfigured(cl *model.Cluster, b *logdir.Broker, path string) bool {
	values := cl.OwnProperties[b].Values
	dirs := strings.Split(values["log.dirs"]+","+values["metadata.log.dir"], ",")
	return slices.ContainsFunc(dirs, func(dir string) bool {
		dir = strings.TrimRight(strings.TrimSpace(dir), "/")
		return dir != "" && strings.HasSuffix(filepath.ToSlash(path), dir)
	})
}

func wasOnNewDisk(cl *model.Cluster, partition string) bool {
	return slices.ContainsFunc(cl.EmptyDisks, func(d model.EmptyDisk) bool { return d.IsNew && slices.Contains(d.OnlyCopies, partition) })
}

// withNewDisks puts one finding in place of those that a new disk explains. The steps start such a node last, so that
// the other voters have a leader before it can vote again.
func withNewDisks(cl *model.Cluster, list []finding.Finding) []finding.Finding {
	for _, d := range cl.EmptyDisks {
		if !d.IsNew {
			continue
		}
		name := cl.BrokerRefs[cl.Broker(d.Broker)].Name
		list = lists.Without(list, func(f finding.Finding) bool {
			isExplained := f.Code == finding.ReplicasMissing || (f.Code == finding.VoterLostState && d.HadMetadata)
			return isExplained && f.At.Broker == name
		})
		list = append(list, finding.Finding{Code: finding.ReplicasMissing, Severity: finding.Warning, Count: max(d.Replicas, 1),
			At: check.Subject{Broker: name}.At(""), Next: check.Next(finding.ReplicasMissing), Summary: newDiskSummary(&d)})
	}
	return list
}

func newDiskSummary(d *model.EmptyDisk) string {
	switch {
	case len(d.OnlyCopies) > 0:
		return "its replaced disk had the only copy of " + words.Some(d.OnlyCopies, 4) + ", whose records are lost"
	case len(d.OnlyInSync) > 0:
		return "its replaced disk may have had records of " + words.Some(d.OnlyInSync, 4) + " that no other replica has"
	case d.Replicas == 0:
		return "it has a new, empty disk, which held no partition"
	}
	return "it has a new, empty disk, and has to fetch " + words.Count(d.Replicas, "replica", "replicas") + " again"
}
