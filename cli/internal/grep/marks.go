package grep

import (
	"context"
	"slices"

	"kafsck/cli/internal/dump"
	"kafsck/incident"
	"kafsck/internal/logs/visibility"
	"kafsck/logdir"
	"kafsck/replica"
)

// marker finds out why consumers would not get a match. It reads nothing before the first match, and then only the cluster
// metadata and parts of the partitions that have one.
type marker struct {
	inputs    *dump.Inputs
	incidents map[*logdir.Case]*incident.Incident
	failed    func(path string, err error)

	// These belong to the log of the last match.
	log        *log
	partitions map[*logdir.Case][]*incident.Partition
	holders    map[*dump.LogFile]*holder
	lookups    map[*replica.Log]*visibility.Lookup
}

// holder is the copy that a file belongs to, as the analysis sees it.
type holder struct {
	lookup   *visibility.Lookup
	isLeader bool
}

// factsOf returns the facts for a record, given its hits in all copies. A follower may lack the marker of a transaction, so
// the leader's copy counts if it has the record.
func (m *marker) factsOf(ctx context.Context, l *log, same []*hit) visibility.Facts {
	if l != m.log {
		m.begin(l)
	}
	var best *holder
	for _, h := range same {
		if x := m.holderOf(ctx, h); x != nil && (best == nil || x.isLeader) {
			best = x
		}
	}
	if best == nil {
		return visibility.WithoutLog(same[0].Record)
	}
	facts, err := best.lookup.Of(ctx, same[0].Record)
	if err != nil && ctx.Err() == nil {
		m.failed(l.name, err)
	}
	return facts
}

// begin closes the files of the previous log.
func (m *marker) begin(l *log) {
	for _, partitions := range m.partitions {
		for _, p := range partitions {
			for c := range p.ReadableCopies {
				c.Log.Release()
			}
		}
	}
	m.log = l
	m.partitions = map[*logdir.Case][]*incident.Partition{}
	m.holders = map[*dump.LogFile]*holder{}
	m.lookups = map[*replica.Log]*visibility.Lookup{}
}

// holderOf returns nil for a file that is part of no log.
func (m *marker) holderOf(ctx context.Context, h *hit) *holder {
	found, known := m.holders[h.file]
	if known {
		return found
	}
	for _, p := range m.partitionsIn(ctx, m.inputs.CaseOf(h.file)) {
		for c := range p.ReadableCopies {
			if h.file.BelongsTo(c.Log) {
				served := m.servedFor(ctx, p, h.file)
				if m.lookups[c.Log] == nil {
					m.lookups[c.Log] = visibility.NewLookup(c.Log, served, nil, p.Compacted() || c.Log.Sparse)
				}
				found = &holder{lookup: m.lookups[c.Log], isLeader: c.Log == served.Leader}
			}
		}
	}
	m.holders[h.file] = found
	return found
}

// servedFor returns the logs that consumers read now. For earlier evidence of an incident, those are in the newest.
func (m *marker) servedFor(ctx context.Context, p *incident.Partition, file *dump.LogFile) visibility.Served {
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
func (m *marker) partitionsIn(ctx context.Context, c *logdir.Case) []*incident.Partition {
	partitions, known := m.partitions[c]
	if known || c == nil {
		return partitions
	}
	if m.incidents[c] == nil {
		m.incidents[c] = incident.Open(c, incident.Options{Quick: true, QuickIgnoresOpenTransactions: true, QuickSkipsCompacted: true})
	}
	isCurrent := func(topic string, partition int32) bool { return topic == m.log.topic && partition == m.log.partition }
	m.partitions[c] = slices.Collect(m.incidents[c].Logs(ctx, isCurrent))
	return m.partitions[c]
}
