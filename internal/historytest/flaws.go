package historytest

import (
	"fmt"
	"maps"
	"slices"
)

// Reading is what a read_committed consumer gets from the start of a partition while one broker leads it.
type Reading struct {
	Broker       int
	Reached, End int64 // where the consumer stopped, and the log end
	Records      []int // indexes into Partition.Records, in the order of the log
	Open         bool  // a transaction is open; if all its records are deleted, it blocks only those that are still to come
}

// Ending is a cluster after its final read.
type Ending struct {
	Truth
	// Readings has, by partition, one for each replica that could lead.
	Readings map[string][]Reading
}

// flawKind is a way in which a reading differs from what the clients were promised.
type flawKind string

const (
	missing        flawKind = "missing"
	abortedReturns flawKind = "aborted-record"
	deletedReturns flawKind = "deleted-record"
	keyReturns     flawKind = "deleted-key"
	offsetReused   flawKind = "offset-reused"
	blocked        flawKind = "blocked"
)

// flaw is one such difference. The same flaw in two endings of a history is an equal value.
type flaw struct {
	kind flawKind
	// record is the index of the record that is missing, returns, or has lost its offset. For a key it is that of its
	// tombstone, and for a blocked consumer -1.
	record int
}

// view is one reading of a partition. Only the records of the history count, and not those that came after it.
type view struct {
	*Partition
	Reading
	history  int            // how many records the history has
	readable map[int]bool   // by the index of the original
	latest   map[string]int // the original that the consumer gets last, by key
	// repeated has the records that are not readable, but were sent again by their producer or application.
	repeated map[int]bool
}

func newView(before, after *Partition, reading Reading) *view {
	v := &view{after, reading, len(before.Records), map[int]bool{}, map[string]int{}, nil}
	for _, i := range reading.Records {
		v.readable[after.Original(i)] = true
		// Unless the topic is still compacted, a restored value does not replace the newer ones before it.
		if key := after.Records[i].Key; after.Compacted || after.Original(i) >= v.latest[key] {
			v.latest[key] = after.Original(i)
		}
	}
	v.repeated = v.findRepeated()
	return v
}

func (v *view) findRepeated() map[int]bool {
	present := maps.Clone(v.readable)
	for _, b := range v.Brokers {
		for _, i := range b.Stored {
			if b.ID == v.Broker && v.Partition.Records[i].Offset >= v.Reached {
				present[v.Original(i)] = true // The law on blocked consumers judges these.
			}
		}
	}
	var lacking, others []int
	for i, r := range v.Partition.Records[:v.history] {
		switch {
		case present[i] || (r.OnLeader && r.Removed):
			others = append(others, i)
		case r.isPromised():
			lacking = append(lacking, i)
		}
	}
	return v.match(lacking, others)
}

func (v *view) flaws() (found []flaw) {
	if v.Reached < v.End {
		found = append(found, flaw{blocked, -1})
	}
	for i, r := range v.Partition.Records[:v.history] {
		switch {
		case v.isMissing(i):
			found = append(found, flaw{missing, i})
		case v.readable[i] && !r.Visible && r.isFromUser():
			found = append(found, flaw{abortedReturns, i})
		case v.readable[i] && r.Deleted:
			found = append(found, flaw{deletedReturns, i})
		}
		if v.isUndone(i) {
			found = append(found, flaw{keyReturns, i})
		}
		if r.Committed && v.isReused(r.Offset) {
			found = append(found, flaw{offsetReused, i})
		}
	}
	return found
}

// isMissing reports whether an acknowledged record is neither readable, aborted, deleted, replaced nor expired.
func (v *view) isMissing(i int) bool {
	r := v.Partition.Records[i]
	if !r.isPromised() || r.Expired || v.readable[i] || v.repeated[i] {
		return false
	}
	if !v.Compacted && !r.Compacted {
		return true
	}
	latest, hasKey := v.latest[r.Key]
	// An earlier tombstone that was sent again leaves the key as deleted as a later one does.
	if hasKey && (latest > i || !v.Partition.Records[latest].Tombstone) {
		return latest < i
	}
	return !slices.ContainsFunc(v.Partition.Records[i:], func(later Record) bool { return later.Key == r.Key && deletes(later) })
}

func deletes(r Record) bool { return r.Tombstone && r.Visible && r.Committed }

// isUndone reports whether a record is the acknowledged last word on its key and deletes it, but the consumer gets a value.
func (v *view) isUndone(i int) bool {
	records := v.Partition.Records[:v.history]
	r := records[i]
	latest, hasKey := v.latest[r.Key]
	hasEarlierValue := hasKey && latest < i && !records[latest].Tombstone
	isDeletion := v.Compacted && deletes(r) && r.Acknowledged && !v.repeated[i]
	writesKey := func(later Record) bool { return later.Key == r.Key && later.Visible && later.Committed }
	return isDeletion && hasEarlierValue && !slices.ContainsFunc(records[i+1:], writesKey)
}

// causeOf returns the flaw of a key that has returned, if that is why a record counts as missing. Otherwise it returns f.
func (v *view) causeOf(f flaw) flaw {
	if f.kind != missing {
		return f
	}
	records := v.Partition.Records
	for i := f.record; i < v.history; i++ {
		if records[i].Key == records[f.record].Key && v.isUndone(i) {
			return flaw{keyReturns, i}
		}
	}
	return f
}

// isReused reports whether a leader has given an offset to a new record after the history, or is going to.
func (v *view) isReused(offset int64) bool {
	return offset >= v.End || slices.ContainsFunc(v.Partition.Records[v.history:], func(r Record) bool { return r.Offset == offset })
}

func (v *view) describe(f flaw) string {
	where := fmt.Sprintf("%s on broker %d", v.Name, v.Broker)
	if f.kind == blocked {
		return fmt.Sprintf("%s: a consumer stops at offset %d of %d", where, v.Reached, v.End)
	}
	r := v.Partition.Records[f.record]
	return fmt.Sprintf("%s: %s, %v with the key %s", where, f.kind, r, r.Key)
}
