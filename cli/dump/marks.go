package dump

import (
	"context"
	"slices"

	"kafsck/cli/input"
	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/txns"
	"kafsck/internal/exit"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/replica/visibility"
	"kafsck/segment"
)

// Marker finds out why consumers would not get a record. It reads nothing before the first record, and then only the cluster
// metadata and parts of the partitions that have one.
type Marker struct {
	// NeedsOutcomes makes it look for the markers of transactions also in files that were given without their log.
	NeedsOutcomes bool

	inputs      *Inputs
	incidents   map[*logdir.Case]*incident.Incident
	logs        map[*logdir.Case]incident.NamedLogs
	directories map[*logdir.Case]map[input.PartitionID][]*logdir.Partition
	// judges tell hanging transactions from open ones. It is nil unless a condition can ask for that, because they read more.
	judges map[*logdir.Case]*txns.TransactionJudge

	// These belong to the log of the last record.
	log        input.PartitionID
	partitions map[*logdir.Case][]*model.Partition
	holders    map[*LogFile]*holder
	servedFrom map[*logdir.Partition]int64
	lookups    map[*replica.Log]*visibility.Lookup
	loose      map[*logdir.Partition]*holder // the logs that named files form by themselves
	looseLogs  []*replica.Log
}

// holder is the copy that a file belongs to, as the analysis sees it.
type holder struct {
	name       string
	log        *replica.Log // nil for a loose one
	lookup     *visibility.Lookup
	isLeader   bool
	isSetAside bool
	isLoose    bool   // see looseHolder
	stable     Stable // set only with --committed
}

// NewMarker returns a Marker for the files of in. where may be nil.
func NewMarker(in *Inputs, where *RecordFilter) *Marker {
	m := &Marker{inputs: in, incidents: map[*logdir.Case]*incident.Incident{}, directories: map[*logdir.Case]map[input.PartitionID][]*logdir.Partition{}}
	m.logs = map[*logdir.Case]incident.NamedLogs{}
	if where.needsTransactions() || in.Options.Committed {
		m.JudgeTransactions()
	}
	m.begin(input.PartitionID{})
	return m
}

// JudgeTransactions makes the Marker find each outcome as exactly as a condition on transactionState needs it.
func (m *Marker) JudgeTransactions() { m.judges = map[*logdir.Case]*txns.TransactionJudge{} }

// Serve lets a search of a file ask what became of a transaction there.
func (m *Marker) Serve(ctx context.Context, file *LogFile) {
	file.TransactionOf = func(r *segment.Record) visibility.TransactionState { return m.FactsOf(ctx, r, file).Transaction }
	switch o := m.inputs.Options; {
	case o.Lost: // the export has applied --committed
		file.Accepts = func(r *segment.Record) bool { return o.LostRecords.has(file.At.Partition, r) }
	case o.Committed:
		file.Accepts = func(r *segment.Record) bool { return m.isCommitted(ctx, r, file) }
	}
}

// isCommitted reports whether a read_committed consumer would get a record from the replica that has a file.
func (m *Marker) isCommitted(ctx context.Context, r *segment.Record, file *LogFile) bool {
	if r.Legacy == nil && r.Frame.Batch.Attributes.Control() {
		return false
	}
	isCommitted, isUndecided := IsCommitted(m.FactsOf(ctx, r, file).Transaction)
	name := file.At.File
	if !file.isOfMetadata() {
		x := m.holderOf(ctx, file)
		switch {
		case x == nil || x.isSetAside || r.Offset < x.stable.From:
			return false
		case r.Offset >= x.stable.To:
			m.inputs.LeftOut.AddEnd(x.name, x.stable.End)
			return false
		}
		name = x.name
	}
	if isUndecided {
		m.inputs.LeftOut.AddUnknown(name, r.Offset)
		m.inputs.Fail(exit.Incomplete)
	}
	return isCommitted
}

// Close closes the files that the last lookups have opened.
func (m *Marker) Close() { m.begin(input.PartitionID{}) }

