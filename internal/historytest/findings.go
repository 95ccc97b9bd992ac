package historytest

import (
	"maps"
	"slices"
)

// cause reports whether a history has what a finding claims. p is nil if the finding names no partition.
type cause func(t *Truth, p *Partition, f finding) bool

// causes has the findings that Kafka can bring about by itself. Any other needs a power cut or damage on its broker.
var causes = map[string]cause{
	"retention-empties-log": always, // every history lies in the past

	"divergence":                    onSomeReplica(hasOtherFork),
	"acked-records-only-on":         onSomeReplica(hasOtherFork),
	"replica-ahead-of-leader":       onSomeReplica(hasOtherFork),
	"truncated-at-start":            hasDroppedRecords,
	"prestart-file-stays":           hadFault, // it only states a doubt
	"deleted-files-remain":          hasDroppedRecords,
	"epoch-skips-committed-range":   hasDroppedRecords,
	"remote-segment-not-in-lineage": hasDroppedRecords,
	"unclean-election-estimate":     hadUncleanElection,
	"replicas-missing":              onSomeReplica(lacksLog),
	"leader-not-among-inputs":       onSomeReplica(lacksLog),

	"deletion-undone":            onSomeReplica(hasDeletedAboveStart),
	"epoch-start-wrong":          onSomeReplica(hasUndoneDeletion),
	"epoch-range-missing":        onSomeReplica(hasUndoneDeletion),
	"log-start-file-malformed":   onSomeReplica(hasDeletedRecords), // the file is empty until a broker has run for half a minute
	"log-start-beyond-end":       onSomeReplica(truncatedBelowStart),
	"log-starts-differ":          beginsApart,
	"log-start-outdated":         onSomeReplica(truncatedBelowStart),
	"replica-far-behind-own-hw":  onSomeReplica(truncatedCommitted),
	"offset-gap":                 onSomeReplica(hasHole),
	"segment-gap":                onSomeReplica(hasHole),
	"hanging-transaction":        onSomeReplica(lacksMarker),
	"missed-tombstone":           onSomeReplica(missedRemoval),
	"missed-marker":              onSomeReplica(missedRemoval),
	"transaction-partly-visible": hasDroppedRecords,
	"txn-data-without-marker":    onSomeReplica(lacksMarker),

	"committed-by-later-transaction": commitsUnmarkedRecord,
}

// inventsNoFinding is the law that every finding above a note has a cause in the history. Files that a shape leaves
// out are such a cause, so only the shapes with all files are judged, and the one in which the cluster stands in for them.
func (h *History) inventsNoFinding(result *Result, shape Shape, a *answer) {
	for _, f := range a.findings {
		if f.Severity == "note" || (!shape.hasAllFiles() && shape != asked) {
			continue
		}
		p := h.Partition(f.Partition)
		isCaused := causes[f.Code]
		if !hasDamagedFiles(&h.Truth, p, f) && (isCaused == nil || !isCaused(&h.Truth, p, f)) {
			result.Violate("alarm/"+f.Code, "nothing in the history explains the finding %q: %v", f.Summary, a)
		}
	}
}

func always(*Truth, *Partition, finding) bool { return true }

func hadFault(t *Truth, _ *Partition, _ finding) bool { return t.hasFault() }

func hadUncleanElection(t *Truth, _ *Partition, _ finding) bool { return t.UncleanElections > 0 }

func hasDroppedRecords(t *Truth, p *Partition, _ finding) bool {
	return slices.ContainsFunc(t.Partitions, func(q *Partition) bool {
		return (p == nil || p == q) && slices.ContainsFunc(q.Records, func(r Record) bool { return !r.OnLeader })
	})
}

// onSomeReplica makes a cause of a property that a replica which the finding can mean must have.
func onSomeReplica(has func(*Partition, Broker) bool) cause {
	return func(t *Truth, p *Partition, f finding) bool {
		id, namesBroker := f.Broker.(float64)
		return slices.ContainsFunc(t.Partitions, func(q *Partition) bool {
			return (p == nil || p == q) && slices.ContainsFunc(q.Brokers, func(b Broker) bool { return (!namesBroker || b.ID == int(id)) && has(q, b) })
		})
	}
}

var hasDamagedFiles = onSomeReplica(func(_ *Partition, b Broker) bool { return b.Damaged })

func lacksLog(_ *Partition, b Broker) bool { return !b.HasLog() }

// hasOtherFork is true on both sides of a divergence.
func hasOtherFork(p *Partition, _ Broker) bool {
	return slices.ContainsFunc(p.Brokers, func(b Broker) bool {
		return slices.ContainsFunc(b.Stored, func(i int) bool { return !p.Records[i].OnLeader })
	})
}

func hasDeletedRecords(p *Partition, b Broker) bool {
	return slices.ContainsFunc(b.Stored, func(i int) bool { return p.Records[i].Deleted })
}

