package zookeeper

import (
	"slices"

	"kafsck/internal/lists"
)

const (
	// HistoryBytes bounds the size of the older logs that are read only for their history.
	HistoryBytes = 2 << 30
	// maxSnapshotTries is how many snapshots are read at most. ZooKeeper gives up at the same number.
	maxSnapshotTries = 100
	// maxRuns limits how many ranges of consecutive zxids are tracked, in case the zxids of a log
	// keep jumping. Beyond this limit, gaps are merged.
	maxRuns = 10_000
)

// Gap is a half-open range of zxids whose transactions are missing or damaged.
type Gap struct{ From, To int64 }

// ReadError is a file that could not be read. It says nothing about the file's content.
type ReadError struct {
	Path string
	Err  error
}

func (e *ReadError) Error() string { return e.Path + ": " + e.Err.Error() }

// Unwrap returns the cause.
func (e *ReadError) Unwrap() error { return e.Err }

// Store describes what the files of one server hold.
type Store struct {
	Member Member
	// Usable is false if there is neither an intact snapshot nor a log that starts with the first transaction.
	Usable bool
	// Snapshots are the intact snapshots that Replay uses, oldest first. The last is the newest intact one.
	Snapshots []Snapshot
	// Rejected are the damaged snapshots that were tried. Snapshots that are not needed are not read.
	Rejected []Snapshot
	Logs     []Log // those that were read, oldest first
	Errors   []*ReadError

	// Start is the zxid after which the history begins, and End is the newest zxid that the files hold.
	Start, End int64
	EndTimeMs  int64 // -1 if unknown
	// Gaps are in order. Those after SnapshotZxid leave the current state in doubt; the others only
	// interrupt the history. The last gap can lie after End.
	Gaps []Gap

	NextStart Start

	runs []run
	peek func(path, data []byte)
	read map[string]bool // the snapshots that were tried, by name
}

// run is a range of transactions with consecutive zxids, both ends included.
type run struct{ first, last int64 }

// SnapshotZxid returns the zxid of the newest intact snapshot, or 0 if there is none.
func (s *Store) SnapshotZxid() int64 {
	if len(s.Snapshots) == 0 {
		return 0
	}
	return lists.Last(s.Snapshots).File.Zxid()
}

// Complete reports whether the files hold every transaction after the newest intact snapshot. It can detect only
// those missing transactions for which the files hold evidence.
func (s *Store) Complete() bool {
	return s.Usable && (len(s.Gaps) == 0 || lists.Last(s.Gaps).To <= s.SnapshotZxid()+1)
}

// FromBeginning reports whether the logs hold every transaction that a new server or ensemble has had, so that
// the state needs no snapshot.
func (s *Store) FromBeginning() bool {
	return len(s.runs) > 0 && counterOf(s.runs[0].first) == 1 && EpochOf(s.runs[0].first) <= 1 && len(s.Gaps) == 0
}

// Open checks the files of a server and chooses those to replay. peek may be nil. It is given, in no
// useful order, the nodes of each intact snapshot and the nodes that transactions create or set. A
// snapshot is known to be damaged only at its end, so peek also sees some nodes of damaged ones.
func Open(m Member, peek func(path, data []byte)) *Store {
	if peek == nil {
		peek = func(_, _ []byte) {}
	}
	s := &Store{Member: m, EndTimeMs: -1, peek: peek, read: map[string]bool{}}
	for _, f := range slices.Backward(m.Snapshots) {
		if s.useSnapshot(f) {
			s.End, s.EndTimeMs = f.Zxid(), s.Snapshots[0].NewestTimeMs
			break
		}
	}
	newest, hasSnapshot := s.SnapshotZxid(), len(s.Snapshots) > 0
	for _, f := range m.Logs[firstLog(m.Logs, newest):] {
		s.checkLog(f)
	}
	s.chooseStart(newest, hasSnapshot)
	if s.Usable {
		s.findGaps()
		for _, gap := range s.Gaps {
			s.useOldestSnapshot(gap.To-1, newest)
		}
	}
	s.peek = nil
	s.predictStart()
	return s
}

// useSnapshot reads a snapshot once, and keeps it if it is intact.
func (s *Store) useSnapshot(f File) bool {
	if intact, tried := s.read[f.Name]; tried || len(s.read) == maxSnapshotTries {
		return intact
	}
	snap, err := ReadSnapshot(f, func(n *Node) bool {
		s.peek(n.Path, n.Data)
		return true
	})
	s.read[f.Name] = err == nil && snap.Damage == nil
	switch {
	case err != nil:
		s.Errors = append(s.Errors, &ReadError{f.Path, err})
	case snap.Damage != nil:
		s.Rejected = append(s.Rejected, snap)
	default:
		s.Snapshots = append(s.Snapshots, snap)
		lists.SortBy(s.Snapshots, func(x Snapshot) int64 { return x.File.Zxid() })
	}
	return s.read[f.Name]
}

