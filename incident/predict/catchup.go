package predict

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"

	"kafsck/broker"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// Rates are the limits on replication, in bytes per second. 0 means no limit.
type Rates struct {
	// Throttle and LeaderThrottle are follower.replication.throttled.rate and leader.replication.throttled.rate on
	// every broker. All partitions that a broker fetches share the first, and all that it serves share the second. Move
	// is replica.alter.log.dirs.io.max.bytes.per.second.
	Throttle, LeaderThrottle, Move float64
	// Write is how fast producers write to all lagging partitions of one follower together; it is spread evenly over
	// them. WriteOf gives that rate for single partitions, by name.
	Write   float64
	WriteOf map[string]float64
	// DeleteDelay is file.delete.delay.ms.
	DeleteDelay time.Duration
	// InForce are the throttles in the metadata. They apply where the fields above give no rate.
	InForce *RatesInForce
}

// CatchupPlan says how long all followers take to catch up, and how much disk space they need.
type CatchupPlan struct {
	Rates     Rates
	Followers []TimedCatchup // by follower, then partition; moves between disks last
	Brokers   []BrokerCatchup
	Untold    []model.CatchupUntold
	// CommandConfig is the file with client properties that the throttle commands get, or "".
	CommandConfig string
}

// TimedCatchup is the catch-up of one replica, with the time that it takes.
type TimedCatchup struct {
	model.FollowerCatchup
	// Write is the rate at which the leader's log grows, in bytes per second.
	Write float64
	// Seconds is the time until the replica has caught up. It is +Inf if it never does, and NaN if no throttle limits
	// it, because the time is then unknown.
	Seconds float64
	// early is the number of bytes fetched by the time the file delete delay is over.
	early float64
}

// Never reports whether the replica does not catch up.
func (t *TimedCatchup) Never() bool { return math.IsInf(t.Seconds, 1) }

// BrokerCatchup is the total of one broker, or of the moves between its disks.
type BrokerCatchup struct {
	Follower model.BrokerRef
	Moves    bool
	Absent   bool // its disks are not among the inputs
	// Replicas counts the replicas by how they catch up. Truncated counts those that truncate their log.
	Replicas  map[broker.Way]int
	Truncated int
	// FetchBytes is how much the broker fetches. CutBytes and DeletedBytes are how much it discards.
	FetchBytes, CutBytes, DeletedBytes int64
	Write                              float64
	Seconds                            float64 // the time of the slowest replica that is not stuck; see TimedCatchup.Seconds
	// Rate and LeaderRate are the throttles of the broker and of its slowest leader, in bytes per second; 0 means none.
	// InForce is set if one of them comes from the metadata.
	Rate, LeaderRate float64
	InForce          bool
	// Lost counts the records that the replicas discard and that their leaders lack, by whether they were committed.
	Lost  map[commitment.Grade]int64
	Never int // the number of replicas whose throttle is too low to catch up
	Needs []Need
	Dirs  []DirSpace
}

// Size is how many replicas there are.
func (b *BrokerCatchup) Size() int {
	n := 0
	for _, x := range b.Replicas {
		n += x
	}
	return n
}

// Need is a throttle that is too low. It must be above Rate, in bytes per second.
type Need struct {
	Side   string // "follower", "leader" or "move"
	Broker model.BrokerRef
	Rate   float64
	// AtTwice is the time in seconds if every throttle that is too low is raised to twice its Rate.
	AtTwice float64
}

// DirSpace is the room that the .log files of a log directory take, in bytes.
type DirSpace struct {
	Path             string // "" if unknown
	Now, Peak, After int64
	// Grows is set if new data arrive for an unknown time. Peak and After are then lower bounds.
	Grows bool
}

// PlanCatchups predicts the time and the disk space that the followers need at the given rates.
func PlanCatchups(list []model.FollowerCatchup, untold []model.CatchupUntold, r Rates) *CatchupPlan {
	p := &CatchupPlan{Rates: r, Untold: untold}
	slices.SortStableFunc(list, func(a, b model.FollowerCatchup) int { return byFollower(&a, &b) })
	lagging := map[model.BrokerRef]int{} // counts the lagging partitions that have no write rate of their own
	for l := range lists.Pointers(list) {
		if _, named := r.WriteOf[l.Partition]; !named && needsTime(l) && l.State != model.FollowerFuture {
			lagging[l.Follower]++
		}
	}
	for _, f := range list {
		t := TimedCatchup{FollowerCatchup: f, Seconds: math.NaN()}
		if needsTime(&f) {
			if w, named := r.WriteOf[f.Partition]; named {
				t.Write = w
			} else {
				t.Write = r.Write / float64(max(lagging[f.Follower], 1))
			}
		}
		p.Followers = append(p.Followers, t)
	}
	p.time(nil)
	p.total()
	return p
}

