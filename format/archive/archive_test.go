package archive

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"context"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/rofs"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// open writes data to a file and opens it as an archive.
func open(t *testing.T, o *Opener, data []byte) (rofs.FS, error) {
	t.Helper()
	name := filepath.Join(t.TempDir(), "a.tar")
	if err := os.WriteFile(name, data, 0o644); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { o.Close() })
	return o.Dir(name)
}

func sample(name string) []byte { return must(os.ReadFile(filepath.Join("testdata", name))) }

func decompressed(data []byte) []byte {
	r, _, err := Decompress(bytes.NewReader(data))
	return must(io.ReadAll(must(r, err)))
}

// tarOf writes headers without data.
func tarOf(headers ...tar.Header) []byte {
	var b bytes.Buffer
	for _, h := range headers {
		must(0, tar.NewWriter(&b).WriteHeader(&h))
	}
	return append(b.Bytes(), zeros[:2*blockSize]...)
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("got error %v, want one with %q", err, text)
	}
}

// The samples come from testdata/make.sh.
func TestArchivesOfEveryTool(t *testing.T) {
	sparse, hello := make([]byte, 2<<20), []byte("hello\n")
	for i := 1; i <= 30; i++ {
		copy(sparse[i<<16:], fmt.Sprint("block ", i))
	}
	want := map[string][]byte{"plain": hello, "hard": hello, "soft": hello, "hole": make([]byte, 2<<20), strings.Repeat("n", 120) + "/sparse": sparse}
	for _, name := range strings.Fields("gnu.tgz gnu-incremental.tgz pax-0.0.tgz pax-0.1.tgz pax-1.0.tgz gnu.tar.zst gnu.tar.bz2 bsdtar.tgz bsdtar.zip python.tgz zip64.zip " +
		"gnu.tar.xz blocks.tar.xz bsdtar-padded.tar.gz bsdtar-padded.tar.bz2 bsdtar-padded.tar.zst bsdtar-padded.tar.xz bsdtar-padded.zip") {
		for _, data := range [][]byte{sample(name), decompressed(sample(name))} {
			o := &Opener{TmpDir: t.TempDir()}
			fsys, err := open(t, o, data)
			if err != nil {
				t.Errorf("%s: %v", name, err)
				continue
			}
			for file, content := range want {
				if got, err := rofs.ReadFile(fsys, "top/"+file, 4<<20); err != nil || !bytes.Equal(got, content) {
					t.Errorf("%s: %s differs: %v", name, file, err)
				} else if at := must(rofs.Stat(fsys, "top/"+file)).ModTime(); at.Unix() != 1796003528 {
					t.Errorf("%s: %s has the time %v", name, file, at)
				}
			}
			head := ReadHead(bytes.NewReader(data))
			if inPlace := !head.Compressed && !head.IsZip(); inPlace && o.spool.file != nil || o.spool.size > 200<<10 {
				t.Errorf("%s: %d bytes were spooled", name, o.spool.size)
			}
			if o.Close(); len(must(os.ReadDir(o.TmpDir))) > 0 {
				t.Errorf("%s: the spool is left", name)
			}
		}
	}
}

func TestStoredZipIsReadInPlace(t *testing.T) {
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	must(io.WriteString(must(z.CreateHeader(&zip.FileHeader{Name: `top\file`})), "hello"))
	must(0, z.Close())
	o := &Opener{}
	if got := must(rofs.ReadFile(must(open(t, o, b.Bytes())), "top/file", 9)); string(got) != "hello" || o.spool.file != nil {
		t.Errorf("got %q, spool %v", got, o.spool.file)
	}
}

