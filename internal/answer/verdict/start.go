package verdict

import (
	"cmp"
	"slices"

	"kafsck/broker"
	"kafsck/finding"
	"kafsck/incident"
)

// StartEffects is the set of harmful things that a start does. Empty means that it is safe.
type StartEffects uint16

// The effects, worst first.
const (
	StartFails        StartEffects = 1 << iota // the node stops, or a log directory goes offline
	StartMayFail                               // it reads something damaged or contradictory, with an unknown result
	StartBlocked                               // too few voters start for a quorum
	StartForgets                               // the quorum comes up without metadata that it had
	StartTruncates                             // as a follower it drops records that the leader lacks
	StartDeletes                               // it removes records that no leading log holds
	StartCuts                                  // it shortens a log
	StartHides                                 // records stay in the files beyond the new log end
	StartExpires                               // retention takes a segment for one of 1970
	StartStrays                                // a directory is renamed to -stray
	StartElects                                // nobody leads, and who starts first decides what is lost
	StartUnread                                // something that decides could not be read
	StartUndetermined                          // a copy of running brokers leaves the end of a log undecided
	StartPassedOver                            // it may truncate, and the uncleanly elected leader is not among the inputs
	StartStale                                 // the metadata do not say who leads, so what followers truncate is a guess

	startUnknown = StartStale | StartUnread | StartUndetermined | StartPassedOver
)

// Findings reports whether the effects set exit bit 1.
func (e StartEffects) Findings() bool { return e&^startUnknown != 0 }

// Incomplete reports whether the effects set exit bit 2.
func (e StartEffects) Incomplete() bool { return e&startUnknown != 0 }

// Each lists the single effects, worst first.
func (e StartEffects) Each() (out []StartEffects) {
	for ; e != 0; e &= e - 1 {
		out = append(out, e&-e)
	}
	return out
}

var startWords = map[StartEffects][2]string{
	0:                 {"OK", "nothing of value is deleted or cut"},
	StartFails:        {"FAILS", "the start fails, or a log directory goes offline"},
	StartMayFail:      {"MAY FAIL", "the node may stop, hang or come up with wrong metadata; do not start it as it is"},
	StartBlocked:      {"BLOCKED", "the start depends on a majority of the controllers, and too few of them are fit to start"},
	StartStale:        {"WARNING", "the cluster metadata are older than these logs or incomplete, so the leaders and what their followers truncate are a guess; add a controller's metadata directory"},
	StartForgets:      {"DO NOT START", "the cluster would forget metadata, and set the partitions of forgotten topics aside as -stray. Save every __cluster_metadata-0 first: the copies on brokers may be the last ones"},
	StartTruncates:    {"KEEP STOPPED", "following the leader truncates records that the leader lacks"},
	StartDeletes:      {"COPY", "the start removes records that no leading log holds; copy the files first"},
	StartCuts:         {"CUTS", "the start cuts a log short"},
	StartHides:        {"HIDES", "after the start, records beyond the new log end are no longer served"},
	StartExpires:      {"EXPIRES", "zeros at the end of a .timeindex date its segment to 1970, so retention by time can delete it; repair it first"},
	StartStrays:       {"STRAY", "the start takes directories out of service and renames them to -stray"},
	StartElects:       {"WAIT", "there is no leader, and the order of the starts can decide what is lost"},
	StartUnread:       {"NOT READ", "some files could not be read, so the prediction is incomplete"},
	StartUndetermined: {"UNDETERMINED", "records at the end of a log are lost, or were written after it was copied"},
	StartPassedOver:   {"KEEP STOPPED", "another broker was elected uncleanly, so following it may truncate the last copy of records; add the leader's disk"},
}

// Word heads a verdict with the worst of the effects.
func (e StartEffects) Word() string { return startWords[e&-e][0] }

// Meaning explains Word.
func (e StartEffects) Meaning() string { return startWords[e&-e][1] }

func (e StartEffects) when(applies bool) StartEffects {
	if applies {
		return e
	}
	return 0
}

// NodeEffects judges the part of a start that belongs to no partition.
func NodeEffects(b *incident.BrokerStart) StartEffects {
	e := StartFails.when(b.Outcome != broker.OK) | StartForgets.when(b.MetadataLoss != "") | StartUnread.when(len(b.Errors) > 0) |
		StartMayFail.when(b.Doubt != "") | StartBlocked.when(b.Blocked)
	for _, d := range b.Dirs {
		e |= StartCuts.when(d.Metadata != nil && d.Metadata.Loaded != nil && LoadCuts(d.Metadata))
	}
	return e
}

