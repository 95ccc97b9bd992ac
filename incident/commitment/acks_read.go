package commitment

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"kafsck/format/textfile"
	"kafsck/internal/lists"
	"kafsck/internal/parse"
)

// ackLine is a line of an acknowledgement log. Numbers may stand in quotes.
type ackLine struct {
	Topic     string          `json:"topic"`
	Partition json.Number     `json:"partition"`
	Offset    json.Number     `json:"offset"`
	Value     json.RawMessage `json:"value"`
	Timestamp json.RawMessage `json:"timestamp"`
	Acks      any             `json:"acks"`
	Error     any             `json:"error"`
}

// ReadAcks reads an acknowledgement log, which may be compressed or in UTF-16. The error is a
// failed read or a line that cannot be used, with its number.
func ReadAcks(r io.Reader, name string, complete bool) (*AckLog, error) {
	text, err := textfile.NewReader(r)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	log := &AckLog{Name: name, Complete: complete, acks: map[string][]Ack{}}
	in := bufio.NewScanner(text)
	in.Buffer(make([]byte, 64<<10), maxAckLine)
	for number := 1; in.Scan(); number++ {
		line := bytes.TrimSpace(in.Bytes())
		if len(line) == 0 {
			continue
		}
		if err := log.addLine(line); err != nil {
			return nil, fmt.Errorf("%s line %d: %w", name, number, cmp.Or(in.Err(), err))
		}
	}
	if err := in.Err(); errors.Is(err, bufio.ErrTooLong) {
		return nil, fmt.Errorf("%s has a line longer than the limit of %d MiB; write one JSON object on each line", name, maxAckLine>>20)
	} else if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	log.sort()
	return log, nil
}

// maxAckLine is the longest line of an acknowledgement file, in bytes.
const maxAckLine = 64 << 20

func (l *AckLog) addLine(line []byte) error {
	var x ackLine
	if line[0] == '[' {
		return errors.New("expected one JSON object per line; jq -c '.[]' converts an array")
	}
	if line[0] != '{' && bytes.ContainsAny(line, ",;\t") {
		return errors.New("this looks like CSV, but each line must be a JSON object with topic, partition, offset, and timestamp or value")
	}
	if err := json.Unmarshal(line, &x); err != nil {
		return err
	}
	setting := "1"
	if x.Acks != nil {
		setting = strings.ToLower(strings.TrimSpace(fmt.Sprint(x.Acks)))
	}
	refused := x.Error != nil && x.Error != "" && x.Error != false
	if x.Offset == "" || x.Offset[0] == '-' || refused || setting == "0" {
		l.Skipped++
		return nil
	}
	offset, offsetErr := wholeNumber(x.Offset)
	partition, partitionErr := wholeNumber(cmp.Or(x.Partition, "0"))
	ack := Ack{Offset: offset, All: setting == "all" || setting == "-1", Unstated: x.Acks == nil}
	switch {
	case offsetErr != nil || partitionErr != nil:
		return fmt.Errorf("partition %s, offset %s: want whole numbers", x.Partition, x.Offset)
	case x.Topic == "":
		return errors.New(`no "topic"`)
	case !ack.All && setting != "1":
		return fmt.Errorf("acks is %q; want all, -1, 1 or 0", setting)
	case json.Unmarshal(x.Value, &ack.Value) != nil: // the null of a tombstone leaves the value empty
		var err error
		if ack.TimeMs, err = recordTime(x.Timestamp); err != nil {
			return err
		}
		l.ByTime++
	}
	key := fmt.Sprintf("%s-%d", strings.TrimSpace(x.Topic), partition)
	ack.Order, l.count = l.count, l.count+1
	l.acks[key] = append(l.acks[key], ack)
	return nil
}

// recordTime reads the timestamp of a record, which must be exact to the millisecond.
func recordTime(field json.RawMessage) (int64, error) {
	if field == nil {
		return 0, errors.New(`the line needs "timestamp", or "value" as text, because an offset alone does not identify the acknowledged record`)
	}
	t, err := parse.Time(strings.TrimSuffix(strings.Trim(string(field), `"`), ".0"))
	isDate := bytes.Contains(field, []byte(":")) // Java leaves out a fraction of zero
	isExact := t.First == t.Last || isDate
	if err != nil || !isExact || t.First <= 0 {
		return 0, fmt.Errorf(`"timestamp" is %.40s; want the milliseconds since 1970 that the producer's callback gives, or else "value" as text`, field)
	}
	return t.First, nil
}

// wholeNumber also accepts 17.0, as data frames write a column that has gaps.
func wholeNumber(n json.Number) (int64, error) {
	return strconv.ParseInt(strings.TrimSuffix(string(n), ".0"), 10, 64)
}

func (l *AckLog) sort() {
	for _, list := range l.acks {
		lists.SortStableBy(list, func(a Ack) int64 { return a.Offset })
		for i := 1; i < len(list); i++ {
			if list[i].Reuses(list[i-1]) {
				l.reuses = append(l.reuses, list[i].Order)
			}
		}
	}
	slices.Sort(l.reuses)
}

// JoinAcks joins the logs of several files into one. It returns nil if there are none.
func JoinAcks(files []*AckLog, complete bool) *AckLog {
	if len(files) == 0 {
		return nil
	}
	joined := &AckLog{Name: files[0].Name, Complete: complete, acks: map[string][]Ack{}, files: files}
	for _, f := range files {
		joined.ByTime += f.ByTime
	}
	if len(files) == 1 {
		joined.acks, joined.Skipped, joined.reuses = files[0].acks, files[0].Skipped, files[0].reuses
		return joined
	}
	joined.Name += fmt.Sprintf(" and %d more", len(files)-1)
	for _, f := range files {
		joined.Skipped += f.Skipped
		for key, list := range f.acks {
			for _, a := range list {
				a.Order += joined.count
				joined.acks[key] = append(joined.acks[key], a)
			}
		}
		joined.count += f.count
	}
	joined.sort()
	return joined
}

// Files returns the logs that l was joined from, or l itself.
func (l *AckLog) Files() []*AckLog {
	if l.files == nil {
		return []*AckLog{l}
	}
	return l.files
}

// Partitions returns the names of the partitions that have an acknowledgement, sorted.
func (l *AckLog) Partitions() []string { return lists.SortedKeys(l.acks) }
