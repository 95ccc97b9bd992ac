package repair

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"kafsck/broker/clusterstate"
	"kafsck/diff"
	"kafsck/format/kraft"
	"kafsck/incident/finding"
	"kafsck/incident/inspect"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
	"kafsck/replica"
)

// writePartitionMeta writes partition.metadata with the topic id that the other replicas or the metadata have.
func (w *dirPlanner) writePartitionMeta() {
	list := w.findingsIn(w.dir, finding.PartitionMetadataMissing, finding.PartitionMetadataMalformed)
	if len(list) == 0 {
		return
	}
	risk, isAllowed := w.riskOfTopicID(w.dir, list)
	if !isAllowed {
		return
	}
	id := w.p.TopicID
	current := w.currentTopic()
	if current != nil && (id == "" || w.p.Metadata.Removed) {
		id = current.ID.String()
	}
	var from []string
	doubt := ""
	if current != nil && current.ID.String() == id {
		from = append(from, "the cluster metadata")
		doubt = w.doubtAbout(current)
	}
	for _, o := range w.p.Copies {
		if o.Log != nil && o.Log.Partition != w.dir && o.Log.Partition.HasTopicID && o.Log.Partition.TopicID.String() == id {
			from = append(from, "broker "+o.Broker.Name)
		}
	}
	if id != "" && len(w.p.Changes) > 0 {
		from = append(from, "the cluster metadata")
	}
	if len(from) == 0 {
		from, doubt = w.partitionsWithID(id)
	}
	if slices.Sort(from); len(from) > 0 {
		a := plan.Action{Kind: plan.WritePartitionMeta, Confirm: doubt+risk != "", Edits: []plan.Edit{assemble.WriteTopicID(assemble.DirName(w.dir), id)}}
		w.add(a, list, id, "this is the topic's id according to "+words.List(slices.Compact(from)),
			words.Prefixed("the directory may belong to an earlier topic of this name, because ", doubt), risk)
	}
}

// partitionsWithID names the other partitions of the topic as the source of its id, if there are any.
func (w *dirPlanner) partitionsWithID(id string) (from []string, doubt string) {
	doubt = "no other partition on this broker has that id"
	for other := range w.p.Cluster.AllPartitions() {
		isOfTopic := other.Topic == w.dir.Topic && other.State == logdir.Live
		if !isOfTopic || !other.HasTopicID || other.TopicID.String() != id {
			continue
		}
		from = []string{"its other partitions"}
		if other.LogDir.Broker == w.dir.LogDir.Broker {
			return from, ""
		}
	}
	return from, doubt
}

// correctTopicID offers the id from the metadata for a directory with an id that they have never had. In a larger
// cluster that is usually a topic that was deleted while this broker was down, but an only node misses no deletion.
func (w *dirPlanner) correctTopicID() {
	list := lists.Filter(w.findingsByName[w.p.Name], func(x *locatedFinding) bool { return x.Code == finding.TopicIDMismatch })
	unknownID := w.p.Metadata.Foreign && w.dir.HasTopicID && w.dir.State == logdir.Live
	if len(list) == 0 || !unknownID || !w.p.Cluster.IsAlone() {
		return
	}
	current := w.currentTopic()
	if current == nil {
		return
	}
	risk, isAllowed := w.riskOfTopicID(w.dir, list)
	if !isAllowed {
		return
	}
	id := current.ID.String()
	a := plan.Action{Kind: plan.WritePartitionMeta, Confirm: true, Edits: []plan.Edit{assemble.WriteTopicID(assemble.DirName(w.dir), id)}}
	w.add(a, list, id+", instead of "+w.dir.TopicID.String(), "with its present id, a start renames the directory to -stray",
		"confirm this only if its records are to be served as those of the present topic", risk)
}

// riskOfTopicID says what it risks to give another cluster's log this cluster's topic id, or returns "" for any other log.
// That is allowed only if the user has named the kind of action. Otherwise the plan lists only the warning, in place of the findings in list.
func (b *builder) riskOfTopicID(dir *logdir.Partition, list []*locatedFinding) (risk string, isAllowed bool) {
	isWarning := func(x *locatedFinding) bool { return x.WarnsOfOtherCluster() }
	if !slices.ContainsFunc(b.findingsByDir[dir], isWarning) {
		return "", true
	}
	if !b.isWanted(plan.WritePartitionMeta) {
		dismiss(list)
		return "", false
	}
	return "the log keeps the producer ids and leader epochs of another cluster, so Kafka can acknowledge new records without storing them; --adopt avoids that", true
}

// currentTopic returns the topic that has this partition's name and number in the metadata, or nil.
func (w *dirPlanner) currentTopic() *kraft.Topic {
	state := w.p.Cluster.State
	if state == nil {
		return nil
	}
	for _, t := range state.TopicByName(w.p.Topic) {
		hasPartition := state.Partitions[kraft.PartitionID{Topic: t.ID, Partition: w.p.Number}] != nil
		if t.RemovedAt < 0 && hasPartition && !clusterstate.IsStandIn(t.ID) {
			return t
		}
	}
	return nil
}

