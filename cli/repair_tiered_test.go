package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/format/checkpoint"
	"kafsck/incident/finding"
	"kafsck/internal/fixture"
)

const (
	tieredEpochs = "broker-3/tier-keep-0/leader-epoch-checkpoint"
	tieredStarts = "broker-3/log-start-offset-checkpoint"
	remoteTopic  = "broker-3/__remote_log_metadata-1"
)

// onTieredLogs runs a test in a fresh copy of each stage, of which the second has no local batch. original is the
// checkpoint that Kafka wrote.
func onTieredLogs(t *testing.T, name string, test func(t *testing.T, original string)) {
	for _, stage := range []string{"stage1-killed", "stage2-clean"} {
		t.Run(stage+"/"+name, func(t *testing.T) {
			t.Chdir(fixture.Unpack(t, "tiered/"+stage))
			test(t, contentOf(tieredEpochs))
		})
	}
}

var tieredRepairs = map[string][]string{
	"file":      {"repair", "--yes", tieredEpochs},
	"partition": {"repair", "--yes", "broker-3/tier-keep-0"},
	"directory": {"repair", "--yes", "broker-3"},
	"prestart":  {"prestart", "--repair", "broker-3"},
}

func TestRepairKeepsRemoteEpochs(t *testing.T) {
	for name, args := range tieredRepairs {
		onTieredLogs(t, name, func(t *testing.T, original string) {
			for _, damaged := range []string{"junk", "", "0\n1\n4 140\n", strings.Replace(original, "2 61", "1 61", 1)} {
				put(tieredEpochs, damaged)
				runWith(t, succeeds, args...)
				requireContent(t, tieredEpochs, original)
			}
		})
	}
}

func TestRepairRefusesWithoutRemoteEpochs(t *testing.T) {
	onTieredLogs(t, "", func(t *testing.T, _ string) {
		sure(0, os.RemoveAll(remoteTopic))
		for _, damaged := range []string{"junk", ""} {
			put(tieredEpochs, damaged)
			for name, args := range tieredRepairs {
				code, stdout, stderr := kafsck(args...)
				if (code == 0) != (name == "prestart") || !strings.Contains(stdout+stderr, "remote") {
					t.Errorf("%s exits with %d, want a refusal that names the remote part:\n%s%s", name, code, stdout, stderr)
				}
				requireContent(t, tieredEpochs, damaged)
			}
			runWith(t, []int{4}, "repair", "epochs", "broker-3/tier-keep-0", "--out", "-")
			if plan := runWith(t, []int{1}, "repair", "plan", "--all", "--json", "broker-3"); strings.Contains(plan, "rewrite-epochs") {
				t.Errorf("the plan writes the file, want a refusal:\n%s", plan)
			}
		}
		text := runWith(t, succeeds, "repair", "epochs", "broker-3/tier-keep-0", "--source", "headers", "--out", "new")
		if !strings.Contains(text, "Do not install") || strings.Contains(text, "cp ") {
			t.Errorf("--source headers should warn, and print no command that installs the file:\n%s", text)
		}
	})
}

func TestRemoteEpochsFromOtherSources(t *testing.T) {
	onTieredLogs(t, "", func(t *testing.T, original string) {
		sure(0, os.RemoveAll(remoteTopic))
		sure(0, os.CopyFS("broker-4", os.DirFS("broker-3")))
		meta := strings.NewReplacer("node.id=3", "node.id=4", "directory.id", "#").Replace(contentOf("broker-3/meta.properties"))
		put("broker-4/meta.properties", meta)
		put(tieredEpochs, "junk")
		command := []string{"repair", "epochs", "broker-3/tier-keep-0", "--out", "-"}
		indexes := glob(t, "tiered", "*", "tier-keep-0-*", "*.leader_epoch_checkpoint")
		const index = "--remote-segments=tier-keep-0="
		for _, source := range []string{"--with=broker-4", index + indexes[len(indexes)-1], index + filepath.Dir(indexes[0])} {
			if got := runWith(t, succeeds, append(command, source)...); got != original {
				t.Errorf("%s gives %q, want %q", source, got, original)
			}
		}
		runWith(t, []int{4}, append(command, index+indexes[0])...) // it ends before the later epochs
	})
}

func TestShortCheckpointOfTieredLog(t *testing.T) {
	onTieredLogs(t, "", func(t *testing.T, _ string) {
		runWith(t, succeeds, "epochs", "broker-3")
		put(tieredEpochs, "0\n1\n4 140\n")
		for _, hasList := range []bool{true, false} {
			runWith(t, []int{1}, "epochs", "broker-3")
			answer := runWith(t, []int{1}, "--json", "--down", "3", "broker-3")
			if !strings.Contains(answer, string(finding.EpochFileLacksRemote)) || strings.Contains(answer, `"kind":"start"`) {
				t.Errorf("with a list of segments: %t; want the finding and no start:\n%s", hasList, answer)
			}
			sure(0, os.RemoveAll(remoteTopic))
		}
	})
}

func TestTieredLogStartStaysRemote(t *testing.T) {
	for name, starts := range map[string]string{"malformed": "junk", "impossible": "0\n1\ntier-keep 0 9000\n", "negative": "0\n1\ntier-keep 0 -5\n"} {
		onTieredLogs(t, name, func(t *testing.T, original string) {
			for _, epochs := range []string{original, "junk"} {
				put(tieredStarts, starts)
				put(tieredEpochs, epochs)
				runWith(t, succeeds, "repair", "--yes", "broker-3")
				requireContent(t, tieredEpochs, original)
				if got, _ := checkpoint.ParseOffsets([]byte(contentOf(tieredStarts))).Lookup("tier-keep", 0); got != 0 {
					t.Errorf("the log starts at %d, want 0", got)
				}
			}
		})
	}
}

// One power cut empties the file of a tiered log, and leaves another file that stops the broker.
func TestPrestartEnablesNoStartThatDeletesRemoteSegments(t *testing.T) {
	onTieredLogs(t, "", func(t *testing.T, _ string) {
		sure(0, os.RemoveAll(remoteTopic))
		put(tieredEpochs, "")
		other := put("broker-3/recovery-point-offset-checkpoint", "junk")
		runWith(t, succeeds, tieredRepairs["prestart"]...)
		requireContent(t, other, "junk")
	})
}

// kafka-delete-records cuts the file at once, and the broker is killed before it writes the new log start.
func TestNewLogStartOfTieredLogIsNoDamage(t *testing.T) {
	t.Chdir(fixture.Unpack(t, "tiered/stage1-killed"))
	put(tieredEpochs, "0\n2\n2 63\n4 105\n")
	runWith(t, succeeds, "epochs", "broker-3")
	sure(0, os.RemoveAll(remoteTopic))
	for _, cut := range []string{"0\n1\n4 105\n", "0\n1\n4 142\n"} {
		put(tieredEpochs, cut)
		runWith(t, succeeds, "epochs", "broker-3")
	}
}

func TestPlanSaysThatAnUnknownLogStartMayBeTooLow(t *testing.T) {
	t.Chdir(fixture.Unpack(t, "tiered/stage1-killed"))
	put(tieredStarts, "junk")
	put(tieredEpochs, "junk")
	plan := runWith(t, []int{1}, "repair", "--json", "broker-3")
	for _, want := range []string{"consumers get them again: tier-keep-0", "tier-keep 0 0"} {
		if !strings.Contains(plan, want) {
			t.Errorf("the plan lacks %q:\n%s", want, plan)
		}
	}
}
