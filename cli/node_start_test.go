package cli

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/internal/sweep"
)

const (
	metadataLog = "__cluster_metadata-0/"
	segmentZero = "00000000000000000000.log"

	singleNode    = "cleaner-swap/stage-c/broker-1" // broker and only voter, stopped cleanly after an earlier crash
	threeBrokers  = "epoch-history/stage-c"         // node 9 is the only controller
	withSnapshots = "base/M1"                       // the metadata of one voter
)

// scene is a copy of a recording that a test damages.
type scene struct {
	*testing.T
	dir string
}

func runScene(t *testing.T, name, recording string, test func(scene)) {
	t.Run(name, func(t *testing.T) {
		t.Parallel()
		archive, part, _ := strings.Cut(recording, "/")
		s := scene{t, filepath.Join(fixture.Unpack(t, archive), part)}
		s.remove("*/*.deleted")
		s.remove("*/*/*.deleted")
		test(s)
	})
}

func (s scene) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s scene) remove(pattern string) {
	names, err := filepath.Glob(filepath.Join(s.dir, pattern))
	s.must(err)
	for _, name := range names {
		s.must(os.RemoveAll(name))
	}
}

func (s scene) change(name string, change func([]byte) []byte) {
	rewrite(s.T, filepath.Join(s.dir, name), change)
}

func (s scene) replace(name, pattern, with string) {
	s.change(name, func(b []byte) []byte { return regexp.MustCompile(pattern).ReplaceAll(b, []byte(with)) })
}

func (s scene) expect(command string, code int, patterns ...string) {
	s.Helper()
	expectProse(s.T, command, s.dir, code, patterns...)
}

// knownCrash returns the flag that accepts a crash in the recording. That of an only replica leaves a doubt until then.
func (s scene) knownCrash() string {
	_, out, _ := kafsck("loss", "--json", s.dir)
	known := filepath.Join(s.TempDir(), "known.jsonl")
	write(s.T, known, out)
	return " --known " + known
}

// agree expects the same from the verdict, check and predict start.
func (s scene) agree(code int, patterns ...string) {
	s.Helper()
	for _, command := range []string{"", "check", "predict start"} {
		s.expect(command, code, patterns...)
	}
}

// agreeAfterCrash is agree for a node whose metadata show an earlier crash of an only replica, which the verdict doubts.
func (s scene) agreeAfterCrash(code int, patterns ...string) {
	s.Helper()
	s.expect("", code|2, patterns...)
	s.expect("check", code, patterns...)
	s.expect("predict start", code, patterns...)
}

