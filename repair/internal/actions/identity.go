package actions

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/diff"
	"kafsck/finding"
	"kafsck/incident"
	"kafsck/internal/base/spans"
	"kafsck/internal/base/words"
	"kafsck/logdir"
	"kafsck/repair/internal/assemble"
	"kafsck/repair/internal/plan"
	"kafsck/replica"
)

// writePartitionMeta writes partition.metadata with the topic id that the other replicas or the metadata
// know.
func (w *dirPlanner) writePartitionMeta() {
	list := w.findingsIn(w.dir, finding.PartitionMetadataMissing, finding.PartitionMetadataMalformed)
	if len(list) == 0 || w.p.TopicID == "" {
		return
	}
	var from []string
	for _, o := range w.p.Copies {
		if o.Log != nil && o.Log.Partition != w.dir && o.Log.Partition.HasTopicID && o.Log.Partition.TopicID.String() == w.p.TopicID {
			from = append(from, "broker "+o.Broker.Name)
		}
	}
	if len(w.p.Changes) > 0 {
		from = append(from, "the cluster metadata")
	}
	slices.Sort(from)
	if from = slices.Compact(from); len(from) == 0 {
		return
	}
	w.addAction(w.t, w.dir, plan.Action{Kind: plan.WritePartitionMeta, Does: "partition.metadata with topic id " + w.p.TopicID, Why: worstSummary(list) + "; " + words.List(from) + " have this id for the topic", Undo: undoWrite(w.dir.MetaFile),
		Edits: []plan.Edit{assemble.WriteTopicID(assemble.DirName(w.dir), w.p.TopicID)}}, list)
}

// fixTopicIDs gives a directory the topic id of the majority of its siblings, if all shared records are equal. A
// wrong id makes the cluster delete the directory, so this needs confirmation.
func (b *builder) fixTopicIDs(t *assemble.Target) {
	for _, x := range b.findingsOfRoot(t, finding.TopicIDMismatch) {
		own := x.dir
		if own == nil || own.State != logdir.Live || !own.HasTopicID || own.MetaFile == nil || own.MetaFile.Path != x.At.File || x.Severity < finding.Damage {
			continue
		}
		count := map[string]int{}
		var like []*logdir.Partition
		for p := range b.inc.Case.AllPartitions() {
			if p.State != logdir.Live || p.Name() != own.Name() || !p.HasTopicID {
				continue
			}
			if count[p.TopicID.String()]++; p.TopicID != own.TopicID {
				like = append(like, p)
			}
		}
		if len(count) != 2 || len(like) <= count[own.TopicID.String()] || b.lacksHeadersOf(own) {
			continue
		}
		same := true
		for _, p := range like {
			one, err := incident.OneTopic(own, p)
			if err != nil {
				b.Check(fmt.Errorf("%s: %w", own.Dir, err))
			}
			same = same && one
		}
		if !same {
			continue
		}
		id := like[0].TopicID.String()
		b.addAction(t, own, plan.Action{Kind: plan.WritePartitionMeta, Confirm: true, Does: "partition.metadata with topic id " + id + ", instead of " + own.TopicID.String(),
			Why: worstSummary([]*locatedFinding{x}) + fmt.Sprintf("; its records and epochs match those in the %s with the new id, at all offsets that they share. "+
				"Check the id with kafka-topics.sh --describe, because a wrong id makes the broker rename the directory to -stray", words.Count(len(like), "directory", "directories")),
			Undo: "the old file is in lost+found", Edits: []plan.Edit{assemble.WriteTopicID(assemble.DirName(own), id)}}, []*locatedFinding{x})
	}
}

// writeMetaProperties writes meta.properties from another disk of the same broker.
func (b *builder) writeMetaProperties(t *assemble.Target) {
	list := b.findingsOfRoot(t, finding.MetaPropertiesMissing, finding.MetaPropertiesMalformed)
	if len(list) == 0 {
		return
	}
	var from *logdir.LogDir
	for _, br := range b.inc.Case.Brokers {
		for _, d := range br.Dirs {
			if d == t.Dir || !assemble.HasIdentity(d) || !sameBroker(d, t.Dir) {
				continue
			}
			if from != nil && (from.Meta.NodeID != d.Meta.NodeID || from.Meta.ClusterID != d.Meta.ClusterID || from.Meta.Version != d.Meta.Version) {
				return
			}
			from = d
		}
	}
	if from == nil {
		return
	}
	m := from.Meta

	b.addAction(t, nil, plan.Action{Kind: plan.WriteMetaProperties, Does: fmt.Sprintf("meta.properties with node %d and cluster %s, without a directory.id", m.NodeID, m.ClusterID),
		Why: worstSummary(list) + fmt.Sprintf("; %s is another disk of this broker. The broker assigns a new directory.id, and the controller then treats its replicas as moved", from.Path), Undo: undoWrite(t.Dir.MetaFile),
		Confirm: true, Edits: []plan.Edit{assemble.WriteMeta(from)}}, list)
}

