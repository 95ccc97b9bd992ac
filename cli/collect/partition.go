package collect

import (
	"errors"
	"fmt"
	"slices"

	"kafsck/broker"
	"kafsck/format/bundle"
	"kafsck/format/checkpoint"
	"kafsck/format/internaltopic"
	"kafsck/incident/check"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/replica/anomaly"
	"kafsck/replica/copywindow"
	"kafsck/replica/keptend"
	"kafsck/replica/stored"
	"kafsck/segment"
)

const (
	factsName = "facts.json"
	unlimited = 1 << 56
	// maxAlternatives bounds how often a log with overlapping segments is read again.
	maxAlternatives = 16
	// swapDetail multiplies the detail budget of a directory with .swap files. Only the record hashes of the .swap
	// files and of the original segments show whether the next start loses records.
	swapDetail = 256
)

// describe reads a partition directory. clean is true if the entire directory was readable and looks like a healthy
// broker's.
func (x *collection) describe(j *job, s snapshot, progress replica.Progress) (l *bundle.Listing, clean bool) {
	release := s.cacheReads()
	defer release()
	l = &s.listing
	l.State = stateOf(s.AllFiles())
	defer func() {
		addBadSectors(l, s.AllFiles())
		l.ReadToMs = now()
	}()
	if !x.Supplement {
		listFiles(l, s.Self, s.AllFiles())
		l.Ends = describeEnds(s.Prestart)
	}
	if s.isMetadata() {
		x.saveContents(l, s.AllFiles(), func(f *logdir.File) bool { return f.BaseOffset >= 0 })
		if len(l.Errors) == 0 && !x.Supplement {
			l.Replayed, l.Digest = replayMetadata(s.Partition)
		}
		return l, len(l.Errors) == 0
	}
	facts := &bundle.Facts{Ranges: j.ranges}
	sources, err := replica.View(s.Partition)
	switch {
	case s.Incomplete:
		err = errors.New("the directory could not be listed completely")
	case err != nil:
	case x.Supplement:
		clean, err = true, x.saveSupplement(j, facts, sources, progress)
	default:
		clean, err = x.saveLogs(j, l, facts, sources, progress)
	}
	if err == nil && !x.Supplement && l.OlderSegments == 0 {
		// Ignore the error: an unreadable index is already reported, and kafsck usage works without
		// these facts.
		facts.Stored, _ = stored.Collect(x.ctx, s.Partition, j.unread)
	}
	if err != nil {
		facts = &bundle.Facts{Error: err.Error()}
		l.Errors = append(l.Errors, bundle.Failure{Path: s.Dir, Why: facts.Error})
	}
	l.Facts = x.AddJSON(factsName, facts)
	return l, clean && len(l.Errors) == 0 && !s.swapping()
}

func (x *collection) collector(src replica.Source) *replica.Collector {
	c := &replica.Collector{Out: x.Writer, Budget: x.Detail, RawBytes: x.TailBytes, Quick: x.Quick, QuickProbeBytes: x.QuickProbeBytes}
	if topic, internal := internaltopic.TopicOf(src.Partition.Topic); internal {
		c.Redact = topic.Redact
	}
	if len(x.Whole) > 0 && (x.Whole.Match(src.Partition.Name()) || x.Whole.Match(src.Partition.Topic)) {
		c.Budget, c.Quick = unlimited, false
	}
	if x.TailBytes > 0 && (src.State == replica.Deleted || src.State == replica.Replaced) {
		c.RawBytes = unlimited
	}
	return c
}

