package timeline

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"kafsck/format/kraft"
	"kafsck/incident/history"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/report/page"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// moment is a row of the short timeline.
type moment struct {
	offset, timeMs       int64
	brokers              []int32 // the subject of text, if it has one
	text                 string
	rank                 importance
	isReturn, isElection bool
}

func (m *moment) says() string {
	if len(m.brokers) == 0 {
		return m.text
	}
	return words.Named("broker", words.Each(lists.Distinct(m.brokers)), len(m.brokers)) + " " + m.text
}

// sameStartMs is the time within which a setting belongs to the creation of its topic or cluster.
const sameStartMs = 1000

// story returns the timeline in plain words. It leaves out how the cluster was set up, unless nothing else happened.
func (t *History) story(h *history.History) (out page.Lines) {
	all := joinMoments(momentsOf(h))
	list := lists.Filter(all, func(m moment) bool { return m.rank > setup || h.Windowed() })
	if len(list) == 0 {
		list = all
	}
	if len(list) == 0 {
		return nil
	}
	var times []int64
	for _, m := range list {
		times = append(times, m.timeMs)
	}
	title, cell := page.ClockColumn(times)
	tab := page.Table{Header: []string{"", ""}, Wrap: true}
	rows := shownRows(len(list), t.Limit, func(i int) importance { return list[i].rank })
	for _, i := range rows {
		seconds, _, _ := strings.Cut(cell(list[i].timeMs), ".")
		tab.Add(seconds, list[i].says())
	}
	out.Add("", title)
	out.Add(tab.Lines("")...)
	if hidden := len(all) - len(rows); hidden > 0 {
		out.Add("  … " + words.Quantity(hidden, "more event") + " (--full shows all)")
	}
	return out
}

// momentsOf returns the events of a cluster in the order of the metadata.
func momentsOf(h *history.History) (list []moment) {
	changes := clusterChanges(h)
	crashes := verdict.CrashesOf([]*history.History{h}).List()
	// A topic's settings are written with its creation, and removed with its deletion. The topic "" is the cluster.
	createdOrDeletedMs := map[string][]int64{}
	for _, e := range changes {
		isFirstFeature := e.Kind == history.FeatureSet && createdOrDeletedMs[""] == nil && h.Reach.Whole() && !h.Windowed()
		if isFirstFeature || e.Kind == history.TopicCreated || e.Kind == history.TopicDeleted {
			lists.AppendAt(createdOrDeletedMs, e.Topic, e.TimeMs)
		}
	}
	deleted := map[string]bool{}
	hadController := !h.Reach.Whole() || h.Windowed()
	for _, e := range changes {
		m := moment{offset: e.Offset, timeMs: e.TimeMs, text: e.Says(), rank: notable}
		switch e.Kind {
		case history.MetadataGap:
			m.rank = essential
		case history.TopicDeleted:
			deleted[e.Topic] = true
			m.rank = important
		case history.TopicCreated:
			if !deleted[e.Topic] {
				m.rank = setup
			}
		case history.ControllerElected:
			m.rank = setup
			if hadController {
				m.rank = routine
			}
			hadController = true
		case history.ConfigSet, history.FeatureSet:
			if slices.ContainsFunc(createdOrDeletedMs[e.Topic], func(ms int64) bool { return max(e.TimeMs-ms, ms-e.TimeMs) <= sameStartMs }) {
				m.rank = setup
			}
		default:
			if isNoticedLate(&e, h, crashes) || !describeBroker(&m, &e, h) {
				continue
			}
		}
		list = append(list, m)
	}
	for _, e := range uncleanElections(h) {
		text := "was elected UNCLEANLY in " + words.Partitions(e.Partitions)
		if e.isSameLeader {
			text = "led " + words.Partitions(e.Partitions) + " again (an unclean election of the last leader)"
		}
		list = append(list, moment{offset: e.offset, timeMs: e.FromMs, brokers: []int32{e.Leader}, text: text, rank: essential, isElection: true})
	}
	lists.SortStableBy(list, func(m moment) int64 { return m.offset })
	for _, e := range crashes {
		m := moment{timeMs: e.FromMs, text: narrate.CrashHappened(&e), rank: essential}
		next := slices.IndexFunc(list, func(m moment) bool { return m.timeMs > e.FromMs })
		switch { // no controller was left to write an event at that time
		case e.NoticedLate && next >= 0:
			list = slices.Insert(list, next, m)
		case e.NoticedLate || (e.Pending && !e.Recorded):
			list = append(list, m)
		}
	}
	return list
}

