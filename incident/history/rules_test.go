package history_test

import (
	"testing"

	"kafsck/incident"
	"kafsck/incident/history"
	"kafsck/incident/scenario"
)

func historyOf(inc *incident.Incident) *history.PartitionHistory {
	return inc.Histories(history.HistoryOptions{})[0].Partitions[0]
}

// Each row gives one answer for each unclean election.
func TestWhetherAnUncleanElectionLostRecords(t *testing.T) {
	const elected = `
		create 1,2
		change isr=1
		leader 2 isr=2
		replica 2 e0:0..5 e1:5..7
	`
	type lost = []history.Lost
	scenario.Rules[lost]{
		{"An election from the ISR is not unclean", "create 1,2 ; leader 2 ; replica 2 e0:0..5",
			nil},
		{"It did if committed records are gone", elected + "replica 1 e0:0..10 ; hw 6",
			lost{history.LostYes}},
		{"It may have if nothing proves them committed", elected + "replica 1 e0:0..10",
			lost{history.LostMaybe}},
		{"It did not if they were never committed", elected + "replica 1 e0:0..10 ; acked e0:0..5 ; --acks-complete",
			lost{history.LostNothing}},
		{"It did not if the old leader has nothing more", elected + "replica 1 e0:0..5",
			lost{history.LostNothing}},
		{"It is unknown without the old leader's disk", elected,
			lost{history.LostUnknown}},
		{"It is unknown if the metadata are older than the logs", elected + "records e2:7..12 ; replica 1 e0:0..10 ; hw 10",
			lost{history.LostUnknown}},
		{"It did not if the last leader came back with its own log", `
			create 1,2 elr
			change isr=1
			stop 1 ; leader none isr=
			start 1 ; leader 1 isr=1
			replica 1 e0:0..5`,
			lost{history.LostNothing}},
		{"Each election answers for its own records", `
			create 1,2,3
			change isr=1
			leader 2 isr=2
			leader 3 isr=3
			replica 1 e0:0..10 ; hw 10
			replica 2 e0:0..5 e1:5..8
			replica 3 e0:0..5 e2:5..7`,
			lost{history.LostYes, history.LostMaybe}},
	}.CheckIncident(t, incident.Options{}, func(t *testing.T, inc *incident.Incident) (got lost) {
		h := historyOf(inc)
		h.Join(scenario.Partition(t, inc))
		for _, u := range h.Unclean {
			got = append(got, u.Lost)
		}
		return got
	})
}

func TestWhatIsCounted(t *testing.T) {
	type churn struct {
		LeaderChanges, Shrinks, Expands    int
		MinutesLeaderless, MinutesUnderMin int64
	}
	const created = "create 1,2 min.insync.replicas=2\n"
	scenario.Rules[churn]{
		{"Creating a partition is no change", created + "wait",
			churn{}},
		{"A failover changes the leader and shrinks the ISR until the broker is back", created + `leader 2 isr=2
			change isr=2,1
			wait`,
			churn{LeaderChanges: 1, Shrinks: 1, Expands: 1, MinutesUnderMin: 1}},
		{"A leader that comes back is no change of leader", created + `leader none
			leader 1`,
			churn{MinutesLeaderless: 1}},
		{"A state lasts until the metadata end", created + "leader none ; wait",
			churn{MinutesLeaderless: 10}},
	}.CheckIncident(t, incident.Options{}, func(_ *testing.T, inc *incident.Incident) churn {
		c := historyOf(inc).Churn
		return churn{c.LeaderChanges, c.Shrinks, c.Expands, c.LeaderlessMs / 60_000, *c.UnderMinISRMs / 60_000}
	})
}
