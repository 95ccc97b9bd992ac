package place

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// folderWith creates a folder with the partition directory t-0. A name that ends in a slash is a directory.
func folderWith(t *testing.T, names string) string {
	dir := t.TempDir()
	for name := range strings.FieldsSeq("t-0/ " + names) {
		path := filepath.Join(dir, name)
		var err error
		if strings.HasSuffix(name, "/") {
			err = os.MkdirAll(path, 0o755)
		} else {
			err = os.WriteFile(path, nil, 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestCopiedFilesMakeNoLogDirectory(t *testing.T) {
	for names, want := range map[string]Kind{
		"":                                 Outside,
		"meta.properties":                  Partition,
		"meta.properties u-0/ lost+found/": Partition,
		"meta.properties .DS_Store":        Partition,
		"meta.properties Documents/":       Outside,
		"meta.properties .config/":         Outside,
		"meta.properties notes.txt":        Outside,
		"meta.properties backup/ __cluster_metadata-0/":               Partition,
		"meta.properties backup/ replication-offset-checkpoint":       Outside,
		"meta.properties backup/ replication-offset-checkpoint .lock": Partition,
	} {
		if got := new(Finder).Find(filepath.Join(folderWith(t, names), "t-0")).Kind; got != want {
			t.Errorf("beside %q: got kind %d, want %d", names, got, want)
		}
	}
}

func TestSegmentsStandForTheirPartitionUnlessASwapFileReplacesThem(t *testing.T) {
	const segment = "t-0/00000000000000000000.log"
	for other, want := range map[string]string{"": "t-0", segment + ".deleted": "t-0", segment + ".swap": segment} {
		dir := folderWith(t, "meta.properties "+segment+" "+other)
		got, _ := new(Finder).Directories([]string{filepath.Join(dir, segment)}, AllSegments)
		if len(got) != 1 || got[0] != filepath.Join(dir, want) {
			t.Errorf("beside %q: got %v, want %s", other, got, want)
		}
	}
}
