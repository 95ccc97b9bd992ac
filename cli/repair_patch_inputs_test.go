package cli

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"unicode/utf16"

	"kafsck/internal/exit"
)

func TestUnusablePlansAndPatchesAreRefused(t *testing.T) {
	t.Parallel()
	cluster := threeReplicas(t)
	broker := filepath.Join(cluster, "b2")
	log := filepath.Join(broker, "orders-0/00000000000000000100.log")
	damaged := sure(os.ReadFile(log))
	damaged[100] ^= 1
	write(t, log, string(damaged))
	_, file := planOn(t, []string{cluster})
	patches := filepath.Join(t.TempDir(), "patches")
	runWith(t, succeeds, "repair", "apply", file, "--patches", patches)
	flipped := sure(os.ReadFile(filepath.Join(patches, "broker-2.patch")))
	flipped[100] ^= 1
	for _, c := range []struct {
		content string
		size    int64
		advice  string
	}{
		{"", 0, "Copy it again"},
		{string(flipped), int64(len(flipped)), "Copy it again"},
		{"\x1f\x8b\x08", 3, "not compressed"},
		{"", 900 << 20, "neither a plan nor a patch"},
		{"{", 1100 << 20, "1 GiB"},
	} {
		name := filepath.Join(t.TempDir(), "x.patch")
		write(t, name, c.content)
		if err := os.Truncate(name, c.size); err != nil {
			t.Fatal(err)
		}
		if code, _, said := kafsck("repair", "apply", name, broker); code != int(exit.Refused) || !strings.Contains(said, c.advice) {
			t.Errorf("%d bytes: exit code %d: %s", c.size, code, said)
		}
	}
}

func TestPlanThatAnEditorHasSaved(t *testing.T) {
	t.Parallel()
	cluster := threeReplicas(t)
	write(t, filepath.Join(cluster, "b2/orders-0/leader-epoch-checkpoint"), "junk")
	_, file := planOn(t, []string{cluster})
	text := contentOf(file)
	wide := sure(binary.Append(nil, binary.LittleEndian, utf16.Encode([]rune("\ufeff"+text))))
	for _, saved := range []string{"\ufeff" + text, string(wide)} {
		write(t, file, saved)
		runWith(t, succeeds, "repair", "apply", file, "--patches", filepath.Join(t.TempDir(), "patches"))
	}
}

func TestFilesWithRecordsArePrivate(t *testing.T) {
	t.Parallel()
	if runtime.GOOS == "windows" {
		t.Skip("files have no modes")
	}
	cluster := threeReplicas(t)
	out := t.TempDir()
	runWith(t, succeeds, "export", cluster, "--partition", "orders-0", "--out", filepath.Join(out, "records.jsonl"))
	runWith(t, succeeds, "export", cluster, "--partition", "orders-0", "--out", filepath.Join(out, "records")+"/")
	runWith(t, succeeds, "collect", filepath.Join(cluster, "b1"), "--with-records", "--out", filepath.Join(out, "records.kafsck"))
	write(t, filepath.Join(cluster, "b2/orders-0/leader-epoch-checkpoint"), "junk")
	_, file := planOn(t, []string{cluster})
	runWith(t, succeeds, "repair", "apply", file, "--patches", filepath.Join(out, "patches"))
	for _, name := range []string{"records.jsonl", "records/orders-0.jsonl", "records.kafsck", "patches/broker-2.patch"} {
		if mode := sure(os.Stat(filepath.Join(out, name))).Mode(); mode != 0o600 {
			t.Errorf("%s has mode %v", name, mode)
		}
	}
}