func TestStartOfAKRaftNode(t *testing.T) {
	t.Parallel()
	const otherID = "b3RoZXItaWQtMDAwMDAwMQ"
	runScene(t, "metadata segments deleted", singleNode, func(s scene) {
		s.remove(metadataLog + "*.log")
		s.agree(1, "only voter", "offsets 0–74", "compact-swap-0.*-stray")
	})
	runScene(t, "only snapshots left", withSnapshots, func(s scene) {
		s.remove(metadataLog + "*.log")
		s.agree(1, "offsets 611–612")
	})
	runScene(t, "bad batch on the only voter", singleNode, func(s scene) {
		s.change(metadataLog+segmentZero, corruptBatch(3))
		s.agree(1, "only voter", "compact-swap-0.*-stray", "!refetch the metadata")
	})
	runScene(t, "bad batch on one of three voters", "unclean-election/stage-b", func(s scene) {
		s.change("broker-3/"+metadataLog+segmentZero, corruptBatch(3))
		s.agree(1, "!majority", "!to -stray")
	})
	runScene(t, "partition removed everywhere", threeBrokers, func(s scene) {
		s.remove("*/epochs-0")
		s.agree(2, "epochs-0.*high watermark .*419")
		s.expect("loss", 2, "epochs-0.*high watermark .*419")
		s.expect("check --topic *?[^s]", 0)
	})
	runScene(t, "only controller wiped", threeBrokers, func(s scene) {
		s.remove("broker-9/" + metadataLog)
		s.agree(1, "node 9 is the only voter", "[$] kafsck repair plan")
		s.expect("check", 1, "may be the last ones")
	})
	runScene(t, "only controller formatted with a new cluster id", threeBrokers, func(s scene) {
		s.remove("broker-9/" + metadataLog)
		s.replace("broker-9/meta.properties", "cluster.id=.*", "cluster.id="+otherID)
		s.agree(1, "cluster.id")
		s.expect("", 1, "node 9 .* is a voter of cluster", "before you start any node")
		s.expect("predict start", 1, "FAILS.*INCONSISTENT_CLUSTER_ID")
		s.expect("repair plan", 1, "NO REPAIR", "cluster-id-mismatch")
	})
	runScene(t, "only controller restored from a backup", "epoch-history", func(s scene) {
		s.remove("stage-c/broker-9/" + metadataLog)
		s.must(os.Rename(s.dir+"/stage-a/broker-9/"+metadataLog, s.dir+"/stage-c/broker-9/"+metadataLog))
		s.dir += "/stage-c"
		s.agree(1, "node 9 is the only voter")
		s.expect("", 1, "ends earlier than the brokers' copies", "or this node was copied before the brokers")
		s.expect("repair plan", 1, "restore-metadata")
	})
	runScene(t, "only controller left out", threeBrokers, func(s scene) {
		s.remove("broker-9")
		s.expect("", 0, "No controller is among these inputs.*last copies, and a start is not safe; then add --dead 9")
		for _, verb := range []string{"--full", "repair plan"} {
			s.expect(verb, 0, `No controller \(node 9\)`, "last copies")
		}
		s.remove("broker-1")
		s.expect("check", 1, "!No controller")
	})
	runScene(t, "no metadata anywhere", threeBrokers, func(s scene) {
		s.remove("*/" + metadataLog)
		for _, verb := range []string{"", "--full", "repair plan"} {
			s.expect(verb, 0, "start none", "kafsck repair plan --rebuild-metadata --controller ID")
		}
	})
	runScene(t, "one of three voters wiped", "unclean-election/stage-b", func(s scene) {
		s.remove("broker-3/" + metadataLog)
		s.expect("check", 1, "WARNING +voter-lost-state", "node 3 is a voter", "keep the node stopped")
	})
	runScene(t, "newest snapshot cut", withSnapshots, func(s scene) {
		s.change(metadataLog+"00000000000000000611-0000000002.checkpoint", func(b []byte) []byte { return b[:4096] })
		s.agree(1, "snapshot")
		s.expect("predict start --json", 1, `"broker-aborts".*611-0000000002.checkpoint`)
	})
	runScene(t, "older snapshot cut", withSnapshots, func(s scene) {
		s.change(metadataLog+"00000000000000000534-0000000002.checkpoint", func(b []byte) []byte { return b[:4096] })
		s.expect("predict start", 2, "^DO NOT START", "LOADS")
	})
	runScene(t, "bootstrap empty", singleNode, func(s scene) {
		s.replace("bootstrap.checkpoint", "(?s).*", "")
		s.agreeAfterCrash(1, "bootstrap.checkpoint")
		s.expect("predict start", 1, "^DO NOT START .*? FAILS")
	})
	runScene(t, "controller without identity", threeBrokers, func(s scene) {
		s.remove("broker-9/meta.properties")
		s.agree(1, "meta.properties")
		s.expect("predict start", 1, "FAILS controller 9")
		s.expect("repair plan", 1, "version=1 .* suggests 9, but proves nothing node.id=ID .* cluster.id=")
	})
	runScene(t, "controller of another cluster", threeBrokers, func(s scene) {
		s.replace("broker-9/meta.properties", "cluster.id=.*", "cluster.id="+otherID)
		s.agree(1, "cluster.id.*"+otherID)
	})
	runScene(t, "cluster id empty", singleNode, func(s scene) {
		s.replace("meta.properties", "cluster.id=.*", "cluster.id=")
		s.agreeAfterCrash(0, "!aside")
		s.replace("meta.properties", "cluster.id=", "")
		s.agreeAfterCrash(1, "cluster.id")
	})
	runScene(t, "already stray", singleNode, func(s scene) {
		const old = "compact-swap-0.5d0c6a1f83b24e7c9a41f0e2b7c3d869-stray"
		s.must(os.CopyFS(filepath.Join(s.dir, old), os.DirFS(s.dir+"/compact-swap-0")))
		s.replace(old+"/partition.metadata", "topic_id: .*", "topic_id: "+otherID)
		s.agreeAfterCrash(0, "!topic-id-mismatch")
	})
	runScene(t, "two disks with one directory id", singleNode, func(s scene) {
		node := scene{s.T, s.TempDir()}
		s.must(os.CopyFS(node.dir+"/disk1", os.DirFS(s.dir)))
		s.remove("*-0")
		s.remove("*-checkpoint")
		s.must(os.CopyFS(node.dir+"/disk2", os.DirFS(s.dir)))
		node.agreeAfterCrash(1, "directory.id", "FAILS|DAMAGE")
	})
}

