package actions

import (
	"cmp"
	"fmt"

	"kafsck/diff"
	"kafsck/finding"
	"kafsck/internal/base/words"
	"kafsck/replica"
)

// truncation is a planned cut, with the findings that it repairs.
type truncation struct {
	replica.Span // the dropped offsets
	answers      []*locatedFinding
}

// divergenceCut returns where this replica must be cut to follow the others, or nil. It always needs
// confirmation, because the dropped records may have been acknowledged.
//
// The replica follows the leader that the metadata or the user name. Without one it follows two or more replicas
// that agree, unless only it has committed records.
func (w *dirPlanner) divergenceCut() (*truncation, string) {
	if w.copy.State != replica.Live || w.copy.Extra || w.copy.Hot() { // a running follower truncates by itself
		return nil, ""
	}
	ruled := w.p.Ruling.Leader != nil && w.p.Ruling.Judged && !w.p.Ruling.Guess
	from, to := int64(-1), int64(-1)
	for i := range w.p.Divergences {
		d := &w.p.Divergences[i]
		mine := 0
		switch {
		case d.A == w.copy:
		case d.B == w.copy:
			mine = 1
		default:
			continue
		}
		if d.Kind != diff.EpochFork || d.EqualFrom != nil || ruled && !(d.Ruled && mine == 1) {
			continue
		}
		side := d.Sides[mine]
		if side.To <= side.From {
			continue
		}
		if from < 0 || d.CommonEnd < from {
			from = d.CommonEnd
		}
		to = max(to, side.To)
	}
	if from < 0 || w.log.FromBundle() && w.lacksDetail(true) {
		return nil, ""
	}
	t := &truncation{Span: replica.Span{From: from, To: to}}
	for _, x := range w.findingsByName[w.p.Name] {
		if x.Code == finding.Divergence && x.At.From >= from {
			if x.Severity == finding.Loss && !ruled {
				return nil, ""
			}
			if x.dir == w.dir || ruled {
				t.answers = append(t.answers, x)
			}
		}
	}
	if ruled {
		return t, fmt.Sprintf("broker %s is the leader (%s), and this log diverges from it at offset %d, so this log must be truncated there before it can follow the leader; export the records first", w.p.Ruling.Leader.Name, w.p.Ruling.Why, from)
	}
	others := w.agreeingBrokers(from)
	if len(others) < 2 {
		return nil, ""
	}
	return t, fmt.Sprintf("the leader is unknown, and brokers %s agree on the batch at offset %d, while this log has a different one; export the records first", words.List(others), from)
}

// agreeingBrokers names the other live replicas that reach beyond an offset, if all of them have the same batch
// there.
func (w *dirPlanner) agreeingBrokers(from int64) []string {
	var names []string
	var first *replica.Block
	for _, o := range w.others() {
		if b := w.Find(o.Log, from, func(*replica.Block) bool { return true }); b != nil {
			if first = cmp.Or(first, b); !b.Same(first) {
				return nil
			}
			names = append(names, o.Broker.Name)
		}
	}
	return names
}
