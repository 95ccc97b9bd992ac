package supplement_test

import (
	"slices"
	"testing"

	"kafsck/format/archive"
	"kafsck/format/bundle"
	"kafsck/incident"
	"kafsck/internal/fixture"
	"kafsck/logdir"
	"kafsck/replica/transactions"
	"kafsck/verdict/supplement"
)

// A crash can take the same marker from every replica, so that no disk shows a loss. A later abort then hides the records.
func TestTransactionAcrossACrashIsRequestedWithoutALoss(t *testing.T) {
	dir := fixture.Unpack(t, "arrival/self-start/bundles")
	c, err := logdir.Discover([]string{dir}, logdir.Options{Opener: &archive.Opener{Context: t.Context()}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	tried := 0
	isLedger := func(topic string, _ int32) bool { return topic == "ledger" }
	for p := range incident.Open(c, incident.Options{Compare: true, Match: isLedger}).Partitions(t.Context()) {
		p.Losses = nil
		for x, err := range p.LossBaseline().Log.Transactions(t.Context()) {
			if err != nil {
				t.Fatal(err)
			}
			if x.State != transactions.Aborted || x.First < 0 {
				continue
			}
			tried++
			p.Crashes[0].End = &x.Marker
			covers := func(r supplement.Request) bool {
				return r.Detail == bundle.Records && r.From <= x.First && x.Last < r.To
			}
			if !slices.ContainsFunc(supplement.Of(p), covers) {
				t.Errorf("%s: the records from offset %d on are not requested", p.Name, x.First)
			}
			if len(supplement.TransactionsCutAt(p)) == 0 {
				t.Errorf("%s: the markers of other partitions are not requested", p.Name)
			}
			break
		}
	}
	if tried == 0 {
		t.Fatal("the recording has no aborted transaction")
	}
}
