package logstart_test

import (
	"testing"

	"kafsck/format/restorecall"
	"kafsck/incident"
	"kafsck/incident/logstart"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
	"kafsck/internal/fixture"
	"kafsck/logdir"
)

// The follower has the batches 0–9, 10–19 and 20–29, and a snapshot of a stop at offset 10.
const (
	follower = "replica 2 ; segment 0 ; batch records=10 ; batch records=10 ; batch records=10 ; hw 30 ; recovery 30 ; clean ; --stopped ; " +
		"file 00000000000000000010.snapshot text=x ; "
	junkStarts = " ; file ../log-start-offset-checkpoint text=junk"
	noStarts   = " ; file ../log-start-offset-checkpoint hex=300a300a"
)

// deletionOf says what the files of the last copy show about a deletion of records.
func deletionOf(p *model.Partition) string {
	x := p.Copies[len(p.Copies)-1].Extent()
	switch {
	case x.Undecided > 0:
		return "undecided"
	case x.ProvedDeletion() > 0:
		return "proved"
	case x.Latest.IsPossible():
		return "possible"
	}
	return "none"
}

func TestWhatProvesADeletionWithoutItsLine(t *testing.T) {
	scenario.Rules[string]{
		{"Only a deletion puts the first entry inside a batch", follower + "epochs 0:15" + junkStarts, "proved"},
		{"That holds beside a well-formed file too", follower + "epochs 0:15" + noStarts, "proved"},
		{"A new file can begin between two batches", follower + "epochs 0:10" + junkStarts, "undecided"},
		{"Or a well-formed file has lost that line", follower + "epochs 0:10" + noStarts, "undecided"},
		{"A malformed file that has the line decides", follower + "epochs 0:10 ; file ../log-start-offset-checkpoint hex=efbbbf300a310a7420302031300a", "proved"},
		{"An entry at a new epoch may follow a deletion of all records", follower + "epochs 2:30" + junkStarts, "undecided"},
		{"A replica that has not seen that epoch proves it", "replica 1 e0:0..30 ; epochs 0:30" + junkStarts + " ; " + follower + "epochs 2:30" + junkStarts, "proved"},
		{"An entry with another epoch than its batch is damaged", follower + "epochs 3:15" + noStarts, "none"},
		{"So is one in a file that is out of order", follower + "epochs 0:10 0:20" + noStarts, "none"},
		{"So is one that another replica contradicts", "replica 1 e0:0..30 ; clean ; " + follower + "epochs 0:15" + noStarts, "none"},
		{"An epoch file can miss a deletion during the shutdown", follower + "epochs 0:0 ; logstart 15", "undecided"},
		{"Another replica that serves those records decides", "replica 1 e0:0..30 ; clean ; " + follower + "epochs 0:0 ; logstart 15", "none"},
	}.Check(t, incident.Options{}, deletionOf)
}

func TestWhatTheRunningLeaderSaysAboutADeletion(t *testing.T) {
	const (
		undecided  = follower + "epochs 0:10" + noStarts
		restarted  = "create 1,2\nstop 1 ; leader 2 isr=2\nstart 1 ; change isr=1,2\nleader 1 isr=1,2\n"
		crashed    = "create 1,2\nfence 1 ; leader 2 isr=2\nstart 1 ; change isr=1,2\nleader 1 isr=1,2\n"
		beforeBoth = "replica 2 ; segment 0 ; batch records=10 epoch=0 ; batch records=10 ; hw 20 ; recovery 20 ; clean ; --stopped ; epochs 0:10" + noStarts
	)
	for _, row := range []struct {
		rule, history string
		start         int64
		leaderEpoch   int32
		want          string
	}{
		{"A leader that starts there proves it", undecided, 10, 0, "proved"},
		{"One that has led since those records refutes it", undecided, 0, 0, "none"},
		{"An election of unknown cause may have undone it", undecided, 0, 1, "undecided"},
		{"A clean restart cannot", restarted + beforeBoth, 0, 2, "none"},
		{"A crash can", crashed + beforeBoth, 0, 2, "undecided"},
	} {
		scenario.Rules[string]{{row.rule, row.history, row.want}}.Check(t, incident.Options{}, func(p *model.Partition) string {
			log := &restorecall.Log{Start: row.start, End: 30, Epochs: []restorecall.Epoch{{Epoch: 0, Start: row.start}}}
			p.Cluster.Survey = &restorecall.Survey{Partitions: map[string]*restorecall.Partition{p.Name: {Leader: 1, LeaderEpoch: row.leaderEpoch, Log: log}}}
			logstart.Judge(p, p.Copies...)
			return deletionOf(p)
		})
	}
}

func TestAnEpochFileMayBeNewerThanItsTime(t *testing.T) {
	c, err := logdir.Discover([]string{fixture.Unpack(t, "rsync")}, logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	due := 0
	for p := range incident.Open(c, incident.Options{}).Partitions(t.Context()) {
		x := p.Copies[0].Extent()
		if x.IsLineLost {
			t.Errorf("%s has lost no line, but got %+v", p.Name, x)
		}
		if x.Latest.IsPossible() {
			due++
		}
	}
	if due == 0 {
		t.Error("want a deletion whose line is still due")
	}
}
