package verdict

import (
	"maps"
	"slices"

	"kafsck/broker"
	"kafsck/diff"
	"kafsck/format/bundle"
	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/needs"
	"kafsck/incident/predict"
	"kafsck/internal/lists"
	"kafsck/replica"
)

// Restart adds up what must be done before and after the stopped brokers start, and checks the order of the starts.
type Restart struct {
	// LoseIfAllDown are the partitions in which a start can truncate records, unless the brokers were running.
	LoseIfAllDown []string
	// OneByOne is the order of the starts after an orderly stop, if two stages are not enough.
	OneByOne []model.BrokerRef
	NodesToStart
	RecordsInDanger
	FileFaults
	TransactionFaults
	OpenQuestions
	Leadership
	Applications
	ClusterFacts
}

// Replica names one replica of a partition.
type Replica struct {
	Partition string
	Broker    int32
}

// DamagedLeader is a replica whose truncation at its damage would also truncate the other replicas.
type DamagedLeader struct {
	Partition string
	Broker    model.BrokerRef
}

// Hanging is a hanging transaction and its partition.
type Hanging struct {
	model.Hanging
	Topic     string
	Partition int32
}

// contest is a partition in which some replicas must not become the leader.
type contest struct{ mayLead, awaited, harmful []int32 }

func (r *Restart) add(p *model.Partition, f *model.Facts, advice *Advice) {
	before := len(r.Exportable)
	r.addPartition(p, f, advice)
	if f.Exportable != nil {
		r.Exportable = append(r.Exportable[:before], *f.Exportable...)
	}
}

// FactsToStore returns the facts of a partition for a shard.
func FactsToStore(p *model.Partition) *model.Facts {
	f := *FactsOf(p)
	if slices.ContainsFunc(p.Copies, func(c *model.Copy) bool { return c.Readable() && c.Log.FromBundle() }) {
		var r Restart
		r.add(p, &f, new(Advise(p)))
		f.Exportable = new(append([]model.RecordRange{}, r.Exportable...))
	}
	return &f
}

