// Package lostfile reads an export of kafsck, in JSON Lines or Parquet, for kafsck-restore.
//
// The export is read and checked once, to its end, before anything is sent. Its records go to a
// temporary file in Kafka's own encoding, from which each partition can be read on its own.
package lostfile

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"kafsck/broker/groupreset"
	"kafsck/format/textfile"
	"kafsck/records/export"
	"kafsck/records/receipt"
)

// Export is the content of an export or a plan, or of several after Merge. Close it to remove the temporary file.
type Export struct {
	Partitions []*Partition // in the order of the export
	// ClusterID is "" in exports of earlier releases, and ConfirmWith is then nil.
	ClusterID   string
	ConfirmWith []string
	// Inputs are the paths at the end of ConfirmWith, if the export says which they are.
	Inputs []string
	groupreset.Work
	// Adopts is set for a plan that puts the directories of deleted topics back.
	Adopts bool
	// Crash is set for a plan after a crash.
	Crash *Crash
	// Resumed has that field of each described partition, by its name.
	Resumed map[string]map[string]int64
	// CrashEnds are the log ends after a crash, by partition. CrashFiles are the merged files that know of a crash.
	CrashEnds  map[string]int64
	CrashFiles []int

	// A name can be in an export twice, if its topic was deleted and created again.
	byName map[string][]*Partition
	summed int64 // the records that the summary lines count
	spool  *spool
	ctx    context.Context
	onRead func()
}

// Partition is one partition of an export.
type Partition struct {
	Topic   string
	Number  int32
	TopicID string // "" if unknown
	Count   int    // of its records
	// MayHaveDeleted is set if some record is MayBeDeleted or LostOrDeleted.
	MayHaveDeleted bool
	// Described is nil in exports of earlier releases, and in those made without --lost.
	Described *receipt.ExportedPartition
	// Removed is set if Kafka had removed the records, with their topic or by retention.
	Removed *receipt.RemovedPartition

	// Merge fills in the next three. Parts has the partition as each file lists it, by the number of the file.
	Parts   map[int]*Partition
	Readers []groupreset.Reader
	// Hanging are the first offsets of the transactions that have to be aborted, and need no export.
	Hanging []int64

	committed []receipt.CommittedTransaction
	extents   []extent
}

// Name returns the partition's name, such as "orders-0".
func (p *Partition) Name() string { return p.Topic + "-" + strconv.Itoa(int(p.Number)) }

// TopicGone reports whether the records are from a topic that no longer exists.
func (p *Partition) TopicGone() bool { return p.Removed != nil && p.Removed.TopicGone }

// Ranges returns the lost offsets, if the export describes them.
func (p *Partition) Ranges() []receipt.Loss {
	if p.Described == nil {
		return nil
	}
	return p.Described.Ranges
}

// Unproved returns the transactions whose outcome is left to the operator.
func (p *Partition) Unproved() []receipt.UnprovedTransaction {
	if p.Described == nil {
		return nil
	}
	return p.Described.Unproved
}

// IsWithoutLeader reports whether the export was made without the leader's log.
func (p *Partition) IsWithoutLeader() bool { return p.Described != nil && p.Described.WithoutLeader }

// LostSinceMs returns the time of the first election that has cost exported records. otherwise stands for a loss without one.
func (p *Partition) LostSinceMs(otherwise int64) int64 {
	var times []int64
	for _, l := range p.Ranges() {
		switch {
		case l.Saved == receipt.NoCopy || l.Saved == receipt.Undetermined:
		case l.Election != nil && l.Election.TimeMs > 0:
			times = append(times, l.Election.TimeMs)
		default:
			times = append(times, otherwise)
		}
	}
	if len(times) == 0 {
		return otherwise
	}
	return slices.Min(times)
}

// LostFrom returns the offset at which the last loss of the partition begins, or 0 if the export does not say.
func (p *Partition) LostFrom() (offset int64) {
	for _, l := range p.Ranges() {
		if l.From != nil && l.Saved != receipt.Undetermined {
			offset = max(offset, *l.From)
		}
	}
	return offset
}

// Reader returns what the files with the partition's records say about a group, or nil. If they differ, it is the
// entry according to which the group had processed least.
func (p *Partition) Reader(group string) (least *groupreset.Reader) {
	for _, x := range p.Readers {
		if x.ID() != group || x.Rewind != nil || p.Parts[x.File].Count == 0 {
			continue
		}
		if least == nil || x.ReadTo < least.ReadTo {
			least = &x
		}
	}
	return least
}

// Open reads the export at path, a file or a directory. It calls onRead for each record.
func Open(ctx context.Context, path string, onRead func()) (*Export, error) {
	files, err := filesOf(path)
	if err != nil {
		return nil, err
	}
	spool, err := newSpool()
	if err != nil {
		return nil, err
	}
	e := &Export{byName: map[string][]*Partition{}, CrashEnds: map[string]int64{}, Resumed: map[string]map[string]int64{}, spool: spool, ctx: ctx, onRead: onRead}
	for _, file := range files {
		if err := e.readFile(file); err != nil {
			e.Close()
			if cause, ok := errors.AsType[*os.PathError](err); ok && cause.Path == file {
				err = cause.Err
			}
			return nil, fmt.Errorf("%s: %w", file, err)
		}
	}
	if err := spool.flush(); err != nil {
		e.Close()
		return nil, err
	}
	return e, nil
}

