package ensemble

import (
	"slices"
	"strings"
	"testing"

	"kafsck/broker/zkstate"
	"kafsck/format/zookeeper"
	"kafsck/incident/finding"
)

// servers makes one server for each letter. A capital letter has the Kafka cluster of that id, e is empty, and f has
// cluster A but fails to start. voters is the number of members that their configuration lists.
func servers(letters string, voters int) (all ensemble) {
	for _, letter := range letters {
		s := &zkstate.Server{Config: strings.Repeat("server.1=host\n", voters),
			Store: &zookeeper.Store{Usable: true, Member: zookeeper.Member{Dirs: []string{"version-2"}}, NextStart: zookeeper.Start{Epoch: 2, Zxid: 2 << 32}}}
		switch letter {
		case 'e':
			s.Empty, s.NextStart = true, zookeeper.Start{}
		case 'f':
			s.NextStart.Obstacles = []zookeeper.Obstacle{{Cause: zookeeper.BadEpochFile}}
			s.Chroots = []*zkstate.Chroot{{ClusterIDs: []string{"A"}}}
		default:
			s.Chroots = []*zkstate.Chroot{{ClusterIDs: []string{string(letter)}}}
		}
		all = append(all, s)
	}
	return all
}

func TestGroupingOfServers(t *testing.T) {
	for _, c := range []struct {
		name, servers string
		voters        int
		sizes         []int
	}{
		{"one cluster id makes one ensemble", "AAA", 0, []int{3}},
		{"two cluster ids make two", "ABA", 0, []int{2, 1}},
		{"the same list of members overrules the cluster ids", "ABA", 3, []int{3}},
		{"an empty server joins the only ensemble", "eA", 0, []int{2}},
		{"it cannot choose between two", "AeB", 0, []int{1, 1, 1}},
	} {
		var sizes []int
		for _, e := range ensemblesOf(servers(c.servers, c.voters)) {
			sizes = append(sizes, len(e))
		}
		if !slices.Equal(sizes, c.sizes) {
			t.Errorf("%s: ensembles of %v", c.name, sizes)
		}
	}
}

func TestMajorityStarts(t *testing.T) {
	for _, c := range []struct {
		name, servers string
		voters        int
		down          bool
	}{
		{"a standalone server starts", "A", 0, false},
		{"a standalone server fails", "f", 0, true},
		{"one of three fails", "AAf", 3, false},
		{"two of three fail", "Aff", 3, true},
		{"members that were not given count as starting", "f", 3, false},
		{"two given servers imply a third", "Af", 0, false},
		{"two of five fail", "ff", 5, false},
		{"half of four is no majority", "AAff", 4, true},
	} {
		if causes := servers(c.servers, c.voters).down(); (causes != nil) != c.down {
			t.Errorf("%s: %d causes", c.name, len(causes))
		}
	}
}

// An empty member fetches the data from the leader, unless it becomes the leader itself.
func TestEmptyMembers(t *testing.T) {
	for _, c := range []struct {
		name, servers string
		want          []finding.Severity
		withoutKafka  bool
	}{
		{"none is empty", "AAA", nil, false},
		{"one cannot win", "AAe", []finding.Severity{finding.Note}, false},
		{"two can elect one of them", "Aee", []finding.Severity{finding.Damage, finding.Damage}, false},
		{"a member that fails does not vote", "Afe", []finding.Severity{finding.Note}, false},
		{"all are empty, so there is nothing to erase", "eee", nil, true},
	} {
		e := servers(c.servers, 3)
		var got []finding.Severity
		for _, f := range e.emptyMembers() {
			got = append(got, f.Severity)
		}
		if without := e.withoutKafka() != nil; !slices.Equal(got, c.want) || without != c.withoutKafka {
			t.Errorf("%s: %v, without Kafka %v", c.name, got, without)
		}
	}
}

// The older member's log ends at zxid 0x100000005.
func TestDifferenceOfANode(t *testing.T) {
	const absent, epoch1, epoch2 = 0, 1 << 32, 2 << 32
	for _, c := range []struct {
		name         string
		older, newer int64 // the zxids that last wrote the node
		newerEnd     int64
		differs      bool
	}{
		{"both have the same write", epoch1 + 3, epoch1 + 3, epoch1 + 9, false},
		{"the older member has yet to get a change", epoch1 + 3, epoch1 + 6, epoch1 + 9, false},
		{"it has yet to get a deletion", epoch1 + 3, absent, epoch1 + 9, false},
		{"it has missed a change before its end", epoch1 + 3, epoch1 + 5, epoch1 + 9, true},
		{"it has missed the creation", absent, epoch1 + 4, epoch1 + 9, true},
		{"only one has the node at the same zxid", epoch1 + 3, absent, epoch1 + 5, true},
		{"the next leader has discarded its last write", epoch1 + 5, epoch1 + 3, epoch2 + 1, false},
		{"one leader never discards a write", epoch1 + 5, epoch1 + 3, epoch1 + 9, true},
	} {
		tree := func(zxid int64) zookeeper.Tree {
			if zxid == absent {
				return nil
			}
			return zookeeper.Tree{"/node": {Stat: zookeeper.Stat{Mzxid: zxid}}}
		}
		if paths := differingNodes(tree(c.older), tree(c.newer), epoch1+5, c.newerEnd); (len(paths) > 0) != c.differs {
			t.Errorf("%s: %q", c.name, paths)
		}
	}
}

// Brokers without a matching cluster id belong to the cluster that has the most of their topics.
func TestMatchByTopics(t *testing.T) {
	for _, c := range []struct {
		name string
		a, b map[string]bool
		want string
	}{
		{"one has more of them", map[string]bool{"x": true}, map[string]bool{"x": true, "y": true}, "/b"},
		{"other topics do not count", map[string]bool{"x": true}, map[string]bool{"p": true, "q": true}, "/a"},
		{"a tie decides nothing", map[string]bool{"x": true}, map[string]bool{"y": true}, ""},
	} {
		got := ""
		all := []candidate{{chroot: &zkstate.Chroot{Path: "/a", Topics: c.a}}, {chroot: &zkstate.Chroot{Path: "/b", Topics: c.b}}}
		for _, x := range byTopics(all, map[string]bool{"x": true, "y": true}) {
			got += x.chroot.Path
		}
		if got != c.want {
			t.Errorf("%s: %q", c.name, got)
		}
	}
}

func TestDataAtOneZxid(t *testing.T) {
	for _, c := range []struct {
		name, a, b string
		differ     bool
	}{
		{"equal data", `{"leader":1}`, `{"leader":1}`, false},
		{"other data with the same zxid and time", `{"leader":1}`, `{"leader":2}`, true},
		{"other settings", `{"version":1,"config":{"retention.ms":"1"}}`, `{"version":1,"config":{"retention.ms":"2"}}`, true},
		{"settings that a bundle wrote anew", `{"version":1,"config":{"b.ms":"1","a.ms":"2"}}`, `{"config":{"a.ms":"2","b.ms":"1"}}`, false},
		{"a secret that a bundle masked", `{"version":1,"config":{"password":"x"}}`, `{"config":{"password":"*"}}`, false},
	} {
		tree := func(data string) zookeeper.Tree {
			return zookeeper.Tree{"/node": {Data: []byte(data), Stat: zookeeper.Stat{Mzxid: 5, MtimeMs: 1000}}}
		}
		if paths := differingNodes(tree(c.a), tree(c.b), 9, 9); (len(paths) > 0) != c.differ {
			t.Errorf("%s: %v", c.name, paths)
		}
	}
}
