package usage

import (
	"context"
	"errors"

	"kafsck/broker"
	"kafsck/broker/clusterstate"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/incident/topics"
	"kafsck/internal/lists"
	"kafsck/internal/parse"
	"kafsck/internal/wire"
	"kafsck/logdir"
	"kafsck/replica/stored"
)

// NotRead is the reason of a replica whose files could not be read.
const NotRead broker.Reason = "not-read"

// NoTimestamps takes the place of broker.MissingTimeIndex if the records have nothing that an index could hold.
const NoTimestamps broker.Reason = "no-timestamps"

const hourMs = 3_600_000

// Replica is one partition directory that its broker serves or is filling.
type Replica struct {
	Dir   *logdir.Partition
	Disk  *Disk
	Topic *Topic
	Sizes Sizes

	broker.Outlook
	// DueBytes is the size of the .log files that are due for deletion. DueBefore is that size
	// without the changes in Options.Set.
	DueBytes, DueBefore int64
	// Misdated counts the due segments that are dated 1970, and so are younger than they seem.
	Misdated int
	// Held is set if Reason is a fault, rather than the normal effect of the topic's settings.
	Held bool
	// Compactable estimates the bytes that compaction would free. It is -1 if the records were not
	// read.
	Compactable int64
	Err         error

	settings *settings
	log      *stored.Log
	// uploadsUnknown is set for a tiered log if the inputs do not show what is in remote storage.
	uploadsUnknown bool
	// dueWithIndexes estimates how many more bytes would be due if the missing time indexes were
	// rebuilt.
	dueWithIndexes int64
	// keyless counts the records without a key among those that were read for Compactable.
	keyless    int64
	recordsErr error
	// tombstones counts those that are past their delete horizon, if they were read.
	tombstones int64
}

var errIncomplete = errors.New("the directory could not be listed completely, so kafsck cannot say what is due for deletion")

// judge reads as much of the log as its settings make necessary, and applies the model.
func (x *Replica) judge(ctx context.Context, opt *Options, remote *uploads) (err error) {
	if x.Dir.Incomplete {
		return errIncomplete
	}
	if x.log, err = stored.Read(ctx, x.Dir, x.Dir.LogDir.CleanShutdown); err != nil {
		return err
	}
	l, c, ranUntil := x.log, &x.settings.LogConfig, x.Disk.Node.RanUntilMs
	sizes := &x.Sizes
	unused := min(l.Preallocated, sizes.Indexes)
	sizes.Indexes, sizes.Preallocated = sizes.Indexes-unused, sizes.Preallocated+unused
	if x.watermarkAdvances() {
		l.StoredLog = l.Committed()
	} else if err := l.ReadEnd(ctx); err != nil {
		return err
	}
	if c.Compact || c.Uploads() {
		if err := errors.Join(l.ReadTransactions(ctx), l.ReadFirstTimestamps(ctx, 0)); err != nil {
			return err
		}
	}
	if c.Uploads() {
		l.UploadedTo, x.uploadsUnknown = remote.of(x)
		l.UploadedTo = copyLagOf(x.settings.config).uploadedTo(&l.StoredLog, ranUntil-hourMs, opt.AtMs)
	}
	if active := len(l.Segments) - 1; broker.Retention(&l.StoredLog, c, opt.AtMs).Segments() == active {
		if err := l.ReadFirstTimestamps(ctx, active); err != nil {
			return err
		}
	}
	x.Outlook = broker.Forecast(&l.StoredLog, c, opt.AtMs, ranUntil)
	if x.Reason == broker.StuckCleaner && x.beginsCompaction() {
		x.Reason = broker.CompactionDue // The policy is only proposed, so the cleaner has had no reason to run.
	}
	due := x.Due.Segments()
	x.DueBytes = l.Bytes(0, due)
	if x.DueBefore = x.DueBytes; x.settings.before != nil {
		x.DueBefore = dueBytes(&l.StoredLog, x.settings.before, opt.AtMs)
	}
	for i := due - x.Due.ByTime; i < due; i++ {
		if misdated(&l.Segments[i]) {
			x.Misdated++
		}
	}
	if x.Reason == broker.MissingTimeIndex {
		err = x.judgeTimeIndex(ctx, opt.AtMs)
		if err != nil {
			return err
		}
	}
	x.Held = x.isFault(opt.AtMs)
	if opt.Records && c.Compact {
		x.Compactable, x.recordsErr = x.readCompactable(ctx, opt.AtMs)
	}
	if x.mayCountTombstones(opt) && x.recordsErr == nil {
		x.recordsErr = x.countTombstones(ctx, opt.AtMs)
	}
	return nil
}

// judgeTimeIndex finds out what a rebuild of the time indexes would change.
func (x *Replica) judgeTimeIndex(ctx context.Context, atMs int64) error {
	dated, err := x.log.WithTimeIndexes(ctx)
	if err != nil {
		return err
	}
	x.dueWithIndexes = dueBytes(&dated, &x.settings.LogConfig, atMs) - x.DueBytes
	isUndated, err := x.log.LacksTimestamps(ctx, x.Due.Segments())
	if isUndated {
		x.Reason = NoTimestamps
	}
	return err
}

// forget clears everything except the sizes, for a replica that could not be read.
func (x *Replica) forget() {
	*x = Replica{Dir: x.Dir, Disk: x.Disk, Topic: x.Topic, Sizes: x.Sizes, Err: x.Err, settings: x.settings, Compactable: -1}
	x.Reason = NotRead
}

