package kraft

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"sort"

	"kafsck/batch"
	"kafsck/format/schema"
	"kafsck/format/serverprops"
	"kafsck/segment"
)

// Redact returns a segment or snapshot with its credentials masked, and with them whatever could hide
// one: damaged bytes, unknown records and unknown configurations. Positions stay the same. A changed
// batch gets a new CRC, since the old one would help to guess a password.
//
// Bundles of different releases are compared byte by byte, so what is masked is part of their format.
func Redact(f File) (io.ReaderAt, error) {
	out := &redacted{ReaderAt: f.R}
	for frame, err := range segment.Walk(f.R, f.Size, segment.ScanOptions{NextOffset: -1, Reuse: true}) {
		if err != nil {
			return nil, named(err, f.Name)
		}
		switch {
		case frame.Kind == segment.Zeros:
		case frame.Kind != segment.Batch || frame.Damage != nil || frame.Raw == nil:
			from := frame.Pos
			if frame.Kind == segment.Batch || frame.Kind == segment.Torn && frame.Len >= batch.HeaderSize {
				out.patches = append(out.patches, patch{from + crcAt, from + crcAt + 4, nil})
				from += batch.HeaderSize
			} else if frame.Kind == segment.Torn {
				from += min(frame.Len, crcAt)
			}
			out.patches = append(out.patches, patch{from, frame.End(), nil})
		case frame.Batch.Attributes.Control() || string(frame.Batch.Payload()) == noOpPayload:
		case frame.Batch.Attributes.Codec() != batch.None:
			return nil, fmt.Errorf("%s: cannot remove credentials from the compressed batch at position %d", f.Name, frame.Pos)
		default:
			if v := redactBatch(frame.Batch.Clone()); !bytes.Equal(v.Raw, frame.Raw) {
				out.patches = append(out.patches, patch{frame.Pos, frame.End(), v.Raw})
			}
		}
	}
	return out, nil
}

// crcAt is the position of the CRC in a batch.
const crcAt = 17

func redactBatch(v batch.View) batch.View {
	for r, err := range v.Records(nil) {
		if err != nil || len(r.Key)+len(r.Headers) > 0 {
			schema.Mask(v.Payload())
			break
		}
		redactRecord(bundledTypes, r.Value)
	}
	binary.BigEndian.PutUint32(v.Raw[crcAt:], v.ComputedCRC())
	return v
}

// frameSize is the size of the frame version, type and version of a record.
const frameSize = 3

// isMaskedType recognises a record in a bundle whose type only the decoder knows.
func isMaskedType(rec *Record, value []byte) bool {
	if rec.kind == nil || bundledTypes[rec.APIKey] != nil {
		return false
	}
	masked := bytes.Clone(value)
	redactRecord(bundledTypes, masked)
	return len(value) > frameSize && bytes.Equal(masked, value)
}

func redactRecord(types map[uint32]*recordType, value []byte) {
	rec, err := decodeWith(types, value)
	if err != nil {
		schema.Mask(value[min(len(value), frameSize):])
		return
	}
	rec.body.EachField(func(f *schema.Field, content []byte) {
		if f == nil || f.Secret || rec.APIKey == keyConfig && f.Name == "value" && !serverprops.IsHarmless(rec.body.Text("name")) {
			schema.Mask(content)
		}
	})
}

// patch replaces the bytes [from, to); without data it masks them.
type patch struct {
	from, to int64
	data     []byte
}

type redacted struct {
	io.ReaderAt
	patches []patch // ascending
}

func (r *redacted) ReadAt(p []byte, position int64) (int, error) {
	n, err := r.ReaderAt.ReadAt(p, position)
	end := position + int64(n)
	for _, x := range r.patches[sort.Search(len(r.patches), func(i int) bool { return r.patches[i].to > position }):] {
		if x.from >= end {
			break
		}
		from := max(x.from, position)
		if part := p[from-position : max(min(x.to, end), from)-position]; x.data == nil {
			schema.Mask(part)
		} else {
			copy(part, x.data[from-x.from:])
		}
	}
	return n, err
}
