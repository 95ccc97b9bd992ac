package zookeeper_test

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"

	"kafsck/format/zookeeper"
	"kafsck/internal/fixture"
	"kafsck/internal/rofs"
	"kafsck/internal/rofstest"
)

// The servers that testdata/Record.java recorded. Each has a separate dataLogDir.
var servers = []string{"3.4.14", "3.5.10", "3.9.3", "3.9.3-gzip", "3.9.3-snappy"}

func fileOf(name string, data []byte) zookeeper.File {
	fsys := rofs.FromFS(fstest.MapFS{name: {Data: data}})
	return zookeeper.File{Name: path.Base(name), Path: name, Size: int64(len(data)), Open: func() (rofs.File, error) { return fsys.Open(name) }}
}

func content(t testing.TB, f zookeeper.File) []byte {
	return bytes.Clone(fixture.Tree(t, "zookeeper-formats")[f.Path].Data)
}

func recorded(t testing.TB, server string) zookeeper.Member {
	t.Helper()
	dirs := []zookeeper.Dir{{Path: server + "/data/version-2"}, {Path: server + "/datalog/version-2"}}
	for name, f := range fixture.Tree(t, "zookeeper-formats") {
		for i := range dirs {
			if path.Dir(name) == dirs[i].Path {
				dirs[i].Files = append(dirs[i].Files, fileOf(name, f.Data))
			}
		}
	}
	members := zookeeper.Members(dirs)
	if len(members) != 1 || len(members[0].Snapshots) < 3 || len(members[0].Logs) < 4 {
		t.Fatalf("members %+v", members)
	}
	return members[0]
}

// checkTree compares a store with what ZooKeeper's client read from the running server.
func checkTree(t *testing.T, server string, s *zookeeper.Store) {
	t.Helper()
	tree, err := s.Tree(func(path []byte) bool { return !bytes.HasPrefix(path, []byte("/zookeeper")) })
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for path, n := range tree {
		data, owner := "null", n.Owner
		if n.Data != nil || path == "/" {
			data = "=" + base64.StdEncoding.EncodeToString(n.Data)
		}
		if strings.Contains(path, "CONTAINER") || strings.Contains(path, "TTL") {
			owner = 0 // the server hides these owners from its clients
		}
		got = append(got, fmt.Sprintln(path, n.Czxid, n.Mzxid, n.Pzxid, n.CtimeMs, n.MtimeMs, n.Version, n.ACLVersion, owner, data))
	}
	want := slices.Sorted(strings.Lines(string(fixture.Tree(t, "zookeeper-formats")[server+"/tree.txt"].Data)))
	if diff := cmp.Diff(want, slices.Sorted(slices.Values(got))); diff != "" {
		t.Errorf("tree (-ZooKeeper +ours):\n%s", diff)
	}
}

func TestTreeEqualsTheServers(t *testing.T) {
	for _, server := range servers {
		t.Run(server, func(t *testing.T) {
			m := recorded(t, server)
			s := zookeeper.Open(m, nil)
			if !s.Complete() || s.Start != 0 || len(s.Gaps)+len(s.Rejected)+len(s.Errors) > 0 {
				t.Fatalf("%+v", s)
			}
			// Every snapshot must lead to the same tree, although each was written while the tree changed.
			for n := range len(m.Snapshots) + 1 {
				checkTree(t, server, zookeeper.Open(zookeeper.Member{Snapshots: m.Snapshots[:n], Logs: m.Logs}, nil))
			}
		})
	}
}

// history records the zxids that a replay passes on.
type history struct{ snapshots, txns []int64 }

func (h *history) BeginSnapshot(s *zookeeper.Snapshot) {
	h.snapshots = append(h.snapshots, s.File.Zxid())
}
func (h *history) Node(*zookeeper.Node)            {}
func (h *history) EndSnapshot(*zookeeper.Snapshot) {}
func (h *history) Txn(_ *zookeeper.File, t *zookeeper.Txn) {
	h.txns = append(h.txns, t.Zxid)
}

func TestPurgedAndMissingLogs(t *testing.T) {
	for _, server := range servers {
		m := recorded(t, server)
		full := zookeeper.Open(m, nil)
		for i := range len(m.Logs) - 1 {
			purged := zookeeper.Open(zookeeper.Member{Snapshots: m.Snapshots, Logs: m.Logs[i:]}, nil)
			if m.Logs[i].Zxid() <= full.SnapshotZxid()+1 {
				var h history
				if err := purged.Replay(&h); err != nil || len(purged.Gaps) > 0 || int64(len(h.txns)) != full.End-purged.Start {
					t.Errorf("%s from %s: %v, gaps %v, %d transactions after %d", server, m.Logs[i].Name, err, purged.Gaps, len(h.txns), purged.Start)
				}
				checkTree(t, server, purged)
			}
			if i > 0 {
				holed := zookeeper.Open(zookeeper.Member{Snapshots: m.Snapshots, Logs: slices.Delete(slices.Clone(m.Logs), i, i+1)}, nil)
				want := zookeeper.Gap{From: m.Logs[i].Zxid(), To: m.Logs[i+1].Zxid()}
				if !slices.Equal(holed.Gaps, []zookeeper.Gap{want}) || holed.Complete() != (want.To <= full.SnapshotZxid()+1) {
					t.Errorf("%s without %s: gaps %v, complete %v", server, m.Logs[i].Name, holed.Gaps, holed.Complete())
				}
			}
		}
		if zookeeper.Open(zookeeper.Member{Logs: m.Logs[1:]}, nil).Usable {
			t.Errorf("%s: later logs are usable without a snapshot", server)
		}
	}
}

