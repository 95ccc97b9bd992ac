package fakecluster

import (
	"encoding/binary"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"kafsck/broker"
	"kafsck/epoch"
	"kafsck/format/checkpoint"
	"kafsck/internal/logtest"
)

// The sizes of the entries of the three indexes.
const (
	offsetEntry = 8
	timeEntry   = 12
	txnEntry    = 34
)

var be = binary.BigEndian

// storedBatch is a complete batch in format 2, with the offsets [base, next).
type storedBatch struct {
	base, next int64
	epoch      int32
	data       []byte
}

// batchesOf returns the batches of a segment up to the first bytes that do not frame one.
func batchesOf(data []byte) (list []storedBatch) {
	const header = 61
	for len(data) >= header {
		size := 12 + int(be.Uint32(data[8:]))
		if size < header || size > len(data) {
			break
		}
		base := int64(be.Uint64(data))
		list = append(list, storedBatch{base, base + int64(be.Uint32(data[23:])) + 1, int32(be.Uint32(data[12:])), data[:size]})
		data = data[size:]
	}
	return list
}

func (b storedBatch) isIntact() bool {
	return crc32.Checksum(b.data[21:], crc32.MakeTable(crc32.Castagnoli)) == be.Uint32(b.data[17:])
}

func (c *Cluster) glob(dir, pattern string) []string {
	paths, err := filepath.Glob(filepath.Join(dir, pattern))
	c.must(err)
	return paths
}

func (c *Cluster) segments(dir string) []string { return c.glob(dir, "0*.log") }

func (c *Cluster) remove(dir, pattern string) {
	for _, path := range c.glob(dir, pattern) {
		c.must(os.Remove(path))
	}
}

func withExtension(segment, ext string) string { return strings.TrimSuffix(segment, ".log") + ext }

func baseOf(path string) int64 {
	name, _, _ := strings.Cut(filepath.Base(path), ".")
	base, _ := strconv.ParseInt(name, 10, 64)
	return base
}

// stateOf returns the state of a replica that has been loaded.
func (c *Cluster) stateOf(dir string) broker.State {
	segments := c.segments(dir)
	if len(segments) == 0 {
		return broker.State{}
	}
	active := segments[len(segments)-1]
	s := broker.State{LogStart: baseOf(segments[0]), LogEnd: baseOf(active)}
	for _, b := range batchesOf(c.read(active)) {
		s.LogEnd = max(s.LogEnd, b.next)
	}
	s.Epochs = epoch.Load(checkpoint.ParseEpochs(c.read(filepath.Join(dir, epochFile))).Entries)
	return s
}

// truncate removes the batches that end after an offset.
func (c *Cluster) truncate(dir string, offset int64) {
	for _, segment := range slices.Backward(c.segments(dir)) {
		if baseOf(segment) > offset {
			c.remove(dir, filepath.Base(withExtension(segment, ".*")))
			continue
		}
		var size int64
		for _, b := range batchesOf(c.read(segment)) {
			if b.next > offset {
				break
			}
			size += int64(len(b.data))
		}
		c.must(os.Truncate(segment, size))
		c.trimIndexes(dir, offset)
		return
	}
	c.createSegment(dir, offset)
}

// trimIndexes removes the snapshots and the entries of the active segment's indexes that lie after the log end.
// It also removes preallocated entries.
func (c *Cluster) trimIndexes(dir string, end int64) {
	for _, snapshot := range c.glob(dir, "0*.snapshot") {
		if baseOf(snapshot) > end {
			c.must(os.Remove(snapshot))
		}
	}
	segments := c.segments(dir)
	if len(segments) == 0 {
		return
	}
	active := segments[len(segments)-1]
	trim := func(ext string, size int, offsetOf func(entry []byte) int64) {
		path := withExtension(active, ext)
		old := c.read(path)
		kept := entriesWhere(old, size, func(entry []byte) bool { return offsetOf(entry) < end && slices.Max(entry) > 0 })
		if len(kept) < len(old) {
			c.write(path, kept)
		}
	}
	trim(".index", offsetEntry, func(entry []byte) int64 { return baseOf(active) + int64(be.Uint32(entry)) })
	trim(".timeindex", timeEntry, func(entry []byte) int64 { return baseOf(active) + int64(be.Uint32(entry[8:])) })
	trim(".txnindex", txnEntry, markerOf)
}

// closeIndexes leaves the indexes of the active segment as a clean shutdown does, with the largest timestamp.
func (c *Cluster) closeIndexes(dir string) {
	segments := c.segments(dir)
	if len(segments) == 0 {
		return
	}
	c.trimIndexes(dir, c.stateOf(dir).LogEnd)
	active := segments[len(segments)-1]
	var largest int64
	var entry []byte
	for _, b := range batchesOf(c.read(active)) {
		if ms := int64(be.Uint64(b.data[35:])); ms > largest {
			largest = ms
			entry = logtest.Join(ms, int32(b.next-1-baseOf(active)))
		}
	}
	c.write(withExtension(active, ".timeindex"), entry)
}

func markerOf(txnEntry []byte) int64 { return int64(be.Uint64(txnEntry[18:])) }

func entriesWhere(index []byte, size int, is func(entry []byte) bool) (kept []byte) {
	for entry := range slices.Chunk(index, size) {
		if len(entry) == size && is(entry) {
			kept = append(kept, entry...)
		}
	}
	return kept
}

// fetch appends the leader's batches from an offset up to the first damage, and returns them.
func (c *Cluster) fetch(dir, source string, from int64) (fetched []storedBatch) {
	segments := c.segments(dir)
	active := segments[len(segments)-1]
	log := c.read(active)
	aborted := c.read(withExtension(active, ".txnindex"))
	end := from
	for _, segment := range c.segments(source) {
		data := c.read(segment)
		unread := len(data)
		for _, b := range batchesOf(data) {
			if b.next > from && !b.isIntact() {
				break
			}
			unread -= len(b.data)
			if b.next > from {
				log = append(log, b.data...)
				fetched = append(fetched, b)
				end = b.next
			}
		}
		isFetched := func(entry []byte) bool { return from <= markerOf(entry) && markerOf(entry) < end }
		aborted = append(aborted, entriesWhere(c.read(withExtension(segment, ".txnindex")), txnEntry, isFetched)...)
		if unread > 0 && len(fetched) > 0 {
			break
		}
	}
	c.write(active, log)
	if len(aborted) > 0 {
		c.write(withExtension(active, ".txnindex"), aborted)
	}
	return fetched
}