func (r *Restart) addPartition(p *model.Partition, f *model.Facts, advice *Advice) {
	if cl := p.Cluster; cl != nil && r.ClusterID == "" {
		r.Release, _ = cl.ReleaseFor(broker.Latest, false)
		r.ClusterID, r.ZooKeeper, r.Dead = cl.ID, cl.UsesZooKeeper(), cl.Dead
		r.RestoredVoters = cl.Quorum.Restored
		r.Observers = lists.SortedKeys(cl.Quorum.Replaced)
		r.NewDisks = lists.Filter(cl.Dead, func(id int32) bool { return cl.Broker(id) != nil })
	}
	if len(f.Voters) > 0 {
		r.Voters, r.DynamicQuorum = f.Voters, f.DynamicQuorum
	}
	r.Stopped = Union(r.Stopped, slices.Concat(f.Stopped, advice.KeepStopped)...)
	r.Unverified, r.Stale = r.Unverified || f.Missing, r.Stale || showsOlderMetadata(p)
	r.OtherCluster.add(p)
	r.Unchecked = sortedIDs(r.Unchecked, f.Unchecked...)
	r.Guessed = r.Guessed || p.Ruling.Guess && len(Parts(p)) > 0
	r.Exposure.Add(p)
	r.addBlocked(p)
	r.Refetches.add(p)
	differences := Differences(p)
	r.addOwnLogs(p, f, differences)
	isRefetched := r.addLateStarts(p, f)
	r.addAbsentReplicas(p)
	r.addHidden(p)
	r.MayHaveCrashed = Union(r.MayHaveCrashed, f.MayHaveCrashed...)
	if f.LosesIfAllDown {
		r.LoseIfAllDown = append(r.LoseIfAllDown, p.Name)
	}
	r.Unkept = append(r.Unkept, f.Unkept...)
	r.Trusted = Union(r.Trusted, f.Trusted...)
	if p.Ruling.Leader != nil {
		if r.Leads == nil {
			r.Leads = map[int32]int{}
		}
		r.Leads[p.Ruling.Leader.ID]++
	}
	if f.NeedsElection {
		r.NeedsUnclean = r.NeedsUnclean || NeedsUncleanElection(p)
		r.Elections = append(r.Elections, predict.ElectedPartition{Name: p.Name, Topic: p.Topic, Number: p.Number})
	}
	x := contest{f.MayLead, f.Awaited, f.Harmful}
	if len(x.harmful) > 0 && !slices.ContainsFunc(r.contested, x.equal) {
		r.contested = append(r.contested, x)
	}
	if len(f.MayLead) > 0 {
		r.leaderless = append(r.leaderless, x)
	}
	r.StartsEmpty = r.StartsEmpty || f.StartsEmpty
	for _, id := range f.NoDirectory {
		r.NoDirectory = append(r.NoDirectory, Replica{p.Name, id})
	}
	if len(f.ShortISR) > 0 && !slices.ContainsFunc(r.shortISRs, func(isr []int32) bool { return slices.Equal(isr, f.ShortISR) }) {
		r.shortISRs = append(r.shortISRs, f.ShortISR)
	}
	r.LacksKeys = r.LacksKeys || slices.ContainsFunc(differences, func(d *model.Divergence) bool { return d.Kind == diff.RecordLoss })
	r.AwaitsTruncation = r.AwaitsTruncation || awaitsTruncation(p, f, differences)
	if len(f.Forked) > 0 {
		r.Plan.Planned, r.Damaged, r.Forked = true, Union(r.Damaged, f.Forked...), Union(r.Forked, f.Forked...)
	}
	r.DamagedLeaders = append(r.DamagedLeaders, damagedLeaders(p, f)...)
	for _, k := range p.Known.Losses {
		for _, g := range k.Loss.Groups {
			if g.WillSkip {
				r.readers = append(r.readers, g.Group)
			}
		}
	}
	for i := range p.Losses {
		r.addLoss(p, f, &p.Losses[i])
	}
	_, awaited := AwaitedLeader(p)
	for i := range awaited {
		r.addLoss(p, f, &awaited[i])
	}
	if AwaitsExtension(p) {
		return
	}
	for _, h := range p.Hanging {
		if r.Hanging = append(r.Hanging, Hanging{h, p.Topic, p.Number}); h.Committed {
			first := rangeOf(p, h.First+h.Deleted, h.First+h.Deleted+1)
			first.Records = h.Records
			r.addUnsaved(p, first, h.Holder)
		}
	}
	for _, u := range UnprovedOf(p) {
		last := rangeOf(p, u.Last, u.Last+1, u.LastEpoch)
		last.Records = 1
		last.Holders = []model.BrokerRef{u.Holder}
		holder := p.CopyOf(u)
		last.InBundle = holder != nil && holder.Log.Lacks(u.First, u.Last+1, bundle.Records) != nil
		r.Unproved = append(r.Unproved, last)
		r.HidesUnproved = r.HidesUnproved || u.IsHidden
	}
	r.addFindings(lists.Without(p.Findings, func(x finding.Finding) bool {
		aborted := x.Code == finding.HangingTransaction && slices.ContainsFunc(p.Hanging, func(h model.Hanging) bool { return h.First == x.At.From })
		hasOwnSteps := x.Code == finding.ProducerBlocked || x.Code == finding.TransactionPartlyVisible || mayHang(x)
		isCovered := aborted || hasOwnSteps || (isRefetched && (x.Code == finding.OldestSegmentRemoved || x.Code == finding.LogStartsDiffer))
		return isCovered || (Repeats(p, &x) && !check.Planned(&x))
	}))
	if slices.ContainsFunc(p.Findings, mayHang) {
		r.MayHang = append(r.MayHang, predict.ElectedPartition{Name: p.Name, Topic: p.Topic, Number: p.Number})
	}
}

// UnprovedOf leaves out Kafka's own topics, whose records are never sent again.
func UnprovedOf(p *model.Partition) []model.Unproved {
	if IsInternal(p.Topic) {
		return nil
	}
	return p.Unproved
}

func mayHang(f finding.Finding) bool {
	return f.Code == finding.HangingTransaction && f.Severity == finding.Warning
}

func damagedLeaders(p *model.Partition, f *model.Facts) (list []DamagedLeader) {
	for _, b := range f.Stopped {
		leads := p.Ruling.Leader != nil && p.Ruling.Leader.Name == b.Name
		if hasDamagedBytes(p, b) && (leads || slices.Contains(f.MayLead, b.ID)) {
			list = append(list, DamagedLeader{p.Name, b})
		}
	}
	return list
}

func (c contest) equal(o contest) bool {
	return slices.Equal(c.mayLead, o.mayLead) && slices.Equal(c.awaited, o.awaited) && slices.Equal(c.harmful, o.harmful)
}

