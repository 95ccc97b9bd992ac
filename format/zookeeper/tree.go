package zookeeper

import "bytes"

// Tree holds nodes by their path. The root is "/".
type Tree map[string]*TreeNode

// TreeNode is a node after all transactions.
type TreeNode struct {
	Data []byte // nil if the node has no data
	Stat
}

// Tree returns the nodes that ZooKeeper would load: the newest intact snapshot with the later
// transactions applied. It keeps the paths that keep accepts, or all if keep is nil.
//
// The counters under /zookeeper/quota are not recalculated. Without a snapshot, the nodes that
// ZooKeeper makes for itself under /zookeeper are absent.
func (s *Store) Tree(keep func(path []byte) bool) (Tree, error) {
	if keep == nil {
		keep = func([]byte) bool { return true }
	}
	b := treeBuilder{tree: Tree{}, keep: keep, ephemerals: map[int64]map[string]bool{}}
	b.Node(&Node{Path: []byte("/")})
	err := s.ReplayCurrent(&b)
	return b.tree, err
}

type treeBuilder struct {
	tree       Tree
	keep       func(path []byte) bool
	ephemerals map[int64]map[string]bool // paths by session
}

func (b *treeBuilder) BeginSnapshot(*Snapshot) {}
func (b *treeBuilder) EndSnapshot(*Snapshot)   {}

func (b *treeBuilder) Node(n *Node) {
	if !b.keep(n.Path) {
		return
	}
	path := string(n.Path)
	b.tree[path] = &TreeNode{Data: bytes.Clone(n.Data), Stat: n.Stat}
	if n.Owner != 0 {
		if b.ephemerals[n.Owner] == nil {
			b.ephemerals[n.Owner] = map[string]bool{}
		}
		b.ephemerals[n.Owner][path] = true
	}
}

// Txn tolerates operations that the snapshot already reflects, in the same way as ZooKeeper's DataTree.
func (b *treeBuilder) Txn(_ *File, t *Txn) {
	if t.Failed {
		return
	}
	for i := range t.Ops {
		op := &t.Ops[i]
		node := b.tree[string(op.Path)]
		switch {
		case op.Type.Creates():
			b.create(t, op, node != nil)
		case op.Type.Deletes():
			b.delete(op.Path, t.Zxid)
		case node == nil:
		case op.Type.Sets():
			node.Data, node.Version, node.Mzxid, node.MtimeMs = bytes.Clone(op.Data), op.Version, t.Zxid, t.TimeMs
		case op.Type == SetACL:
			node.ACLVersion = op.Version
		}
	}
	if t.Type == CloseSession {
		for path := range b.ephemerals[t.Session] {
			b.delete([]byte(path), t.Zxid)
		}
		delete(b.ephemerals, t.Session)
	}
}

func (b *treeBuilder) create(t *Txn, op *Op, exists bool) {
	parent := b.tree[string(parentOf(op.Path))]
	if parent == nil && b.keep(parentOf(op.Path)) {
		return
	}
	if parent != nil && (!exists || op.Type == Create) {
		version := op.Version
		if version == -1 {
			version = parent.ChildVersion + 1
		}
		if version > parent.ChildVersion {
			parent.ChildVersion, parent.Pzxid = version, t.Zxid
		}
	}
	if !exists {
		b.Node(&Node{Path: op.Path, Data: op.Data,
			Stat: Stat{Czxid: t.Zxid, Mzxid: t.Zxid, Pzxid: t.Zxid, CtimeMs: t.TimeMs, MtimeMs: t.TimeMs, Owner: op.Owner}})
	}
}

func (b *treeBuilder) delete(path []byte, zxid int64) {
	if parent := b.tree[string(parentOf(path))]; parent != nil {
		parent.Pzxid = max(parent.Pzxid, zxid)
	}
	if node := b.tree[string(path)]; node != nil {
		delete(b.ephemerals[node.Owner], string(path))
		delete(b.tree, string(path))
	}
}

func parentOf(path []byte) []byte { return path[:max(bytes.LastIndexByte(path, '/'), 1)] }
