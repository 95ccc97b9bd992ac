package zookeeper_test

import (
	"bytes"
	"encoding/binary"
	"hash/adler32"
	"slices"
	"testing"

	"kafsck/format/zookeeper"
)

// frame returns a transaction as it lies in a log.
func frame(raw []byte) []byte {
	b := binary.BigEndian.AppendUint64(nil, uint64(adler32.Checksum(raw)))
	return append(append(binary.BigEndian.AppendUint32(b, uint32(len(raw))), raw...), 'B')
}

const logHeader = "ZKLG\x00\x00\x00\x02\x00\x00\x00\x00\x00\x00\x00\x00"

func FuzzLog(f *testing.F) {
	for _, server := range servers[:3] {
		f.Add(content(f, recorded(f, server).Logs[0])[:2000])
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		file, end := fileOf("log.1", data), int64(0)
		log, err := zookeeper.ReadLog(file, func(txn *zookeeper.Txn) bool {
			framed := frame(txn.Raw)
			if txn.Pos < end || !bytes.HasPrefix(data[txn.Pos:], framed) {
				t.Fatalf("no such transaction at %d", txn.Pos)
			}
			end = txn.Pos + int64(len(framed))
			return true
		})
		if err != nil || log.End != end {
			t.Fatalf("%v, %+v", err, log)
		}
		if rest := data[min(max(end, 16), int64(len(data))):]; len(bytes.Trim(rest, "\x00")) > 0 && !log.Torn && !log.DamagedEnd {
			t.Fatalf("%d bytes were skipped silently", len(rest))
		}
		s := zookeeper.Open(zookeeper.Member{Logs: []zookeeper.File{file}}, nil)
		var h history
		if err := s.Replay(&h); err != nil || !slices.IsSorted(h.txns) {
			t.Fatalf("%v, %v", err, h.txns)
		}
		for _, gap := range s.Gaps {
			if gap.From >= gap.To || slices.ContainsFunc(h.txns, func(zxid int64) bool { return zxid >= gap.From && zxid < gap.To }) {
				t.Fatalf("gap %v in %v", gap, h.txns)
			}
		}
	})
}

// FuzzTxn gives each input a correct checksum, so that it reaches the decoder.
func FuzzTxn(f *testing.F) {
	seen := map[zookeeper.Type]bool{}
	for _, file := range recorded(f, "3.9.3").Logs {
		if _, err := zookeeper.ReadLog(file, func(txn *zookeeper.Txn) bool {
			if !seen[txn.Type] {
				f.Add(bytes.Clone(txn.Raw))
			}
			seen[txn.Type] = true
			return true
		}); err != nil {
			f.Fatal(err)
		}
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		file := fileOf("log.1", append([]byte(logHeader), frame(raw)...))
		log, err := zookeeper.ReadLog(file, func(txn *zookeeper.Txn) bool {
			for _, op := range txn.Ops {
				if op.Type != zookeeper.Error && (op.Path[0] != '/' || !bytes.Contains(raw, op.Path) || !bytes.Contains(raw, op.Data)) {
					t.Fatalf("%+v", op)
				}
			}
			return true
		})
		if err != nil || log.Txns == 0 && len(log.Damage) == 0 && !log.Torn {
			t.Fatalf("%v, %+v", err, log)
		}
		if _, err := zookeeper.Open(zookeeper.Member{Logs: []zookeeper.File{file}}, nil).Tree(nil); err != nil {
			t.Fatal(err)
		}
	})
}

func FuzzSnapshot(f *testing.F) {
	for _, server := range servers {
		f.Add(content(f, recorded(f, server).Snapshots[1]))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		nodes, pos := 0, int64(0)
		snap, err := zookeeper.ReadSnapshot(fileOf("snapshot.1", data), func(n *zookeeper.Node) bool {
			if n.Pos <= pos || n.Path[0] != '/' {
				t.Fatalf("%+v", n)
			}
			nodes, pos = nodes+1, n.Pos
			return true
		})
		if err != nil || snap.Nodes != nodes || snap.Unfinished && snap.Damage == nil {
			t.Fatalf("%v, %+v", err, snap)
		}
		if seal := len(data) - 13; snap.Damage == nil && snap.Compression == "" && binary.BigEndian.Uint64(data[seal:]) != uint64(adler32.Checksum(data[:seal])) {
			t.Fatal("a snapshot with a wrong checksum is intact")
		}
	})
}
