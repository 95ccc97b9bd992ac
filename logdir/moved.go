package logdir

import (
	"cmp"
	"path/filepath"
	"slices"

	"kafsck/format/bundle"
	"kafsck/internal/lists"
	"kafsck/internal/rofs"
)

// MovedLog is a log that kafsck repair has moved out of its log directory, so that the broker fetches it again.
type MovedLog struct {
	Partition, TopicID string
	// Folder is the path at which its files are shown.
	Folder string
	// IsAside is set if that is outside the backup.
	IsAside bool
	// Segments maps the base offset of each .log file to its path on this machine. All are in one folder.
	Segments map[int64]string
}

// AddMovedLog makes a moved log an entry of Prestart of that partition on the same broker. last finds its last intact batch.
// It reports whether the broker has such a directory.
func (c *Case) AddMovedLog(b *Broker, m MovedLog, last func(*Partition) (bundle.LastBatch, int64, error)) (isAdded bool, err error) {
	var dirs []*Partition
	for _, d := range b.Dirs {
		dirs = append(dirs, lists.Filter(d.Partitions, func(p *Partition) bool {
			return p.Name() == m.Partition && (m.TopicID == "" || !p.HasTopicID || p.TopicID.String() == m.TopicID)
		})...)
	}
	if len(dirs) == 0 || len(m.Segments) == 0 {
		return false, nil
	}
	p := slices.MinFunc(dirs, func(a, b *Partition) int { return cmp.Compare(a.State, b.State) })
	origin := &PrestartOrigin{LogEnd: &bundle.LogEnd{File: m.Folder, Partition: m.Partition, TopicID: m.TopicID}, Path: m.Folder, IsMoved: true, IsAside: m.IsAside}
	end := newEnd(p, origin)
	if err := c.listMoved(end, m); err != nil {
		return false, err
	}
	if origin.Last, origin.LastBytes, err = last(end); err != nil {
		return false, err
	}
	// The same run has kept the end of this log, with its high watermark.
	if same, found := lists.Find(p.Prestart, func(other *Partition) bool { return other.Origin.Last == origin.Last }); found {
		origin.HighWatermark = same.Origin.HighWatermark
		origin.CheckpointUs = same.Origin.CheckpointUs
		origin.LatestEpoch = same.Origin.LatestEpoch
		origin.LatestFrom = same.Origin.LatestFrom
		origin.Stop = same.Origin.Stop
	}
	p.Prestart = append(p.Prestart, end)
	sortEnds(p)
	return true, nil
}

func (c *Case) listMoved(end *Partition, m MovedLog) error {
	bases := lists.SortedKeys(m.Segments)
	tree, err := rofs.Dir(filepath.Dir(m.Segments[bases[0]]))
	if err != nil {
		return err
	}
	c.trees = append(c.trees, tree)
	for _, base := range bases {
		name := filepath.Base(m.Segments[base])
		info, err := tree.Lstat(name)
		if err != nil {
			return err
		}
		file := &File{Name: m.Folder + ":" + name, Path: m.Segments[base], Size: info.Size(), ModTime: info.ModTime(), Mode: 0o400,
			Kind: KindLog, BaseOffset: base, Epoch: -1, fsys: tree, name: name, bad: new(badSectors)}
		end.Segments = append(end.Segments, &Segment{BaseOffset: base, Log: file})
		end.files = append(end.files, file)
		end.Origin.Segments = append(end.Origin.Segments, bundle.EndSegment{Base: base, Size: file.Size, ModifiedUs: file.ModTime.UnixMicro()})
	}
	return nil
}

// AddRepairedEnd makes the end that a repair has left an entry of Prestart, if the directory still has that partition.
// end.File is the path of the backup.
func (d *LogDir) AddRepairedEnd(end *bundle.LogEnd) {
	p, found := lists.Find(d.Partitions, func(p *Partition) bool { return p.Name() == end.Partition && p.State == Live })
	if !found {
		return
	}
	origin := &PrestartOrigin{LogEnd: end, Path: end.File}
	end.File = filepath.Base(end.File)
	p.Prestart = append(p.Prestart, newEnd(p, origin))
	sortEnds(p)
}
