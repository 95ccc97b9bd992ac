package quorum

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/format/kraft"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// SuggestMetaProperties adds to the findings about a damaged meta.properties the values that other inputs give for it,
// each with its source. It never invents an id.
func SuggestMetaProperties(inc *model.Inputs, cl *model.Cluster, b *logdir.Broker, d *logdir.LogDir, list []finding.Finding) {
	for f := range lists.Pointers(list) {
		if f.Severity == finding.Note || f.Code != finding.MetaPropertiesMissing && f.Code != finding.MetaPropertiesMalformed {
			continue
		}
		for _, o := range b.Dirs {
			if o != d && wholeMeta(o) {
				return // a plan writes it from there
			}
		}
		if advice := identityOfOnlyNode(cl, b); advice != "" {
			f.Next = advice
			continue
		}
		ifZooKeeper := words.When(!showsKRaft(cl, b), " With ZooKeeper, write version=0, and broker.id in place of node.id.")
		lines := metaLines(inc, cl, b, d)
		if lines == nil && d.Metadata != nil {
			f.ByHand = "Run this again with --broker ID=PATH, where ID is the node.id in server.properties, and PATH is this log directory. " +
				"kafsck then finds the directory.id, without which a voter can drop out of the quorum."
			f.Next = f.ByHand
			continue
		}
		if lines == nil {
			f.ByHand = "No input has this node's ids. Write a new file with version=1, the node.id from server.properties, and the cluster.id from meta.properties " +
				"of any other node in the cluster." + ifZooKeeper
			f.Next = f.ByHand + " Or add another disk of this broker to the inputs. Then kafsck repair plan writes the file (this needs --confirm)."
			continue
		}
		for _, l := range lines {
			f.Content = append(f.Content, "# "+l.source, l.setting)
		}
		f.Next = words.If(d.MetaFile != nil, "Move the damaged file away, and write", "Write") + " a new meta.properties with the lines in the steps of kafsck check, owned by the broker's user."
	}
}

// metaLine is a line of meta.properties. A value in capitals has to be looked up in its source.
type metaLine struct{ setting, source string }

// metaLines returns the meta.properties of a log directory, or nil if the inputs show none of its ids.
func metaLines(inc *model.Inputs, cl *model.Cluster, b *logdir.Broker, d *logdir.LogDir) []metaLine {
	cluster, from := otherCluster(inc, d)
	id, source := provedID(cl, b, d)
	if source == "" && !b.IDKnown && (cluster == "" || d.Metadata != nil) { // a voter needs its directory.id
		return nil
	}
	lines := []metaLine{{"version=1", "for KRaft" + words.When(!showsKRaft(cl, b), "; with ZooKeeper, write version=0, and broker.id in place of node.id")}}
	if source != "" {
		lines = append(lines, metaLine{fmt.Sprint("node.id=", id), source})
	} else {
		lines = append(lines, metaLine{"node.id=ID", "take ID from server.properties" + words.When(b.IDKnown, fmt.Sprintf("; the folder's name suggests %d, but proves nothing", id))})
	}
	if cluster != "" {
		lines = append(lines, metaLine{"cluster.id=" + cluster, "from " + from})
	} else {
		lines = append(lines, metaLine{"cluster.id=CLUSTER", "take CLUSTER from meta.properties of any other node"})
	}
	if directory := directoryOf(cl, b, d, id); directory != "" && (b.IDKnown || source != "") {
		onlyIf := words.When(source == "", fmt.Sprintf("; leave it out unless ID is %d", id))
		lines = append(lines, metaLine{"directory.id=" + directory, fmt.Sprintf("from the registration of node %d in the cluster metadata%s", id, onlyIf)})
	}
	return lines
}

