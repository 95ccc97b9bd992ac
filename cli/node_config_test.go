package cli

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"kafsck/internal/exit"
	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
)

const foreignID = "b3RoZXItaWQtMDAwMDAwMQ"

// nodeLine has the fields of the JSON lines about starts, findings and exports that these tests compare.
type nodeLine struct {
	Type, Partition, Outcome, LoadOutcome, File, OldestKafka, Advice, Code, Severity, MetadataLoss string
	BeforeLogs                                                                                     bool
	Records, StrayRecords, Count                                                                   int64
	Verdicts, Conditions                                                                           []string
	Settings                                                                                       *struct{ Compared, NotCompared []string }
}

type nodeAnswer struct {
	code  int
	lines []nodeLine
}

func (s scene) ask(command string) (a nodeAnswer) {
	s.Helper()
	code, out, _ := kafsck(append(strings.Fields(command), "--json", s.dir)...)
	for text := range strings.Lines(out) {
		var l nodeLine
		s.must(json.Unmarshal([]byte(text), &l))
		a.lines = append(a.lines, l)
	}
	a.code = code
	return a
}

// all returns the lines with a type, a partition or a finding's code.
func (a nodeAnswer) all(name string) []nodeLine {
	return slices.DeleteFunc(slices.Clone(a.lines), func(l nodeLine) bool { return l.Type != name && l.Code != name && l.Partition != name })
}

func (a nodeAnswer) first(name string) nodeLine { return append(a.all(name), nodeLine{})[0] }
func (a nodeAnswer) node() nodeLine             { return a.first("predicted-broker-start") }

// configured returns the flag for a server.properties whose lines are separated by spaces.
func (s scene) configured(settings string) string {
	file := filepath.Join(s.TempDir(), "server.properties")
	write(s.T, file, strings.ReplaceAll(settings, " ", "\n"))
	return " --server-properties " + file
}

// setMetadataVersion changes the level in the first FeatureLevelRecord of some files.
func (s scene) setMetadataVersion(level uint16, pattern string) {
	files, err := filepath.Glob(filepath.Join(s.dir, pattern))
	s.must(err)
	for _, file := range files {
		rewrite(s.T, file, func(b []byte) []byte {
			const name = "metadata.version"
			at := bytes.Index(b, []byte(name)) + len(name)
			binary.BigEndian.PutUint16(b[at:], level)
			start, end := 0, 0
			for end < at {
				start, end = end, end+12+int(binary.BigEndian.Uint32(b[end+8:]))
			}
			logtest.SetCRC(b[start:end])
			return b
		})
	}
}

