package narrate_test

import (
	"strings"
	"testing"

	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/replica"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// Losses that touch are one range; those that overlap are different records.
func TestSums(t *testing.T) {
	at := func(n int64) *int64 { return &n }
	copies := func(from, to int64) model.Loss {
		return model.Loss{From: at(from), To: at(to), Records: at(to - from), Basis: "copy", ToExact: true, Committed: commitment.Yes}
	}
	open := model.Loss{From: at(9), Basis: "trace", Committed: commitment.Yes}
	nowhere := model.Loss{Basis: "trace", Committed: commitment.Yes}
	bound := model.Loss{From: at(5), To: at(9), Records: at(4), Basis: "trace", Committed: commitment.Yes}
	for _, c := range []struct {
		losses        []model.Loss
		number, where string
	}{
		{[]model.Loss{copies(100, 200)}, "100 records", "offsets 100–199"},
		{[]model.Loss{copies(7, 8)}, "1 record", "offset 7"},
		{[]model.Loss{copies(100, 150), copies(150, 200)}, "100 records", "offsets 100–199"},
		{[]model.Loss{copies(100, 150), copies(100, 130)}, "80 records", "offsets 100–149 and 100–129"},
		{[]model.Loss{bound}, "at least 4 records", "offsets 5–8"},
		{[]model.Loss{bound, open}, "at least 4 records", "offsets 5 and above"},
		{[]model.Loss{open}, "an unknown number of records", "offsets 9 and above"},
		{[]model.Loss{nowhere}, "an unknown number of records", "the offsets are not recorded"},
		{[]model.Loss{copies(0, 1), copies(2, 3), copies(4, 5), copies(6, 7), copies(8, 9)}, "5 records", "offsets 0, 2, 4 and 2 more ranges"},
	} {
		s := narrate.RangesOf(c.losses, commitment.Yes)
		number := verdict.Total("t", c.losses).Committed.Phrase("")
		if number != c.number || s.Where() != c.where {
			t.Errorf("got %q, %q, want %q, %q", number, s.Where(), c.number, c.where)
		}
	}
}

func TestUncommittedProseAgreesWithItsCount(t *testing.T) {
	for records, want := range map[int64]string{1: "1 record of t-0 (offset 0) is not", 2: "2 records of t-0 (offsets 0–1) are not"} {
		loss := model.Loss{From: new(int64), To: &records, Records: &records, Basis: "copy", ToExact: true, Committed: commitment.No}
		partition := &model.Partition{Losses: []model.Loss{loss}}
		if got := narrate.UncommittedProse("t-0", partition); !strings.HasPrefix(got, want) {
			t.Errorf("got %q, want it to begin with %q", got, want)
		}
	}
}

func TestHeadlineSaysWhereRecordsAreIntact(t *testing.T) {
	broker := model.BrokerRef{ID: 1, Name: "1", Known: true}
	heldIn := func(from int64, state replica.State) model.Loss {
		return model.Loss{From: &from, To: new(from + 1), Records: new(int64(1)), Basis: "copy", Committed: commitment.Yes, Cause: model.CauseDamage,
			HeldBy: []model.BrokerRef{broker}, Copies: []model.CopyRef{{Broker: broker, State: state}}}
	}
	for want, states := range map[string][2]replica.State{
		"Broker 1 has them intact":                                               {replica.Live, replica.Live},
		"Broker 1 has them intact, but only in .deleted files":                   {replica.Deleted, replica.Deleted},
		"Broker 1 has them intact. On broker 1, some are only in .deleted files": {replica.Live, replica.Deleted},
	} {
		losses := []model.Loss{heldIn(3, states[0]), heldIn(6, states[1])}
		part := verdict.Part{Losses: losses, Totals: verdict.Total("t", losses)}
		if got := narrate.LossHeadline("t-0", &model.Partition{Losses: losses}, part); !strings.HasSuffix(got, want) {
			t.Errorf("got %q, want it to end with %q", got, want)
		}
	}
}
