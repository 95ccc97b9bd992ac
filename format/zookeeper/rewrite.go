package zookeeper

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/adler32"
	"io"
)

// Filter decides whether a node is kept when a file is rewritten, and returns the data to store for
// the node. The argument data is nil for an operation without data, such as a deletion.
type Filter func(path, data []byte) (stored []byte, keep bool)

// RewriteSnapshot writes an uncompressed snapshot with only the nodes that filter keeps. The output
// has no sessions and no access control lists. If snap is damaged, no nodes are written, and the
// output is deliberately made invalid so that readers still report the damage.
func RewriteSnapshot(w io.Writer, snap Snapshot, filter Filter) error {
	out, sum := bufio.NewWriter(w), adler32.New()
	summed := io.MultiWriter(out, sum) // out keeps the first error until Flush
	e := fileHeader(snapshotMagic).int32(0).int32(0)
	if snap.Damage == nil {
		// Store the snapshot's newest zxid and time in the root node, because the filter may drop the
		// nodes that they came from.
		_, _ = summed.Write(e.node(nil, nil, Stat{Pzxid: snap.NewestZxid, MtimeMs: snap.NewestTimeMs}))
		again, err := ReadSnapshot(snap.File, func(n *Node) bool {
			if data, keep := filter(n.Path, n.Data); keep && len(n.Path) > 1 {
				e = e[:0].node(n.Path, data, n.Stat)
				_, _ = summed.Write(e)
			}
			return true
		})
		if err != nil {
			return err
		}
		if again.Damage != nil {
			return errChanged
		}
		e = e[:0]
	}
	if !snap.Unfinished || snap.Plausible {
		e = append(e, endOfTree...)
	}
	_, _ = summed.Write(e)
	switch {
	case snap.Damage == nil:
		_, _ = out.Write(append(encoder{}.int64(int64(sum.Sum32())), endOfTree...))
	case !snap.Unfinished:
		_, _ = out.Write(append(encoder{}.int64(-1), endOfTree...))
		if !snap.Plausible {
			_ = out.WriteByte('*')
		}
	}
	return out.Flush()
}

// RewriteLog writes a transaction log with only the operations that filter keeps, and without access
// control lists. Every transaction keeps its zxid, time and session, so that the log has no new gaps.
// Each transaction also keeps its byte position in the file, unless filter returns longer data than it
// was given. Damaged bytes are replaced by asterisks, in such a way that ZooKeeper would treat them as before.
func RewriteLog(w io.Writer, log Log, filter Filter) error {
	if log.Blank {
		return nil
	}
	out := bufio.NewWriter(w) // keeps the first error until Flush
	header := fileHeader(logMagic)
	if len(log.Damage) > 0 && log.Damage[0].Pos == 0 {
		header = bytes.Repeat([]byte{'*'}, headerBytes)
	}
	_, _ = out.Write(header)
	file, end := log.File, int64(headerBytes)
	file.Size = log.End
	fill := func(to int64) {
		var zerosTo int64
		if len(log.Damage) > 0 && !log.Damage[0].Fatal {
			zerosTo = log.Damage[0].Pos + frameBytes // the length 0 ends the file for ZooKeeper
		}
		for ; end < to; end++ {
			if end < zerosTo {
				_ = out.WriteByte(0)
			} else {
				_ = out.WriteByte('*')
			}
		}
	}
	var body encoder
	_, err := ReadLog(file, func(t *Txn) bool {
		fill(t.Pos)
		body = body[:0].txn(t, filter)
		// Pad the transaction to its original length. Readers ignore any bytes after the fields of a
		// transaction, since ZooKeeper puts its digest there.
		body = append(body, make([]byte, max(len(t.Raw)-len(body), 0))...)
		_, _ = out.Write(encoder{}.int64(int64(adler32.Checksum(body))).int32(int32(len(body))))
		_, _ = out.Write(append(body, endMarker))
		end = t.Pos + frameBytes + int64(len(t.Raw)) + 1
		return true
	})
	if err != nil {
		return err
	}
	if log.DamagedEnd {
		fill(end + 2*frameBytes)
	} else if log.Torn {
		_, _ = out.Write(encoder{}.int64(1))
	}
	return out.Flush()
}

// RewriteEpoch writes the number in an epoch file, or nothing if it holds something else.
func RewriteEpoch(w io.Writer, f File) error {
	epoch, err := ReadEpoch(f)
	if errors.Is(err, ErrNoEpoch) {
		return nil
	}
	if err == nil {
		_, err = fmt.Fprint(w, epoch)
	}
	return err
}

// encoder writes Jute, ZooKeeper's serialization.
type encoder []byte

func fileHeader(magic string) encoder {
	const version, databaseID = 2, 0
	return encoder(magic).int32(version).int64(databaseID)
}

func (e encoder) int32(n int32) encoder { return binary.BigEndian.AppendUint32(e, uint32(n)) }
func (e encoder) int64(n int64) encoder { return binary.BigEndian.AppendUint64(e, uint64(n)) }

func (e encoder) bytes(b []byte) encoder {
	if b == nil {
		return e.int32(-1)
	}
	return append(e.int32(int32(len(b))), b...)
}

func (e encoder) node(path, data []byte, s Stat) encoder {
	const openACL = -1
	e = append(e.int32(int32(len(path))), path...).bytes(data).int64(openACL)
	return e.int64(s.Czxid).int64(s.Mzxid).int64(s.CtimeMs).int64(s.MtimeMs).
		int32(s.Version).int32(s.ChildVersion).int32(s.ACLVersion).int64(s.Owner).int64(s.Pzxid)
}

// txn encodes the kept operations of a transaction. If none is kept, it encodes an empty Multi.
func (e encoder) txn(t *Txn, filter Filter) encoder {
	e = e.int64(t.Session).int32(t.Cxid).int64(t.Zxid).int64(t.TimeMs)
	var kept []Op
	for _, op := range t.Ops {
		if op.Type == Error {
			return e.int32(int32(Error)).int32(op.Code)
		}
		if data, keep := filter(op.Path, op.Data); keep && op.Type != SetACL && op.Type != CreateContainer && op.Type != CreateTTL {
			op.Data = data
			kept = append(kept, op)
		}
	}
	switch {
	case t.Type == CreateSession:
		return e.int32(int32(t.Type)).int32(t.TimeoutMs)
	case t.Type == CloseSession:
		e = e.int32(int32(t.Type))
		if len(t.Ops) > 0 {
			e = e.int32(int32(len(kept)))
		}
		for _, op := range kept {
			e = e.bytes(op.Path)
		}
		return e
	case t.Type != Multi && len(kept) == 1:
		return e.int32(int32(t.Type)).op(kept[0])
	}
	e = e.int32(int32(Multi)).int32(int32(len(kept)))
	for _, op := range kept {
		e = e.int32(int32(op.Type)).bytes(encoder{}.op(op))
	}
	return e
}

func (e encoder) op(op Op) encoder {
	e = e.bytes(op.Path)
	switch {
	case op.Type.Creates():
		ephemeral := byte(0)
		if op.Owner != 0 {
			ephemeral = 1
		}
		return append(e.bytes(op.Data).int32(0), ephemeral).int32(op.Version)
	case op.Type.Sets():
		return e.bytes(op.Data).int32(op.Version)
	case op.Type == Check:
		return e.int32(op.Version)
	}
	return e
}
