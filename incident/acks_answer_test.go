package incident_test

import (
	"fmt"
	"testing"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
)

const (
	uncleanElection = "create 1,2\nfence 2 ; change isr=1\nfence 1 ; leader none isr=1\nstart 2 ; leader 2 isr=2\n"
	newLeader       = "replica 2 e0:0..5 e2:5..20\n"
	oldLeader       = "replica 1 e0:0..10 ; hw 10\n"
	// The group's commit is the only trace of offsets 5 to 9.
	healed = "create 1,2\nfence 2 ; change isr=1\ncommit g 10 0\nfence 1 ; leader none isr=1\nstart 2 ; leader 2 isr=2\n" +
		"start 1 ; change isr=1,2\n" + newLeader + "replica 1 e0:0..5 e2:5..20\n"
)

func TestWhichAcksFilesAreUsed(t *testing.T) {
	scenario.Rules[string]{
		{"A list of only the missing records is confirmed by a loss", healed + "acked e0:5..10", "unmatched"},
		{"So is one record", healed + "acked e0:7..8", "unmatched"},
		{"It may go on past the end of what other evidence shows", healed + "acked e0:5..12", "unmatched"},
		{"It is never complete", healed + "acked e0:5..10 ; --acks-complete", "unmatched"},
		{"A file that a log matches can be complete", healed + "acked e0:0..10 ; --acks-complete", "complete"},
		{"Differences that lie only past that end confirm nothing", healed + "acked e0:15..18", "refused"},
		{"A difference below the loss refutes the file", healed + "acked e7:3..10", "refused"},
		{"A copy of the lost records confirms it", uncleanElection + newLeader + oldLeader + "acked e0:5..10", "used"},
		{"A copy of the lost records that differs refutes it", uncleanElection + newLeader + oldLeader + "acked e7:5..10", "refused"},
		{"Without a loss, every difference refutes it", "create 1\nreplica 1 e0:0..10\nacked e7:5..10", "refused"},
	}.CheckIncident(t, incident.Options{}, func(t *testing.T, inc *incident.Incident) string {
		inc.VerifyAcks(t.Context())
		switch acks := inc.Acks(); {
		case acks == nil:
			return "refused"
		case acks.Complete:
			return "complete"
		case acks.IsUnmatched:
			return "unmatched"
		}
		return "used"
	})
}

func TestWhatBecameOfAcknowledgedRecords(t *testing.T) {
	scenario.Rules[[]string]{
		{"The old leader has what the new one has replaced", uncleanElection + newLeader + oldLeader + "acked e0:4..6",
			[]string{"4 on-leader []", "5 other-copy [1]"}},
		{"After its truncation they are gone, and their replacements are not", healed + "acked e0:5..6\nacked e2:5..6",
			[]string{"5 gone []", "5 on-leader []"}},
		{"A record that is listed twice is one record", healed + "acked e0:5..6\nacked e0:5..6", []string{"5 gone []"}},
		{"Retention removes records rightly", "create 1\nreplica 1 e0:5..10\nacked e0:4..6", []string{"4 removed []", "5 on-leader []"}},
		{"A record may be newer than the copy", "create 1\nreplica 1 e0:0..5\nacked e0:4..6", []string{"4 on-leader []", "5 unknown []"}},
		{"A follower does not show what the leader has", "create 1,2\nreplica 2 e0:0..5\nacked e0:4..5", []string{"4 unknown [2]"}},
		{"Without a leader, only other copies have it", "create 1,2\nstop 2 ; change isr=1\nstop 1 ; leader none isr=1\nreplica 1 e0:0..5\nreplica 2 e0:0..4\nacked e0:4..5",
			[]string{"4 other-copy [1]"}},
	}.Check(t, incident.Options{AnswersAcks: true}, func(p *model.Partition) (fates []string) {
		for _, r := range p.Acked {
			fates = append(fates, fmt.Sprint(r.Offset, " ", r.Fate, " ", scenario.IDs(r.HeldBy)))
		}
		return fates
	})
}
