package carve

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"io"

	"kafsck/epoch"
	"kafsck/logdir"
	"kafsck/segment"
)

// CarveOptions configures Carve.
type CarveOptions struct {
	// File is the path as it was typed. Size is negative if unknown.
	File string
	Size int64
	// Within is the partition ("t-0") if the file's path shows that it is a segment. WithinID is the topic id.
	Within, WithinID string
	// Known, unless nil, has logs whose batches identify the partitions of carved ones.
	Known *logdir.Case
	Match func(topic string, partition int32) bool // filters Known; nil for all
	// Each, unless nil, is called for each item as it is found.
	Each func(x *segment.Carved)
	// Progress is called with the bytes searched.
	Progress func(n int64)
	// Hash also computes the SHA-256 of the file.
	Hash bool
	// Hole, unless nil, finds holes in the file, as segment.CarveOptions.Hole does.
	Hole func(pos int64) (end int64)
}

// Carving is the batches found in raw bytes, grouped into likely logs.
//
//	file     | A0–9 | garbage | B0–4 | A10–19 | zeros | B5–9 | A0–9 again | C 10–19, other content |
//	pieces     a       .         b      c         .       d       (a)           e
//	logs     log 1: a c      log 2: b d      log 3: e, the same offsets as c with other content
//
// A piece is a run of adjacent batches with consecutive offsets. Pieces are joined only for a stated reason:
// shared batches, an offset that only one piece continues, a producer's sequence numbers, or a damaged header
// between them. A piece with several possible successors stays separate.
type Carving struct {
	File   string
	Size   int64  // bytes searched
	SHA256 string // "" if not requested, or if a part was unreadable
	Stats  segment.CarveStats

	Batches  int64 // all batches with a valid CRC, including those counted below
	Messages int64 // messages of format 0 and 1
	Again    int64 // repeats of a batch of the same log
	Embedded int64 // inside a value of a damaged batch, so not data
	Cut      int64 // data within the claimed length of a truncated batch
	Lone     int64 // messages supported only by a CRC over a few bytes
	Amid     int64 // surrounded by junk with no offset missing: possibly a value
	Loose    int64 // batches whose offset field may belong to another file system block
	// Snapshots of the cluster metadata (*.checkpoint) are batches too, with offsets of their own from 0.
	Snapshots, SnapshotBatches int64
	Damaged                    int64 // batches with a wrong CRC between intact ones
	Unread                     []segment.ReadError
	Unsorted                   int64 // batches found after the limit of pieces was reached

	Logs  []CarvedLog
	Apart []CarvedPiece // embedded and loose batches, lone messages and metadata snapshots: in no log

	// Known counts the batches of the PATHs that were compared. KnownErrors are the reads that failed there.
	Known       int64
	KnownErrors []logdir.PathError
}

// CarvedLog is a likely partition, or one history of it.
type CarvedLog struct {
	Number int // from 1
	// Partition is its name, or "" if unknown. Named gives the evidence.
	Partition, TopicID string
	Named              string
	Proved             int64 // batches that a known log of this partition has
	// Dir is the partition directory that the log is written to: "orders-0", "carved-2".
	Dir string
	// Place numbers the logs that have the same name. They are written to "salvaged", "salvaged-b" and so on, so that
	// kafsck salvage treats each as a copy of the partition.
	Place int

	From, To     int64 // offsets, To exclusive
	Batches      int64
	Records      int64
	Bytes        int64
	Epochs       epoch.Cache // from the headers
	Codecs       []string
	Magic        [2]int8 // lowest and highest
	First, Last  int64   // maximum timestamps of its first and last batch that have one, in ms, or -1
	Transactions bool
	Cleaned      int64       // holes between batches inside pieces: compaction, if nothing was lost
	Holes        []CarvedGap // between pieces
	Again        int64       // batches found more than once
	// Assumed gives the reasons for joining the pieces, Doubts the evidence against.
	Assumed, Doubts []string
	Pieces          []CarvedPiece // ascending offsets

	hasLatestEpoch bool  // it has batches of the newest leader's epoch, by the metadata
	inLeader       int64 // batches that the leader's live log has
}

// CarvedGap is a range of offsets [From, To) that no piece of the log has.
type CarvedGap struct {
	From, To int64
	// Damaged is the position of a damaged batch in the gap, or -1.
	Damaged, Length int64
}

// CarvedPiece is a run of batches in the file.
type CarvedPiece struct {
	Pos, Len int64 // bytes
	From, To int64 // offsets
	Batches  int64
	// Outer is the position of the damaged batch that claims the bytes, or -1. For Embedded and Lone see
	// segment.Carved.
	Outer          int64
	Embedded, Lone bool
	Loose          bool // see segment.Carved
	Amid           bool // it may be the content of a value: see Carving.Amid
	Snapshot       bool // a snapshot of the cluster metadata, not a log

	run *run
}

// Carve searches a file for batches and groups them into logs. It reads r once, and then rereads the pieces that
// overlap.
//
// The only error returned is that of ctx. Unreadable ranges are listed in Carving.Unread.
func Carve(ctx context.Context, r io.ReaderAt, opt CarveOptions) (*Carving, error) {
	c := &imageScan{ctx: ctx, r: r, opt: opt, ids: map[string]string{}, plainName: map[string]string{}, Carving: &Carving{File: opt.File, Apart: []CarvedPiece{}}}
	hash := sha256.New()
	scan := segment.CarveOptions{Size: opt.Size, Hole: opt.Hole, Progress: opt.Progress, Stats: &c.Stats}
	if opt.Hash {
		scan.Tee = func(b []byte) { hash.Write(b) }
	}
	for x, err := range segment.Carve(ctx, r, scan) {
		if err != nil {
			return nil, err
		}
		if opt.Each != nil {
			opt.Each(x)
		}
		c.add(x)
	}
	c.Size = c.Stats.Bytes
	if opt.Hash && c.Stats.Unread == 0 {
		c.SHA256 = hex.EncodeToString(hash.Sum(nil))
	}
	c.excludeNested()
	if err := c.nameRuns(); err != nil {
		return nil, err
	}
	if err := c.findDuplicates(); err != nil {
		return nil, err
	}
	c.joinRuns()
	c.buildLogs()
	return c.Carving, ctx.Err()
}
