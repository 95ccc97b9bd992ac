package current

import (
	"context"
	"path"
	"slices"
	"time"

	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/incident/quorum"
	"kafsck/internal/lazy"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/replica/copywindow"
)

// evidence reads on demand. It ignores failed reads, which the run reports when it reads those files itself.
type evidence struct {
	*logdir.Case
	namedOrder func(*logdir.LogDir) int
	metadata   map[*logdir.LogDir]*kraft.Log
	ends       map[*logdir.Partition]logEnd
}

// metadataOf returns nil unless the directory has metadata.
func (e *evidence) metadataOf(d *logdir.LogDir) *kraft.Log {
	log, isRead := e.metadata[d]
	if !isRead && d.Metadata != nil {
		log = quorum.ReadBrokers(d.Metadata)
		e.metadata[d] = log
	}
	return log
}

// metadataBeside returns the metadata in a directory, or on another disk that was copied with it. It may return nil.
func (e *evidence) metadataBeside(d *logdir.LogDir) *kraft.Log {
	withLog, found := lists.Find(d.Broker.Dirs, func(other *logdir.LogDir) bool {
		return other.Metadata != nil && path.Dir(other.Path) == path.Dir(d.Path)
	})
	if d.Metadata != nil || !found {
		return e.metadataOf(d)
	}
	return e.metadataOf(withLog)
}

// timeSlack allows for archives that round the times of files.
const timeSlack = 2 * time.Second

// lastCheckpoint returns when the high watermarks were written, or the zero time if copying may have changed that. A file that is
// older than the newest batch shows that it has not.
func lastCheckpoint(d *logdir.LogDir, newestBatchMs int64) time.Time {
	if d.HighWatermarks == nil {
		return time.Time{}
	}
	times := copywindow.JudgeFileTimes(copywindow.Node{Broker: d.Broker}, time.Now())
	for _, p := range d.Partitions {
		for f := range p.Listed().AllFiles() {
			if written := times.Of(f); !written.IsZero() && written.Add(timeSlack).UnixMilli() < newestBatchMs {
				return times.Of(d.HighWatermarks.File)
			}
		}
	}
	return time.Time{}
}

// registration returns the newest state of a broker in any copy of the metadata. Copies from before a new formatting have
// other offsets, so their times decide.
func (e *evidence) registration(b *logdir.Broker) (last kraft.BrokerEvent, asOfMs int64) {
	for _, d := range e.LogDirs() {
		if d.Broker.ClusterID != b.ClusterID {
			continue
		}
		if log := e.metadataOf(d); log != nil && log.Brokers[b.ID] != nil && log.EndTimeMs > asOfMs {
			last = lists.Last(log.Brokers[b.ID].Events)
			asOfMs = log.EndTimeMs
		}
	}
	return last, asOfMs
}

func (e *evidence) isRegistered(d *logdir.LogDir) bool {
	last, _ := e.registration(d.Broker)
	return d.HasMeta() && slices.Contains(words.Each(last.LogDirs), d.Meta.DirectoryID)
}

// wasAddedLater reports whether no broker has run on a directory, or the metadata are too old to know it.
func (e *evidence) wasAddedLater(d *logdir.LogDir) bool {
	_, asOfMs := e.registration(d.Broker)
	isUnused := d.HighWatermarks == nil && d.RecoveryPoints == nil
	return isUnused || !d.HasMeta() || formatting(d).earliestMs() > asOfMs
}

// wasPutBack reports whether a directory is a disk that the broker has run without. It was once registered together with
// a directory that is still in use, and the logs that Kafka has created in its absence are empty.
func (e *evidence) wasPutBack(d *logdir.LogDir, all []*logdir.LogDir) bool {
	if d.Metadata != nil || !d.HasMeta() {
		return false
	}
	wasBeside := false
	for _, other := range lists.Filter(all, e.isRegistered) {
		hasRecords := func(pair [2]*logdir.Partition) bool { return pair[1].Listed().LogBytes() > 0 }
		if slices.ContainsFunc(commonLogs(d, other), hasRecords) {
			return false
		}
		wasBeside = wasBeside || e.wereRegisteredTogether(d, other, all)
	}
	return wasBeside
}

