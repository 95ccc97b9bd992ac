package zookeeper

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash"
	"hash/adler32"
	"io"
	"slices"
)

// Stat is what ZooKeeper stores about a node beside its data.
type Stat struct {
	Czxid, Mzxid     int64 // the transactions that created the node and last set its data
	CtimeMs, MtimeMs int64
	Version          int32 // how often the data was set
	ChildVersion     int32 // how many children were created
	ACLVersion       int32
	// Owner is the session of an ephemeral node, and 0 for a persistent one. Containers and nodes with a
	// time to live have special values.
	Owner int64
	Pzxid int64 // the transaction that last created or deleted a child
}

// Node is a node in a snapshot. The reader reuses it and its byte slices, so copy what you keep.
type Node struct {
	Pos  int64  // after decompression
	Path []byte // starts with a slash
	Data []byte // nil if the node has no data
	Stat
}

// Snapshot describes a snapshot that was read. ZooKeeper keeps working while it writes a snapshot, so
// the nodes may already include transactions after the zxid in its name.
type Snapshot struct {
	File            File
	Compression     string // "gzip", "snappy" or ""
	Sessions, Nodes int
	// NewestZxid and NewestTimeMs are those of the latest change that any node shows.
	NewestZxid, NewestTimeMs int64
	// Damage is nil if the snapshot is intact. One checksum covers the whole file, so no node of a
	// damaged snapshot can be trusted.
	Damage *Damage
	// Unfinished is set if the only damage is that the file ends early. A crash or a hot copy leaves that.
	Unfinished bool
	// Plausible is set if a damaged snapshot passes the quick check after which ZooKeeper tries to load it.
	Plausible bool
}

const (
	snapshotMagic = "ZKSN"
	// endOfTree is the string "/". It follows the last node and each checksum.
	endOfTree = "\x00\x00\x00\x01/"
	sealBytes = 8 + len(endOfTree)
	// statBytes is the size of the fields after a node's data: the id of its ACL, and its Stat.
	statBytes = 68
	// maxTrailerBytes bounds what ZooKeeper 3.6 and later append after the first checksum.
	maxTrailerBytes = 1024
)

// ReadSnapshot passes each node to visit, parents first. If visit returns false, reading stops and
// the checksum is not verified.
func ReadSnapshot(f File, visit func(*Node) bool) (Snapshot, error) {
	snap := Snapshot{File: f, NewestTimeMs: -1}
	file, err := f.Open()
	if err != nil {
		return snap, err
	}
	defer file.Close()
	source := &errorKeeper{r: io.NewSectionReader(file, 0, f.Size)}
	s := stream{sum: adler32.New()}
	s.r, snap.Compression = decompress(source)
	why := s.readSnapshot(&snap, visit)
	if source.err != nil {
		return snap, source.err
	}
	switch {
	case why == "" && s.short == nil:
		return snap, nil
	case why != "":
	case !errors.Is(s.short, io.EOF) && !errors.Is(s.short, io.ErrUnexpectedEOF):
		why = "the " + snap.Compression + " data cannot be decompressed"
	case snap.Compression == "" && snap.Nodes > 0 && endsWithSeal(file, f.Size):
		why = "a length points past the end of the file"
	default:
		why, snap.Unfinished = "the file ends before its checksum", true
	}
	snap.Plausible = snap.Compression != "" || bytes.HasSuffix(lastBytes(file, f.Size), []byte(endOfTree))
	snap.Damage = &Damage{Path: f.Path, Kind: SnapshotFile, Pos: s.base + int64(s.pos), Why: why}
	return snap, nil
}

func endsWithSeal(file io.ReaderAt, size int64) bool {
	tail := lastBytes(file, size)
	return len(tail) == sealBytes && binary.BigEndian.Uint32(tail) == 0 && string(tail[8:]) == endOfTree
}

// lastBytes returns the bytes at which a damaged snapshot should have its checksum, as far as they can be read.
func lastBytes(file io.ReaderAt, size int64) []byte {
	tail := make([]byte, sealBytes)
	n, _ := file.ReadAt(tail, max(size-int64(sealBytes), 0))
	return tail[:n]
}

