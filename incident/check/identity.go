package check

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"kafsck/incident/finding"
	"kafsck/internal/lists"
	"kafsck/internal/wire"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// identified yields the log directories whose meta.properties could be read and parsed.
func identified(c *logdir.Case) []*logdir.LogDir {
	return lists.Filter(c.LogDirs(), (*logdir.LogDir).HasMeta)
}

// nodeIDs finds disks of one broker that have different node ids (MetaPropertiesEnsemble.verify). Two ids normally mean
// two brokers, so this needs evidence that the directories belong together. They must be in one folder and be named
// like disks. In addition, either the folder is named like a broker, or only one of them has a metadata log.
func nodeIDs(c *logdir.Case) (out []finding.Finding) {
	folders := map[string][]*logdir.LogDir{}
	numbered := map[string]bool{}
	withLog := map[int32]bool{} // nodes that have a metadata log somewhere
	for _, d := range identified(c) {
		if d.Metadata != nil {
			withLog[d.Meta.NodeID] = true
		}
		if folder, n, ok := d.Disk(); ok && d.Meta.HasNodeID {
			lists.AppendAt(folders, folder, d)
			numbered[folder] = n
		}
	}
	for _, folder := range lists.SortedKeys(folders) {
		list := folders[folder]
		of := map[int32]int{}
		var kraft, lack bool
		for _, d := range list {
			of[d.Meta.NodeID]++
			kraft = kraft || d.Meta.Version >= 1 && d.Metadata != nil
			lack = lack || d.Meta.Version >= 1 && !withLog[d.Meta.NodeID]
		}
		if len(of) < 2 || !numbered[folder] && !(kraft && lack) {
			continue
		}
		// The rarer id is taken to be wrong. In a tie, it is the id of the directory without the metadata log.
		slices.SortStableFunc(list, func(a, b *logdir.LogDir) int {
			return cmp.Or(cmp.Compare(of[a.Meta.NodeID], of[b.Meta.NodeID]), compareBool(a.Metadata != nil, b.Metadata != nil))
		})
		odd := list[0]
		f := raisef(finding.NodeIDMismatch, damage, onBroker(odd.Broker.String(), odd.MetaFile.Path), "the log directories in one broker's folder have %d different node ids", len(of))
		for _, d := range firstExamples(list) {
			f.AddAbout(d.MetaFile.Path, ": node id %d, cluster.id %s, %s", d.Meta.NodeID, cmp.Or(d.Meta.ClusterID, "(none)"), words.Count(len(d.Partitions), "partition directory", "partition directories"))
		}
		out = append(out, f)
	}
	return out
}

func compareBool(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}

// directoryIDs reports a directory.id that is reserved, that several directories share, or that only some directories
// lack (MetaPropertiesEnsemble.verify, KafkaRaftServer.initializeLogDirs, and ClusterControlManager.registerBroker
// between nodes). Two directories of one node with the same id are usually two copies of one disk, so they are reported
// only if they are in the same folder.
func directoryIDs(c *logdir.Case) (out []finding.Finding) {
	byID := map[string][]*logdir.LogDir{}
	for _, d := range identified(c) {
		id := strings.TrimRight(d.Meta.DirectoryID, "=")
		if id == "" {
			continue
		}
		if u, err := wire.ParseUUID(id); err == nil && u.IsReservedDirectory() {
			out = append(out, raise(finding.DirectoryID, damage, onBroker(d.Broker.String(), d.MetaFile.Path), "directory.id "+id+" is reserved by Kafka",
				mismatch(d.MetaFile.Path, "a random id", id)))
			continue
		}
		lists.AppendAt(byID, id, d)
	}
	for _, id := range lists.SortedKeys(byID) {
		if f := sharedDirectoryID(id, byID[id]); f != nil {
			out = append(out, *f)
		}
	}
	for _, b := range c.Brokers {
		out = append(out, missingDirectoryID(b)...)
	}
	return out
}

func sharedDirectoryID(id string, list []*logdir.LogDir) *finding.Finding {
	last := lists.Last(list)
	severity, summary, kafka := warning, "", ""
	for _, d := range list[:len(list)-1] {
		a, _, disk := d.Disk()
		b, _, alsoDisk := last.Disk()
		switch {
		case d.Broker == last.Broker:
			severity, summary = damage, fmt.Sprintf("%s of broker %s share a directory.id", words.Count(len(list), "directory", "directories"), d.Broker)
		case d.Meta.HasNodeID && last.Meta.HasNodeID && d.Meta.NodeID != last.Meta.NodeID && d.Meta.ClusterID == last.Meta.ClusterID:
			severity, summary = damage, "log directories of "+words.Count(len(nodesOf(list)), "node", "different nodes")+" share a directory.id"
			kafka = "The controller refuses to register a broker with a directory that another broker has registered (InvalidRegistrationException)."
		case disk && alsoDisk && a == b && summary == "":
			summary = fmt.Sprintf("two log directories of broker %s have the same directory.id, so one is a clone or a second copy of the other", d.Broker)
		default:
			continue
		}
	}
	if summary == "" {
		return nil
	}
	f := raise(finding.DirectoryID, severity, onBroker(last.Broker.String(), last.MetaFile.Path), summary)
	f.Count, f.Kafka = len(list), kafka
	for _, d := range firstExamples(list) {
		f.AddAbout(d.MetaFile.Path, ": node id %d, directory.id %s", d.Meta.NodeID, id)
	}
	return &f
}

func nodesOf(list []*logdir.LogDir) map[int32]bool {
	out := map[int32]bool{}
	for _, d := range list {
		out[d.Meta.NodeID] = true
	}
	return out
}

// missingDirectoryID reports a directory without an id beside others that have one. Kafka 3.7 and later write it at the
// start, so if no directory has one, the release is older.
func missingDirectoryID(b *logdir.Broker) []finding.Finding {
	var with, without []*logdir.LogDir
	for _, d := range b.Dirs {
		switch {
		case !d.HasMeta():
		case d.Meta.DirectoryID == "":
			without = append(without, d)
		default:
			with = append(with, d)
		}
	}
	if len(with) == 0 || len(without) == 0 {
		return nil
	}
	f := raise(finding.DirectoryID, note, onBroker(b.String(), without[0].MetaFile.Path), words.Count(len(without), "log directory has", "log directories have")+" no directory.id, although the broker's other directories have one",
		finding.About(without[0].MetaFile.Path, ": no directory.id; %s: %s", with[0].MetaFile.Path, with[0].Meta.DirectoryID))
	f.Count = len(without)
	f.Kafka = "Kafka 3.7 and later generate one at startup."
	f.Next = "Nothing."
	return only(f)
}
