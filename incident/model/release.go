package model

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"kafsck/broker"
	"kafsck/broker/clusterstate"
	"kafsck/internal/releases"
	"kafsck/logdir"
)

// FirstRelease returns the oldest release that knows a level of metadata.version.
func FirstRelease(level int16) broker.Version {
	if r, ok := releases.First(level); ok {
		return broker.Version{Major: r.Major, Minor: r.Minor}
	}
	return broker.Version{Major: 3}
}

// DeletesStrays reports whether the inputs show a Kafka release that deletes stray directories. Later releases
// rename them to -stray instead.
func (cl *Cluster) DeletesStrays() bool {
	v, _ := cl.ReleaseFor(broker.Latest, false)
	return v.DeletesStrays()
}

// ReleaseHint is evidence about the cluster's Kafka release, from the log directories or from the metadata.
type ReleaseHint struct {
	// Brokers are those whose directories give the evidence. It is empty if the evidence is in the metadata.
	Brokers []BrokerRef
	// Why describes the evidence, without a final full stop. Flag is the command-line option that selects a
	// matching release.
	Why, Flag string
	// Release is the release of the metadata.version, or else the newest release that can have written the
	// directories.
	Release broker.Version
}

// OtherRelease returns evidence that the cluster does not run the assumed release, or nil. The evidence is an older
// metadata.version, or the directories of a ZooKeeper broker, which Kafka 4 does not support.
func (cl *Cluster) OtherRelease(assumed broker.Version) *ReleaseHint {
	if cl.IsGraylogJournal() {
		return &ReleaseHint{Why: "this is Graylog's journal, which the log classes of Kafka 0.9 write", Flag: "--kafka 0.9", Release: broker.Version{Minor: 9}}
	}
	if !assumed.Before(4, 0) && cl.StateFromZooKeeper() {
		newest := cl.ZooKeeper.Newest
		return &ReleaseHint{Why: fmt.Sprintf("the cluster's nodes in ZooKeeper have the format of Kafka %s or older", newest), Flag: "--kafka " + newest.String(), Release: newest}
	}
	if !assumed.Before(4, 0) {
		var old []BrokerRef
		for _, b := range cl.Brokers {
			if UsesZooKeeper(b) {
				old = append(old, cl.BrokerRefs[b])
			}
		}
		if len(old) > 0 {
			slices.SortFunc(old, func(a, b BrokerRef) int { return strings.Compare(a.Name, b.Name) })
			return &ReleaseHint{Brokers: old, Why: "meta.properties has version 0, which means ZooKeeper mode, and Kafka 4 does not support ZooKeeper", Flag: "--kafka 2.8", Release: broker.Version{Major: 3, Minor: 9}}
		}
	}
	level, release, ok := cl.metadataRelease()
	if !ok || release.Major >= assumed.Major { // the predictions are the same for all releases of Kafka 4
		return nil
	}
	return &ReleaseHint{Why: fmt.Sprintf("the cluster's metadata.version is %d, which corresponds to Kafka %s", level, release), Flag: "--kafka " + release.String(), Release: release}
}

// metadataRelease returns the cluster's metadata.version and the first release that knows that level.
func (cl *Cluster) metadataRelease() (level int16, release broker.Version, ok bool) {
	if cl.State == nil {
		return 0, release, false
	}
	level, ok = cl.State.FeatureAt(clusterstate.Now, "metadata.version")
	if _, known := releases.First(level); ok && known {
		return level, FirstRelease(level), true
	}
	return 0, release, false
}

// OldestRelease returns the oldest Kafka release that the cluster may run, judging by its state.
func (cl *Cluster) OldestRelease() broker.Version {
	if cl.StateFromZooKeeper() {
		return cl.ZooKeeper.Oldest
	}
	level, _, _ := cl.metadataRelease()
	return FirstRelease(level)
}

// ReleaseFor returns the Kafka release to use for predictions. It prefers a release that the user named, then one
// that the inputs show, then the default. hint is set if the release was derived from the inputs.
func (cl *Cluster) ReleaseFor(asked broker.Version, named bool) (v broker.Version, hint *ReleaseHint) {
	v = cmp.Or(asked, broker.Latest)
	if named {
		return v, nil
	}
	if cl.NamedRelease != (broker.Version{}) {
		return cl.NamedRelease, nil
	}
	if hint = cl.OtherRelease(v); hint != nil {
		v = hint.Release
	}
	return v, hint
}

// Refs returns the nodes of the cluster, sorted by id.
func (cl *Cluster) Refs() (out []BrokerRef) {
	for _, b := range cl.Brokers {
		out = append(out, cl.BrokerRefs[b])
	}
	slices.SortFunc(out, func(a, b BrokerRef) int { return cmp.Or(cmp.Compare(a.ID, b.ID), strings.Compare(a.Name, b.Name)) })
	return out
}

// IsGraylogJournal reports whether the inputs are Graylog's journal, and not a cluster at all.
func (cl *Cluster) IsGraylogJournal() bool {
	return cl != nil && len(cl.Brokers) == 1 && len(cl.Brokers[0].Dirs) == 1 && cl.Brokers[0].Dirs[0].IsGraylogJournal()
}

// IsAlone reports whether the inputs show that no other node exists, although they have no current metadata.
func (cl *Cluster) IsAlone() bool {
	if len(cl.Brokers) != 1 || len(cl.MetadataCopies) != 1 {
		return cl.IsGraylogJournal()
	}
	snapshot := cl.MetadataCopies[0].Log
	id := cl.Brokers[0].ID
	return len(snapshot.Brokers) == 1 && snapshot.Brokers[id] != nil && slices.Equal(VoterIDs(cl), []int32{id})
}

// UsesZooKeeper reports whether ZooKeeper, and not KRaft, was in charge of the cluster.
func (cl *Cluster) UsesZooKeeper() bool {
	if cl == nil || cl.Metadata != nil || cl.ZooKeeper != nil && cl.ZooKeeper.KRaftInCharge {
		return false
	}
	return cl.StateFromZooKeeper() || slices.ContainsFunc(cl.Brokers, FormattedForZooKeeper)
}

// StateFromZooKeeper reports whether State was read from ZooKeeper's files.
func (cl *Cluster) StateFromZooKeeper() bool {
	return cl != nil && cl.ZooKeeper != nil && cl.State != nil && cl.State == cl.ZooKeeper.State
}

// UsesZooKeeper reports whether a broker's directories were written in ZooKeeper mode, outside a migration to KRaft.
func UsesZooKeeper(b *logdir.Broker) bool {
	return !b.HasMetadataLog() && FormattedForZooKeeper(b)
}

// FormattedForZooKeeper reports whether a broker has a meta.properties of version 0. It keeps that version
// during a migration, until it is restarted in KRaft mode.
func FormattedForZooKeeper(b *logdir.Broker) bool {
	return slices.ContainsFunc(b.Dirs, func(d *logdir.LogDir) bool {
		return d.HasMeta() && len(d.Meta.Properties) > 0 && d.Meta.Version == 0
	})
}
