package commitment

import (
	"cmp"
	"math"
	"slices"
)

// Acked says what the producers' own log knows of a record.
type Acked string

// The answers of an acknowledgement log.
const (
	AckedAll      Acked = "all"      // an acks=all producer was told "ok"
	AckedLeader   Acked = "leader"   // an acks=1 producer was told "ok"
	AckedUnstated Acked = "unstated" // acknowledged, but the log does not give the producer's acks
	AckedNo       Acked = "no"       // listed nowhere in a complete log, or refused
	AckedUnknown  Acked = "unknown"
)

// Ack is one acknowledged record of an acknowledgement log.
type Ack struct {
	Offset int64
	Value  string
	// TimeMs is the timestamp of the record if the line has no value, and otherwise 0.
	TimeMs int64
	All    bool
	// Unstated is set if the line does not give the producer's acks.
	Unstated bool
	// Order is its position among all acknowledgements of the log.
	Order int
}

// Mark tells apart the records that have had one offset. It has either a value or a timestamp.
type Mark struct {
	value  string
	timeMs int64
}

// Mark returns the mark of the acknowledged record. stored converts a value to the form in which a log yields it.
func (a Ack) Mark(stored func(string) string) Mark { return Mark{stored(a.Value), a.TimeMs} }

// MarksOf returns the marks by which an acknowledgement can refer to a record.
func MarksOf(value []byte, timeMs int64) []Mark {
	if timeMs <= 0 {
		return []Mark{{value: string(value)}}
	}
	return []Mark{{value: string(value)}, {timeMs: timeMs}}
}

// IsOf reports whether the acknowledgement is that of a record at its offset. stored is as for Mark.
func (a Ack) IsOf(value []byte, timeMs int64, stored func(string) string) bool {
	return slices.Contains(MarksOf(value, timeMs), a.Mark(stored))
}

// Reuses reports whether the acknowledgement is for another record at the offset of an earlier one.
func (a Ack) Reuses(before Ack) bool {
	isComparable := (a.TimeMs == 0) == (before.TimeMs == 0)
	differs := a.Value != before.Value || a.TimeMs != before.TimeMs
	return a.Offset == before.Offset && isComparable && differs
}

// Answer says to which kind of producer the record was acknowledged.
func (a Ack) Answer() Acked {
	switch {
	case a.All:
		return AckedAll
	case a.Unstated:
		return AckedUnstated
	}
	return AckedLeader
}

// AckLog is the producers' log of acknowledgements, in JSON Lines. Each line has the topic, partition, offset, value
// or timestamp, and acks ("all" or "1") of one record. A line with an error is skipped, because Kafka refused that record.
type AckLog struct {
	Name     string
	Complete bool // nothing is missing from it
	// IsUnmatched is set if no log has any of its records. It may then list only the missing ones, and covers no period.
	IsUnmatched bool
	acks        map[string][]Ack
	// Skipped counts lines that are no acknowledgement.
	Skipped int
	// ByTime counts the acknowledgements that have a timestamp in place of a value.
	ByTime int
	files  []*AckLog // the logs that JoinAcks has joined
	count  int
	reuses []int // the Order of each acknowledgement that reuses an offset, ascending
}

// Of returns the acknowledgements of a partition, named like "t-0", in [from,
// to), ascending by offset.
func (l *AckLog) Of(partition string, from, to int64) []Ack {
	list := l.acks[partition]
	byOffset := func(a Ack, o int64) int { return cmp.Compare(a.Offset, o) }
	lo, _ := slices.BinarySearchFunc(list, from, byOffset)
	hi, _ := slices.BinarySearchFunc(list, to, byOffset)
	return list[lo:hi]
}

// Distinct returns the acknowledgements of a partition by offset, with each record once.
func (l *AckLog) Distinct(partition string) (list []Ack) {
	type record struct {
		offset int64
		mark   Mark
	}
	isListed := map[record]bool{}
	for _, a := range l.Of(partition, 0, math.MaxInt64) {
		if r := (record{a.Offset, Mark{a.Value, a.TimeMs}}); !isListed[r] {
			isListed[r] = true
			list = append(list, a)
		}
	}
	return list
}

// Records counts the acknowledged records of all partitions.
func (l *AckLog) Records() int {
	orders := map[int]bool{} // an alias has the same ones
	for partition := range l.acks {
		for _, a := range l.Distinct(partition) {
			orders[a.Order] = true
		}
	}
	return len(orders)
}

// FirstReuseAfter returns the Order of the first acknowledgement after the given one, in any partition, whose
// offset had been acknowledged for another value. It shows that a log had been truncated by then.
func (l *AckLog) FirstReuseAfter(order int) (reuse int, found bool) {
	i, _ := slices.BinarySearch(l.reuses, order+1)
	if i == len(l.reuses) {
		return 0, false
	}
	return l.reuses[i], true
}

// InOneFile reports whether the acknowledgements with these two values of Order come from the same file. Only then
// does their order say which was given first.
func (l *AckLog) InOneFile(a, b int) bool {
	end := 0
	for _, f := range l.files {
		if end += f.count; min(a, b) < end {
			return max(a, b) < end
		}
	}
	return true
}

// Answer says what the log knows of one record. An offset is acknowledged again
// after a fork, so the value must match too.
func (l *AckLog) Answer(partition string, offset int64, value []byte) Acked {
	return l.AnswerFunc(partition, offset, func(a Ack) bool { return a.TimeMs == 0 && a.Value == string(value) })
}

// AnswerFunc is like Answer, but asks a function which acknowledgements are those of the record.
func (l *AckLog) AnswerFunc(partition string, offset int64, matches func(Ack) bool) Acked {
	answer := AckedUnknown
	if l.Complete {
		answer = AckedNo
	}
	for _, a := range l.Of(partition, offset, offset+1) {
		if !matches(a) {
			continue
		}
		if answer = a.Answer(); a.All {
			break
		}
	}
	return answer
}

// Acks uses the acknowledgement log as evidence on the lost records of one partition. Runs has the answer for each run
// of lost offsets.
type Acks struct {
	Source string
	Runs   []AckRun
}

// AckRun is a run of lost offsets of some copies with one answer.
type AckRun struct {
	From, To int64
	Copy     int // the answer was made from this copy's records
	Answer   Acked
}

// Cuts implements Witness.
func (w *Acks) Cuts(from, to int64) (out []int64) {
	for _, r := range w.Runs {
		out = appendInside(out, from, to, r.From, r.To)
	}
	return out
}

// Of returns the answer for a piece.
func (w *Acks) Of(p *Piece) Acked {
	for _, r := range w.Runs {
		if r.From <= p.From && p.To <= r.To && slices.Contains(p.Copies, r.Copy) {
			return r.Answer
		}
	}
	return AckedUnknown
}

// Testify implements Witness.
func (w *Acks) Testify(p *Piece) (Evidence, bool) {
	switch w.Of(p) {
	case AckedAll:
		return Evidence{Kind: AcksKind, Says: Yes, Source: w.Source, Claim: "these records were acknowledged to an acks=all producer"}, true
	case AckedNo:
		return Evidence{Kind: AcksKind, Says: No, Source: w.Source, Claim: "the complete acknowledgement log does not list these records"}, true
	}
	return Evidence{}, false
}
