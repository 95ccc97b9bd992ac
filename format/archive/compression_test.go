package archive

import (
	"archive/zip"
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"io"
	"slices"
	"testing"

	"kafsck/internal/rofs"
)

var compressedSamples = []string{"gnu.tgz", "gnu.tar.zst", "gnu.tar.bz2", "gnu.tar.xz"}

// contentSize decompresses data and returns the size of the result.
func contentSize(data []byte) (int64, error) {
	r, _, err := Decompress(bytes.NewReader(data))
	if err != nil {
		return 0, err
	}
	return io.Copy(io.Discard, r)
}

func TestZerosAfterACompleteStream(t *testing.T) {
	for _, name := range compressedSamples {
		data := sample(name)
		size := must(contentSize(data))
		// A few zeros are the hard case, because they look like a truncated magic number.
		for _, n := range []int{3, 40_000} {
			if name == "gnu.tar.xz" && n%4 != 0 {
				continue // The xz format allows only multiples of four.
			}
			if got, err := contentSize(slices.Concat(data, zeros[:n], data, zeros[:n])); err != nil || got != 2*size {
				t.Errorf("%s twice, each with %d zeros: %d bytes, want %d: %v", name, n, got, 2*size, err)
			}
		}
		if _, err := contentSize(slices.Concat(data, zeros[:100], []byte("other bytes than zeros"))); err == nil {
			t.Errorf("%s: bytes after the padding were ignored", name)
		}
	}
}

// A download tool may allocate the whole file first, so that the missing end consists of zeros.
func TestZerosAfterAnIncompleteStream(t *testing.T) {
	for _, name := range compressedSamples {
		data := sample(name)
		for _, keep := range []int{30, len(data) / 2, len(data) - 12} {
			if _, err := open(t, &Opener{}, slices.Concat(data[:keep], zeros[:10240-keep%10240])); err == nil {
				t.Errorf("%s: its first %d bytes were accepted", name, keep)
			}
		}
	}
}

func TestXZDictionaryLimit(t *testing.T) {
	data := sample("gnu.tar.xz")
	const streamHeader, filterLZMA2, dictionary4GiB = 12, "\x21\x01", 40
	header := data[streamHeader : streamHeader+4*int(data[streamHeader])]
	header[bytes.Index(header, []byte(filterLZMA2))+len(filterLZMA2)] = dictionary4GiB
	binary.LittleEndian.PutUint32(data[streamHeader+len(header):], crc32.ChecksumIEEE(header))
	_, err := open(t, &Opener{}, data)
	wantError(t, err, "limit")
}

func TestXZMemberOfAZip(t *testing.T) {
	packed := sample("gnu.tar.xz")
	content := decompressed(packed)
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	must(must(z.CreateRaw(&zip.FileHeader{
		Name: "file", Method: 95, CRC32: crc32.ChecksumIEEE(content), CompressedSize64: uint64(len(packed)), UncompressedSize64: uint64(len(content)),
	})).Write(packed))
	must(0, z.Close())
	if got := must(rofs.ReadFile(must(open(t, &Opener{}, b.Bytes())), "file", 8<<20)); !bytes.Equal(got, content) {
		t.Error("the content differs")
	}
}

func TestDamagedStoredZipMember(t *testing.T) {
	for _, name := range []string{"stored.zip", "stored-streamed.zip"} {
		data := sample(name)
		if _, err := open(t, &Opener{}, data); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		data[bytes.Index(data, []byte("hello"))] ^= 1
		_, err := open(t, &Opener{}, data)
		wantError(t, err, `corrupt (member "top/plain"`)
	}
}