// conformance/nodestart starts Kafka on the mistakes that are predicted to abort.
func TestStartWithServerProperties(t *testing.T) {
	t.Parallel()
	const (
		aborts, unknown, ok = "broker-aborts", "unknown", "ok"
		combined            = "node.id=1 process.roles=broker,controller "
		disks, pair         = "kraft-nodes/trimmed/broker-1", "kraft-nodes/pair"
		zooKeeper           = "zk-unclean-election/stage-a/broker-2"
	)
	type attempt struct{ settings, flags, outcome string }
	for recording, attempts := range map[string][]attempt{
		singleNode: {
			{combined + "controller.quorum.voters=1@h:1 log.dirs=/var/lib/kafka", "", ok},
			{"process.roles=broker,controller node.id=2", "", aborts},
			{"broker.id=2", "", aborts},
			{"node.id=1 broker.id=2", "", aborts},
			{"node.id=9 process.roles=controller", "", ok}, // another node's file
			{"node.id=1 process.roles=controller", "", unknown},
			{"node.id=1 process.roles=broker", "", unknown},
			{"node.id=1 process.roles=broker controller.quorum.voters=1@h:1", "", aborts},
			{combined + "controller.quorum.voters=2@h:1", "", aborts},
			{combined + "controller.quorum.voters=1@h:1,2@h:2,3@h:3", "", unknown},
			{combined + "controller.quorum.bootstrap.servers=h:1", "", unknown},
			{"broker.id=1 zookeeper.connect=h:1", "", aborts},
			{combined + "log.dirs=/data metadata.log.dir=/meta", "", unknown},
		},
		disks: {
			{"log.dirs=/mnt/d0,/mnt/d1/", "", ok},
			{"log.dirs=/a,/b", "", ok},
			{"log.dirs=/mnt/d1,/mnt/d0 metadata.log.dir=/mnt/d0", "", ok},
			{"log.dirs=/mnt/d1,/mnt/d0", "", aborts},
			{"log.dirs=/mnt/d0", "", unknown},
		},
		"kraft-nodes/dynamic/broker-1": {{combined + "controller.quorum.bootstrap.servers=h:1", "", ok}},
		pair: {
			{"process.roles=broker,controller node.id=2", "", ok}, // one file beside several nodes proves nothing
			{"node.id=1 process.roles=broker controller.quorum.voters=9@h:1", "", ok},
			{"node.id=1 process.roles=broker controller.quorum.voters=8@h:1", "", unknown},
		},
		zooKeeper: {
			{"broker.id=2 zookeeper.connect=h:1", "", ok},
			{"broker.id=-1 zookeeper.connect=h:1", "", ok},
			{"broker.id=3 zookeeper.connect=h:1", "", aborts},
			{"broker.id=2 zookeeper.connect=h:1", " --kafka 4.0", aborts},
			{"node.id=2 process.roles=broker,controller", "", unknown},
		},
	} {
		runScene(t, recording, recording, func(s scene) {
			for _, c := range attempts {
				flag, harmful := s.configured(c.settings), c.outcome != ok
				a := s.ask("predict start" + c.flags + flag)
				if n := a.node(); n.Outcome != c.outcome || (a.code == exit.Findings) != harmful || harmful && (n.Advice == "" || !strings.HasSuffix(flag, n.File)) {
					s.Errorf("%s: exit code %d, %+v; want %s", c.settings, a.code, n, c.outcome)
				}
				if found := s.ask("check --level files" + flag).all("start-unsafe"); c.flags == "" && (len(found) > 0) != harmful {
					s.Errorf("%s: check finds %+v", c.settings, found)
				}
			}
		})
	}
}

func TestADirectoryThatIsNotGivenIsACondition(t *testing.T) {
	t.Parallel()
	runScene(t, "one node", singleNode, func(s scene) {
		known := s.knownCrash()
		all, more := known+s.configured("log.dirs="+s.dir), known+s.configured("log.dirs="+s.dir+",/second")
		s.expect("predict start"+all, 0, `OK +broker`)
		s.expect("predict start"+more, 0, `OK\? +broker`, "ONLY IF the other directories")
		if got := s.ask("predict start" + more).all("summary")[0].Conditions; !slices.Equal(got, []string{"other-directories-intact"}) {
			s.Errorf("conditions %v", got)
		}
	})
}

func TestSettingsThatCannotBeUsed(t *testing.T) {
	t.Parallel()
	runScene(t, "one node", singleNode, func(s scene) {
		bad := filepath.Join(s.TempDir(), "controller.properties")
		write(s.T, bad, "process.roles=controller\nunclean.leader.election.enable = TRUE # dr\n")
		s.expect("predict leader --server-properties "+bad, exit.Usage, "line 2: unclean.leader.election.enable=TRUE # dr")

		variable := s.configured("node.id=${env:ID} process.roles=broker,controller")
		a := s.ask("predict start" + variable)
		if got := a.node().Settings; a.code != exit.Incomplete || got == nil || !slices.Equal(got.Compared, []string{"process.roles"}) || len(got.NotCompared) != 3 {
			s.Errorf("exit code %d, %+v", a.code, got)
		}
		s.expect(variable, exit.Incomplete, `node.id=\$\{env:ID\}`)
		s.expect("loss"+variable+s.knownCrash(), 0) // it does not need the id
		s.expect("loss"+s.knownCrash()+s.configured("min.insync.replicas=${env:ISR}"), exit.Incomplete, `min.insync.replicas=\$\{env:ISR\}`)
	})
	runScene(t, "a file for each node", "kraft-nodes/pair", func(s scene) {
		flags := s.configured("node.id=1 process.roles=broker min.insync.replicas=2") + s.configured("node.id=9 process.roles=controller unclean.leader.election.enable=true")
		a := s.ask("predict start" + flags)
		for _, n := range a.all("predicted-broker-start") {
			if a.code != 0 || n.Settings == nil || !slices.Contains(n.Settings.Compared, "node.id") {
				s.Errorf("exit code %d, %+v", a.code, n.Settings)
			}
		}
	})
}

