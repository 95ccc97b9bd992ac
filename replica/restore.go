package replica

import (
	"math"
	"slices"

	"kafsck/format/bundle"
	"kafsck/internal/spans"
	"kafsck/logdir"
	"kafsck/replica/anomaly"
	"kafsck/replica/block"
	"kafsck/replica/transactions"
	"kafsck/replica/walk"
	"kafsck/segment"
)

// collected holds the data that replaces the segment files for a log from a bundle.
type collected struct {
	// These are the parts of the bundle's facts that the Log has no field for.
	producers     [][2]int64
	producersFrom int64
	transactional bool
	transactions  []transactionTable // in the order of their markers, and the open ones last
	// stretches are offset ranges that cover the entire log without overlap. blocks[i] lists the pages that
	// hold the blocks of stretches[i].
	stretches []bundle.Stretch
	blocks    [][]*page
	pages     []*page // all pages, including those of supplements
	// supplemented are the offsets for which a supplementary bundle was collected, even if that bundle turned
	// out not to match the log.
	supplemented detailSpans
	cache        [4]*pageData // guarded by Log.mu
}

// FromBundle reports whether the log comes from a bundle instead of from segment files.
func (l *Log) FromBundle() bool { return l.collected != nil }

// summarized reports whether the log comes from a bundle that lacks some batch headers.
func (l *Log) summarized() bool { return l.collected != nil && !isComplete(l.collected.stretches) }

func isComplete(list []bundle.Stretch) bool {
	return !slices.ContainsFunc(list, func(s bundle.Stretch) bool { return s.Detail == bundle.Summary })
}

// collectedView is View for a directory in a bundle.
func collectedView(p *logdir.Partition) (sources []Source, err error) {
	facts, err := p.Collected.ReadFacts()
	if err != nil {
		return nil, err
	}
	segments := map[string]*logdir.Segment{}
	for _, s := range p.Segments {
		if s.Log != nil {
			segments[s.Log.Name] = s
		}
	}
	for _, x := range facts.Logs {
		if State(x.State) == Prestart {
			continue
		}
		src := Source{Partition: p, State: State(x.State), Swapped: x.Swapped}
		for _, name := range x.Segments {
			if segments[name] == nil {
				return nil, errInconsistent
			}
			src.Segments = append(src.Segments, segments[name])
		}
		if !x.Alternative {
			sources = append(sources, src)
		}
	}
	if len(sources) == 0 || sources[0].State != dirState(p.State) {
		return nil, errInconsistent
	}
	return sources, nil
}

// restore is Read for a directory in a bundle.
func restore(src Source, opt Options) (*Log, error) {
	l, listing := &Log{Source: src, opt: opt, hashRecords: true}, src.Partition.Collected
	facts, err := listing.ReadFacts()
	if err != nil {
		return l, err
	}
	names := src.segmentNames()
	i := slices.IndexFunc(facts.Logs, func(x *bundle.Log) bool { return slices.Equal(x.Segments, names) })
	if i < 0 {
		return l, bundle.ErrNoContent
	}
	x := facts.Logs[i]
	c := &collected{producers: x.Producers, producersFrom: x.ProducersFrom}
	for _, ref := range []bundle.Ref{x.Transactions.Recent, x.Transactions.Open} {
		c.transactions = append(c.transactions, transactionTable{listing.LogDir.Bundle, ref, math.MaxInt64})
	}
	l.collected = c
	own, err := pagesOf(listing, x)
	if err != nil {
		return l, err
	}
	if len(own) > 0 && len(names) == 0 {
		return l, errInconsistent
	}
	for i, p := range own {
		c.stretches, c.blocks = append(c.stretches, p.Stretch), append(c.blocks, nil)
		if p.Detail > bundle.Summary {
			c.blocks[i], c.pages = own[i:i+1], append(c.pages, p)
		}
	}
	l.readSmallFiles()
	if err := l.takeFacts(x); err != nil {
		return l, err
	}
	for _, s := range listing.Supplements() {
		if err := l.supplement(s); err != nil {
			return l, err
		}
	}
	l.findLogStart()
	if opt.Progress != nil {
		opt.Progress(l.Bytes)
	}
	return l, l.restoreFingerprint()
}

func pagesOf(in *bundle.Listing, x *bundle.Log) (pages []*page, err error) {
	stretches, _, err := bundle.DecodeTable[bundle.Stretch](x.Fingerprint)
	for _, s := range stretches {
		if s.Detail < bundle.Summary || s.Detail > bundle.Records {
			return nil, errInconsistent
		}
		pages = append(pages, &page{Stretch: s, in: in.LogDir.Bundle})
	}
	return pages, err
}

