package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/exit"
	"kafsck/internal/fixture"
)

const newestSegment = "node-4/" + metadataLog + "00000000000000000061.log"

// movedFiles returns the flags for the configurations that give some voters of the recording quorum new ports.
func (s scene) movedFiles(voters ...int) (flags string) {
	for _, id := range voters {
		flags += fmt.Sprintf(" --server-properties %s/../moved-config/node-%d.properties", s.dir, id)
	}
	return flags
}

// restoreByTheSteps runs the plan that the verdict leads to, applies it, and returns the flags for the next verdict.
func (s scene) restoreByTheSteps(flags string) string {
	s.Helper()
	code, text := prose(append(strings.Fields(flags), s.dir)...)
	if code&exit.Findings == 0 || !strings.HasPrefix(text, "DO NOT START") || !strings.Contains(text, "$ kafsck repair plan") {
		s.Fatalf("exit code %d: %s", code, text)
	}
	plan := filepath.Join(s.TempDir(), "plan.json")
	for _, l := range lines(s.T, runWith(s.T, []int{code}, append(strings.Fields(flags), "--json", s.dir)...)) {
		if l["type"] == "step" && l["kind"] == "plan" {
			args := strings.Fields(l["command"].(string))[1:]
			args[slices.Index(args, "--out")+1] = plan
			runWith(s.T, []int{1}, args...)
		}
	}
	runWith(s.T, succeeds, "repair", "apply", plan, "--in-place", "--confirm", "restore-metadata")
	return flags + " --stopped --applied " + plan
}

func TestStepsRestoreTheQuorum(t *testing.T) {
	t.Parallel()
	const all = "Start controllers 1, 2 and 3 and broker 4"
	// A check of the nodes' settings has to come before these starts, so the answer still begins with DO NOT START.
	verdictCodes := map[string]int{"quorum/one-survivor": exit.Incomplete, "quorum/moved": exit.Incomplete}
	predictionCodes := map[string]int{"quorum/one-survivor": exit.Incomplete}
	for _, c := range []struct{ recording, flags, start string }{
		{"quorum/one-survivor", "--dead 1,2", "includes 127.0.0.1:25003, .*never return.*Start controller 3 and broker 4.*add-controller"},
		{"quorum/one-survivor-formatted", "", all},
		{"quorum/brokers-only-formatted", "--dead 1,2,3", all},
		{"quorum/empty-quorum", "", all},
		{"quorum/moved", "", "includes 127.0.0.1:25011,127.0.0.1:25012,127.0.0.1:25013.*" + all},
		{"only-voter/formatted", "", "Start controller 9 and broker 1"},
		{"only-voter/started", "", "Start controller 9 and broker 1"},
	} {
		runScene(t, c.recording, c.recording, func(s scene) {
			if c.recording == "quorum/moved" {
				c.flags = s.movedFiles(1, 2, 3)
			}
			before := contentsOf(s.T, s.dir)
			s.expect(s.restoreByTheSteps(c.flags), verdictCodes[c.recording], c.start)
			s.expect("predict start "+c.flags, predictionCodes[c.recording], "!stray")
			undoAll(s.T, s.dir)
			requireSameContents(s.T, "undone", contentsOf(s.T, s.dir), before)
		})
	}
}

