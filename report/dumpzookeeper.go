package report

import (
	"fmt"

	"kafsck/format/zookeeper"
	"kafsck/report/dumptext"
)

// nodeValue is the data of a node. Value is absent unless it was asked for and may be shown.
type nodeValue struct {
	Value     *[]byte `json:"value,omitempty"`
	ValueSize int     `json:"valueSize"`
	ValueHash string  `json:"valueSha256,omitempty"`
}

func (d *dumpJSON) nodeValueOf(data dumptext.NodeData) nodeValue {
	v := nodeValue{ValueSize: len(data.Bytes)}
	switch {
	case data.Bytes == nil:
		v.ValueSize = -1
	case data.Show && (data.Secret || d.values == dumptext.ValueRedacted):
		v.ValueHash = dumptext.Sha256Hex(data.Bytes)
	case data.Show:
		v.Value = &data.Bytes
	}
	return v
}

// sessionID formats a session id as text, because many JSON readers round 64-bit numbers.
func sessionID(id int64) *string {
	if id == 0 {
		return nil
	}
	return new(fmt.Sprintf("0x%x", uint64(id)))
}

type zooKeeperOperation struct {
	Kind    string  `json:"kind"`
	Path    *string `json:"path"`
	Version *int32  `json:"version,omitempty"`
	Owner   *string `json:"owner,omitempty"`
	Error   *int32  `json:"error,omitempty"`
	nodeValue
}

func (d *dumpJSON) ZooKeeperTxn(t *zookeeper.Txn, data []dumptext.NodeData) {
	operations := make([]zooKeeperOperation, len(t.Ops))
	for i := range t.Ops {
		op := &t.Ops[i]
		operations[i] = zooKeeperOperation{Kind: op.Type.String(), Path: text(string(op.Path)), Owner: sessionID(op.Owner), nodeValue: d.nodeValueOf(data[i])}
		if op.Type == zookeeper.Error {
			operations[i].Error = &op.Code
		} else if !op.Type.Creates() && !op.Type.Deletes() {
			operations[i].Version = &op.Version
		}
	}
	when, _ := timestamp(t.TimeMs)
	d.out.Line(&struct {
		Type       string               `json:"type"`
		File       string               `json:"file"`
		Position   int64                `json:"position"`
		Zxid       int64                `json:"zxid"`
		Time       *string              `json:"time"`
		TimeMs     int64                `json:"timeMs"`
		Session    *string              `json:"session"`
		Kind       string               `json:"kind"`
		Failed     bool                 `json:"failed"`
		Operations []zooKeeperOperation `json:"operations"`
	}{"zookeeper-transaction", d.at.File, t.Pos, t.Zxid, when, t.TimeMs, sessionID(t.Session), t.Type.String(), t.Failed, operations})
}

func (d *dumpJSON) ZooKeeperNode(n *zookeeper.Node, data dumptext.NodeData) {
	when, _ := timestamp(n.MtimeMs)
	d.out.Line(&struct {
		Type        string  `json:"type"`
		File        string  `json:"file"`
		Position    int64   `json:"position"`
		Path        string  `json:"path"`
		CreatedZxid int64   `json:"createdZxid"`
		Zxid        int64   `json:"zxid"`
		Time        *string `json:"time"`
		TimeMs      int64   `json:"timeMs"`
		Version     int32   `json:"version"`
		Owner       *string `json:"owner"`
		nodeValue
	}{"zookeeper-node", d.at.File, n.Pos, string(n.Path), n.Czxid, n.Mzxid, when, n.MtimeMs, n.Version, sessionID(n.Owner), d.nodeValueOf(data)})
}

type zooKeeperFileLine struct {
	Type        string            `json:"type"`
	File        string            `json:"file"`
	Kind        string            `json:"kind"`
	Compression *string           `json:"compression"`
	Entries     int               `json:"entries"`
	Unfinished  bool              `json:"unfinished"`
	Damage      []zooKeeperDamage `json:"damage"`
}

type zooKeeperDamage struct {
	Position int64  `json:"position"`
	Why      string `json:"why"`
}

func (d *dumpJSON) ZooKeeperLog(l *zookeeper.Log) {
	line := zooKeeperFileLine{Type: "zookeeper-file", File: d.at.File, Kind: "log", Entries: l.Txns, Unfinished: l.Torn, Damage: []zooKeeperDamage{}}
	for _, x := range l.Damage {
		line.Damage = append(line.Damage, zooKeeperDamage{x.Pos, x.Why})
	}
	d.out.Line(&line)
}

func (d *dumpJSON) ZooKeeperSnapshot(s *zookeeper.Snapshot) {
	line := zooKeeperFileLine{Type: "zookeeper-file", File: d.at.File, Kind: "snapshot", Compression: text(s.Compression), Entries: s.Nodes,
		Unfinished: s.Unfinished, Damage: []zooKeeperDamage{}}
	if s.Damage != nil {
		line.Damage = append(line.Damage, zooKeeperDamage{s.Damage.Pos, s.Damage.Why})
	}
	d.out.Line(&line)
}
