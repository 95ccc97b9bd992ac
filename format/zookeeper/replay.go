package zookeeper

import "errors"

// Visitor receives the history of a store in the order of its zxids.
//
// A snapshot replaces all earlier knowledge: a node that it lacks has been deleted. It may already
// show the effect of some of the transactions that follow it.
type Visitor interface {
	BeginSnapshot(*Snapshot)
	Node(*Node)
	EndSnapshot(*Snapshot)
	Txn(log *File, t *Txn)
}

// errChanged is returned if ZooKeeper has replaced a snapshot since Open read it.
var errChanged = errors.New("the file changed while it was read")

// Replay passes the whole history to v. The error is a *ReadError, and leaves v with a part of the history.
func (s *Store) Replay(v Visitor) error { return s.replay(v, s.Snapshots, s.Start) }

// ReplayCurrent passes only the newest intact snapshot and the later transactions to v, as ZooKeeper loads them.
func (s *Store) ReplayCurrent(v Visitor) error {
	return s.replay(v, s.Snapshots[max(len(s.Snapshots)-1, 0):], s.SnapshotZxid())
}

func (s *Store) replay(v Visitor, snapshots []Snapshot, last int64) error {
	if !s.Usable {
		return nil
	}
	var failed error
	snapshotsBefore := func(zxid int64) {
		for failed == nil && len(snapshots) > 0 && snapshots[0].File.Zxid() < zxid {
			failed = replaySnapshot(v, &snapshots[0])
			snapshots = snapshots[1:]
		}
	}
	for i := range s.Logs {
		log := &s.Logs[i]
		if log.Txns == 0 || i+1 < len(s.Logs) && s.Logs[i+1].File.Zxid() <= last {
			continue
		}
		// Stopping at End skips the preallocated zeros, and what a running server has appended since Open.
		file := log.File
		file.Size = log.End
		_, err := ReadLog(file, func(t *Txn) bool {
			if t.Zxid > last {
				if snapshotsBefore(t.Zxid); failed == nil {
					v.Txn(&log.File, t)
				}
				last = t.Zxid
			}
			return failed == nil
		})
		if err != nil {
			return &ReadError{file.Path, err}
		}
	}
	snapshotsBefore(1 << 62)
	return failed
}

func replaySnapshot(v Visitor, snap *Snapshot) error {
	v.BeginSnapshot(snap)
	again, err := ReadSnapshot(snap.File, func(n *Node) bool {
		v.Node(n)
		return true
	})
	if err == nil && again.Damage != nil {
		err = errChanged
	}
	if err != nil {
		return &ReadError{snap.File.Path, err}
	}
	v.EndSnapshot(snap)
	return nil
}