// Kafka waits for a dead member of a crashed ISR, and elects it once it is back with an empty disk.
func TestEmptiedCombinedNodesNeverLead(t *testing.T) {
	t.Parallel()
	runScene(t, "dead", "quorum/combined", func(s scene) {
		s.remove("node-[12]")
		flags := s.restoreByTheSteps("--dead 1,2") + " --full --out " + filepath.Join(s.TempDir(), "elections")
		s.expect("predict leader "+flags, 0, "broker 3 as a controller only.*Start broker 4.*Elect broker 4 for .*late-0.*Start brokers 1 and 2 last")
	})
	runScene(t, "only set aside", "quorum/combined", func(s scene) {
		for _, node := range []string{"/node-1/", "/node-2/"} {
			s.remove(node + metadataLog)
			s.must(os.Rename(s.dir+"/../empty-quorum"+node+metadataLog, s.dir+node+metadataLog))
			s.must(os.Rename(s.dir+node+"late-0", s.dir+node+"late-0.000000000000000000000000000a51de-stray"))
		}
		if _, text := prose(s.dir); !strings.Contains(text, "$ find -H LOGDIR...") || strings.Contains(text, "--dead") {
			s.Error(text)
		}
	})
	runScene(t, "formatted", "quorum/combined", func(s scene) {
		s.remove("node-[12]/*-*")
		flags := s.restoreByTheSteps("") + " --full --dead 1,2 --keep " + filepath.Join(s.TempDir(), "incident-1")
		s.expect(flags, exit.Findings|exit.Incomplete, "brokers 1 and 2 without the broker role.*Start broker 4.*Force an unclean election.*Start brokers 1 and 2 last", "!kafka-storage.sh")
	})
}

func TestTheTrueHistoryKnowsTheTopics(t *testing.T) {
	t.Parallel()
	runScene(t, "no offset in common", "quorum/empty-quorum", func(s scene) {
		s.remove("node-3")
		s.expect("repair plan --dead 3 --controller 1,2", exit.Findings, "copy node-4/__cluster_metadata-0, up to offset 240")
	})
	runScene(t, "the true logs are cut to their snapshots", "quorum/empty-quorum", func(s scene) {
		s.remove("node-[34]/" + metadataLog + "*.log")
		s.remove("node-[34]/" + metadataLog + "*.snapshot")
		s.remove("node-[34]/" + metadataLog + "leader-epoch-checkpoint")
		write(s.T, s.dir+"/node-3/"+metadataLog+segmentZero, "")
		write(s.T, s.dir+"/node-4/"+metadataLog+segmentZero, "")
		s.expect("", exit.Findings, "^DO NOT START", "--rebuild-metadata")
		s.expect("repair plan --rebuild-metadata --controller 3@h:1", exit.Findings, "node-4/__cluster_metadata-0")
	})
	runScene(t, "more copies than are kept in memory", "quorum/empty-quorum", func(s scene) {
		for id := 10; id < 20; id++ {
			name := fmt.Sprint("node-", id)
			s.must(os.CopyFS(filepath.Join(s.dir, name), os.DirFS(s.dir+"/node-3")))
			s.replace(name+"/meta.properties", "node.id=3", fmt.Sprint("node.id=", id))
		}
		for _, inputs := range []string{s.dir, collectNodes(s.T, s.dir)} {
			if n := len(scene{s.T, inputs}.ask("").all("voter-lost-state")); n != 2 {
				s.Errorf("%d voters of %s have lost their state, want 2", n, inputs)
			}
		}
	})
}

