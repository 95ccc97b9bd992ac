package incident_test

import (
	"testing"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/txns"
	"kafsck/internal/fixture"
	"kafsck/internal/lists"
	"kafsck/replica/transactions"
)

// Each transaction that Kafka has ended is judged as if its marker were lost. It must get that marker's outcome or none,
// whichever evidence is left and whatever timestamps its producer has set.
func TestOutcomeIsThatOfTheLostMarker(t *testing.T) {
	t.Parallel()
	for _, recording := range []string{"busy", "zookeeper-busy"} { // transaction protocols 2 and 1
		inc := openWith(t, below(fixture.Tree(t, recording), "healthy-frozen"), incident.Options{Transactions: true})
		ended := endedTransactions(t, inc)
		for _, c := range []struct {
			name             string
			logged, markers  bool
			producerClockMs  int64
			percentOfCommits int // that must be found
		}{
			{"everything", true, true, 0, 95},
			{"only the coordinator", true, false, 0, 95},
			{"only other partitions", false, true, 0, 90},
			{"timestamps of yesterday", true, true, -86_400_000, 95},
			{"a producer's clock that is ahead", true, true, 300, 95},
			{"a producer's clock that is behind", true, true, -300, 95},
		} {
			var evidence txns.Evidence
			if c.logged {
				for _, l := range inc.TransactionLog(t.Context()).Transactions {
					evidence.AddLogged(&l)
				}
			}
			var shifted []txns.Located
			for _, x := range ended {
				x.FirstMs += c.producerClockMs
				x.LastMs += c.producerClockMs
				shifted = append(shifted, x)
				evidence.Expect(x)
				if c.markers {
					evidence.AddMarker(x)
				}
			}
			var commits, found int
			for _, x := range shifted {
				committed := x.State == transactions.Committed
				outcome := evidence.Outcome(withoutMarker(x))
				if outcome != nil && outcome.Committed != committed {
					t.Errorf("%s, %s: the transaction at offset %d was %s, but the outcome is %+v", recording, c.name, x.First, x.State, outcome)
				}
				if committed {
					commits++
				}
				if committed && outcome != nil {
					found++
				}
			}
			t.Logf("%s, %s: %d of %d commits were found", recording, c.name, found, commits)
			if commits == 0 || 100*found < c.percentOfCommits*commits {
				t.Errorf("that is less than %d %%", c.percentOfCommits)
			}
		}
	}
}

// The coordinator's log is cut just before an aborted transaction, and the producer continues in the same epoch some
// seconds later. The next commit is not that transaction's.
func TestATransactionThatTheCoordinatorLostHasNoOutcome(t *testing.T) {
	t.Parallel()
	inc := openWith(t, below(fixture.Tree(t, "zookeeper-busy"), "healthy-frozen"), incident.Options{Transactions: true})
	aborted := lists.Filter(endedTransactions(t, inc), func(x txns.Located) bool {
		return x.State == transactions.Aborted && x.BeforeMs >= 0
	})
	if len(aborted) == 0 {
		t.Fatal("the recording has no aborted transaction")
	}
	for name, c := range map[string]struct {
		elections         int32
		completesPrevious bool
		downMs            int64
	}{
		"a new leader": {1, false, 2000},
		"a new leader that completes the previous transaction": {1, true, 2000},
		"the same leader after a restart":                      {0, true, 5000},
	} {
		for _, x := range aborted {
			var evidence txns.Evidence
			resumedMs := x.MarkerMs + c.downMs
			for _, l := range inc.TransactionLog(t.Context()).Transactions {
				switch {
				case l.StartMs > resumedMs:
					l.First.Epoch += c.elections
					l.Last.Epoch += c.elections
				case l.UpdateMs > x.BeforeMs:
					continue
				case c.completesPrevious && l.Last.TimeMs >= x.BeforeMs:
					l.Last.Epoch += c.elections
					l.Last.TimeMs = resumedMs
					l.UpdateMs = resumedMs
				}
				evidence.AddLogged(&l)
			}
			if outcome := evidence.Outcome(withoutMarker(x)); outcome != nil {
				t.Errorf("%s: the aborted transaction at offset %d has the outcome %+v", name, x.First, outcome)
			}
		}
	}
}

func endedTransactions(t *testing.T, inc *incident.Incident) (list []txns.Located) {
	for p := range inc.Partitions(t.Context()) {
		c := model.Fullest(p.ReadableLive())
		for x, err := range c.Log.Transactions(t.Context()) {
			if err != nil {
				t.Fatal(err)
			}
			if x.Marker >= 0 && x.First >= 0 {
				list = append(list, txns.Locate(p, c, x))
			}
		}
	}
	return list
}

func withoutMarker(x txns.Located) txns.Located {
	x.State = transactions.Open
	x.Marker = -1
	x.MarkerEpoch = -1
	x.MarkerMs = -1
	x.AfterMs = -1
	return x
}
