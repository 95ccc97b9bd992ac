package zookeeper

import (
	"encoding/binary"
	"math"
	"strconv"
)

// Type is the type of a transaction or of one operation in it. The values are ZooKeeper's.
type Type int32

// The types that ZooKeeper writes to its logs.
const (
	CloseSession    Type = -11
	CreateSession   Type = -10
	Error           Type = -1
	Create          Type = 1
	Delete          Type = 2
	SetData         Type = 5
	SetACL          Type = 7
	Check           Type = 13
	Multi           Type = 14
	Create2         Type = 15
	Reconfig        Type = 16
	CreateContainer Type = 19
	DeleteContainer Type = 20
	CreateTTL       Type = 21
)

var typeNames = map[Type]string{
	CloseSession: "closeSession", CreateSession: "createSession", Error: "error", Create: "create", Delete: "delete",
	SetData: "setData", SetACL: "setACL", Check: "check", Multi: "multi", Create2: "create2", Reconfig: "reconfig",
	CreateContainer: "createContainer", DeleteContainer: "deleteContainer", CreateTTL: "createTTL",
}

// String returns ZooKeeper's name for the type.
func (t Type) String() string {
	if name, known := typeNames[t]; known {
		return name
	}
	return "type " + strconv.Itoa(int(t))
}

// Creates reports whether the operation creates a node.
func (t Type) Creates() bool {
	return t == Create || t == Create2 || t == CreateContainer || t == CreateTTL
}

// Deletes reports whether the operation deletes a node.
func (t Type) Deletes() bool { return t == Delete || t == DeleteContainer }

// Sets reports whether the operation replaces the data of a node.
func (t Type) Sets() bool { return t == SetData || t == Reconfig }

// These values of Stat.Owner mark a container node and a node with a time to live. No session has
// such an id.
const (
	containerOwner = math.MinInt64
	ttlOwnerMask   = -1 << 56
)

// Txn is one transaction. The reader reuses it and its byte slices, so copy what you keep.
type Txn struct {
	Pos     int64 // of its checksum in the file
	Session int64
	Cxid    int32
	Zxid    int64
	TimeMs  int64
	Type    Type
	// TimeoutMs is the session timeout of a CreateSession.
	TimeoutMs int32
	// Ops are the parts of a Multi, or the single operation of another type. Since ZooKeeper 3.6, a
	// CloseSession lists a Delete for each ephemeral node. Before that, the nodes are deleted without being listed.
	Ops []Op
	// Failed is set if ZooKeeper refused the request. None of the operations took effect then.
	Failed bool
	// Raw holds the bytes that the checksum covers.
	Raw []byte
}

// Op is one operation on a node. Access control lists are skipped, because they can hold password hashes.
type Op struct {
	Type Type
	Path []byte // starts with a slash; nil for an Error
	Data []byte // nil if the node has no data
	// Version is the new data version after SetData, and the new ACL version after SetACL. For Check it
	// is the expected version. For a creation it is the parent's new child version, or -1.
	Version int32
	Owner   int64 // Stat.Owner of a created node
	Code    int32 // ZooKeeper's code for an Error
}

// txnHeaderBytes is the size of the fields that every transaction starts with.
const txnHeaderBytes = 32

// decode fills t from the bytes of a transaction. It returns a clause that says why it could not, or "".
// The digest that ZooKeeper 3.6 and later append is ignored.
func (t *Txn) decode(raw []byte) (why string) {
	d := decoder{rest: raw}
	*t = Txn{Session: d.int64(), Cxid: d.int32(), Zxid: d.int64(), TimeMs: d.int64(), Type: Type(d.int32()), Ops: t.Ops[:0], Raw: raw}
	switch t.Type {
	case CreateSession:
		t.TimeoutMs = d.int32()
	case CloseSession:
		// A server can be configured to write the digest without the list of deleted nodes. So if the list
		// cannot be parsed, that is not damage.
		list := d
		for n := list.int32(); n > 0 && !list.failed && len(t.Ops) < maxOps; n-- {
			t.Ops = append(t.Ops, Op{Type: Delete, Path: list.path()})
		}
		if list.failed {
			t.Ops = t.Ops[:0]
		}
	case Multi:
		for n := d.int32(); n > 0 && !d.failed; n-- {
			kind := Type(d.int32())
			part := decoder{rest: d.bytes()}
			if len(t.Ops) == maxOps || !t.decodeOp(kind, &part) || part.failed {
				d.failed = true
			}
		}
	default:
		if !d.failed && !t.decodeOp(t.Type, &d) {
			return "the transaction has the unknown " + t.Type.String()
		}
	}
	if d.failed || !validZxid(t.Zxid) {
		return "the transaction has a correct checksum but cannot be decoded"
	}
	return ""
}

// maxOps bounds the memory for one transaction.
const maxOps = 1 << 18

// decodeOp appends one operation. It returns false if the type is unknown.
func (t *Txn) decodeOp(kind Type, d *decoder) bool {
	op := Op{Type: kind}
	switch {
	case kind == Error:
		op.Code, t.Failed = d.int32(), true
	case kind.Creates():
		op.Path, op.Data, op.Version = d.path(), d.bytes(), -1
		d.skipACL()
		if (kind == Create || kind == Create2) && d.take(1)[0] != 0 {
			op.Owner = t.Session
		}
		if kind != Create || len(d.rest) > 0 { // ZooKeeper 3.3 did not write this field
			op.Version = d.int32()
		}
		switch kind {
		case CreateContainer:
			op.Owner = containerOwner
		case CreateTTL:
			op.Owner = ttlOwnerMask | d.int64()
		}
	case kind.Deletes():
		op.Path = d.path()
	case kind.Sets():
		op.Path, op.Data, op.Version = d.path(), d.bytes(), d.int32()
	case kind == SetACL:
		op.Path = d.path()
		d.skipACL()
		op.Version = d.int32()
	case kind == Check:
		op.Path, op.Version = d.path(), d.int32()
	default:
		return false
	}
	t.Ops = append(t.Ops, op)
	return true
}

// decoder reads Jute, ZooKeeper's serialization. After a failure it returns zeros.
type decoder struct {
	rest   []byte
	failed bool
}

var zeros [8]byte

// take returns the next n bytes, where n is at most 8.
func (d *decoder) take(n int) []byte {
	if len(d.rest) < n {
		d.rest, d.failed = nil, true
		return zeros[:n]
	}
	b := d.rest[:n]
	d.rest = d.rest[n:]
	return b
}

func (d *decoder) int32() int32 { return int32(binary.BigEndian.Uint32(d.take(4))) }
func (d *decoder) int64() int64 { return int64(binary.BigEndian.Uint64(d.take(8))) }

// bytes reads a string or a buffer. The length -1 stands for null.
func (d *decoder) bytes() []byte {
	n := int(d.int32())
	if n < -1 || n > len(d.rest) {
		d.rest, d.failed = nil, true
	}
	if n == -1 || d.failed {
		return nil
	}
	b := d.rest[:n:n]
	d.rest = d.rest[n:]
	return b
}

func (d *decoder) path() []byte {
	p := d.bytes()
	if len(p) == 0 || p[0] != '/' {
		d.failed = true
	}
	return p
}

func (d *decoder) skipACL() {
	for n := d.int32(); n > 0 && !d.failed; n-- {
		d.int32() // permissions
		d.bytes() // scheme
		d.bytes() // id
	}
}
