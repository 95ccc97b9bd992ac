package prestart

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"kafsck/format/bundle"
	"kafsck/internal/lists"
	"kafsck/internal/outfile"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/replica/keptend"
	"kafsck/segment"
)

// keep writes a file for each folder, if the start can truncate a log whose end no earlier file has. A file has each
// partition once, so the segments that a truncation has set aside get further files.
func (r *Result) keep(reading, finishing context.Context, n *node, opt Options) {
	if !slices.ContainsFunc(n.dirs, func(d *logDir) bool { return len(d.partitions) > 0 }) {
		return
	}
	listings := r.list(reading, n, opt)
	var folders []*folder
	for _, d := range listings {
		defer d.Close()
		r.Errors = append(r.Errors, d.Errors...) // a partition that is not listed is not kept
		if opt.Out == "" || len(folders) == 0 {
			folders = append(folders, d.folder)
		}
	}
	room := newRoom(folders, opt.MaxBytes)
	var logs []*logEnd
	var outputs []*output
	add := func(d listing, l *logEnd, file int) {
		i := slices.IndexFunc(outputs, func(o *output) bool { return o.path == d.folder.path && o.number == file })
		if i < 0 {
			i = len(outputs)
			outputs = append(outputs, n.newOutput(d, l, room, opt.Version))
			outputs[i].number = file
		}
		l.out = outputs[i]
		l.out.indexBytes += bytesPerLog + int64(len(l.Partition))
		l.File = filepath.Base(l.out.name)
		logs = append(logs, l)
	}
	for _, d := range listings {
		for _, l := range n.logsOf(d, opt.Truncated) {
			add(d, l, 0)
		}
	}
	r.findSetAside(reading, n, listings, opt.Timeout/6, add)
	if len(logs) == 0 {
		return
	}
	isAnyAtRisk := slices.ContainsFunc(logs, func(l *logEnd) bool { return l.atRisk })
	for _, l := range logs {
		l.isEvidence = isAnyAtRisk && l.isCoordinator()
	}
	for _, o := range outputs {
		room.forMinutes -= o.indexBytes
	}
	n.findEarlierEnds(logs, folders, opt.MaxBytes != nil)
	keepEnds(reading, logs, opt.Timeout/10)
	r.finishFiles(finishing, outputs, logs)
}

// findSetAside passes the segments that truncations have left to add, with the number of their file.
func (r *Result) findSetAside(ctx context.Context, n *node, listings []listing, timeout time.Duration, add func(listing, *logEnd, int)) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	isRenamed := func(s *logdir.Segment) bool { return s.Suffix == logdir.Deleted }
	for _, d := range listings {
		dirs := lists.Filter(slices.Collect(d.AllPartitions()), func(p *logdir.Partition) bool {
			return p.State == logdir.Live && slices.ContainsFunc(p.Segments, isRenamed)
		})
		for _, done := range inParallel(ctx, dirs, func(p *logdir.Partition) ([]keptend.Segments, error) { return keptend.SetAside(ctx, p) }) {
			if done.err != nil {
				r.fail(done.item.Dir, fmt.Errorf("its .deleted segments were not kept: %w", segment.PlainCause(done.err)))
			}
			for i, segments := range done.value {
				add(d, newSetAside(done.item, segments, n.timing), i+1)
			}
		}
	}
}

// listing is a log directory with all its files, and the folder that gets the ends of its logs.
type listing struct {
	*logdir.Case
	dir    *logDir
	folder *folder
}

// list gives up on a directory that takes far longer than another, because they must all be known before any is kept.
func (r *Result) list(ctx context.Context, n *node, opt Options) (list []listing) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	listOne := func(d *logDir) (l listing, err error) {
		l.dir = d
		if l.folder, err = readFolder(cmp.Or(opt.Out, d.path)); err != nil {
			return l, err
		}
		if l.Case, err = logdir.Discover([]string{d.path}, logdir.Options{AsBroker: true}); err == nil && len(d.partitions) > 0 {
			time.AfterFunc(opt.Timeout/3, cancel)
		}
		return l, err
	}
	for _, done := range inParallel(ctx, n.dirs, listOne) {
		if done.err != nil {
			r.fail(cmp.Or(opt.Out, done.item.path), fmt.Errorf("nothing was kept: %w", done.err))
		} else {
			list = append(list, done.value)
		}
	}
	return list
}

