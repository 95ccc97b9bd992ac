// Package supplement lists what collect --tails fetches for a partition, so that one visit to each broker is enough for
// the verdict, the export and the plan. Package keep adds the records that are kept whatever the verdict says.
package supplement

import (
	"context"
	"math"
	"slices"

	"kafsck/diff"
	"kafsck/format/bundle"
	"kafsck/incident/model"
	"kafsck/incident/tails"
	"kafsck/internal/lists"
	"kafsck/replica"
	"kafsck/replica/anomaly"
	"kafsck/replica/transactions"
	"kafsck/verdict/keep"
)

// maxBytesToRead limits a range that is requested although the recovery may not need it.
const maxBytesToRead = 1 << 30

// Request asks the broker of a copy for a range.
type Request struct {
	bundle.Range
	Copy *model.Copy
	// Cut is set if replicas diverge at From, so that the transactions from there on are needed too.
	Cut bool
	// Lost is set for records that the export needs.
	Lost bool
}

// requests collects those of one partition.
type requests struct {
	p    *model.Partition
	list []Request
	// holders are the copies that are asked for lost records.
	holders []*model.Copy
}

// Of returns what the bundles of a partition lack. It leaves out what was collected before and did not match them.
func Of(p *model.Partition) []Request {
	if !slices.ContainsFunc(p.Copies, isBundled) {
		return nil
	}
	r := &requests{p: p}
	r.addDetail(p.Undetermined, math.MaxInt64)
	r.addDetail(p.Refinements, maxBytesToRead)
	r.addLost()
	r.addHidden()
	r.addUnproved()
	r.addReplaced()
	r.addTransactions()
	x := tails.Of(p)
	if x == nil && len(p.Blocked) > 0 {
		x = tails.OfStopped(p)
	}
	if x != nil {
		for _, t := range x.Requests() {
			r.list = append(r.list, Request{Range: t.Range, Copy: t.Source})
		}
	}
	for _, c := range p.ReadableLive() {
		if x == nil || x.Replica(c).Obstacle != "" {
			r.addRepair(c)
		}
	}
	for i := range p.Divergences {
		r.addDivergence(&p.Divergences[i])
	}
	return r.list
}

func isBundled(c *model.Copy) bool { return c.Readable() && c.Log.FromBundle() }

// add asks for a range unless the bundle has it, and returns the request or nil.
func (r *requests) add(c *model.Copy, from, to int64, detail bundle.Detail) *Request {
	lack := c.Log.Lacks(from, to, detail)
	if lack == nil || lack.Anew {
		return nil
	}
	if detail == bundle.Records { // the headers are enough to verify the rest of a stretch
		r.add(c, from, to, bundle.Batches)
		lack.From = max(lack.From, from)
		lack.To = min(lack.To, to)
	}
	r.list = append(r.list, Request{Range: lack.Range, Copy: c})
	return &r.list[len(r.list)-1]
}

// addDetail asks for the headers and hashes of the ranges that have at most limit bytes.
func (r *requests) addDetail(ranges []model.Undetermined, limit int64) {
	levels := map[string]bundle.Detail{bundle.Batches.String(): bundle.Batches, bundle.Hashes.String(): bundle.Hashes}
	for _, u := range ranges {
		detail, isDetail := levels[u.Detail]
		if !isDetail || u.ForAcks {
			continue
		}
		for c := range r.p.ReadableCopies {
			if c.Broker == u.Broker && c.Log.EstimateBytes(u.From, u.To) <= limit {
				r.add(c, u.From, u.To, detail)
			}
		}
	}
}

// addHidden asks for the committed records that an abort hides in the leader's log.
func (r *requests) addHidden() {
	for _, span := range r.p.Hidden {
		if request := r.add(r.p.LossBaseline(), span.From, span.To, bundle.Records); request != nil {
			request.Lost = true
		}
	}
}

// addUnproved asks for the records that must be exported because no file proves their outcome.
func (r *requests) addUnproved() {
	for _, t := range r.p.Unproved {
		if c := r.p.CopyOf(t); c != nil {
			r.add(c, t.First, t.Last+1, bundle.Records)
		}
	}
}

// addLost asks for the records of each loss from the holder that keep prefers too.
func (r *requests) addLost() {
	sources := keep.Sources(r.p)
	for l := range model.Pieces(r.p.Losses) {
		holders := keep.HoldersOf(l, sources)
		needed := !slices.ContainsFunc(holders, func(c *model.Copy) bool { return c.Log.Lacks(*l.From, *l.To, bundle.Records) == nil })
		// Each replica was cleaned on its own, so its hashes may show that it alone has some of the records.
		fromAll := r.p.Compacted() && (l.Estimated || r.p.ByEpochs)
		for _, c := range holders {
			if !needed && !fromAll {
				break
			}
			if x := r.add(c, *l.From, *l.To, bundle.Records); x != nil {
				x.Lost = needed && l.Counts()
				x.Cut = !slices.Contains(r.holders, c)
				r.holders = lists.AppendNew(r.holders, c)
				needed = false
			}
		}
	}
}