// sameBroker reports whether two log directories belong to one broker or are disks in one folder.
func sameBroker(a, b *logdir.LogDir) bool {
	if a.Broker == b.Broker {
		return true
	}
	fa, na, oka := a.Disk()
	fb, nb, okb := b.Disk()
	return oka && okb && na == nb && fa == fb
}

// moveDirsAside removes foreign, leftover and duplicate directories from a log directory.
func (b *builder) moveDirsAside(t *assemble.Target) {
	for _, x := range b.findingsOfRoot(t, finding.ForeignDirectory) {
		var edits []plan.Edit
		for _, f := range t.Dir.Unknown {
			if f.Mode.IsDir() && (f.Path == x.At.File || x.Count > 1 && f.Kind != logdir.KindRemoteIndexCache) && f.Kind == logdir.KindOther {
				edits = append(edits, plan.Edit{Op: plan.Remove, File: f.Name})
			}
		}
		if len(edits) == 0 {
			continue
		}
		b.addAction(t, nil, plan.Action{Kind: plan.MoveAside, Does: words.List(fileNames(edits)) + " is moved out of the log directory, with its contents", Why: worstSummary([]*locatedFinding{x}) + "; a broker refuses to start while it is there",
			Undo: "its contents are in lost+found", Edits: edits}, []*locatedFinding{x})
	}
	for _, x := range b.findingsOfRoot(t, finding.LeftoverDirectory) {
		if x.Severity >= finding.Loss || x.dir == nil || x.dir.State == logdir.Live {
			continue
		}
		b.addAction(t, x.dir, plan.Action{Kind: plan.MoveAside, Confirm: true, Does: assemble.DirName(x.dir) + " is moved out of the log directory", Why: worstSummary([]*locatedFinding{x}) + "; you must decide whether it is still needed",
			Undo: "its contents are in lost+found", Edits: []plan.Edit{{Op: plan.Remove, File: assemble.DirName(x.dir)}}}, []*locatedFinding{x})
	}
	for _, x := range b.findingsOfRoot(t, finding.DuplicatePartitionDirs) {
		switch {
		case x.Severity > finding.Note:
			b.moveDuplicateAside(x)
		case x.dir != nil && x.dir.State == logdir.Future:
			b.addAction(t, x.dir, plan.Action{Kind: plan.MoveAside, Confirm: true, Does: assemble.DirName(x.dir) + " is moved out of the log directory, which cancels the move to this disk",
				Why:  worstSummary([]*locatedFinding{x}) + "; you must decide whether to cancel the move, because the broker would otherwise continue it. The current directory has the original data",
				Undo: "its contents are in lost+found", Edits: []plan.Edit{{Op: plan.Remove, File: assemble.DirName(x.dir)}}}, []*locatedFinding{x})
		}
	}
}

// moveDuplicateAside removes one of a broker's two live directories of a partition: the one with the older
// epoch, else the shorter one.
func (b *builder) moveDuplicateAside(x *locatedFinding) {
	var all []*dirFacts
	owner := map[*dirFacts]*assemble.Target{}
	for _, t := range b.Roots {
		for _, f := range b.dirs[t] {
			if t.Dir.Broker == x.target.Dir.Broker && f.dir.Name() == x.At.Partition && f.dir.State == logdir.Live {
				all = append(all, f)
				owner[f] = t
			}
		}
	}
	if len(all) != 2 {
		return
	}
	worse, better := all[0], all[1]
	if worse.epoch > better.epoch || worse.epoch == better.epoch && worse.end >= better.end {
		worse, better = better, worse
	}
	t := owner[worse]
	if slices.ContainsFunc(b.Plan.Actions, func(a plan.Action) bool { return a.Root == t.Index && a.Dir == assemble.DirName(worse.dir) }) {
		return // repair it first, then choose
	}
	describe := func(f *dirFacts) string {
		return fmt.Sprintf("%s ends at offset %d in epoch %d", owner[f].Spec.Name+"/"+assemble.DirName(f.dir), f.end, f.epoch)
	}
	for _, seg := range better.dir.Segments { // apply verifies that the survivor has the shared records
		if seg.Log != nil && seg.Log.Suffix == logdir.NoSuffix {
			owner[better].Inputs[assemble.FilePath(better.dir, seg.Log.Name)] = true
		}
	}
	b.addAction(t, worse.dir, plan.Action{Kind: plan.MoveAside, Confirm: true, Does: fmt.Sprintf("%s is moved out of %s; the other one stays", assemble.DirName(worse.dir), t.Spec.Name),
		Why:   worstSummary([]*locatedFinding{x}) + fmt.Sprintf("; %s, %s. The directory with the newer epoch was written last. First export the records that only the other one has (see kafsck diff)", describe(better), describe(worse)),
		Loses: worse.lossesIfRemoved(), Undo: "its contents are in lost+found", Edits: []plan.Edit{{Op: plan.Remove, File: assemble.DirName(worse.dir)}}}, []*locatedFinding{x})
}