// isNoticedLate reports whether an event fences a broker that had crashed earlier, together with the controllers.
func isNoticedLate(e *history.MetadataEvent, h *history.History, crashes []verdict.CrashEvent) bool {
	if e.Kind != history.BrokerFenced {
		return false
	}
	fenced, _ := lists.Find(h.State.Brokers[e.Broker].EventsIn(e.Offset, e.Offset), func(kraft.BrokerEvent) bool { return true })
	isFenced := func(p model.Process) bool { return p.Broker == e.Broker && p.BrokerEpoch == fenced.BrokerEpoch }
	return slices.ContainsFunc(crashes, func(c verdict.CrashEvent) bool {
		return c.NoticedLate && e.TimeMs >= c.FromMs && slices.ContainsFunc(c.Processes, isFenced)
	})
}

// describeBroker says what a change of a registration means. It returns false if the next change says it all.
func describeBroker(m *moment, e *history.MetadataEvent, h *history.History) bool {
	before, next := eventsAround(h.State.Brokers[e.Broker], e.Offset)
	previous := lists.LastOrNil(before)
	isNext := func(kind kraft.EventKind) bool { return next != nil && next.Kind == kind && next.TimeMs < h.ToMs }
	say := func(rank importance, text string) {
		m.brokers = []int32{e.Broker}
		m.rank = rank
		m.text = text
	}
	comeBack := func(isFirstStart bool) {
		if isFirstStart {
			say(setup, "joined the cluster")
			return
		}
		say(important, "came back")
		m.isReturn = true
	}
	switch e.Kind {
	case history.BrokerShutdownBegins:
		say(routine, "began to shut down")
		return !isNext(kraft.Fenced)
	case history.BrokerFenced:
		say(essential, "went down (time of fencing)")
		if previous != nil && previous.InControlledShutdown {
			say(important, "shut down")
		}
	case history.BrokerRegistered:
		wasServing := previous != nil && !previous.Fenced && previous.Kind != kraft.Unregistered
		switch {
		case wasServing:
			say(essential, "restarted before a controller had noticed that it was down")
		case h.Cluster.StateFromZooKeeper(): // it serves at once
			comeBack(previous == nil)
		default:
			say(important, "started, but did not begin to serve")
			return !isNext(kraft.Unfenced)
		}
	case history.BrokerUnfenced:
		comeBack(len(before) == 1 && !previous.FromSnapshot)
		if previous != nil && previous.Kind == kraft.Fenced {
			m.text += " without a restart"
		}
	default:
		say(important, "left the cluster (unregistered)")
	}
	return true
}

// eventsAround returns the last two events of a broker before a metadata offset, and the first one after it. It leaves
// out those that only change a registration.
func eventsAround(b *kraft.Broker, offset int64) (before []kraft.BrokerEvent, next *kraft.BrokerEvent) {
	const wanted = 2
	for _, x := range slices.Backward(b.EventsIn(math.MinInt64, offset)) {
		if x.Kind != kraft.Changed && (x.Offset < offset || x.FromSnapshot) {
			before = slices.Insert(before, 0, x)
		}
		if len(before) == wanted {
			break
		}
	}
	for x := range lists.Pointers(b.EventsIn(offset+1, math.MaxInt64)) {
		if x.Kind != kraft.Changed && !x.FromSnapshot {
			return before, x
		}
	}
	return before, nil
}

// joinMoments joins the brokers that did the same in one second, and the return of a broker with its election.
func joinMoments(list []moment) (out []moment) {
	for _, m := range list {
		last := lists.LastOrNil(out)
		if last == nil || len(m.brokers) == 0 || len(last.brokers) == 0 {
			out = append(out, m)
			continue
		}
		isSameSecond := last.timeMs/1000 == m.timeMs/1000
		followsReturn := last.isReturn && m.isElection && slices.Equal(last.brokers, m.brokers)
		switch {
		case followsReturn && isSameSecond:
			m.text = fmt.Sprintf("%s, and %s", last.text, m.text)
			*last = m
		case isSameSecond && last.text == m.text && !m.isElection:
			last.brokers = append(last.brokers, m.brokers...)
		default:
			out = append(out, m)
		}
	}
	return out
}