// Kafka 4.3.1 was started on each of these kinds of damage by conformance/nodestart.
func TestStartAfterMetadataDamage(t *testing.T) {
	t.Parallel()
	const (
		plain, twoDisks, dynamic = "kraft-nodes/plain/broker-1", "kraft-nodes/trimmed/broker-1", "kraft-nodes/dynamic/broker-1"
		pair                     = "kraft-nodes/pair"
		otherID                  = "b3RoZXItaWQtMDAwMDAwMQ"
	)
	for _, c := range []struct {
		name, recording string
		damage          func(scene)
		predicted       string
	}{
		{"magic in the log", plain, func(s scene) { s.change(metadataLog+segmentZero, func(b []byte) []byte { b[16] = 18; return b }) }, "^DO NOT START .*? MAY FAIL"},
		{"gap in the log", dynamic, func(s scene) { s.remove(metadataLog + "*031.log"); s.remove(metadataLog + "*064-*") }, "^DO NOT START .*? MAY FAIL.*lacks offsets 31–60"},
		{"bootstrap without footer", plain, func(s scene) { s.change("bootstrap.checkpoint", func(b []byte) []byte { return b[:len(b)-9] }) }, "^DO NOT START .*? MAY FAIL"},
		{"directory emptied", plain, func(s scene) { s.remove(metadataLog + "*") }, "^DO NOT START .*? MAY FAIL.*-stray"},
		{"dynamic voter with snapshots only", dynamic, func(s scene) { s.remove(metadataLog + "*.log") }, "^DO NOT START.*third-0"},
		{"dynamic voter with another directory", dynamic, func(s scene) { s.replace("meta.properties", "directory.id=.*", "") }, "^DO NOT START .*? FAILS.*cannot elect a leader"},
		{"another node id", plain, func(s scene) { s.replace("meta.properties", "node.id=1", "node.id=2") }, "^DO NOT START .*? FAILS.*registered to broker 1"},
		{"one disk of another cluster", twoDisks, func(s scene) { s.replace("d1/meta.properties", "cluster.id=.*", "cluster.id="+otherID) }, "FAILS.*this disk of broker 1"},
		{"metadata disk offline", twoDisks, func(s scene) { s.replace("d0/first-0/partition.metadata", "version: ", "") }, "^DO NOT START .*? FAILS broker 1 stops, because"},
		{"cleaner checkpoint", plain, func(s scene) { s.replace("cleaner-offset-checkpoint", "^", "x") }, "^DO NOT START .*? FAILS"},
		{"empty cluster id beside others", pair, func(s scene) { s.replace("broker-9/meta.properties", "cluster.id=.*", "cluster.id=") }, "MAY FAIL.*is empty"},
		{"broker ahead of its quorum", pair, func(s scene) { s.replace("broker-1/"+metadataLog+"quorum-state", `Epoch":2`, `Epoch":7`) }, "^DO NOT START .*? MAY FAIL.*epoch 7"},
		{"broker that voted for itself", pair, func(s scene) { s.replace("broker-1/"+metadataLog+"quorum-state", `votedId":-1`, `votedId":1`) }, "^DO NOT START .*? MAY FAIL"},
		{"the only controller fails", threeBrokers, func(s scene) { s.remove("broker-9/meta.properties") }, "BLOCKED brokers 1, 2 and 3"},
	} {
		runScene(t, c.name, c.recording, func(s scene) {
			c.damage(s)
			s.expect("predict start", 1, c.predicted)
			s.expect("check", 1, "DAMAGE")
			if code, text := prose(s.dir); code&1 == 0 || !strings.Contains(text, "DAMAGED") {
				s.Errorf("exit code %d: %s", code, text)
			}
		})
	}
	runScene(t, "another topic id", plain, func(s scene) {
		s.replace("first-0/partition.metadata", "topic_id: .*", "topic_id: "+otherID)
		s.agree(1, "-stray")
	})
	runScene(t, "broker without its metadata log", pair, func(s scene) {
		s.remove("broker-1/" + metadataLog)
		s.expect("predict start", 0, "CAUTION broker-1/third-0: .*-stray")
	})
	runScene(t, "new directory id", plain, func(s scene) {
		s.replace("meta.properties", "directory.id=.*", "")
		s.expect("predict start", 0, "CAUTION first-0, .*may not elect")
	})
	runScene(t, "no metadata directory", plain, func(s scene) {
		s.remove(metadataLog)
		s.expect("predict start", 0, "ONLY IF.*-stray.*--rebuild-metadata", "If broker 1 is down, keep it stopped", "!Start broker")
		s.remove("bootstrap.checkpoint") // as on a node that Kafka 4.4 formatted
		s.expect("predict start", 0, "ONLY IF.*-stray.*--rebuild-metadata", "If broker 1 is down, keep it stopped", "!Start broker")
	})
}

