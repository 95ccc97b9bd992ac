package main

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"os"
	"path/filepath"
)

// writeSparse writes a log of -bytes in one file whose batches have one record each, of
// zeros: the file system keeps the zeros as holes, so that ten gigabytes take little room.
// There is no index. It gives the log end offset.
//
//	header, lengths and key of the record | hole: value, and the count of headers, 0 | header …
//
// The base offset is not under the CRC, so that all batches are the same but for it.
func writeSparse(name string, o options) (int64, error) {
	batch, err := sparseBatch(o)
	if err != nil {
		return 0, err
	}
	file, err := os.Create(name)
	if err != nil {
		return 0, err
	}
	defer file.Close()
	head := bytes.TrimRight(batch, "\x00")
	var offset, position int64
	for ; position+int64(len(batch)) <= o.bytes; position += int64(len(batch)) {
		binary.BigEndian.PutUint64(head, uint64(offset))
		if _, err := file.WriteAt(head, position); err != nil {
			return 0, err
		}
		offset++
	}
	if err := file.Truncate(position); err != nil {
		return 0, err
	}
	return offset, file.Close()
}

// sparseBatch is a batch of -batch bytes with one record of zeros.
func sparseBatch(o options) ([]byte, error) {
	o.recordBytes = o.batchBytes - 90
	made, err := makeBatch(o, rand.New(rand.NewPCG(1, 2)), 0, 1700000000000)
	if err != nil {
		return nil, err
	}
	b := made.bytes
	clear(b[90 : len(b)-1]) // the value; before it header, lengths and key, behind it the count of headers: 0
	binary.BigEndian.PutUint32(b[17:], crc32.Checksum(b[21:], castagnoli))
	return b, nil
}

// writeIndexedSparse writes -segments segments of -bytes each, with their offset indexes. A batch
// has -indexed ordinary records and then one of zeros, which is a hole. It gives the log end offset.
func writeIndexedSparse(dir string, o options) (int64, error) {
	batch, err := mostlyZeros(o)
	if err != nil {
		return 0, err
	}
	head, size := bytes.TrimRight(batch, "\x00"), int64(len(batch))
	var offset int64
	for range o.segments {
		name, base := filepath.Join(dir, fmt.Sprintf("%020d", offset)), offset
		file, err := os.Create(name + ".log")
		if err != nil {
			return 0, err
		}
		var index []byte
		var position int64
		for ; position+size <= o.bytes && err == nil; position += size {
			binary.BigEndian.PutUint64(head, uint64(offset))
			_, err = file.WriteAt(head, position)
			if offset += int64(o.indexed) + 1; position > 0 {
				index = binary.BigEndian.AppendUint32(index, uint32(offset-1-base))
				index = binary.BigEndian.AppendUint32(index, uint32(position))
			}
		}
		if err := errors.Join(err, file.Truncate(position), file.Close(), os.WriteFile(name+".index", index, 0o644)); err != nil {
			return 0, err
		}
	}
	return offset, nil
}

// mostlyZeros is a batch of -batch bytes whose last record has a value of zeros.
func mostlyZeros(o options) ([]byte, error) {
	random, small := rand.New(rand.NewPCG(1, 2)), o
	small.batchBytes = 0 // one record
	made, err := makeBatch(small, random, 0, 1700000000000)
	if err != nil {
		return nil, err
	}
	b := made.bytes
	for delta := 1; delta < o.indexed; delta++ {
		b = append(b, makeRecord(o, random, delta)...)
	}
	const framing = 19 // of a record with a key of 8 bytes and a value of 8 KiB to 1 MiB
	if o.recordBytes = o.batchBytes - len(b) - framing; o.recordBytes < 8<<10 {
		return nil, errors.New("-indexed: the records leave no room for a hole in -batch")
	}
	b = append(b, makeRecord(o, random, o.indexed)...)
	clear(b[len(b)-1-o.recordBytes:])
	be := binary.BigEndian
	be.PutUint32(b[8:], uint32(len(b)-12))
	be.PutUint32(b[23:], uint32(o.indexed))
	be.PutUint64(b[35:], uint64(made.maxTimestamp)+uint64(o.indexed))
	be.PutUint32(b[57:], uint32(o.indexed+1))
	be.PutUint32(b[17:], crc32.Checksum(b[21:], castagnoli))
	return b, nil
}
