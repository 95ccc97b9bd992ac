package logdir

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/logtest"
)

func TestOwnFiles(t *testing.T) {
	const a, b = ".kafsck-0123456789abcdef", ".kafsck-fedcba9876543210"
	for _, row := range []struct {
		rule  string
		files map[string]int
		want  []OwnFile
	}{
		{"Kafka's files and foreign ones do not count", map[string]int{"data/notes.txt": 5, "data.old/x": 5}, nil},
		{"Each file of prestart is an entry", map[string]int{"data/prestart-1-a.kafsck": 5, "data/prestart-1-b.kafsck.partial": 7},
			[]OwnFile{{Path: "prestart-1-b.kafsck.partial", Bytes: 7}, {Path: "prestart-1-a.kafsck", Bytes: 5}}},
		{"Hidden files are added up for each repair",
			map[string]int{"data/.originals" + a + ".journal.json": 2, "data/.originals" + a + ".old.t-0%2F0.log": 7, "data/.originals" + a + ".state-done": 0,
				"data/.originals-1" + b + ".journal.json": 3, "data/.originals-1" + b + ".state-move": 0},
			[]OwnFile{{Path: ".originals" + a + ".*", Bytes: 9, IsBackup: true}, {Path: ".originals-1" + b + ".*", Bytes: 3, IsBackup: true, IsUnfinished: true}}},
		{"Folders beside the directory count, also that of one partition",
			map[string]int{"data" + a + "/old/t-0/0.log": 7, "data" + a + "/journal.json": 2, "data.t-0" + b + "/state-undo": 0},
			[]OwnFile{{Path: "ROOT/data" + a, Bytes: 9, IsBackup: true}, {Path: "ROOT/data.t-0" + b, IsBackup: true, IsUnfinished: true}}},
		{"Those of other log directories do not", map[string]int{"data2" + a + "/journal.json": 2, "data.2" + a + "/journal.json": 2}, nil},
	} {
		t.Run(row.rule, func(t *testing.T) {
			root := logtest.Dir(t, "broker 1 dir=data ; topic t-0 ; segment 0 ; batch")
			for name, size := range row.files {
				file := filepath.Join(root, name)
				must(t, os.MkdirAll(filepath.Dir(file), 0o700))
				must(t, os.WriteFile(file, make([]byte, size), 0o600))
			}
			c, err := Discover([]string{filepath.Join(root, "data")}, Options{})
			must(t, err)
			defer c.Close()
			got := OwnFiles(c.LogDirs()[0])
			for i := range got {
				got[i].Path = strings.Replace(got[i].Path, filepath.Dir(c.LogDirs()[0].HostPath), "ROOT", 1)
			}
			if !slices.Equal(got, row.want) {
				t.Errorf("got %+v, want %+v", got, row.want)
			}
		})
	}
}
