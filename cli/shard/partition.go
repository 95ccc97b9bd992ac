package shard

import (
	"cmp"
	"errors"
	"path"
	"slices"

	"kafsck/format/kraft"
	"kafsck/incident/finding"
	"kafsck/incident/logstart"
	"kafsck/incident/model"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/replica/anomaly"
	"kafsck/verdict"
)

// partition is a judged partition without its files. Shared pointers are stored as indexes.
type partition struct {
	Results model.Partition
	Cluster int
	Copies  []savedCopy
	Leader  int      // index into Copies; -1 if there is no leader
	Sides   [][2]int // for each divergence, the indexes of its two copies
	Errors  []pathError
}

type savedCopy struct {
	Copy     model.Copy
	Err      string
	Segments []savedSegment
	// Dir and TypedDir name the folder of the segments, if a suggested command may name it.
	Dir, TypedDir string `cbor:",omitempty"`
}

type savedSegment struct {
	_          struct{} `cbor:",toarray"`
	BaseOffset int64
	Suffix     logdir.Suffix
	Size       int64
	// Path and Typed are kept only where a suggested command may name the file.
	Path, Typed string
}

func savePartition(p *model.Partition, clusters []*model.Cluster, typed func(string) string) *partition {
	saved := &partition{Results: *p, Cluster: slices.Index(clusters, p.Cluster), Leader: slices.Index(p.Copies, p.Ruling.LeaderCopy), Errors: saveErrors(p.Errors)}
	r := &saved.Results
	r.Facts = verdict.FactsToStore(p)
	r.Cluster, r.Copies, r.Ruling.LeaderCopy, r.Errors, r.Dirs, r.ServerLines = nil, nil, nil, nil, nil, nil
	r.Metadata.Topic, r.Metadata.Part, r.Work, r.Former = nil, nil, nil, nil
	r.Divergences = slices.Clone(p.Divergences)
	for i := range r.Divergences {
		d := &r.Divergences[i]
		saved.Sides = append(saved.Sides, [2]int{slices.Index(p.Copies, d.A), slices.Index(p.Copies, d.B)})
		d.A, d.B = nil, nil
	}
	for _, c := range p.Copies {
		x := savedCopy{Copy: *c}
		x.Copy.WasHot = c.Hot()
		x.Copy.Err, x.Copy.Disk, x.Copy.Override, x.Copy.Shared = nil, nil, nil, nil
		if c.Err != nil {
			x.Err = c.Err.Error()
		}
		if c.Log != nil {
			x.Copy.Log = outline(c.Log)
			for _, s := range c.Log.Segments {
				seg := savedSegment{BaseOffset: s.BaseOffset, Suffix: s.Suffix, Size: s.Log.Size}
				if len(p.Losses) > 0 {
					seg.Path, seg.Typed = s.Log.Path, typed(s.Log.Path)
					x.Dir = path.Dir(seg.Path)
				}
				x.Segments = append(x.Segments, seg)
			}
			if slices.Contains(r.Facts.UncomparedDirs, c.Dir) {
				x.Dir = c.Dir
			}
			if x.Dir != "" {
				x.TypedDir = typed(x.Dir)
			}
		}
		saved.Copies = append(saved.Copies, x)
	}
	return saved
}

// outline returns a copy of a log that has only its offsets, epochs, damaged ranges and counts.
func outline(l *replica.Log) *replica.Log {
	return &replica.Log{
		LogStartOffset: l.LogStartOffset, LogStartSource: l.LogStartSource, LogEndOffset: l.LogEndOffset,
		HighWatermark: l.HighWatermark, RecoveryPoint: l.RecoveryPoint,
		Lineage: l.Lineage, Checkpoint: l.Checkpoint, Loaded: l.Loaded, Corrected: l.Corrected, HasLegacy: l.HasLegacy,
		Ascending: l.Ascending, Anomalies: anomaly.List{Kept: l.DamagedBytes()},
		Batches: l.Batches, Records: l.Records, Bytes: l.Bytes, BytesVerified: l.BytesVerified, MaxTimestamp: l.MaxTimestamp, Unread: l.Unread,
	}
}

// consistent reports whether every index and required pointer is usable.
func (s *partition) consistent(clusters int) bool {
	hasLog := func(i int) bool { return 0 <= i && i < len(s.Copies) && s.Copies[i].Copy.Log != nil }
	return 0 <= s.Cluster && s.Cluster < clusters && s.Leader < len(s.Copies) && len(s.Sides) == len(s.Results.Divergences) &&
		!slices.ContainsFunc(s.Sides, func(x [2]int) bool { return !hasLog(x[0]) || !hasLog(x[1]) }) &&
		!slices.ContainsFunc(s.Results.Changes, func(c kraft.Change) bool { return c.Members == nil }) &&
		!slices.ContainsFunc(s.Results.Findings, func(f finding.Finding) bool { return f.Severity > finding.Loss })
}

// restore rebuilds the partition. For each segment it adds to typed the path as the user would type
// it.
func (s *partition) restore(clusters []*model.Cluster, typed map[string]string) *model.Partition {
	p := &s.Results
	p.Cluster, p.Errors = clusters[s.Cluster], restoreErrors(s.Errors)
	p.Facts = cmp.Or(p.Facts, &model.Facts{Missing: true})
	for _, x := range s.Copies {
		c := &x.Copy
		p.Copies = append(p.Copies, c)
		if x.Err != "" {
			c.Err = errors.New(x.Err)
		}
		if c.Log == nil {
			continue
		}
		c.Log.Source = replica.Source{State: c.State, Partition: &logdir.Partition{Topic: p.Topic, Partition: p.Number, Dir: c.Dir}}
		typed[x.Dir] = x.TypedDir
		for _, seg := range x.Segments {
			c.Log.Segments = append(c.Log.Segments, &logdir.Segment{BaseOffset: seg.BaseOffset, Suffix: seg.Suffix, Log: &logdir.File{Path: seg.Path, Size: seg.Size}})
			typed[seg.Path] = seg.Typed
		}
	}
	if s.Leader >= 0 {
		p.Ruling.LeaderCopy = p.Copies[s.Leader]
	}
	for i, sides := range s.Sides {
		p.Divergences[i].A, p.Divergences[i].B = p.Copies[sides[0]], p.Copies[sides[1]]
	}
	logstart.Judge(p, p.Copies...)
	return p
}
