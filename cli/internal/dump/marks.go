package dump

import (
	"context"
	"slices"

	"kafsck/cli/internal/input"
	"kafsck/incident"
	"kafsck/internal/base/exit"
	"kafsck/internal/base/lists"
	"kafsck/internal/logs/records"
	"kafsck/internal/logs/visibility"
	"kafsck/logdir"
	"kafsck/replica"
)

// Marker finds out why consumers would not get a record. It reads nothing before the first record, and then only the cluster
// metadata and parts of the partitions that have one.
type Marker struct {
	inputs      *Inputs
	incidents   map[*logdir.Case]*incident.Incident
	directories map[*logdir.Case]map[input.PartitionID][]*logdir.Partition
	// judges tell hanging transactions from open ones. It is nil unless a condition can ask for that, because they read more.
	judges map[*logdir.Case]*incident.TransactionJudge

	// These belong to the log of the last record.
	log        input.PartitionID
	partitions map[*logdir.Case][]*incident.Partition
	holders    map[*LogFile]*holder
	servedFrom map[*logdir.Partition]int64
	lookups    map[*replica.Log]*visibility.Lookup
}

// holder is the copy that a file belongs to, as the analysis sees it.
type holder struct {
	lookup   *visibility.Lookup
	isLeader bool
	// stable are the offsets that a read_committed consumer can reach. It is set only with --committed.
	stable replica.Span
}

// NewMarker returns a Marker for the files of in. where may be nil.
func NewMarker(in *Inputs, where *RecordFilter) *Marker {
	m := &Marker{inputs: in, incidents: map[*logdir.Case]*incident.Incident{}, directories: map[*logdir.Case]map[input.PartitionID][]*logdir.Partition{}}
	if where.needsTransactions() || in.Options.Committed {
		m.judges = map[*logdir.Case]*incident.TransactionJudge{}
	}
	m.begin(input.PartitionID{})
	return m
}

// Serve lets a search of a file ask what became of a transaction there.
func (m *Marker) Serve(ctx context.Context, file *LogFile) {
	file.TransactionOf = func(r *records.Record) visibility.TransactionState { return m.FactsOf(ctx, r, file).Transaction }
	switch o := m.inputs.Options; {
	case o.Lost: // the export has applied --committed
		file.Accepts = func(r *records.Record) bool { return o.LostRecords.has(file.At.Partition, r) }
	case o.Committed:
		file.Accepts = func(r *records.Record) bool { return m.isCommitted(ctx, r, file) }
	}
}

// isCommitted reports whether a read_committed consumer would get a record from the replica that has a file.
func (m *Marker) isCommitted(ctx context.Context, r *records.Record, file *LogFile) bool {
	if r.Legacy == nil && r.Frame.Batch.Attributes.Control() {
		return false
	}
	state := m.FactsOf(ctx, r, file).Transaction
	if file.Dir != nil && file.Dir != file.Dir.LogDir.Metadata {
		x := m.holderOf(ctx, file)
		if x == nil || r.Offset < x.stable.From || r.Offset >= x.stable.To {
			return false
		}
	}
	if state == visibility.Unknown {
		m.inputs.noteOnce("--committed leaves out transactions whose outcome is not known, as at offset %d of %s", r.Offset, file.At.File)
		m.inputs.Fail(exit.Incomplete)
	}
	return state == visibility.None || state == visibility.Committed
}

// FirstServed returns the lowest offset that a consumer can get from a copy.
func FirstServed(p *incident.Partition, c *incident.Copy) int64 {
	extent := p.ExtentOf(c)
	return max(c.Log.LogStartOffset, extent.HiddenBelow())
}

// Close closes the files that the last lookups have opened.
func (m *Marker) Close() { m.begin(input.PartitionID{}) }

// FactsOf returns the facts for a record that some files have. A follower may lack the marker of a transaction, so the
// leader's copy counts if it is among them.
func (m *Marker) FactsOf(ctx context.Context, r *records.Record, files ...*LogFile) visibility.Facts {
	facts := visibility.WithoutLog(r)
	dir := files[0].Dir
	if dir == nil || dir == dir.LogDir.Metadata {
		return facts
	}
	if id := idOf(dir); id != m.log {
		m.begin(id)
	}
	if facts.Transaction == visibility.None && r.Frame.Damage == nil && m.isInEveryReplica(r.Offset, files) {
		return facts
	}
	var best *holder
	for _, file := range files {
		if x := m.holderOf(ctx, file); x != nil && (best == nil || x.isLeader) {
			best = x
		}
	}
	if best == nil {
		return facts
	}
	facts, err := best.lookup.Of(ctx, r)
	if err != nil && ctx.Err() == nil {
		m.inputs.Failed(dir.Name(), err)
	}
	return facts
}