// doubtAbout returns a reason why this log may not be one of the topic, or "".
func (w *dirPlanner) doubtAbout(t *kraft.Topic) string {
	last := w.p.Metadata.Last()
	switch {
	case w.log.Empty():
	case len(w.p.Cluster.State.TopicByName(t.Name)) > 1:
		return "the metadata show that one was deleted"
	case !t.FromSnapshot && w.log.MaxTimestamp >= 0 && w.log.MaxTimestamp < t.CreatedMs:
		return "all its records are older than the topic"
	case last != nil && w.log.Epochs().Latest() > last.LeaderEpoch:
		return "its batches have a later leader epoch than the metadata"
	}
	return ""
}

// fixTopicIDs gives a directory the topic id of the majority of its siblings, if all shared records are equal. A
// wrong id makes the cluster delete the directory, so this needs confirmation.
func (b *builder) fixTopicIDs(t *assemble.Target) {
	for _, x := range b.findingsOfRoot(t, finding.TopicIDMismatch) {
		own := x.dir
		if x.answered {
			continue
		}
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
			one, err := inspect.OneTopic(own, p)
			if err != nil {
				b.Check(fmt.Errorf("%s: %w", own.Dir, err))
			}
			same = same && one
		}
		if !same {
			continue
		}
		risk, isAllowed := b.riskOfTopicID(own, []*locatedFinding{x})
		if !isAllowed {
			continue
		}
		id := like[0].TopicID.String()
		a := plan.Action{Kind: plan.WritePartitionMeta, Confirm: true, Edits: []plan.Edit{assemble.WriteTopicID(assemble.DirName(own), id)}}
		b.addTo(t, own, a, []*locatedFinding{x}, id+", instead of "+own.TopicID.String(),
			"its records and epochs match those in the "+words.Count(len(like), "directory", "directories")+" with the new id, at all offsets that they share",
			"check that the cluster has this id, because a wrong one makes the broker rename the directory to -stray", risk)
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
	edit := assemble.WriteMeta(from)
	subject := fmt.Sprintf("node %d and cluster %s", from.Meta.NodeID, from.Meta.ClusterID)
	why := "the broker assigns a new directory.id, and the controller then treats its replicas as moved"
	if id := b.formerDirectoryID(t, from); id != "" {
		edit = assemble.Write(edit.File, *edit.Text+"directory.id="+id+"\n")
		subject += ", and the directory.id " + id
		why = "the controller knows this disk's replicas by that directory.id"
	} else {
		subject += ", without a directory.id"
	}
	a := plan.Action{Kind: plan.WriteMetaProperties, Confirm: true, Edits: []plan.Edit{edit}}
	b.addTo(t, nil, a, list, subject, from.Path+" is another disk of this broker", why)
}