// supplement adds detail from a bundle that was collected later. It accepts batches only if they match the
// checksum of their stretch, because the log may have changed since the first bundle.
func (l *Log) supplement(in *bundle.Listing) error {
	facts, err := in.ReadFacts()
	if err != nil {
		return err
	}
	c := l.collected
	for _, x := range facts.Logs {
		all, err := pagesOf(in, x)
		if err != nil {
			return err
		}
		// The .deleted files of two histories can share a page. It supplies records, but no batch headers.
		var pages []*page
		gaps := make([][]Span, len(all))
		for i, p := range all {
			var isMixed bool
			gaps[i], isMixed = l.gapsOf(p)
			if !isMixed {
				pages = append(pages, p)
			}
		}
		l.supplementTransactions(in.LogDir.Bundle, x)
		c.pages = append(c.pages, all...)
		if err := l.supplementUnread(pages); err != nil {
			return err
		}
		for i := range c.stretches {
			s := &c.stretches[i]
			if s.Detail > bundle.Summary || isUnread(s) {
				continue
			}
			var sum, count int64
			err := l.eachInPages(pages, s.From, s.To, func(b *block.Block) bool {
				sum, count = sum+stretchOf(b).Sum, count+1
				return true
			})
			if err != nil {
				return err
			}
			if sum == s.Sum && count == s.Count {
				s.Detail, c.blocks[i] = bundle.Batches, pages
			}
		}
		for i, p := range all {
			p.holes = l.batchesIn(gaps[i])
		}
	}
	for _, r := range facts.Ranges {
		for level := bundle.Batches; level <= min(r.Detail, bundle.Records); level++ {
			c.supplemented[level] = append(c.supplemented[level], Span{r.From, r.To})
		}
	}
	return nil
}

// gapsOf returns the offsets that a page of a supplement spans without a batch of this log's history, and whether it
// has batches of another. The cleaner may have removed or rewritten some since, or the page may be from other files of the
// directory.
func (l *Log) gapsOf(p *page) (gaps []Span, isMixed bool) {
	d, err := l.loadPage(p)
	if err != nil || !l.Ascending { // whoever needs the page gets the error
		return nil, false
	}
	crcs := l.listedCRCs(p.From, p.To)
	have := make([]Span, 0, len(d.blocks))
	for _, b := range d.blocks {
		crc, isListed := crcs[b.Base]
		isRewritten := isListed && crc != b.CRC
		if l.isOfOtherHistory(&b) {
			isMixed = true
		} else if b.Flaws&block.BadCRC == 0 && !isRewritten {
			have = append(have, Span{b.Base, b.Next()})
		}
	}
	return spans.Gaps(spans.Merge(have), p.From, p.To), isMixed
}

// listedCRCs returns the checksums of the intact batches in a range whose headers the bundle has, by their base offsets.
func (l *Log) listedCRCs(from, to int64) map[int64]uint32 {
	crcs := map[int64]uint32{}
	skipSummary := func(int, Span, func(*block.Block) bool) bool { return true }
	for b, err := range l.collectedBlocks(from, to, skipSummary) {
		if err == nil && b.Whole() {
			crcs[b.Base] = b.CRC
		}
	}
	return crcs
}

// isOfOtherHistory reports whether a truncation lies between the log's own batches and one of a supplement.
func (l *Log) isOfOtherHistory(b *block.Block) bool {
	own := l.Lineage.At(b.Base)
	if b.Base >= l.LogEndOffset { // the log may have grown since, but not in an earlier epoch
		own = max(b.Epoch, l.Lineage.Latest())
	}
	certain := b.Flaws == 0 && min(own, b.Epoch) >= 0
	return certain && own != b.Epoch
}

// batchesIn returns the offsets of the intact batches that begin in some spans.
func (l *Log) batchesIn(list []Span) (found []Span) {
	for _, s := range list {
		for b, err := range l.Outline(s.From, s.To) {
			if err == nil && b.Whole() && b.Base >= s.From {
				found = append(found, Span{b.Base, b.Next()})
			}
		}
	}
	return spans.Merge(found)
}

// restoreFingerprint rebuilds the fingerprint if the bundle has every batch header. Otherwise it sets a
// fingerprint that never compares equal, and Differing uses the stretches instead.
func (l *Log) restoreFingerprint() error {
	if l.summarized() {
		l.Fingerprint = Fingerprint{shift: 62, windows: []Window{{Flawed: true}}}
		return nil
	}
	l.Fingerprint = Fingerprint{windows: make([]Window, 0, min(l.Batches, int64(maxWindows)))}
	for b, err := range l.Blocks(math.MinInt64, math.MaxInt64) {
		if err != nil {
			return err
		}
		l.Fingerprint.add(&b, -1, -1)
	}
	return nil
}

