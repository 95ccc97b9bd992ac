package repair

import (
	"path"
	"slices"

	"kafsck/epoch"
	"kafsck/format/kraft"
	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/internal/wire"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
)

// metadataTopicID is Uuid.METADATA_TOPIC_ID.
var metadataTopicID = wire.UUID{15: 1}

// repairMetadataFiles repairs the small files that keep a node from opening its metadata log.
func (b *builder) repairMetadataFiles() {
	for _, x := range b.findings {
		if x.target == nil || x.answered || !check.Planned(x.Finding) {
			continue
		}
		if x.Code == finding.BootstrapCheckpointDamaged && x.target.Partition == nil {
			a := plan.Action{Kind: plan.RemoveFile, Edits: []plan.Edit{assemble.Remove(relativeFile(x))}}
			b.addTo(x.target, nil, a, []*locatedFinding{x}, "", "its records are in the metadata log since the first start")
		} else if log := b.metadataLogOf(x); log != nil {
			b.repairMetadataFile(x, log)
		}
	}
}

// metadataLogOf returns the metadata log in whose directory a finding lies, or nil.
func (b *builder) metadataLogOf(x *locatedFinding) *kraft.Log {
	for _, cl := range b.inc.Clusters {
		for _, c := range cl.MetadataCopies {
			if c.Dir == x.dir {
				return c.Log
			}
		}
	}
	return nil
}

func (b *builder) repairMetadataFile(x *locatedFinding, log *kraft.Log) {
	file := path.Join(logdir.MetadataDir, path.Base(x.At.File))
	for i, a := range b.Plan.Actions {
		if a.Root == x.target.Index && slices.ContainsFunc(a.Edits, func(e plan.Edit) bool { return e.File == file }) {
			answer(&b.Plan.Actions[i], x) // it restores the entire log
			return
		}
	}
	add := func(kind plan.Kind, edit plan.Edit, subject, why string) {
		b.addTo(x.target, nil, plan.Action{Kind: kind, Dir: logdir.MetadataDir, Edits: []plan.Edit{edit}}, []*locatedFinding{x}, subject, why)
	}
	switch x.Code {
	case finding.EpochFileMalformed:
		epochs := raftEpochs(log)
		add(plan.RewriteEpochs, assemble.WriteEpochs(logdir.MetadataDir, epochs), describeEpochs(epochs), "the new file comes from the elections in the metadata log")
	case finding.PartitionMetadataMalformed:
		id := metadataTopicID.String()
		add(plan.WritePartitionMeta, assemble.WriteTopicID(logdir.MetadataDir, id), id, "the metadata log always has this id")
	case finding.QuorumState:
		next := log.RaftEpoch + 1
		text := assemble.QuorumState(next, []int32{x.target.Dir.Broker.ID}, log.KRaftVersion >= 1)
		add(plan.WriteQuorumState, assemble.Write(file, text), words.Comma(next), "")
	}
}

// raftEpochs returns the epochs of a metadata log. Each begins with its election, except for one that a snapshot shows
// at the log start. Without that entry, the recovery at the next start would not add it (LogSegment.recover).
func raftEpochs(log *kraft.Log) epoch.Cache {
	var entries []epoch.Entry
	for _, s := range log.Snapshots {
		beforeElections := len(log.Leaders) == 0 || s.EndOffset <= log.Leaders[0].Offset
		if beforeElections && s.EndOffset > 0 && s.EndOffset >= log.StartOffset {
			entries = []epoch.Entry{{Epoch: s.Epoch, StartOffset: log.StartOffset}}
		}
	}
	for _, e := range log.Leaders {
		entries = append(entries, epoch.Entry{Epoch: e.RaftEpoch, StartOffset: e.Offset})
	}
	if len(entries) > 0 && entries[0].StartOffset > log.StartOffset {
		return nil // the recovery fills an empty file completely
	}
	return epoch.Load(entries)
}
