package bundle

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"hash/crc32"
)

// A file of kafsck prestart begins like a bundle, so that every release recognises its version. The rest is no zip
// file, because that would need a CRC of bytes that are cloned without being read.
//
//	header
//	padding, label, piece of a segment    any number of times
//	label with the index, its position
//
// A label is the magic, a length, a CRC and deflated JSON of Ends.
const (
	labelMagic      = "\x00kafsck\x05"
	labelHeaderSize = len(labelMagic) + 8
	positionSize    = 8
)

// PrestartHeader returns the start of a file of kafsck prestart.
func PrestartHeader(writer string, startedMs int64) []byte {
	var out bytes.Buffer
	w := NewWriter(&out, Header{Writer: writer, StartedMs: startedMs, WithRecords: true, Prestart: true})
	w.zip.Flush() // writing to a bytes.Buffer cannot fail
	return out.Bytes()
}

// Label describes the piece that follows it, for a reader that finds no index.
type Label struct{ packed []byte }

// NewLabel returns the label of a piece of a log. The logs of file, and the segments of log, are ignored.
func NewLabel(file Ends, log LogEnd, piece EndSegment) Label {
	piece.Extents = nil
	log.Segments = []EndSegment{piece}
	file.Logs = []*LogEnd{&log}
	return labelOf(&file)
}

func labelOf(ends *Ends) Label {
	data, err := json.Marshal(ends)
	if err != nil {
		panic(err)
	}
	return Label{deflate(data)}
}

// Size returns the length of the result of At.
func (l Label) Size() int64 { return int64(labelHeaderSize + len(l.packed)) }

// At returns the bytes to write at a position.
func (l Label) At(position int64) []byte {
	out := binary.BigEndian.AppendUint32([]byte(labelMagic), uint32(len(l.packed)))
	out = binary.BigEndian.AppendUint32(out, labelCRC(position, l.packed))
	return append(out, l.packed...)
}

// labelCRC covers the position, so that the copy of a label in a record is not taken for one.
func labelCRC(position int64, packed []byte) uint32 {
	crc := crc32.ChecksumIEEE(binary.BigEndian.AppendUint64(nil, uint64(position)))
	return crc32.Update(crc, crc32.IEEETable, packed)
}

// PrestartIndex returns the bytes that end a file whose pieces end at a position.
func PrestartIndex(ends *Ends, position int64) []byte {
	return binary.BigEndian.AppendUint64(labelOf(ends).At(position), uint64(position))
}
