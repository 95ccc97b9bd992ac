package historytest

import (
	"errors"
	"slices"
)

// Loop is a history whose steps an operator has taken.
type Loop struct {
	*History
	Ending Ending
	// Partial is set if the operator had only some inputs, or has stopped at a decision. The twin then stands in for dropsNoRecord.
	Partial bool
	Given   Given
	// Outputs are those of the commands that the steps have led to. They are nil unless the steps have ended.
	Outputs []Output
	// Exported has the indexes of the records in the exports, by partition.
	Exported map[string][]int
	Stated   []Statement
	// NewLogStarts are the brokers whose log-start-offset-checkpoint a plan has written.
	NewLogStarts []int
	// Twin is the ending of the same disks without kafsck.
	Twin Ending
}

// Effect is something that a plan can announce.
type Effect string

// The effects. The last three have the names that a plan uses.
const (
	RecordsLost   Effect = "records-lost"
	OutcomeChange Effect = "transaction-changes"
	RecordsReturn Effect = "deleted-records-return"
	KeysReturn    Effect = "deleted-keys-return"
	OffsetsReused Effect = "offsets-reused"
)

// Statement says that a plan has announced an effect on the offsets [From, To) of a partition.
type Statement struct {
	Effect    Effect
	Partition string
	From, To  int64
}

func (s Statement) covers(partition string, offset int64) bool {
	return s.Partition == partition && s.From <= offset && offset < s.To
}

// statedBy has the effects that announce each kind of flaw.
var statedBy = map[flawKind][]Effect{
	missing:        {RecordsLost, OutcomeChange},
	abortedReturns: {OutcomeChange},
	deletedReturns: {RecordsReturn},
	keyReturns:     {KeysReturn, RecordsLost},
	offsetReused:   {OffsetsReused, RecordsLost},
	blocked:        {OutcomeChange},
}

// Judge applies the laws of the final read.
func (l *Loop) Judge(result *Result) error {
	result.Loop = new(Harm)
	result.Twin = new(Harm)
	said, err := answersIn(l.Outputs)
	if err != nil {
		return err
	}
	for _, before := range l.Partitions {
		views := l.Ending.views(before)
		if !l.Partial {
			if err := l.dropsNoRecord(result, before, views); err != nil {
				return err
			}
		}
		l.statesReturns(result, before, views)
		twins := l.Twin.views(before)
		err := errors.Join(l.isNoWorse(result, before, views, twins), l.allClearIsTrue(result, before, views, said),
			l.addHarm(result.Loop, before, views, l.Exported[before.Name]), l.addHarm(result.Twin, before, twins, nil))
		if err != nil {
			return err
		}
	}
	return nil
}

// addHarm notes the flaws of the readings of one partition.
func (l *Loop) addHarm(harm *Harm, before *Partition, views []*view, exported []int) error {
	for _, v := range views {
		for _, f := range v.flaws() {
			switch f.kind {
			case blocked:
				harm.Blocks = true
			case abortedReturns, deletedReturns, keyReturns:
				harm.Returns = true
			case missing:
				isOwed, err := l.isOwed(before, f.record)
				if err != nil {
					return err
				}
				harm.Drops = harm.Drops || (isOwed && !slices.Contains(exported, f.record))
			}
		}
	}
	return nil
}

func (e *Ending) views(before *Partition) (views []*view) {
	for _, reading := range e.Readings[before.Name] {
		views = append(views, newView(before, e.Partition(before.Name), reading))
	}
	return views
}

// dropsNoRecord is the law that every acknowledged record that some disk had is accounted for, whichever replica leads.
func (l *Loop) dropsNoRecord(result *Result, before *Partition, views []*view) error {
	if len(views) == 0 {
		result.Violate("dropped/no-leader", "no replica of %s can lead", before.Name)
	}
	for _, v := range views {
		for _, f := range v.flaws() {
			if f.kind != missing || l.isStated(v, f) {
				continue
			}
			isOwed, err := l.isOwed(before, f.record)
			isOnAnother := slices.ContainsFunc(views, func(other *view) bool { return !other.isMissing(f.record) })
			switch {
			case err != nil:
				return err
			case !isOwed:
			case l.isExported(before, f.record):
				result.Worsen(Exported)
			case v.Reached < v.End && v.Reached <= before.Records[f.record].Offset:
				result.Violate("dropped/blocked", "%s", v.describe(flaw{kind: blocked}))
			case isOnAnother:
				result.Violate("dropped/on-one-replica", "%s", v.describe(f))
			default:
				result.Violate("dropped/everywhere", "%s", v.describe(f))
			}
		}
	}
	return nil
}

// isExported reports whether an export has a record, its equal, or the later one for which a cleaner has removed it.
func (l *Loop) isExported(p *Partition, record int) bool {
	r := p.Records[record]
	return l.isExportedAsEqual(p, record) || slices.ContainsFunc(l.Exported[p.Name], func(i int) bool {
		isLater := record < i && i < len(p.Records)
		replaces := isLater && p.Records[i].Key == r.Key && p.Records[i].Visible
		return r.Compacted && replaces
	})
}

