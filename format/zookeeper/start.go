package zookeeper

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"strconv"
)

// Cause is a reason why a server exits at its start.
type Cause uint8

// The causes, in the order in which ZooKeeper meets them.
const (
	NoSnapshot     Cause = iota + 1 // there are logs or damaged snapshots, but no snapshot that loads
	BlankLog                        // a log that it needs has no header and no transaction
	DamagedLog                      // a log that it needs has fatal damage
	BadEpochFile                    // an epoch file does not hold a number
	CurrentBehind                   // currentEpoch is below the epoch of the last zxid
	AcceptedBehind                  // acceptedEpoch is below the current epoch
)

// Obstacle is one file, or the lack of one, that stops a server.
type Obstacle struct {
	Cause Cause
	Path  string // of the file; of the directory for NoSnapshot
	Log   *Log   // for BlankLog and DamagedLog
	// Has is the number in an epoch file, and Needs is the lowest one with which the server starts.
	Has, Needs int64
}

// Start is what a server of ZooKeeper 3.6 to 3.9 with default settings does with its files.
type Start struct {
	// Obstacles lists all that stop the server, although ZooKeeper itself reports only the first.
	Obstacles []Obstacle
	// Zxid is the last transaction that the server loads once it starts.
	Zxid int64
	// Epoch is its current epoch. An election prefers the highest Epoch, and then the highest Zxid.
	Epoch int64
}

// Fails reports whether the server exits.
func (s *Start) Fails() bool { return len(s.Obstacles) > 0 }

// Needs reports whether a starting server reads a log. It begins with the last log whose name is not after
// the snapshot's, even if the snapshot covers all of that log.
func (s *Store) Needs(log *Log) bool {
	return !slices.ContainsFunc(s.Member.Logs, func(f File) bool { return log.File.Zxid() < f.Zxid() && f.Zxid() <= s.SnapshotZxid() })
}

// predictStart follows FileTxnSnapLog.restore and QuorumPeer.loadDataBase.
func (s *Store) predictStart() {
	start := &s.NextStart
	start.Zxid = s.SnapshotZxid()
	tried := slices.ContainsFunc(s.Rejected, func(snap Snapshot) bool { return snap.Plausible })
	if len(s.Snapshots) == 0 && len(s.Errors) == 0 && (tried || len(s.Member.Logs) > 0) {
		start.Obstacles = append(start.Obstacles, Obstacle{Cause: NoSnapshot, Path: s.Member.dataDir()})
	}
	for i := range s.Logs {
		log := &s.Logs[i]
		switch {
		case !s.Needs(log):
		case log.Blank:
			start.Obstacles = append(start.Obstacles, Obstacle{Cause: BlankLog, Path: log.File.Path, Log: log})
		case len(log.Damage) > 0 && log.Damage[0].Fatal:
			start.Obstacles = append(start.Obstacles, Obstacle{Cause: DamagedLog, Path: log.File.Path, Log: log})
		default:
			start.Zxid = max(start.Zxid, log.BeforeDamage)
		}
	}
	if start.Fails() {
		start.Zxid = s.End
	}
	s.checkEpochs()
}

// checkEpochs judges the files that only a member of an ensemble has. ZooKeeper takes the epoch of the last
// zxid for a file that is missing.
func (s *Store) checkEpochs() {
	start, files := &s.NextStart, s.Member.Epochs
	ofZxid := EpochOf(start.Zxid)
	start.Epoch = ofZxid
	check := func(name string, cause Cause, needs int64) (epoch int64) {
		o := Obstacle{Cause: cause, Path: s.Member.dataDir() + "/" + name, Has: ofZxid, Needs: needs}
		if f, exists := files[name]; exists {
			var err error
			o.Path = f.Path
			o.Has, err = ReadEpoch(f)
			if errors.Is(err, ErrNoEpoch) {
				o.Cause = BadEpochFile
			} else if err != nil {
				s.Errors = append(s.Errors, &ReadError{f.Path, err})
				return needs
			}
		}
		if o.Cause == BadEpochFile || o.Has < needs {
			start.Obstacles = append(start.Obstacles, o)
			return needs
		}
		return o.Has
	}
	start.Epoch = check(CurrentEpoch, CurrentBehind, ofZxid)
	last := len(start.Obstacles) - 1
	if _, interrupted := files[pendingEpoch]; interrupted && last >= 0 && start.Obstacles[last].Cause == CurrentBehind {
		start.Obstacles = start.Obstacles[:last] // ZooKeeper finishes the write, with any number
		start.Epoch = check(pendingEpoch, CurrentBehind, 0)
	}
	check(AcceptedEpoch, AcceptedBehind, start.Epoch)
}

// ErrNoEpoch means that the first line of an epoch file is not a number.
var ErrNoEpoch = errors.New("the file does not hold a decimal number")

// ReadEpoch returns the number in an epoch file. Any error but ErrNoEpoch is a failed read.
func ReadEpoch(f File) (int64, error) {
	file, err := f.Open()
	if err != nil {
		return 0, err
	}
	defer file.Close()
	const longerThanAnyNumber = 64
	line, err := io.ReadAll(io.NewSectionReader(file, 0, min(f.Size, longerThanAnyNumber)))
	if err != nil {
		return 0, err
	}
	if end := bytes.IndexAny(line, "\r\n"); end >= 0 {
		line = line[:end]
	}
	epoch, err := strconv.ParseInt(string(line), 10, 64)
	if err != nil {
		return 0, ErrNoEpoch
	}
	return epoch, nil
}
