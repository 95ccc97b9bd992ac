package dump

import (
	"context"
	"slices"

	"kafsck/broker/zkstate"
	"kafsck/format/zookeeper"
	"kafsck/internal/exit"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/report/dumptext"
	"kafsck/segment"
)

func (k Kind) isZooKeeper() bool { return k == kindZooKeeperLog || k == kindZooKeeperSnapshot }

// zooKeeperKind returns the kind of a file that is named like one of ZooKeeper's, or kindNone.
func zooKeeperKind(name string) Kind {
	kind, _ := zookeeper.ParseName(name)
	return map[zookeeper.Kind]Kind{zookeeper.LogFile: kindZooKeeperLog, zookeeper.SnapshotFile: kindZooKeeperSnapshot}[kind]
}

// zooKeeperDirs decodes ZooKeeper's files in zxid order. If a filter is given together with log directories, it is
// meant for the log directories, so ZooKeeper's files are left out.
func (d *Dumper) zooKeeperDirs(ctx context.Context, c *logdir.Case) {
	if len(c.Brokers) > 0 && (d.selective() || d.where != nil) {
		return
	}
	for _, m := range c.ZooKeeperMembers() {
		for _, f := range slices.Concat(m.Snapshots, m.Logs) {
			if !d.stopped(ctx) {
				d.dumpZooKeeper(ctx, &target{kind: zooKeeperKind(f.Name), path: f.Path}, f)
			}
		}
	}
}

// dumpZooKeeper prints the transactions of a log or the nodes of a snapshot.
func (d *Dumper) dumpZooKeeper(ctx context.Context, t *target, f zookeeper.File) {
	d.sum.Files++
	if d.where != nil || d.Epochs.Given {
		d.out.Note("%s: skipped, because --where and --epochs do not apply to ZooKeeper's files", t.path)
		return
	}
	d.sum.Bytes += f.Size
	d.readAnyIndex = true // the entries are not batches
	d.printFileName(t, f.Size)
	out := d.out.(dumptext.ZooKeeperDump)
	selects := func(pos, zxid, timeMs int64) bool {
		return d.Positions.Contains(pos) && d.Offsets.Contains(zxid) && d.Times.Contains(timeMs)
	}
	var damage []zookeeper.Damage
	var err error
	if t.kind == kindZooKeeperLog {
		var log zookeeper.Log
		var data []dumptext.NodeData
		log, err = zookeeper.ReadLog(f, func(txn *zookeeper.Txn) bool {
			if selects(txn.Pos, txn.Zxid, txn.TimeMs) {
				data = data[:0]
				for op := range lists.Pointers(txn.Ops) {
					data = append(data, d.nodeData(op.Path, op.Data))
				}
				d.sum.Entries++
				out.ZooKeeperTxn(txn, data)
			}
			return !d.stopped(ctx)
		})
		if damage = log.Damage; err == nil && !d.stopped(ctx) {
			out.ZooKeeperLog(&log)
		}
	} else {
		var snap zookeeper.Snapshot
		snap, err = zookeeper.ReadSnapshot(f, func(n *zookeeper.Node) bool {
			if selects(n.Pos, n.Mzxid, n.MtimeMs) {
				d.sum.Entries++
				out.ZooKeeperNode(n, d.nodeData(n.Path, n.Data))
			}
			return !d.stopped(ctx)
		})
		if snap.Damage != nil {
			damage = append(damage, *snap.Damage)
		}
		if err == nil && !d.stopped(ctx) {
			out.ZooKeeperSnapshot(&snap)
		}
	}
	if err != nil {
		d.failed(t.path, segment.PlainCause(err))
	}
	if len(damage) > 0 {
		d.Fail(exit.Findings)
	}
}

func (d *Dumper) nodeData(path, data []byte) dumptext.NodeData {
	return dumptext.NodeData{Bytes: data, Show: d.Records, Secret: d.Records && zkstate.HoldsSecret(path, data)}
}
