package zkstate_test

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"hash/adler32"
	"io"
	"testing/fstest"

	"kafsck/format/zookeeper"
	"kafsck/internal/rofs"
)

// This file writes ZooKeeper's formats, for histories that no recording has.

type jute []byte

func (b jute) int32(n int32) jute { return binary.BigEndian.AppendUint32(b, uint32(n)) }
func (b jute) int64(n int64) jute { return binary.BigEndian.AppendUint64(b, uint64(n)) }
func (b jute) text(s string) jute { return append(b.int32(int32(len(s))), s...) }
func header(magic string) jute    { return jute(magic).int32(2).int64(0) }
func timeOf(zxid int64) (ms int64) {
	return 1_700_000_000_000 + zxid&0xffffffff*1000 + zxid>>32*1_000_000
}

// step is a transaction with one operation.
type step struct {
	kind       zookeeper.Type
	path, data string
	version    int32
}

func create(path, data string) step { return step{kind: zookeeper.Create, path: path, data: data} }
func remove(path string) step       { return step{kind: zookeeper.Delete, path: path} }
func set(path, data string, version int32) step {
	return step{zookeeper.SetData, path, data, version}
}

func (s step) appendTo(b jute, zxid int64) jute {
	raw := make(jute, 0, 256).int64(1).int32(1).int64(zxid).int64(timeOf(zxid)).int32(int32(s.kind)).text(s.path)
	switch s.kind {
	case zookeeper.Create:
		raw = append(raw.text(s.data).int32(1).int32(31).text("world").text("anyone"), 0).int32(-1)
	case zookeeper.SetData:
		raw = raw.text(s.data).int32(s.version)
	}
	return append(b.int64(int64(adler32.Checksum(raw))).text(string(raw)), 'B')
}

func fileOf(name string, data []byte) zookeeper.File {
	fsys := rofs.FromFS(fstest.MapFS{name: {Data: data}})
	return zookeeper.File{Name: name, Path: name, Size: int64(len(data)), Open: func() (rofs.File, error) { return fsys.Open(name) }}
}

func logOf(first int64, steps ...step) zookeeper.File {
	b := header("ZKLG")
	for i, s := range steps {
		b = s.appendTo(b, first+int64(i))
	}
	return fileOf(fmt.Sprintf("log.%x", first), b)
}

// node is a node of a snapshot.
type node struct {
	path, data   string
	czxid, mzxid int64
	version      int32
}

func writeSnapshot(w io.Writer, nodes func(yield func(node) bool)) error {
	sum := adler32.New()
	out := bufio.NewWriter(io.MultiWriter(w, sum))
	b := header("ZKSN").int32(0).int32(0)
	for n := range nodes {
		b = b.text(n.path).text(n.data).int64(-1).int64(n.czxid).int64(n.mzxid).int64(timeOf(n.czxid)).int64(timeOf(n.mzxid))
		out.Write(b.int32(n.version).int32(0).int32(0).int64(0).int64(n.czxid)) // Flush returns any error
		b = b[:0]
	}
	out.Write(b.text("/"))
	if err := out.Flush(); err != nil {
		return err
	}
	_, err := w.Write(jute{}.int64(int64(sum.Sum32())).text("/"))
	return err
}

func stateOf(leader, epoch int, isr string) string {
	return fmt.Sprintf(`{"controller_epoch":1,"leader":%d,"version":1,"leader_epoch":%d,"isr":[%s]}`, leader, epoch, isr)
}
