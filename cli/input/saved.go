package input

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/broker/groupreset"
	"kafsck/format/textfile"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/jsondepth"
	"kafsck/internal/parse"
	"kafsck/internal/steps"
	"kafsck/records/export"
	"kafsck/records/receipt"
	"kafsck/verdict"
	"kafsck/verdict/keep"
)

// CauseMissing is the cause that an export gives for the records which the closing check has missed.
const CauseMissing = "missing-after-recovery"

// maxExportLine is the longest line of an export in bytes, as for kafsck-restore.
const maxExportLine = 1 << 30

// SavedFile is an export that has been read.
type SavedFile struct {
	verdict.Export
	ClusterID string
	// IsUnproved is set if its records have export.CauseUnproved. No export has both those and others.
	IsUnproved bool
	// RestoredMs is when its receipt was written, or 0.
	RestoredMs int64
	// Partitions are the names and topic ids of the partitions of which it has records.
	Partitions [][2]string

	partitions map[[2]string]*savedPartition // by name and topic id
	last       *savedPartition               // most records belong to the same one as the record before
	described  []exportLine
	// mayBeDeleted is set if some record was probably deleted or aborted, and hasLost if there is any other.
	mayBeDeleted, hasLost bool
}

// savedPartition has the records of one partition in an export.
type savedPartition struct {
	key     [2]string
	offsets keep.Holding
	count   int64
}

// exportLine combines the fields of the lines that are not records.
type exportLine struct {
	receipt.ExportedPartition
	Type, Command string
	Redacted      bool
	From, To      int64
	// Limit is set if a batch was left out because of its size, and not because of damage.
	Limit bool
}

// ReadSaved reads an export to its end. ReadReceipt adds what has been restored.
func ReadSaved(path string) (*SavedFile, error) {
	x := newSavedFile(path)
	files := []string{path}
	if entries, err := os.ReadDir(path); err == nil {
		files = nil
		for _, e := range entries {
			if !strings.HasPrefix(e.Name(), ".") {
				files = append(files, filepath.Join(path, e.Name()))
			}
		}
	}
	for _, name := range files {
		if err := x.readFile(name); err != nil {
			return nil, err
		}
	}
	x.finish()
	return x, nil
}

func newSavedFile(path string) *SavedFile {
	empty := verdict.Export{File: path, Records: verdict.Saved{}, HeldBack: verdict.Saved{}, Tried: verdict.Saved{}, Damaged: verdict.Saved{}, NoCopy: verdict.Saved{}}
	return &SavedFile{Export: empty, partitions: map[[2]string]*savedPartition{}}
}

// finish applies the descriptions, once all records have been counted.
func (x *SavedFile) finish() {
	for i := range x.described {
		x.addDescription(&x.described[i])
	}
	if slices.ContainsFunc(x.described, func(line exportLine) bool { return line.WithoutLeader && len(line.Ranges) > 0 }) {
		for i := range x.described {
			x.addProvisional(&x.described[i])
		}
	}
	var none verdict.Saved
	describesLoss := x.HasReaders || !none.Has(x.NoCopy) || !none.Has(x.Tried)
	x.NeedsNoRestore = x.mayBeDeleted && !x.hasLost && !describesLoss
	x.Partitions = slices.SortedFunc(maps.Keys(x.partitions), func(a, b [2]string) int { return slices.Compare(a[:], b[:]) })
}

func (x *SavedFile) readFile(name string) error {
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	in := bufio.NewReader(f)
	if magic, _ := in.Peek(4); string(magic) != "PAR1" {
		// The files of a directory that hold no records begin with an underscore, and have no summary.
		return x.readLines(in, !slices.Contains([]string{"_incident.jsonl", "_left-out.jsonl"}, filepath.Base(name)))
	}
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	file, err := export.OpenParquet(f, size)
	if err != nil {
		return err
	}
	for r, err := range file.Records() {
		if err != nil {
			return err
		}
		x.addRecord(r)
	}
	description := file.Incident() + file.LeftOut()
	if description == "" {
		return nil
	}
	return x.readLines(strings.NewReader(description), false)
}

func (x *SavedFile) readLines(in io.Reader, needsSummary bool) error {
	text, err := textfile.NewReader(in)
	if err != nil {
		return err
	}
	lines := bufio.NewScanner(text)
	lines.Buffer(nil, maxExportLine)
	var r export.Record
	last := ""
	for n := 1; lines.Scan(); n++ {
		line := bytes.TrimSpace(lines.Bytes())
		if len(line) == 0 {
			continue
		}
		kind, err := r.UnmarshalLine(line)
		if last == "" && kind != "kafsck" && !errors.Is(err, jsondepth.ErrTooDeep) {
			break
		}
		if err == nil && kind == "record" {
			x.addRecord(&r)
		} else if err == nil {
			err = x.addLine(kind, line)
		}
		if err != nil {
			return fmt.Errorf("line %d: %w", n, err)
		}
		last = kind
	}
	switch {
	case lines.Err() != nil:
		return lines.Err()
	case last == "":
		return errNoExport
	case needsSummary && last != "summary":
		return export.ErrNotWhole
	}
	return nil
}

var errNoExport = errors.New("it is not an export in JSON Lines or Parquet")

