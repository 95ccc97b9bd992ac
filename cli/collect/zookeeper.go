package collect

import (
	"encoding/json"
	"errors"
	"io"
	"path"

	"kafsck/broker/zkstate"
	"kafsck/format/bundle"
	"kafsck/format/serverprops"
	"kafsck/format/zookeeper"
	"kafsck/logdir"
)

// zooKeeperNode is the name that a bundle's index uses for ZooKeeper in place of a broker's ids.
const zooKeeperNode = "zookeeper"

// saveZooKeeper adds the ZooKeeper directories to the index. It stores the files that a verdict would
// read, rewritten with only Kafka's state in them.
func (x *collection) saveZooKeeper(index *bundle.Index) {
	rewrite := map[string]func(io.Writer) error{} // by the path of the file
	failed := map[string]error{}
	for _, member := range x.zooKeeperMembers {
		store := zkstate.Open(member, nil)
		if !store.Usable && len(member.Snapshots) == 0 && len(member.Logs) > 0 {
			failed[member.Logs[0].Path] = errNoSnapshots
			continue
		}
		filter := keepKafkaState(store.Chroots)
		for _, list := range [][]zookeeper.Snapshot{store.Snapshots, store.Rejected} {
			for _, snap := range list {
				rewrite[snap.File.Path] = func(w io.Writer) error { return zookeeper.RewriteSnapshot(w, snap, filter) }
			}
		}
		for _, log := range store.Logs {
			rewrite[log.File.Path] = func(w io.Writer) error { return zookeeper.RewriteLog(w, log, filter) }
		}
		for _, f := range member.Epochs {
			rewrite[f.Path] = func(w io.Writer) error { return zookeeper.RewriteEpoch(w, f) }
		}
		for _, e := range store.Errors {
			failed[e.Path] = e.Err
		}
	}
	for _, dir := range x.zooKeeper {
		listing := &bundle.Listing{Path: listedPath(dir), ReadFromMs: now()}
		for _, f := range dir.Files {
			err := failed[f.Path]
			if write := rewrite[f.Path]; write != nil && err == nil && x.ctx.Err() == nil {
				entry := bundle.File{Name: f.Name, ModifiedUs: f.ModTime.UnixMicro(), Perm: uint32(f.Mode.Perm())}
				if err = x.AddContent(&entry, write); err == nil {
					listing.Files = append(listing.Files, entry)
				}
			}
			if err != nil {
				fail(listing, f.Path, err)
			}
		}
		listing.ReadToMs = now()
		x.zooKeeperErrors = append(x.zooKeeperErrors, listing.Errors...)
		index.LogDirs = append(index.LogDirs, &bundle.LogDir{Source: dir.HostPath, Node: zooKeeperNode, Listings: []bundle.Ref{x.AddListing(listing)}})
	}
}

// errNoSnapshots is returned if ZooKeeper's dataLogDir is given without its dataDir. Only the
// snapshots show which nodes belong to Kafka. Without them those nodes would be filtered out of the
// transaction logs, and an old snapshot would then look current.
var errNoSnapshots = errors.New("ZooKeeper's snapshots are missing; give its dataDir and its dataLogDir in one command")

// keepKafkaState returns a filter that keeps only the nodes from which the state of a cluster is built.
func keepKafkaState(chroots []*zkstate.Chroot) zookeeper.Filter {
	return func(path, data []byte) ([]byte, bool) {
		if string(path) == zkstate.ConfigNode {
			return data, true
		}
		for _, chroot := range chroots {
			if string(path) == chroot.Path+"/brokers/ids" { // a cluster is recognized by this node
				return nil, true
			}
			switch kind := zkstate.Classify(chroot.Path, path).Kind; {
			case kind == zkstate.OtherNode:
			case len(data) == 0:
				return data, true
			case kind == zkstate.TopicConfigNode || kind == zkstate.BrokerConfigNode:
				return maskConfig(data), true
			case kind == zkstate.DeleteTopicNode || !json.Valid(data):
				return []byte("*"), true
			default:
				return data, true
			}
		}
		return nil, false
	}
}

// maskConfig returns the data of a configuration node without the values that could be credentials.
func maskConfig(data []byte) []byte {
	var node struct {
		Config map[string]string `json:"config"`
	}
	if json.Unmarshal(data, &node) != nil {
		return []byte("*")
	}
	for name := range node.Config {
		if !serverprops.IsHarmless(name) {
			node.Config[name] = "*"
		}
	}
	masked, _ := json.Marshal(node) // a map of strings always encodes
	return masked
}

// listedPath returns the path under which a ZooKeeper directory is listed in the bundle. It always
// ends in version-2, because the search for inputs skips other names, such as version-2.bak.
func listedPath(dir *logdir.ZooKeeperDir) string {
	if path.Base(dir.Path) == "version-2" {
		return dir.Path
	}
	return path.Join(dir.Path, "version-2")
}
