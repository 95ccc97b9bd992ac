// Package closing accounts for every record of the first evidence in newer copies. It compares leader epochs, batches
// and record hashes by itself, so it notices the mistakes of a verdict. It only passes on that verdict's grades, and a
// receipt only says where to look.
package closing

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"

	"kafsck/batch"
	"kafsck/format/bundle"
	"kafsck/incident"
	"kafsck/incident/commitment"
	"kafsck/incident/knownfile"
	"kafsck/incident/model"
	"kafsck/incident/topics"
	"kafsck/incident/txns"
	"kafsck/internal/budget"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/verdict/keep"
)

// Options are the inputs of the check besides the logs.
type Options struct {
	// Receipts has the files of --known. Only its receipts count.
	Receipts *knownfile.List
	// Accepts reports whether the operator has given up missing records of an evidence. lost is nil for all of the
	// partition. It is asked only about what would keep the incident open.
	Accepts func(evidence int, old *model.Partition, lost *Gap) bool
	// AnswerOn returns what the operator has said about the disputed records of a partition.
	AnswerOn func(*model.Partition) model.Answer
	// Exported has the records of all exports, by partition and topic id.
	Exported map[string]map[string]keep.Holding
	// IsNewerThan reports whether the newest inputs were taken after a receipt was written. Where that is not known, or
	// if this is nil, the clocks decide.
	IsNewerThan func(receipt string) (isNewer, isKnown bool)
	// Skips reports whether a topic is left out.
	Skips func(topic string) bool
	// Judged is called with each partition of the first evidence, after its verdict.
	Judged func(p *model.Partition)
	// Finished is called after each evidence, before the next one is judged.
	Finished func()
	// MaxPending is about how many records are searched for at once. If it is 0, the memory budget decides.
	MaxPending int
	// Memo, if not nil, remembers the long searches of this Version of kafsck. A check that closes an incident has none.
	Memo    bundle.Memo
	Version string
}

// check is the state of one run.
type check struct {
	Options
	Result
	ctx context.Context
	now *incident.Incident
	// evidence is the index of the first evidence that is being compared.
	evidence int
	// seen has the records that are accounted for already, by the name and topic id of their partition.
	seen map[[2]string]keep.Holding
	// missed has the offsets that count as an UnprovedDeletion already, by the same key.
	missed map[[2]string][]replica.Span
	// allMissed has the copies of the current evidence that have missed a tombstone or a marker, by the same key.
	allMissed map[[2]string][]*model.Missed
	// cleaned has the offsets that countCleaned has looked at, by the same key.
	cleaned map[[2]string]keep.Holding
	// hidden has the offsets that addHidden has accounted for, by partition and producer.
	hidden map[string][]replica.Span
	// grades has the records that the verdict on the current evidence gave each grade.
	grades map[gradeKey]keep.Holding
	// undecided has what the verdict on the current evidence says about records without a proved outcome. unproved has the
	// records that are noted as such, and asked those that are in Unsaved. All have the same key as seen.
	undecided       map[[2]string]undecided
	unproved, asked map[[2]string]keep.Holding
	// losses are those that the verdict on the current evidence reports, by the same key as seen.
	losses map[[2]string][]model.Loss
	// uncleanLeaders has those of all evidence so far, by the same key as seen.
	uncleanLeaders map[[2]string][]uncleanLeader
	// groups returns the commits of the newest inputs.
	groups func(context.Context) *topics.Groups
	// firstMs is where the metadata of the first evidence end, or 0.
	firstMs int64
	// lostForks has the forks in which a verdict reports a loss, and judged the partitions whose verdict is complete.
	lostForks map[forkKey]bool
	judged    map[[2]string]bool
	// The record at a receipt's offset is read while a lost batch is being decoded, so each needs its own buffer.
	decompressors struct{ lost, found *batch.Decompressor }
}

type gradeKey struct {
	partition [2]string
	grade     commitment.Grade
}