// provedID returns the id of a node, and the input that proves it. If there is none, the id is that of the folder's name.
func provedID(cl *model.Cluster, b *logdir.Broker, d *logdir.LogDir) (id int32, source string) {
	if b.IDKnown && b.IDSource != "folder name" {
		return b.ID, "from " + b.IDSource
	}
	marker := d.CleanShutdownAs
	if cl.Metadata == nil || marker == nil || marker.BrokerEpoch <= 0 {
		return b.ID, ""
	}
	for id, broker := range cl.Metadata.Brokers { // a broker epoch is the offset of one registration
		if slices.ContainsFunc(broker.Events, func(e kraft.BrokerEvent) bool { return e.BrokerEpoch == marker.BrokerEpoch }) {
			return id, "from the broker epoch in .kafka_cleanshutdown, which the cluster metadata give to this node"
		}
	}
	return b.ID, ""
}

// showsKRaft reports whether some file proves that a node runs without ZooKeeper, which demands version 0 of meta.properties.
func showsKRaft(cl *model.Cluster, b *logdir.Broker) bool {
	isKRaft := func(d *logdir.LogDir) bool { return d.Metadata != nil || (d.HasMeta() && d.Meta.Version >= 1) }
	return slices.ContainsFunc(b.Dirs, isKRaft) || slices.ContainsFunc(cl.LogDirs(), isKRaft)
}

// identityOfOnlyNode says what meta.properties needs on a node that is the only broker and voter of its metadata log, and
// has one log directory. It returns "" for any other. The metadata do not record the cluster id.
func identityOfOnlyNode(cl *model.Cluster, b *logdir.Broker) string {
	log := cl.Disks[b].Metadata
	if log == nil || len(log.Brokers) != 1 {
		return ""
	}
	voters := model.VoterIDs(cl)
	if len(voters) != 1 || log.Brokers[voters[0]] == nil {
		return ""
	}
	dirs := lists.Last(log.Brokers[voters[0]].Events).LogDirs
	if len(dirs) > 1 {
		return ""
	}
	lines := []string{"version=1", fmt.Sprint("node.id=", voters[0])}
	if len(dirs) == 1 {
		lines = append(lines, "directory.id="+dirs[0].String())
	}
	return "Do not format the node. Write " + strings.Join(lines, ", ") + " and cluster.id=ID to meta.properties, one per line, owned by the broker's user. " +
		"ID is the one that the node was formatted with, such as a container's CLUSTER_ID. If nothing records it, take a new one from kafka-storage.sh random-uuid: this cluster has no other node."
}

func wholeMeta(d *logdir.LogDir) bool {
	return d.HasMeta() && d.Meta.HasNodeID && d.Meta.ClusterID != ""
}

// otherCluster is the cluster.id in the meta.properties of all other log directories, "" where there is
// none or they differ.
func otherCluster(inc *model.Inputs, d *logdir.LogDir) (id, from string) {
	var names []string
	for _, b := range inc.Case.Brokers {
		for _, o := range b.Dirs {
			if o == d || !wholeMeta(o) || o.Meta.Version < 1 {
				continue
			}
			if id != "" && id != o.Meta.ClusterID {
				return "", ""
			}
			id = o.Meta.ClusterID
			names = lists.AppendNew(names, b.String())
		}
	}
	return id, "meta.properties of " + model.BrokerList(words.First(names, 3))
}

// directoryOf returns the directory.id of a dynamic voter's metadata directory, or else the one that the metadata register for
// the broker and that none of its other directories has. It returns "" unless there is exactly one.
func directoryOf(cl *model.Cluster, b *logdir.Broker, d *logdir.LogDir, node int32) string {
	if cl.Metadata != nil && d.Metadata != nil {
		for _, v := range cl.Metadata.Voters {
			if v.ID == node && !v.DirectoryID.IsZero() {
				return v.DirectoryID.String()
			}
		}
	}
	if cl.Metadata == nil || cl.Metadata.Brokers[node] == nil {
		return ""
	}
	left := words.Each(lists.Last(cl.Metadata.Brokers[node].Events).LogDirs)
	for _, o := range b.Dirs {
		if o != d && o.Meta != nil {
			left = slices.DeleteFunc(left, func(id string) bool { return id == o.Meta.DirectoryID })
		}
	}
	if len(left) != 1 {
		return ""
	}
	return left[0]
}