// addReplaced asks for the segments that a start replaces with .swap files, unless it is known what those lack.
func (r *requests) addReplaced() {
	for c := range r.p.ReadableCopies {
		if c.State == replica.Replaced && len(r.p.Undetermined) > 0 && c.Log.Bytes <= maxBytesToRead {
			r.add(c, 0, math.MaxInt64, bundle.Records)
		}
	}
}

// addTransactions asks every replica for its transactions from the first loss or crash on. It also asks for the records
// of those that were cut there, because an abort can hide them.
func (r *requests) addTransactions() {
	cuts := endsAfterCrashes(r.p)
	for _, l := range r.p.Losses {
		if l.From != nil && l.Cause != model.CauseRecordLoss {
			cuts = lists.AppendNew(cuts, *l.From)
		}
	}
	for _, c := range r.p.ReadableLive() {
		if !isBundled(c) || !c.Log.HasTransactions() {
			continue
		}
		for _, cut := range cuts {
			if cut < c.Log.TransactionsFrom() {
				r.list = append(r.list, Request{Range: bundle.Range{Partition: r.p.Name, From: cut, To: cut + 1, Detail: bundle.Batches}, Copy: c, Cut: true})
			}
		}
		isExported := c == r.p.LossBaseline() || slices.Contains(r.holders, c)
		if isExported && len(cuts)+len(r.p.Crashes)+len(r.p.Hanging) > 0 {
			r.addBeginnings(c, cuts)
		}
	}
}

// endsAfterCrashes returns the offsets at which the log has continued after a crash. A marker may be missing there even
// if no disk shows a loss.
func endsAfterCrashes(p *model.Partition) (ends []int64) {
	for _, c := range p.Crashes {
		if !c.Pending && !c.Past && c.End != nil {
			ends = lists.AppendNew(ends, *c.End)
		}
	}
	return ends
}

func (r *requests) addBeginnings(c *model.Copy, cuts []int64) {
	for t, err := range c.Log.Transactions(context.Background()) {
		if err != nil {
			return // the export reports it
		}
		hangs := slices.ContainsFunc(r.p.Hanging, func(h model.Hanging) bool { return h.First == t.First })
		mayHang := t.State == transactions.Open && (hangs || !c.Hot())
		staysVisible := t.State == transactions.Committed && c == r.p.LossBaseline()
		hidden := !staysVisible && slices.ContainsFunc(cuts, t.Across)
		if mayHang || hidden {
			r.add(c, t.First, t.Last+1, bundle.Records)
		}
	}
}

// addDivergence asks for what a plan needs to truncate a stopped follower, or to give it the latest values of its keys.
func (r *requests) addDivergence(d *model.Divergence) {
	if m := d.Missed; m != nil { // only the records show the keys
		for _, s := range m.Values {
			r.add(r.p.HolderOf(m), s.From, s.To, bundle.Records)
		}
	}
	truncates := d.Kind == diff.EpochFork && !d.B.Hot()
	if !truncates && d.Kind != diff.RecordLoss {
		return
	}
	// A follower that was cleaned beyond the fork has dropped values in favour of records that it now loses.
	cleaned := d.B.Log.CleanedBelow().Proved
	for _, c := range r.p.ReadableLive() {
		r.addHeaders(c)
		if truncates && c.Log.EstimateBytes(d.CommonEnd, d.To) <= maxBytesToRead {
			r.add(c, d.CommonEnd-1, d.To, bundle.Batches)
		}
		switch {
		case !truncates:
			r.add(c, d.From-1, d.To+1, bundle.Records)
		case cleaned > d.From && c != d.B && c.Log.Bytes <= maxBytesToRead:
			r.add(c, 0, d.From, bundle.Records)
		}
	}
}

// addHeaders asks for the headers of all batches that the first collection read. A quick one has stored them.
func (r *requests) addHeaders(c *model.Copy) {
	if len(c.Log.Unread) == 0 && c.Log.Bytes <= maxBytesToRead {
		r.add(c, 0, math.MaxInt64, bundle.Batches)
	}
}

// addRepair asks for what a plan needs to edit a damaged log: its own headers, and the other replicas' batches at the damage.
func (r *requests) addRepair(c *model.Copy) {
	damaged := false
	for _, a := range c.Log.Damage(r.p.Compacted()) {
		isTorn := a.Kind == anomaly.TornTail || a.Kind == anomaly.ZeroTail
		isHole := !isTorn && 0 <= a.From && a.From < a.To
		damaged = damaged || isHole || isTorn && !c.Hot()
		for _, other := range r.p.ReadableLive() {
			if isHole && other != c && other.Log.EstimateBytes(a.From, a.To) <= maxBytesToRead {
				r.add(other, max(a.From-1, 0), a.To+1, bundle.Records)
			}
		}
	}
	if damaged {
		r.addHeaders(c)
	}
}