// Removed returns how many records the export lacks that kafsck wrote to it.
func (e *Export) Removed() int64 {
	n := e.summed
	for _, p := range e.Partitions {
		n -= int64(p.Count)
	}
	return max(n, 0)
}

// named returns a partition by its name alone, or nil. It prefers one whose topic still exists.
func (e *Export) named(name string) (found *Partition) {
	for _, p := range e.byName[name] {
		if found == nil || !p.TopicGone() {
			found = p
		}
	}
	return found
}

// SavedUpTo returns the end of the lost offsets from an offset on that the export has without a gap.
func (e *Export) SavedUpTo(topic string, number int32, offset int64) int64 {
	p := e.named(topic + "-" + strconv.Itoa(int(number)))
	for more := p != nil; more; {
		more = false
		for _, l := range p.Ranges() {
			if l.Saved == receipt.SavedAll && l.From != nil && l.To != nil && *l.From <= offset && offset < *l.To {
				offset, more = *l.To, true
			}
		}
	}
	return offset
}

// Close removes the temporary file.
func (e *Export) Close() {
	if e.spool != nil {
		e.spool.file.Close()
	}
}

// filesOf returns path itself, or the files of a directory that "export --out DIR/" wrote.
func filesOf(path string) ([]string, error) {
	if info, err := os.Stat(path); err != nil || !info.IsDir() {
		return []string{path}, nil
	}
	entries, err := os.ReadDir(path)
	if err != nil {
		return nil, err
	}
	var files []string
	for _, entry := range entries {
		switch name := entry.Name(); {
		case strings.HasPrefix(name, ".") && !strings.HasSuffix(name, ".jsonl") && !strings.HasSuffix(name, ".parquet"), strings.HasPrefix(name, "._"):
			// Left by a file manager or an archiver.
		case entry.IsDir():
			return nil, fmt.Errorf("%s is not an export: it has the directory %s. Give the file that kafsck export --lost --out wrote", path, name)
		default:
			files = append(files, filepath.Join(path, name))
		}
	}
	if len(files) == 0 {
		return nil, fmt.Errorf("%s is an empty directory: give the file that kafsck export --lost --out wrote", path)
	}
	return files, nil
}

func (e *Export) readFile(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	in := bufio.NewReader(f)
	if magic, _ := in.Peek(4); string(magic) == "PAR1" {
		return e.readParquet(f)
	}
	text, err := textfile.NewReader(in)
	if err != nil {
		return err
	}
	// The files of a directory that hold no records have no summary.
	name := filepath.Base(path)
	return e.readLines(text, name != "_incident.jsonl" && name != "_left-out.jsonl")
}

func (e *Export) readParquet(f *os.File) error {
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return errors.New("a Parquet export cannot be read from a pipe: give the file")
	}
	file, err := export.OpenParquet(f, size)
	if err != nil {
		return err
	}
	for r, err := range file.Records() {
		if err == nil {
			err = e.add(r)
		}
		if err != nil {
			return err
		}
	}
	if lines := file.Incident(); lines != "" {
		return e.readLines(strings.NewReader(lines), false)
	}
	return nil
}

var partitionPattern = regexp.MustCompile(`^([a-zA-Z0-9._-]{1,249})-([0-9]{1,9})$`)

// partition returns the partition with a name and topic id, and adds it if it is new.
func (e *Export) partition(name, topicID string) (*Partition, error) {
	for _, p := range e.byName[name] {
		if p.TopicID == topicID {
			return p, nil
		}
	}
	parts := partitionPattern.FindStringSubmatch(name)
	if parts == nil {
		return nil, fmt.Errorf("%.80q is not the name of a partition", name)
	}
	number, _ := strconv.Atoi(parts[2])
	p := &Partition{Topic: parts[1], Number: int32(number), TopicID: topicID, Parts: map[int]*Partition{}}
	e.byName[name] = append(e.byName[name], p)
	e.Partitions = append(e.Partitions, p)
	return p, nil
}

func (e *Export) add(r *export.Record) error {
	if err := e.ctx.Err(); err != nil {
		return err
	}
	p, err := e.partition(r.Partition, r.TopicID)
	if err != nil {
		return err
	}
	e.onRead()
	return e.spool.add(p, r)
}

// IsFromOneBroker reports whether the export was made from one broker's directories and the running cluster.
func (e *Export) IsFromOneBroker() bool {
	return slices.Contains(e.ConfirmWith[:len(e.ConfirmWith)-len(e.Inputs)], "--bootstrap-server")
}

// ListsUnproved reports whether a record without a marker is known to be unwanted, unless its partition lists it as unproved.
func (e *Export) ListsUnproved() bool {
	for _, p := range e.Partitions {
		for _, part := range p.Parts {
			if part.Described != nil && part.Described.MayLackGroups {
				return true
			}
		}
	}
	return false
}

// FirstEvidence returns the paths that the closing check has to account for: those of --before, or else Inputs.
func (e *Export) FirstEvidence() (paths []string) {
	for i := 1; i < len(e.ConfirmWith)-len(e.Inputs); i++ {
		if e.ConfirmWith[i-1] == "--before" {
			paths = append(paths, e.ConfirmWith[i])
		}
	}
	if len(paths) == 0 {
		return e.Inputs
	}
	return paths
}
