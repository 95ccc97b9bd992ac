package inspect

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// readOffsetFile holds the last offset that Graylog has processed (LocalKafkaJournal).
const readOffsetFile = "graylog2-committed-read-offset"

// CheckJournal compares Graylog's journal with its committed read offset. Records that Graylog has processed are no loss.
func CheckJournal(p *model.Partition) {
	if !p.Cluster.IsGraylogJournal() || len(p.ReadableLive()) != 1 {
		return
	}
	c := p.ReadableLive()[0]
	// A repair leaves a gap, which Graylog reads past. It remains a loss until Graylog has done so.
	p.Findings = slices.DeleteFunc(p.Findings, func(f finding.Finding) bool { return f.Code == finding.OffsetGap || f.Code == finding.SegmentGap })
	dir := c.Log.Partition.LogDir
	file, found := lists.Find(dir.Unknown, func(f *logdir.File) bool { return f.Name == readOffsetFile && f.Size > 0 })
	if !found || dir.Collected != nil { // a bundle has only the file's name
		return
	}
	const maxBytes = 1 << 20
	data, err := file.ReadAll(maxBytes)
	if err != nil {
		failedRead(p, file.Path, err)
		return
	}
	line, _, _ := strings.Cut(string(data), "\n")
	last, err := strconv.ParseInt(strings.TrimSpace(line), 10, 64)
	end := c.Log.LogEndOffset
	f := finding.Finding{Code: finding.JournalReadOffset, Severity: finding.Damage, Count: 1, At: check.Subject{Partition: p.Name, Broker: c.Broker.Name}.At(file.Path)}
	switch {
	case err != nil:
		f.Summary = readOffsetFile + " holds no number"
		f.Next = "Empty that file. Graylog then processes the entire journal again, which duplicates the messages that it has stored."
	case last >= end && !dir.Live:
		f.Summary = fmt.Sprintf("Graylog has read up to offset %d, but the journal's next message gets offset %d", last, end)
		f.Next = fmt.Sprintf("Write %d into %s, so that Graylog reads the new messages.", end-1, readOffsetFile)
	default:
		f.Severity = finding.Note
		f.Summary = fmt.Sprintf("Graylog has processed the journal up to offset %d, and has %s to read", last, words.Quantity(end-min(max(last+1, c.Log.LogStartOffset), end), "message"))
		for earlier := range lists.Pointers(p.Findings) {
			earlier.Evidence = slices.Insert(earlier.Evidence, 0, model.Evidencef("%s", f.Summary))
		}
	}
	p.Findings = append(p.Findings, f)
	p.Losses = slices.DeleteFunc(p.Losses, func(l model.Loss) bool { return err == nil && l.To != nil && *l.To <= last+1 })
}