// Check compares each of the earlier inputs with the newest. They must be opened for a verdict.
func Check(ctx context.Context, first []*incident.Incident, now *incident.Incident, o Options) *Result {
	x := &check{Options: o, ctx: ctx, now: now.With(onlyLogs), seen: map[[2]string]keep.Holding{}, hidden: map[string][]replica.Span{}}
	x.missed = map[[2]string][]replica.Span{}
	x.unproved = map[[2]string]keep.Holding{}
	x.asked = map[[2]string]keep.Holding{}
	x.uncleanLeaders = map[[2]string][]uncleanLeader{}
	x.groups = now.Groups
	x.cleaned = map[[2]string]keep.Holding{}
	x.lostForks = map[forkKey]bool{}
	x.judged = map[[2]string]bool{}
	x.Fates = map[Fate]int64{}
	x.PriorFates = map[Fate]int64{}
	x.FatesByTopic = map[string]map[Fate]int64{}
	x.commits = map[[2]string][]txns.UnmarkedPart{}
	x.Unverified = map[Doubt]map[string]int64{}
	x.MaxPending = cmp.Or(o.MaxPending, budget.Threshold(int(budget.Memory()/pendingBytes), 64))
	x.decompressors.lost = batch.NewDecompressor(batch.DefaultLimit)
	x.decompressors.found = batch.NewDecompressor(batch.DefaultLimit)
	for i, inc := range first {
		x.evidence = i
		x.judge(inc)
		x.compare(inc.With(onlyLogs))
		x.Finished()
	}
	all := append(slices.Clip(first), now)
	x.Vanished = vanished(all)
	x.splitVanished(all)
	x.Unchecked = lists.Distinct(x.Unchecked)
	x.NotBack = lists.Distinct(x.NotBack)
	return new(x.Result)
}

// vanished returns the names of the recently deleted topics of which no evidence has a directory.
func vanished(evidence []*incident.Incident) (names []string) {
	topics := map[string]string{}
	for _, inc := range evidence {
		for _, t := range inc.VanishedTopics() {
			topics[t.ID] = t.Name
		}
	}
	for i := 0; i < len(evidence) && len(topics) > 0; i++ {
		for _, r := range evidence[i].Refs() {
			if r.TopicID == "" && r.Removal != "" {
				maps.DeleteFunc(topics, func(_, name string) bool { return name == r.Topic })
			}
			delete(topics, r.TopicID)
		}
	}
	return slices.Compact(slices.Sorted(maps.Values(topics)))
}

// onlyLogs turns off everything but reading the ends of the logs and finding their leaders.
func onlyLogs(o *incident.Options) {
	*o = incident.Options{Match: o.Match, Leaders: o.Leaders, Transactions: true, Quick: true, QuickProbeBytes: o.QuickProbeBytes}
}

// judge notes the grades of the verdict, and finds the commits that no marker in their own partition shows.
func (x *check) judge(inc *incident.Incident) {
	for _, e := range inc.Case.Errors {
		if !strings.Contains(e.Path, bundle.Extension+"/") { // what collect could not read never was evidence
			x.Errors = append(x.Errors, e)
		}
	}
	x.grades = map[gradeKey]keep.Holding{}
	x.losses = map[[2]string][]model.Loss{}
	x.undecided = map[[2]string]undecided{}
	x.allMissed = map[[2]string][]*model.Missed{}
	tracer := inc.Tracer(true)
	judge := inc.TransactionJudge(txns.TransactionOptions{})
	var found []txns.UnmarkedPart
	for p := range inc.Partitions(x.ctx) {
		x.Judged(p)
		x.noteGrades(p)
		x.noteFaults(p)
		x.doubtMissed(p)
		x.allMissed[[2]string{p.Name, p.TopicID}] = p.Missed
		x.losses[[2]string{p.Name, p.TopicID}] = p.Losses
		tracer.Add(x.ctx, p)
		tx := judge.Judge(x.ctx, p)
		found = append(found, tx.Committed(p)...)
		x.undecided[[2]string{p.Name, p.TopicID}] = undecidedIn(p, tx)
		release(p)
	}
	for _, u := range append(found, tracer.Finish(x.ctx).Unmarked...) {
		key := [2]string{u.Partition, u.TopicID}
		x.commits[key] = lists.AppendNew(x.commits[key], u)
	}
}

// doubtMissed notes the values that a replica gives up when it fetches the partition again, if they may be lost instead.
func (x *check) doubtMissed(p *model.Partition) {
	key := [2]string{p.Name, p.TopicID}
	for _, m := range p.Missed {
		if !m.MayBeLoss || !m.IsReplica() || x.Skips(p.Topic) {
			continue
		}
		for _, values := range m.Values {
			for _, s := range spans.Gaps(x.missed[key], values.From, values.To) {
				x.doubtIn(p.Topic, UnprovedDeletion, s.To-s.From)
			}
		}
		x.missed[key] = spans.Merge(append(x.missed[key], m.Values...))
	}
}