func (x *SavedFile) addRecord(r *export.Record) {
	key := [2]string{r.Partition, r.TopicID}
	if x.last == nil || x.last.key != key {
		if x.partitions[key] == nil {
			x.partitions[key] = &savedPartition{key: key, offsets: x.Records.Of(r.Partition, r.TopicID)}
		}
		x.last = x.partitions[key]
	}
	x.last.count++
	if r.Lost.MayBeDeleted() {
		x.HeldBack.Of(r.Partition, r.TopicID).Add(r.LeaderEpoch, r.Offset, r.Offset+1)
		x.mayBeDeleted = true
		x.IsUnproved = r.Lost.Cause == export.CauseUnproved
	} else {
		x.last.offsets.Add(r.LeaderEpoch, r.Offset, r.Offset+1)
		x.hasLost = true
	}
}

func (x *SavedFile) countOf(partition, topicID string) int64 {
	if p := x.partitions[[2]string{partition, topicID}]; p != nil {
		return p.count
	}
	return 0
}

func (x *SavedFile) addLine(kind string, text []byte) error {
	var line exportLine
	switch kind {
	case receipt.PipelineType:
		var p groupreset.Pipeline
		err := json.Unmarshal(text, &p)
		x.HasReaders = x.HasReaders || p.Doubt != nil
		return err
	case "step":
		x.Create = append(x.Create, steps.Step{Title: "create the topics"})
		return json.Unmarshal(text, &x.Create[len(x.Create)-1])
	case "kafsck", "summary", "not-exported", "left-out", receipt.ExportedPartitionType, receipt.RemovedPartitionType:
		if err := json.Unmarshal(text, &line); err != nil {
			return err
		}
	}
	switch {
	case kind == "kafsck" && line.Command != "export":
		return errNoExport
	case line.Redacted:
		return export.ErrRedacted
	case line.Partition != "":
		x.described = append(x.described, line)
	}
	return nil
}

// addDescription adds the offsets that the export accounts for, although they have no record: those that compaction has
// emptied, damaged ones, and those that no copy has.
func (x *SavedFile) addDescription(line *exportLine) {
	id := *cmp.Or(line.TopicID, new(""))
	x.ClusterID = *cmp.Or(line.ClusterID, &x.ClusterID)
	tried := x.Tried.Of(line.Partition, id)
	switch line.Type {
	case "not-exported":
		if line.Limit {
			tried.Add(keep.AnyEpoch, line.From, line.To)
		} else {
			x.Damaged.Of(line.Partition, id).Add(keep.AnyEpoch, line.From, line.To)
		}
	case receipt.RemovedPartitionType:
		tried.Add(keep.AnyEpoch, 0, math.MaxInt64)
		x.Removed = true
		x.Topics = append(x.Topics, [2]string{parse.Topic(line.Partition), id})
	}
	x.HasReaders = x.HasReaders || line.MayLackGroups || slices.ContainsFunc(line.Groups, groupreset.Reader.AtRisk)
	if line.Records != x.countOf(line.Partition, id) {
		return // someone has removed lines
	}
	for _, r := range line.Ranges {
		if r.From == nil || r.To == nil {
			continue
		}
		epochs := r.Epochs
		if len(epochs) == 0 {
			epochs = []int32{keep.AnyEpoch}
		}
		dense := r.Records != nil && *r.Records == *r.To-*r.From && *cmp.Or(line.CleanupPolicy, new("")) != "compact"
		for _, epoch := range epochs {
			switch {
			case r.Saved == receipt.NoCopy:
				x.NoCopy.Of(line.Partition, id).Add(epoch, *r.From, *r.To)
			case r.Saved != receipt.SavedAll:
			case (&export.Lost{Cause: r.Cause}).MayBeDeleted():
				x.HeldBack.Of(line.Partition, id).Add(epoch, *r.From, *r.To)
			case r.Cause == CauseMissing:
				tried.Add(epoch, *r.From, *r.To)
			case !dense && r.Records != nil:
				x.Records.Of(line.Partition, id).Add(epoch, *r.From, *r.To)
			}
		}
	}
}

// addProvisional adds the lost ranges of a partition that a restore would send.
func (x *SavedFile) addProvisional(line *exportLine) {
	for _, r := range line.Ranges {
		isSaved := r.Saved == receipt.SavedAll && r.From != nil && r.To != nil
		isLoss := !r.IsTail && r.Committed != string(commitment.No)
		if isSaved && isLoss && !verdict.IsInternal(parse.Topic(line.Partition)) {
			lost := model.RecordRange{Partition: line.Partition, TopicID: *cmp.Or(line.TopicID, new("")), Epochs: r.Epochs, From: *r.From, To: *r.To}
			x.Provisional = append(x.Provisional, verdict.ProvisionalRange{RecordRange: lost, IsCommitted: r.Committed == string(commitment.Yes)})
		}
	}
}

// ReadReceipt reads the receipt beside an export or a plan, if there is one.
func (x *SavedFile) ReadReceipt(of string) error {
	path := receipt.Beside(of)
	f, err := os.Open(path)
	if err != nil {
		return nil // the restore has not run
	}
	defer f.Close()
	r, err := receipt.Read(f)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	x.RestoredMs = r.WrittenMs
	x.Restored = true
	accounted := map[[2]string]bool{}
	for _, p := range r.Partitions {
		accounted[[2]string{fmt.Sprint(p.Topic, "-", p.Number), p.TopicID}] = true
		x.Reset = x.Reset || len(p.Resets) > 0
		x.Restored = x.Restored && !slices.ContainsFunc(p.Ranges, func(r receipt.Range) bool {
			return r.Outcomes[receipt.Missing]+r.Outcomes[receipt.Undecided]+r.Outcomes[receipt.Held] > 0
		})
	}
	if r.OpenGroups != nil {
		x.Reset = *r.OpenGroups == 0
	}
	for _, partition := range x.Partitions {
		x.Restored = x.Restored && accounted[partition]
	}
	return nil
}
