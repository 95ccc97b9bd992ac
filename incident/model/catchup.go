package model

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"kafsck/broker"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/replica"
)

// CatchupOptions select the followers to predict, and the Kafka release whose truncation rules apply.
type CatchupOptions struct {
	// Follower is the id of the broker that is about to rejoin. If it is nil, all followers among the inputs are
	// predicted.
	Follower *int32
	Version  broker.Version
	// VersionGiven is set if the user chose Version. Otherwise Cluster.ReleaseFor chooses the release.
	VersionGiven bool
}

// FollowerState says whether a follower already has a replica of the partition, and of which kind.
type FollowerState string

// The values of FollowerState.
const (
	FollowerLive FollowerState = "live"
	// FollowerFuture is a -future directory, which is filled from the broker's own replica.
	FollowerFuture FollowerState = "future"
	// FollowerEmpty means that the broker's disks are among the inputs but have no replica of the partition.
	FollowerEmpty FollowerState = "empty"
	// FollowerAbsent means that the broker's disks are not among the inputs. It is treated as empty, which gives an
	// upper bound for what it must fetch.
	FollowerAbsent FollowerState = "absent"
)

// FollowerCatchup predicts what one replica truncates and fetches to reach its leader's log end. It keeps no
// reference to a log, so many of them fit in memory.
type FollowerCatchup struct {
	// Extend is set if the truncation can be prevented by extending the shorter replicas before the brokers start.
	Extend bool
	// Known is set if the --known files list every loss of the partition.
	Known bool

	Partition, Topic, TopicID string
	Number                    int32
	Leader                    BrokerRef
	LeaderWhy                 string
	Guess                     bool // set if the leader was guessed
	Follower                  BrokerRef
	State                     FollowerState
	Dir                       string // the follower's partition directory; empty if it has none
	LogDir                    string // the log directory that contains Dir; empty if unknown
	LogStart, LogEnd          int64  // the follower's offsets before it truncates
	Bytes                     int64  // the size of its .log files before it truncates
	// CutByStart is the range of offsets that the broker truncates when it starts, before it contacts the leader.
	// It is usually empty. The byte counts in Catchup include it.
	CutByStart replica.Span
	How        broker.Cut
	broker.Catchup
	// Lost lists the records that the follower truncates and that the leader does not have. It needs
	// Options.Compare.
	Lost []GoneRecords
}

// Truncates reports whether the follower removes any offsets from the end of its log.
func (f *FollowerCatchup) Truncates() bool { return f.TruncateTo < f.LogEnd }

// CatchupUntold names a partition whose catch-up cannot be predicted, and gives the reason.
type CatchupUntold struct {
	Partition, TopicID, Why string
	Alone                   bool // the inputs have at most one live replica of the partition
}

// Catchups predicts what each follower of the partition truncates and fetches after its start. If that cannot be
// predicted, untold says why. Failed reads are added to p.Errors.
func (p *Partition) Catchups(ctx context.Context, opt CatchupOptions) (list []FollowerCatchup, untold *CatchupUntold) {
	if p.Ruling.Removed || len(p.Live()) == 0 && !p.has(replica.Future) {
		return nil, nil
	}
	opt.Version, _ = p.Cluster.ReleaseFor(opt.Version, opt.VersionGiven)
	list = p.moves(ctx, opt)
	leader, why, guess := p.fetchSource()
	if leader == nil {
		if opt.Follower != nil && !p.concerns(*opt.Follower) {
			return list, nil
		}
		if opt.Follower != nil && p.Ruling.Leader != nil && p.Ruling.Leader.ID == *opt.Follower {
			return list, nil // the selected broker is the leader, so it has nothing to fetch
		}
		return list, p.untold(why)
	}
	lead, offline, err := p.leading(ctx, leader, opt.Version)
	if err != nil {
		return list, p.unreadable(leader, err)
	}
	if offline != "" {
		return list, p.untold("broker " + leader.Broker.Name + " would be the leader, but cannot load this partition: " + offline)
	}
	from := extentsOf(leader.Log, true)
	for _, c := range p.followers(leader, opt) {
		f := FollowerCatchup{Partition: p.Name, Topic: p.Topic, TopicID: p.TopicID, Number: p.Number,
			Leader: leader.Broker, LeaderWhy: why, Guess: guess, Follower: c.ref, State: c.state, Extend: p.NeedsExtension(), Known: p.OnlyKnownLosses()}
		if c.copy != nil && leader == p.Ruling.LeaderCopy && InSync(p, c.copy) {
			f.setInSync(c.copy)
		} else if err = f.predict(ctx, opt.Version, lead, from, c.copy); err == nil && c.copy != nil {
			err = f.lose(p.lossesIf(leader), c.copy)
		}
		if err != nil {
			return nil, p.unreadable(leader, err)
		}
		if c.state == FollowerEmpty && len(c.dirs) == 1 {
			f.LogDir = c.dirs[0].Path
		}
		list = append(list, f)
	}
	return list, nil
}

