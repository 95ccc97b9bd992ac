package cli

import (
	"archive/tar"
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"kafsck/internal/exit"
	"kafsck/internal/fixture"
)

// severityFound runs kafsck with --json and returns the severity of the finding with a code, or "".
func severityFound(t *testing.T, code string, args ...string) string {
	_, stdout, _ := kafsck(append(args, "--json")...)
	for _, l := range lines(t, stdout) {
		if l["type"] == "finding" && l["code"] == code {
			return l["severity"].(string)
		}
	}
	return ""
}

// The lines are those of a Kafka 4.4.0 broker that filled an ext4 file system.
const (
	failedWrite = `[2026-11-01 12:45:08,019] ERROR Error while appending records to bulk-0 in dir /var/lib/kafka/node2 (LogDirFailureChannel)
java.io.IOException: No space left on device
	at java.base/sun.nio.ch.FileDispatcherImpl.write0(Native Method)
[2026-11-01 12:45:08,325] ERROR Shutdown broker because all log dirs in /var/lib/kafka/node2 have failed (LogManager)
`
	serverStarted = "[2026-11-01 12:50:00,000] INFO [KafkaRaftServer nodeId=1] Kafka Server started (KafkaRaftServer)\n"
)

func TestFullDiskInTheServerLog(t *testing.T) {
	t.Parallel()
	dir := fixture.Unpack(t, "base/R3/b1")
	for name, c := range map[string]struct{ log, want string }{
		"died":          {serverStarted + failedWrite, "damage"},
		"started again": {failedWrite + serverStarted, ""},
		"as JSON":       {serverStarted + `{"timestamp":"2026-11-01T12:55:08Z","level":"ERROR","message":"Error while appending records to bulk-0 in dir /d","exception":"java.io.IOException: No space left on device"}` + "\n", "damage"},
		"a client's id": {serverStarted + "[2026-11-01 12:55:00,000] INFO Member java.io.IOException: No space left on device has left\n", ""},
	} {
		log := filepath.Join(t.TempDir(), "server.log")
		write(t, log, c.log)
		if got := severityFound(t, "disk-full", dir, "--server-log", log); got != c.want {
			t.Errorf("%s: severity %q, want %q", name, got, c.want)
		}
		if _, stdout, _ := kafsck("--json", dir, "--server-log", log); hasStep(t, stdout, "kafsck usage ") != (c.want != "") {
			t.Errorf("%s: wrong steps: %s", name, stdout)
		}
	}
}

// packOwned packs a directory that belongs to user 1001, and lets change alter each header.
func packOwned(t *testing.T, dir string, change func(h *tar.Header)) string {
	var packed bytes.Buffer
	w := tar.NewWriter(&packed)
	err := fs.WalkDir(os.DirFS(filepath.Dir(dir)), filepath.Base(dir), func(name string, e fs.DirEntry, err error) error {
		h := &tar.Header{Name: name, Typeflag: tar.TypeDir, Mode: 0o755, Uid: 1001, Gid: 1002, ModTime: time.Unix(1_790_000_000, 0)}
		var data []byte
		if err == nil && !e.IsDir() {
			data, err = os.ReadFile(filepath.Join(filepath.Dir(dir), name))
			h.Typeflag, h.Mode, h.Size = tar.TypeReg, 0o644, int64(len(data))
		}
		if change(h); err == nil {
			err = w.WriteHeader(h)
		}
		if err == nil {
			_, err = w.Write(data)
		}
		return err
	})
	if err != nil || w.Close() != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "broker.tar")
	write(t, file, packed.String())
	return file
}

func TestOwnersInAnArchive(t *testing.T) {
	t.Parallel()
	dir := fixture.Unpack(t, "base/R3/b1")
	give := func(suffix string, gid int, mode int64) func(*tar.Header) {
		return func(h *tar.Header) {
			if strings.HasSuffix(h.Name, suffix) && h.Name != "b1" {
				h.Uid, h.Gid, h.Mode = 0, gid, h.Mode&0o111|mode
			}
		}
	}
	for name, c := range map[string]struct {
		change func(*tar.Header)
		denied bool
	}{
		"a segment of root":               {give("100.log", 0, 0o644), true},
		"a partition directory of root":   {give("orders-0", 0, 0o644), true},
		"everything restored by root":     {give("", 0, 0o644), true},
		"a checkpoint only root can read": {give("leader-epoch-checkpoint", 0, 0o600), true},
		"a checkpoint of root":            {give("leader-epoch-checkpoint", 0, 0o644), false},
		"a segment that the group writes": {give("100.log", 1002, 0o664), false},
		"a read-only copy":                {func(h *tar.Header) { h.Mode &^= 0o222 }, false},
		"a folder that root made": {func(h *tar.Header) {
			if h.Name == "b1" {
				h.Uid, h.Gid = 0, 0
			}
		}, false},
	} {
		packed, bundle := packOwned(t, dir, c.change), filepath.Join(t.TempDir(), "b1.kafsck")
		kafsck("collect", "--out", bundle, packed)
		for _, input := range []string{packed, bundle} {
			if found := severityFound(t, "file-unreadable", "check", input) != ""; found != c.denied {
				t.Errorf("%s: found in the %s: %v", name, filepath.Ext(input), found)
			}
		}
		if code, _, _ := kafsck("predict", "start", packed); (code == exit.Findings) != c.denied {
			t.Errorf("%s: predict start exits with %d", name, code)
		}
	}
}

func TestMoveToAcceptsTheMetadata(t *testing.T) {
	t.Parallel()
	stage := fixture.Unpack(t, "unclean-election/stage-b")
	metadata := filepath.Join(stage, "broker-3", "__cluster_metadata-0")
	if code, _, stderr := kafsck("usage", "--move-to", t.TempDir(), filepath.Join(stage, "broker-1"), metadata); code != 0 {
		t.Errorf("exit code %d: %s", code, stderr)
	}
}

// hasStep reports whether JSON output has a step whose command contains some text.
func hasStep(t *testing.T, output, command string) bool {
	return slices.ContainsFunc(lines(t, output), func(l map[string]any) bool {
		text, _ := l["command"].(string)
		return l["type"] == "step" && strings.Contains(text, command)
	})
}