// hasUndoneDeletion reports whether a start has brought deleted records back. Their epochs stay out of the replica's checkpoint.
func hasUndoneDeletion(p *Partition, b Broker) bool {
	return slices.ContainsFunc(b.Stored, func(i int) bool { return p.Records[i].Deleted && p.Records[i].Offset >= b.Start })
}

// hasDeletedAboveStart is hasUndoneDeletion for records that may be only in the remote tier. A leader that is down begins at its
// checkpoint, which may be from before the deletion.
func hasDeletedAboveStart(p *Partition, b Broker) bool {
	mayBeginEarlier := !p.Serving && hasDeletedRecords(p, b)
	return mayBeginEarlier || slices.ContainsFunc(p.Records, func(r Record) bool { return r.Deleted && r.Offset >= b.Start })
}

// beginsApart reports whether some replica serves a record below the start of the one that a finding names.
func beginsApart(t *Truth, p *Partition, f finding) bool {
	return onSomeReplica(func(p *Partition, b Broker) bool {
		return slices.ContainsFunc(p.Brokers, func(other Broker) bool { return other.HasLog() && other.Start < b.Start })
	})(t, p, f)
}

// truncatedBelowStart reports whether a replica has truncated to below deleted records. Its checkpoint keeps the old start for a while.
func truncatedBelowStart(p *Partition, b Broker) bool {
	return slices.ContainsFunc(p.Truncations, func(t Truncation) bool {
		return t.Broker == b.ID && slices.ContainsFunc(p.Records, func(r Record) bool { return r.Deleted && r.Offset >= t.To })
	})
}

// truncatedCommitted reports whether a replica has truncated its log, and ends below committed records that the leader lacks
// or has deleted. Its checkpoint keeps the old high watermark for up to five seconds.
func truncatedCommitted(p *Partition, b Broker) bool {
	hasTruncated := slices.ContainsFunc(p.Truncations, func(t Truncation) bool { return t.Broker == b.ID })
	isDropped := func(r Record) bool { return r.Committed && !r.OnLeader && r.Offset >= b.End }
	return truncatedBelowStart(p, b) || (hasTruncated && slices.ContainsFunc(p.Records, isDropped))
}

// hasHole reports whether a replica lacks an offset between two of its records that nothing has rightly removed.
func hasHole(p *Partition, b Broker) bool {
	for i := 1; i < len(b.Stored); i++ {
		for offset := max(p.Records[b.Stored[i-1]].Offset+1, p.LogStart); offset < p.Records[b.Stored[i]].Offset; offset++ {
			if !slices.ContainsFunc(p.Records, func(r Record) bool { return r.Offset == offset && r.Compacted }) {
				return true
			}
		}
	}
	return false
}

// lacksMarker reports whether a replica has a record of a transaction, and no marker of it afterwards. A deletion does not
// end it: UnifiedLog then holds consumers at the log start.
func lacksMarker(p *Partition, b Broker) bool {
	open := map[int]bool{}
	for i, r := range p.Records {
		hasExpired := r.OnLeader && r.Offset < b.Start
		if r.Transaction != 0 && (hasExpired || slices.Contains(b.Stored, i)) {
			open[r.Transaction] = !r.Marker
		}
	}
	return slices.Contains(slices.Collect(maps.Values(open)), true)
}

// commitsUnmarkedRecord reports whether a replica has, at the finding's offsets, a record whose transaction has no marker
// there, and a COMMIT after it.
func commitsUnmarkedRecord(t *Truth, p *Partition, f finding) bool {
	return onSomeReplica(func(p *Partition, b Broker) bool {
		unmarked := map[int]bool{} // by transaction: whether a COMMIT follows
		for _, i := range b.Stored {
			switch r := p.Records[i]; {
			case r.Marker:
				delete(unmarked, r.Transaction)
				for number := range unmarked {
					unmarked[number] = unmarked[number] || r.ProvesCommit
				}
			case r.Transaction != 0 && f.From <= r.Offset && r.Offset < f.To:
				unmarked[r.Transaction] = false
			}
		}
		return slices.Contains(slices.Collect(maps.Values(unmarked)), true)
	})(t, p, f)
}

// missedRemoval reports whether a cleaner has removed a tombstone or a marker that a replica never got, although it has
// what that one deletes or ends. This is a fault of Kafka's, which planned operation can meet too.
func missedRemoval(p *Partition, b Broker) bool {
	for at, removed := range p.Records {
		isEndOf := func(i int) bool {
			r := p.Records[i]
			isDeleted := removed.Tombstone && r.Key == removed.Key
			isEnded := removed.Marker && r.Transaction == removed.Transaction
			return i < at && (isDeleted || isEnded)
		}
		if removed.Compacted && !slices.Contains(b.Stored, at) && slices.ContainsFunc(b.Stored, isEndOf) {
			return true
		}
	}
	return false
}

// HasMissedRemoval reports whether some replica never got a tombstone or a marker.
func (t *Truth) HasMissedRemoval() bool { return onSomeReplica(missedRemoval)(t, nil, finding{}) }
