package narrate_test

import (
	"strings"
	"testing"

	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/verdict"
	"kafsck/verdict/closing"
	"kafsck/verdict/narrate"
)

func TestWording(t *testing.T) {
	unproven := []model.Loss{{Records: new(int64(5)), Committed: commitment.Unknown, HeldBy: []model.BrokerRef{{ID: 1, Name: "1", Known: true}, {ID: 3, Name: "3", Known: true}}}}
	_, leaderless := narrate.PartitionHeadline(&model.Partition{Ruling: model.Ruling{Judged: true, Grounds: "(epoch 2, ISR [], ELR [1])"}})
	lost := narrate.Headline{Class: verdict.Lost, Word: "LOST", Text: "5 records"}
	for _, c := range [][2]string{
		{narrate.CandidateLoses("t", unproven), "loses 5 records that may have been committed"},
		{lost.Sentence(&verdict.Case{Gone: verdict.Total("t", unproven)}), "LOST: 5 records; still on brokers 1 and 3"},
		{leaderless[strings.Index(leaderless, ". ")+2:], "The metadata shows no leader (epoch 2, ISR [], ELR [1])."},
		{narrate.GroupEffect(&model.GroupLoss{Meets: model.MeetsReset, Position: 3, LogEnd: 9}),
			"its offset 3 is below the log start offset, so it skips to the end or starts over, as auto.offset.reset decides"},
	} {
		if c[0] != c[1] {
			t.Errorf("got %q, want %q", c[0], c[1])
		}
	}
}

func TestClosedNamesUncomparedKeys(t *testing.T) {
	v := verdict.Case{Closing: &verdict.Closing{Check: new(closing.Result), Closed: true}}
	v.Add(&model.Partition{Name: "state-3", KeysUncompared: true, Ruling: model.Ruling{Judged: true}})
	h := narrate.Headlines(&v)[0]
	if h.Word != "CLOSED" || !strings.Contains(h.Text, "not verified that each replica of state-3") || strings.Contains(h.Text, "nothing is lost") {
		t.Errorf("got %s %s", h.Word, h.Text)
	}
}

func TestAStartWarningIsTheHeadlineOnlyWithoutAFault(t *testing.T) {
	w := verdict.StartWarning{Word: "DO NOT START", Text: "broker 1 yet"}
	intact := verdict.WithStartWarning(new(verdict.Case), w)
	list := narrate.Headlines(intact)
	if len(list) != 2 || list[0].Sentence(intact) != "DO NOT START broker 1 yet" || list[0].Class != verdict.Undetermined {
		t.Errorf("without a fault, got %+v", list)
	}
	if list := narrate.Headlines(verdict.WithStartWarning(&verdict.Case{Unread: 1}, w)); list[0].Class != verdict.NotRead {
		t.Errorf("after a failed read, got %+v", list)
	}
}
