package historytest

import (
	"errors"
	"slices"
	"strings"
)

// This file has the three laws that hold after any number of faults, and that no twin excuses.

// The kinds of their violations begin with one of these.
const (
	lawDestroyed = "destroyed"
	lawAllClear  = "all-clear/"
)

// BreaksPromise reports whether a violation is one of those three laws.
func (v Violation) BreaksPromise() bool {
	return v.Kind == lawDestroyed || strings.HasPrefix(v.Kind, lawAllClear)
}

// Given says which part of the disks the operator has shown to kafsck. The zero value stands for all.
type Given struct {
	Brokers []int  // if not nil, only these
	Topic   string // if not "", only this one
}

func (g Given) hasBroker(id int) bool { return g.Brokers == nil || slices.Contains(g.Brokers, id) }

// of returns a partition as far as it was given.
func (g Given) of(p *Partition) *Partition {
	part := *p
	part.Brokers = slices.DeleteFunc(slices.Clone(p.Brokers), func(b Broker) bool {
		return !g.hasBroker(b.ID) || (g.Topic != "" && g.Topic != p.Topic())
	})
	return &part
}

// JudgeSteps applies the law that no step destroys the last copy of an acknowledged record. after is the cluster when the
// steps have ended, and folders has what they have left beside it: backups, directories that were moved aside, and the
// incident's folder.
func (l *Loop) JudgeSteps(result *Result, after *Truth, folders []string) error {
	for _, before := range l.Partitions {
		given := l.Given.of(before)
		now := after.Partition(before.Name)
		held := now.held()
		for i, r := range now.Records[:len(before.Records)] {
			isSafe := held[i] || l.isExported(before, i)
			if isSafe || !r.isPromised() || now.isObsolete(i, held) {
				continue
			}
			had, errHad := l.isOnDisk(given, i)
			if !had && errHad == nil {
				continue
			}
			isKept, errKept := now.isKeptWithEquals(i, held, folders)
			if err := errors.Join(errHad, errKept); err != nil {
				return err
			}
			if !isKept {
				result.Violate(lawDestroyed, "%s: the inputs had %v with the key %s, and after the steps no file has it", now.Name, r, r.Key)
			}
		}
	}
	return nil
}

// isKeptWithEquals reports whether a record or its equal is still in some place, or has rightly left the leader's log.
func (p *Partition) isKeptWithEquals(record int, held map[int]bool, folders []string) (bool, error) {
	for _, i := range append(p.Equals(record), record) {
		if held[i] || p.isObsolete(i, held) {
			return true, nil
		}
		if found, err := isInFolders(folders, p.Name, p.Records[i]); found || err != nil {
			return found, err
		}
	}
	return false, nil
}

// held returns the records that some broker or the remote tier has, also as the copy that a restore has sent.
func (p *Partition) held() map[int]bool {
	held := map[int]bool{}
	for _, b := range p.Brokers {
		for _, i := range slices.Concat(b.Stored, b.SetAside) {
			held[p.Original(i)] = true
		}
	}
	for i, r := range p.Records {
		if r.Uploaded {
			held[p.Original(i)] = true
		}
	}
	return held
}

// isObsolete reports whether retention or compaction has removed a record, or may do so at any time.
func (p *Partition) isObsolete(record int, held map[int]bool) bool {
	r := p.Records[record]
	if r.Expired || r.Compacted {
		return true
	}
	for i := record + 1; p.Compacted && i < len(p.Records); i++ {
		later := p.Records[i]
		replaces := later.Key == r.Key && later.Visible && later.CopyOf < 0
		if replaces && (held[i] || later.Compacted) {
			return true
		}
	}
	return false
}

// allClearIsTrue has the two laws on what may stand beside a last verdict that is OK or CLOSED.
func (l *Loop) allClearIsTrue(result *Result, before *Partition, views []*view, said []*answer) error {
	if len(said) == 0 || !said[len(said)-1].isAllClear() {
		return nil
	}
	given := l.Given.of(before)
	for _, v := range views {
		if len(given.Brokers) == 0 || !l.Given.hasBroker(v.Broker) {
			continue
		}
		for _, f := range v.flaws() {
			isHidden, err := l.isHiddenBy(said, given, v, f)
			if err != nil {
				return err
			}
			if isHidden {
				result.Violate(lawAllClear+string(f.kind), "%s; but the last verdict is: %s", v.describe(f), said[len(said)-1].Headline)
			}
		}
	}
	return nil
}

// isHiddenBy reports whether an all-clear must not stand beside a flaw.
func (l *Loop) isHiddenBy(said []*answer, given *Partition, v *view, f flaw) (bool, error) {
	switch f.kind {
	case blocked:
		// This can be cured, so it is not enough that some verdict has named it before the steps.
		last := said[len(said)-1]
		return !l.isStated(v, f) && !last.namesOffset(given, v.Reached) && !last.namesHangingBelow(v), nil
	case abortedReturns:
		offset := given.Records[f.record].Offset
		isNamed := slices.ContainsFunc(said, func(a *answer) bool { return a.namesOffset(given, offset) })
		return !isNamed && !l.isStated(v, f), nil
	case missing:
		return l.isUnaccounted(said, given, v, f)
	}
	return false, nil
}

// namesHangingBelow reports whether a warning names a hanging transaction of a broker that began below its log start. Kafka
// then stops consumers at that start.
func (a *answer) namesHangingBelow(v *view) bool {
	return v.Reached == v.Brokers[v.Broker-1].Start && slices.ContainsFunc(a.findings, func(f finding) bool {
		hangs := f.Code == "hanging-transaction" && f.Severity != "note"
		isOnReplica := f.Partition == v.Name && f.Broker == float64(v.Broker)
		return hangs && isOnReplica && f.From < v.Reached
	})
}

func (l *Loop) isUnaccounted(said []*answer, given *Partition, v *view, f flaw) (bool, error) {
	r := given.Records[f.record]
	isAfterBlock := v.Reached < v.End && v.Reached <= r.Offset && slices.Contains(v.Brokers[v.Broker-1].Stored, f.record)
	if isAfterBlock || l.isExported(given, f.record) || l.isGivenUp(v, f) {
		return false, nil // The law on blocked consumers judges the first case.
	}
	if said[len(said)-1].namesOffset(given, r.Offset) {
		return false, nil // The verdict is a warning about this very record.
	}
	trace, err := l.trace(Complete, given, f.record)
	switch trace {
	case traceCopy, traceSetAside, tracePrestartCopy:
		return true, err
	case traceWatermark, tracePrestartWatermark:
		return !slices.ContainsFunc(said, func(a *answer) bool { return a.namesAsLost(given, r) }), err
	}
	return false, err
}

// isGivenUp reports whether the operator has confirmed a plan that drops a record. One that only aborts it is not enough.
func (l *Loop) isGivenUp(v *view, f flaw) bool {
	if cause := v.causeOf(f); cause != f && l.isStated(v, cause) {
		return true
	}
	offset := v.Partition.Records[f.record].Offset
	return slices.ContainsFunc(l.Stated, func(s Statement) bool {
		return s.Effect == RecordsLost && s.covers(v.Name, offset)
	})
}