// formerDirectoryID returns the directory.id to which the metadata assign the replicas of a root, or "" unless there is
// exactly one that no other directory has. other is another disk of its broker.
func (b *builder) formerDirectoryID(t *assemble.Target, other *logdir.LogDir) string {
	var ids []string
	for _, cl := range b.inc.Clusters {
		if cl.State == nil {
			continue
		}
		for _, dir := range t.Live {
			p := cl.State.Partitions[kraft.PartitionID{Topic: dir.TopicID, Partition: dir.Partition}]
			if p == nil || !dir.HasTopicID {
				continue
			}
			last := lists.Last(p.Changes)
			at := slices.Index(last.Replicas, other.Meta.NodeID)
			if at >= 0 && at < len(last.Directories) && !last.Directories[at].IsReservedDirectory() {
				ids = lists.AppendNew(ids, last.Directories[at].String())
			}
		}
	}
	for _, d := range b.inc.Case.LogDirs() {
		if d != t.Dir && d.Meta != nil {
			ids = lists.Without(ids, func(id string) bool { return id == d.Meta.DirectoryID })
		}
	}
	if len(ids) != 1 {
		return ""
	}
	return ids[0]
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

// moveUnparsableAside removes the small files of -delete and -stray directories that fail a start, unless another action
// rewrites them. A broker needs neither file there.
func (b *builder) moveUnparsableAside(t *assemble.Target) {
	for _, x := range b.findingsOfRoot(t, finding.EpochFileMalformed, finding.PartitionMetadataMalformed) {
		if x.dir != nil && !x.answered && (x.dir.State == logdir.Delete || x.dir.State == logdir.Stray) {
			file := path.Join(assemble.DirName(x.dir), path.Base(x.At.File))
			b.addTo(t, x.dir, plan.Action{Kind: plan.MoveAside, Edits: []plan.Edit{assemble.Remove(file)}}, []*locatedFinding{x}, file)
		}
	}
}

// moveDirsAside removes foreign, leftover and duplicate directories from a log directory.
func (b *builder) moveDirsAside(t *assemble.Target) {
	for _, x := range b.findingsOfRoot(t, finding.ForeignDirectory) {
		var edits []plan.Edit
		for _, f := range t.Dir.Unknown {
			if f.Mode.IsDir() && (f.Path == x.At.File || x.Count > 1 && f.Kind != logdir.KindRemoteIndexCache) && f.Kind == logdir.KindOther {
				edits = append(edits, assemble.Remove(f.Name))
			}
		}
		if len(edits) == 0 || x.Unrepairable || slices.ContainsFunc(x.Files, b.hasUnread) {
			continue
		}
		b.addTo(t, nil, plan.Action{Kind: plan.MoveAside, Edits: edits}, []*locatedFinding{x}, words.List(assemble.FileNames(edits)), "a broker refuses to start while it is there")
	}
	for _, x := range b.findingsOfRoot(t, finding.LeftoverDirectory) {
		if x.Severity < finding.Loss && x.dir != nil && x.dir.State != logdir.Live {
			b.moveAside(t, x.dir, x, nil, "you must decide whether it is still needed")
		}
	}
	for _, x := range b.findingsOfRoot(t, finding.DuplicatePartitionDirs) {
		switch {
		case x.Severity > finding.Note:
			b.moveDuplicateAside(x)
		case x.dir != nil && x.dir.State == logdir.Future:
			b.moveAside(t, x.dir, x, nil, "this cancels the move, which the broker would otherwise continue. The current directory has the original data")
		}
	}
}

// hasUnread reports whether something in a folder was not read, such as records under another name or in an archive.
func (b *builder) hasUnread(folder string) bool {
	return slices.ContainsFunc(b.inc.Case.Errors, func(e logdir.PathError) bool { return e.Path == folder || plan.IsBelow(e.Path, folder) })
}

// moveAside takes a partition directory out of its log directory. It may have records, so this needs confirmation.
func (b *builder) moveAside(t *assemble.Target, p *logdir.Partition, x *locatedFinding, loses []plan.PlanLoss, why string) {
	a := plan.Action{Kind: plan.MoveAside, Confirm: true, Loses: loses, Edits: []plan.Edit{assemble.Remove(assemble.DirName(p))}}
	b.addTo(t, p, a, []*locatedFinding{x}, assemble.DirName(p), why)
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
	if b.hasAction(t, worse.dir) {
		return // its repair may change which of the two is better
	}
	describe := func(f *dirFacts) string {
		return fmt.Sprintf("%s ends at offset %d in epoch %d", owner[f].Spec.Name+"/"+assemble.DirName(f.dir), f.end, f.epoch)
	}
	for _, seg := range better.dir.Segments { // apply verifies that the survivor has the shared records
		if seg.Log != nil && seg.Log.Suffix == logdir.NoSuffix {
			owner[better].Inputs[assemble.FilePath(better.dir, seg.Log.Name)] = true
		}
	}
	why := words.If(better.epoch > worse.epoch, "The directory with the newer epoch was written last", "Their epochs do not show which was written last, so the longer one stays")
	b.moveAside(t, worse.dir, x, worse.lossesIfRemoved(),
		describe(better)+", "+describe(worse)+". "+why+". First save the records that only the other one has")
}

// compareWithSurvivor splits the offsets of a broker's second live directory by whether the surviving one has
// them, and names the other brokers that have the rest.
func (w *dirPlanner) compareWithSurvivor(f *dirFacts) {
	stays, found := lists.Find(w.p.Copies, func(c *model.Copy) bool {
		return c.State == replica.Live && !c.Extra && c.Broker == w.copy.Broker && c.Readable()
	})
	if !w.copy.Extra || !found || !w.copy.Broker.Known {
		return
	}
	gone, err := diff.MissingWith(stays.Content(), w.copy.Content(), 0, w.p.DiffOptions())
	w.Check(err)
	for _, g := range gone {
		l := plan.PlanLoss{From: g.From, To: g.To, HeldBy: []int32{}, Note: "not in the remaining directory"}
		for _, o := range w.p.Live() {
			if o == stays || !o.Readable() || !o.Broker.Known {
				continue
			}
			held, err := diff.Held(w.copy.Content(), o.Content(), []replica.Span{{From: g.From, To: g.To}})
			w.Check(err)
			if spans.Contains(held, g.From, g.To) {
				l.HeldBy = append(l.HeldBy, o.Broker.ID)
			}
		}
		if last := lists.LastOrNil(f.losses); last != nil && last.To == l.From && slices.Equal(last.HeldBy, l.HeldBy) {
			last.To = l.To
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
				edits = append(edits, assemble.Remove(file[at:]))
			}
		}
	}
	if len(edits) > 0 {
		b.addTo(t, nil, plan.Action{Kind: plan.RemoveFile, Edits: edits}, list, "", "the broker downloads cached indexes again")
	}
}

// removeTempFiles removes the leftovers of unfinished writes.
func (w *dirPlanner) removeTempFiles() {
	list := w.findingsIn(w.dir, finding.TmpFileLeftover)
	var edits []plan.Edit
	for _, f := range w.dir.Unknown {
		if len(list) > 0 && f.Kind == logdir.KindTemporary && !f.Mode.IsDir() && f.Err == nil {
			edits = append(edits, w.remove(f)...)
		}
	}
	w.addEdits(plan.RemoveFile, edits, list)
}