// unreadable adds a failed read to p.Errors, and returns it as the reason why nothing can be predicted.
func (p *Partition) unreadable(c *Copy, err error) *CatchupUntold {
	p.ReadFailed(c.Dir, err)
	return p.untold("a copy could not be read: " + err.Error())
}

// untold says why the catch-up of the partition's followers cannot be predicted.
func (p *Partition) untold(why string) *CatchupUntold {
	return &CatchupUntold{p.Name, p.TopicID, why, len(p.Live()) < 2}
}

func (p *Partition) has(s replica.State) bool {
	return slices.ContainsFunc(p.Copies, func(c *Copy) bool { return c.State == s })
}

// concerns reports whether a broker has a replica of the partition on its disks, or is assigned one.
func (p *Partition) concerns(id int32) bool {
	return p.liveOf(id) != nil || len(p.Changes) > 0 && slices.Contains(lists.Last(p.Changes).Replicas, id)
}

// fetchSource returns the replica that the followers fetch from. That is normally the leader. Without a leader, it
// is the first assigned replica that the controller may elect. After a crash, it is the shortest replica that may
// be elected.
func (p *Partition) fetchSource() (c *Copy, why string, guess bool) {
	r := &p.Ruling
	switch crash := p.PendingCrash(); {
	case crash != nil && crash.Shortest != nil:
		return p.LossBaseline(), "all in-sync replicas crashed; broker " + crash.Shortest.Name + " has the shortest log that Kafka may elect", len(crash.MayLead) > 1
	case r.LeaderCopy.Readable():
		return r.LeaderCopy, r.Why, r.Guess
	case r.Leader != nil:
		return nil, cmp.Or(r.Reason, "the leader, broker "+r.Leader.Name+", has no readable replica among these inputs"), r.Guess
	case len(p.Changes) > 0 && !p.Stale:
		replicas := lists.Last(p.Changes).Replicas
		eligible := lists.Without(replicas, func(id int32) bool { return !slices.Contains(r.Eligible, id) })
		for _, id := range append(eligible, replicas...) {
			if !slices.Contains(r.MayLead, id) {
				continue
			}
			if c := p.liveOf(id); c.Readable() {
				return c, fmt.Sprintf("%s; broker %d is the first eligible replica among these inputs", r.Why, id), true
			}
		}
	}
	return nil, cmp.Or(r.Reason, r.Why, "no leader"), false
}

func (p *Partition) liveOf(id int32) *Copy {
	for _, c := range p.Live() {
		if c.Broker.Is(id) {
			return c
		}
	}
	return nil
}

// leading returns the state that c has as the leader. The current leader is assumed to be running with its log as
// it is. Any other broker must start first, which may truncate its log.
func (p *Partition) leading(ctx context.Context, c *Copy, v broker.Version) (s broker.State, offline string, err error) {
	if p.leadsByMetadata(c) {
		s, offline = StateOf(c, v)
	} else if s, offline, err = AfterStart(ctx, c, v); err != nil {
		return s, "", err
	}
	return broker.BecomeLeader(s, LeadingEpoch(p, c)), offline, nil
}

// leadsByMetadata reports whether the cluster state names the replica's broker as the leader, and that broker has
// not crashed.
func (p *Partition) leadsByMetadata(c *Copy) bool {
	return len(p.Changes) > 0 && !p.Stale && lists.Last(p.Changes).Leader == c.Broker.ID && p.PendingCrash() == nil
}

// LeadingEpoch returns the leader epoch that a replica has if it leads: the current epoch for the current leader,
// and otherwise the next one.
func LeadingEpoch(p *Partition, c *Copy) int32 {
	next := int32(-1)
	for _, x := range p.ReadableLive() {
		next = max(next, x.Log.LatestEpoch()+1, x.Log.Loaded.Latest()+1)
	}
	if last := lists.LastOrNil(p.Changes); last != nil && !p.Stale {
		next = last.LeaderEpoch
		if !p.leadsByMetadata(c) {
			next++
		}
	}
	return next
}

// followed describes one follower. copy is nil if the broker has no replica yet.
type followed struct {
	ref   BrokerRef
	state FollowerState
	copy  *Copy
	dirs  []*logdir.LogDir // the broker's log directories, if it has no replica yet
}

// followers returns the live replicas other than the leader, and the brokers that are assigned a replica but do not
// have one. It leaves out copies that could not be read; those are in p.Errors.
func (p *Partition) followers(leader *Copy, opt CatchupOptions) (out []followed) {
	wanted := func(b BrokerRef) bool {
		return b != leader.Broker && (opt.Follower == nil || b.Known && b.ID == *opt.Follower)
	}
	for _, c := range p.ReadableLive() {
		if wanted(c.Broker) {
			out = append(out, followed{ref: c.Broker, state: FollowerLive, copy: c})
		}
	}
	if len(p.Changes) == 0 || p.Stale {
		return out
	}
	for _, id := range lists.Last(p.Changes).Replicas {
		ref := NodeRef(id)
		if !wanted(ref) || p.liveOf(id) != nil {
			continue
		}
		switch b := p.Cluster.Broker(id); {
		case b != nil:
			out = append(out, followed{ref: ref, state: FollowerEmpty, dirs: b.Dirs})
		case opt.Follower != nil:
			out = append(out, followed{ref: ref, state: FollowerAbsent})
		}
	}
	return out
}