func (e *evidence) wereRegisteredTogether(a, b *logdir.LogDir, all []*logdir.LogDir) bool {
	hasBoth := func(x kraft.BrokerEvent) bool {
		ids := words.Each(x.LogDirs)
		return slices.Contains(ids, a.Meta.DirectoryID) && slices.Contains(ids, b.Meta.DirectoryID)
	}
	for _, d := range all {
		log := e.metadataOf(d)
		if log != nil && log.Brokers[a.Broker.ID] != nil && slices.ContainsFunc(log.Brokers[a.Broker.ID].Events, hasBoth) {
			return true
		}
	}
	return false
}

// wentWith reports whether a directory is a further disk of an earlier copy.
func (e *evidence) wentWith(d, old *logdir.LogDir) bool {
	return e.wasRegisteredBy(d, old) && !e.isRegistered(d) && !e.isRegistered(old)
}

// wasRegisteredBy reports whether d is in the last registration that the metadata log in old has.
func (e *evidence) wasRegisteredBy(d, old *logdir.LogDir) bool {
	log := e.metadataOf(old)
	if log == nil || log.Brokers[d.Broker.ID] == nil || !d.HasMeta() {
		return false
	}
	return slices.Contains(words.Each(lists.Last(log.Brokers[d.Broker.ID].Events).LogDirs), d.Meta.DirectoryID)
}

// A date is that of a meta.properties. ms is 0 if it has none.
type date struct{ ms, marginMs int64 }

func (d date) earliestMs() int64 { return d.ms - d.marginMs }
func (d date) latestMs() int64   { return d.ms + d.marginMs }

// javaDate matches the comment that Properties.store writes.
var javaDate = lazy.Regexp(`(?m)^#\w{3} (\w{3} \d\d \d\d:\d\d:\d\d) (\S+) (\d{4})\s`)

func formatting(d *logdir.LogDir) date {
	const maxBytes = 1 << 20
	if d.MetaFile == nil {
		return date{}
	}
	text, _ := d.MetaFile.ReadAll(maxBytes)
	found := javaDate().FindStringSubmatch(string(text))
	if found == nil {
		return date{}
	}
	at, err := time.Parse("Jan 02 15:04:05 2006", found[1]+" "+found[3])
	if err != nil {
		return date{}
	}
	margin := 14 * time.Hour // the short name of a zone can stand for several
	if found[2] == "UTC" || found[2] == "GMT" {
		margin = time.Second
	}
	return date{at.UnixMilli(), margin.Milliseconds()}
}

// sample returns some logs that both directories have, and first those that differ in size.
func sample(a, b *logdir.LogDir) [][2]*logdir.Partition {
	const most = 32
	pairs := commonLogs(a, b)
	lists.SortStableBy(pairs, func(p [2]*logdir.Partition) int {
		return model.BoolToInt(p[0].Listed().LogBytes() == p[1].Listed().LogBytes())
	})
	return lists.Head(pairs, most)
}

func (e *evidence) newestBatches(a, b *logdir.LogDir) (ms [2]int64) {
	for _, pair := range sample(a, b) {
		for side, p := range pair {
			if end := e.endOf(p); end.newestMs <= time.Now().UnixMilli() { // a producer can set any time
				ms[side] = max(ms[side], end.newestMs)
			}
		}
	}
	return ms
}

type logEnd struct {
	epoch            int32
	offset, newestMs int64
}

func (e *evidence) endOf(p *logdir.Partition) logEnd {
	end, isRead := e.ends[p]
	if isRead {
		return end
	}
	if log := replica.ReadEnds(context.Background(), p); log != nil {
		end = logEnd{log.LatestEpoch(), log.LogEndOffset, log.MaxTimestamp}
		log.Release()
	}
	e.ends[p] = end
	return end
}
