package cli

import (
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"kafsck/internal/exit"
	"kafsck/internal/fixture"
)

// The kinds of files in a metadata directory. Late files are those from a given offset on.
const (
	earlySegments = 1 << iota
	lateSegments
	snapshots
	earlyIndexes // with the producer snapshots
	lateIndexes
	quorumState
	smallFiles
	allKinds = 1<<iota - 1
)

func kindOf(name string, late int64) int {
	offset, err := strconv.ParseInt(name[:min(len(name), 20)], 10, 64)
	switch {
	case name == "quorum-state":
		return quorumState
	case err != nil:
		return smallFiles
	case strings.HasSuffix(name, ".checkpoint"):
		return snapshots
	case strings.HasSuffix(name, ".log") && offset < late:
		return earlySegments
	case strings.HasSuffix(name, ".log"):
		return lateSegments
	case offset < late:
		return earlyIndexes
	}
	return lateIndexes
}

// expectNoPlainOK requires an exit code above 0, or a condition on the metadata in both JSON and text.
func (s scene) expectNoPlainOK(what string) {
	s.Helper()
	for _, verb := range []string{"", "predict start"} {
		a := s.ask(verb)
		if a.code != 0 {
			continue
		}
		conditional := slices.ContainsFunc(a.first("summary").Conditions, func(c string) bool { return strings.Contains(c, "metadata") })
		if _, text := prose(append(strings.Fields(verb), s.dir)...); !conditional || !strings.Contains(text, "ONLY IF") {
			s.Errorf("%s: kafsck %s gives a plain OK:\n%s", what, verb, text)
		}
	}
}

// A node whose metadata are gone never gets a plain OK, whichever of its files are left. They are gone if
// the segment that creates the node's newest topic is, or if nothing leads up to that segment.
func TestLostMetadataAreNeverPlainOK(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, recording, node string
		late                  int64
	}{
		{"only voter", "kraft-nodes/plain", "broker-1", 0},
		{"only voter of a dynamic quorum", "kraft-nodes/dynamic", "broker-1", 61},
		{"only voter with two disks", "kraft-nodes/trimmed", "broker-1/d0", 281},
		{"only controller", "kraft-nodes/pair", "broker-9", 59},
		{"broker beside its controller", "kraft-nodes/pair", "broker-1", 59},
		{"broker alone", "kraft-nodes/pair/broker-1", ".", 59},
		{"one of three voters", "unclean-election/stage-c", "broker-1", 0},
		{"one of three voters alone", "unclean-election/stage-c/broker-1", ".", 0},
	} {
		runScene(t, c.name, c.recording, func(s scene) {
			s.remove("*/*/*/*.deleted")
			dir, store := filepath.Join(s.dir, c.node, metadataLog), filepath.Join(s.TempDir(), "store")
			s.must(os.Rename(dir, store))
			s.expectNoPlainOK("no directory")
			files, err := os.ReadDir(store)
			s.must(err)
			present := 0
			for _, f := range files {
				present |= kindOf(f.Name(), c.late)
			}
			for kept, tried := 0, 0; kept <= allKinds; kept++ {
				gone := kept&lateSegments == 0 || c.late > 0 && kept&(earlySegments|snapshots) == 0
				if kept&^present != 0 || !gone {
					continue
				}
				if tried++; !fixture.Exhaustive() && tried%7 != 1 && kept != snapshots {
					continue
				}
				s.must(os.Mkdir(dir, 0o755))
				var names []string
				for _, f := range files {
					if kindOf(f.Name(), c.late)&kept != 0 {
						s.must(os.Link(filepath.Join(store, f.Name()), filepath.Join(dir, f.Name())))
						names = append(names, strings.TrimLeft(f.Name(), "0"))
					}
				}
				s.expectNoPlainOK(fmt.Sprint("left are ", names))
				s.must(os.RemoveAll(dir))
			}
		})
	}
}

