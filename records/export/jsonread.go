package export

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"

	"github.com/segmentio/encoding/json" // several times as fast as encoding/json, which would limit a restore

	"kafsck/batch"
	"kafsck/internal/jsondepth"
	"kafsck/internal/lists"
	"kafsck/replica/visibility"
)

// ErrNotWhole means that the JSON Lines were truncated, because they do not end with a summary line.
var ErrNotWhole = errors.New("the file is truncated: it has no summary at the end")

// maxLine is the maximum length of a line in bytes. It fits Kafka's largest record in base64, with room to spare.
const maxLine = 3 << 30

// ReadJSONL yields the records in JSON Lines that JSONL wrote, and skips lines of other types. An invalid line ends the
// sequence with an error that gives the line number. A redacted record gives ErrRedacted, and a missing summary gives
// ErrNotWhole at the end. Each Record is valid only until the next iteration, and its Origin is not set.
func ReadJSONL(in io.Reader) iter.Seq2[*Record, error] {
	return func(yield func(*Record, error) bool) {
		r := bufio.NewReaderSize(in, 64<<10)
		whole := false
		var rec Record
		for n := 1; ; n++ {
			line, err := readLine(r)
			if len(bytes.TrimSpace(line)) > 0 {
				kind, bad := rec.UnmarshalLine(line)
				if bad != nil {
					yield(nil, fmt.Errorf("line %d: %w", n, bad))
					return
				}
				whole = kind == "summary"
				if kind == "record" && !yield(&rec, nil) {
					return
				}
			}
			if errors.Is(err, io.EOF) {
				break
			}
			if err != nil {
				yield(nil, err)
				return
			}
		}
		if !whole {
			yield(nil, ErrNotWhole)
		}
	}
}

func readLine(r *bufio.Reader) ([]byte, error) {
	var out []byte
	for {
		part, err := r.ReadSlice('\n')
		if out == nil && !errors.Is(err, bufio.ErrBufferFull) {
			return part, err
		}
		if out = append(out, part...); len(out) > maxLine {
			return nil, fmt.Errorf("a line of more than %d bytes", int64(maxLine))
		}
		if !errors.Is(err, bufio.ErrBufferFull) {
			return out, err
		}
	}
}

// jsonRecord is a decoded record line. A pointer is nil if its field is missing or null.
type jsonRecord struct {
	Type          string          `json:"type"`
	Partition     string          `json:"partition"`
	TopicID       *string         `json:"topicId"`
	Broker        json.RawMessage `json:"broker"`
	File          string          `json:"file"`
	Offset        *int64          `json:"offset"`
	LeaderEpoch   *int32          `json:"leaderEpoch"`
	TimestampMs   *int64          `json:"timestampMs"`
	TimestampType string          `json:"timestampType"`
	Key           *[]byte         `json:"key"`
	Value         *[]byte         `json:"value"`
	KeySize       *int64          `json:"keySize"` // set in redacted records
	ValueSize     *int64          `json:"valueSize"`
	Headers       []jsonHeader    `json:"headers"`
	ProducerID    *int64          `json:"producerId"`
	ProducerEpoch *int16          `json:"producerEpoch"`
	Sequence      *int32          `json:"sequence"`
	Transactional bool            `json:"transactional"`
	Control       bool            `json:"control"`
	Position      int64           `json:"batchPosition"`
	State         string          `json:"transactionState"`
	ControlType   string          `json:"controlType"`
	Coordinator   *int32          `json:"coordinatorEpoch"`
	Codec         string          `json:"codec"`
	Magic         *int8           `json:"magic"`
	WrittenOffset *int64          `json:"writtenOffset"`
	WrittenEpoch  *int32          `json:"writtenLeaderEpoch"`
	Committed     string          `json:"committed"`
	Acknowledged  string          `json:"acknowledged"`
	Cause         string          `json:"cause"`
	Mark          string          `json:"mark"`
	MarkOffset    *int64          `json:"markOffset"`
	DuplicateBy   string          `json:"duplicateBy"`
}

type jsonHeader struct {
	Key      string  `json:"key"`
	KeyBytes []byte  `json:"keyBytes"`
	Value    *[]byte `json:"value"`
	Size     *int64  `json:"valueSize"`
}

var timestampTypes = []batch.TimestampType{batch.NoTimestampType, batch.CreateTime, batch.LogAppendTime}

var codecs = []batch.Codec{batch.None, batch.Gzip, batch.Snappy, batch.LZ4, batch.Zstd}

