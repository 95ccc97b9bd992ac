package cli

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/fixture"
)

var namedStart = regexp.MustCompile(`[Ss]tart brokers? \d+`)

// requireOneAnswer compares the JSON, a merge and the report with the verdict.
func requireOneAnswer(t *testing.T, args ...string) (text string) {
	t.Helper()
	text = requireSameAsOneRun(t, 2, args...)
	_, out, _ := kafsck(append([]string{"--json"}, args...)...)
	type verdictLine struct {
		KeepStopped []any
		Start       []struct {
			Node   *int32
			Answer string
		}
	}
	v := typedLines[verdictLine](t, out, "verdict")[0]
	for _, d := range v.Start {
		isKept := d.Node == nil || slices.ContainsFunc(v.KeepStopped, func(id any) bool { return fmt.Sprint(id) == fmt.Sprint(*d.Node) })
		if d.Answer == "stay-stopped" && !isKept {
			t.Errorf("%v: keepStopped %v lacks node %d", args, v.KeepStopped, *d.Node)
		}
	}
	file := filepath.Join(t.TempDir(), "report.md")
	kafsck(append([]string{"report", "--out", file}, args...)...)
	type stepLine struct {
		Kind, Text string
		Later      bool
	}
	for _, s := range typedLines[stepLine](t, out, "step") {
		if start := namedStart.FindString(s.Text); s.Kind == "start" && !s.Later && !strings.Contains(contentOf(file), start) {
			t.Errorf("%v: the report lacks %q", args, start)
		}
	}
	return text
}

func TestOutputsAgreeOnDamagedLogs(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		recording string
		fault     diskFault
	}{
		"a repair":                          {"one-broker/killed/broker-2", editing("orders-1/leader-epoch-checkpoint", 0, allZeros)},
		"a refetch":                         {"one-broker/killed/broker-2", editing("orders-1/*.log", 1, withFlippedBit)},
		"a short only replica":              {"one-broker/single", editing("orders-0/*.log", -1, firstHalf)},
		"a flipped bit in the only replica": {"one-broker/single", editing("orders-0/*.log", 0, withFlippedBit)},
	} {
		t.Run(name, func(t *testing.T) {
			dir := fixture.Unpack(t, c.recording)
			c.fault(t, dir)
			requireOneAnswer(t, dir)
		})
	}
}

func TestMergeOffersNoStartBesideLogsInLostFound(t *testing.T) {
	t.Parallel()
	_, out, _ := kafsck("merge", saveShards(t, runShards(2, fixture.Unpack(t, "misplaced/fsck-files"))...))
	if text := strings.Join(strings.Fields(out), " "); !strings.Contains(text, "lost+found has logs of Kafka") || namedStart.MatchString(text) {
		t.Error(out)
	}
}

func TestOutputsOfOneRunAgree(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ recording, says string }{
		{"one-broker/killed/broker-2", "Start broker 2"},
		{"one-broker/single", ""},
		{"unclean-election/stage-b", "DO NOT START broker 1"},
		{"unclean-election/stage-b/broker-1", ""},
		{"one-broker/killed", "Start broker 2"},
		{"drills/best-replica-unassigned", "Kafka can elect"},
		{"drills/full-disk", "free space"},
	} {
		t.Run(c.recording, func(t *testing.T) {
			if text := requireOneAnswer(t, fixture.Unpack(t, c.recording)); !strings.Contains(text, c.says) {
				t.Errorf("no %q in\n%s", c.says, text)
			}
		})
	}
}
