package bundle

import (
	"archive/zip"
	"bytes"
	"encoding/hex"
	"io"
	"math/rand/v2"
	"testing"

	"github.com/klauspost/compress/zstd"
)

func noise(size int) []byte {
	data := make([]byte, size)
	rand.NewChaCha8([32]byte{}).Read(data)
	return data
}

func sectionOf(file []byte) *io.SectionReader {
	return io.NewSectionReader(bytes.NewReader(file), 0, int64(len(file)))
}

func TestPackedBatchesSurviveAResumedCollection(t *testing.T) {
	text := bytes.Repeat([]byte("a record "), sampleBytes)
	members := []struct {
		data   []byte
		method uint16
	}{{text, zstd.ZipMethodWinZip}, {noise(4 * sampleBytes), zip.Store}, {hex.AppendEncode(nil, noise(2*sampleBytes)), zstd.ZipMethodWinZip}}
	var file bytes.Buffer
	w := NewWriter(&file, Header{WithRecords: true})
	for _, m := range members {
		w.AddBulk("raw", m.data, 1000)
	}
	w.AddListing(&Listing{Path: "t-0"})
	w, size, _ := Resume(bytes.NewReader(file.Bytes()), &file)
	if w == nil || size != int64(file.Len()) {
		t.Fatalf("resumed after %d bytes, want all %d", size, file.Len())
	}
	if _, err := w.Close(new(Index)); err != nil {
		t.Fatal(err)
	}
	b, err := Open(sectionOf(file.Bytes()), "b")
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range members {
		got, err := b.Read(Ref(i + 1))
		if method := b.members[i+1].method; !bytes.Equal(got, want.data) || method != want.method {
			t.Errorf("member %d: %d bytes with method %d (%v), want its %d bytes with method %d", i+1, len(got), method, err, len(want.data), want.method)
		}
	}
}

func TestLiteralsFramesAreZstd(t *testing.T) {
	sizes := []int{maxBlockBytes - 1, maxBlockBytes, maxBlockBytes + 1, 2*maxBlockBytes + 40}
	for size := 1; size < 5000; size += 1 + size/16 {
		sizes = append(sizes, size)
	}
	var p packer
	for _, symbols := range []int{1, 2, 3, 26, 128, 200, 256} {
		for _, size := range sizes {
			data := noise(size)
			for i, b := range data {
				data[i] = byte(int(b) % symbols)
			}
			frame := p.withHuffman(data)
			isSame := false
			err := unpack(frame.method, bytes.NewReader(frame.bytes), func(got []byte) { isSame = bytes.Equal(got, data) })
			if !isSame {
				t.Fatalf("%d bytes of %d symbols unpack to other bytes (%v), want the same", size, symbols, err)
			}
		}
	}
}

func TestAMemberCannotExpandWithoutLimit(t *testing.T) {
	bomb := packers.Get().(*packer).pack(make([]byte, MaxMember+1), 0)
	if err := unpack(bomb.method, bytes.NewReader(bomb.bytes), func([]byte) {}); err == nil {
		t.Error("a member above the limit was unpacked, want an error")
	}
}

type textMemo map[string]string

func (m textMemo) Store(_, key string, value any) { m[key] = value.(string) }

func (m textMemo) Load(_, key string, into any) (found bool) {
	*into.(*string), found = m[key]
	return found
}

func TestARememberedBundleIsStillChecked(t *testing.T) {
	var out bytes.Buffer
	w := NewWriter(&out, Header{WithRecords: true})
	w.AddBulk("raw", noise(int(worthRemembering)), 0)
	if _, err := w.Close(new(Index)); err != nil {
		t.Fatal(err)
	}
	file := out.Bytes()
	memo := textMemo{}
	for _, at := range []int{len(file) / 2, len(file) - 1} {
		if _, err := OpenWith(sectionOf(file), "b", memo); err != nil || len(memo) != 1 {
			t.Fatalf("%d bundles are remembered (%v), want the intact one", len(memo), err)
		}
		file[at] ^= 1
		if _, err := OpenWith(sectionOf(file), "b", memo); err == nil {
			t.Errorf("a flipped bit at %d went unnoticed, want an error", at)
		}
		file[at] ^= 1
	}
}