func (x *collection) saveLogs(j *job, l *bundle.Listing, facts *bundle.Facts, sources []replica.Source, progress replica.Progress) (clean bool, err error) {
	p, routine := sources[0].Partition, false
	var skippable []logdir.UnreadRange
	for i, listed := 0, len(sources); i < len(sources); i++ {
		src := sources[i]
		c := x.collector(src)
		for _, r := range j.ranges {
			c.Headers = append(c.Headers, replica.Span{From: r.From, To: r.To})
		}
		if sources[0].Swapped {
			c.Budget = swapDetail * min(c.Budget, unlimited/swapDetail)
		}
		log, err := x.readLog(l, c, src, progress)
		if err != nil {
			return false, err
		}
		saved, err := c.Save(x.ctx, log)
		if err != nil {
			return false, err
		}
		if facts.Logs = append(facts.Logs, saved); i == 0 {
			clean, routine = onlyRoutineAnomalies(log), startIsRoutine(log)
			j.unread = log.Unread
			if x.Quick && !src.Swapped {
				skippable = log.SkippableRanges()
			}
			j.skippedBytes = log.UnreadBytes()
			if c.Quick && !keptend.MayLackShared(log) {
				x.trimEnds(l, sources)
			}
		}
		// Overlapping segments can be harmless: the cleaner may have been replacing them while they
		// were read. That can be decided only later, by comparing with the other brokers' replicas.
		// So also save a version of the log without the overlapping segment.
		saved.Alternative = i >= listed
		if without, found := log.WithoutOverlappingSegment(); found && src.State == replica.Live && !p.LogDir.CleanShutdown && i < listed+maxAlternatives {
			sources = append(sources, without)
		}
	}
	if active := activeSegment(p); active != nil && !p.LogDir.CleanShutdown {
		t, found, err := replica.ReadTail(active, copywindow.MaxTailBytes)
		if err != nil {
			return false, err
		}
		if found {
			facts.Tail = &bundle.Tail{End: t.End, Epoch: t.Epoch, TimeMs: t.TimeMs, Torn: t.Torn}
		}
	}
	if !routine && len(l.Errors) == 0 && (p.State == logdir.Live || p.State == logdir.Future) {
		facts.Loads, err = broker.CollectLoads(x.ctx, p, skippable)
		if err == nil && p.Epochs != nil && p.Epochs.Malformed != nil {
			repaired := *p
			repaired.Epochs = new(checkpoint.EpochFile)
			facts.RepairedLoads, err = broker.CollectLoads(x.ctx, &repaired, skippable)
		}
	}
	return clean, err
}

// readLog reads a log in the same way as kafsck check. If an index or snapshot cannot be read, it
// reads the log again without checking those files.
func (x *collection) readLog(l *bundle.Listing, c *replica.Collector, src replica.Source, progress replica.Progress) (*replica.Log, error) {
	log, err := c.Read(x.ctx, src, replica.Options{Files: true, NowMs: now(), Progress: progress})
	if failed, ok := errors.AsType[*segment.ReadError](err); ok && !slices.ContainsFunc(src.Segments, func(s *logdir.Segment) bool { return s.Log.Path == failed.Path }) {
		fail(l, failed.Path, fmt.Errorf("%v; no index or snapshot of this log was checked", segment.PlainCause(err)))
		log, err = c.Read(x.ctx, src, replica.Options{NowMs: now(), Progress: progress})
	}
	if err != nil {
		return nil, err
	}
	for _, s := range log.Skipped {
		fail(l, s.Path, errors.New("not checked: "+s.Why))
	}
	defer log.Release()
	return log, check.ExplainChecksums(x.ctx, log)
}

// routineAnomalies are the anomalies that any running or killed broker, or compaction, leaves in a
// log.
var routineAnomalies = []anomaly.Kind{anomaly.IndexNotTrimmed, anomaly.IndexStale, anomaly.TxnIndexBehind, anomaly.Gap, anomaly.SegmentGap, anomaly.FutureTimestamp}

func onlyRoutineAnomalies(l *replica.Log) bool {
	return !l.Anomalies.Any(func(a anomaly.Anomaly) bool { return !slices.Contains(routineAnomalies, a.Kind) })
}

// startIsRoutine reports whether a broker start has nothing to repair in the log. The prediction of
// the start is then skipped, because it would read the active segment again for each Kafka release.
func startIsRoutine(l *replica.Log) bool {
	p := l.Partition
	for f := range p.AllFiles() {
		if f.Why != "" || f.Suffix == logdir.Swap {
			return false
		}
	}
	if p.LogDir.CleanShutdown && l.Anomalies.Counts[anomaly.IndexNotTrimmed]+l.Anomalies.Counts[anomaly.IndexStale] > 0 {
		return false // after a clean shutdown, Kafka trusts these indexes
	}
	if l.Anomalies.Any(func(a anomaly.Anomaly) bool {
		return a.Kind == anomaly.IndexNotTrimmed && a.Segment < len(l.Segments)-1
	}) {
		return false // retention deletes a closed segment with such a time index, unless the start rebuilds it
	}
	for _, r := range l.Lineage {
		if from := max(r.From, l.LogStartOffset); from < r.To && (l.Loaded.EpochFor(from) != r.Epoch || l.Loaded.EpochFor(r.To-1) != r.Epoch) {
			return false
		}
	}
	return onlyRoutineAnomalies(l) && len(l.Segments) > 0 && l.LogStartOffset <= l.LogEndOffset && l.LogStartSource != "epoch-file" &&
		(p.Epochs == nil || p.Epochs.Malformed == nil) && (p.Meta == nil || p.Meta.Malformed == nil)
}