func idOf(dir *logdir.Partition) input.PartitionID {
	return input.PartitionID{Topic: dir.Topic, Number: dir.Partition}
}

// isInEveryReplica reports whether the listing alone shows that each directory has the record, above its log start. It
// then does not matter who leads, so neither the metadata nor a log is read.
func (m *Marker) isInEveryReplica(offset int64, files []*LogFile) bool {
	dirs := m.directoriesIn(m.inputs.CaseOf(files[0]))
	for _, dir := range dirs {
		isItsSegment := func(f *LogFile) bool {
			isSameDir := f.Dir == dir || (f.listing == nil && f.Dir.HostPath == dir.HostPath)
			return isSameDir && f.Evidence == "" && isLiveSegment(f.Content)
		}
		if _, known := m.servedFrom[dir]; !known {
			m.servedFrom[dir] = visibility.ServedFrom(dir)
		}
		if offset < m.servedFrom[dir] || !slices.ContainsFunc(files, isItsSegment) {
			return false
		}
	}
	return len(dirs) > 0
}

// directoriesIn returns the directories with the name of the current log.
func (m *Marker) directoriesIn(c *logdir.Case) []*logdir.Partition {
	if m.directories[c] == nil {
		m.directories[c] = map[input.PartitionID][]*logdir.Partition{}
		for dir := range c.AllPartitions() {
			lists.AppendAt(m.directories[c], idOf(dir), dir)
		}
	}
	return m.directories[c][m.log]
}

// begin closes the files of the previous log.
func (m *Marker) begin(l input.PartitionID) {
	for _, partitions := range m.partitions {
		for _, p := range partitions {
			for c := range p.ReadableCopies {
				c.Log.Release()
			}
		}
	}
	m.log = l
	m.servedFrom = map[*logdir.Partition]int64{}
	m.partitions = map[*logdir.Case][]*incident.Partition{}
	m.holders = map[*LogFile]*holder{}
	m.lookups = map[*replica.Log]*visibility.Lookup{}
}

// holderOf returns nil for a file that is part of no log.
func (m *Marker) holderOf(ctx context.Context, file *LogFile) *holder {
	found, known := m.holders[file]
	if known {
		return found
	}
	for _, p := range m.partitionsIn(ctx, m.inputs.CaseOf(file)) {
		for c := range p.ReadableCopies {
			if file.BelongsTo(c.Log) {
				served := m.servedFor(ctx, p, file)
				if m.lookups[c.Log] == nil {
					m.lookups[c.Log] = visibility.NewLookup(c.Log, served, m.hangingIn(ctx, file, p, c), p.Compacted() || c.Log.Sparse)
				}
				found = &holder{lookup: m.lookups[c.Log], isLeader: c.Log == served.Leader}
				if m.inputs.Options.Committed && !c.State.IsSetAside() {
					found.stable.From = FirstServed(p, c)
					found.stable.To, _ = c.Log.LastStableOffset()
				}
			}
		}
	}
	m.holders[file] = found
	return found
}

func (m *Marker) hangingIn(ctx context.Context, file *LogFile, p *incident.Partition, c *incident.Copy) func(producer, first int64) bool {
	if m.judges == nil {
		return nil
	}
	inputs := m.inputs.CaseOf(file)
	if m.judges[inputs] == nil {
		m.judges[inputs] = m.incidents[inputs].TransactionJudge(incident.TransactionOptions{})
	}
	return m.judges[inputs].HangingIn(ctx, p, c)
}

// servedFor returns the logs that consumers read now. For earlier evidence of an incident, those are in the newest.
func (m *Marker) servedFor(ctx context.Context, p *incident.Partition, file *LogFile) visibility.Served {
	if file.Evidence == "" {
		return p.Served()
	}
	for _, newest := range m.partitionsIn(ctx, m.inputs.NewestEvidence) {
		if newest.TopicID == p.TopicID {
			return newest.Served()
		}
	}
	return visibility.Served{}
}

// partitionsIn returns the partitions with the name of the current log. There are several if its topic was created again.
func (m *Marker) partitionsIn(ctx context.Context, c *logdir.Case) []*incident.Partition {
	partitions, known := m.partitions[c]
	if known || c == nil {
		return partitions
	}
	if m.incidents[c] == nil {
		judges := m.judges != nil
		m.incidents[c] = incident.Open(c, incident.Options{Quick: true, Transactions: judges, QuickIgnoresOpenTransactions: !judges, QuickSkipsCompacted: true})
	}
	isCurrent := func(topic string, partition int32) bool { return topic == m.log.Topic && partition == m.log.Number }
	m.partitions[c] = slices.Collect(m.incidents[c].Logs(ctx, isCurrent))
	return m.partitions[c]
}