func TestNewVoters(t *testing.T) {
	t.Parallel()
	runScene(t, "a torn copy, also from bundles", "quorum/one-survivor", func(s scene) {
		s.change(newestSegment, func(b []byte) []byte { return append(b, b[:40]...) })
		collect := func(cluster string) string { return collectNodes(s.T, cluster) }
		if !requirePatchesEqualInPlace(s.T, s.dir, collect, "--dead", "1,2", "--controller", "3@a:1,4@b:1") {
			s.Error("the plan from bundles has other actions")
		}
		s.expect("check", 0)
	})
	runScene(t, "a new controller", "quorum/brokers-only", func(s scene) {
		s.expect("--dead 1,2,3", exit.Findings, "[$] kafka-storage.sh format .* --no-initial-controllers", "--controller ID@HOST:PORT")
		_, plan := planOn(s.T, []string{collectNodes(s.T, s.dir)}, "--dead", "1,2,3", "--controller", "7@[::1]:9093")
		applyPatches(s.T, plan, s.dir)
		s.expect("--dead 1,2,3 --applied "+plan, exit.Incomplete, "^DO NOT START", `includes \[::1\]:9093`, "Start controller 7 and broker 4", "!format")
	})
	runScene(t, "a voter misses its patch", "quorum/moved", func(s scene) {
		old := copyOf(s.T, s.dir)
		flags := s.restoreByTheSteps(s.movedFiles(1, 2, 3))
		s.remove("node-2*")
		s.must(os.Rename(old+"/node-2", s.dir+"/node-2"))
		s.expect(flags, exit.Findings, "controller 2: .*its patch was not applied", "[$] kafsck repair plan", "!Start controller")
	})
	runScene(t, "refusals", "quorum/one-survivor", func(s scene) {
		const plan = "repair plan --dead 1,2 --controller "
		s.expect("repair plan --dead 1 --controller 3@h:1", exit.Refused, "node 2 may have newer metadata")
		s.expect(plan+"3@h:1 --kafka 3.9.0", exit.Refused, "Kafka 3.9 cannot read")
		s.expect(plan+"3@h:1"+s.movedFiles(3), exit.Refused, "voter 3 has CONTROLLER://127.0.0.1:25013")
		s.expect(plan+"7", exit.Refused, "no address of node 7")
		s.expect(plan+"3@A://h:1,7@B://h:2", exit.Refused, "no listener A")
		for _, wrong := range []string{"3@0.0.0.0:1", "3@h:1,7@h:1", "3@HOST:PORT", "3@h:1 --skip a1", "3@h:1 --dead 3", "3@h:1 --dead 8"} {
			s.expect(plan+wrong, exit.Usage)
		}
		s.remove("node-4/" + metadataLog)
		s.expect(plan+"3@h:1", exit.Refused, "metadata log of node 4 is not among the inputs")
		s.must(os.Mkdir(s.dir+"/node-4/"+metadataLog, 0o755))
		s.expect(plan+"3@h:1", exit.Refused, "does not know late-0")
		s.remove("node-4")
		s.expect(plan+"3@h:1", exit.Refused, "node 4 may have newer metadata")
	})
	runScene(t, "a static quorum", threeBrokers, func(s scene) {
		s.expect("repair plan --controller 9@h:1", exit.Refused, "static")
		s.remove("broker-9/" + metadataLog + "*")
		s.expect("--keep "+filepath.Join(s.TempDir(), "incident-1")+s.restoreByTheSteps(""), exit.Incomplete, "Start controller 9 and brokers") // they had not shut down cleanly
	})
}

func TestAQuorumThatCanMeetIsQuiet(t *testing.T) {
	t.Parallel()
	root := fixture.Unpack(t, "quorum")
	for _, voter := range []string{"1", "2", "3"} {
		one := scene{t, root + "/moved/node-" + voter}
		one.expect("", 0, "!DO NOT START", "!--dead")
		one.expect(root+"/moved/node-4", 0, "^OK", "Voters . and . were not seen", "! 1[.] ")
	}
	s := scene{t, root + "/moved"}
	stays := s.configured("node.id=3 controller.listener.names=controller listeners=controller://:25003")
	s.expect("predict start"+s.movedFiles(1, 2)+stays, 0)
	s.expect("predict start"+s.movedFiles(1), exit.Findings, "old addresses", "2@HOST:PORT")
	s.remove("node-3")
	s.expect("--dead 3 --down 4 --keep "+filepath.Join(s.TempDir(), "incident-1"), exit.Incomplete, "Give controller 3 empty log directories", "!repair plan")
}

func TestAControllerNeedsAQuorumToHaveStarted(t *testing.T) {
	t.Parallel()
	s := scene{t, fixture.Unpack(t, "quorum/moved-logs") + "/server-1.log"}
	s.expect("", exit.Findings|exit.Incomplete, "^FAILED .*no quorum", "--server-properties")
	log := contentOf(s.dir)
	write(t, s.dir, log+"[2026-12-29 04:54:17,000] INFO [MetadataLoader id=1] maybePublishMetadata(LOG_DELTA): The loader finished catching up to the current high water mark of 243 (MetadataLoader)\n")
	s.expect("", exit.Incomplete, "the last start succeeded")
	write(t, s.dir, log[:strings.Index(log, "Kafka Server started")]+"Kafka Server started (KafkaRaftServer)\n")
	s.expect("", exit.Incomplete, "ends before the last start has finished")
}
