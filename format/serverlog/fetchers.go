package serverlog

import (
	"cmp"
	"strings"

	"kafsck/internal/lazy"
)

// A fetcher that meets an unexpected error marks the partition as failed, and leaves it alone until it is added again
// (AbstractFetcherThread.markPartitionFailed). That goes for a follower and for a move between disks. The fetcher does the same
// when it hears of a newer leader epoch, and the broker then adds the partition again within moments.
//
// A change of leaders writes such lines for thousands of partitions, so they are no Events. Only the ends of each series are kept.

// fetchStep is what a line says about the fetching of a partition.
type fetchStep int

const (
	fetchError fetchStep = iota
	fetchFenced
	fetchFailed
	fetchRemoved
	fetchAdded
	fetchSteps
)

// fetchKey names a fetched replica. The topic is "" for a list that was cut, which may have any partition. The thread of a move
// does not name its broker.
type fetchKey struct {
	broker    int32
	topic     string
	partition int32
	isMove    bool
}

// fetchLines has the first and the last line of each step, because either end of a file may be the newest.
type fetchLines struct {
	first, last [fetchSteps]*Entry
	// awaitsAdded is set if the fetcher has failed before the broker could log that it had added it.
	awaitsAdded bool
}

// fetchReader collects those lines of a file.
type fetchReader struct {
	byKey map[fetchKey]*fetchLines
	open  *Entry // the error to which the following exceptions belong
	taken int
}

var (
	fetchWordings = []struct {
		step    fetchStep
		pattern pattern
	}{
		{fetchFailed, re(`Partition \S+ marked as failed`)},
		{fetchFenced, re(`Partition \S+ has an older epoch`)},
		{fetchRemoved, re(`Removed fetcher for partitions`)},
		{fetchAdded, re(`Added (?:log dir )?fetcher `)},
	}
	namedPartition  = lazy.Regexp(`(?:[Pp]artition|for|truncate) ([\w.-]+-\d+)(?:[ .,:]|$)`)
	listedPartition = lazy.Regexp(`[(\[{ ]([\w.-]+-\d+)(?: ->|[,)\]}=])`)
)

// sameAttemptMs is longer than a broker takes to log a fetcher that it has started.
const sameAttemptMs = 1000

// take reads a message.
func (r *fetchReader) take(h *head, l *line, opt *Options) {
	if !strings.HasPrefix(h.context, "Replica") {
		return
	}
	c := parseContext(h.context)
	key := fetchKey{broker: c.broker, isMove: strings.HasPrefix(c.class, "ReplicaAlterLogDirs")}
	step, found := fetchStepOf(h)
	if !found || (!key.isMove && !strings.HasPrefix(c.class, "ReplicaFetcher")) {
		return
	}
	if key.isMove {
		key.broker = -1
	}
	e := &Entry{Line: l.n, TimeMs: h.timeMs, Lines: []string{clip(h.text)}}
	names := namedPartition().FindAllStringSubmatch(h.text, 1)
	switch step {
	case fetchError:
		r.open = e
	case fetchRemoved, fetchAdded:
		e.Lines = nil
		names = listedPartition().FindAllStringSubmatch(h.text, -1)
		if len(l.bytes) >= maxLine { // a condensed log has only the part that was read
			r.note(key, step, e)
		}
	}
	for _, name := range names {
		key.topic, key.partition, found = ParsePartition(name[1])
		if found && (opt.Match == nil || opt.Match(key.topic, key.partition)) {
			r.note(key, step, e)
		}
	}
}

func fetchStepOf(h *head) (step fetchStep, found bool) {
	for _, w := range fetchWordings {
		if w.pattern().MatchString(h.text) {
			return w.step, true
		}
	}
	return fetchError, h.level == "ERROR"
}

func (r *fetchReader) note(key fetchKey, step fetchStep, e *Entry) {
	lines := r.byKey[key]
	if lines == nil {
		if len(r.byKey) >= DefaultMaxEvents {
			return
		}
		key.topic = strings.Clone(key.topic)
		lines = new(fetchLines)
		r.byKey[key] = lines
	}
	r.taken++
	removed, added := lines.last[fetchRemoved], lines.last[fetchAdded]
	switch {
	case step == fetchAdded && lines.awaitsAdded:
		lines.awaitsAdded = false
		if sinceMs := e.TimeMs - lines.last[fetchFailed].TimeMs; 0 <= sinceMs && sinceMs < sameAttemptMs {
			return
		}
	case step == fetchFailed:
		lines.awaitsAdded = removed != nil && (added == nil || added.Line < removed.Line)
	case step == fetchRemoved:
		lines.awaitsAdded = false
	}
	lines.first[step] = cmp.Or(lines.first[step], e)
	lines.last[step] = e
}

// complete gives the latest error the exceptions that have followed it so far.
func (r *fetchReader) complete(open *Entry) {
	if r.open != nil && open != nil && open.Line == r.open.Line {
		r.open.Lines = append(r.open.Lines[:1], open.Lines[1:]...)
		r.open.Text = open.Text
	}
}