func TestStartOfAnotherRelease(t *testing.T) {
	t.Parallel()
	expect := func(s scene, release, outcome, oldest string) {
		s.Helper()
		a := s.ask("predict start --kafka " + release)
		if n := a.node(); n.Outcome != outcome || n.OldestKafka != oldest || (a.code == exit.Findings) != (outcome != "ok") {
			s.Errorf("Kafka %s: exit code %d, %+v", release, a.code, n)
		}
	}
	runScene(t, "rolled back", singleNode, func(s scene) {
		for _, release := range []string{"2.7", "3.5", "4.2"} {
			expect(s, release, "broker-aborts", "4.3")
		}
		expect(s, "4.3", "ok", "")
		s.expect("predict start --kafka 3.5", exit.Findings, "^DO NOT START .*? FAILS", "[$] kafsck predict start --kafka 4.3")
		s.remove(metadataLog) // bootstrap.checkpoint has the level too
		expect(s, "3.9", "broker-aborts", "4.3")
	})
	runScene(t, "upgraded too far", singleNode, func(s scene) {
		s.setMetadataVersion(4, metadataLog+segmentZero)
		expect(s, "4.0", "broker-aborts", "")
		expect(s, "3.9", "ok", "")
	})
	runScene(t, "not migrated", "zk-unclean-election/stage-a/broker-2", func(s scene) { expect(s, "4.0", "unknown", "") })
}

func TestStartWithAnEditedNodeID(t *testing.T) {
	t.Parallel()
	runScene(t, "only node", singleNode, func(s scene) {
		s.replace("meta.properties", "node.id=1", "node.id=2")
		a := s.ask("predict start")
		if n, p := a.node(), a.first("compact-swap-0"); n.Outcome != "broker-aborts" || n.BeforeLogs || p.LoadOutcome != "stray" {
			s.Errorf("the failing start renames the directory: %+v, %+v", n, p)
		}
		s.expect("predict start", exit.Findings, "node.id=1 back", "!once that is fixed")
		s.expect("", exit.Findings|exit.Incomplete, "node.id=1 back", "!unclean election")

		a = s.ask("predict start" + s.configured("node.id=1"))
		if n, p := a.node(), a.first("compact-swap-0"); !n.BeforeLogs || p.LoadOutcome != "ok" || !strings.Contains(n.Advice, "node.id=1 back") {
			s.Errorf("configured as node 1, it stops before it renames anything: %+v, %+v", n, p)
		}
	})
}

