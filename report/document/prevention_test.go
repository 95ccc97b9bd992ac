package document

import (
	"strings"
	"testing"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
)

func TestASettingIsNamedOnlyIfItWouldHaveSavedTheRecords(t *testing.T) {
	const (
		together  = "create 1,2,3\nchange isr=1,2\nleader 2 isr=2 ; leader none\nleader 3 isr=3\nreplica 3 e0:0..5 e3:5..7\n"
		alone     = "\nchange isr=1\nleader 2 isr=2\nreplica 2 e0:0..5 e1:5..7\n"
		oldLeader = "replica 1 e0:0..9 ; hw 9\n"
		rejoined  = "change isr=1,2\nreplica 1 e0:0..5 e1:5..7\ncommit g 9 0"
		election  = "Without the unclean election"
		minISR    = "With min.insync.replicas=2"
	)
	scenario.Rules[[]string]{
		{"A leader took the records alone", "create 1,2" + alone + oldLeader, []string{election, minISR}},
		{"The setting had that value already", "create 1,2 min.insync.replicas=2" + alone + oldLeader, []string{election}},
		{"Two brokers were in sync until they died together", together + oldLeader + "replica 2 e0:0..9", []string{election}},
		{"Also if no copy shows that", together + "commit g 9 0", []string{election}},
		{"A start has truncated the last copy", "create 1,2" + alone + "start 1\n" + rejoined, []string{election, minISR, "With kafsck prestart before each start"}},
		{"The former leader has, without a restart", "create 1,2" + alone + rejoined, []string{election, minISR, "If the former leader had been stopped before the election"}},
		{"Waiting does not bring back a dead disk", "create 1,2" + alone + "commit g 9 0\n--dead 1", []string{minISR}},
		{"More replicas do not survive a power cut", "create 1\nreplica 1 e0:0..5 ; hw 9\n--stopped", []string{"With flush.messages=1"}},
		{"They do survive damage", "create 1\nreplica 1 e0:0..5 ; hw 5 ; clean ; damage batch=2 field=payload flip=1", []string{"With 3 replicas and min.insync.replicas=2"}},
	}.Check(t, incident.Options{}, func(p *model.Partition) (settings []string) {
		lessons := prevention{}
		lessons.add(p)
		for _, text := range lessons.paragraphs(0) {
			setting, _, _ := strings.Cut(text, ",")
			settings = append(settings, setting)
		}
		return settings
	})
}

func TestARemedyIsGivenOnce(t *testing.T) {
	x := prevention{
		{1, "Do this.", "it was off"}:   {"a"},
		{1, "Do this.", "it was unset"}: {"b"},
		{2, "Do that.", "it was off"}:   {"a"},
	}
	got := strings.Join(x.paragraphs(0), "\n")
	if want := "Do this. In topic a, it was off. In topic b, it was unset.\nDo that. In topic a, it was off."; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