// applyDoubts implements Doubt for a log from a bundle. It recomputes everything that depends on leader epochs.
func (l *Log) applyDoubts() error {
	c := l.collected
	clear(c.cache[:])
	for i := range c.stretches {
		s := &c.stretches[i]
		s.Flawed |= flag(s.Detail > bundle.Summary, 1) // the stored checksum is outdated, so force a comparison of the blocks
	}
	l.Anomalies.Kept = slices.DeleteFunc(l.Anomalies.Kept, func(a anomaly.Anomaly) bool { return a.Kind == anomaly.EpochOutOfLine })
	delete(l.Anomalies.Counts, anomaly.EpochOutOfLine)
	keepEpochAnomaly := func(a anomaly.Anomaly) {
		if a.Kind == anomaly.EpochOutOfLine {
			l.Anomalies.Add(a)
		}
	}
	lineage, started := l.Lineage[:0:0], map[int32]int64{}
	for b, err := range l.Outline(math.MinInt64, math.MaxInt64) {
		if err != nil {
			return err
		}
		if walk.ReportFlaws(&b, keepEpochAnomaly); !b.Whole() {
			continue
		}
		if b.Summary {
			b.MaxTimestamp = l.EpochStarted[b.Epoch]
		}
		if _, seen := started[b.Epoch]; !seen {
			started[b.Epoch] = b.MaxTimestamp
		}
		lineage = lineage.Add(b.Epoch, b.Base, b.Next())
	}
	l.Lineage, l.EpochStarted = lineage, started
	l.ShortRuns = slices.DeleteFunc(l.ShortRuns, func(r Run) bool { return lineage.At(r.Base) != r.Epoch })
	return l.restoreFingerprint()
}

// Lacks returns the range that must still be collected for the log to have the offsets [from, to) at a level of
// detail. It returns nil if nothing is missing.
func (l *Log) Lacks(from, to int64, level bundle.Detail) *bundle.Missing {
	c := l.collected
	if c == nil {
		return nil
	}
	var have []Span
	for _, p := range c.pages {
		if p.Detail >= level {
			have = append(have, spans.Gaps(p.holes, p.From, p.To)...)
		}
	}
	have = spans.Merge(have)
	tried := spans.Merge(c.supplemented[level])
	triedBefore := true
	hull := Span{math.MaxInt64, math.MinInt64}
	for _, s := range c.stretches {
		if lo, hi := max(from, s.From), min(to, s.To); lo < hi && (s.Detail == bundle.Summary || !spans.Contains(have, lo, hi)) {
			needed := Span{lo, hi}
			if !isUnread(&s) { // a supplement must have the entire stretch, to be verified against its checksum
				lo, hi = s.From, s.To
			}
			if s.Detail == bundle.Summary {
				needed = Span{lo, hi}
			}
			triedBefore = triedBefore && spans.Contains(tried, needed.From, needed.To)
			hull = Span{min(hull.From, lo), max(hull.To, hi)}
		}
	}
	if hull.From >= hull.To {
		return nil
	}
	return l.missing(hull, level, triedBefore)
}

func (l *Log) missing(s Span, level bundle.Detail, anew bool) *bundle.Missing {
	return &bundle.Missing{Range: bundle.Range{Partition: l.Partition.Name(), From: s.From, To: s.To, Detail: level}, In: l.Partition.Collected, Anew: anew}
}

// lackError reports missing detail as a failed read, so that callers draw no conclusion from its absence.
func (l *Log) lackError(from, to int64, level bundle.Detail) error {
	m := l.Lacks(from, to, level)
	if m == nil {
		m = l.missing(Span{from, min(to, l.LogEndOffset)}, level, true)
	}
	return l.bundleError(m)
}

func (l *Log) bundleError(err error) error {
	return &segment.ReadError{Path: l.Partition.Dir, Op: "look up", Err: err}
}

// MayHoldProducer reports whether the log may have a batch of this producer at or after the offset from.
func (l *Log) MayHoldProducer(id, from int64) bool {
	if !l.summarized() || from < l.collected.producersFrom {
		return true
	}
	return slices.ContainsFunc(l.collected.producers, func(p [2]int64) bool { return p[0] == id && p[1] >= from })
}

// TransactionsFrom returns the offset below which Transactions omits finished transactions. It is 0 unless the log
// comes from a bundle.
func (l *Log) TransactionsFrom() int64 { return l.recentFrom }

// keepRecent stores a finished transaction for a bundle, and drops the oldest ones when there are too many.
func (l *Log) keepRecent(t *transactions.Transaction) bool {
	if n := l.opt.keepTransactions; len(l.recent) == 2*n {
		l.recentFrom = l.recent[n-1].Marker + 1
		l.recent = slices.Delete(l.recent, 0, n)
	}
	l.recent = append(l.recent, *t)
	return true
}

func (l *Log) collectedTransactions(yield func(transactions.Transaction, error) bool) {
	for _, table := range l.collected.transactions {
		list, err := l.loadTransactions(table.in, table.ref)
		if err != nil {
			yield(transactions.Transaction{}, l.bundleError(err))
			return
		}
		for _, t := range list {
			if t.Marker < table.below && !yield(t, nil) {
				return
			}
		}
	}
}
