package cli

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/fixture"
)

func TestVerbsAgreeOnOrdinaryInput(t *testing.T) {
	t.Parallel()
	runScene(t, "uncommitted tail", "kraft39-unclean-election/stage-b", func(s scene) {
		// The new leader, broker 3, has written nothing yet.
		s.remove("broker-3/*-offset-checkpoint")
		s.remove("broker-3/k39-tail-0/*index")
		s.change("broker-3/k39-tail-0/"+segmentZero, func(data []byte) (older []byte) {
			editBatches(func(b []byte) {
				if b[15] == 0 {
					older = append(older, b...)
				}
			})(data)
			return older
		})
		s.expect("--topic k39-tail", 1, `^DO NOT START broker 1 yet: .*? DIFFER`, "Checked: 4 nodes,")
		s.expect("check --topic k39-tail", 1, "WARNING divergence.*which the leader lacks")
	})
	runScene(t, "stale metadata", "below-hw-clean/stage-b", func(s scene) {
		s.remove("broker-9")
		s.remove("broker-[23]/" + metadataLog)
		s.expect("", 1, "metadata is older")
		if code, text := prose("predict", "start", s.dir); code&2 == 0 || !strings.Contains(text, "older than these logs") {
			s.Errorf("exit code %d: %s", code, text)
		}
	})
	runScene(t, "no partitions", singleNode, func(s scene) {
		s.remove("compact-swap-0")
		s.remove("*-offset-checkpoint")
		s.expect("", 2, "1 unclean election", "!kafsck loss")
	})
	runScene(t, "no topics", "kraft-nodes/plain/broker-1", func(s scene) {
		s.remove("[fst]*-0")
		s.change(metadataLog+segmentZero, func(b []byte) []byte { return b[:bytes.Index(b, []byte("first"))] })
		s.expect("history", 0, "!asked for")
	})
	runScene(t, "remote storage enabled in capitals", "kraft39-unclean-election/stage-c", func(s scene) {
		logs, err := filepath.Glob(s.dir + "/*/" + metadataLog + "*.log")
		s.must(err)
		setting := func(name, value string) []byte {
			return fmt.Appendf(nil, "%c%s%c%s", len(name)+1, name, len(value)+1, value)
		}
		for _, name := range logs { // blanks, which Kafka trims, keep the record's length
			rewrite(s.T, name, editBatches(func(b []byte) {
				copy(b, bytes.ReplaceAll(b, setting("unclean.leader.election.enable", "true"), setting("remote.storage.enable", "TRUE         ")))
			}))
		}
		s.expect("check", 0, "remote-segments-not-checked")
	})
}

func TestGroupsThatResumedAfterALoss(t *testing.T) {
	fixture.SkipUnlessExhaustive(t, "the busy recording")
	t.Parallel()
	root := fixture.Shared(t, "busy")
	// Commits may be gone in both stages: all replicas of an offsets partition crashed.
	for _, stage := range []string{"incident", "healed"} {
		expectProse(t, "groups --full", root+"/"+stage, 3, "^READ LOST billing", "read lost offsets", `Get the verdict.* [$] kafsck \S+/`+stage+"$")
	}
	for _, stage := range []string{"healthy-frozen", "healthy-hot"} {
		expectProse(t, "groups", root+"/"+stage, 0, "^OK")
	}
}

func TestKafkaToolsAreNamedCorrectly(t *testing.T) {
	t.Parallel()
	runScene(t, "abort is a subcommand", "cases/BR-54", func(s scene) {
		s.change("tx-0/00000000000000000100.log", func(b []byte) []byte { return b[:len(b)-9] })
		s.expect("repair plan", 1, "kafsck txns says how to end it", "!abort writes one", "!--abort")
	})
	manual, err := os.ReadFile(filepath.Join(fixture.Root(t), "docs", "salvage.md"))
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(manual)) {
		if strings.Contains(line, "kafka-get-offsets.sh") && !strings.Contains(line, "3.0") {
			t.Errorf("the tool exists only since 3.0: %s", line)
		}
	}
}