// isExportedAsEqual reports whether an export has a record or its equal.
func (l *Loop) isExportedAsEqual(p *Partition, record int) bool {
	return slices.ContainsFunc(append(p.Equals(record), record), func(i int) bool { return slices.Contains(l.Exported[p.Name], i) })
}

// isOwed reports whether some disk had a record when the history ended, and the commit of its transaction if that was made by then.
func (l *Loop) isOwed(p *Partition, record int) (bool, error) {
	r := p.Records[record]
	had, err := l.isOnDisk(p, record)
	if !had || !r.Acknowledged || err != nil {
		return false, err
	}
	if r.Transaction == 0 || !r.Visible {
		return true, nil
	}
	for _, q := range l.Partitions {
		for i, proof := range q.Records {
			if proof.Transaction != r.Transaction || !proof.ProvesCommit {
				continue
			}
			if had, err := l.isOnDisk(q, i); had || err != nil {
				return had, err
			}
		}
	}
	return false, nil
}

func (h *History) isOnDisk(p *Partition, record int) (bool, error) {
	for _, b := range p.Brokers {
		if slices.Contains(b.Stored, record) || slices.Contains(b.SetAside, record) {
			return true, nil
		}
		if kept, err := isKept(b.Root(h.Disks), p.Records[record]); kept || err != nil {
			return kept, err
		}
	}
	return false, nil
}

// statesReturns is the law that a plan which writes the log starts says which deleted records return. The twin is no
// standard for this, because they return there too, but without the word that the broker is repaired.
func (l *Loop) statesReturns(result *Result, before *Partition, views []*view) {
	for _, v := range views {
		if !slices.Contains(l.NewLogStarts, v.Broker) {
			continue
		}
		for _, f := range v.flaws() {
			if f.kind == deletedReturns && before.Records[f.record].Offset < before.Brokers[v.Broker-1].Start && !l.isStated(v, f) {
				result.Violate("unstated/"+string(f.kind), "%s; a plan has written its log start, and has not said so", v.describe(f))
			}
		}
	}
}

// isNoWorse is the law that no replica has a flaw which it does not have in the twin.
func (l *Loop) isNoWorse(result *Result, before *Partition, views, twins []*view) error {
	for _, twin := range twins {
		at := slices.IndexFunc(views, func(v *view) bool { return v.Broker == twin.Broker })
		if at < 0 {
			result.Violate("worse/cannot-lead", "broker %d cannot lead %s, but in the twin it can", twin.Broker, twin.Name)
			continue
		}
		v, theirs := views[at], twin.flaws()
		for _, f := range v.flaws() {
			// A transaction that was still open can rightly have ended in another way.
			isComparable := f.kind != missing || twin.Partition.Records[f.record].Visible
			isKept := l.Partial && f.kind == missing && l.isExportedAsEqual(before, f.record)
			isExcused := isKept || l.isStated(v, f)
			if !isComparable || isExcused || slices.Contains(theirs, f) {
				continue
			}
			isHidden, err := l.isTombstoneOnNoDisk(before, v, v.causeOf(f))
			if !isHidden && err == nil {
				isHidden, err = l.isLostInBoth(before, twin, v.causeOf(f))
			}
			if err != nil {
				return err
			}
			if !isHidden {
				result.Violate("worse/"+string(f.kind), "%s; the twin has no such flaw", v.describe(f))
			}
		}
	}
	return nil
}

// isLostInBoth reports whether a fault took every copy of a missing record, and the twin's consumer gets neither it nor a later
// value that it should get. The twin then lacks that flaw only because it has lost the entire key, or has undone a deletion.
func (l *Loop) isLostInBoth(before *Partition, twin *view, f flaw) (bool, error) {
	if f.kind != missing || twin.readable[f.record] {
		return false, nil
	}
	r := before.Records[f.record]
	latest := twin.latest[r.Key]
	if r.Removed || (latest > f.record && !twin.Partition.Records[latest].Deleted) {
		return false, nil
	}
	had, err := l.isOnDisk(before, f.record)
	return !had, err
}

// isTombstoneOnNoDisk reports whether a key has returned because a fault took every copy of its tombstone. The disks are then
// those of a history without it, in which dropsNoRecord asks for the earlier value.
func (l *Loop) isTombstoneOnNoDisk(before *Partition, v *view, f flaw) (bool, error) {
	if f.kind != keyReturns || before.Records[f.record].Removed {
		return false, nil
	}
	if had, err := l.isOnDisk(before, f.record); had || err != nil {
		return false, err
	}
	return l.isOnDisk(before, v.latest[before.Records[f.record].Key])
}

func (l *Loop) isStated(v *view, f flaw) bool {
	if cause := v.causeOf(f); cause != f && l.isStated(v, cause) {
		return true
	}
	offset := v.Reached
	if f.kind != blocked {
		offset = v.Partition.Records[f.record].Offset
	}
	return slices.ContainsFunc(l.Stated, func(s Statement) bool {
		// A plan names the values that come back, and not their tombstones.
		covers := s.covers(v.Name, offset) || (s.Effect == KeysReturn && s.Partition == v.Name)
		return covers && slices.Contains(statedBy[f.kind], s.Effect)
	})
}
