package readable

import (
	"bytes"
	"compress/gzip"
	"compress/zlib"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/pierrec/lz4/v4"

	"kafsck/batch"
	"kafsck/internal/logtest"
	"kafsck/internal/visible"
	"kafsck/records/registry"
)

// compressed returns a text in each format that is unpacked, by label.
func compressed(t *testing.T, text []byte) map[string][]byte {
	var deflated bytes.Buffer
	w := zlib.NewWriter(&deflated)
	_, err := w.Write(text)
	err = errors.Join(err, w.Close())
	if err != nil {
		t.Fatalf("zlib: %v, want no error", err)
	}
	values := map[string][]byte{"zlib": deflated.Bytes(), "AWS Glue, zlib": []byte("\x03\x050123456789abcdef" + deflated.String())}
	for codec := batch.Gzip; codec <= batch.Zstd; codec++ {
		values[codec.String()] = logtest.Compress(logtest.Codec(codec), text)
	}
	return values
}

func TestACompressedValueIsUnpackedOrHasACause(t *testing.T) {
	text := bytes.Repeat([]byte("parcel-1 "), 20)
	for label, value := range compressed(t, text) {
		form := Of("t", nil, value).Value
		if !bytes.Equal(form.Content(), text) || form.Label != label {
			t.Errorf("%s: got %+v, want the text and that label", label, form)
		}
		if !MayBeCompressed(value) && !registry.MayBeFramed(value) {
			t.Errorf("%s: both quick tests rule it out, want one to accept it", label)
		}
		cut := Of("t", nil, value[:len(value)-6]).Value
		if !bytes.HasPrefix(text, cut.Content()) || cut.Cause() == "" {
			t.Errorf("%s, cut off: got %+v, want a cause, and at most a part of the text", label, cut)
		}
	}
	for label, value := range compressed(t, make([]byte, MaxUnpacked+1)) {
		if got := Of("t", nil, value).Value.Cause(); got != causeTooLarge {
			t.Errorf("%s above the limit: cause %q, want %q", label, got, causeTooLarge)
		}
	}
}

func TestAStreamWithoutItsExactEndGivesItsContent(t *testing.T) {
	text := []byte(`{"id":"needle-42","more":["a","b"],"end":true}`)
	var values [][]byte
	for _, value := range compressed(t, text) {
		values = append(values, append(value, '\n'))
	}
	var out bytes.Buffer
	for _, w := range []interface {
		io.Writer
		Flush() error
	}{zlib.NewWriter(&out), gzip.NewWriter(&out), lz4.NewWriter(&out)} {
		out.Reset()
		_, err := w.Write(text)
		if err = errors.Join(err, w.Flush()); err != nil {
			t.Fatalf("%T: %v, want no error", w, err)
		}
		values = append(values, bytes.Clone(out.Bytes()))
		if got := Of("t", nil, out.Bytes()).Value; got.Cause() == "" {
			t.Errorf("%T, not closed: got %+v, want a cause, because the rest may be missing", w, got)
		}
	}
	for _, value := range values {
		if got := Of("t", nil, value).Value; !bytes.Equal(got.Content(), text) {
			t.Errorf("%q: got %+v, want the text", value, got)
		}
	}
}

func TestWindowedKeys(t *testing.T) {
	schemas := registry.New()
	err := schemas.AddFile("1.avsc", []byte(`"string"`))
	if err != nil {
		t.Fatalf("the schema: %v, want no error", err)
	}
	start := string(binary.BigEndian.AppendUint64(nil, 1_700_000_000_000))
	end := string(binary.BigEndian.AppendUint64(nil, 1_700_000_001_000))
	const from = "window from 2023-11-14T22:13:20Z"
	for suffix, want := range map[string]string{
		start:                      from,
		start + "\x00\x00\x00\x00": from,
		start + "\x00\x00\x00\x07": from + ", sequence 7",
		end + start:                from + " to 2023-11-14T22:13:21Z",
	} {
		form := Key("t", []byte("abc"+suffix), nil)
		if string(form.Content()) != "abc" || form.Label != want {
			t.Errorf("a text before %x: got %+v, want abc and %q", suffix, form, want)
		}
		avro := []byte("\x00\x00\x00\x00\x01\x06abc" + suffix)
		decoded := schemas.Decode("t", &batch.Record{Key: avro, Value: avro})
		if string(decoded.Key.JSON()) != `"abc"` || decoded.Key.Label() != "schema 1, "+want || !decoded.Value.Failed() {
			t.Errorf("Avro before %x: got %+v and %+v, want abc with %q, and no window in a value", suffix, decoded.Key, decoded.Value, want)
		}
	}
}

