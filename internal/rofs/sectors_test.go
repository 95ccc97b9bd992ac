package rofs

import (
	"bytes"
	"crypto/rand"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
)

// dyingFile returns a tree with the file "log", whose given sectors fail. failures counts the failed attempts.
func dyingFile(t *testing.T, size int, sectors ...int64) (fsys FS, content []byte, failures *int) {
	dir, content, failures := t.TempDir(), make([]byte, size), new(int)
	rand.Read(content)
	if err := os.WriteFile(filepath.Join(dir, "log"), content, 0o644); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(FaultOnDisk(func(_ string, pos, length int64) error {
		if slices.ContainsFunc(sectors, func(s int64) bool { return pos < (s+1)*sectorBytes && s*sectorBytes < pos+length }) {
			*failures++
			return syscall.EIO
		}
		return nil
	}))
	fsys, err := Dir(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { Close(fsys) })
	return fsys, content, failures
}

func TestABadSectorCostsOnlyThatSector(t *testing.T) {
	const size = 9*sectorBytes + 100
	fsys, want, failures := dyingFile(t, size, 2, 3, 9)
	f, err := fsys.Open("log")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	got := make([]byte, size)
	if n, err := f.ReadAt(got, 10); n != 2*sectorBytes-10 || !IsBadSectors(err) || !errors.Is(err, syscall.EIO) {
		t.Fatalf("a plain read returned %d bytes and %v", n, err)
	}

	bad := []Range{{2 * sectorBytes, 4 * sectorBytes}, {9 * sectorBytes, size}}
	for _, r := range bad {
		clear(want[r.From:r.To])
	}
	filled := ZeroFilled(fsys, func(string, Range) bool { return true })
	if got, err := ReadFile(filled, "log", size); err != nil || !bytes.Equal(got, want) {
		t.Fatalf("the file with zeros differs, or %v", err)
	}
	if files := BadFiles(); len(files) != 1 || !slices.Equal(files[0].Ranges, bad) {
		t.Errorf("bad files: %v", files)
	}

	*failures = 0
	again, err := filled.Open("log")
	if err != nil {
		t.Fatal(err)
	}
	defer again.Close()
	for pos := 0; pos < size; pos += 1000 {
		n, err := again.ReadAt(got[:5000], int64(pos))
		if end := min(pos+5000, size); !bytes.Equal(got[:n], want[pos:end]) || (err == io.EOF) != (pos+5000 > size) {
			t.Errorf("at %d: %d bytes, %v", pos, n, err)
		}
	}
	if *failures > 0 {
		t.Errorf("known bad sectors were tried %d more times", *failures)
	}
}

func TestManyBadSectorsStopTheRun(t *testing.T) {
	var sectors []int64
	for s := range int64(4 * MaxBadSectors) {
		sectors = append(sectors, s)
	}
	fsys, _, failures := dyingFile(t, len(sectors)*sectorBytes, sectors...)
	var cause error
	WatchDisks(func(err error) { cause = err })
	_, err := ReadFile(ZeroFilled(fsys, func(string, Range) bool { return true }), "log", 1<<20)
	if !errors.Is(err, ErrFailingDisk) || cause != ErrFailingDisk || *failures > MaxBadSectors+2 {
		t.Errorf("%v, stopped by %v after %d failures", err, cause, *failures)
	}
}
