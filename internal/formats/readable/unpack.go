package readable

import (
	"bytes"
	"compress/zlib"
	"errors"
	"fmt"
	"io"
	"sync"

	"kafsck/batch"
	"kafsck/internal/formats/jsonpath"
	"kafsck/internal/formats/registry"
)

// MaxUnpacked is the size in bytes up to which a value is unpacked.
const MaxUnpacked = 16 << 20

var causeTooLarge = registry.Cause(fmt.Sprintf("a compressed value above the limit of %d MiB unpacked", MaxUnpacked>>20))

// format is a way to compress a value.
type format struct {
	name, magic string
	// unpack returns bytes that are valid until the unpacker's next use. It is nil if kafsck only recognises the format.
	unpack func(*unpacker, []byte) ([]byte, error)
}

var formats = []format{
	{"gzip", "\x1f\x8b\x08", asBatch(batch.Gzip)},
	{"zstd", "\x28\xb5\x2f\xfd", asBatch(batch.Zstd)},
	{"lz4", "\x04\x22\x4d\x18", asBatch(batch.LZ4)},
	{"snappy", "\x82SNAPPY\x00", asBatch(batch.Snappy)},
	{"zlib", "\x78\x01", (*unpacker).inflate},
	{"zlib", "\x78\x5e", (*unpacker).inflate},
	{"zlib", "\x78\x9c", (*unpacker).inflate},
	{"zlib", "\x78\xda", (*unpacker).inflate},
	{"framed snappy", "\xff\x06\x00\x00sNaPpY", nil},
	{"xz", "\xfd7zXZ\x00", nil},
	{"bzip2", "BZh91AY&SY", nil},
	{"zip", "PK\x03\x04", nil},
}

var formatStarts = func() (starts [256]bool) {
	for _, f := range formats {
		starts[f.magic[0]] = true
	}
	return starts
}()

// MayBeCompressed is a quick test of a value. If it is false, and registry.MayBeFramed is false for the key and the value, a
// record has no content that its stored bytes lack.
func MayBeCompressed(b []byte) bool { return len(b) > 0 && formatStarts[b[0]] && formatOf(b) != nil }

func formatOf(b []byte) *format {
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
	content, err := f.unpack(u, b)
	switch {
	case err == nil:
		return &Form{Label: label, content: append([]byte{}, content...)}
	case errors.Is(err, batch.ErrTooLarge):
		return &Form{Label: fmt.Sprintf("%s, above the limit of %d MiB unpacked", label, MaxUnpacked>>20), cause: causeTooLarge}
	case len(f.magic) == 2 && framing == "":
		return nil // Other data begin with those two bytes by chance.
	}
	return &Form{Label: label + ", cannot be unpacked", cause: registry.Cause("a value compressed with " + f.name + " that cannot be unpacked")}
}

// unpacker keeps the memory of the decoders from one value to the next.
type unpacker struct {
	codecs   *batch.Decompressor
	zlib     io.Reader // nil before the first use
	inflated bytes.Buffer
}

var unpackers = sync.Pool{New: func() any { return &unpacker{codecs: batch.NewDecompressor(MaxUnpacked)} }}

func asBatch(codec batch.Codec) func(*unpacker, []byte) ([]byte, error) {
	return func(u *unpacker, b []byte) ([]byte, error) { return u.codecs.Decompress(codec, b) }
}

func (u *unpacker) inflate(b []byte) (content []byte, err error) {
	if used, ok := u.zlib.(zlib.Resetter); ok {
		err = used.Reset(bytes.NewReader(b), nil)
	} else {
		u.zlib, err = zlib.NewReader(bytes.NewReader(b))
	}
	if err != nil {
		return nil, err
	}
	u.inflated.Reset()
	size, err := u.inflated.ReadFrom(io.LimitReader(u.zlib, MaxUnpacked+1))
	if size > MaxUnpacked {
		return nil, batch.ErrTooLarge
	}
	return u.inflated.Bytes(), err
}