// needsTime reports whether a follower has anything to fetch.
func needsTime(f *model.FollowerCatchup) bool { return f.FetchBytes > 0 }

// link identifies one throttle: a broker, and the side of replication that it limits.
type link struct {
	side   string
	broker model.BrokerRef
}

func (r *Rates) of(l link) float64 {
	if rate := r.given(l.side); rate > 0 {
		return rate
	}
	if rate := r.InForce.rate(l); rate > 0 {
		return rate
	}
	return math.Inf(1)
}

// given returns the rate that the user asked for, or 0.
func (r *Rates) given(side string) float64 {
	return map[string]float64{"follower": r.Throttle, "leader": r.LeaderThrottle, "move": r.Move}[side]
}

// links returns the throttles that limit a replica. A throttle from the metadata applies only to the replicas that its
// list names.
func (r *Rates) links(f *model.FollowerCatchup) []link {
	if f.State == model.FollowerFuture {
		return []link{{"move", f.Follower}}
	}
	return lists.Filter([]link{{"follower", f.Follower}, {"leader", f.Leader}}, func(l link) bool { return r.given(l.side) > 0 || r.InForce.lists(l, f.Topic, f.Number) })
}

// time computes how long each replica takes while all share the throttles. raised overrides the rates of some
// throttles.
func (p *CatchupPlan) time(raised map[link]float64) {
	index := map[link]int{}
	var budgets []float64
	var flows []broker.Flow
	var of []*TimedCatchup
	for t := range lists.Pointers(p.Followers) {
		if !needsTime(&t.FollowerCatchup) {
			t.Seconds = 0
			continue
		}
		flow := broker.Flow{Bytes: t.FetchBytes, Write: t.Write}
		limited := false
		for _, l := range p.Rates.links(&t.FollowerCatchup) {
			n, known := index[l]
			if !known {
				n = len(budgets)
				index[l] = n
				budgets = append(budgets, cmp.Or(raised[l], p.Rates.of(l)))
			}
			flow.Through = append(flow.Through, n)
			limited = limited || !math.IsInf(budgets[n], 1)
		}
		slices.Sort(flow.Through)
		if !limited {
			t.Seconds, t.early = math.NaN(), float64(t.FetchBytes)
			continue
		}
		flows, of = append(flows, flow), append(of, t)
	}
	for i, a := range broker.CatchUpTimes(flows, budgets, p.Rates.DeleteDelay.Seconds()) {
		of[i].Seconds, of[i].early = a.Seconds, a.Fetched
	}
	for t := range lists.Pointers(p.Followers) {
		if t.Way == broker.Stuck {
			t.Seconds = math.Inf(1)
		}
	}
	p.chainMoves()
}

// chainMoves delays each move between disks until the replica that it copies has caught up itself.
func (p *CatchupPlan) chainMoves() {
	type key struct {
		broker    model.BrokerRef
		partition string
		id        string
	}
	own := map[key]float64{}
	for t := range lists.Pointers(p.Followers) {
		k := key{t.Follower, t.Partition, t.TopicID}
		if t.State != model.FollowerFuture {
			own[k] = t.Seconds
		} else if s, known := own[k]; known && s > t.Seconds {
			t.Seconds = s
		}
	}
}

// total adds up the replicas of each follower. Moves between disks get a total of their own.
func (p *CatchupPlan) total() {
	for t := range lists.Pointers(p.Followers) {
		moves := t.State == model.FollowerFuture
		n := len(p.Brokers)
		if n == 0 || p.Brokers[n-1].Follower != t.Follower || p.Brokers[n-1].Moves != moves {
			p.Brokers = append(p.Brokers, BrokerCatchup{Follower: t.Follower, Moves: moves, Replicas: map[broker.Way]int{}, Lost: map[commitment.Grade]int64{}})
			n++
		}
		b := &p.Brokers[n-1]
		b.Absent = b.Absent || t.State == model.FollowerAbsent
		b.Replicas[t.Way]++
		if t.Truncates() {
			b.Truncated++
		}
		b.FetchBytes += t.FetchBytes
		b.CutBytes += t.CutBytes
		b.DeletedBytes += t.DeletedBytes
		b.Write += t.Write
		for gone := range lists.Pointers(t.Lost) {
			b.Lost[gone.Committed] += gone.Records
		}
		p.limit(b, t)
		if t.Way == broker.Stuck {
			continue // no throttle would help a stuck replica
		}
		b.Seconds = math.Max(b.Seconds, t.Seconds) // unlike max, it prefers "never" (+Inf) to "unknown" (NaN)
		if t.Never() {
			b.Never++
		}
	}
	for i := range p.Brokers {
		p.space(&p.Brokers[i])
	}
	p.needs()
}