// UnmarshalLine decodes one line and returns its type. If the type is not "record", r is left unchanged.
func (r *Record) UnmarshalLine(line []byte) (kind string, err error) {
	if jsondepth.Exceeds(line, jsondepth.Max) { // The decoder would overflow the stack.
		return "", jsondepth.ErrTooDeep
	}
	// Decoding replaces or clears these placeholders, so a missing field can be distinguished from null.
	missing := []byte("missing")
	key, value := missing, missing
	j := jsonRecord{Key: &key, Value: &value}
	if err := json.Unmarshal(line, &j); err != nil {
		// Decoding may have failed because a line of another type uses other value types for the same fields.
		var only struct {
			Type string `json:"type"`
		}
		if e := json.Unmarshal(line, &only); e == nil && only.Type != "record" && only.Type != "" {
			return only.Type, nil
		}
		return "", err
	}
	switch {
	case j.Type == "":
		return "", errors.New("no type")
	case j.Type != "record":
		return j.Type, nil
	case j.Offset == nil:
		return "", errors.New("a record without offset")
	case j.KeySize != nil || j.ValueSize != nil || slices.ContainsFunc(j.Headers, func(h jsonHeader) bool { return h.Size != nil }):
		return "", fmt.Errorf("offset %d: %w", *j.Offset, ErrRedacted)
	}
	for _, field := range []*[]byte{j.Key, j.Value} {
		if field != nil && len(*field) > 0 && &(*field)[0] == &missing[0] {
			return "", fmt.Errorf("offset %d: a record without the fields key and value", *j.Offset)
		}
	}
	*r = Record{Place: Place{Partition: j.Partition, TopicID: or(j.TopicID, ""), Broker: -1, File: j.File, Position: j.Position}, Magic: or(j.Magic, 2), Offset: *j.Offset, WrittenOffset: *j.Offset,
		LeaderEpoch: or(j.LeaderEpoch, -1), Timestamp: or(j.TimestampMs, -1), Key: bytesOf(j.Key), Value: bytesOf(j.Value),
		ProducerID: or(j.ProducerID, -1), ProducerEpoch: or(j.ProducerEpoch, -1), Sequence: or(j.Sequence, -1),
		Transactional: j.Transactional, State: visibility.TransactionState(j.State), Control: j.Control, ControlType: j.ControlType, Coordinator: or(j.Coordinator, -1)}
	r.WrittenEpoch = r.LeaderEpoch
	if len(j.Broker) > 0 {
		if err := json.Unmarshal(j.Broker, &r.Broker); err != nil {
			if err := json.Unmarshal(j.Broker, &r.BrokerName); err != nil {
				return "", fmt.Errorf("broker: %w", err)
			}
			r.Broker = -1
		}
	}
	if j.WrittenOffset != nil && j.WrittenEpoch != nil {
		r.Misread, r.WrittenOffset, r.WrittenEpoch = true, *j.WrittenOffset, *j.WrittenEpoch
	}
	if r.TimestampType, err = timestampTypeOf(j.TimestampType); err != nil {
		return "", err
	}
	r.Codec = codecOf(j.Codec)
	for _, h := range j.Headers {
		x := batch.RecordHeader{Key: h.Key, Value: bytesOf(h.Value)}
		if h.KeyBytes != nil {
			x.Key = string(h.KeyBytes)
		}
		r.Headers = append(r.Headers, x)
	}
	if j.Mark != "" {
		r.Lost = &Lost{Committed: j.Committed, Acknowledged: j.Acknowledged, Cause: j.Cause, Mark: Mark{Kind: MarkKind(j.Mark), Offset: or(j.MarkOffset, -1), By: j.DuplicateBy}}
	}
	return "record", nil
}

func timestampTypeOf(name string) (batch.TimestampType, error) {
	t, known := lists.Find(timestampTypes, func(t batch.TimestampType) bool { return t.String() == name })
	if !known {
		return 0, fmt.Errorf("timestampType %q", name)
	}
	return t, nil
}

// codecOf returns the codec with the given name. It returns None for an unknown name, because no record's content
// depends on the codec.
func codecOf(name string) batch.Codec {
	i := slices.IndexFunc(codecs, func(c batch.Codec) bool { return c.String() == name })
	if i < 0 {
		return batch.None
	}
	return codecs[i]
}

func or[T any](p *T, otherwise T) T {
	if p == nil {
		return otherwise
	}
	return *p
}

// bytesOf returns nil for a JSON null, and a non-nil slice for any other value, even an empty one.
func bytesOf(p *[]byte) []byte {
	switch {
	case p == nil:
		return nil
	case *p == nil:
		return []byte{}
	}
	return *p
}
