package zookeeper

import (
	"strconv"
	"strings"

	"kafsck/internal/rofs"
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

// The files in which a member of an ensemble keeps its epochs, as decimal numbers.
const (
	CurrentEpoch  = "currentEpoch"
	AcceptedEpoch = "acceptedEpoch"
	pendingEpoch  = "currentEpoch.tmp"
)

// IsEpochFile reports whether a name is that of an epoch file.
func IsEpochFile(name string) bool {
	return name == CurrentEpoch || name == AcceptedEpoch || name == pendingEpoch
}

// ParseName returns the kind of a file and the zxid in its name. A log is named after its first
// transaction. A snapshot is named after the last transaction before ZooKeeper began to write it.
// Like ZooKeeper 3.6 and later, it ignores any suffix, so log.1.bak is a log too.
func ParseName(name string) (Kind, int64) {
	prefix, number, _ := strings.Cut(name, ".")
	number, _, _ = strings.Cut(number, ".")
	zxid, err := strconv.ParseUint(number, 16, 62)
	switch {
	case err != nil:
	case prefix == "log":
		return LogFile, int64(zxid)
	case prefix == "snapshot":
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
	// Next is the position of the next intact transaction of a log, or 0 if there is none.
	Next int64
	// Fatal is set if ZooKeeper exits when it reads this part of a log. Otherwise it silently takes the
	// damage for the end of the file.
	Fatal bool
}

// EpochOf returns the epoch of ZooKeeper's leader, which is the upper half of a zxid.
func EpochOf(zxid int64) int64 { return zxid >> 32 }

// counterOf returns the lower half of a zxid. The first transaction of an epoch has the counter 1.
func counterOf(zxid int64) int64 { return zxid & 0xffffffff }

// follows reports whether next can be the transaction directly after last.
func follows(last, next int64) bool {
	return next == last+1 || EpochOf(next) > EpochOf(last) && counterOf(next) == 1
}

// validZxid reports whether a zxid is in the accepted range. The range leaves room to add to a zxid
// without overflow.
func validZxid(zxid int64) bool { return zxid >= 0 && zxid < 1<<62 }