// limit adds the throttles of one replica to the total of its broker.
func (p *CatchupPlan) limit(b *BrokerCatchup, t *TimedCatchup) {
	if !needsTime(&t.FollowerCatchup) {
		return
	}
	for _, l := range p.Rates.links(&t.FollowerCatchup) {
		rate := p.Rates.of(l)
		if math.IsInf(rate, 1) {
			continue
		}
		b.InForce = b.InForce || p.Rates.given(l.side) == 0
		switch {
		case l.side != "leader":
			b.Rate = rate
		case b.LeaderRate == 0 || rate < b.LeaderRate:
			b.LeaderRate = rate
		}
	}
}

// of yields the followers of one total.
func (p *CatchupPlan) of(b *BrokerCatchup) (out []*TimedCatchup) {
	for t := range lists.Pointers(p.Followers) {
		if t.Follower == b.Follower && (t.State == model.FollowerFuture) == b.Moves {
			out = append(out, t)
		}
	}
	return out
}

// space adds up each log directory: what stays, what waits to be deleted, and what
// is fetched meanwhile.
//
//	bytes   |old segments, .deleted|
//	        |======================|           <- peak here, or at the end
//	        |======================|=====
//	        0                 delete delay      caught up
//
// The end is when all have caught up and the old segments are gone.
func (p *CatchupPlan) space(b *BrokerCatchup) {
	type sums struct {
		now, early, after, write float64
		waits, grows             bool
	}
	dirs := map[string]*sums{}
	for _, t := range p.of(b) {
		d := dirs[t.LogDir]
		if d == nil {
			d = &sums{}
			dirs[t.LogDir] = d
		}
		d.now += float64(t.Bytes)
		d.early += float64(t.KeptBytes+t.DeletedBytes) + t.early
		d.waits = d.waits || t.DeletedBytes > 0
		d.after += float64(t.KeptBytes + t.FetchBytes)
		d.write += t.Write
	}
	for path, d := range dirs {
		switch until := b.Seconds; {
		case math.IsInf(until, 1) || math.IsNaN(until):
			d.grows = d.write > 0
		case d.waits:
			d.after += d.write * max(until, p.Rates.DeleteDelay.Seconds())
		default:
			d.after += d.write * until
		}
		peak := max(d.now, d.after)
		if d.waits {
			peak = max(peak, d.early)
		}
		b.Dirs = append(b.Dirs, DirSpace{Path: path, Now: roundBytes(d.now), Peak: roundBytes(peak), After: roundBytes(d.after), Grows: d.grows})
	}
	lists.SortBy(b.Dirs, func(x DirSpace) string { return x.Path })
}

// roundBytes rounds bytes.
func roundBytes(f float64) int64 {
	if f >= math.MaxInt64 {
		return math.MaxInt64
	}
	return int64(math.Round(f))
}

// needs names the throttles that new writes alone would use up, and computes the time at twice that rate.
func (p *CatchupPlan) needs() {
	writes := map[link]float64{}
	for follower := range lists.Pointers(p.Followers) {
		for _, l := range p.Rates.links(&follower.FollowerCatchup) {
			writes[l] += follower.Write
		}
	}
	raised := map[link]float64{}
	for l, w := range writes {
		if w > 0 && w >= p.Rates.of(l) {
			raised[l] = 2 * w
		}
	}
	if len(raised) == 0 {
		return
	}
	again := &CatchupPlan{Rates: p.Rates, Followers: slices.Clone(p.Followers)}
	again.time(raised)
	for b := range lists.Pointers(p.Brokers) {
		if b.Never == 0 {
			continue
		}
		var at float64
		seen := map[link]bool{}
		for _, t := range again.of(b) {
			if t.Way != broker.Stuck {
				at = max(at, t.Seconds)
			}
			for _, l := range p.Rates.links(&t.FollowerCatchup) {
				if raised[l] > 0 && !seen[l] {
					seen[l] = true
					b.Needs = append(b.Needs, Need{Side: l.side, Broker: l.broker, Rate: raised[l] / 2})
				}
			}
		}
		for n := range b.Needs {
			b.Needs[n].AtTwice = at
		}
		slices.SortFunc(b.Needs, func(x, y Need) int {
			return cmp.Or(strings.Compare(x.Side, y.Side), cmp.Compare(x.Broker.ID, y.Broker.ID))
		})
	}
}

// byFollower orders a table: by follower, then partition; moves last.
func byFollower(a, b *model.FollowerCatchup) int {
	return cmp.Or(cmp.Compare(a.Follower.ID, b.Follower.ID), strings.Compare(a.Follower.Name, b.Follower.Name),
		cmp.Compare(model.BoolToInt(a.State == model.FollowerFuture), model.BoolToInt(b.State == model.FollowerFuture)), strings.Compare(a.Topic, b.Topic), cmp.Compare(a.Number, b.Number), strings.Compare(a.TopicID, b.TopicID))
}
