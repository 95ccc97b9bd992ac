package document

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"kafsck/incident"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/words"
	"kafsck/kraft"
	"kafsck/report/internal/page"
)

// downtime records when a broker went offline.
type downtime struct {
	broker int32
	timeMs int64
}

// sameTimeMs is the longest pause between brokers that count as going down together. The controller
// notices them at their heartbeats, which are two seconds apart.
const sameTimeMs = 3000

// uncleanStory describes an unclean election in the order of cause and effect: which brokers went down, and which then
// took over. It returns "" if the metadata do not show the election.
func (d *Document) uncleanStory(e *verdict.Event) string {
	i := slices.IndexFunc(d.histories, func(h *incident.History) bool { return h.Cluster == e.Cluster })
	if e.Cause != incident.CauseUnclean || e.Leader < 0 || e.FromMs < 0 || i < 0 || d.histories[i].State == nil {
		return ""
	}
	// The event covers only the partitions that lost records, but the election may have affected more.
	elected := e.Partitions
	for _, x := range d.others.all {
		if overlap(&x, e) {
			elected = max(elected, x.Partitions)
		}
	}
	election := fmt.Sprintf("broker %d took over %s with outdated data (an unclean election)", e.Leader, words.Partitions(elected))
	if elected > e.Partitions {
		election += ", and " + words.Comma(e.Partitions) + " of them lost records"
	}
	when := words.Period(e.FromMs, e.ToMs)
	down := downBefore(d.histories[i], e)
	if len(down) == 0 {
		return "At " + when + ", " + election + "."
	}
	if day := time.UnixMilli(down[0].timeMs).UTC().Format(time.DateOnly); day == time.UnixMilli(e.ToMs).UTC().Format(time.DateOnly) {
		when = when[len(day)+1:] // the first sentence has the date
	}
	return sentence(wentDown(down)) + " At " + when + ", " + election + "."
}

// overlap reports whether two events are elections of the same broker at the same time.
func overlap(a, b *verdict.Event) bool {
	return a.Cluster == b.Cluster && a.Leader == b.Leader && a.FromMs <= b.ToMs && b.FromMs <= a.ToMs
}

// downBefore lists, oldest first, the brokers whose absence led to an unclean election: the replicas
// that were offline at that time, and the elected broker, which fell behind while it was offline.
func downBefore(h *incident.History, e *verdict.Event) (down []downtime) {
	replicas := map[int32]bool{}
	for _, p := range h.Partitions {
		for _, u := range p.Unclean {
			if c := &p.Changes[u.Index]; c.Leader == e.Leader && e.FromMs <= c.TimeMs && c.TimeMs <= e.ToMs {
				for _, id := range c.Replicas {
					replicas[id] = true
				}
			}
		}
	}
	for id, b := range h.State.Brokers {
		since, offline := lastDowntime(b.Events, e.FromMs)
		if replicas[id] && since > 0 && (offline || id == e.Leader) {
			down = append(down, downtime{id, since})
		}
	}
	slices.SortFunc(down, func(a, b downtime) int {
		return cmp.Or(cmp.Compare(a.timeMs, b.timeMs), cmp.Compare(a.broker, b.broker))
	})
	return down
}

// lastDowntime returns when a broker last went offline up to untilMs (0 if it never did), and whether it was still
// offline at untilMs.
func lastDowntime(events []kraft.BrokerEvent, untilMs int64) (sinceMs int64, offline bool) {
	offline = true // a broker is fenced when it first registers
	for _, x := range events {
		if x.TimeMs > untilMs {
			break
		}
		if isOffline(x) && !offline {
			sinceMs = x.TimeMs
		}
		offline = isOffline(x)
	}
	return sinceMs, offline
}

func isOffline(e kraft.BrokerEvent) bool { return e.Fenced || e.Kind == kraft.Unregistered }

// wentDown names the brokers in the order in which they went down.
func wentDown(down []downtime) string {
	ids := make([]string, len(down))
	for i, x := range down {
		ids[i] = fmt.Sprint(x.broker)
	}
	first, last := down[0].timeMs, down[len(down)-1].timeMs
	who := words.Named("broker", ids, page.ShownNames)
	if last-first > sameTimeMs {
		return who + " went down one after the other, from " + words.Time(first)
	}
	return who + " went down at " + words.Time(first)
}