// compareWithSurvivor splits the offsets of a broker's second live directory by whether the surviving one has
// them, and names the other brokers that have the rest.
func (w *dirPlanner) compareWithSurvivor(f *dirFacts) {
	at := slices.IndexFunc(w.p.Copies, func(c *incident.Copy) bool {
		return c.State == replica.Live && !c.Extra && c.Broker == w.copy.Broker && c.Err == nil && c.Log != nil
	})
	if !w.copy.Extra || at < 0 || !w.copy.Broker.Known {
		return
	}
	stays := w.p.Copies[at]
	gone, err := diff.Missing(stays.Content(), w.copy.Content(), 0, w.p.Ruling.Policy == "compact")
	w.Check(err)
	for _, g := range gone {
		l := plan.PlanLoss{From: g.From, To: g.To, HeldBy: []int32{}, Note: "not in the remaining directory"}
		for _, o := range w.p.Live() {
			if o == stays || o.Err != nil || o.Log == nil || !o.Broker.Known {
				continue
			}
			held, err := diff.Held(w.copy.Content(), o.Content(), []replica.Span{{From: g.From, To: g.To}})
			w.Check(err)
			if spans.Contains(held, g.From, g.To) {
				l.HeldBy = append(l.HeldBy, o.Broker.ID)
			}
		}
		if n := len(f.losses); n > 0 && f.losses[n-1].To == l.From && slices.Equal(f.losses[n-1].HeldBy, l.HeldBy) {
			f.losses[n-1].To = l.To
			continue
		}
		f.losses = append(f.losses, l)
	}
	// The shared offsets are removed with this directory too.
	var all []plan.PlanLoss
	next := f.first
	held := func(to int64) {
		if next < to {
			all = append(all, plan.PlanLoss{From: next, To: to, HeldBy: []int32{w.copy.Broker.ID}, Note: "also in the remaining directory"})
		}
	}
	for _, l := range f.losses {
		held(l.From)
		all = append(all, l)
		next = max(next, l.To)
	}
	held(f.end)
	f.losses, f.compared = all, true
}

// lossesIfRemoved returns the offsets that removing the whole directory drops.
func (f *dirFacts) lossesIfRemoved() []plan.PlanLoss {
	if f.compared {
		return f.losses
	}
	if f.first >= f.end {
		return nil
	}
	return []plan.PlanLoss{{From: f.first, To: f.end, HeldBy: []int32{}, Note: "the entire directory; records that the remaining directory also has are not lost"}}
}

// cleanRemoteCache removes corrupt files from remote-log-index-cache. The broker fetches them again.
func (b *builder) cleanRemoteCache(t *assemble.Target) {
	list := b.findingsOfRoot(t, finding.RemoteIndexCacheCorrupt)
	var edits []plan.Edit
	for _, x := range list {
		for _, file := range x.Files {
			if at := strings.Index(file, "remote-log-index-cache/"); at >= 0 {
				edits = append(edits, plan.Edit{Op: plan.Remove, File: file[at:]})
			}
		}
	}
	if len(edits) > 0 {
		b.addAction(t, nil, plan.Action{Kind: plan.RemoveFile, Does: words.Count(len(edits), "cached index", "cached indexes") + " of a remote segment: " + listFiles(edits), Why: worstSummary(list) + "; the broker downloads cached indexes again",
			Undo: "the files are in lost+found", Edits: edits}, list)
	}
}

// removeTempFiles removes the leftovers of unfinished writes.
func (w *dirPlanner) removeTempFiles() {
	list := w.findingsIn(w.dir, finding.TmpFileLeftover)
	var edits []plan.Edit
	if len(list) > 0 {
		for _, f := range w.dir.Unknown {
			if f.Kind == logdir.KindTemporary && !f.Mode.IsDir() && f.Err == nil {
				edits = append(edits, w.remove(f)...)
			}
		}
	}
	if len(edits) > 0 {
		w.addAction(w.t, w.dir, plan.Action{Kind: plan.RemoveFile, Does: words.Count(len(edits), "leftover .tmp file", "leftover .tmp files") + ": " + listFiles(edits), Why: worstSummary(list) + "; Kafka never reads it",
			Undo: "the files are in lost+found", Edits: edits}, list)
	}
}
