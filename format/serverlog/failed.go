package serverlog

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"kafsck/internal/lazy"
	"kafsck/internal/lists"
)

var failedOffset = lazy.Regexp(`(?:at offset|log end offset =) (\d+)`)

// FailedPartition is a partition that a broker has marked as failed, and has not tried again.
type FailedPartition struct {
	Topic     string
	Partition int32
	// Broker is -1 if the line does not name it.
	Broker int32
	// IsMove is set for the copy on another disk of the same broker.
	IsMove bool
	// Marked is the line that says so. Cause is the error or the newer epoch before it, and nil if the logs have neither.
	Marked Entry
	Cause  *Entry
	// Offset is the highest offset that the error names, or -1.
	Offset int64
}

// Name returns the name of the partition.
func (x *FailedPartition) Name() string { return fmt.Sprint(x.Topic, "-", x.Partition) }

// moment is the place of a line in the logs of a broker. The zero value is before every line.
type moment struct {
	file         *File
	line, timeMs int64
}

// follows orders the lines of one file as they were written, and those of different files by their time.
func (m moment) follows(other moment) bool {
	switch {
	case m.file == nil || other.file == nil:
		return m.file != nil
	case m.file != other.file:
		return m.timeMs > other.timeMs
	case m.file.NewestFirst:
		return m.line < other.line
	}
	return m.line > other.line
}

func later(a, b moment) moment {
	if a.follows(b) {
		return a
	}
	return b
}

// fetchLine is the latest line of a step in all files.
type fetchLine struct {
	moment
	entry *Entry
}

func (l fetchLine) withFile() *Entry {
	e := *l.entry
	e.File = l.file.Name
	return &e
}

// fetchHistory has what the files of one broker say about its fetchers.
type fetchHistory struct {
	latest map[fetchKey][fetchSteps]fetchLine
	// renewed has the latest new leader epoch of each follower, and the latest removal of each directory.
	renewed map[fetchKey]moment
	started moment
	endMs   int64
}

func fetchHistoryOf(files []*File) *fetchHistory {
	h := &fetchHistory{latest: map[fetchKey][fetchSteps]fetchLine{}, renewed: map[fetchKey]moment{}}
	for _, f := range files {
		h.addFetchers(f)
		h.addRenewals(f)
		h.endMs = max(h.endMs, f.LastMs)
	}
	return h
}

func (h *fetchHistory) addFetchers(f *File) {
	for key, lines := range f.fetchers.byKey {
		latest, newest := h.latest[key], lines.last
		if f.NewestFirst {
			newest = lines.first
		}
		for step, e := range newest {
			if e == nil {
				continue
			}
			if at := (moment{f, e.Line, e.TimeMs}); at.follows(latest[step].moment) {
				latest[step] = fetchLine{at, e}
			}
		}
		h.latest[key] = latest
	}
}

func (h *fetchHistory) addRenewals(f *File) {
	// Followers fetch before the start is logged as finished, so its beginning counts.
	for _, e := range f.entries.list {
		if e.mark == markBegins || e.mark == markLoading {
			h.started = later(h.started, moment{f, e.Line, e.TimeMs})
		}
	}
	for e := range lists.Pointers(f.Events) {
		renew := func(broker int32, isMove bool) {
			key := fetchKey{broker, e.Topic, e.Partition, isMove}
			h.renewed[key] = later(h.renewed[key], moment{f, e.Line, e.TimeMs})
		}
		switch e.Kind {
		case DirRenamed:
			renew(-1, true)
			renew(e.Broker, false)
		case FollowerStarts, LeaderStarts:
			renew(e.Broker, false)
		}
	}
}

// failure returns what the logs say about a replica, unless Kafka has not given it up or has tried again since.
func (h *fetchHistory) failure(key fetchKey) (x FailedPartition, isFailed bool) {
	own, unlisted := h.latest[key], h.latest[fetchKey{broker: key.broker, isMove: key.isMove}]
	marked := own[fetchFailed]
	endsIt := func(m moment) bool { return m.follows(marked.moment) }
	if marked.entry == nil || slices.ContainsFunc([]moment{h.started, h.renewed[key], own[fetchAdded].moment, unlisted[fetchAdded].moment}, endsIt) {
		return x, false
	}
	isCause := func(l fetchLine) bool {
		return l.entry != nil && marked.follows(l.moment) && marked.timeMs-l.timeMs <= oneFailureMs
	}
	x = FailedPartition{Topic: key.topic, Partition: key.partition, Broker: key.broker, IsMove: key.isMove, Marked: *marked.withFile(), Offset: -1}
	switch fenced, failed := own[fetchFenced], own[fetchError]; {
	case isCause(fenced) && fenced.follows(failed.moment):
		// The broker removes the fetcher once it knows the new leader, and adds none if it leads itself.
		x.Cause = fenced.withFile()
		hasHeard := endsIt(own[fetchRemoved].moment) || endsIt(unlisted[fetchRemoved].moment)
		return x, !hasHeard && h.endMs-marked.timeMs >= electionMs
	case isCause(failed):
		x.Cause = failed.withFile()
		for _, m := range failedOffset().FindAllStringSubmatch(strings.Join(x.Cause.Lines, " "), -1) {
			x.Offset = max(x.Offset, number64(m[1]))
		}
	}
	return x, true
}

// FailedPartitions reads the files of one broker as one log, and returns the partitions that it has given up since its last start.
func FailedPartitions(files ...*File) (list []FailedPartition) {
	h := fetchHistoryOf(files)
	for key := range h.latest {
		if x, isFailed := h.failure(key); isFailed {
			list = append(list, x)
		}
	}
	slices.SortFunc(list, func(a, b FailedPartition) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition), cmp.Compare(a.Marked.Line, b.Marked.Line))
	})
	return list
}
