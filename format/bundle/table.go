package bundle

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"slices"
	"sync"
)

// MaxRows is the most rows that a table may have.
const MaxRows = 1 << 20

// row is a pointer to a struct that can list its fields in the order of the table's columns.
type row[T any] interface {
	*T
	columns(to []*int64) []*int64
}

var columnBuffers = sync.Pool{New: func() any { return new([][]byte) }}

// EncodeTable writes rows column by column, each number as its difference from the one above.
func EncodeTable[T any, P row[T]](rows []T) []byte {
	cells := P(new(T)).columns(nil)
	buffers := columnBuffers.Get().(*[][]byte)
	defer columnBuffers.Put(buffers)
	*buffers = slices.Grow((*buffers)[:0], len(cells))
	columns := (*buffers)[:len(cells)]
	for c := range columns {
		columns[c] = columns[c][:0]
	}
	above := make([]int64, len(cells))
	for i := range rows {
		for c, cell := range P(&rows[i]).columns(cells[:0]) {
			columns[c], above[c] = binary.AppendVarint(columns[c], *cell-above[c]), *cell
		}
	}
	size := binary.MaxVarintLen32
	for _, column := range columns {
		size += binary.MaxVarintLen32 + len(column)
	}
	out := binary.AppendUvarint(make([]byte, 0, size), uint64(len(rows)))
	for _, column := range columns {
		out = append(binary.AppendUvarint(out, uint64(len(column))), column...)
	}
	return out
}

var errTable = Malformed(errors.New("a table is incomplete"))

// DecodeTable reads a table, and returns the bytes that follow it. The rows overwrite buffer if they fit there.
func DecodeTable[T any, P row[T]](data []byte, buffer ...T) (rows []T, rest []byte, err error) {
	count, n := binary.Uvarint(data)
	if n <= 0 || count > MaxRows {
		return nil, nil, errTable
	}
	data = data[n:]
	current := new(T)
	cells := P(current).columns(nil)
	columns := make([]column, len(cells))
	for c, cell := range cells {
		size, n := binary.Uvarint(data)
		if n <= 0 || size < count || size > uint64(len(data)-n) {
			return nil, nil, errTable
		}
		columns[c] = column{cell: cell, steps: data[n:][:size]}
		data = data[n:][size:]
	}
	rows = slices.Grow(buffer[:0], int(count))[:count]
	for i := range rows {
		for c := range columns {
			x := &columns[c]
			step, n := binary.Varint(x.steps[x.at:])
			if n <= 0 {
				return nil, nil, errTable
			}
			*x.cell += step
			x.at += n
		}
		rows[i] = *current
		if i == 0 { // most columns have one value in all rows
			columns = slices.DeleteFunc(columns, func(x column) bool { return x.staysFor(len(rows) - 1) })
		}
	}
	return rows, data, nil
}

// column is the state of one column while a table is decoded.
type column struct {
	cell  *int64
	steps []byte
	at    int
}

// staysFor reports whether the rest of a column is so many rows without a change.
func (c *column) staysFor(rows int) bool {
	rest := c.steps[c.at:]
	return len(rest) == rows && bytes.Count(rest, []byte{0}) == rows
}

// ReadTable decodes the table in a member. Ref 0 is an empty one.
func ReadTable[T any, P row[T]](b *Bundle, ref Ref, buffer ...T) (rows []T, rest []byte, err error) {
	if ref == 0 {
		return nil, nil, nil
	}
	failed := b.borrow(ref, func(data []byte) {
		rows, rest, err = DecodeTable[T, P](data, buffer...)
		rest = bytes.Clone(rest)
	})
	return rows, rest, cmp.Or(failed, err)
}
