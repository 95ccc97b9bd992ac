package quorum

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"sync"

	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// ReadMetadata reads the copies of the metadata log, and makes the newest one of the true history Cluster.Metadata.
func ReadMetadata(inc *model.Inputs, cl *model.Cluster) {
	copies := listCopies(cl)
	readBootstraps(inc, cl)
	work := model.NewWork(inc.Options)
	defer work.Expect(0)
	var bytes int64
	for _, c := range copies {
		bytes += c.Dir.LogBytes()
	}
	work.Expect(bytes)
	readCopies(inc, copies, work)
	for _, c := range copies {
		if c.err != nil {
			inc.AddError(c.Dir.Dir, c.err)
		}
	}
	copies = slices.DeleteFunc(copies, func(c *pendingCopy) bool { return c.err != nil })
	markOtherHistories(cl, copies)
	for _, c := range copies {
		if c.otherHistory {
			cl.OtherHistory = append(cl.OtherHistory, c.MetadataDir)
			continue
		}
		cl.MetadataCopies = append(cl.MetadataCopies, c.MetadataDir)
		if c.Log.Batches == 0 {
			continue
		}
		if c.disk.Metadata == nil || newerMetadata(c.Log, c.disk.Metadata) {
			c.disk.Metadata = c.Log
		}
		if cl.Metadata == nil || newerMetadata(c.Log, cl.Metadata) {
			cl.Metadata, cl.MetadataFrom = c.Log, from(&c.MetadataDir)
		}
	}
	for _, c := range copies {
		if c.Log != cl.Metadata || !c.partial {
			continue
		}
		// The cluster state comes from the newest copy, so that one is needed in full after all.
		if full, err := readMetadataLog(c.Dir, kraft.Input{}, work); err != nil {
			inc.AddError(c.Dir.Dir, err)
		} else {
			full.SnapshotDifferences = c.Log.SnapshotDifferences
			*cl.Metadata, newestCopy(cl).Outlined = *full, nil
		}
	}
	noteOtherHistory(inc, cl)
	readEarlierMetadata(inc, cl, work)
	cl.Joined = sync.OnceValue(func() model.JoinedMetadata { return joinCopies(cl) })
}

// noteOtherHistory names the copies that no verb takes the cluster's state from.
func noteOtherHistory(inc *model.Inputs, cl *model.Cluster) {
	var paths []string
	for _, c := range cl.OtherHistory {
		if c.Log.EndOffset > 0 {
			paths = append(paths, c.Dir.Dir)
		}
	}
	if len(paths) > 0 {
		inc.Notes = append(inc.Notes, logdir.Note{Kind: logdir.NoteMetadata, Paths: paths, Text: "the metadata of another quorum are not used: " + words.Some(paths, 3)})
	}
}

// pendingCopy is a copy of the metadata log while ReadMetadata works on it.
type pendingCopy struct {
	model.MetadataDir
	digested
	disk    *model.Disk
	partial bool  // Log lacks the topics or partitions
	err     error // a failed read

	otherHistory bool // see markOtherHistories
}

// listCopies names the nodes of a cluster, and returns their metadata directories in the order of the nodes.
func listCopies(cl *model.Cluster) (copies []*pendingCopy) {
	for i, b := range cl.Brokers {
		disk := &model.Disk{}
		ref := model.BrokerRef{ID: b.ID, Known: b.IDKnown, Name: b.Name}
		if b.IDKnown {
			ref.Name = fmt.Sprint(b.ID)
		} else {
			ref.ID = int32(-1000 - i) // never equal to a real id
		}
		cl.Disks[b], cl.BrokerRefs[b] = disk, ref
		for _, d := range b.Dirs {
			if d.Metadata != nil {
				copies = append(copies, &pendingCopy{MetadataDir: model.MetadataDir{Broker: ref, Dir: d.Metadata}, disk: disk})
			}
		}
	}
	return copies
}

// fullCopies is how many copies of the metadata log keep their topics and partitions in memory, beside
// the newest. More would make the memory grow with brokers times partitions.
const fullCopies = 8

// readCopies sets the Log or the error of each copy. A copy is not read if its digests show that a copy
// with precedence holds all of it, because it would add nothing to the joined log.
func readCopies(inc *model.Inputs, copies []*pendingCopy, work *model.Work) {
	for _, c := range copies {
		c.digested = digestsOf(inc.Options, c.Dir, len(copies))
	}
	compare := inc.Options.Files && !inc.Options.FilesOnly
	var read []*pendingCopy
	var newest *pendingCopy
	for _, c := range newestFirst(copies) {
		if len(c.digests) > 0 {
			if c.Log = outlineFrom(read, c); c.Log != nil {
				c.Outlined = &model.UnreadDir{Broker: c.Broker, Dir: c.Dir, Unread: c.unread}
				c.SnapshotsCompared, c.partial = true, true
				continue
			}
		}
		// collect has already checked the records about partitions, which are most of the work.
		c.partial = len(read) >= fullCopies && c.Dir.Collected != nil && c.Dir.Collected.Replayed
		c.SnapshotsCompared = compare || c.partial
		if c.Log, c.err = readMetadataLog(c.Dir, kraft.Input{CompareSnapshots: compare && !c.partial, SkipPartitions: c.partial}, work); c.err != nil {
			continue
		}
		read = append(read, c)
		older := c
		if c.Log.Batches > 0 && (newest == nil || newerMetadata(c.Log, newest.Log)) {
			newest, older = c, newest
		}
		if older != nil && slices.Index(read, older) >= fullCopies {
			older.Log.Partitions = nil
			older.partial = true
			if older.Log.Batches > 0 && isPrefix(older.Log, newest.Log) { // otherwise its topics decide between histories
				older.Log.Topics = nil
			}
		}
	}
}

