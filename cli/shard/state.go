package shard

import (
	"bytes"
	"compress/flate"
	"errors"
	"fmt"
	"io"
	"math"
	"reflect"

	"github.com/fxamacker/cbor/v2"
)

// The state is a deflated sequence of CBOR items: a prologue, the partitions and an epilogue. CBOR
// is used because JSON would alter names that are not UTF-8, and gob cannot distinguish a pointer
// to 0 from nil.

// stateFormat stays the same while the carried types only gain fields, or lose those of deletedFields.
const stateFormat = 1

// maxItemBytes limits one decompressed item.
const maxItemBytes = 256 << 20

type encoder struct {
	packed bytes.Buffer
	zip    *flate.Writer
}

func newEncoder() *encoder {
	e := &encoder{}
	e.zip, _ = flate.NewWriter(&e.packed, flate.DefaultCompression) // fails only for a bad level
	return e
}

func (e *encoder) encode(item any) {
	// Sorting the maps makes a rerun of a shard produce identical bytes.
	mode, _ := cbor.EncOptions{Sort: cbor.SortCanonical, Time: cbor.TimeRFC3339Nano}.EncMode()
	if err := mode.NewEncoder(e.zip).Encode(item); err != nil {
		panic(fmt.Sprintf("shard: encoding %T: %v", item, err))
	}
}

type decoder struct {
	limit io.LimitedReader
	mode  cbor.DecMode
	items *cbor.Decoder
}

func newDecoder(packed []byte) *decoder {
	mode, _ := cbor.DecOptions{UTF8: cbor.UTF8DecodeInvalid, ExtraReturnErrors: cbor.ExtraDecErrorUnknownField,
		MaxArrayElements: 1 << 22, MaxMapPairs: math.MaxInt32}.DecMode()
	d := &decoder{mode: mode, limit: io.LimitedReader{R: flate.NewReader(bytes.NewReader(packed))}}
	d.items = mode.NewDecoder(&d.limit)
	return d
}

func (d *decoder) decode(item any) error {
	d.limit.N = maxItemBytes
	var raw cbor.RawMessage
	err := d.items.Decode(&raw)
	if err != nil && d.limit.N == 0 {
		return errors.New("an item is larger than 256 MiB")
	}
	if err != nil {
		return err
	}
	err = d.mode.Unmarshal(raw, item)
	if _, isUnknown := errors.AsType[*cbor.UnknownFieldError](err); isUnknown {
		return d.mode.Unmarshal(d.withoutDeleted(raw, reflect.TypeOf(item)), item)
	}
	return err
}