// DirectoryEffects judges the start of one partition directory.
func DirectoryEffects(ps *incident.PartitionStart) StartEffects {
	if ps.Loaded == nil {
		return StartUnread
	}
	cuts := slices.ContainsFunc(ps.Actions, func(x broker.Action) bool { return ShortensLog(ps, x) && ActionMatters(ps, x) })
	truncates := ps.Follows != nil && slices.ContainsFunc(ps.Follows.Lost, func(g incident.GoneRecords) bool { return g.Counts() })
	return StartFails.when(ps.Loaded.Outcome == broker.DirOffline || ps.Loaded.Outcome == broker.BrokerAborts) |
		StartTruncates.when(truncates) | StartDeletes.when(len(ps.Gone) > 0) | StartCuts.when(cuts) |
		StartHides.when(ps.Hidden.From < ps.Hidden.To) | StartExpires.when(len(ps.Undated) > 0 && !ps.CopiedRunning) |
		StartStrays.when(ps.Stray != "") | StartElects.when(ps.Unled)
}

// StartFault says why a node should not be started as it is, by its own files alone; "" if nothing does.
func StartFault(b *incident.BrokerStart) string {
	if b.Outcome != broker.OK {
		return b.Reason()
	}
	if b.Doubt != "" {
		return b.DoubtFile + ": " + b.Doubt
	}
	for _, d := range b.Dirs {
		for _, sp := range d.Partitions {
			if sp.Stray != "" && !sp.Partition.HasTopicID {
				return sp.Partition.Dir + " would be renamed to -stray: " + sp.Stray
			}
		}
	}
	return b.MetadataLoss
}

// FailingStarts returns the nodes that have a StartFault. starts may be nil.
func FailingStarts(starts *incident.Starts) []*incident.BrokerStart {
	if starts == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(starts.Brokers), func(b *incident.BrokerStart) bool { return StartFault(b) == "" })
}

// RemovedTotals counts the records that starts remove from a partition of a topic, as Total counts
// losses. Each list is one replica's; a lost record that several of them hold counts once.
func RemovedTotals(topic string, replicas ...[]incident.GoneRecords) Totals {
	var losses []incident.Loss
	most := map[*incident.Loss]int64{}
	for _, gone := range replicas {
		own := map[*incident.Loss]int64{}
		for _, g := range gone {
			if g.Of == nil {
				losses = append(losses, incident.Loss{Records: &g.Records, Committed: g.Committed})
				continue
			}
			own[g.Of] += g.Records
			most[g.Of] = max(most[g.Of], own[g.Of])
		}
	}
	for l, n := range most {
		part := *l
		if whole := cmp.Or(l.DataRecords, l.Records); whole == nil || n < *whole {
			part.Records, part.DataRecords, part.AbortedRecords = &n, &n, 0
		}
		losses = append(losses, part)
	}
	return Total(topic, losses)
}

// StartTally adds up the starts of some partitions.
type StartTally struct {
	Effects StartEffects
	// Partitions and Brokers are who has each single effect.
	Partitions map[StartEffects]int
	Brokers    map[StartEffects][]incident.BrokerRef
	// Removed are the records that starting and following remove, each counted once. Reported is
	// what kafsck loss reports before any start.
	Removed, Reported Totals
	// ExtendFirst is that of Advice.
	ExtendFirst []incident.BrokerRef
}

func (t *StartTally) note(b incident.BrokerRef, effects StartEffects) StartEffects {
	if t.Brokers == nil {
		t.Partitions, t.Brokers = map[StartEffects]int{}, map[StartEffects][]incident.BrokerRef{}
	}
	t.Effects |= effects
	for _, e := range effects.Each() {
		t.Brokers[e] = Union(t.Brokers[e], b)
	}
	return effects
}

// AddNode takes in a node and returns its effects.
func (t *StartTally) AddNode(b *incident.BrokerStart) StartEffects {
	return t.note(b.Broker, NodeEffects(b))
}

// Add takes in a partition and returns the effects on all its directories.
func (t *StartTally) Add(p *incident.Partition) (effects StartEffects) {
	var removed [][]incident.GoneRecords
	stale := slices.ContainsFunc(p.Findings, func(f finding.Finding) bool { return f.Code == finding.MetadataStale && f.Severity >= finding.Warning })
	for _, ps := range p.Starts {
		comesUp := ps.Outcome == broker.OK && ps.Start.Doubt == "" && ps.Start.MetadataLoss == ""
		effects |= t.note(ps.Start.Broker, DirectoryEffects(ps)|StartStale.when(stale && comesUp))
		gone := ps.Gone
		if ps.Follows != nil {
			gone = slices.Concat(gone, ps.Follows.Lost)
		}
		if ps.RemovedAt < 0 {
			removed = append(removed, gone)
		}
	}
	for _, c := range p.Copies {
		effects |= t.note(c.Broker, StartUnread.when(c.Err != nil))
	}
	for _, b := range PassedOver(p) {
		effects |= t.note(b, StartPassedOver)
	}
	for _, u := range p.Undetermined {
		effects |= t.note(u.Broker, StartUndetermined)
	}
	for _, e := range effects.Each() {
		t.Partitions[e]++
	}
	t.Removed.Add(RemovedTotals(p.Topic, removed...))
	t.Reported.Add(Total(p.Topic, p.LostSoFar()))
	if p.NeedsExtension() {
		t.ExtendFirst = Union(t.ExtendFirst, Advise(p).ExtendFirst...)
	}
	return effects
}
