package quorum

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/broker/kafkacmd"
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
		var lines []finding.Evidence
		settings, lacks := []string{"version=1"}, []string{}
		add := func(setting, source string) {
			settings, lines = append(settings, setting), append(lines, model.Evidencef("%s (%s)", setting, source))
		}
		if b.IDKnown {
			source := b.IDSource
			if source == "folder name" {
				source = "taken from the folder name; compare it with server.properties"
			}
			add(fmt.Sprint("node.id=", b.ID), source)
		} else {
			lacks = append(lacks, "node.id (from server.properties)")
		}
		cluster, from := otherCluster(inc, d)
		if cluster != "" {
			add("cluster.id="+cluster, from)
		} else {
			lacks = append(lacks, "cluster.id (from the other brokers)")
		}
		directory := directoryOf(cl, b, d)
		if directory != "" {
			add("directory.id="+directory, "the node's registration in the cluster metadata")
		}
		if len(lines) == 0 && d.Metadata != nil {
			f.ByHand = "Run this again with --broker ID=PATH, where ID is the node.id in server.properties, and PATH is this log directory. " +
				"kafsck then finds the directory.id, without which a voter can drop out of the quorum."
			f.Next = f.ByHand
			continue
		}
		if len(lines) == 0 {
			f.ByHand = "No input has this node's ids. Write a new file with version=1, the node.id from server.properties, and the cluster.id from meta.properties " +
				"of any other node in the cluster." + ifZooKeeper
			f.Next = f.ByHand + " Or add another disk of this broker to the inputs. Then kafsck repair plan writes the file (this needs --confirm)."
			continue
		}
		f.Evidence = append(append(f.Evidence, model.Evidencef("the file's contents, reconstructed from the other inputs:")), append(lines, model.Evidencef("version=1"))...)
		f.Next = "Write "
		if d.MetaFile != nil {
			f.Next = "Move the damaged file away, or kafka-storage.sh format will report that the directory is already formatted. Then write "
		}
		f.Next += words.List(settings) + " to a new meta.properties, one per line, owned by the broker's user"
		if len(lacks) > 0 {
			f.Next += ", with " + words.List(lacks)
		}
		switch {
		case directory != "":
		case cluster != "":
			f.Next += ". The directory.id is unknown; leave it out, and the broker generates one. Or run: " + strings.Join(kafkacmd.Format(cluster, cl.Metadata != nil && cl.Metadata.KRaftVersion >= 1 && slices.Contains(model.VoterIDs(cl), b.ID)), " ")
		default:
			f.Next += ". The directory.id is unknown; leave it out, and the broker generates one"
		}
		f.Next += "."
		if b.IDSource == "folder name" {
			f.Next += " The node.id is only a guess from the folder name. If server.properties has another, write that one."
		}
		f.Next += ifZooKeeper
	}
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
func directoryOf(cl *model.Cluster, b *logdir.Broker, d *logdir.LogDir) string {
	if cl.Metadata != nil && d.Metadata != nil && b.IDKnown {
		for _, v := range cl.Metadata.Voters {
			if v.ID == b.ID && !v.DirectoryID.IsZero() {
				return v.DirectoryID.String()
			}
		}
	}
	if cl.Metadata == nil || !b.IDKnown || cl.Metadata.Brokers[b.ID] == nil {
		return ""
	}
	left := words.Each(lists.Last(cl.Metadata.Brokers[b.ID].Events).LogDirs)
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
