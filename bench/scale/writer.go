package main

import (
	"bufio"
	"crypto/md5"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"log"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// buf appends values in Kafka's encodings.
type buf []byte

func (b buf) raw(v ...byte) buf { return append(b, v...) }
func (b buf) i16(v int) buf     { return binary.BigEndian.AppendUint16(b, uint16(v)) }
func (b buf) i32(v int) buf     { return binary.BigEndian.AppendUint32(b, uint32(v)) }
func (b buf) i64(v int) buf     { return binary.BigEndian.AppendUint64(b, uint64(v)) }
func (b buf) uvar(v int) buf    { return binary.AppendUvarint(b, uint64(v)) }
func (b buf) zig(v int) buf     { return binary.AppendVarint(b, int64(v)) }
func (b buf) str(s string) buf  { return append(b.i16(len(s)), s...) }
func (b buf) cstr(s string) buf { return append(b.uvar(len(s)+1), s...) }
func (b buf) tag(n int, v buf) buf {
	return b.uvar(n).uvar(len(v)).raw(v...)
}
func (b buf) blob(v []byte) buf {
	if v == nil {
		return b.zig(-1)
	}
	return b.zig(len(v)).raw(v...)
}
func (b buf) ints(v ...int) buf {
	b = b.uvar(len(v) + 1)
	for _, x := range v {
		b = b.i32(x)
	}
	return b
}

var (
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
	noise      = make([]byte, 1<<20)
	out        = bufio.NewWriterSize(nil, 1<<20) // one segment is open at a time
)

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
func put(dir, name string, data []byte) { must(os.WriteFile(filepath.Join(dir, name), data, 0o644)) }
func uuid(name string) []byte           { s := md5.Sum([]byte(name)); s[0] &= 0x7f; return s[:] }
func text(id []byte) string             { return base64.RawURLEncoding.EncodeToString(id) }
func mix(v int) int                     { return int((uint64(v) * 0x9E3779B97F4A7C15) >> 33) }
func value(seed, size int) []byte       { return noise[mix(seed)%(len(noise)-size):][:size] }
func key(k int) []byte                  { return strconv.AppendInt([]byte("customer-"), int64(k), 10) }
func between(from, to, i, n int) int    { return from + (to-from)*i/n }
func dirID(broker, index int) []byte {
	if index == 0 {
		return uuid(fmt.Sprint("dir", broker))
	}
	return uuid(fmt.Sprint("dir", broker, "/", index))
}
func checkpoint(lines []string) []byte {
	return fmt.Appendf(nil, "0\n%d\n%s", len(lines), strings.Join(lines, ""))
}

// writer writes one replica: segments, indexes, producer snapshots and the epoch file.
type writer struct {
	dir                                  string
	file                                 *os.File
	segmentBytes                         int
	base, next, pos, indexed             int
	maxTime, maxTimeOffset, indexedTime  int
	epoch, count, cleanedTo              int
	epochs                               []string
	index, timeIndex, txnIndex, producer buf
	records, scratch                     buf
}

func newWriter(dir string, topicID []byte, epoch int) *writer {
	must(os.MkdirAll(dir, 0o755))
	put(dir, "partition.metadata", []byte("version: 0\ntopic_id: "+text(topicID)))
	w := &writer{dir: dir, segmentBytes: 1 << 30}
	w.startEpoch(epoch)
	return w
}

func (w *writer) startEpoch(epoch int) {
	w.epoch, w.epochs = epoch, append(w.epochs, fmt.Sprintf("%d %d\n", epoch, w.next))
}

// record adds a record to the batch in the making.
func (w *writer) record(delta int, key, value []byte) {
	w.scratch = w.scratch[:0].raw(0, 0).zig(delta).blob(key).blob(value).raw(0)
	w.records = w.records.blob(w.scratch)
	w.count++
}

func (w *writer) plain(time int) { w.batch(w.count, time, 0, -1, -1) }

// batch ends a batch that spans so many offsets. One without records is dropped, as by the cleaner.
func (w *writer) batch(span, time, attributes, producer, sequence int) {
	if w.pos+61+len(w.records) > w.segmentBytes {
		w.roll()
	}
	if w.file == nil {
		var err error
		w.base = w.next
		w.file, err = os.Create(filepath.Join(w.dir, fmt.Sprintf("%020d.log", w.base)))
		must(err)
		out.Reset(w.file)
	}
	first := w.next
	w.next += span
	if w.count == 0 {
		return
	}
	b := w.scratch[:0].i64(first).i32(49 + len(w.records)).i32(w.epoch).raw(2).i32(0).i16(attributes).i32(span - 1).
		i64(time).i64(time).i64(producer).i16(min(producer, 0)).i32(sequence).i32(w.count).raw(w.records...)
	binary.BigEndian.PutUint32(b[17:], crc32.Checksum(b[21:], castagnoli))
	if time > w.maxTime {
		w.maxTime, w.maxTimeOffset = time, w.next-1
	}
	if w.pos-w.indexed > 4096 {
		w.index, w.indexed = w.index.i32(w.next-1-w.base).i32(w.pos), w.pos
		w.indexTime()
	}
	out.Write(b) // Flush reports the error
	w.pos += len(b)
	w.scratch, w.records, w.count = b, w.records[:0], 0
}

func (w *writer) indexTime() {
	if w.maxTime > w.indexedTime {
		w.timeIndex, w.indexedTime = w.timeIndex.i64(w.maxTime).i32(w.maxTimeOffset-w.base), w.maxTime
	}
}

func (w *writer) roll() {
	if w.file == nil {
		return
	}
	must(out.Flush())
	must(w.file.Close())
	w.indexTime()
	name := fmt.Sprintf("%020d", w.base)
	put(w.dir, name+".index", w.index)
	put(w.dir, name+".timeindex", w.timeIndex)
	if len(w.txnIndex) > 0 {
		put(w.dir, name+".txnindex", w.txnIndex)
	}
	state := buf{}.i32(len(w.producer) / 46).raw(w.producer...)
	put(w.dir, fmt.Sprintf("%020d.snapshot", w.next), buf{}.i16(1).i32(int(crc32.Checksum(state, castagnoli))).raw(state...))
	w.file, w.index, w.timeIndex, w.txnIndex = nil, nil, nil, nil
	w.pos, w.indexed, w.maxTime, w.indexedTime = 0, 0, 0, 0
}

func (w *writer) close() {
	w.roll()
	put(w.dir, "leader-epoch-checkpoint", checkpoint(w.epochs))
}
