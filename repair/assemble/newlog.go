package assemble

import (
	"fmt"

	"kafsck/epoch"
	"kafsck/format/checkpoint"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/repair/plan"
	"kafsck/segment"
)

// NewLog is a partition of a new root.
type NewLog struct {
	Topic     string
	Partition int32
	TopicID   string // "" if unknown: no partition.metadata is written
	Segments  Layout
	Epochs    epoch.Cache // the lines of leader-epoch-checkpoint
	// Start and End are the log's bounds. Line is the log's value in log-start-offset-checkpoint, or nil.
	Start, End    int64
	Line          *int64
	HighWatermark *int64 // or nil
	// Snapshots requests a producer snapshot after each segment, as a broker writes them. Kafka cannot upload a segment
	// to remote storage without it.
	Snapshots bool
	// FirstSnapshot is the producer snapshot from which the others are built, or nil. See KeepFirstSnapshot.
	FirstSnapshot *plan.Piece
	// Compacted resets the cleaner to the log start, since batches may come from copies that were cleaned less.
	Compacted bool
}

func (l *NewLog) dir() string { return fmt.Sprintf("%s-%d", l.Topic, l.Partition) }

// Edits returns the edits for all files of the partition and, unless bare, for its checkpoint lines.
func (l *NewLog) Edits(bare bool) (edits []plan.Edit) {
	dir := l.dir()
	name := func(base int64, ext string) string { return dir + "/" + SegmentFile(base, ext) }
	snapshot := ""
	if l.FirstSnapshot != nil {
		snapshot = name(l.Segments[0].Base, ".snapshot")
		edits = append(edits, plan.Edit{Op: plan.Compose, File: snapshot, Pieces: []plan.Piece{*l.FirstSnapshot}})
	}
	for i := range l.Segments {
		s := &l.Segments[i]
		log := name(s.Base, ".log")
		content := plan.Edit{Op: plan.Compose, File: log, Pieces: s.Pieces}
		if len(s.Generated) > 0 {
			content = plan.Edit{Op: plan.Generate, File: log, Batches: s.Generated}
		}
		// Even an empty segment needs an index, or a broker recovers it and deletes all later snapshots.
		edits = append(edits, content, RebuildIndex(dir, s.Base, ".index"), RebuildIndex(dir, s.Base, ".timeindex"))
		if len(s.Pieces)+len(s.Generated) == 0 && i+1 == len(l.Segments) {
			continue
		}
		if s.Markers && l.Snapshots {
			edits = append(edits, plan.Edit{Op: plan.Rebuild, File: name(s.Base, ".txnindex"), Logs: []string{log}, Snapshot: snapshot})
		}
		if l.Snapshots {
			next := l.End
			if i+1 < len(l.Segments) {
				next = l.Segments[i+1].Base
			}
			edits = append(edits, plan.Edit{Op: plan.Rebuild, File: name(next, ".snapshot"), Logs: []string{log}, Snapshot: snapshot})
			snapshot = name(next, ".snapshot")
		}
	}
	edits = append(edits, WriteEpochs(dir, l.Epochs))
	if l.TopicID != "" {
		edits = append(edits, WriteTopicID(dir, l.TopicID))
	}
	if bare {
		return edits
	}
	set := func(file string, v int64) {
		edits = append(edits, plan.Edit{Op: plan.Line, File: file, Line: &plan.OffsetLine{Topic: l.Topic, Partition: l.Partition, Offset: &v}})
	}
	set(plan.RecoveryPoints, l.End)
	if l.HighWatermark != nil {
		set(plan.HighWatermarks, *l.HighWatermark)
	}
	if l.Compacted {
		set(plan.CleanerOffsets, l.Start)
	}
	if l.Line != nil {
		set(plan.LogStarts, *l.Line)
	}
	return edits
}

// Promise returns the state that a broker will find when it starts.
func (l *NewLog) Promise(root int) plan.Promise {
	p := plan.Promise{Root: root, Dir: l.dir(), Partition: l.dir(), LogStartOffset: l.Start, LogEndOffset: l.End}
	held := l.Epochs.TruncateFromEnd(l.End)
	if l.Line != nil {
		held = held.TruncateFromStart(*l.Line)
	}
	p.Epochs = EpochPairs(held)
	return p
}

// Write returns the edit that gives a file this content.
func Write(file, text string) plan.Edit { return plan.Edit{Op: plan.Write, File: file, Text: &text} }

// WriteEpochs returns the edit for the leader-epoch-checkpoint of a partition directory.
func WriteEpochs(dir string, c epoch.Cache) plan.Edit {
	return Write(dir+"/leader-epoch-checkpoint", string(checkpoint.FormatEpochs(c)))
}

// WriteTopicID returns the edit for the partition.metadata of a partition directory.
func WriteTopicID(dir, id string) plan.Edit {
	return Write(dir+"/partition.metadata", "version: 0\ntopic_id: "+id)
}

// WriteMeta returns the edit for a meta.properties with the node and cluster of d. It has no directory.id,
// which must be unique: the broker assigns a new one.
func WriteMeta(d *logdir.LogDir) plan.Edit {
	m := d.Meta
	return Write("meta.properties", fmt.Sprintf("#\n%s=%d\nversion=%d\ncluster.id=%s\n", words.If(m.Version == 0, "broker.id", "node.id"), m.NodeID, m.Version, m.ClusterID))
}

// HasIdentity reports whether the meta.properties of d names a node and a cluster.
func HasIdentity(d *logdir.LogDir) bool {
	return d != nil && d.Meta != nil && d.Meta.Malformed == nil && d.Meta.HasNodeID && d.Meta.ClusterID != ""
}

// EpochPairs converts entries to the form that they have in a plan.
func EpochPairs(c epoch.Cache) [][2]int64 {
	pairs := [][2]int64{}
	for _, e := range c {
		pairs = append(pairs, [2]int64{int64(e.Epoch), e.StartOffset})
	}
	return pairs
}

// IndexInterval is the interval of rebuilt indexes, the same as in Kafka's recovery.
const IndexInterval = segment.DefaultIndexInterval

// Remove returns the edit that removes a file or directory.
func Remove(file string) plan.Edit { return plan.Edit{Op: plan.Remove, File: file} }
