package knownfile

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"kafsck/format/textfile"
)

// newestSchema is the version of kafsck's JSON output that this package reads.
const newestSchema = 1

var errNeither = errors.New("neither a receipt of kafsck-restore nor the output of kafsck loss --json")

// outputLine combines the fields of all the line types that this package reads.
type outputLine struct {
	rangeFields
	Command   string `json:"command"`
	Schema    int    `json:"schema"`
	Partition string `json:"partition"`
	TopicID   string `json:"topicId"`
	ClusterID string `json:"clusterId"`
	// Leader is a broker id, or the name of a folder without one.
	Leader any
	// LeaderEpoch is absent in the output of earlier releases, and null without metadata.
	LeaderEpoch json.RawMessage
	Judged      bool
	TimeMs      int64
	Processes   []string
	Losses      []rangeFields
	// Loss is set in a known-loss line, as is RestoredRecords.
	Loss rangeFields
}

type rangeFields struct {
	From      *int64 `json:"from"`
	To        *int64 `json:"to"`
	ToExact   bool
	Uncounted string
	More      []struct{}
	AtRisk    bool
	Epochs    []int32 `json:"epochs"`
	Election  *struct {
		Leader, LeaderEpoch    int32
		MetadataOffset, TimeMs int64
	}
	RestoredRecords int64
}

func (x *rangeFields) asRange() (Range, error) {
	from := x.From
	to := x.To
	// A range whose evidence shows its end accepts no further records, even if a crash may have taken some.
	isOpen := !x.ToExact && (len(x.More) == 0 || x.Uncounted == "")
	r := Range{From: from, To: to, Epochs: x.Epochs, Open: isOpen, AtRisk: x.AtRisk, Restored: max(x.RestoredRecords, 0)}
	if e := x.Election; e != nil {
		r.Election = &Election{e.LeaderEpoch, e.Leader, e.MetadataOffset, e.TimeMs}
	}
	switch {
	case from == nil && to == nil && x.Election == nil && x.Epochs == nil:
		return r, errors.New("a loss entry must give offsets, epochs or an election")
	case from != nil && to != nil && *from > *to:
		return r, fmt.Errorf("a range begins at offset %d, after its end %d", *from, *to)
	}
	return r, nil
}

// output is the state of reading one file. The file may hold the output of several runs, or only
// some lines of one run.
type output struct {
	list       *List
	file       *File
	partitions map[[2]string]*Partition
	latest     *Election
	running    bool // a run has begun, and its summary has not come yet
}

func (l *List) readOutput(in io.Reader) error {
	text, err := textfile.NewReader(in)
	if err != nil {
		return err
	}
	o := output{list: l, file: &l.Files[len(l.Files)-1], partitions: map[[2]string]*Partition{}, latest: &Election{Offset: -1}}
	errCut := errors.New("the file is truncated; write it again with kafsck loss --json")
	for lines, n := json.NewDecoder(text), 1; ; n++ {
		var line json.RawMessage
		switch err := lines.Decode(&line); {
		case errors.Is(err, io.EOF) && n == 1:
			return errors.New("the file is empty")
		case errors.Is(err, io.EOF) && o.running, errors.Is(err, io.ErrUnexpectedEOF):
			return errCut
		case errors.Is(err, io.EOF) && len(o.partitions) == 0:
			return fmt.Errorf("it lists no partition, so it is %w", errNeither)
		case errors.Is(err, io.EOF):
			return nil
		case err != nil && n == 1:
			return errNeither
		case err != nil:
			return fmt.Errorf("line %d: %w", n, err)
		}
		if err := o.add(line); err != nil {
			return fmt.Errorf("line %d: %w", n, err)
		}
	}
}

func (o *output) add(line json.RawMessage) error {
	var head struct{ Type string }
	if json.Unmarshal(line, &head) != nil || head.Type == "" {
		return errNeither
	}
	switch head.Type {
	case "summary":
		o.running = false
		return nil
	case "kafsck", "closed", "ruling", "loss", "known-loss", "candidate", "crash", "undetermined", "known-undetermined":
	default:
		return nil
	}
	var x outputLine
	if err := json.Unmarshal(line, &x); err != nil {
		if e, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
			field := e.Field[strings.LastIndex(e.Field, ".")+1:]
			return fmt.Errorf("the field %s has a value that kafsck does not write (%s)", field, e.Value)
		}
		return err
	}
	if head.Type == "kafsck" {
		return o.begin(&x)
	}
	o.file.newestMs = max(o.file.newestMs, x.TimeMs)
	if head.Type == "closed" {
		return nil
	}
	if x.Partition == "" {
		return fmt.Errorf("a line of type %s needs a partition", head.Type)
	}
	p := o.partition(&x, head.Type == "ruling")
	switch head.Type {
	case "crash":
		p.Crashes = append(p.Crashes, x.Processes)
		for _, process := range x.Processes {
			o.file.crashed[process] = true
		}
	case "known-loss":
		x.Loss.RestoredRecords = x.RestoredRecords
		return o.addRanges(&p.Ranges, x.Loss)
	case "loss":
		return o.addRanges(&p.Ranges, x.rangeFields)
	case "candidate":
		return o.addRanges(&p.Candidates, x.Losses...)
	case "undetermined", "known-undetermined":
		return o.addRanges(&p.Undetermined, x.rangeFields)
	case "ruling":
		return o.setRuling(p, &x)
	}
	return nil
}

func (o *output) begin(x *outputLine) error {
	switch {
	case x.Schema > newestSchema:
		return fmt.Errorf("JSON schema %d is newer than this kafsck, which reads schema %d", x.Schema, newestSchema)
	case x.Command == "export":
		return errors.New("this is an export; give the receipt that kafsck-restore --execute wrote for it")
	case x.Command != "loss" && x.Command != "triage":
		return fmt.Errorf("this is the output of kafsck %q, not of kafsck loss --json", x.Command)
	case o.running:
		return errors.New("the output before this line is truncated")
	}
	o.running, o.latest = true, &Election{Offset: -1}
	return nil
}

// partition returns the entry that a line belongs to. A ruling is a partition's first line.
func (o *output) partition(x *outputLine, first bool) *Partition {
	key := [2]string{x.Partition, x.TopicID}
	if first || o.partitions[key] == nil {
		o.partitions[key] = &Partition{ClusterID: x.ClusterID, TopicID: x.TopicID}
		o.list.add(x.Partition, o.partitions[key])
	}
	return o.partitions[key]
}

func (o *output) setRuling(p *Partition, x *outputLine) error {
	if id, ok := x.Leader.(float64); ok {
		p.Leader = new(int32(id))
	}
	p.Examined, p.Unsettled = x.Judged, !x.Judged || x.Leader == nil
	if x.LeaderEpoch == nil {
		p.LastElection = o.latest
	} else if json.Unmarshal(x.LeaderEpoch, &p.LeaderEpoch) != nil {
		return errors.New("leaderEpoch must be a number")
	}
	return nil
}

func (o *output) addRanges(to *[]Range, list ...rangeFields) error {
	for i := range list {
		r, err := list[i].asRange()
		if err != nil {
			return err
		}
		if r.Election != nil && r.Election.Offset > o.latest.Offset {
			*o.latest = *r.Election
			o.file.newestMs = max(o.file.newestMs, r.Election.TimeMs)
		}
		*to = append(*to, r)
	}
	return nil
}
