// Package counterpart defines when one log, usually the leader's, has a record of another log, the holder's. It has
// that record if one of its own records is its counterpart:
//
//   - The two are equal and have the same offset, however they are batched or compressed. Or one is a producer's retry
//     of the other, at any offset.
//   - The outcome of its transaction lets it stand for the holder's record. See [Judge].
//   - It is the counterpart of no other record of the holder. Whoever walks the logs has to keep track of that.
//
// An equal record at another offset is no counterpart, because topics repeat their values. It only shows that sending
// the lost record again would add a duplicate.
package counterpart

// Record is what identifies a record. B is a hash of its key, value and headers.
type Record[B comparable] struct {
	Body      B
	Timestamp int64
	// IsAppendTime is set if the broker has set the timestamp.
	IsAppendTime bool
	Number
}

// Number is what an idempotent producer gives a record. Without such a producer, the id or the sequence is negative.
type Number struct {
	ProducerID    int64
	Sequence      int32
	ProducerEpoch int16
}

// Content is the same for equal records.
type Content[B comparable] struct {
	body      B
	timestamp int64
}

// Content returns what r shares with the records that are equal to it.
func (r Record[B]) Content() Content[B] { return Content[B]{r.Body, r.Timestamp} }

// Request is the same for a record and its retries.
type Request[B comparable] struct {
	Content[B]
	Number
}

// Request returns what r shares with its retries. ok is false if no retry of it can be recognised.
//
// The number is not enough, because a coordinator that has lost its newest state gives a producer epoch out again. A
// producer sends the same bytes each time, so only the broker can change the timestamp.
func (r Record[B]) Request() (request Request[B], ok bool) {
	if r.IsAppendTime {
		r.Timestamp = -1
	}
	return Request[B]{r.Content(), r.Number}, r.ProducerID >= 0 && r.Sequence >= 0
}

// IsRetryOf reports whether a producer has sent r and o as the same record.
func (r Record[B]) IsRetryOf(o Record[B]) bool {
	mine, ok := r.Request()
	theirs, _ := o.Request()
	return ok && mine == theirs
}

// Outcome is what one log shows about the transaction of a record.
type Outcome uint8

const (
	NoTransaction Outcome = iota
	Committed
	Aborted
	Open
)

// IsVisible reports whether a read_committed consumer gets a record with this outcome.
func (o Outcome) IsVisible() bool { return o == NoTransaction || o == Committed }

// Answer says whether a record stands for an equal one.
type Answer uint8

const (
	Yes Answer = iota
	No
	// IfCommitted means that the holder's transaction was committed, and that of the other log has not ended.
	IfCommitted
)

// Judge says whether a record of a log stands for an equal record of the holder, by their outcomes. sameProducer is set
// if one producer epoch has written both. It asks for the log's outcome only if that matters.
func Judge(holder Outcome, sameProducer bool, outcomeInLog func() Outcome) Answer {
	// The holder has not seen the end of the transaction in which the producer has sent the record again.
	isSameTransaction := holder == Open && sameProducer
	if holder == Aborted || isSameTransaction {
		return Yes
	}
	switch log := outcomeInLog(); {
	case log.IsVisible() || log == holder:
		return Yes
	case log == Open && holder == Committed:
		return IfCommitted
	}
	return No
}
