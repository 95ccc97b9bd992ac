package quorum

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"

	"kafsck/incident/internal/model"
	"kafsck/kraft"
	"kafsck/logdir"
)

// ReadMetadata reads the copies of the metadata log; the newest one counts.
func ReadMetadata(inc *model.Inputs, cl *model.Cluster) {
	work := model.NewWork(inc.Options)
	defer work.Expect(0)
	bytes := int64(0)
	for _, n := range model.QuorumNodes(cl) {
		if n.Dir.Metadata != nil {
			bytes += n.Dir.Metadata.LogBytes()
		}
	}
	work.Expect(bytes)
	compared, skimmed := inc.Options.Files && !inc.Options.FilesOnly, false
	for i, b := range cl.Brokers {
		d := &model.Disk{}
		cl.Disks[b] = d
		ref := model.BrokerRef{ID: b.ID, Known: b.IDKnown, Name: b.Name}
		if b.IDKnown {
			ref.Name = fmt.Sprint(b.ID)
		} else {
			ref.ID = int32(-1000 - i) // never equal to a real id
		}
		cl.BrokerRefs[b] = ref
		for _, ld := range b.Dirs {
			if ld.NewestModTime.After(d.Newest) {
				d.Newest = ld.NewestModTime
			}
			if ld.Metadata == nil {
				continue
			}
			skim := len(cl.MetadataCopies) >= fullCopies && ld.Metadata.Collected != nil && ld.Metadata.Collected.Replayed
			log, err := readMetadataLog(ld.Metadata, kraft.Input{CompareSnapshots: compared && !skim, SkipPartitions: skim}, work)
			if err != nil {
				inc.Errors = append(inc.Errors, logdir.PathError{Path: ld.Metadata.Dir, Err: err})
				continue
			}
			cl.MetadataCopies = append(cl.MetadataCopies, model.MetadataDir{Broker: ref, Dir: ld.Metadata, Log: log, SnapshotsCompared: compared || skim})
			dropRedundantHistories(cl)
			if log.Batches == 0 {
				continue
			}
			if d.Metadata == nil || newerMetadata(log, d.Metadata) {
				d.Metadata = log
			}
			if cl.Metadata == nil || newerMetadata(log, cl.Metadata) {
				cl.Metadata, cl.MetadataFrom, skimmed = log, from(&cl.MetadataCopies[len(cl.MetadataCopies)-1]), skim
			}
		}
	}
	if skimmed { // the newest copy gives the history
		dir := newestCopy(cl).Dir
		if whole, err := readMetadataLog(dir, kraft.Input{}, work); err != nil {
			inc.Errors = append(inc.Errors, logdir.PathError{Path: dir.Dir, Err: err})
		} else {
			*cl.Metadata = *whole
		}
	}
	cl.Joined = sync.OnceValue(func() model.JoinedMetadata { return joinCopies(cl) })
}

// fullCopies is how many copies of the metadata log keep their partitions in memory, beside the newest.
// Of further ones that collect has replayed, the records about partitions are not decoded again.
const fullCopies = 8

// dropRedundantHistories keeps memory from growing with brokers times partitions. The copy that was read
// last may yet turn out to be the newest.
func dropRedundantHistories(cl *model.Cluster) {
	for i := fullCopies; i < len(cl.MetadataCopies)-1; i++ {
		if l := cl.MetadataCopies[i].Log; l != cl.Metadata {
			l.Partitions, l.Topics = nil, nil
		}
	}
}

// newerMetadata orders metadata copies: raft epoch, end offset, and of equal ones the
// one with less damage.
func newerMetadata(a, b *kraft.Log) bool {
	return cmp.Or(cmp.Compare(a.RaftEpoch, b.RaftEpoch), cmp.Compare(a.EndOffset, b.EndOffset), cmp.Compare(len(b.Damaged), len(a.Damaged))) > 0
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
	for i := range in.Logs {
		in.Logs[i].R = countingReader{in.Logs[i].R, work}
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

// input opens the segments and snapshots of a __cluster_metadata directory; with
// old, those that Kafka has set aside as well.
func (m *metadataFiles) input(p *logdir.Partition, old bool) (kraft.Input, error) {
	var in kraft.Input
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