func TestOutvotedMetadata(t *testing.T) {
	t.Parallel()
	runScene(t, "voters are restored from a backup", "short-power-cut/copies", func(s scene) {
		rollBack := func(voter string) {
			s.change(voter+metadataLog+segmentZero, func(b []byte) []byte {
				end := 0
				for range 6 {
					end += 12 + int(binary.BigEndian.Uint32(b[end+8:]))
				}
				return b[:end]
			})
			s.remove(voter + metadataLog + "*index")
			s.remove(voter + metadataLog + "*.snapshot")
		}
		forgets := func() bool {
			return slices.ContainsFunc(s.ask("predict start --stopped").lines, func(l nodeLine) bool { return l.MetadataLoss != "" })
		}
		if rollBack("broker-3/"); forgets() || !slices.Contains(s.ask("--stopped").first("summary").Conditions, "controllers-have-metadata") {
			s.Error("one voter of three fetches the metadata again")
		}
		if rollBack("broker-4/"); !forgets() || len(s.ask("--stopped").all("metadata-log-damaged")) != 2 {
			s.Error("two voters of three outvote the newer metadata")
		}
	})
	runScene(t, "a broker has the log of another quorum", "kraft-nodes/pair", func(s scene) {
		s.remove("broker-1/" + metadataLog)
		s.must(os.Rename(s.dir+"/../plain/broker-1/"+metadataLog, s.dir+"/broker-1/"+metadataLog))
		s.expectNoPlainOK("contradicted")
	})
	runScene(t, "its configuration shows that the metadata are not elsewhere", singleNode, func(s scene) {
		s.remove(metadataLog)
		const settings = "node.id=1 process.roles=broker,controller log.dirs=/data "
		if p := s.ask("predict start" + s.configured(settings+"controller.quorum.voters=1@h:1")).first("compact-swap-0"); p.Outcome != "stray" {
			s.Errorf("%+v", p)
		}
		for _, quorum := range []string{"controller.quorum.voters=1@h:1", "controller.quorum.bootstrap.servers=h:1"} {
			for _, verb := range []string{"", "predict start"} {
				s.expect(verb+s.configured(settings+quorum), exit.Findings, "-stray")
			}
		}
	})
	runScene(t, "stopped brokers may have missed an election", "unclean-election/stage-b/broker-1", func(s scene) {
		if got := s.ask("predict start").first("summary").Conditions; !slices.Equal(got, []string{"no-later-election"}) {
			s.Errorf("conditions %v", got)
		}
		s.expect("predict start", exit.Incomplete, "^DO NOT START .* NOT COMPARED", "ONLY IF no election", "last in-sync replica")
	})
}

func TestInputsAreDescribedAsTheyAre(t *testing.T) {
	t.Parallel()
	runScene(t, "ZooKeeper", "zk-unclean-election/stage-b", func(s scene) {
		write(s.T, s.dir+"/zookeeper/version-2/log.1", "ZKLG")
		s.expect("", exit.Findings, "version-2", "!__cluster_metadata")
		for _, verb := range []string{"loss", "epochs", "predict start", "predict leader"} {
			if _, text := prose(append(strings.Fields(verb), s.dir)...); strings.Contains(text, "__cluster_metadata") {
				s.Errorf("kafsck %s: %s", verb, text)
			}
		}
	})
	runScene(t, "ZooKeeper after a crash or in a hot copy", "short-power-cut/copies", func(s scene) {
		s.remove("*/" + metadataLog)
		for _, id := range []string{"3", "4", "5"} {
			s.replace("broker-"+id+"/meta.properties", "(?s).+", "version=0\nbroker.id="+id+"\n")
		}
		if _, text := prose(s.dir); !strings.Contains(text, "UNDETERMINED") || strings.Contains(withoutOffer.ReplaceAllString(text, ""), "controller") || strings.Contains(text, "__cluster_metadata") {
			s.Error(text)
		}
	})
	runScene(t, "only a snapshot", "kraft-nodes/dynamic", func(s scene) {
		s.remove("broker-1/" + metadataLog + "*.log")
		s.expect("", exit.Findings, "snapshot", "!lack the cluster metadata")
	})
	runScene(t, "two copies of one broker", "base/P1", func(s scene) {
		both := scene{s.T, s.TempDir()}
		s.must(os.CopyFS(both.dir+"/after", os.DirFS(s.dir)))
		s.remove("orders-0/*[23]00.*")
		s.replace("orders-0/leader-epoch-checkpoint", `(?s)\n4\n(.*)5 240\n`, "\n3\n$1")
		s.replace("replication-offset-checkpoint", "300", "200")
		s.replace("recovery-point-offset-checkpoint", "300", "200")
		s.must(os.CopyFS(both.dir+"/before", os.DirFS(s.dir)))
		both.expect("", 0, "Checked: 1 broker in 2 copies", "!follower")
		both.expect("predict start", 0, "broker 1 starts")
	})
}

// withoutOffer matches the offer to move a cluster that has lost ZooKeeper's data to KRaft, which names new controllers.
var withoutOffer = regexp.MustCompile(`If ZooKeeper's data is lost, .*? --controller ID`)