// WaitingFor counts the partitions that may have no leader until some of the given brokers have started.
func (r *Restart) WaitingFor(brokers []model.BrokerRef) (partitions int) {
	waits := isOneOf(brokers)
	for _, c := range r.leaderless {
		if len(lists.Without(c.mayLead, waits)) == 0 || slices.ContainsFunc(c.awaited, waits) {
			partitions++
		}
	}
	return partitions
}

func (r *Restart) addLoss(p *model.Partition, f *model.Facts, l *model.Loss) {
	r.BeginsAgain = r.BeginsAgain || l.IsOfAllDisks()
	if l.Uncopied && l.Counts() {
		r.Uncopied = append(r.Uncopied, rangeOf(p, *l.From, *l.To, l.Epochs...))
	}
	extended := f.Extend && len(f.Running) == 0 && p.AwaitsStart(l) && !endsAfterLiveLogs(p, l) &&
		slices.ContainsFunc(l.Copies, func(c model.CopyRef) bool {
			return c.State == replica.Live && !slices.Contains(f.Unextended, c.Broker)
		})
	for _, g := range l.Groups {
		if l.Counts() && !extended && LossClass(p, l) != Repairable {
			r.readers = append(r.readers, g.Group)
		}
	}
	switch {
	case !l.Counts() || extended:
	case LossClass(p, l) == Repairable:
		r.Plan.Planned, r.Damaged = true, Union(r.Damaged, p.LossBaseline().Broker)
	default:
		for piece := range model.Pieces([]model.Loss{*l}) {
			if piece.From != nil && piece.To != nil {
				x := rangeOf(p, *piece.From, *piece.To, piece.Epochs...)
				x.Records = CountOf(p.Topic, piece).Records
				r.addUnsaved(p, x, lists.Without(piece.HeldBy, model.BrokerRef.IsRemoteTier)...)
			}
		}
	}
}

func (r *Restart) addUnsaved(p *model.Partition, x model.RecordRange, holders ...model.BrokerRef) {
	if len(holders) == 0 {
		return
	}
	x.Holders = holders
	x.Internal = IsInternal(p.Topic)
	x.Intact = slices.ContainsFunc(holders, func(b model.BrokerRef) bool { return !hasDamagedBytes(p, b) })
	r.ToSave = append(r.ToSave, x)
	isExportable := slices.ContainsFunc(p.Copies, func(c *model.Copy) bool {
		if !c.Readable() || !slices.Contains(holders, c.Broker) {
			return false
		}
		hangs := slices.ContainsFunc(p.Hanging, func(h model.Hanging) bool { return h.First+h.Deleted == x.From && len(x.Epochs) == 0 })
		return (hangs || c.Log.FromBundle()) && c.Log.Lacks(x.From, x.To, bundle.Records) == nil
	})
	if isExportable {
		r.Exportable = append(r.Exportable, x)
	}
	r.Unsaved = Union(r.Unsaved, holders...)
}

// endsAfterLiveLogs reports whether only a -delete directory has the end of a loss. An extension stops at the longest
// live log, so the rest has to be exported.
func endsAfterLiveLogs(p *model.Partition, l *model.Loss) bool {
	live := p.ReadableLive()
	return l.To != nil && len(live) > 0 && slices.ContainsFunc(l.Copies, func(c model.CopyRef) bool { return c.State == replica.Delete }) &&
		!slices.ContainsFunc(live, func(c *model.Copy) bool { return c.Log.LogEndOffset >= *l.To })
}

func (r *Restart) addFindings(list []finding.Finding) {
	for i := range list {
		f := &list[i]
		if !IsOptionalRepair(f) {
			r.Plan.Add(f)
		}
		switch {
		case f.Listed, check.Has(f.Code, check.Irreversible):
		case f.Code == finding.PartitionMarkedFailed:
			r.FailedPartitions = append(r.FailedPartitions, *f)
		case check.Planned(f) && !IsOptionalRepair(f):
			r.Damaged = Union(r.Damaged, BrokerNamed(f.At.Broker)...)
		case f.Code == finding.EpochFileMalformed, f.Code == finding.EpochFileLacksRemote:
			r.Blocking = append(r.Blocking, *f)
		case f.Severity > finding.Note:
			if r.UnrepairedCount++; !slices.ContainsFunc(r.Unrepaired, func(old finding.Finding) bool { return old.Code == f.Code }) {
				r.Unrepaired = append(r.Unrepaired, *f)
			}
		}
	}
}