// logsOf returns the logs that the start can truncate or whose high watermark it can lower, and those of the coordinators.
func (n *node) logsOf(d listing, truncated map[string]int64) (logs []*logEnd) {
	for p := range d.AllPartitions() {
		e := n.exposureOf(d.dir, p.Topic, p.Partition)
		l := newLogEnd(p, e, n.metadataMs())
		l.truncatedFrom, l.isTruncated = truncated[l.Partition]
		l.atRisk = e.mayTruncate(d.dir) || l.isTruncated
		l.LastMinute = e.replicated && !l.atRisk
		l.Stop = bundle.UncleanStop
		if d.dir.clean {
			l.Stop = bundle.CleanStop
		}
		if d.dir.clean && !e.replicated && !e.unknown {
			l.fallBackOnRecoveryPoint()
		}
		mayBeKept := l.isWanted() || l.isCoordinator() || l.mayBeShort()
		if p.State == logdir.Live && l.hadRecords() && mayBeKept {
			logs = append(logs, l)
		}
	}
	return logs
}

// metadataMs returns the time at which the node's metadata end, or 0.
func (n *node) metadataMs() int64 {
	if n.metadata == nil {
		return 0
	}
	return max(n.metadata.EndTimeMs, 0)
}

func (n *node) newOutput(d listing, first *logEnd, room *room, version string) *output {
	name := fmt.Sprintf("%s%d-%s%s", bundle.PrestartPrefix, max(d.dir.id, 0), strings.ToLower(rand.Text()[:8]), bundle.Extension)
	o := &output{
		folder: d.folder, name: filepath.Join(d.folder.path, name), header: bundle.PrestartHeader(version, time.Now().UnixMilli()),
		owner: lists.Last(first.source).Log.Owner, room: room, indexBytes: bytesPerFile, clone: (*outfile.Resumable).CloneAt,
		ends: bundle.Ends{Node: first.dir.LogDir.Broker.PrestartName(), MetadataOffset: -1, MetadataMs: n.metadataMs()},
	}
	o.ends.Room = room.left(o.fileSystem, passes[0], false)
	if n.metadata != nil {
		o.ends.MetadataOffset = n.metadata.EndOffset
	}
	return o
}

// earlierEnd is the end of a log in an earlier file.
type earlierEnd struct {
	*bundle.LogEnd
	// mayGrow is set if it was cut short, and this run may keep more.
	mayGrow bool
}

// findEarlierEnds fills in logEnd.earlier. An end whose log has followed a leader since does not count, because its file
// may be removed before this start has truncated the log.
func (n *node) findEarlierEnds(logs []*logEnd, folders []*folder, hasMaxSize bool) {
	byName := map[[3]string][]*logEnd{}
	for _, l := range logs {
		lists.AppendAt(byName, [3]string{l.out.ends.Node, l.Partition, l.TopicID}, l)
	}
	history := keptend.NewHistory(n.metadata, logs[0].dir.LogDir.Broker.ID)
	for _, f := range folders {
		for _, file := range lists.Filter(f.earlier, func(e earlierFile) bool { return e.ends != nil }) {
			for _, end := range file.ends.Logs {
				for _, l := range byName[[3]string{file.ends.Node, end.Partition, end.TopicID}] {
					switch {
					case l.SetAside && !l.lacksTruncated(end): // usually the end that was kept before the truncation
						l.earlier = append(l.earlier, earlierEnd{LogEnd: &bundle.LogEnd{Last: end.Last, Segments: end.Segments, SetAside: true}})
					case l.SetAside != end.SetAside || end.NoEpochsBelow != nil:
					case l.SetAside || isStillTheEnd(l.dir, history, file.ends, end):
						l.addEarlier(file.ends, end, hasMaxSize)
					}
				}
			}
		}
	}
}

func isStillTheEnd(dir *logdir.Partition, history keptend.History, file *bundle.Ends, end *bundle.LogEnd) bool {
	wasReviewed := end.Shrunk || end.Grade != nil
	return !wasReviewed && !keptend.HasNewerEpoch(dir, end) && !history.HasFollowed(file, end)
}

