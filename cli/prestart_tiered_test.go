package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/fixture"
)

// One power cut empties the epochs of a tiered log, and damages the log start that would have proved its remote part.
func TestPrestartEnablesNoStartWithoutLogStartAndRemoteEpochs(t *testing.T) {
	for name, starts := range map[string]string{"malformed": "junk", "impossible": "0\n1\ntier-keep 0 9000\n"} {
		onTieredLogs(t, name, func(t *testing.T, _ string) {
			sure(0, os.RemoveAll(remoteTopic))
			put(tieredEpochs, "")
			put(tieredStarts, starts)
			other := put("broker-3/recovery-point-offset-checkpoint", "junk")

			_, _, stderr := kafsck(tieredRepairs["prestart"]...)
			requireContent(t, other, "junk")
			requireContent(t, tieredStarts, starts)
			if want := "remote segments that this log may have"; !strings.Contains(stderr, want) {
				t.Errorf("standard error lacks %q:\n%s", want, stderr)
			}
		})
	}
}

// Kafka does not start while the disk with its metadata log is offline.
func TestPrestartEnablesNoStartThatDeletesRemoteSegmentsOfAnotherDisk(t *testing.T) {
	for epochs, wantRepair := range map[string]bool{"": false, "junk": true} { // Kafka takes the disk with junk offline
		dir := fixture.Unpack(t, "topic-kinds/broker-1")
		sure(0, os.RemoveAll(filepath.Join(dir, "__remote_log_metadata-0")))
		put(filepath.Join(dir, "tiered-0", "leader-epoch-checkpoint"), epochs)
		disk := t.TempDir()
		sure(0, os.Rename(filepath.Join(dir, "__cluster_metadata-0"), filepath.Join(disk, "__cluster_metadata-0")))
		meta := strings.Replace(contentOf(filepath.Join(dir, "meta.properties")), "directory.id", "#", 1)
		put(filepath.Join(disk, "meta.properties"), meta)
		other := put(filepath.Join(disk, "recovery-point-offset-checkpoint"), "junk")

		out := runWith(t, succeeds, "prestart", "--repair", dir, disk)
		if got := contentOf(other) != "junk"; got != wantRepair {
			t.Errorf("with the epochs %q, the other disk was repaired: %t, want %t\n%s", epochs, got, wantRepair, out)
		}
	}
}

// The broker starts either way, and deletes the remote segments once it leads. With a log start above the end, it would
// delete the local ones too (LogLoader.deleteSegmentsIfLogStartGreaterThanLogEnd).
func TestPrestartSavesLocalSegmentsWithoutRemoteEpochs(t *testing.T) {
	t.Chdir(fixture.Unpack(t, "topic-kinds/broker-1"))
	sure(0, os.RemoveAll("__remote_log_metadata-0"))
	const starts, epochs = "log-start-offset-checkpoint", "tiered-0/leader-epoch-checkpoint"
	put(epochs, "")
	put(starts, strings.Replace(contentOf(starts), "\ntiered 0 0\n", "\ntiered 0 9000\n", 1))

	_, stdout, stderr := kafsck("prestart", "--repair", ".")
	if got := contentOf(starts); !strings.Contains(got, "\ntiered 0 0\n") || !strings.Contains(stdout, starts) {
		t.Errorf("want tiered-0 repaired to start at 0, got:\n%s%s", stdout, got)
	}
	if want := "deletes remote segments"; !strings.Contains(stderr, want) {
		t.Errorf("standard error lacks %q:\n%s", want, stderr)
	}
	requireContent(t, epochs, "")
}

// A broker that has led such a log looks as if retention had deleted the remote part.
func TestTheNextVerdictNamesALogThatStartedWithoutItsRemoteEpochs(t *testing.T) {
	t.Chdir(fixture.Unpack(t, "topic-kinds/broker-1"))
	sure(0, os.RemoveAll("__remote_log_metadata-0"))
	const epochs = "tiered-0/leader-epoch-checkpoint"
	intact := contentOf(epochs)
	put(epochs, "")
	runWith(t, succeeds, "prestart", "--repair", ".")

	for content, wantWarning := range map[string]bool{"": true, intact: false} {
		put(epochs, content)
		_, stdout, _ := kafsck("--json", ".")
		if got := strings.Contains(stdout, "deletes the remote segments of tiered-0"); got != wantWarning {
			t.Errorf("with the epochs %q, the verdict names the log: %t, want %t", content, got, wantWarning)
		}
	}
}
