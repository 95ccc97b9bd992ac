package rofs

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"testing"
)

func TestSparseIndexReadsAsItIs(t *testing.T) {
	const size = 1<<20 + 5
	for _, positions := range [][]int64{{}, {0}, {0, 70000}, {size - 1}} {
		dir := t.TempDir()
		f, err := os.Create(filepath.Join(dir, "0.timeindex"))
		if err != nil {
			t.Fatal(err)
		}
		want := make([]byte, size)
		for _, at := range positions {
			want[at] = 1
			if _, err := f.WriteAt([]byte{1}, at); err != nil {
				t.Fatal(err)
			}
		}
		if err := f.Truncate(size); err != nil {
			t.Fatal(err)
		}
		f.Close()
		fsys, err := Dir(dir)
		if err != nil {
			t.Fatal(err)
		}
		defer Close(fsys)
		r, err := fsys.Open("0.timeindex")
		if err != nil {
			t.Fatal(err)
		}
		defer r.Close()
		got := bytes.Repeat([]byte{9}, size+10)
		if n, err := r.ReadAt(got, 0); n != size || err != io.EOF || !bytes.Equal(got[:n], want) {
			t.Errorf("data at %v: read %d bytes, %v", positions, n, err)
		}
	}
}
