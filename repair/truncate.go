package repair

import (
	"cmp"
	"fmt"

	"kafsck/diff"
	"kafsck/epoch"
	"kafsck/incident/finding"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/replica"
	"kafsck/replica/block"
)

// truncation is a planned cut.
type truncation struct {
	from    int64 // the first dropped offset
	why     string
	answers []*locatedFinding // the findings that it repairs
}

// divergenceCut returns where this replica must be cut to follow the others, or nil. It always needs
// confirmation, because the dropped records may have been acknowledged.
//
// The replica follows the leader named by the metadata or the user. If there is none, it follows two or more replicas
// that agree, unless it alone has committed records or an export would not save them.
func (w *dirPlanner) divergenceCut() *truncation {
	c := w.copy
	if c.State != replica.Live || c.Extra || c.Hot() { // a running follower truncates by itself
		return nil
	}
	p := w.p
	ruling := &p.Ruling
	ruled := ruling.Leader != nil && ruling.Judged && !ruling.Guess
	from := int64(-1)
	for d := range lists.Pointers(p.Divergences) {
		mine := 0
		switch {
		case d.A == c:
		case d.B == c:
			mine = 1
		default:
			continue
		}
		if d.Kind != diff.EpochFork || d.EqualFrom != nil || ruled && !(d.Ruled && mine == 1) {
			continue
		}
		if side := d.Sides[mine]; side.From < side.To && (from < 0 || d.CommonEnd < from) {
			from = d.CommonEnd
		}
	}
	if from < 0 || w.lacksDetail(true) {
		return nil
	}
	// Damage can hide the first offsets at which the logs differ, but the leader epochs still show them.
	if leader := ruling.LeaderCopy; ruled && leader != nil && leader.Readable() && w.log.HasFlaws() {
		if r := epoch.Relate(w.log.LeaderEpochs(), leader.Log.LeaderEpochs()); r.Kind == epoch.Diverged && r.SharedEnd >= 0 {
			from = min(from, r.SharedEnd)
		}
	}
	// If retention has removed the leader's side of the fork, the logs first differ inside a batch. Kafka drops that batch.
	for b, err := range w.log.Blocks(from, from+1) {
		if err == nil && b.Whole() {
			from = min(from, b.Base)
		}
	}
	t := &truncation{from: from}
	for _, x := range w.findingsByName[p.Name] {
		if x.Code == finding.Divergence && x.At.From >= from {
			if x.Severity == finding.Loss && !ruled {
				return nil
			}
			if x.dir == w.dir || ruled {
				t.answers = append(t.answers, x)
			}
		}
	}
	if ruled {
		t.why = fmt.Sprintf("broker %s is the leader (%s), and this log cannot follow it beyond offset %d, where they diverge", ruling.Leader.Name, ruling.Why, from)
		return t
	}
	// An export saves what the baseline lacks. The steps confirm a truncation because that export has its records.
	if baseline := p.LossBaseline(); baseline == nil || baseline == c {
		return nil
	}
	others := w.agreeingBrokers(from)
	if len(others) < 2 {
		return nil
	}
	t.why = fmt.Sprintf("the leader is unknown, and brokers %s agree on the batch at offset %d, while this log has a different one", words.List(others), from)
	return t
}

// agreeingBrokers names the other live replicas that have a batch at an offset. It returns nil if their batches
// differ.
func (w *dirPlanner) agreeingBrokers(from int64) (names []string) {
	var first *block.Block
	for _, o := range w.others() {
		if b := w.Find(o.Log, from, func(*block.Block) bool { return true }); b != nil {
			if first = cmp.Or(first, b); !b.Same(first) {
				return nil
			}
			names = append(names, o.Broker.Name)
		}
	}
	return names
}
