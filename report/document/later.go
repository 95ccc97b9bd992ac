package document

import (
	"cmp"
	"fmt"
	"slices"

	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// AddLater adds a partition of the newest inputs to a report on the first evidence. Only the faults since then count.
func (d *Document) AddLater(p *model.Partition) {
	later := *p
	later.Facts = nil
	later.Crashes = slices.DeleteFunc(slices.Clone(p.Crashes), func(c model.Crash) bool {
		return slices.ContainsFunc(c.Processes, func(x model.Process) bool { return d.crashed[x] })
	})
	later.Losses = slices.DeleteFunc(slices.Clone(p.Losses), func(l model.Loss) bool {
		if l.Election != nil {
			return l.Election.TimeMs <= d.endMs()
		}
		return later.CrashBefore(&l) == nil
	})
	if len(later.Losses)+len(later.Crashes) > 0 {
		later.Facts = verdict.FactsOf(&later)
		d.later.Add(&later)
		d.prevention.add(&later)
	}
}

// wereStopped reports whether the incident's folder has a stop of each of the brokers after the first evidence. The last
// of several combined nodes stops without a quorum, so the metadata show the same as after a crash.
func (d *Document) wereStopped(brokers []int32) bool {
	return d.Recovery.WasStopped != nil && len(lists.Without(brokers, d.Recovery.WasStopped)) == 0
}

// endMs returns the time at which the metadata of the report's own inputs end.
func (d *Document) endMs() (ms int64) {
	for _, h := range d.histories {
		if h.State != nil {
			ms = max(ms, h.State.EndTimeMs)
		}
	}
	return ms
}

// extendTimeline lists the recovery after the events of the first evidence. present has the newest metadata.
func (d *Document) extendTimeline(t *timeline, present *Document) {
	type event struct {
		ms   int64
		text string
	}
	r := d.Recovery
	events := []event{{r.RepairedMs, "A repair of the files was planned"}, {r.CheckedMs, "The copies for the closing check were taken"}}
	for _, h := range r.Restores {
		events = append(events, event{cmp.Or(h.SentMs, h.WrittenMs), "A restore finished"})
	}
	for _, e := range d.later.Events() {
		if e.IsUncleanElection() {
			events = append(events, event{e.FromMs, fmt.Sprintf("Broker %d %s", e.Leader, electedUnclean)})
		}
	}
	for _, h := range present.histories {
		if h.State == nil || h.Cluster.ID != t.Cluster {
			continue
		}
		for id, b := range h.State.Brokers {
			for _, e := range b.Events {
				if e.Kind == kraft.Registered && !e.FromSnapshot && e.TimeMs > d.endMs() {
					events = append(events, event{e.TimeMs, fmt.Sprintf("Broker %d %s", id, brokerEvents[e.Kind])})
				}
			}
		}
	}
	slices.SortFunc(events, func(a, b event) int { return cmp.Or(cmp.Compare(a.ms, b.ms), cmp.Compare(a.text, b.text)) })
	for _, e := range slices.Compact(events) {
		if e.ms > 0 {
			t.Events.add(words.Time(e.ms), e.text, "")
		}
	}
}

// Recall adds to a finished report on an open incident what its inputs no longer report: the beginning, the losses that
// count as known, and the restore so far. whole is the finished report that has those.
func (d *Document) Recall(whole *Document, r *Recovery) {
	v := &d.view
	first := whole.view.Verdict
	whole.Recovery = r
	if first.Missing().Partitions+whole.later.Gone.Partitions == 0 && !first.Crashes.Open() {
		return
	}
	answers := []answer{{Question: whatHappened, Text: whole.history(&whole.view)}, {Question: whatWasLost, Text: whole.lost()}}
	if verdict.Compare(r.Gone, first.Gone) > 0 { // later evidence has shown more
		answers[1].Text = whole.goneForGood()
	}
	if n := r.Fates.Missing(); n > 0 {
		answers[1].Text = append(answers[1].Text, "The cluster still lacks "+words.Records(n)+" that the evidence has.")
	}
	if len(r.Restores) > 0 || r.RepairedMs > 0 || r.Fates.Restored() > 0 {
		answers = append(answers, answer{Question: whatWasRestored, Text: whole.restored()})
	}
	rest := slices.DeleteFunc(v.Answers, func(a answer) bool { return a.Question == whatHappened || a.Question == whatWasLost })
	if v.Verdict.Closing == nil && len(r.Restores) == 0 { // both reports are on the same disks
		at := slices.IndexFunc(rest, func(a answer) bool { return a.Question == whatCanBeRecovered })
		rest[at].Text = whole.recoverable()
	}
	v.Answers = append(answers, rest...)
	v.Prevention = whole.view.Prevention
	if v.Verdict.Gone.Partitions == 0 && first.Gone.Partitions > 0 {
		known := narrate.HeadlineOf(first, verdict.Lost)
		if x := v.Verdict.Closing; x == nil || x.Closed {
			known.Word = "KNOWN"
		}
		known.Text = words.If(first.Gone.HasProvedLoss(), "the incident lost ", "the incident may have lost ") + first.Gone.Phrase() + " in " + words.Partitions(first.Gone.Partitions)
		if v.Headlines[0].Class <= verdict.Warning {
			v.Headlines = slices.Insert(v.Headlines, 0, known)
		} else {
			v.Headlines = append(v.Headlines, known)
		}
	}
	v.Headlines = append(v.Headlines, r.unverified()...)
}