// readSnapshot returns a clause that describes the damage, or "". If the data ends early, it sets s.short instead.
func (s *stream) readSnapshot(snap *Snapshot, visit func(*Node) bool) (why string) {
	const badLength = "a length is impossible"
	if header := s.take(headerBytes); header != nil && !bytes.HasPrefix(header, []byte(snapshotMagic)) {
		return "the file does not start with the header of a snapshot"
	}
	for n := s.int32(); n > 0 && s.take(12) != nil; n-- { // a session's id and timeout
		snap.Sessions++
	}
	for lists := s.int32(); lists > 0 && s.take(8) != nil; lists-- { // the id of an ACL
		for n := s.int32(); n > 0 && s.take(4) != nil; n-- { // permissions, then scheme and id
			for range 2 {
				length, ok := s.lengthAt(0)
				if !ok {
					return badLength
				}
				s.take(4 + length)
			}
		}
	}
	var node Node
	for !bytes.Equal(s.peek(len(endOfTree)), []byte(endOfTree)) {
		pathBytes, pathOK := s.lengthAt(0)
		dataBytes, dataOK := s.lengthAt(4 + pathBytes)
		if !pathOK || !dataOK {
			return badLength
		}
		pos := s.base + int64(s.pos)
		d := decoder{rest: s.take(8 + pathBytes + dataBytes + statBytes)}
		if s.short != nil {
			return ""
		}
		node = Node{Pos: pos, Path: d.bytes(), Data: d.bytes()}
		d.int64() // the id of the ACL
		node.Stat = Stat{Czxid: d.int64(), Mzxid: d.int64(), CtimeMs: d.int64(), MtimeMs: d.int64(),
			Version: d.int32(), ChildVersion: d.int32(), ACLVersion: d.int32(), Owner: d.int64(), Pzxid: d.int64()}
		if len(node.Path) == 0 && snap.Nodes == 0 {
			node.Path = []byte("/")
		}
		// ZooKeeper writes the zxid -1 for its own node /zookeeper/config.
		newest := max(node.Czxid, node.Mzxid, node.Pzxid, 0)
		if len(node.Path) == 0 || node.Path[0] != '/' || !validZxid(newest) {
			s.pos = int(pos - s.base)
			return "the bytes are not a node"
		}
		snap.Nodes++
		snap.NewestZxid, snap.NewestTimeMs = max(snap.NewestZxid, newest), max(snap.NewestTimeMs, node.MtimeMs)
		if !visit(&node) {
			return ""
		}
	}
	s.take(len(endOfTree))
	if !s.sealed() {
		return "the checksum of the snapshot is wrong"
	}
	if s.short != nil {
		return ""
	}
	// Newer releases append a digest and a zxid, each with a checksum over all that precedes it.
	if s.fill(maxTrailerBytes) {
		return "unknown data follows the checksum"
	}
	if !errors.Is(s.end, io.EOF) {
		s.short = s.end
	} else if rest := len(s.buf) - s.pos; rest > 0 {
		if !bytes.HasSuffix(s.buf, []byte(endOfTree)) || rest < sealBytes {
			s.short = io.ErrUnexpectedEOF
		} else if s.take(rest - sealBytes); !s.sealed() {
			return "the checksum of the snapshot is wrong"
		}
	}
	return ""
}

// stream buffers the bytes of a snapshot and keeps their checksum.
type stream struct {
	r      io.Reader
	buf    []byte
	pos    int   // of the next byte in buf
	summed int   // how much of buf is in sum
	base   int64 // the position of buf in the snapshot
	sum    hash.Hash32
	end    error // why r has no more bytes
	short  error // end, once bytes were needed that r does not have
}

// fill reports whether n bytes are available. The buffer grows only as bytes are actually read, so
// a damaged length cannot cause a large allocation.
func (s *stream) fill(n int) bool {
	for len(s.buf)-s.pos < n && s.end == nil {
		if s.pos > 0 {
			s.sum.Write(s.buf[s.summed:s.pos])
			s.buf = s.buf[:copy(s.buf, s.buf[s.pos:])]
			s.base, s.pos, s.summed = s.base+int64(s.pos), 0, 0
		}
		if len(s.buf) == cap(s.buf) {
			s.buf = slices.Grow(s.buf, max(len(s.buf), 64<<10))
		}
		var got int
		got, s.end = s.r.Read(s.buf[len(s.buf):cap(s.buf)])
		s.buf = s.buf[:len(s.buf)+got]
	}
	return len(s.buf)-s.pos >= n
}

// peek returns the next n bytes, or nil if there are fewer.
func (s *stream) peek(n int) []byte {
	if s.short != nil || len(s.buf)-s.pos < n && !s.fill(n) {
		s.short = s.end
		return nil
	}
	return s.buf[s.pos : s.pos+n]
}

func (s *stream) take(n int) []byte {
	b := s.peek(n)
	s.pos += len(b)
	return b
}

func (s *stream) int32() int32 {
	d := decoder{rest: s.take(4)}
	return d.int32()
}

// lengthAt returns the length of a string that starts some bytes ahead. Null has the length 0.
func (s *stream) lengthAt(ahead int) (n int, ok bool) {
	b := s.peek(ahead + 4)
	if b == nil {
		return 0, true
	}
	length := int32(binary.BigEndian.Uint32(b[ahead:]))
	if length < -1 || length > MaxEntryBytes {
		return 0, false
	}
	return int(max(length, 0)), true
}

// sealed reads a checksum. It returns false if the checksum is present and wrong.
func (s *stream) sealed() bool {
	s.sum.Write(s.buf[s.summed:s.pos])
	s.summed = s.pos
	want := uint64(s.sum.Sum32())
	seal := s.peek(sealBytes)
	if seal != nil && (binary.BigEndian.Uint64(seal) != want || string(seal[8:]) != endOfTree) {
		return false
	}
	s.pos += len(seal)
	return true
}
