package historytest

import (
	"bytes"
	"slices"
)

// This file says when one record stands for another.

// HasContent reports whether a record has this key, value and headers. A null value differs from an empty one.
func (r Record) HasContent(key, value []byte, headers []Header) bool {
	isSameHeader := func(a, b Header) bool { return a.Key == b.Key && bytes.Equal(a.Value, b.Value) }
	hasValue := r.Tombstone == (value == nil) && bytes.Equal(r.Value, value)
	return r.Key == string(key) && hasValue && slices.EqualFunc(r.Headers, headers, isSameHeader)
}

// IsRetryOf reports whether a producer has sent two records for one message.
func (r Record) IsRetryOf(other Record) bool { return r.Message != 0 && r.Message == other.Message }

// Repeats reports whether a consumer gets a record, and cannot tell it from another one but by its offset.
func (r Record) Repeats(other Record) bool {
	if r.Message == 0 || !r.Visible || r.Aborted {
		return false
	}
	return r.IsRetryOf(other) || (r.TimestampMs == other.TimestampMs && r.HasContent([]byte(other.Key), other.Value, other.Headers))
}

// isEqualTo reports whether a log with a record does not lack another one: it is a retry, or repeats it at the same offset.
func (r Record) isEqualTo(other Record) bool {
	return (r.IsRetryOf(other) || r.Offset == other.Offset) && r.Repeats(other)
}

// Equals returns the other records that are equal to one, without those that a restore has sent.
func (p *Partition) Equals(record int) (equals []int) {
	for i, r := range p.Records {
		if i != record && r.CopyOf < 0 && r.isEqualTo(p.Records[record]) {
			equals = append(equals, i)
		}
	}
	return equals
}

// isServedAsEqual reports whether the equal of a record is not missing.
func (p *Partition) isServedAsEqual(record int) bool {
	return slices.ContainsFunc(p.Equals(record), func(i int) bool { return !p.Records[i].Missing })
}

func (p *Partition) isStored(record int) bool {
	return slices.ContainsFunc(p.Brokers, func(b Broker) bool { return slices.Contains(b.Stored, record) })
}

func (p *Partition) areInOneLog(a, b int) bool {
	return slices.ContainsFunc(p.Brokers, func(on Broker) bool { return slices.Contains(on.Stored, a) && slices.Contains(on.Stored, b) })
}

// hasEqualOnLeader reports whether the files leave no doubt that a record of the leader stands for a lost one.
func (p *Partition) hasEqualOnLeader(lost int) bool {
	return !p.Records[lost].OnLeader && p.isStored(lost) && slices.ContainsFunc(p.Equals(lost), func(equal int) bool {
		return p.isShownOnLeader(equal) && !p.areInOneLog(equal, lost) && !p.isTakenByOther(equal, lost)
	})
}

// isShownOnLeader reports whether the log of a serving leader has a record, and the commit of its transaction.
func (p *Partition) isShownOnLeader(record int) bool {
	r := p.Records[record]
	stored := p.Brokers[p.Leader-1].Stored
	hasCommit := r.Transaction == 0 || slices.ContainsFunc(stored, func(i int) bool {
		return p.Records[i].ProvesCommit && p.Records[i].Transaction == r.Transaction
	})
	isRetained := r.Offset >= p.LogStart && slices.Contains(stored, record)
	return p.Serving && isRetained && hasCommit
}

// isTakenByOther reports whether a record of the leader can also stand for another one in the log of a lost record.
func (p *Partition) isTakenByOther(leaders, lost int) bool {
	for other, r := range p.Records {
		isThird := other != lost && other != leaders
		if isThird && p.Records[leaders].isEqualTo(r) && p.areInOneLog(other, lost) {
			return true
		}
	}
	return false
}

// match returns those of the lacking records for which one of the others stands: an equal, or else a repeat in a later
// epoch. Each of the others stands for at most one record of an epoch.
func (p *Partition) match(lacking, others []int) map[int]bool {
	type use struct {
		record int
		epoch  int32
	}
	used := map[use]bool{}
	matched := map[int]bool{}
	isLaterRepeat := func(r, lost Record) bool { return r.Epoch > lost.Epoch && r.Repeats(lost) }
	for _, standsFor := range []func(r, lost Record) bool{Record.isEqualTo, isLaterRepeat} {
		for _, i := range lacking {
			lost := p.Records[i]
			at := slices.IndexFunc(others, func(other int) bool { return standsFor(p.Records[other], lost) && !used[use{other, lost.Epoch}] })
			if at >= 0 && !matched[i] {
				used[use{others[at], lost.Epoch}] = true
				matched[i] = true
			}
		}
	}
	return matched
}