// IsOptionalRepair reports whether a finding is a warning about something that Kafka heals or ignores.
func IsOptionalRepair(f *finding.Finding) bool {
	return f.Severity == finding.Warning && needs.ExceptionOf(f.Code) != 0 && needs.Of(f) == needs.None
}

// detach lets a copy of a Restart take further findings, and leave the original as it is.
func (r *Restart) detach() {
	r.Plan.damaged = maps.Clone(r.Plan.damaged)
	for _, list := range []*[]finding.Finding{&r.Blocking, &r.NodeFaults, &r.Failed, &r.Unrepaired} {
		*list = slices.Clip(*list)
	}
}

// addNodeFindings adds findings that belong to no partition. Topics that were set aside do not block a start.
func (r *Restart) addNodeFindings(list []finding.Finding) {
	for i := range list {
		if f := &list[i]; f.Code == finding.StartFailed {
			r.Failed = append(r.Failed, *f)
		} else if f.Severity >= finding.Damage && !check.Planned(f) && f.Code != finding.TopicsSetAside {
			r.Blocking = append(r.Blocking, *f)
		} else if f.Code != finding.TopicsSetAside {
			if needs.Of(f) > needs.Start || (check.Planned(f) && !IsOptionalRepair(f)) {
				r.NodeFaults = append(r.NodeFaults, *f)
			}
			r.addFindings(list[i : i+1])
		}
	}
}

// RisksElection reports whether stopping the given brokers stops the entire ISR of a partition in which an ISR member
// lacks committed records. FactsOf assumes that such a partition keeps its leader, so its result cannot be used to
// check the restart.
func (r *Restart) RisksElection(stopped []model.BrokerRef) bool {
	runs := func(id int32) bool {
		return !slices.Contains(stopped, BrokerRefs(id)[0]) && !slices.Contains(r.Dead, id)
	}
	return slices.ContainsFunc(r.shortISRs, func(isr []int32) bool { return !slices.ContainsFunc(isr, runs) })
}

// StartOrder splits the stopped brokers into those that start first, and those that must wait until the others
// lead. ok is false if no such order keeps a harmful replica from being elected.
func (r *Restart) StartOrder() (first, later []model.BrokerRef, ok bool) {
	if len(r.OneByOne) > 0 {
		return r.OneByOne[:1:1], slices.Clip(r.OneByOne[1:]), true
	}
	// A controller's own server.properties may allow unclean elections, so it is best if all harmful replicas wait.
	for _, onlyElectable := range []bool{false, true} {
		first, later = nil, nil
		for _, b := range r.Stopped {
			if slices.ContainsFunc(r.contested, func(c contest) bool {
				return slices.Contains(c.harmful, b.ID) && (!onlyElectable || slices.Contains(c.mayLead, b.ID))
			}) {
				later = append(later, b)
			} else {
				first = append(first, b)
			}
		}
		if r.electsSafelyWithout(later) {
			return first, later, true
		}
	}
	return nil, nil, false
}

// electsSafelyWithout reports whether every contested partition gets a harmless leader while the waiting brokers stay
// down.
func (r *Restart) electsSafelyWithout(waiting []model.BrokerRef) bool {
	waits := isOneOf(waiting)
	for _, c := range r.contested {
		electable := lists.Without(c.mayLead, waits)
		harmful := slices.ContainsFunc(electable, func(id int32) bool { return slices.Contains(c.harmful, id) })
		if len(electable) == 0 || harmful || slices.ContainsFunc(c.awaited, waits) {
			return false
		}
	}
	return len(waiting) == 0 || r.HasQuorumWithout(waits)
}

// isOneOf returns a function that reports whether an id is that of one of the brokers.
func isOneOf(brokers []model.BrokerRef) func(id int32) bool {
	return func(id int32) bool {
		return slices.ContainsFunc(brokers, func(b model.BrokerRef) bool { return b.ID == id })
	}
}

// HasQuorumWithout reports whether a majority of the controllers is up, not counting dead ones, observers and those for
// which down returns true.
func (r *Restart) HasQuorumWithout(down func(id int32) bool) bool {
	up := lists.Without(r.Voters, func(id int32) bool {
		isDead := slices.Contains(r.Dead, id) && !slices.Contains(r.RestoredVoters, id)
		return down(id) || isDead || slices.Contains(r.Observers, id)
	})
	return len(r.Voters) == 0 || 2*len(up) > len(r.Voters)
}