// useOldestSnapshot keeps the oldest intact snapshot whose zxid is in the range [from, before).
func (s *Store) useOldestSnapshot(from, before int64) {
	for _, f := range s.Member.Snapshots {
		if zxid := f.Zxid(); zxid >= from && zxid < before && s.useSnapshot(f) {
			return
		}
	}
}

// firstLog returns the index of the oldest log to read. The logs that ZooKeeper needs are always read. Older logs
// are read only up to a total size of HistoryBytes.
func firstLog(logs []File, snapshot int64) int {
	first := 0
	for i, f := range logs {
		if f.Zxid() <= snapshot {
			first = i
		}
	}
	for budget := int64(HistoryBytes); first > 0 && logs[first-1].Size <= budget; first-- {
		budget -= logs[first-1].Size
	}
	return first
}

func (s *Store) checkLog(f File) {
	log, err := ReadLog(f, func(t *Txn) bool {
		n := len(s.runs)
		switch {
		case n > 0 && t.Zxid <= s.runs[n-1].last:
			return true // a repeated transaction, which Replay skips too
		case n > 0 && t.Zxid == s.runs[n-1].last+1:
			s.runs[n-1].last++
		case n == maxRuns:
			s.runs[n-1] = run{t.Zxid, t.Zxid}
		default:
			s.runs = append(s.runs, run{t.Zxid, t.Zxid})
		}
		if t.Zxid >= s.End {
			s.End, s.EndTimeMs = t.Zxid, t.TimeMs
		}
		for op := range lists.Pointers(t.Ops) {
			if !t.Failed && (op.Type.Creates() || op.Type.Sets()) {
				s.peek(op.Path, op.Data)
			}
		}
		return true
	})
	if err != nil {
		s.Errors = append(s.Errors, &ReadError{f.Path, err})
		log.DamagedEnd = true // the rest of the file is unknown
	}
	s.Logs = append(s.Logs, log)
}

// chooseStart finds the oldest state from which the logs continue: the empty tree, or a snapshot.
func (s *Store) chooseStart(newest int64, hasSnapshot bool) {
	s.Usable, s.Start = hasSnapshot, newest
	if len(s.runs) == 0 {
		return
	}
	first := s.runs[0].first
	var before *File // the newest snapshot before the first transaction
	for i, f := range s.Member.Snapshots {
		if f.Zxid() < first {
			before = &s.Member.Snapshots[i]
		}
	}
	switch {
	case before != nil && follows(before.Zxid(), first) && s.useSnapshot(*before):
		s.Start = before.Zxid()
	case first == 1, counterOf(first) == 1 && (len(s.Member.Snapshots) == 0 || before == nil && EpochOf(first) == 1):
		s.Usable, s.Start = true, 0
	case hasSnapshot:
		s.useOldestSnapshot(first, newest)
		s.Start = s.Snapshots[0].File.Zxid()
	}
}

// findGaps compares the transactions in the logs with those that must have existed.
func (s *Store) findGaps() {
	// A snapshot proves that the transaction in its name existed. That can reveal a gap at the end of
	// an epoch. A server has such a gap if it caught up by receiving a snapshot from the leader.
	proven := func(after, before int64) (newest int64) {
		for _, f := range s.Member.Snapshots {
			if zxid := f.Zxid(); zxid > after && zxid < before && counterOf(zxid) != 0 {
				newest = zxid
			}
		}
		return newest
	}
	last := s.Start
	for _, r := range s.runs {
		if r.last <= last {
			continue
		}
		if r.first > last && !follows(last, r.first) {
			s.Gaps = append(s.Gaps, Gap{last + 1, r.first})
		} else if zxid := proven(last, r.first); zxid > 0 {
			s.Gaps = append(s.Gaps, Gap{last + 1, zxid + 1})
		}
		last = r.last
	}
	known := proven(last, 1<<62)
	if snap := lists.LastOrNil(s.Snapshots); snap != nil && counterOf(snap.NewestZxid) != 0 {
		known = max(known, snap.NewestZxid)
	}
	for _, log := range slices.Backward(s.Logs) {
		if log.DamagedEnd {
			known = max(known, last+1, log.File.Zxid())
		}
		if log.Txns > 0 {
			break
		}
	}
	if known > last {
		s.Gaps = append(s.Gaps, Gap{last + 1, known + 1})
	}
}
