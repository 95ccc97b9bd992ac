package cli

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/exit"
	"kafsck/internal/fixture"
)

var namedStart = regexp.MustCompile(`[Ss]tart brokers? \d+`)

// requireOneAnswer compares the other outputs and the other verbs with the verdict.
func requireOneAnswer(t *testing.T, args ...string) (text string) {
	t.Helper()
	requireVerbsAgree(t, args...)
	return requireSameOutputs(t, args...)
}

// requireSameOutputs compares the JSON, a merge and the report with the verdict.
func requireSameOutputs(t *testing.T, args ...string) (text string) {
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

type lossLine struct {
	Partition, Committed, Cause string
	Copies                      []struct{ State string }
	Groups                      []struct{ Group, Meets string }
}

// affectsAGroup reports whether the inputs show what the loss means for some group. That needs the leader's log.
func (l lossLine) affectsAGroup() bool {
	return slices.ContainsFunc(l.Groups, func(g struct{ Group, Meets string }) bool { return g.Meets != "unknown" })
}

// isInLog reports whether the records are in the log of a replica, or of an earlier copy.
func (l lossLine) isInLog() bool {
	return slices.ContainsFunc(l.Copies, func(c struct{ State string }) bool { return c.State == "live" })
}

// lossSubjects says which losses each verb has to report, and by which lines it does so for a partition.
var lossSubjects = map[string]struct {
	isSubject func(lossLine) bool
	reports   func(line map[string]any) bool
}{
	"diff": {lossLine.isInLog, func(l map[string]any) bool { return l["type"] == "divergence" || l["ordinary"] == false }},
	"epochs": {
		func(l lossLine) bool { return l.isInLog() && l.Cause == "unclean-election" },
		func(l map[string]any) bool { return l["parted"] == true || l["ordinary"] == false },
	},
	"check": {
		func(l lossLine) bool { return l.isInLog() && l.Committed == "yes" },
		func(l map[string]any) bool { return l["type"] == "finding" && l["severity"] != "note" },
	},
	"groups": {
		// Damage to records that a group has read changes nothing for that group.
		func(l lossLine) bool { return l.affectsAGroup() && l.Cause != "damage" },
		func(l map[string]any) bool { return l["type"] == "group-offset" },
	},
}

// requireVerbsAgree fails if a verb says OK about a partition in which the verdict finds a loss that is its subject. It returns
// the number of such losses.
func requireVerbsAgree(t *testing.T, args ...string) (checked int) {
	t.Helper()
	_, out, _ := kafsck(append([]string{"--json"}, args...)...)
	losses := slices.DeleteFunc(typedLines[lossLine](t, out, "loss"), func(l lossLine) bool { return l.Committed == "no" })
	for verb, subject := range lossSubjects {
		code, out, _ := kafsck(append([]string{verb, "--json"}, args...)...)
		isReported := map[any]bool{}
		for _, l := range lines(t, out) {
			isReported[l["partition"]] = isReported[l["partition"]] || subject.reports(l)
		}
		for _, l := range losses {
			if !subject.isSubject(l) {
				continue
			}
			if checked++; code&exit.Findings == 0 || !isReported[l.Partition] {
				t.Errorf("%s %v exits with %d, and does not report %+v", verb, args, code, l)
			}
		}
	}
	return checked
}

func TestOutputsAgreeOnTwoMoments(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ recording, before, after string }{
		{"unclean-election", "stage-b", "stage-c"},
		{"unclean-election", "stage-b/broker-1", "stage-c/broker-1"},
		{"unclean-election", "stage-b/broker-1/unclean-demo-0", "stage-c/broker-1/unclean-demo-0"},
		{"unclean-three-replicas", "stage-a", "stage-c"},
		{"zk-unclean-election", "stage-b", "stage-c"},
		{"divergence", "stage-b", "stage-c"},
		{"resent-tail", "incident", "healed"},
		{"recovery-power-loss", "power", "power-restarted"},
		{"busy", "incident", "healed"},
		{"busy", "incident/broker-1", "healed/broker-1"},
		{"zookeeper-busy", "incident", "healed"},
	} {
		isLarge := strings.HasSuffix(c.recording, "busy") || c.recording == "recovery-power-loss"
		if isLarge && !fixture.Exhaustive() {
			continue
		}
		t.Run(c.recording+"/"+c.before, func(t *testing.T) {
			root := fixture.Unpack(t, c.recording)
			args := []string{filepath.Join(root, c.before), filepath.Join(root, c.after)}
			requireSameOutputs(t, args...)
			if requireVerbsAgree(t, args...) == 0 {
				t.Error("the verdict finds no loss")
			}
		})
	}
}
