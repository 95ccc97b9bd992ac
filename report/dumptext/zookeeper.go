package dumptext

import (
	"fmt"

	"kafsck/format/zookeeper"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/report/recordtext"
)

// ZooKeeperDump prints ZooKeeper's files. Both the text Dump and the JSON Dump implement it.
type ZooKeeperDump interface {
	// ZooKeeperTxn prints a transaction. data is parallel to its operations.
	ZooKeeperTxn(t *zookeeper.Txn, data []NodeData)
	ZooKeeperNode(n *zookeeper.Node, data NodeData)
	// ZooKeeperLog and ZooKeeperSnapshot end a file with its totals and its damage.
	ZooKeeperLog(l *zookeeper.Log)
	ZooKeeperSnapshot(s *zookeeper.Snapshot)
}

// NodeData is the content of a ZooKeeper node.
type NodeData struct {
	Bytes  []byte
	Show   bool // otherwise only the size is shown
	Secret bool // it may hold a credential, so only its size and hash are shown
}

const (
	txnColumns  = "  %*v  %-12s  %-24s  %-18s  %s"
	nodeColumns = "  %-12s  %-24s  %7v  %s"
)

func hexID(n int64) string { return fmt.Sprintf("0x%x", uint64(n)) }

func (t *dumpText) ZooKeeperTxn(txn *zookeeper.Txn, data []NodeData) {
	width := t.widths[colPosition]
	if !t.header {
		t.header = true
		t.linef(txnColumns, width, "position", "zxid", "time", "session", "operation")
	}
	row := func(what string) {
		t.linef(txnColumns, width, txn.Pos, hexID(txn.Zxid), recordtext.Time(txn.TimeMs), hexID(txn.Session), what)
	}
	switch {
	case txn.Type == zookeeper.CreateSession:
		row("createSession, timeout " + words.Millis(int64(txn.TimeoutMs)))
	case txn.Type == zookeeper.CloseSession:
		row("closeSession" + words.When(txn.Cxid == 0, ": the session expired"))
	case len(txn.Ops) == 0:
		row(txn.Type.String())
	}
	// Each operation repeats the zxid and the time, so that a search for a path finds them.
	for i := range txn.Ops {
		what := t.operation(&txn.Ops[i], data[i])
		if txn.Type == zookeeper.Multi {
			what = words.If(txn.Failed, "failed multi: ", "multi: ") + what
		}
		row(what)
	}
}

func (t *dumpText) operation(op *zookeeper.Op, data NodeData) string {
	what := op.Type.String() + " " + visible.Escape(string(op.Path))
	switch {
	case op.Type == zookeeper.Error:
		return fmt.Sprintf("error %d", op.Code)
	case op.Type.Creates():
		return what + words.When(op.Owner != 0 && (op.Type == zookeeper.Create || op.Type == zookeeper.Create2), ", ephemeral") + t.nodeData(data)
	case op.Type.Deletes():
		return what
	}
	return fmt.Sprintf("%s, version %d%s", what, op.Version, t.nodeData(data))
}

func (t *dumpText) nodeData(data NodeData) string {
	switch {
	case data.Bytes == nil:
		return ""
	case !data.Show:
		return ", " + words.ExactBytes(len(data.Bytes))
	case data.Secret:
		return "  " + ValueRedacted.Show(data.Bytes, 0)
	}
	return "  " + t.opt.Values.Show(data.Bytes, t.limit(maxShownValue))
}

func (t *dumpText) ZooKeeperNode(n *zookeeper.Node, data NodeData) {
	if !t.header {
		t.header = true
		t.linef(nodeColumns, "zxid", "modified", "version", "node")
	}
	t.linef(nodeColumns, hexID(max(n.Mzxid, 0)), recordtext.Time(n.MtimeMs), n.Version,
		visible.Escape(string(n.Path))+words.When(n.Owner != 0, ", owner "+hexID(n.Owner))+t.nodeData(data))
}

func (t *dumpText) ZooKeeperLog(l *zookeeper.Log) {
	t.line("  " + words.Transactions(l.Txns) + words.When(len(l.Damage) == 0 && l.Txns > 0, "; every checksum verifies"))
	for _, d := range l.Damage {
		t.linef("  DAMAGED at position %d: %s", d.Pos, d.Why)
	}
	if l.Torn {
		t.line("  The file ends with a partly written transaction, which ZooKeeper ignores.")
	}
}

func (t *dumpText) ZooKeeperSnapshot(s *zookeeper.Snapshot) {
	t.line("  " + words.Quantity(s.Nodes, "node") + ", " + words.Quantity(s.Sessions, "session") +
		words.Prefixed(", compressed with ", s.Compression) + words.When(s.Damage == nil, "; the checksum verifies"))
	if s.Damage != nil {
		t.linef("  DAMAGED at position %d: %s. ZooKeeper does not load this snapshot, and the nodes above may be wrong.", s.Damage.Pos, s.Damage.Why)
	}
}