func dueBytes(l *broker.StoredLog, c *broker.LogConfig, atMs int64) int64 {
	return l.Bytes(0, broker.Retention(l, c, atMs).Segments())
}

// misdated reports whether zeros in the time index, or timestamps in seconds, date a segment to 1970.
func misdated(s *broker.StoredSegment) bool {
	return s.Size > 0 && (s.MaxTimestamp == 0 || parse.LooksLikeSeconds(s.MaxTimestamp))
}

// state returns the newest state of the partition in the cluster metadata, or nil.
func (x *Replica) state() *kraft.Change {
	if s := x.Topic.Cluster.State; s != nil && x.Dir.HasTopicID {
		if p := s.Partitions[kraft.PartitionID{Topic: x.Dir.TopicID, Partition: x.Dir.Partition}]; p != nil {
			return lists.LastOrNil(p.Changes)
		}
	}
	return nil
}

// watermarkAdvances reports whether the high watermark reaches the log end by itself, whatever its
// checkpoint says. It stands still only while too few replicas are in sync (Partition.maybeIncrementLeaderHW).
func (x *Replica) watermarkAdvances() bool {
	if _, found := x.Dir.HighWatermark().Loaded(); !found {
		return true
	}
	state, needed := x.state(), int(x.settings.minISR.Int())
	if x.settings.minISR.Assumed {
		needed = max(needed, 2) // assume 2, the usual value in a server.properties
	}
	return state != nil && (len(state.Replicas) == 1 || len(state.ISR) >= min(needed, len(state.Replicas)))
}

// checkpointMayLag reports whether the high watermark may be low only because its checkpoint is stale. A broker writes
// the checkpoint every 5 seconds, and may have been killed or copied right after the last append.
func (x *Replica) checkpointMayLag() bool {
	const marginMs = 60_000
	lastAppend := lists.Last(x.log.Segments).ModifiedMs
	return x.state() == nil && !x.Dir.LogDir.CleanShutdown && x.Disk.Node.RanUntilMs-lastAppend < marginMs
}

// isFault reports whether the replica's Reason is a fault, rather than a wait that ends by itself.
func (x *Replica) isFault(atMs int64) bool {
	ranUntil := min(x.Disk.Node.RanUntilMs, atMs)
	switch x.Reason {
	case broker.FutureTimestamp, broker.StuckCleaner, broker.CleanerDisabled:
		return true
	case broker.HighWatermark:
		return !x.checkpointMayLag()
	case broker.MissingTimeIndex:
		return x.dueWithIndexes > 0
	case broker.OpenTransaction:
		return ranUntil-x.log.TransactionMs > x.settings.config.Get("transaction.max.timeout.ms").Int()
	case broker.PendingUpload:
		return !x.uploadsUnknown && len(x.Rest.Segments) > 1 && ranUntil-x.Rest.Segments[1].ModifiedMs > hourMs &&
			!copyLagOf(x.settings.config).delays(&x.Rest, 0, ranUntil-hourMs)
	}
	return false
}

// keptBytes is the size of the .log files that are not due.
func (x *Replica) keptBytes() int64 { return x.Rest.Bytes(0, len(x.Rest.Segments)) }

func (x *Replica) used() int64 { return x.Sizes.Used() }
func (x *Replica) due() int64  { return x.DueBytes }

// emptied reports whether all records of the log are due.
func (x *Replica) emptied() bool { return x.DueBytes > 0 && x.Reason == broker.NothingStays }

// assumed lists the settings that affect the result for the replica but had to be assumed, because
// the inputs do not show them.
func (x *Replica) assumed() (list []clusterstate.Setting) {
	s := x.settings
	add := func(candidates ...clusterstate.Setting) {
		for _, c := range candidates {
			if c.Assumed {
				list = append(list, c)
			}
		}
	}
	if add(s.Policy); s.Delete || s.Uploads() {
		add(s.TimeLimit, s.SizeLimit)
	}
	if s.Compact {
		add(s.DirtyRatio, s.CompactionLag)
	}
	return list
}

// uploads is what __remote_log_metadata says about remote storage.
type uploads struct {
	to   map[uploadKey]int64
	read map[*model.Cluster]int // how many partitions of that topic were read
}

type uploadKey struct {
	topic     wire.UUID
	partition int32
}

func newUploads(remote *topics.RemoteSegments) *uploads {
	u := &uploads{to: map[uploadKey]int64{}, read: map[*model.Cluster]int{}}
	for _, s := range remote.Segments {
		key, to := uploadKey{s.TopicID, s.Partition}, int64(0)
		if s.Finished && s.Known {
			to = s.To
		}
		u.to[key] = max(u.to[key], to)
	}
	for _, p := range remote.Partitions {
		u.read[p.Cluster]++
	}
	return u
}

// of returns the offset up to which a replica's partition is uploaded. If there is no record about
// the partition, the answer is known only if all partitions of __remote_log_metadata were read.
func (u *uploads) of(x *Replica) (to int64, unknown bool) {
	if to, found := u.to[uploadKey{x.Dir.TopicID, x.Dir.Partition}]; found {
		return to, false
	}
	cl := x.Topic.Cluster
	if cl.State == nil {
		return 0, true
	}
	topics := cl.State.TopicByName("__remote_log_metadata")
	if len(topics) == 0 {
		return 0, true
	}
	firstAbsent := kraft.PartitionID{Topic: lists.Last(topics).ID, Partition: int32(u.read[cl])}
	return 0, cl.State.Partitions[firstAbsent] != nil
}

func isHeld(x *Replica) bool { return x.Held }
