package broker

import (
	"cmp"
	"strings"

	"kafsck/internal/wire"
	"kafsck/logdir"
)

// identity checks the meta.properties of all log directories against each other
// (MetaPropertiesEnsemble.verify, KafkaRaftServer.initializeLogDirs; before 3.7
// BrokerMetadataCheckpoint.getBrokerMetadataAndOfflineDirs; with ZooKeeper KafkaServer.startup).
//
//	                          KRaft 4.x, 3.7+     KRaft 3.x              ZooKeeper
//	file missing              abort               abort                  written anew
//	file does not parse       directory offline   directory offline      directory offline
//	… where the metadata lie  abort               abort                  there is none
//	none that parses          abort               abort                  written anew
//	no node.id, cluster.id    abort               abort                  taken from the configuration
//	ids differ                abort               abort                  abort
//	directory.id twice        abort               not looked at          not looked at
//
// The caller compares the ids with server.properties; see StartOptions.Refusal.
func (s *starter) identity() {
	var ids []*logdir.LogDir
	zk := s.ZooKeeper
	for _, d := range s.Dirs {
		ld := d.LogDir
		switch {
		case ld.Bare:
			continue // only partition directories were copied: nothing to judge
		case ld.MetaFile == nil:
			if !zk && !ld.Partial {
				s.abort(joined(ld, "meta.properties"), "it is missing (RuntimeException: No `meta.properties` found)")
			}
			continue
		case ld.Meta == nil:
			continue // a failed read; told by the discovery
		case refusedMeta(ld):
			d.Reached, d.Marker = false, false // for LogManager it is offline from the beginning (initialOfflineDirs)
			d.offline(ld.MetaFile.Path, "meta.properties is malformed: %s", ld.Meta.Malformed)
			continue
		}
		ids = append(ids, ld)
	}
	if len(ids) == 0 {
		for _, d := range s.Dirs {
			if d.Outcome != OK && !zk {
				s.abort(d.Where, "%s, and no log directory has a meta.properties that can be read (RuntimeException: No readable meta.properties files found)", d.Why)
			}
		}
	}
	s.compareIDs(ids, zk)
	if !zk {
		s.metadataIdentity()
	}
	s.BeforeLogs = s.Outcome == BrokerAborts
}

// refusedMeta reports whether a log directory has a meta.properties that does not parse.
func refusedMeta(ld *logdir.LogDir) bool {
	return ld.MetaFile != nil && ld.Meta != nil && ld.Meta.Malformed != nil
}

// metadataDir is the metadata log directory: metadata.log.dir, and without that the first of
// log.dirs. The configuration is not among the inputs: the directory with __cluster_metadata-0 tells,
// and where none has one the first is taken, which is not sure.
func (s *starter) metadataDir() (dir *StartedDir, sure bool) {
	dirs := s.Dirs
	for _, d := range dirs {
		if d.LogDir.Metadata != nil {
			return d, true
		}
	}
	if len(dirs) == 0 {
		return nil, false
	}
	return dirs[0], len(dirs) == 1
}

// metadataIdentity ends the start where the meta.properties of the metadata log directory does not
// parse: that directory alone cannot be gone without.
func (s *starter) metadataIdentity() {
	home, sure := s.metadataDir()
	for _, d := range s.Dirs {
		logDir := d.LogDir
		switch {
		case !refusedMeta(logDir):
		case d == home:
			s.abort(logDir.MetaFile.Path, "it is malformed (%s) and is in the metadata log directory (RuntimeException: Encountered I/O error in metadata log directory)", logDir.Meta.Malformed)
			if !sure {
				s.Order = "the broker starts without " + logDir.Path + " if metadata.log.dir is another directory; no directory has a __cluster_metadata-0 to show which one it is"
			}
		case !sure:
			s.Order = "the broker aborts if " + logDir.Path + " is its metadata log directory (metadata.log.dir, or else the first of log.dirs); no directory has a __cluster_metadata-0 to show which one it is"
		}
	}
}

func (s *starter) compareIDs(ids []*logdir.LogDir, zk bool) {
	seen := map[string]*logdir.LogDir{}
	for i, x := range ids {
		m, first := x.Meta, ids[0].Meta
		at := x.MetaFile.Path
		_, named := m.Properties["cluster.id"] // an empty id is one, too
		hasNode := m.HasNodeID
		if m.Version < 1 { // version 0, also where none is given, calls it broker.id (MetaPropertiesVersion.hasBrokerId)
			_, hasNode = m.Properties["broker.id"]
		}
		_, firstNamed := first.Properties["cluster.id"]
		switch {
		case !hasNode && !zk:
			s.abort(at, "it has no node.id (RuntimeException: node ID not found)")
		case !named && !zk:
			s.abort(at, "it has no cluster.id (RuntimeException: cluster ID not found)")
		case i > 0 && named && firstNamed && m.ClusterID != first.ClusterID:
			s.abort(at, "it has cluster.id %s, but %s has %s (Invalid cluster.id)", m.ClusterID, ids[0].MetaFile.Path, first.ClusterID)
		case i > 0 && m.HasNodeID && first.HasNodeID && m.NodeID != first.NodeID:
			s.abort(at, "it has node.id %d, but %s has %d (Stored node id doesn't match)", m.NodeID, ids[0].MetaFile.Path, first.NodeID)
		}
		if m.DirectoryID == "" || s.StartOptions.Version.Before(3, 7) {
			continue
		}
		id := strings.TrimRight(m.DirectoryID, "=")
		if u, err := wire.ParseUUID(id); err == nil && u.IsReservedDirectory() {
			s.abort(at, "its directory.id %s is reserved (Invalid reserved directory ID)", m.DirectoryID)
		}
		if other := seen[id]; other != nil {
			s.abort(at, "it has the same directory.id as %s, %s (Duplicate directory ID)", other.MetaFile.Path, m.DirectoryID)
		}
		seen[id] = cmp.Or(seen[id], x)
	}
}

// zooKeeper reports whether the broker belongs to a cluster with ZooKeeper: its meta.properties have
// the version 0, there is no metadata log, and the release still knows that mode.
func (s *starter) zooKeeper() bool {
	if !s.StartOptions.Version.Before(4, 0) {
		return false
	}
	if s.StartOptions.Version.Before(2, 8) {
		return true
	}
	for _, d := range s.Dirs {
		if d.LogDir.Metadata != nil || d.LogDir.HasMeta() && d.LogDir.Meta.Version >= 1 {
			return false
		}
	}
	return true
}

// joined is the shown path of a name in a log directory.
func joined(ld *logdir.LogDir, name string) string {
	if ld.Path == "." || ld.Path == "" {
		return name
	}
	return ld.Path + "/" + name
}
