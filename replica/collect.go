package replica

import (
	"cmp"
	"context"
	"errors"
	"math"
	"math/bits"
	"slices"
	"sort"

	"kafsck/format/bundle"
	"kafsck/internal/budget"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/replica/anomaly"
	"kafsck/replica/producers"
)

// Collector writes logs to a bundle.
type Collector struct {
	Out *bundle.Writer
	// Budget is the approximate number of bytes to spend on the batch headers and record hashes of one log.
	Budget int64
	// RawBytes is how many bytes at the end of a log are saved unchanged, records included.
	RawBytes int64
	// Headers are further offsets whose batch headers are saved.
	Headers []Span
	// Redact, if not nil, returns the parts of a record that may be stored. Every record is then stored in that
	// form.
	Redact func(key, value []byte) (storedKey, storedValue []byte)
	// Quick reads only the ends of a log and the batches around its leader epoch changes, as ReadQuick does.
	// It has no effect together with Redact. QuickProbeBytes replaces the default probe size unless it is 0.
	Quick           bool
	QuickProbeBytes int64
}

const (
	// headerCost and hashCost are the approximate bytes that a bundle needs for one batch header and for the
	// hashes of one record.
	headerCost, hashCost = 12, 20
	// hashedPerBudget limits the second read of a log, which hashes its records. That read covers
	// at most this multiple of Collector.Budget.
	hashedPerBudget = 16
	// recentEpochs is how many of the newest leader epoch changes get a share of the budget for detail.
	// markedEpochs is how many of the newest changes get at least the headers of the batches around them.
	recentEpochs, markedEpochs = 4, 64
	// maxFlawed limits how many damaged batches of a log are described individually.
	maxFlawed = 4096
	// A bundle summarizes a log in stretches (ranges of offsets) of about stretchBytes each. The stretch size is
	// adjusted to keep their number between minStretches and maxStretches.
	minStretches, maxStretches, stretchBytes = 32, 1024, 4 << 20
)

// ErrChanged is returned if the second read of a log finds different batches than the first.
var ErrChanged = errors.New("the log changed while it was read")

// Read is [Read] for a log that will be saved.
func (c *Collector) Read(ctx context.Context, src Source, opt Options) (*Log, error) {
	opt.Transactions, opt.KeepBlocks = true, true
	opt.keepTransactions = int(min(max(c.Budget/128, c.RawBytes/1024, budget.Threshold[int64](MinBundledTransactions, 8)), bundle.MaxRows/8))
	if l := c.readQuick(ctx, src, opt); l != nil {
		return l, nil
	}
	return Read(ctx, src, opt)
}

// Save writes the batch headers and record hashes of a log to the bundle, as far as the budget
// allows, and returns the log's description.
func (c *Collector) Save(ctx context.Context, l *Log) (*bundle.Log, error) {
	defer l.Release()
	wanted := c.wanted(l)
	w := newStretchWriter(ctx, c, l, wanted)
	defer w.release()
	var err error
	switch {
	case len(l.Unread) > 0:
		err = w.addReadRanges()
	case spans.Contains(wanted[bundle.Batches], math.MinInt64, math.MaxInt64):
		err = w.addBlocks(math.MinInt64, math.MaxInt64)
	default:
		err = w.addWindows()
	}
	if err != nil {
		return nil, err
	}
	stretches := w.finish()
	if total(stretches) != total(l.Fingerprint.stretches(l.LogEndOffset)) {
		return nil, ErrChanged
	}
	out := l.describe(c.Out)
	out.Fingerprint = bundle.EncodeTable(stretches)
	if !isComplete(stretches) {
		out.Producers, out.ProducersFrom = l.newestProducers(int(max(c.Budget/128, 64)))
		out.ProducersFrom = max(out.ProducersFrom, l.ReadToEndFrom())
	}
	return out, nil
}

func total(list []bundle.Stretch) (sum [2]int64) {
	for _, s := range list {
		sum[0], sum[1] = sum[0]+s.Sum, sum[1]+s.Count
	}
	return sum
}

var everything = Span{math.MinInt64, math.MaxInt64}

// detailSpans lists, for each level of detail, the offsets that are stored at that level.
type detailSpans [bundle.Records + 1][]Span

func (d *detailSpans) at(from, to int64) bundle.Detail {
	for level := bundle.Records; level > bundle.Summary; level-- {
		list := d[level]
		if i := sort.Search(len(list), func(i int) bool { return list[i].To > from }); i < len(list) && list[i].From < to {
			return level
		}
	}
	return bundle.Summary
}

