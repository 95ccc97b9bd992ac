package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"kafsck/cli/demodata"
	"kafsck/internal/fixture"
	"kafsck/internal/visible"
)

var (
	blockLabel = regexp.MustCompile(`(?m)^(DO NOT START|DO NOT force|LOST|NO LEADER|UNDETERMINED|Checked|Details|1\.|Later|\S+)`)
	needsGloss = regexp.MustCompile(`ISR|ELR|epoch|watermark|metadata offset`)
)

func TestVerdictFitsOneScreenAndNeedsNoGlossary(t *testing.T) {
	busy := fixture.Shared(t, "busy")
	desk := t.TempDir()
	dirs := []string{busy + "/incident", busy + "/healed"}
	for _, example := range append([]string{""}, demodata.Examples...) {
		dirs = append(dirs, filepath.Join(desk, "demo-"+example))
		requireExit(t, 0, "demo "+example+" --extract "+dirs[len(dirs)-1])
	}
	for _, dir := range dirs {
		_, out, _ := shellIn(t, filepath.Dir(dir), "kafsck "+filepath.Base(dir))
		lines := slices.Collect(strings.Lines(out))
		// A command is never wrapped, so that it can be pasted.
		isWide := func(line string) bool {
			return visible.Width(strings.TrimSpace(line)) > 100 && !strings.Contains(line, "$ ")
		}
		if len(lines) == 0 || len(lines) > 24 || slices.ContainsFunc(lines, isWide) || needsGloss.MatchString(out) {
			t.Errorf("%s has %d lines:\n%s", dir, len(lines), out)
		}
	}
}

func TestVerdictAnswersTheQuestionsInTheirOrder(t *testing.T) {
	incident := fixture.Shared(t, "busy") + "/incident"
	_, out, _ := kafsck(incident)
	want := []string{"DO NOT START", "DO NOT force", "LOST", "NO LEADER", "UNDETERMINED", "Checked", "Details", "1.", "Later"}
	if got := blockLabel.FindAllString(out, -1); !slices.Equal(got, want) {
		t.Errorf("the blocks are %q, want %q:\n%s", got, want, out)
	}
	requireSays(t, out, "broker 5 would lose 2,256 committed records", "brief (4,344+ records), orders (4,336+), state (2,823+), ledger (1,992+)",
		"from brokers 1 and 3", "safe (12 partitions) and __transaction_state (2)", "waits for brokers 1 and 3", "stay up, and their disks work (see `uptime`)? If so,")
}

func TestFullIsATableWithEachReasonOnce(t *testing.T) {
	incident := fixture.Shared(t, "busy") + "/incident"
	for _, verb := range []string{"verdict", "loss"} {
		_, out, _ := kafsck(verb, "--full", incident)
		rows := regexp.MustCompile(`(?m)^  \S+-\d+ +(LOST|NO LEADER|UNDETERMINED) `).FindAllString(out, -1)
		if n := strings.Count(out, "\n"); len(rows) != 47 || n > 130 {
			t.Errorf("%s: %d partitions in %d lines:\n%s", verb, len(rows), n, out)
		}
		for _, reason := range []string{"cause: unclean election of broker 5", "high watermark", "a consumer group has committed", "the former leader had crashed"} {
			if n := strings.Count(out, reason); n != 1 {
				t.Errorf("%s says %q %d times", verb, reason, n)
			}
		}
	}
	expectProse(t, "verdict --partition orders-0", incident, 1, "checkpointed high watermark, \\d+, is above them; see ", "metadata offset \\d+")
	expectProse(t, "verdict --partition safe-0", incident, 2, "if 5 leads 217 committed records lost", "!cause ")
}

func TestRepairOfACheckpointEndsWithTheShortWay(t *testing.T) {
	desk := t.TempDir()
	requireExit(t, 0, "demo healthy --extract "+desk+"/disks")
	write(t, desk+"/disks/broker-1/orders-0/leader-epoch-checkpoint", "junk")
	const repair = "kafsck repair disks/broker-1"
	for _, line := range []string{repair + " --yes", repair} {
		requirePhrases(t, desk, line, "1. Before the start", "$ "+repair+" --bootstrap-server HOST:9092", "$ "+repair+" --full", "!2. ", "!truncate")
	}
	for _, line := range []string{repair + " --full", repair + " --json"} {
		requirePhrases(t, desk, line, "--unavailable-partitions", "kafsck prestart disks/broker-1", "Start broker 1", "!LOGDIR")
	}
	for _, verb := range []string{"kafsck check", "kafsck repair plan"} {
		requirePhrases(t, desk, verb+" disks/broker-1", "$ kafsck --bootstrap-server HOST:9092 disks/broker-1", "$ "+verb+" --full disks/broker-1", "!truncate")
		requirePhrases(t, desk, verb+" --full disks/broker-1", "--unavailable-partitions", "Start broker 1")
	}
}

// What the consumer has read at the end shows which acknowledged records are lost.
func TestLossAnswersForEachAcknowledgedRecord(t *testing.T) {
	busy := fixture.Shared(t, "busy")
	type record struct {
		Topic             string
		Partition, Offset int
		Value             string
	}
	recordsOf := func(name string) (records []record, lines []string) {
		for line := range strings.Lines(contentOf(filepath.Join(busy, name))) {
			var r record
			if must(t, json.Unmarshal([]byte(line), &r)); r.Topic == "orders" {
				records = append(records, r)
				lines = append(lines, line)
			}
		}
		return records, lines
	}
	read, _ := recordsOf("read.jsonl")
	isRead := map[record]bool{}
	for _, r := range read {
		isRead[r] = true
	}
	sent, lines := recordsOf("acks.jsonl")
	file := filepath.Join(t.TempDir(), "acks.jsonl")
	must(t, os.WriteFile(file, []byte(strings.Join(lines, "")), 0o600))
	type ackLine struct {
		Number int
		State  string
	}
	for stage, missing := range map[string]string{"healed": "gone", "incident": "other-copy"} {
		_, out, _ := kafsck("loss", "--json", "--topic", "orders", "--acks", file, busy+"/"+stage)
		answers := typedLines[ackLine](t, out, "ack")
		counts := map[string]int{}
		for _, a := range answers {
			counts[a.State]++
			if r := sent[a.Number-1]; (a.State == missing) == isRead[r] {
				t.Fatalf("%s: %+v is %s", stage, r, a.State)
			}
		}
		if len(answers) != len(sent) || counts[missing] != 4336 {
			t.Errorf("%s: %v of %d records", stage, counts, len(sent))
		}
	}
	var lost []string
	for i, r := range sent {
		if !isRead[r] {
			lost = append(lost, lines[i])
		}
	}
	must(t, os.WriteFile(file, []byte(strings.Join(lost, "")), 0o600))
	args := []string{"loss", "--topic", "orders", "--acks", file, busy + "/healed"}
	requireSays(t, requireSameAsOneRun(t, 2, args...), fmt.Sprintf("MISSING 4,336 of the 4,336 records in %s: 0 on the leader, 0 only on another copy, 0 rightly removed, 4,336 gone", file),
		"replaced after the unclean election of broker 5", "LOST at least 4,336 committed records")
}
