package historytest

import (
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kafsck/cli"
	"kafsck/internal/fixture"
	"kafsck/internal/sweep"
)

// faultsOfAnInput is how many faults a drawn run tries on each input. An ordinary run takes those that once broke a law.
const faultsOfAnInput = 6

func TestOneDamagedCheckpoint(t *testing.T) {
	usual := map[string]string{"missed": cleanerFile, "purged": logStartsFile, "unshared-deletions": logStartsFile}
	hasNoDisks := func(name string) bool { return strings.HasPrefix(name, "release") }
	recordings := slices.DeleteFunc(fixture.All(t), hasNoDisks)
	for _, name := range sweep.Cases([]string{"missed", "purged", "unshared-deletions"}, recordings, 12) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			root := fixture.Unpack(t, name)
			for _, disks := range clustersIn(t, root) {
				h := &History{Disks: disks, Scratch: t.TempDir()}
				h.Kafsck = func(args ...string) (Output, error) { return Capture(cli.Main, args), nil }
				all, err := CheckpointFaults(disks)
				if err != nil {
					t.Fatal(err)
				}
				ofFile := slices.DeleteFunc(slices.Clone(all), func(f CheckpointFault) bool { return filepath.Base(f.File) != usual[name] })
				for _, f := range sweep.Cases(ofFile, all, faultsOfAnInput) {
					var result Result
					if err := h.CheckCheckpoint(&result, f); err != nil || len(result.Violations) > 0 {
						t.Errorf("%s: want no broken law, got %v, error %v", strings.TrimPrefix(disks, root), result.Violations, err)
					}
				}
			}
		})
	}
}

// clustersIn returns the folders of a recording whose entries are the log directories of one moment.
func clustersIn(t *testing.T, root string) (clusters []string) {
	err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() {
			return err
		}
		nodes, err := filepath.Glob(filepath.Join(path, "broker-*", "meta.properties"))
		if len(nodes) == 0 {
			return err
		}
		clusters = append(clusters, path)
		return fs.SkipDir
	})
	if err != nil {
		t.Fatal(err)
	}
	return clusters
}