func (l *logEnd) addEarlier(file *bundle.Ends, end *bundle.LogEnd, hasMaxSize bool) {
	e := earlierEnd{LogEnd: end, mayGrow: end.LeftOut != ""}
	switch end.Limit {
	case bundle.RoomLimit:
		e.mayGrow = isClearlyMore(l.out.ends.Room, file.Room)
	case bundle.DefaultLimit:
		e.mayGrow = hasMaxSize && isClearlyMore(l.out.ends.Room, defaultBytes/2)
	case bundle.MinuteLimit:
		e.mayGrow = hasMaxSize && isClearlyMore(l.out.ends.Room, minuteBytes)
		if e.mayGrow { // the operator repeats the run to get the rest
			l.out.room.forMinutes = unlimited
		}
	}
	e.mayGrow = e.mayGrow || (end.LastMinute && l.atRisk) || l.lacksTruncated(end)
	l.earlier = append(l.earlier, e)
}

// lacksTruncated reports whether an end begins after the offset from which the start is known to truncate.
func (l *logEnd) lacksTruncated(end *bundle.LogEnd) bool {
	return l.isTruncated && (len(end.Segments) == 0 || end.Segments[0].Base > l.truncatedFrom)
}

// isClearlyMore keeps a crash loop from adding a file for every few bytes that it can gain.
func isClearlyMore(bytes, before int64) bool { return bytes > before+before/4 }

// addsRecords reports whether an end is worth a new file.
func (l *logEnd) addsRecords() bool {
	if l.shorter == nil {
		return len(l.Segments) > 0 || l.EndsBelowWatermark()
	}
	isCompleted := l.LeftOut == "" && len(l.Segments) > 0
	return isCompleted || isClearlyMore(l.Bytes(), l.shorter.Bytes())
}

// lacksRecordsAtRisk reports whether an end of this log is too short. Without metadata, the last pass takes old records until
// it is stopped, which is no shortfall.
func (l *logEnd) lacksRecordsAtRisk(end *bundle.LogEnd) bool {
	isExtra := l.unknown && end.Risk == lackedByReplica
	return end.LeftOut != "" && !isExtra
}

func (r *Result) finishFiles(ctx context.Context, outputs []*output, logs []*logEnd) {
	listed := map[*output][]*bundle.LogEnd{}
	isWorthIt := map[*output]bool{}
	for _, l := range logs {
		isWorthIt[l.out] = isWorthIt[l.out] || l.addsRecords()
	}
	for _, l := range logs {
		if l.EndsBelowWatermark() && !l.Unproved {
			r.Short = append(r.Short, ShortLog{Partition: l.Partition, End: l.Last.End, HighWatermark: *l.HighWatermark})
		}
		hasEntry := len(l.Segments) > 0 || l.LeftOut != "" || l.addsRecords()
		isListed := hasEntry && (isWorthIt[l.out] || l.shorter == nil)
		kept := &l.LogEnd
		if !isListed && l.shorter != nil {
			kept = l.shorter
		}
		if l.lacksRecordsAtRisk(kept) {
			r.IsIncomplete = true
			r.Shortfall.add(l, kept)
		}
		if isListed {
			lists.AppendAt(listed, l.out, &l.LogEnd)
		} else if l.shorter != nil && len(l.shorter.Segments) > 0 && !l.SetAside {
			r.Unchanged++
			r.noteFrom(l.shorter)
		}
	}
	// A file without any batch is written too, because it tells the next verdict what was left out.
	finish := func(o *output) (int64, error) { return o.finish(listed[o]) }
	for _, done := range inParallel(ctx, outputs, finish) {
		o := done.item
		short := lists.Filter(listed[o], func(l *bundle.LogEnd) bool { return l.LeftOut != "" })
		switch {
		case done.err != nil:
			r.fail(o.path, fmt.Errorf("nothing was kept: %w", segment.PlainCause(done.err)))
		case isWorthIt[o]:
			kept := lists.Filter(listed[o], func(l *bundle.LogEnd) bool { return len(l.Segments) > 0 })
			r.noteFrom(kept...)
			r.Kept = append(r.Kept, Kept{File: o.name, Logs: len(kept), Bytes: done.value, LeftOut: len(short), IsSetAside: o.number > 0})
		case len(short) > 0:
			r.fail(o.path, errors.New("nothing was kept of "+words.Quantity(len(short), "log")+": "+short[0].LeftOut))
		}
	}
}

func (r *Result) noteFrom(ends ...*bundle.LogEnd) {
	if r.From == nil {
		r.From = map[string]int64{}
	}
	for _, end := range lists.Without(ends, func(l *bundle.LogEnd) bool { return l.SetAside }) {
		r.From[end.Partition] = end.Segments[0].Base
	}
}
