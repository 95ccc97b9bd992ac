package recordlist

import (
	"context"
	"slices"

	"kafsck/internal/words"
	"kafsck/logdir/logseek"
	"kafsck/tui/batches"
	"kafsck/tui/ui"
)

// trail is the state of the keys that lead from a record to a related one.
type trail struct {
	isSearching bool
	// origin is the record from which the user has gone to marker, in the log with that id.
	log            string
	origin, marker hit
}

// relation is a way from one record to another.
type relation struct {
	name    string // of the other record
	missing string // what to say if the log has none
	step    int
	find    func(*finder) *hit
	// isToMarker makes the same key lead back.
	isToMarker bool
}

// followed is the result of the search for a related record.
type followed struct {
	relation
	from    *row
	to      *hit // nil if there is none
	hasGaps bool
	err     error
}

func (s *listScreen) sameKeyKeys() []ui.Binding {
	return ui.Pair(
		ui.Key("*", "next with key", "to the next with this key", s.onRow(func(r *row, ctl ui.Control) { s.toSameKey(r, 1, ctl) })),
		ui.Key("#", "", "to the previous with this key", s.onRow(func(r *row, ctl ui.Control) { s.toSameKey(r, -1, ctl) })),
	)
}

func (s *listScreen) markerKey() ui.Binding {
	return ui.Key("%", "marker", "to its marker and back, if the record is in a transaction", s.onRow(s.toMarker))
}

func (s *listScreen) toSameKey(r *row, step int, ctl ui.Control) {
	whole := s.recordOf(r)
	if whole == nil || whole.Key == nil || whole.IsControl() {
		ctl.Notify("this row has no key")
		return
	}
	want := withKey(whole.Key)
	way := relation{name: "the next record with this key", missing: "this log has no later record with this key", step: step}
	way.find = func(f *finder) *hit { return f.first(r.at.next(), logEnd, want) }
	if step < 0 {
		way.name = "the previous record with this key"
		way.missing = "this log has no earlier record with this key"
		way.find = func(f *finder) *hit { return f.last(r.at, want) }
	}
	s.follow(r, way, ctl)
}

// toMarker goes from a record to its transaction's marker. From a marker it goes back, or else to the transaction's first record.
func (s *listScreen) toMarker(r *row, ctl ui.Control) {
	if r.record == nil || !r.record.Header().Attributes.Transactional() {
		ctl.Notify("this row is in no transaction")
		return
	}
	producer := r.record.Header().ProducerID
	switch t := s.trail; {
	case !r.record.IsControl():
		s.follow(r, relation{
			name: "the marker of the transaction", missing: "this log has no marker for this transaction", step: 1, isToMarker: true,
			find: func(f *finder) *hit { return f.first(r.at.next(), logEnd, inTransactionsOf(producer, true)) },
		}, ctl)
	case t.log == r.source.id() && t.marker.at == r.at:
		s.goToHit(r.source, t.origin, ctl)
	default:
		s.follow(r, relation{
			name: "the first record of the transaction", missing: "this log has no record of this transaction", step: -1,
			find: func(f *finder) *hit { return f.firstOfTransaction(r.at, producer) },
		}, ctl)
	}
}

func (s *listScreen) follow(from *row, way relation, ctl ui.Control) {
	if s.trail.isSearching {
		return
	}
	s.trail.isSearching = true
	ctl.Run(func(ctx context.Context) any {
		f := newFinder(ctx, "searching", from, way.step)
		to := way.find(f)
		return followed{way, from, to, f.hasGaps, f.err}
	})
}

// Running reports whether Escape would stop the search for a related record.
func (s *listScreen) Running() bool { return s.trail.isSearching }

// Stop ends that search. It also cancels the reading of further rows, which the next move begins again.
func (s *listScreen) Stop(ctl ui.Control) {
	ctl.Restart()
	s.window.Reading = false
	s.complete(ctl)
	s.explore(ctl)
	ctl.Notify("the search was stopped")
}

func (s *listScreen) arrive(f followed, ctl ui.Control) {
	s.trail.isSearching = false
	doubt := words.When(f.hasGaps, "; damaged bytes may hide another")
	switch {
	case f.err != nil:
		ctl.Warn("%v", readError(f.err))
	case f.to == nil:
		ctl.Notify("%s%s", f.missing, words.When(f.hasGaps, ", unless damage hides it"))
	default:
		list := s.goToHit(f.from.source, *f.to, ctl)
		if f.isToMarker {
			list.trail = trail{log: f.from.source.id(), origin: hit{f.from.at, f.from.record.Offset}, marker: *f.to}
		}
		ctl.Notify("offset %d is %s%s", f.to.offset, f.name, doubt)
	}
}

// goToHit selects a record, and returns the list that shows it. If a list of lost records lacks it, all of the log opens.
func (s *listScreen) goToHit(log *source, h hit, ctl ui.Control) *listScreen {
	route := batches.RecordsRoute{Log: log.log.AtSegment(h.at.segment), Target: logseek.Position.At(h.at.position), Offset: h.offset}
	hasHit := func(x *source) bool { return x.sharedLog == log.sharedLog && x.covers(h.offset) }
	if at := slices.IndexFunc(s.sources, hasHit); at >= 0 {
		ctl.Run(s.jump(at, target{route.Target, h.at.segment, h.offset}, ctl))
		return s
	}
	entire := newReplica(s.session, route)
	ctl.Push(entire)
	return entire
}