func TestOldReleasesDeleteStrays(t *testing.T) {
	t.Parallel()
	expect := func(s scene, partition string, records int64) {
		s.Helper()
		a := s.ask("predict start")
		if p := a.first(partition); a.code&exit.Findings == 0 || p.Outcome != "deleted" || p.StrayRecords != records || !slices.Equal(p.Verdicts, []string{"DELETES"}) {
			s.Errorf("exit code %d, %+v", a.code, p)
		}
		for _, verb := range []string{"", "check"} {
			if !slices.ContainsFunc(s.ask(verb).all(partition), func(l nodeLine) bool { return l.Severity == "damage" && l.Records == records }) {
				s.Errorf("kafsck %s does not count the records that the start deletes", verb)
			}
		}
	}
	runScene(t, "one node", singleNode, func(s scene) {
		s.setMetadataVersion(11, metadataLog+segmentZero)
		s.replace("compact-swap-0/partition.metadata", "topic_id: .*", "topic_id: "+foreignID)
		expect(s, "compact-swap-0", 220)
		s.agree(exit.Findings, "220 records", "[Cc]opy", "!-stray")

		s.must(os.Rename(s.dir+"/compact-swap-0", s.dir+"/unknown-0"))
		s.replace("replication-offset-checkpoint", "compact-swap", "unknown")
		expect(s, "unknown-0", 220)
		for n := range 30 {
			s.must(os.CopyFS(s.dir+"/unknown-1"+strconv.Itoa(n), os.DirFS(s.dir+"/unknown-0")))
		}
		s.expect("predict start", exit.Findings, "DELETES", "6,820", "!STRAY")
	})
	runScene(t, "every replica", threeBrokers, func(s scene) {
		s.setMetadataVersion(11, "*/"+metadataLog+segmentZero)
		for _, b := range []string{"1", "2", "3"} {
			s.replace("broker-"+b+"/epochs-0/partition.metadata", "topic_id: .*", "topic_id: "+foreignID)
		}
		expect(s, "epochs-0", 419)
	})
}

func TestAdviceForASingleNode(t *testing.T) {
	t.Parallel()
	runScene(t, "a disk without meta.properties is not called dead", singleNode, func(s scene) {
		unnamed := scene{s.T, filepath.Join(s.TempDir(), "kafka-b")}
		s.must(os.CopyFS(unnamed.dir, os.DirFS(s.dir)))
		unnamed.remove("meta.properties")
		unnamed.expect("", exit.Findings|exit.Incomplete, ` 1[.] No meta.properties .* Run this again with --broker ID=PATH`, "!--dead", "!empty disk")
		numbered := scene{s.T, filepath.Join(s.TempDir(), "volume-2")}
		s.must(os.Rename(unnamed.dir, numbered.dir))
		numbered.expect("check", exit.Findings, `node\.id=1,`, "!node.id=2")
	})
	runScene(t, "the only voter has no vote to forget", singleNode, func(s scene) {
		s.remove("__cluster_metadata-0/quorum-state")
		s.expect("check", exit.Findings, "only voter", "!Keep it stopped")
	})
	runScene(t, "unchanged", singleNode, func(s scene) {
		s.expect("", exit.Incomplete, "UNDETERMINED", "broker 1 crashed")
		s.expect(s.knownCrash(), 0, "^OK")
		s.expect("predict start --kafka 7.6", 0, `use --kafka 3\.6`)
		s.expect("predict start"+s.configured("log.dirs="+s.dir+",/second"), 0, "the inputs lack /second,")
	})
}