// moves predicts the catch-up of the -future directories. Each one fetches from the live replica on its own broker,
// by the same rules as a follower (ReplicaAlterLogDirsThread).
func (p *Partition) moves(ctx context.Context, opt CatchupOptions) (out []FollowerCatchup) {
	for c := range p.ReadableCopies {
		if c.State != replica.Future || opt.Follower != nil && c.Broker.ID != *opt.Follower {
			continue
		}
		at := slices.IndexFunc(p.Live(), func(x *Copy) bool { return x.Broker == c.Broker && x.Readable() })
		if at < 0 {
			continue
		}
		own := p.Live()[at]
		f := FollowerCatchup{Partition: p.Name, Topic: p.Topic, TopicID: p.TopicID, Number: p.Number,
			Leader: own.Broker, LeaderWhy: "the broker's own replica in " + own.Dir, Follower: c.Broker, State: FollowerFuture}
		source, _, err := AfterStart(ctx, own, opt.Version)
		if err == nil {
			err = f.predict(ctx, opt.Version, source, extentsOf(own.Log, true), c)
		}
		if err != nil {
			p.ReadFailed(c.Dir, err)
			continue
		}
		out = append(out, f)
	}
	return out
}

// predict fills in what the follower truncates and fetches. c is nil if it has no replica yet.
func (f *FollowerCatchup) predict(ctx context.Context, v broker.Version, lead broker.State, from broker.Extents, c *Copy) (err error) {
	mine, own, offline := broker.State{Broker: f.Follower.ID}, broker.Extents{}, ""
	before := mine // the state before the broker starts
	own.Find = func(int64) (broker.Place, bool, error) { return broker.Place{}, false, nil }
	if c != nil {
		before, _ = StateOf(c, v)
		if mine, offline, err = AfterStart(ctx, c, v); err != nil {
			return err
		}
		own = extentsOf(c.Log, false)
		f.Dir, f.LogDir = c.Dir, c.Log.Partition.LogDir.Path
	}
	f.LogStart, f.LogEnd = mine.LogStart, before.LogEnd
	f.CutByStart = replica.Span{From: min(mine.LogEnd, before.LogEnd), To: before.LogEnd}
	for _, s := range own.Segments {
		f.Bytes += s.Bytes
	}
	if offline != "" {
		f.Catchup = broker.Catchup{Way: broker.Stuck, Why: "its broker cannot load this partition: " + offline, TruncateTo: f.LogEnd, FetchFrom: f.LogEnd, FetchTo: lead.LogEnd,
			FirstBatch: -1, FirstSegment: f.LogStart, LogStart: f.LogStart, StuckAt: f.LogEnd, EmptyDeleted: -1, KeptBytes: f.Bytes}
		return nil
	}
	t := broker.Truncate(v.Era(), lead, mine)
	f.How = t.How
	// Count what the broker's start truncates as part of the discarded bytes.
	mine.LogEnd = max(mine.LogEnd, before.LogEnd)
	f.Catchup, err = broker.PlanCatchup(lead, mine, from, own, t)
	return err
}

// setInSync describes a follower that has nothing to discard or fetch.
func (f *FollowerCatchup) setInSync(c *Copy) {
	l := c.Log
	f.Dir, f.LogDir, f.LogStart, f.LogEnd, f.Bytes = c.Dir, l.Partition.LogDir.Path, l.LogStartOffset, l.LogEndOffset, l.Bytes
	f.CutByStart = replica.Span{From: f.LogEnd, To: f.LogEnd}
	f.Catchup = broker.Catchup{Way: broker.InSync, TruncateTo: f.LogEnd, FetchFrom: f.LogEnd, FetchTo: f.LogEnd,
		FirstBatch: -1, FirstSegment: f.LogStart, LogStart: f.LogStart, StuckAt: -1, EmptyDeleted: -1, KeptBytes: f.Bytes}
}

// lossesIf returns the losses with the given replica as leader.
func (p *Partition) lossesIf(leader *Copy) []Loss {
	if p.LossBaseline() == leader {
		return p.Losses
	}
	for candidate := range lists.Pointers(p.Candidates) {
		if candidate.Leader == leader.Broker {
			return candidate.Losses
		}
	}
	return nil
}

// lose sets f.Lost to the records that the follower truncates and that the leader does not have.
func (f *FollowerCatchup) lose(losses []Loss, c *Copy) error {
	t := broker.Truncation{To: f.TruncateTo, Rebuild: f.Way == broker.Rebuild}
	spans, err := DroppedOffsets(c, broker.State{LogEnd: f.LogEnd}, t)
	if err == nil && len(losses) > 0 {
		f.Lost, err = LossesWith(losses, c, spans)
	}
	return err
}