// expectAgreement requires damage from check and the verdict where predict start says that a start
// fails or hides records, and no word of a failing start from them where it does not.
func expectAgreement(t *testing.T, what, dir string) (unsafe bool) {
	t.Helper()
	_, prediction, _ := kafsck("predict", "start", dir)
	unsafe = regexp.MustCompile(`(?m)^(FAILS|MAY FAIL|HIDES|EXPIRES) `).MatchString(prediction)
	for _, verb := range [][]string{{}, {"check"}} {
		code, out, _ := kafsck(append(verb, "--json", dir)...)
		damaged := code&1 != 0 && regexp.MustCompile(`"severity":"(damage|loss)"`).MatchString(out)
		if unsafe && !damaged || !unsafe && strings.Contains(out, "the next start fails") {
			t.Errorf("%s: kafsck %v disagrees with predict start:\n%.400s", what, verb, prediction)
		}
	}
	return unsafe
}

func TestVerbsAgreeOnStarts(t *testing.T) {
	fixture.SkipUnlessExhaustive(t, "three verbs on every case, and on five damages of every file of a node")
	t.Parallel()
	cases := fixture.Shared(t, "cases")
	for _, c := range damagedCases(t, cases) {
		expectAgreement(t, c.ID, filepath.Join(cases, c.ID))
	}
	damages := map[string]func([]byte) []byte{
		"emptied":        func([]byte) []byte { return nil },
		"zeroed":         func(b []byte) []byte { return make([]byte, len(b)) },
		"cut":            func(b []byte) []byte { return b[:max(len(b)-5, 0)] },
		"zeros appended": func(b []byte) []byte { return append(b, make([]byte, 96)...) },
		"junk appended":  func(b []byte) []byte { return append(b, strings.Repeat("\xf1", 24)...) },
	}
	recordings := []string{"base/P1", "cases/BR-54", "kraft-nodes/dynamic/broker-1"}
	for _, recording := range sweep.Cases(recordings[:1], recordings, 1) {
		runScene(t, recording, recording, func(s scene) {
			unsafe := 0
			for _, stop := range []string{"clean stop", "kill"} {
				s.must(fs.WalkDir(os.DirFS(s.dir), ".", func(name string, d fs.DirEntry, err error) error {
					if err != nil || d.IsDir() {
						return err
					}
					for how, damage := range damages {
						var original []byte
						s.change(name, func(b []byte) []byte { original = b; return damage(slices.Clone(b)) })
						if expectAgreement(s.T, name+" "+how+" after a "+stop, s.dir) {
							unsafe++
						}
						s.change(name, func([]byte) []byte { return original })
					}
					return nil
				}))
				s.remove(".kafka_cleanshutdown")
			}
			if unsafe == 0 {
				s.Error("no damage stops a start")
			}
		})
	}
}

func TestSeverityFollowsTheConsequence(t *testing.T) {
	t.Parallel()
	runScene(t, "zeros after a sealed time index", "base/P1", func(s scene) {
		s.change("orders-0/00000000000000000000.timeindex", func(b []byte) []byte { return append(b, make([]byte, 120)...) })
		s.expect("check", 1, "DAMAGE", "1970")
		s.expect("predict start", 1, "EXPIRES", "00000000000000000000.timeindex", "[$] kafsck repair /")
		s.expect("repair plan", 1, "rebuild-timeindex")
		s.remove(".kafka_cleanshutdown")
		s.remove("recovery-point-offset-checkpoint")
		s.expect("predict start", 0, "OK") // it recovers every segment
	})
	runScene(t, "empty active segment after a clean stop", "base/P1", func(s scene) {
		for _, ext := range []string{"log", "index", "timeindex"} {
			s.must(os.WriteFile(s.dir+"/orders-0/00000000000000000300."+ext, nil, 0o644))
		}
		s.agree(0)
	})
	runScene(t, "zeros after a clean stop", "base/P1", func(s scene) {
		s.change("orders-0/00000000000000000200.log", func(b []byte) []byte { return append(b, make([]byte, 120)...) })
		s.expect("check", 1, "DAMAGE +zero-tail", "the next start fails")
	})
	runScene(t, "leftovers", "base/P1", func(s scene) {
		write(s.T, s.dir+"/orders-0/old.tmp1", "12345")
		s.expect("--full", 0, "1 file of 5 bytes that Kafka ignores and never deletes")
	})
	runScene(t, "no high watermarks", "base/P1", func(s scene) {
		s.remove("replication-offset-checkpoint")
		s.expect("--full", 0, "replication-offset-checkpoint is missing")
	})
}
