package demodata

import (
	"archive/zip"
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"

	"kafsck/internal/fixture"
)

// exampleSources maps each example to its folder in testdata/fixtures.
var exampleSources = map[string]string{
	"healthy":         "unlimited-retention/stopped",
	"power-cut":       "recovery-power-loss/power",
	"deleted-topic":   "way-back/deleted/deleted",
	"recreated-topic": "way-back/deleted/recreated",
	"stranded-groups": "recovery-unclean-election/incident",
	"restored":        "release-ffbeac85-receipt",
}

// walkSource visits the files of an example's source, without the preallocated indexes of the metadata log.
func walkSource(t *testing.T, example string, visit func(name string, data []byte, info fs.FileInfo)) {
	t.Helper()
	root := fixture.Unpack(t, exampleSources[example])
	err := fs.WalkDir(os.DirFS(root), ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		info, err := e.Info()
		if err != nil || strings.HasSuffix(name, "index") && info.Size() > 1<<20 {
			return err
		}
		data, _ := read(t, filepath.Join(root, name))
		visit(name, data, info)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func packExamples(t *testing.T) {
	t.Helper()
	must := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	var buf bytes.Buffer
	w := zip.NewWriter(&buf)
	for _, example := range Examples {
		walkSource(t, example, func(name string, data []byte, info fs.FileInfo) {
			f, err := w.CreateHeader(&zip.FileHeader{Name: example + "/" + name, Modified: info.ModTime().UTC()})
			must(err)
			_, err = f.Write(data)
			must(err)
		})
	}
	must(w.Close())
	encoder, err := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedBestCompression))
	must(err)
	must(os.WriteFile("examples.zip.zst", encoder.EncodeAll(buf.Bytes(), nil), 0o644))
}

func TestExamplesAreTheRecordings(t *testing.T) {
	if *update {
		packExamples(t)
		return
	}
	for _, example := range Examples {
		files, err := Example(example)
		if err != nil {
			t.Fatal(err)
		}
		walkSource(t, example, func(name string, want []byte, info fs.FileInfo) {
			got, err := fs.ReadFile(files, name)
			if err != nil || !bytes.Equal(got, want) {
				t.Fatalf("%s/%s differs from the recording: %v", example, name, err)
			}
			if stat, _ := fs.Stat(files, name); stat.ModTime().Unix() != info.ModTime().Unix() {
				t.Errorf("%s/%s has the time %s, want %s", example, name, stat.ModTime(), info.ModTime())
			}
		})
	}
}
