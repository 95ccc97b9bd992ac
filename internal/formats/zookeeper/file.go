package zookeeper

import (
	"strconv"
	"strings"

	"kafsck/internal/files/rofs"
)

// MaxEntryBytes is the largest node or transaction that is read. ZooKeeper's own default limit is 1 MiB.
const MaxEntryBytes = 32 << 20

// headerBytes is the size of the header of both kinds of file: magic, version and database id.
const headerBytes = 16

// File is a snapshot or a transaction log.
type File struct {
	Name string // without the directory, such as "log.100000001"
	Path string // as shown to the user
	Size int64
	Open func() (rofs.File, error)
}

// Kind tells snapshots from transaction logs.
type Kind uint8

// The kinds of file.
const (
	OtherFile Kind = iota
	SnapshotFile
	LogFile
)

// ParseName returns the kind of a file and the zxid in its name. A log is named after its first
// transaction. A snapshot is named after the last transaction before ZooKeeper began to write it.
func ParseName(name string) (Kind, int64) {
	prefix, number, _ := strings.Cut(name, ".")
	number, suffix, hasSuffix := strings.Cut(number, ".")
	zxid, err := strconv.ParseUint(number, 16, 62)
	switch {
	case err != nil:
	case prefix == "log" && !hasSuffix:
		return LogFile, int64(zxid)
	case prefix == "snapshot" && (!hasSuffix || suffix == "gz" || suffix == "snappy"):
		return SnapshotFile, int64(zxid)
	}
	return OtherFile, 0
}

// Zxid returns the zxid in the name of the file.
func (f File) Zxid() int64 {
	_, zxid := ParseName(f.Name)
	return zxid
}

// Damage is a part of a file that cannot be used.
type Damage struct {
	Path string // File.Path
	Kind Kind
	Pos  int64  // in a compressed snapshot, the position after decompression
	Why  string // a clause for people, such as "the checksum is wrong"
}

// A zxid holds the epoch of ZooKeeper's leader in its upper half, and a counter in its lower half.
// The first transaction of an epoch has the counter 1.
func epochOf(zxid int64) int64   { return zxid >> 32 }
func counterOf(zxid int64) int64 { return zxid & 0xffffffff }

// follows reports whether next can be the transaction directly after last.
func follows(last, next int64) bool {
	return next == last+1 || epochOf(next) > epochOf(last) && counterOf(next) == 1
}

// validZxid reports whether a zxid is in the accepted range. The range leaves room to add to a zxid
// without overflow.
func validZxid(zxid int64) bool { return zxid >= 0 && zxid < 1<<62 }
