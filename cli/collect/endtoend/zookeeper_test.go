package endtoend

import (
	"bytes"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"kafsck/format/bundle"
	"kafsck/internal/fixture"
)

func TestZooKeeperBundles(t *testing.T) {
	root := fixture.Unpack(t, "zookeeper-clusters")
	secret := regexp.MustCompile(`lab-only-secret|payroll|salt=|stored_key|encryptedPassword|digest`)
	for _, release := range []string{"2.8.2", "3.9.1"} {
		stage := filepath.Join(root, release, "incident")
		var original []byte
		filepath.WalkDir(stage+"/zookeeper", func(path string, e os.DirEntry, _ error) error {
			if !e.IsDir() {
				original = append(original, must(os.ReadFile(path))...)
			}
			return nil
		})
		for _, kind := range strings.Split(secret.String(), "|") {
			if !bytes.Contains(original, []byte(kind)) {
				t.Errorf("%s: the recording has no %s to leave out", release, kind)
			}
		}
		if found := secret.FindAll(unpacked(t, stage+"/zookeeper", "--with-records"), 5); found != nil {
			t.Errorf("%s: the bundle holds %q", release, found)
		}

		bundles := collectAll(t, stage)
		sameLines(t, release, kafsck(t, "--json", bundles).lines(conclusions...), kafsck(t, "--json", stage).lines(conclusions...))
		history := []string{"leadership", "unclean-election"}
		want := kafsck(t, "history", "--json", stage).lines(history...)
		if len(want) == 0 {
			t.Errorf("%s: the directories have no history", release)
		}
		sameLines(t, release+" history", kafsck(t, "history", "--json", bundles).lines(history...), want)

		// Only the bundle with ZooKeeper's data has a version that earlier releases refuse.
		for _, name := range must(filepath.Glob(bundles + "/*")) {
			data := must(os.ReadFile(name))
			b := must(bundle.Open(io.NewSectionReader(bytes.NewReader(data), 0, int64(len(data))), name))
			if (b.Version == 3) != (filepath.Base(name) == "zookeeper.kafsck") {
				t.Errorf("%s has version %d", name, b.Version)
			}
		}
	}
}

// A bundle must show the same damage as the files, and none of the damaged bytes.
func TestDamagedZooKeeperInABundle(t *testing.T) {
	type place struct{ Code, Severity, File string }
	places := func(path string) (out []place) {
		for _, l := range kafsck(t, "check", "--json", path).lines("finding") {
			var p place
			if json.Unmarshal([]byte(l.text), &p); strings.HasPrefix(p.Code, "zookeeper-") {
				out = append(out, place{p.Code, p.Severity, filepath.Base(p.File)})
			}
		}
		return out
	}
	overwrite := func(b []byte) []byte { copy(b[300:], "SECRET-junk"); return b }
	for name, c := range map[string]struct {
		files  string
		damage func([]byte) []byte
	}{
		"log":                {"log.*", overwrite},
		"header of a log":    {"log.*", func(b []byte) []byte { copy(b, "SECRET"); return b }},
		"end of a log":       {"log.*", func(b []byte) []byte { return append(b, "SECRET-junk SECRET-junk"...) }},
		"snapshot":           {"snapshot.*", overwrite},
		"truncated snapshot": {"snapshot.*", func(b []byte) []byte { return b[:len(b)/2] }},
	} {
		stage := filepath.Join(fixture.Unpack(t, "zookeeper-clusters"), "2.8.2/healed")
		newest := slices.Max(must(filepath.Glob(stage + "/zookeeper/version-2/" + c.files)))
		write(t, newest, c.damage(must(os.ReadFile(newest))))
		if got, want := places(collectAll(t, stage)), places(stage); len(want) == 0 || !slices.Equal(got, want) {
			t.Errorf("%s: the bundles have %v, the directories %v", name, got, want)
		}
		if bytes.Contains(unpacked(t, stage+"/zookeeper"), []byte("SECRET")) {
			t.Errorf("%s: the bundle holds the damaged bytes", name)
		}
	}
}

func TestDataLogDirAlone(t *testing.T) {
	logs := fixture.Unpack(t, "zookeeper-clusters/3.9.1/healed/zookeeper/datalog")
	must(0, os.Remove(logs+"/version-2/log.1"))
	kafsck(t, "collect", logs, "--out", t.TempDir()+"/zookeeper.kafsck").want(t, 2, "give its dataDir and its dataLogDir")
}
