package logdir

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"kafsck/format/checkpoint"
	"kafsck/internal/fixture"
	"kafsck/internal/rofs"
)

// FuzzDiscover: whatever the names are, every file below the root is in exactly one place of the
// case, or below a folder that is listed as unknown, and nothing panics.
func FuzzDiscover(f *testing.F) {
	f.Add(strings.Join(twoBrokers, "\n"))
	f.Add("t-0/D0.log\nt-0/D0.log.swap\nt-0/D0.timeindex.cleaned\nt-0/foo.log\nt-0/D0.index/x")
	f.Add("a-1/b-2/c-3/D0.log\na-1/meta.properties\na-1/__cluster_metadata-1/D0.log\nD0.log/x\n.lock")
	f.Fuzz(func(t *testing.T, text string) {
		m := fstest.MapFS{}
		lines := strings.Split(text, "\n")
		for name, file := range tree(lines[:min(len(lines), 60)]...) {
			if fs.ValidPath(name) && name != "." {
				m[name] = file
			}
		}
		for name := range m {
			for dir := path.Dir(name); dir != "."; dir = path.Dir(dir) {
				if f, ok := m[dir]; ok && !f.Mode.IsDir() {
					delete(m, dir) // both a file and a folder
				}
			}
		}
		c, err := DiscoverFS(rofs.FromFS(m), "x", Options{})
		if err != nil {
			t.Fatal(err)
		}
		places := map[string]int{}
		put := func(files ...*File) {
			for _, f := range files {
				if f != nil {
					places[f.Path]++
				}
			}
		}
		put(c.Unknown...)
		for _, b := range c.Brokers {
			for _, d := range b.Dirs {
				for f := range d.AllFiles() {
					put(f)
				}
				parts := d.Partitions
				if d.Metadata != nil {
					parts = append(parts[:len(parts):len(parts)], d.Metadata)
				}
				for _, p := range parts {
					for _, s := range p.Segments {
						put(s.Log, s.Index, s.TimeIndex, s.TxnIndex, s.Snapshot)
					}
					for _, f := range []*File{p.EpochsFile, p.MetaFile, p.QuorumStateFile} {
						if f != nil && f.Why == "" { // otherwise the field only says that it exists, and Unknown has to list it
							put(f)
						}
					}
					put(p.Snapshots...)
					put(p.DeletedSnapshots...)
					put(p.Unknown...)
				}
			}
		}
		if len(c.Brokers) == 1 && c.Brokers[0].Dirs[0].Bare && c.Brokers[0].Dirs[0].Root == "." && len(c.Brokers[0].Dirs[0].Partitions) == 1 && strings.HasPrefix(c.Brokers[0].Dirs[0].Partitions[0].Dir, "x") {
			return // the root is a partition itself, shown by its name
		}
		for name, f := range m {
			if f.Mode.IsDir() {
				continue
			}
			n := 0
			for dir := name; dir != "."; dir = path.Dir(dir) {
				n += places[dir]
			}
			if n != 1 {
				t.Errorf("%q is in %d places:\n%s", name, n, summary(c))
			}
		}
	})
}

// FuzzBareCheckpoint gives a file as the only PATH, under several names. It is either read as the parser of
// leader-epoch-checkpoint reads it, or reported. A well-formed one is read under any name.
func FuzzBareCheckpoint(f *testing.F) {
	for _, kind := range []string{"leader-epoch-checkpoint", "replication-offset-checkpoint"} {
		fixture.Seeds(f, kind, func(b []byte) { f.Add(b) })
	}
	f.Add([]byte("0\n2147483647\n0 0\n"))
	dir := f.TempDir()
	f.Fuzz(func(t *testing.T, text []byte) {
		want := checkpoint.ParseEpochs(text)
		for _, name := range []string{"leader-epoch-checkpoint", "leader-epoch-checkpoint.b1", "epochs.txt"} {
			file := filepath.Join(dir, name)
			if err := os.WriteFile(file, text, 0o600); err != nil {
				t.Fatal(err)
			}
			got := readBareCheckpoint(t, file)
			if got == nil {
				if len(text) > 0 && want.Malformed == nil {
					t.Errorf("%s is well-formed, but was not read", name)
				}
				continue
			}
			if !slices.Equal(got.Entries, want.Entries) || (got.Malformed == nil) != (want.Malformed == nil) {
				t.Errorf("%s: got %+v, want %+v", name, got, want)
			}
			if cap(got.Entries) > len(text) {
				t.Errorf("%s: %d bytes took room for %d entries", name, len(text), cap(got.Entries))
			}
		}
	})
}

// readBareCheckpoint returns nil for a file that is reported as unusable.
func readBareCheckpoint(t *testing.T, file string) *checkpoint.EpochFile {
	opener := new(Opener)
	defer opener.Close()
	c, err := Discover([]string{file}, Options{Opener: opener, BareCheckpoints: true})
	if err != nil {
		return nil
	}
	defer c.Close()
	for p := range c.AllPartitions() {
		if p.Epochs != nil {
			return p.Epochs
		}
	}
	if len(c.Brokers) > 0 && len(c.Errors) == 0 { // without a broker, the caller says that there is no Kafka data
		t.Errorf("%s is neither read nor reported", file)
	}
	return nil
}