// wanted chooses which offsets are stored in detail. It spends the budget where replicas usually differ: at the
// end of the log and around leader changes.
func (c *Collector) wanted(l *Log) (d detailSpans) {
	f, end := &l.Fingerprint, l.LogEndOffset
	if c.RawBytes >= l.Bytes {
		d[bundle.Records] = []Span{everything}
	} else if c.RawBytes > 0 {
		d[bundle.Records] = []Span{{l.offsetBefore(c.RawBytes), end}}
	}
	records, bytesRead := max(l.Records, l.Batches), l.Bytes-l.UnreadBytes()
	if l.HasLegacy && len(l.Segments) > 0 {
		records = max(records, min(end-l.Segments[0].BaseOffset, l.Bytes))
	}
	allHashesFit := l.Batches*headerCost+records*hashCost <= c.Budget && bytesRead/hashedPerBudget <= c.Budget
	if c.Redact != nil || l.Batches == 0 || allHashesFit {
		d[bundle.Batches], d[bundle.Hashes] = []Span{everything}, []Span{everything}
		return d
	}
	headerCount := c.Budget / 2 / headerCost
	hashed := min(c.Budget/2/hashCost, c.Budget*hashedPerBudget/max(bytesRead/records, 1))
	add := func(level bundle.Detail, from, to int64) { d[level] = append(d[level], Span{from, to}) }
	mark := func(offset, batches int64) {
		add(bundle.Batches, f.reach(offset, -batches, end), f.reach(offset, batches, end))
	}
	// A checksum over a range of offsets is useless if the offsets are out of order, so store every header then.
	unordered := !l.Ascending || l.Anomalies.Counts[anomaly.HeaderImpossible] > 0
	if unordered || l.Batches <= headerCount || len(l.Unread) > 0 {
		add(bundle.Batches, everything.From, everything.To)
	}
	changes := l.Lineage[min(max(len(l.Lineage)-markedEpochs, 1), len(l.Lineage)):]
	for i, r := range changes {
		mark(r.From, 3)
		if age := len(changes) - i; age <= recentEpochs {
			add(bundle.Batches, r.From, f.reach(r.From, headerCount>>(age+1), end))
			add(bundle.Hashes, r.From, r.From+hashed>>(age+1))
		}
	}
	mark(end, max(headerCount/2, 3))
	add(bundle.Hashes, end-hashed/2, end)
	d[bundle.Batches] = append(d[bundle.Batches], c.Headers...)
	mark(l.first.Base, 3)
	mark(l.LogStartOffset, 3)
	if l.HighWatermark != nil {
		mark(*l.HighWatermark, 3)
	}
	for _, r := range l.ShortRuns {
		mark(r.Base, 3+shortRun)
	}
	for _, a := range l.Anomalies.Kept {
		if a.From >= 0 && a.File == nil && (a.Kind != anomaly.Gap || l.Anomalies.Counts[anomaly.Gap] < markedEpochs) {
			mark(a.From, 3)
			mark(a.To, 3)
		}
	}
	for level := range d {
		d[level] = spans.Merge(d[level])
	}
	return d
}

// offsetBefore returns an offset that is at least the given number of bytes before the end of the log.
func (l *Log) offsetBefore(bytes int64) int64 {
	seg := len(l.Segments) - 1
	for _, w := range slices.Backward(l.Fingerprint.windows) {
		for ; seg > w.segment; seg-- {
			bytes -= l.Segments[seg].Log.Size
		}
		if l.Segments[seg].Log.Size-w.position >= bytes {
			return w.prevNext
		}
	}
	return 0
}

// newestProducers returns the id and last offset of the most recent producers, at most limit of them. The result
// from is an offset at or after which only the listed producers have written.
func (l *Log) newestProducers(limit int) (list [][2]int64, from int64) {
	if l.Producers == nil || l.Producers.Overflow {
		return nil, l.LogEndOffset
	}
	list = producers.LastOffsets(l.Producers)
	slices.SortFunc(list, func(a, b [2]int64) int { return cmp.Compare(b[1], a[1]) })
	if len(list) > limit {
		return list[:limit], list[limit][1] + 1
	}
	return list, 0
}

// stretches converts the fingerprint windows of a log to the checksummed offset ranges (stretches)
// that a bundle stores. The offsets of the log must ascend.
func (f *Fingerprint) stretches(end int64) []bundle.Stretch {
	out := make([]bundle.Stretch, len(f.windows))
	for i, w := range f.windows {
		out[i] = bundle.Stretch{From: w.prevNext, To: f.endOf(i, end), Sum: int64(w.Sum), Count: w.Count, Flawed: flag(w.Flawed, 1), MaxTimestampMs: w.maxTime}
	}
	return out
}

func (f *Fingerprint) endOf(window int, logEnd int64) int64 {
	if window+1 < len(f.windows) {
		return f.windows[window+1].prevNext
	}
	return logEnd
}

// reach estimates the offset that is the given number of batches after offset. A negative number counts backwards.
func (f *Fingerprint) reach(offset, batches, end int64) int64 {
	step, left := int64(cmp.Compare(batches, 0)), math.Abs(float64(batches))
	i := max(sort.Search(len(f.windows), func(i int) bool { return f.windows[i].prevNext > offset })-1, 0)
	for ; i >= 0 && i < len(f.windows); i += int(step) {
		from, edge := f.windows[i].prevNext, f.endOf(i, end)
		perBatch := float64(max(edge-from, 1)) / float64(f.windows[i].Count)
		if step < 0 {
			edge = from
		}
		inside := float64(max((edge-offset)*step, 0)) / perBatch
		if inside >= left {
			return offset + step*int64(math.Ceil(left*perBatch))
		}
		offset, left = edge, left-inside
	}
	return offset
}

// boundaries chooses the offsets at which stretches begin. They are aligned to powers of two, so that all replicas
// choose the same ones. They get closer towards the end of the log, because a slightly lagging replica ends there.
func (f *Fingerprint) boundaries(bytes int64) map[int64]bool {
	last := lists.Last(f.windows).key
	widest := bits.Len64(uint64((last - f.windows[0].key) / min(max(bytes/stretchBytes, minStretches), maxStretches)))
	out := map[int64]bool{}
	for i, w := range f.windows[1:] {
		if bits.Len64(uint64(w.key^f.windows[i].key)) > min(bits.Len64(uint64((last-w.key)/minStretches)), widest) {
			out[w.prevNext] = true
		}
	}
	return out
}

func flag(set bool, bit int64) int64 {
	if set {
		return bit
	}
	return 0
}
