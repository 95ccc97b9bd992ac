package verdict_test

import (
	"fmt"
	"slices"
	"testing"

	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/verdict"
)

func TestHeadlinesCountUserRecords(t *testing.T) {
	loss := []model.Loss{{Committed: commitment.Yes, Records: new(int64(10)), DataRecords: new(int64(8)), AbortedRecords: 3}}
	totals := verdict.Total("__consumer_offsets", loss)
	if got := totals.Phrase(); got != "10 committed internal-topic records" || totals.Apart() != "" {
		t.Errorf("%q, apart %q", got, totals.Apart())
	}
	totals.Add(verdict.Total("__mine", loss))
	if got := totals.Phrase() + "; " + totals.Apart(); got != "5 committed records; 3 aborted records, 2 transaction markers and 10 internal-topic records" {
		t.Error(got)
	}
}

func TestAbortedRecordsAreNotSaidToBeCommitted(t *testing.T) {
	for aborted, want := range map[int64]string{
		2: "1 record that may have been committed",
		3: "3 aborted records and 2 transaction markers that may have been fully replicated",
	} {
		loss := model.Loss{Committed: commitment.Unknown, Records: new(int64(5)), DataRecords: new(int64(3)), AbortedRecords: aborted}
		if got := verdict.Total("t", []model.Loss{loss}).Phrase(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestEventIsOneBrokerAtAboutOneTime(t *testing.T) {
	var events verdict.Events
	for _, e := range []struct {
		partition string
		leader    int32
		second    int64
	}{{"t-0", 1, 3600}, {"t-0", 1, 100}, {"t-0", 1, 100}, {"t-2", 1, 190}, {"t-1", 1, 145}, {"t-3", 2, 100}} {
		events.Add(nil, "t", e.partition, model.CauseUnclean, &model.Election{Leader: e.leader, TimeMs: e.second * 1000},
			model.Loss{Committed: commitment.Yes, Records: new(int64(1))})
	}
	var got []string
	for _, e := range events.List() {
		got = append(got, fmt.Sprintf("broker %d at %d-%d: %d in %d", e.Leader, e.FromMs/1000, e.ToMs/1000, e.Totals.Committed.Records, e.Totals.Partitions))
	}
	if want := []string{"broker 1 at 100-190: 4 in 3", "broker 2 at 100-100: 1 in 1", "broker 1 at 3600-3600: 1 in 1"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestUndeterminedIsNeitherLostNorOK(t *testing.T) {
	var c verdict.Case
	c.Add(&model.Partition{Ruling: model.Ruling{Judged: true}, Undetermined: []model.Undetermined{{From: 1, To: 2}}})
	if c.Class() != verdict.Undetermined || c.Status() != verdict.Incomplete {
		t.Errorf("%v, exit code %d", c.Class(), c.Status())
	}
}