// FactsOf returns the facts for a record that some files have. A follower may lack the marker of a transaction, so the
// leader's copy counts if it is among them.
func (m *Marker) FactsOf(ctx context.Context, r *segment.Record, files ...*LogFile) visibility.Facts {
	facts := visibility.WithoutLog(r)
	if files[0].isOfMetadata() {
		return facts
	}
	m.enter(files[0])
	isPlain := facts.Transaction == visibility.None && r.Frame.Damage == nil
	if isPlain && (files[0].Dir == nil || m.isInEveryReplica(r.Offset, files)) {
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
		m.inputs.Failed(best.name, err)
	}
	if best.isLoose {
		facts.Transaction = StateInLooseLog(facts.Transaction)
	}
	return facts
}

// enter makes the log of a file the current one.
func (m *Marker) enter(file *LogFile) {
	var id input.PartitionID
	if file.Dir != nil {
		id = idOf(file.Dir)
	}
	if id != m.log {
		m.begin(id)
	}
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
			m.servedFrom[dir] = dir.LogStart().Possible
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
	for _, log := range m.looseLogs {
		log.Release()
	}
	m.log = l
	m.looseLogs = nil
	m.loose = map[*logdir.Partition]*holder{}
	m.servedFrom = map[*logdir.Partition]int64{}
	m.partitions = map[*logdir.Case][]*model.Partition{}
	m.holders = map[*LogFile]*holder{}
	m.lookups = map[*replica.Log]*visibility.Lookup{}
}

// holderOf returns nil for a file that is part of no log.
func (m *Marker) holderOf(ctx context.Context, file *LogFile) *holder {
	found, known := m.holders[file]
	if known {
		return found
	}
	found = m.holderInDirectory(ctx, file)
	// Reading a file as a log of its own costs a second pass, so it is only for a selection that needs the outcomes.
	isNamedAlone := file.listing == nil && (found == nil || found.isSetAside)
	if isNamedAlone && (m.judges != nil || m.NeedsOutcomes) {
		found = m.looseHolder(ctx, file)
	}
	m.holders[file] = found
	return found
}

// holderInDirectory returns nil for a file that is part of no log in its partition directory.
func (m *Marker) holderInDirectory(ctx context.Context, file *LogFile) (found *holder) {
	if file.Dir == nil {
		return nil
	}
	for _, p := range m.partitionsIn(ctx, m.inputs.CaseOf(file)) {
		for c := range p.ReadableCopies {
			if file.BelongsTo(c.Log) {
				served := m.servedFor(ctx, p, file)
				if m.lookups[c.Log] == nil {
					m.lookups[c.Log] = visibility.NewLookup(c.Log, served, m.hangingIn(ctx, file, p, c), p.Compacted() || c.Log.Sparse)
				}
				found = &holder{name: c.Dir, log: c.Log, lookup: m.lookups[c.Log], isLeader: c.Log == served.Leader, isSetAside: c.State.IsSetAside()}
				if m.inputs.Options.Committed && !found.isSetAside {
					found.stable = StableOf(p, c)
				}
			}
		}
	}
	return found
}

func (m *Marker) hangingIn(ctx context.Context, file *LogFile, p *model.Partition, c *model.Copy) func(producer, first int64) bool {
	if m.judges == nil {
		return nil
	}
	inputs := m.inputs.CaseOf(file)
	if m.judges[inputs] == nil {
		m.judges[inputs] = m.incidents[inputs].TransactionJudge(txns.TransactionOptions{})
	}
	return m.judges[inputs].HangingIn(ctx, p, c)
}

// servedFor returns the logs that consumers read now. For earlier evidence of an incident, those are in the newest.
func (m *Marker) servedFor(ctx context.Context, p *model.Partition, file *LogFile) visibility.Served {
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
func (m *Marker) partitionsIn(ctx context.Context, c *logdir.Case) []*model.Partition {
	partitions, known := m.partitions[c]
	if known || c == nil {
		return partitions
	}
	if m.incidents[c] == nil {
		judges := m.judges != nil
		m.incidents[c] = incident.Open(c, incident.Options{Quick: true, Transactions: judges, QuickIgnoresOpenTransactions: !judges, QuickSkipsCompacted: true})
		m.logs[c] = m.incidents[c].LogsByName()
	}
	m.partitions[c] = slices.Collect(m.logs[c](ctx, m.log.Topic, m.log.Number))
	return m.partitions[c]
}
