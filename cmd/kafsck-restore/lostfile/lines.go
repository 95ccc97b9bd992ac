package lostfile

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"kafsck/broker/groupreset"
	"kafsck/records/export"
	"kafsck/records/receipt"
)

// maxLine is the longest line in bytes. It holds a record of several times Kafka's largest request.
const maxLine = 1 << 30

var errNotExport = errors.New("not a kafsck export; give the file that kafsck export --lost --out wrote")

// readLines reads JSON Lines. With needSummary they must end with a summary, which shows that
// the file was not cut short.
func (e *Export) readLines(text io.Reader, needSummary bool) error {
	in := bufio.NewReaderSize(text, 256<<10)
	if start, _ := in.Peek(64); bytes.HasPrefix(start, []byte("partition,offset,")) {
		return errors.New("records cannot be restored from a CSV file: export them again without --format csv")
	} else if !bytes.HasPrefix(bytes.TrimSpace(start), []byte("{")) {
		return errNotExport
	}
	lines := bufio.NewScanner(in)
	lines.Buffer(make([]byte, 256<<10), maxLine)
	var record export.Record
	begun, ended := false, false
	for n := 1; lines.Scan(); n++ {
		line := bytes.TrimSpace(lines.Bytes())
		if len(line) == 0 {
			continue
		}
		kind, err := record.UnmarshalLine(line)
		switch {
		case !begun:
			if err := checkHeader(line); err != nil {
				return err
			}
		case err != nil:
		case ended || kind == "kafsck":
			err = errors.New("the file has more data after the end of the export; give one export at a time")
		case kind == "record":
			err = e.add(&record)
		default:
			err = e.note(kind, line)
		}
		if _, syntax := errors.AsType[*json.SyntaxError](err); syntax {
			err = fmt.Errorf("%w; the file is damaged or truncated, so copy it or export it again", err)
		}
		if err != nil {
			return fmt.Errorf("line %d: %w", n, err)
		}
		begun, ended = true, kind == "summary"
	}
	if err := lines.Err(); errors.Is(err, bufio.ErrTooLong) {
		return errors.New("it has a line of more than 1 GiB, which no broker would accept as a record")
	} else if err != nil {
		return err
	}
	if needSummary && !ended {
		return fmt.Errorf("%w; copy it or export it again", export.ErrNotWhole)
	}
	return nil
}

func checkHeader(line []byte) error {
	var header struct {
		Type, Command string
		Schema        int
	}
	err := json.Unmarshal(line, &header)
	switch {
	case header.Type == receipt.HeaderType:
		return errors.New("this is a receipt: give the export that it was made from")
	case err != nil || header.Type != "kafsck" || header.Command != "export":
		return errNotExport
	case header.Schema != 1:
		return fmt.Errorf("the export has JSON schema %d, and this release reads schema 1", header.Schema)
	}
	return nil
}

// note takes in a line that is not a record. Types that a restore does not need are skipped.
func (e *Export) note(kind string, line []byte) error {
	switch kind {
	case receipt.ExportedPartitionType:
		return e.describe(line)
	case receipt.RemovedPartitionType:
		return e.describeRemoved(line)
	case receipt.PipelineType:
		p := new(groupreset.Pipeline)
		err := json.Unmarshal(line, p)
		p.Duplicates = 0 // that number holds only if nothing is restored
		e.Pipelines = append(e.Pipelines, p)
		e.AddRewinds(p)
		return err
	case receipt.CommittedTransactionType:
		var t receipt.CommittedTransaction
		err := json.Unmarshal(line, &t)
		if p := e.named(t.Partition); p != nil {
			p.committed = append(p.committed, t)
		}
		return err
	case receipt.ConfirmationType:
		var c receipt.Confirmation
		err := json.Unmarshal(line, &c)
		e.ConfirmWith = c.Arguments
		e.Inputs = c.Arguments[len(c.Arguments)-min(max(c.Paths, 0), len(c.Arguments)):]
		return err
	case "summary":
		var summary struct {
			Redacted bool
			Records  int64
		}
		if err := json.Unmarshal(line, &summary); err != nil {
			return err
		}
		if summary.Redacted {
			return export.ErrRedacted
		}
		if summary.Records > 0 && e.spool.size == 0 {
			return errors.New("this is only the summary of an export; give the file that --out named")
		}
		e.summed += summary.Records
	default:
		if bytes.Contains(line, []byte(`"transactionState"`)) && bytes.Contains(line, []byte(`"timestampMs"`)) {
			return fmt.Errorf("the line has the fields of a record, but the type %.40q", kind)
		}
	}
	return nil
}

func (e *Export) describe(line []byte) error {
	var d receipt.ExportedPartition
	if err := json.Unmarshal(line, &d); err != nil {
		return err
	}
	p, err := e.identify(d.Partition, d.TopicID, d.ClusterID)
	if err == nil {
		p.Described = &d
		e.Resumed[d.Partition] = d.Resumed
		if d.CrashEnd != nil {
			e.CrashEnds[d.Partition] = *d.CrashEnd
		}
		e.addReaders(p, d.Groups)
		for _, first := range d.Hanging {
			e.Aborts = append(e.Aborts, groupreset.Abort{Topic: p.Topic, Partition: p.Number, First: first})
		}
	}
	return err
}

func (e *Export) describeRemoved(line []byte) error {
	var d receipt.RemovedPartition
	if err := json.Unmarshal(line, &d); err != nil {
		return err
	}
	p, err := e.identify(d.Partition, d.TopicID, d.ClusterID)
	if err == nil {
		p.Removed = &d
		e.addReaders(p, d.Groups)
	}
	return err
}

func (e *Export) addReaders(p *Partition, list []groupreset.Reader) {
	for _, x := range list {
		x.Topic = p.Topic
		x.TopicID = p.TopicID
		x.Partition = p.Number
		e.Readers = append(e.Readers, x)
	}
}

// identify returns the partition that a line describes, and notes its cluster.
func (e *Export) identify(name string, topicID, clusterID *string) (*Partition, error) {
	if clusterID != nil {
		if e.ClusterID != "" && e.ClusterID != *clusterID {
			return nil, fmt.Errorf("the export has records of the clusters %s and %s: export each cluster on its own", e.ClusterID, *clusterID)
		}
		e.ClusterID = *clusterID
	}
	if topicID == nil {
		return e.partition(name, "")
	}
	return e.partition(name, *topicID)
}
