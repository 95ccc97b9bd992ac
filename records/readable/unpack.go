package readable

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/pierrec/lz4/v4"

	"kafsck/batch"
	"kafsck/records/jsonpath"
	"kafsck/records/registry"
)

// MaxUnpacked is the size in bytes up to which a value is unpacked.
const MaxUnpacked = 16 << 20

var causeTooLarge = registry.Cause(fmt.Sprintf("a compressed value above the limit of %d MiB unpacked", MaxUnpacked>>20))

// format is a way to compress a value.
type format struct {
	name, magic string
	// unpack returns bytes that are valid until the unpacker's next use, and with an error those that came before it. It is
	// nil if kafsck only recognises the format.
	unpack func(*unpacker, []byte) ([]byte, error)
}

var formats = []format{
	{"gzip", "\x1f\x8b\x08", asBatch(batch.Gzip)},
	{"zstd", "\x28\xb5\x2f\xfd", asBatch(batch.Zstd)},
	{"lz4", "\x04\x22\x4d\x18", (*unpacker).unpackLZ4},
	{"lz4", "\x02\x21\x4c\x18", (*unpacker).unpackLZ4}, // the legacy frame
	{"snappy", "\x82SNAPPY\x00", asBatch(batch.Snappy)},
	{"lz4-java's block stream", "LZ4Block", nil},
	{"framed snappy", "\xff\x06\x00\x00sNaPpY", nil},
	{"xz", "\xfd7zXZ\x00", nil},
	{"bzip2", "BZh91AY&SY", nil},
	{"zip", "PK\x03\x04", nil},
}

// zlibFormat has no magic: see beginsLikeZlib.
var zlibFormat = format{name: "zlib", unpack: (*unpacker).inflate}

// skippableMagic follows one of the bytes 0x50 to 0x5f in a frame of zstd or LZ4 that has no content.
const skippableMagic = "\x2a\x4d\x18"

// formatStarts has the first byte of each format, and formatPairs a bit for its first two. With the former, the usual case of
// MayBeCompressed is small enough to be inlined.
var formatStarts, formatPairs = func() (starts [256]bool, pairs [256][4]uint64) {
	add := func(first, second byte) {
		starts[first] = true
		pairs[first][second/64] |= 1 << (second % 64)
	}
	for _, f := range formats {
		add(f.magic[0], f.magic[1])
	}
	for first := byte(0x50); first <= 0x5f; first++ {
		add(first, skippableMagic[0])
	}
	for method := byte(8); method <= usualZlibMethod; method += 0x10 {
		for flags := range 256 {
			if isZlibHeader(method, byte(flags)) {
				add(method, byte(flags))
			}
		}
	}
	return starts, pairs
}()

// MayBeCompressed is a quick test of a value. If it is false, and registry.MayBeFramed is false for the key and the value, a
// record has no content that its stored bytes lack.
func MayBeCompressed(b []byte) bool { return len(b) > 0 && formatStarts[b[0]] && hasFormat(b) }

func hasFormat(b []byte) bool {
	return len(b) > 1 && formatPairs[b[0]][b[1]/64]>>(b[1]%64)&1 != 0 && formatOf(b) != nil
}

// afterSkippable returns what follows the skippable frames at the start of b.
func afterSkippable(b []byte) []byte {
	const header = 8
	for len(b) > header && b[0]>>4 == 5 && string(b[1:4]) == skippableMagic {
		size := header + int64(binary.LittleEndian.Uint32(b[4:]))
		if size >= int64(len(b)) {
			break
		}
		b = b[size:]
	}
	return b
}

func formatOf(b []byte) *format {
	if beginsLikeZlib(b) {
		return &zlibFormat
	}
	b = afterSkippable(b)
	const bzip2Bytes = len("BZh91AY&SY")
	if len(b) >= bzip2Bytes && string(b[:3]) == "BZh" {
		b = append([]byte("BZh9"), b[4:bzip2Bytes]...) // The digit is the level of compression.
	}
	for i, f := range formats {
		if len(b) >= len(f.magic) && string(b[:len(f.magic)]) == f.magic {
			return &formats[i]
		}
	}
	return nil
}

// unpacked returns the form of a value that is compressed, or is JSON in the framing of AWS Glue.
func unpacked(stored []byte) *Form {
	payload, isGlue := registry.GluePayload(stored)
	switch {
	case isGlue && MayBeCompressed(payload):
		return formatOf(payload).form(payload, "AWS Glue, ")
	case isGlue && jsonpath.Valid(payload):
		return &Form{Label: "AWS Glue", content: payload}
	case MayBeCompressed(stored):
		return formatOf(stored).form(stored, "")
	}
	return nil
}

func (f *format) form(b []byte, framing string) *Form {
	label := framing + f.name
	if f.unpack == nil {
		return &Form{Label: label + ", not unpacked", cause: registry.Cause("a value compressed with " + f.name + ", which kafsck does not unpack")}
	}
	u := unpackers.Get().(*unpacker)
	defer unpackers.Put(u)
	content, err := f.unpack(u, afterSkippable(b))
	switch {
	case err == nil:
		return &Form{Label: label, content: append([]byte{}, content...)}
	case errors.Is(err, batch.ErrTooLarge):
		return &Form{Label: fmt.Sprintf("%s, above the limit of %d MiB unpacked", label, MaxUnpacked>>20), cause: causeTooLarge}
	case errors.Is(err, errNotZlib) && framing == "":
		return nil
	}
	failed := &Form{}
	problem := "cannot be unpacked"
	if len(content) > 0 { // A stream that was flushed but never closed has all of its content.
		failed.content = bytes.Clone(content)
		problem += " to its end"
	}
	failed.Label = label + ", " + problem
	failed.cause = registry.Cause("a value compressed with " + f.name + " that " + problem)
	return failed
}

// unpacker keeps the memory of the decoders from one value to the next.
type unpacker struct {
	codecs  *batch.Decompressor
	zlib    io.Reader   // nil before the first use
	lz4     *lz4.Reader // likewise
	content bytes.Buffer
}

var unpackers = sync.Pool{New: func() any { return &unpacker{codecs: batch.NewDecompressor(MaxUnpacked)} }}

func asBatch(codec batch.Codec) func(*unpacker, []byte) ([]byte, error) {
	return func(u *unpacker, b []byte) ([]byte, error) { return u.codecs.Decompress(codec, b) }
}

// unpackLZ4 reads any number of frames, also with linked blocks. A broker accepts neither in a batch.
func (u *unpacker) unpackLZ4(b []byte) ([]byte, error) {
	const magicBytes = 4
	u.content.Reset()
	rest := bytes.NewReader(b)
	if u.lz4 == nil {
		u.lz4 = lz4.NewReader(nil)
	}
	u.lz4.Reset(rest)
	err := u.readAll(u.lz4)
	if errors.Is(err, lz4.ErrInvalidFrame) && len(bytes.TrimRight(b, "\x00")) <= len(b)-rest.Len()-magicBytes {
		err = nil // Only padding follows the last frame.
	}
	return u.content.Bytes(), err
}

// readAll appends to the content, up to the limit.
func (u *unpacker) readAll(r io.Reader) error {
	_, err := u.content.ReadFrom(io.LimitReader(r, int64(MaxUnpacked+1-u.content.Len())))
	if u.content.Len() > MaxUnpacked {
		return batch.ErrTooLarge
	}
	return err
}