func TestDamagedSnapshotIsSkipped(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for _, server := range servers {
		for _, truncate := range []bool{false, true} {
			m := recorded(t, server)
			newest := &m.Snapshots[len(m.Snapshots)-1]
			data := content(t, *newest)
			if at := len(data)/4 + rng.IntN(len(data)/2); truncate {
				data = data[:at]
			} else {
				data[at] ^= 0x55
			}
			*newest = fileOf(newest.Path, data)
			s := zookeeper.Open(m, nil)
			if len(s.Rejected) != 1 || truncate && !s.Rejected[0].Unfinished || !s.Complete() {
				t.Fatalf("%s, truncated %v: %+v", server, truncate, s.Rejected)
			}
			checkTree(t, server, s)
		}
	}
}

func positions(t *testing.T, f zookeeper.File) (map[int64]int64, zookeeper.Log) {
	t.Helper()
	byZxid := map[int64]int64{}
	log, err := zookeeper.ReadLog(f, func(txn *zookeeper.Txn) bool {
		byZxid[txn.Zxid] = txn.Pos
		return true
	})
	if err != nil {
		t.Fatal(err)
	}
	return byZxid, log
}

func TestDamageCostsOneTransaction(t *testing.T) {
	f := recorded(t, "3.9.3").Logs[0]
	intact, _ := positions(t, f)
	for pos := intact[5]; pos < intact[6]; pos++ {
		data := content(t, f)
		data[pos] ^= 0x10
		got, log := positions(t, fileOf(f.Path, data))
		got[5] = intact[5]
		if !maps.Equal(got, intact) || log.Txns != len(intact)-1 || len(log.Damage) != 1 || log.Damage[0].Pos != intact[5] || log.Torn {
			t.Fatalf("flipped bit at %d: %+v", pos, log)
		}
	}
}

func TestTornTailIsNoDamage(t *testing.T) {
	f := recorded(t, "3.9.3").Logs[0]
	intact, whole := positions(t, f)
	last := intact[int64(len(intact))]
	for end := last + 8; end < whole.End; end++ {
		data := content(t, f)
		clear(data[end:])
		for _, torn := range [][]byte{data, data[:end]} {
			if _, log := positions(t, fileOf(f.Path, torn)); !log.Torn || len(log.Damage) > 0 || log.End != last {
				t.Fatalf("torn at %d: %+v", end, log)
			}
		}
	}
	data := content(t, f)
	data[whole.End-2] ^= 1
	if s := zookeeper.Open(zookeeper.Member{Logs: []zookeeper.File{fileOf(f.Path, data)}}, nil); s.Complete() || !s.Logs[0].DamagedEnd {
		t.Errorf("a damaged last transaction leaves the store complete: %+v", s)
	}
}

func TestFailedReadIsNoDamage(t *testing.T) {
	errDisk := errors.New("bad sector")
	fsys := rofstest.Fault(rofs.FromFS(fixture.Tree(t, "zookeeper-formats")), func(op, _ string, _, _ int64) error {
		if op == "read" {
			return errDisk
		}
		return nil
	})
	for _, server := range servers {
		m := recorded(t, server)
		for _, f := range []*zookeeper.File{&m.Snapshots[len(m.Snapshots)-1], &m.Logs[len(m.Logs)-1]} {
			f.Open = func() (rofs.File, error) { return fsys.Open(f.Path) }
		}
		s := zookeeper.Open(m, nil)
		if len(s.Errors) != 2 || !errors.Is(s.Errors[0], errDisk) || len(s.Rejected) > 0 || len(s.Logs[len(s.Logs)-1].Damage) > 0 || s.Complete() {
			t.Errorf("%s: %+v", server, s)
		}
	}
}

func TestMembersJoinTheRightDirectories(t *testing.T) {
	for _, layout := range [][2]string{{"zk%d/data", "zk%d/datalog"}, {"data-%d", "txlog-%d"}, {"snapshots/host%c", "logs/host%c"}} {
		var dirs []zookeeper.Dir
		want := map[string]string{}
		for _, n := range "abc" {
			data, logs := fmt.Sprintf(layout[0], n), fmt.Sprintf(layout[1], n)
			dirs, want[data] = append(dirs, zookeeper.Dir{Path: data, Files: []zookeeper.File{{Name: "snapshot.0"}}}), data
			if n != 'a' { // the first server lacks its logs
				dirs = slices.Insert(dirs, 0, zookeeper.Dir{Path: logs, Files: []zookeeper.File{{Name: "log.1"}}})
				want[data] = logs
			}
		}
		got := map[string]string{}
		for _, m := range zookeeper.Members(dirs) {
			got[m.Dirs[0]] = m.Dirs[len(m.Dirs)-1]
		}
		if !maps.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}
