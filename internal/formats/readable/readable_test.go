package readable

import (
	"bytes"
	"compress/zlib"
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"testing"

	"kafsck/batch"
	"kafsck/internal/base/visible"
	"kafsck/internal/formats/registry"
	"kafsck/internal/testing/logtest"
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
		if cut.Content() != nil || (cut.Cause() == "" && label != "zlib") {
			t.Errorf("%s, cut off: got %+v, want only a cause", label, cut)
		}
	}
	for label, value := range compressed(t, make([]byte, MaxUnpacked+1)) {
		if got := Of("t", nil, value).Value.Cause(); got != causeTooLarge {
			t.Errorf("%s above the limit: cause %q, want %q", label, got, causeTooLarge)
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