func TestRandomBytesStayBinary(t *testing.T) {
	random := rand.NewChaCha8([32]byte{})
	for i := range 20_000 {
		b := make([]byte, 32+i%32)
		_, _ = random.Read(b) // It never fails.
		if got := Of("", b, b); got != (Record{}) || visible.IsText(b) {
			t.Fatalf("%x: got %+v or text, want binary data", b, got)
		}
	}
}

func TestLZ4WithLinkedBlocksOrSeveralFrames(t *testing.T) {
	const linked = "\x04\x22\x4d\x18\x40\x40\xc0" + "\x11\x00\x00\x80" + `{"a":"needle-42",` +
		"\x16\x00\x00\x00" + "\x57" + `"id":` + "\x11\x00\xd0" + `,"z":"01234"}` + "\x00\x00\x00\x00"
	const text = `{"a":"needle-42","id":"needle-42","z":"01234"}`
	const skippable = "\x50\x2a\x4d\x18\x01\x00\x00\x00x"
	for value, want := range map[string]string{
		linked:                          text,
		linked + linked:                 text + text,
		linked + "\x00\x00\x00\x00\x00": text,
		skippable + linked:              text,
	} {
		if got := Of("t", nil, []byte(value)).Value; string(got.Content()) != want {
			t.Errorf("%q: got %+v, want %s", value, got, want)
		}
	}
	for _, value := range []string{linked + linked[:20], linked[:len(linked)-4], linked + "junk after it", "LZ4Block\x26\x30"} {
		if got := Of("t", nil, []byte(value)).Value; got.Cause() == "" {
			t.Errorf("%q: got %+v, want a cause", value, got)
		}
	}
}

func TestEveryZlibHeader(t *testing.T) {
	text := []byte(`{"id":"needle-42","more":["a","b"],"end":true}`)
	stream := compressed(t, text)["zlib"][2:]
	headers := 0
	for n := range 1 << 16 {
		header := binary.BigEndian.AppendUint16(nil, uint16(n))
		if _, err := zlib.NewReader(bytes.NewReader(header)); err != nil {
			continue
		}
		headers++
		value := slices.Concat(header, stream)
		if got := Of("t", nil, slices.Concat(value, value)).Value; !bytes.Equal(got.Content(), slices.Concat(text, text)) {
			t.Errorf("%x, two streams: got %+v, want the text twice", header, got)
		}
		if got := Of("t", nil, value[:len(value)-12]).Value; got.Cause() == "" {
			t.Errorf("%x, cut off: got %+v, want a cause", header, got)
		}
		for i := range 200 {
			plain := fmt.Appendf(slices.Clone(header), "%c%d is the price of the order", ' '+i%90, i)
			if got := Of("t", nil, plain).Value; got != nil && isPlainText(plain) {
				t.Errorf("%q: got %+v, want plain text", plain, got)
			}
		}
	}
	if headers < 32 {
		t.Errorf("tried %d headers, want at least 32", headers)
	}
}

func TestRandomBytesAfterAZlibHeaderAreRarelyNamed(t *testing.T) {
	random := rand.NewChaCha8([32]byte{})
	named := 0
	for i := range 20_000 {
		b := make([]byte, 16+i%200)
		_, _ = random.Read(b) // It never fails.
		copy(b, "\x08\x1d")   // as Protobuf begins if its first field is 29
		if Of("t", nil, b).Value != nil {
			named++
		}
	}
	if named > 4 {
		t.Errorf("%d values count as zlib, want at most 4", named)
	}
}