func TestTopicsSetAside(t *testing.T) {
	t.Parallel()
	const code, suffix = "topics-set-aside", ".000000000000000000000000000a51de-stray"
	old := fixture.Unpack(t, "zk-unclean-election") + "/stage-a/"
	setAside := func(s scene, from, to string) {
		dirs, err := filepath.Glob(old + from + "/zk-*-0")
		s.must(err)
		for _, dir := range dirs {
			s.must(os.CopyFS(filepath.Join(s.dir, to, filepath.Base(dir)+suffix), os.DirFS(dir)))
		}
	}
	expect := func(s scene, partitions, records int64) {
		s.Helper()
		for _, verb := range []string{"", "check", "loss"} {
			a := s.ask(verb)
			if found := a.all(code); a.code&exit.Findings == 0 || len(found) != 1 || found[0].Count != partitions || found[0].Records != records {
				s.Errorf("kafsck %s: exit code %d, %+v", verb, a.code, found)
			}
		}
	}
	expectExport := func(s scene, records int) {
		s.Helper()
		if a := s.ask("export --stray"); a.code != 0 || len(a.all("record")) != records {
			s.Errorf("export: exit code %d, %d records", a.code, len(a.all("record")))
		}
	}
	runScene(t, "one node", singleNode, func(s scene) {
		known := s.knownCrash()
		setAside(s, "broker-1", "")
		expect(s, 4, 507)
		expectExport(s, 507)
		s.expect(known, exit.Findings, "zk-failover.*zk-unclean", "[$] kafsck --keep")
		s.expect("--json --keep "+filepath.Join(s.TempDir(), "incident-1"), exit.Findings|exit.Incomplete, "kafsck repair plan --adopt zk-unclean", "kafsck export --stray")
		s.expect("loss"+known, exit.Findings, "507 records", "!every record")
		s.expect("repair plan --all", exit.Findings, "NO REPAIR")

		// Clients have created two of the topics again, and written other records at the same offsets.
		for _, name := range []string{"zk-tail-0", "zk-unclean-0"} {
			write(s.T, filepath.Join(s.dir, name, segmentZero), string(logtest.Batch{Records: make([]logtest.Record, 300)}.Encode()))
			write(s.T, filepath.Join(s.dir, name, "partition.metadata"), "version: 0\ntopic_id: "+name[3:4]+foreignID[1:])
		}
		expect(s, 4, 507)
		expectExport(s, 507)

		// One has been restored from a copy of its directory.
		stray, err := os.ReadFile(filepath.Join(s.dir, "zk-unclean-0"+suffix, segmentZero))
		s.must(err)
		s.change("zk-unclean-0/"+segmentZero, func([]byte) []byte { return stray })
		expect(s, 3, 307)
	})
	runScene(t, "the next command of a quick run works", singleNode, func(s scene) {
		setAside(s, "broker-1", "")
		s.expect("--quick --json", exit.Findings|exit.Incomplete, "kafsck export --stray", `!export --stray [^"]*--quick`)
	})
	runScene(t, "the metadata still assign the partition", singleNode, func(s scene) {
		dir := filepath.Join(s.dir, "compact-swap-0")
		s.must(os.Rename(dir, dir+suffix))
		if f := s.ask("check").first("leftover-directory"); f.Severity != "loss" {
			s.Errorf("%+v", f)
		}
		s.expect("predict start", exit.Findings, "STRAY", "!loses no record", " 1[.] .*rename each -stray directory .* before you start", "!Start broker")
		s.expect("", exit.Findings|exit.Incomplete, "rename each -stray directory")
		if _, plan, _ := kafsck("repair", "plan", s.dir); strings.Contains(plan, "move-aside") {
			s.Errorf("the plan moves the only copy away:\n%s", plan)
		}
		expectExport(s, 220)
		s.must(os.Rename(dir+suffix, dir))
		s.expect("predict start", 0)
	})
	runScene(t, "replicas are counted once", threeBrokers, func(s scene) {
		for _, b := range []string{"broker-1", "broker-2", "broker-3"} {
			setAside(s, b, b)
		}
		a := s.ask("")
		if f := a.first(code); f.Count != 4 || f.Records < 507 || f.Records >= 2*507 {
			s.Errorf("%+v", f)
		}
		if a := s.ask("export --stray"); a.code != 0 || len(a.all("zk-unclean-0")) < 200 {
			s.Errorf("export: exit code %d, %d lines of zk-unclean-0", a.code, len(a.all("zk-unclean-0")))
		}
	})
	runScene(t, "the metadata may have forgotten a deletion", "kraft-nodes/trimmed/broker-1", func(s scene) {
		s.must(os.CopyFS(s.dir+"/d1/zk-unclean-0"+suffix, os.DirFS(old+"broker-1/zk-unclean-0")))
		if a := s.ask("check"); len(a.all(code)) > 0 || a.first("leftover-directory").Severity != "note" {
			s.Errorf("%+v", a.all("finding"))
		}
	})
}