func (x *check) noteGrades(p *model.Partition) {
	losses := p.AllLosses()
	for _, c := range p.Candidates {
		losses = append(losses, c.Losses...)
	}
	for _, l := range losses {
		if len(l.HeldBy) == 0 {
			continue
		}
		key := gradeKey{[2]string{p.Name, p.TopicID}, l.Committed}
		if x.grades[key] == nil {
			x.grades[key] = keep.Holding{}
		}
		for _, epoch := range l.Epochs {
			x.grades[key].Add(epoch, *l.From, *l.To)
		}
	}
}

// compare goes through the partitions of both inputs, which are in the same order.
func (x *check) compare(first *incident.Incident) {
	refs := x.now.Refs()
	next, stop := iter.Pull(x.now.SomePartitions(x.ctx, func(i int) bool {
		r := &refs[i]
		inService := r.Removal == "" && !r.NameTaken && slices.Contains(r.States, logdir.Live)
		return inService && !x.Skips(r.Topic)
	}))
	defer stop()
	now, _ := next()
	old := first.Refs()
	for p := range first.SomePartitions(x.ctx, func(i int) bool { return !x.Skips(old[i].Topic) }) {
		order := func() int { return cmp.Or(cmp.Compare(now.Topic, p.Topic), cmp.Compare(now.Number, p.Number)) }
		for now != nil && order() < 0 {
			now, _ = next()
		}
		if now != nil && order() == 0 {
			x.partition(p, now)
			release(now)
		} else {
			x.partition(p, nil)
		}
		release(p)
	}
}

func release(p *model.Partition) {
	for _, c := range p.Copies {
		if c.Log != nil {
			c.Log.Release()
		}
	}
}

// partition accounts for the records of old. now is nil if no directory of that name is in service.
func (x *check) partition(old, now *model.Partition) {
	accepted := func() bool { return x.Accepts(x.evidence, old, nil) }
	for _, c := range old.Copies {
		if c.Err != nil && !accepted() {
			x.Errors = append(x.Errors, logdir.PathError{Path: c.Dir, Err: c.Err})
		}
	}
	old.Missed = x.allMissed[[2]string{old.Name, old.TopicID}]
	a := &account{check: x, old: old, now: now, key: [2]string{old.Name, old.TopicID}}
	if now != nil {
		a.leader = now.Ruling.LeaderCopy
		if a.leader == nil && len(now.Live()) == 1 { // of several replicas, the one that is elected may lack records
			a.leader = now.StandIn()
		}
		a.findStranded()
	}
	if a.leader == nil && (now != nil || HasTopic(x.now.Clusters, old.Topic)) {
		if len(keep.Sources(old)) > 0 && !accepted() {
			x.Unchecked = append(x.Unchecked, old.Name)
		}
		return
	}
	a.run()
	if x.FatesByTopic[old.Topic] == nil {
		x.FatesByTopic[old.Topic] = map[Fate]int64{}
	}
	for fate, n := range a.fates {
		if n > 0 {
			x.Fates[fate] += n
			x.FatesByTopic[old.Topic][fate] += n
		}
	}
	// The records may have been sent to a topic of another name.
	settled := a.fates[Restored] > 0 && a.fates[Missing] == 0
	if now == nil && !settled && !accepted() {
		x.NotBack = append(x.NotBack, old.Topic)
	}
}

// HasTopic reports whether the metadata of some cluster have a topic of that name.
func HasTopic(clusters []*model.Cluster, name string) bool {
	for _, cl := range clusters {
		if cl.State == nil || cl.DeletionPending(name) {
			continue
		}
		for _, t := range cl.State.TopicByName(name) {
			if t.RemovedAt < 0 {
				return true
			}
		}
	}
	return false
}

// failed records a read that the check needed.
func (x *check) failed(l *replica.Log, err error) {
	x.Errors = append(x.Errors, logdir.PathError{Path: l.Partition.Dir, Err: fmt.Errorf("the closing check could not read it: %w", err)})
}
