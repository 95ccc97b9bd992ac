package recordlist

import (
	"cmp"
	"context"
	"errors"
	"io"
	"math"
	"slices"

	"kafsck/internal/words"
	"kafsck/report/record"
	"kafsck/tui/state"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// SaveOffer offers the marked records. Without marks it offers the lost records if the cursor is on
// one, and else the whole log.
func (s *listScreen) SaveOffer() (state.SaveOffer, error) {
	if len(s.marked) > 0 {
		return s.offerMarked()
	}
	if r := s.selected(); s.lost || r != nil && r.lost && !s.isTopic {
		return s.session.OfferLost(s.scope)
	}
	if s.isTopic {
		return s.offerTopic()
	}
	log := s.sources[0]
	offer := state.SaveOffer{What: "all records of " + log.label(), FileName: state.FileName(log.at.Partition, "broker", log.broker)}
	if log.partition == nil {
		offer.Write = func(format string, w io.Writer) error { return writeTable(log, nil, format, w) }
		return offer, nil
	}
	offer.Selection = s.sources.selection()
	return offer, nil
}

func (s *listScreen) offerTopic() (state.SaveOffer, error) {
	if len(s.sources) == 0 {
		return state.SaveOffer{}, errNothingToSave
	}
	return state.SaveOffer{What: "all records of " + s.session.Describe(s.scope), FileName: state.FileName(s.scope.Topic), Selection: s.sources.selection()}, nil
}

// selection selects all records of some logs of partitions.
func (list sources) selection() (all state.Selection) {
	for _, log := range list {
		all.Partitions = append(all.Partitions, log.partition.ref.Name)
		all.Ranges = append(all.Ranges, state.RecordRange{Partition: log.partition.ref.Name, Log: log.id(), From: 0, To: math.MaxInt64})
	}
	return all
}

var errNothingToSave = errors.New("there are no records to save")

// SaveOffer offers the marked records, or else all that were found.
func (s *searchScreen) SaveOffer() (state.SaveOffer, error) {
	if len(s.marked) > 0 {
		return s.offerMarked()
	}
	rows := s.rows
	if s.query.largest || s.query.byTime {
		rows = inLogOrder(slices.Values(rows))
	}
	offer, err := offerRows(rows)
	offer.What, offer.FileName = words.Records(len(s.rows))+" found", "found.jsonl"
	offer.Caveat = cmp.Or(s.incomplete(), offer.Caveat)
	return offer, err
}

func (t *table) offerMarked() (state.SaveOffer, error) {
	offer, err := offerRows(t.markedRows())
	offer.What, offer.FileName = words.Count(len(t.marked), "marked record", "marked records"), "marked.jsonl"
	return offer, err
}

// offerRows selects the records of some rows. If all of them are lost, they are saved as lost
// records, so that kafsck-restore accepts the file.
func offerRows(rows []*row) (offer state.SaveOffer, err error) {
	if len(rows) == 0 {
		return offer, errNothingToSave
	}
	if log := rows[0].source; log.partition == nil {
		places := map[place]bool{}
		for _, r := range rows {
			places[r.at] = true
		}
		offer.Write = func(format string, w io.Writer) error { return writeTable(log, places, format, w) }
		return offer, nil
	}
	offer.Lost = true
	for _, r := range rows {
		if r.level != narrate.LevelNone {
			continue
		}
		name := r.source.partition.ref.Name
		offer.Ranges = append(offer.Ranges, state.RecordRange{Partition: name, Log: r.source.id(), From: r.record.Offset, To: r.record.Offset + 1})
		offer.Partitions = append(offer.Partitions, name)
		offer.Lost = offer.Lost && r.lost
	}
	if offer.Partitions = slices.Compact(offer.Partitions); len(offer.Ranges) == 0 {
		return offer, errors.New("records of damaged batches cannot be saved")
	}
	if n := len(rows) - len(offer.Ranges); n > 0 {
		offer.Caveat = "The file lacks " + words.Records(n) + " of damaged batches."
	}
	return offer, nil
}

// writeTable writes the records of a log that the export does not cover, such as the metadata,
// without their secrets. If only is set, it names the records to write.
func writeTable(log *source, only map[place]bool, format string, out io.Writer) error {
	current := []*row{{source: log}}
	var readErr error
	err := tableRows(current, columns{}, nil).Write(out, format, func(yield func(int) bool) {
		w := &walker{source: log, gap: func(place, gap) bool { return true }}
		w.record = func(at place, r *record.Record) bool {
			if only != nil && !only[at] {
				return true
			}
			current[0] = recordRow(log, at, r, math.MaxInt64)
			return yield(0)
		}
		_, readErr = w.walk(context.Background(), place{})
	})
	return errors.Join(ui.CauseFirst(readErr), err)
}
