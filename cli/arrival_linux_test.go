package cli

import (
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/exit"
	"kafsck/internal/fixture"
)

// healedFleet is a cluster whose old leader has truncated 100 records, and the folder of its server logs.
func healedFleet(t *testing.T) (f *fleet, logs string) {
	f = newFleet(t, "unclean-election", "stage-c")
	f.run("1", "2", "3")
	return f, fixture.Unpack(t, "server-logs/unclean-election")
}

func TestRecoverFetchesTheServerLogsOfItsNodes(t *testing.T) {
	t.Parallel()
	f, logs := healedFleet(t)
	write(t, f.path("nodes.txt"), strings.ReplaceAll(contentOf(f.path("nodes.txt")), "\n", " "+logs+"\n"))
	_, out, _ := f.kafsck(recoverArgs()...)
	f.requires(strings.Join(strings.Fields(out), " "), "Fetched the server logs", "100 committed records", "!NOT READ", "!journalctl")
	for _, path := range glob(t, f.desk, "incident-1/stated-1/*/server-logs/broker-1/*") {
		if !strings.Contains(filepath.Base(path), "broker-1") {
			t.Errorf("broker 1 has sent %s", path)
		}
	}
}

func TestRecoverAsksOnceForServerLogs(t *testing.T) {
	exhaustiveInParallel(t)
	f, logs := healedFleet(t)
	f.requires(f.recover(exit.Findings), "journalctl", "docker logs", "kubectl logs", "!CLOSED")
	f.requires(f.recover(0), "CLOSED", "!journalctl")
	f.requires(f.recover(0, "--server-log", logs), "do not use --server-log", "incident-1/evidence-1")
}