// newestFirst puts the copies without digests first, since they must be read in any case. The others
// follow from the newest to the oldest.
func newestFirst(copies []*pendingCopy) []*pendingCopy {
	end := func(c *pendingCopy) kraft.Digest {
		if len(c.digests) == 0 {
			return kraft.Digest{RaftEpoch: math.MaxInt32}
		}
		return lists.Last(c.digests)
	}
	return slices.SortedStableFunc(slices.Values(copies), func(a, b *pendingCopy) int {
		x, y := end(a), end(b)
		return cmp.Or(cmp.Compare(y.RaftEpoch, x.RaftEpoch), cmp.Compare(y.To, x.To))
	})
}

// newerMetadata orders the copies of one history: raft epoch, end offset, and of equal ones the
// one with less damage.
func newerMetadata(a, b *kraft.Log) bool { return compareMetadata(a, b) > 0 }

func compareMetadata(a, b *kraft.Log) int {
	return cmp.Or(cmp.Compare(a.RaftEpoch, b.RaftEpoch), cmp.Compare(a.EndOffset, b.EndOffset), cmp.Compare(len(b.Damaged), len(a.Damaged)))
}

// ReadBrokers replays a copy of the metadata log without its partitions. It returns nil if that fails, or has no record.
func ReadBrokers(p *logdir.Partition) *kraft.Log {
	log, err := readMetadataLog(p, kraft.Input{SkipPartitions: true}, nil)
	if err != nil || log.EndOffset <= 0 {
		return nil
	}
	return log
}

// readMetadataLog replays the segments and snapshots of a __cluster_metadata
// directory, with the options of how.
func readMetadataLog(p *logdir.Partition, how kraft.Input, work *model.Work) (*kraft.Log, error) {
	var open metadataFiles
	defer open.close()
	in, err := open.input(p, false)
	if err != nil {
		return nil, err
	}
	in.CompareSnapshots, in.SkipPartitions = how.CompareSnapshots, how.SkipPartitions
	for file := range lists.Pointers(in.Logs) {
		file.R = countingReader{file.R, work}
	}
	return kraft.Read(in)
}

type countingReader struct {
	io.ReaderAt
	work *model.Work
}

func (r countingReader) ReadAt(p []byte, position int64) (int, error) {
	r.work.Add(int64(len(p)))
	return r.ReaderAt.ReadAt(p, position)
}

// metadataFiles are the open files of metadata logs.
type metadataFiles []io.Closer

func (m *metadataFiles) close() {
	for _, c := range *m {
		c.Close() // nothing was written: a failed close loses nothing
	}
}

// open masks the credentials of a copy that is compared with bundles, as theirs are masked.
func (m *metadataFiles) open(p *logdir.Partition, f *logdir.File) (io.ReaderAt, error) {
	r, err := f.Open()
	if err != nil {
		return nil, err
	}
	if *m = append(*m, r); p.LogDir.BesideBundles {
		return kraft.Redact(kraft.File{Name: f.Name, R: r, Size: f.Size})
	}
	return r, nil
}

// input opens the segments and snapshots of a __cluster_metadata directory. If old is set, it includes the .deleted
// ones.
func (m *metadataFiles) input(p *logdir.Partition, old bool) (in kraft.Input, err error) {
	// A replay with a hole in it would end at some older leader.
	if odd := p.OddLogs(); len(odd) > 0 {
		return in, fmt.Errorf("part of the log cannot be read: %s: %w", odd[0].Name, odd[0].Err)
	}
	add := func(list *[]kraft.File, f *logdir.File) error {
		r, err := m.open(p, f)
		if err != nil {
			return err
		}
		*list = append(*list, kraft.File{Name: f.Name, R: r, Size: f.Size})
		return nil
	}
	for _, s := range p.Segments {
		if s.Log != nil && (s.Suffix == logdir.NoSuffix || old && s.Suffix == logdir.Deleted) {
			if err := add(&in.Logs, s.Log); err != nil {
				return in, err
			}
		}
	}
	snapshots := p.Snapshots
	if old {
		snapshots = slices.Concat(p.Snapshots, p.DeletedSnapshots)
	}
	for _, f := range snapshots {
		if strings.HasSuffix(f.Name, ".checkpoint") || old && strings.HasSuffix(f.Name, ".checkpoint.deleted") {
			if err := add(&in.Snapshots, f); err != nil {
				return in, err
			}
		}
	}
	return in, nil
}
