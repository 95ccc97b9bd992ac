package placement_test

import (
	"testing"

	"kafsck/incident"
	"kafsck/incident/scenario"
	"kafsck/replica"
	"kafsck/replica/logread"
	"kafsck/replica/placement"
)

const (
	usable      = placement.Usable
	damaged     = placement.Damaged
	wrongOffset = placement.WrongOffset
	unconfirmed = placement.Unconfirmed
)

type classes = []placement.Class

// Each row gives the classes of broker 1's batches, by the standard of a repair and by that of a salvage.
func TestWhetherABatchBelongsAtItsOffset(t *testing.T) {
	type verdicts struct{ Plausible, Confirmed classes }
	both := func(list ...placement.Class) verdicts { return verdicts{list, list} }
	// The last batch follows bytes that cannot be read, and offsets that are missing.
	const afterJunk = "replica 1 e0:0..2 ; raw zeros=100 ; records e0:7..8"
	scenario.Rules[verdicts]{
		{"The segment's name confirms the first batch, and each batch the next", "replica 1 e0:5..8",
			both(usable, usable, usable)},
		{"The header of a damaged batch still confirms the next one", "replica 1 e0:0..3 ; damage batch=1 field=payload",
			both(usable, damaged, usable)},
		{"A batch that fits exactly between its neighbours has a wrong offset of its own", "replica 1 e0:0..3 ; damage batch=1 field=baseoffset set=73",
			both(usable, wrongOffset, usable)},
		{"A batch that nothing confirms is kept by a repair, but not by a salvage", afterJunk,
			verdicts{classes{usable, usable, damaged, usable}, classes{usable, usable, damaged, unconfirmed}}},
		{"A high watermark at its end confirms it", afterJunk + " ; hw 8",
			both(usable, usable, damaged, usable)},
		{"Another copy with the same batch confirms it", afterJunk + " ; replica 2 e0:0..8",
			both(usable, usable, damaged, usable)},
		{"An adjacent batch confirms it", afterJunk + " e0:8..9",
			both(usable, usable, damaged, usable, usable)},
		{"A batch that is written twice is used once", "replica 1 e0:0..2 e0:1..3",
			both(usable, usable, placement.Duplicate, usable)},
		{"It is a duplicate after damage too, if no offset is missing", "replica 1 e0:0..2 ; raw zeros=100 ; records e0:1..4",
			both(usable, usable, placement.Duplicate, usable, usable)},
		{"It is a duplicate before a gap too, if nothing is damaged", "replica 1 e0:0..2 e0:1..2 e0:7..9",
			verdicts{classes{usable, usable, placement.Duplicate, usable, usable}, classes{usable, usable, wrongOffset, usable, usable}}},
		{"Between damage and a gap, too low an offset is part of the damage", "replica 1 e0:0..2 ; raw zeros=100 ; records e0:0..1 e0:7..9",
			both(usable, usable, wrongOffset, usable, usable)},
		{"Two neighbours that changed places are put back in order", "replica 1 e0:0..1 e0:2..3 e0:1..2 e0:3..4",
			both(usable, usable, usable, usable)},
	}.CheckIncident(t, incident.Options{}, func(t *testing.T, inc *incident.Incident) (got verdicts) {
		var logs []*replica.Log
		for _, c := range scenario.Partition(t, inc).Copies {
			logs = append(logs, c.Log)
		}
		read := &logread.Reader{Ctx: t.Context()}
		for b := range placement.Open(read, logs[0], logs[1:]).Plausible() {
			got.Plausible = append(got.Plausible, b.Class)
		}
		surveyed, _, _ := placement.Survey(read, logs, false)
		for b := range surveyed[0].Confirmed() {
			got.Confirmed = append(got.Confirmed, b.Class)
		}
		if err := read.Err(); err != nil {
			t.Fatal(err)
		}
		return got
	})
}
