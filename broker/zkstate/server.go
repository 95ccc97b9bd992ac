package zkstate

import (
	"bytes"
	"cmp"
	"encoding/json"
	"strings"

	"kafsck/format/zookeeper"
	"kafsck/internal/lists"
)

// maxChroots bounds the clusters that are looked for in one ensemble, and the ids that are kept for each.
const maxChroots = 1000

// Server is one member of a ZooKeeper ensemble.
type Server struct {
	*zookeeper.Store
	Chroots []*Chroot // by path
	// Empty is set if the files show no node apart from ZooKeeper's own.
	Empty bool
	// Config is the list of the ensemble's members, which ZooKeeper 3.5 and later keep in ConfigNode.
	Config string
}

// ConfigNode is the path of ZooKeeper's own configuration.
const ConfigNode = "/zookeeper/config"

// Voters counts the voting members in Config.
func (s *Server) Voters() (n int) {
	for line := range strings.Lines(s.Config) {
		if strings.HasPrefix(line, "server.") && !strings.Contains(line, ":observer") {
			n++
		}
	}
	return n
}

// Chroot is a place in the tree where a Kafka cluster keeps its nodes, or once kept them.
type Chroot struct {
	Path string // "" for the root of the tree
	// ClusterIDs are all ids that were seen there. There are several if the cluster was created again.
	ClusterIDs []string
	// Topics are the wanted topic names that were seen there.
	Topics map[string]bool

	hasBrokers bool
}

// Open checks the files of a server and looks for Kafka clusters in them. wanted may be nil. It holds
// the topic names by which a cluster without an id is to be recognized.
func Open(m zookeeper.Member, wanted map[string]bool) *Server {
	chroots := map[string]*Chroot{}
	at := func(path []byte) *Chroot {
		c := chroots[string(path)]
		if c == nil {
			c = &Chroot{Path: string(path), Topics: map[string]bool{}}
			if len(chroots) < maxChroots {
				chroots[c.Path] = c
			}
		}
		return c
	}
	s := &Server{Empty: true}
	s.Store = zookeeper.Open(m, func(path, data []byte) {
		s.Empty = s.Empty && (len(path) == 1 || bytes.HasPrefix(path, []byte("/zookeeper")))
		if s.Config == "" && string(path) == ConfigNode { // the newest snapshot comes first
			s.Config = string(data)
		}
		slash := bytes.LastIndexByte(path, '/')
		parent, name := path[:slash], path[slash+1:]
		if root, ok := bytes.CutSuffix(parent, []byte("/brokers/topics")); ok && wanted[string(name)] {
			at(root).Topics[string(name)] = true
		} else if root, ok := bytes.CutSuffix(path, []byte("/brokers/ids")); ok {
			at(root).hasBrokers = true
		} else if root, ok := bytes.CutSuffix(path, []byte("/cluster/id")); ok {
			if id := parseClusterID(data); id != "" {
				if c := at(root); len(c.ClusterIDs) < maxChroots {
					c.ClusterIDs = lists.AppendNew(c.ClusterIDs, id)
				}
			}
		}
	})
	for _, path := range lists.SortedKeys(chroots) {
		if s.Usable && chroots[path].hasBrokers && (len(s.Rejected) == 0 || s.loads(path+"/brokers/ids")) {
			s.Chroots = append(s.Chroots, chroots[path])
		}
	}
	return s
}

// loads reports whether the server has a node after its start. Open may have seen it only in a damaged snapshot.
// A failed read counts as a yes, because reading the cluster then reports it.
func (s *Server) loads(path string) bool {
	tree, err := s.Tree(func(p []byte) bool { return string(p) == path })
	return err != nil || tree[path] != nil
}

// parseClusterID returns "" unless the data is that of a /cluster/id node.
func parseClusterID(data []byte) string {
	const maxLength = 255
	var node struct{ ID string }
	if json.Unmarshal(data, &node) != nil || len(node.ID) > maxLength {
		return ""
	}
	return node.ID
}

// Name lists the server's directories.
func (s *Server) Name() string { return strings.Join(s.Member.Dirs, " and ") }

// Compare orders servers from the worst source to the best. Like an election in ZooKeeper, it prefers
// the highest zxid. Among equals it prefers the files with no gap and the longest history.
func Compare(a, b *Server) int {
	complete := func(s *Server) int {
		if s.Complete() {
			return 1
		}
		return 0
	}
	return cmp.Or(cmp.Compare(a.End, b.End), cmp.Compare(complete(a), complete(b)), cmp.Compare(len(b.Gaps), len(a.Gaps)), cmp.Compare(b.Start, a.Start))
}
