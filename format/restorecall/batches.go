package restorecall

import (
	"bufio"
	"encoding/json"
	"errors"
	"io"
	"time"
)

// WantBatches is the value of Flag that asks a leader for some batches. Each value on the standard input is a BatchQuestion, so
// that one process and one connection serve all logs of a broker. An answer is a series of parts, each of which is a line of JSON and
// the bytes that it announces.
const WantBatches = "batches"

// FetchTime limits all that one command fetches.
const FetchTime = 5 * time.Minute

// BatchQuestion asks the leader that a survey has named for parts of its log.
type BatchQuestion struct {
	Topic     string
	Partition int32
	// TopicID, Leader and LeaderEpoch are those of the survey.
	TopicID             string
	Leader, LeaderEpoch int32
	// Ranges ascend.
	Ranges   []Range
	MaxBytes int64
	// ExpectedBytes lets the caller refuse a question before anything is fetched. It is 0 if that size is not known.
	ExpectedBytes int64 `json:"-"`
	// IsTiered is set if the leader may have to read remote storage, which can take several requests.
	IsTiered bool `json:",omitempty"`
	// SampleBytes, unless 0, ends each range once the answer has that many bytes of it.
	SampleBytes int64 `json:",omitempty"`
}

// Range is the offsets [From, To).
type Range struct{ From, To int64 }

// Outcome says how a fetch has ended.
type Outcome string

// The outcomes.
const (
	Complete      Outcome = "complete"
	LeaderChanged Outcome = "leader-changed" // or it no longer answers
	Denied        Outcome = "denied"
	Corrupt       Outcome = "corrupt"    // the leader has no intact batch at Ending.Offset
	NotServed     Outcome = "not-served" // Ending.Offset is outside what it gives to a consumer
	Empty         Outcome = "empty"      // the leader sends neither a batch nor an error for Ending.Offset
	Throttled     Outcome = "throttled"  // a quota withholds its responses
	OldFormat     Outcome = "old-format"
	TooLarge      Outcome = "too-large"
	Failed        Outcome = "failed"
)

// Ending is the last part of an answer.
type Ending struct {
	Outcome Outcome
	Offset  int64  `json:",omitempty"`
	Failure string `json:",omitempty"`
}

// part has either the size of the batches that follow it, or the ending.
type part struct {
	Bytes  int64   `json:",omitempty"`
	Ending *Ending `json:",omitempty"`
}

// WriteBatches writes a part with whole batches.
func WriteBatches(w io.Writer, batches []byte) error {
	if len(batches) == 0 {
		return nil
	}
	if err := json.NewEncoder(w).Encode(part{Bytes: int64(len(batches))}); err != nil {
		return err
	}
	_, err := w.Write(batches)
	return err
}

// WriteEnding ends an answer.
func WriteEnding(w io.Writer, e Ending) error { return json.NewEncoder(w).Encode(part{Ending: &e}) }

// ErrNoEnding is the error for an answer that breaks off, or is of another kind.
var ErrNoEnding = errors.New("the answer is incomplete")

// ReadBatches copies the batches of an answer to out, up to a limit. Any error but ErrNoEnding is that of out.
func ReadBatches(answer io.Reader, out io.Writer, limit int64) (Ending, error) {
	r := bufio.NewReader(answer) // it reads no further if answer is such a reader already
	for {
		var p part
		line, err := r.ReadSlice('\n')
		switch {
		case err != nil, json.Unmarshal(line, &p) != nil:
			return Ending{}, ErrNoEnding
		case p.Ending != nil:
			return *p.Ending, nil
		case p.Bytes <= 0:
			return Ending{}, ErrNoEnding
		case p.Bytes > limit:
			return Ending{Outcome: TooLarge}, nil
		}
		limit -= p.Bytes
		if _, err := io.CopyN(out, r, p.Bytes); err == io.EOF {
			return Ending{}, ErrNoEnding
		} else if err != nil {
			return Ending{}, err
		}
	}
}