func TestCutArchive(t *testing.T) {
	for _, data := range [][]byte{sample("gnu.tgz"), sample("gnu.tar.zst"), sample("gnu.tar.xz"), sample("gnu.tar.bz2"), sample("zip64.zip")} {
		for _, n := range []int{20, len(data) / 2, len(data) - 3} {
			_, err := open(t, &Opener{}, data[:n])
			wantError(t, err, "is truncated")
		}
	}
	plain := decompressed(sample("gnu.tgz"))
	for n := blockSize; n < len(bytes.TrimRight(plain, "\x00")); n += 5 * blockSize / 2 {
		_, err := open(t, &Opener{}, plain[:n])
		wantError(t, err, "is truncated")
	}
	flipped := sample("gnu.tgz")
	flipped[len(flipped)-6] ^= 1
	_, err := open(t, &Opener{}, flipped)
	wantError(t, err, "corrupt")
}

func TestNamesAndLinksStayInside(t *testing.T) {
	outside := filepath.Join(t.TempDir(), "outside")
	must(0, os.WriteFile(outside, nil, 0o644))
	link := func(name, to string) tar.Header {
		return tar.Header{Name: name, Typeflag: tar.TypeSymlink, Linkname: to}
	}
	fsys := must(open(t, &Opener{}, tarOf(tar.Header{Name: "../up"}, tar.Header{Name: "/rooted"}, link("abs", outside), link("rel", "../a.tar"), link("loop", "loop"),
		tar.Header{Name: "abs/through"}, tar.Header{Name: "hard", Typeflag: tar.TypeLink, Linkname: outside})))
	if got := Of(fsys).Skipped; !slices.Equal(got, []string{"../up", "abs/through", "hard"}) {
		t.Errorf("skipped %q", got)
	}
	for _, name := range []string{"../up", "rooted", "abs", "rel", "loop", "hard"} {
		if _, err := fsys.Open(name); (err == nil) != (name == "rooted") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestLimits(t *testing.T) {
	_, err := open(t, &Opener{}, tarOf(tar.Header{Name: "huge.log", Size: 1 << 40}))
	wantError(t, err, "limit")
	wantError(t, (&budget{members: maxMembers}).addMember(1), "500,000 members")
	b := &budget{packed: 1 << 20}
	for range 24_000 {
		if err := b.addSize("0.timeindex", 10<<20); err != nil {
			t.Fatalf("preallocated indexes are refused: %v", err)
		}
	}
	for range 17 {
		err = b.addSize("0.log", 1<<30)
	}
	wantError(t, err, "16 GiB")
}

func TestFreeSpaceIsCheckedFirst(t *testing.T) {
	defer func(real func(string) (int64, bool)) { freeSpace = real }(freeSpace)
	freeSpace = func(string) (int64, bool) { return 100, true }
	for _, name := range []string{"gnu.tgz", "zip64.zip"} {
		o := &Opener{}
		_, err := open(t, o, sample(name))
		if wantError(t, err, "--tmp-dir"); o.spool.size > 0 {
			t.Errorf("%s: %d bytes were written", name, o.spool.size)
		}
	}
}

func TestInterruptLeavesNothing(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	o := &Opener{Context: ctx, TmpDir: t.TempDir(), Progress: func(string, int64) (func(int64), func()) {
		return func(int64) { cancel() }, func() {}
	}}
	_, err := open(t, o, sample("gnu.tgz"))
	wantError(t, err, "canceled")
	if o.Close(); len(must(os.ReadDir(o.TmpDir))) > 0 {
		t.Error("the spool is left")
	}
}

// FuzzOpen checks that every file of an archive that opens can be read at its end.
func FuzzOpen(f *testing.F) {
	for _, name := range []string{"gnu.tgz", "pax-1.0.tgz", "zip64.zip"} {
		f.Add(decompressed(sample(name)))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		fsys, err := open(t, &Opener{}, data)
		if err != nil {
			return
		}
		for todo := []*member{Of(fsys).root}; len(todo) > 0; todo = todo[1:] {
			m := todo[0]
			todo = slices.AppendSeq(todo, maps.Values(m.children))
			if _, err := m.ReadAt(make([]byte, 1), m.size-1); err != nil && m.size > 0 {
				t.Errorf("%s: %v", m.name, err)
			}
		}
	})
}
