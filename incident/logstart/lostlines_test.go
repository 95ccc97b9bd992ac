package logstart_test

import (
	"testing"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
	"kafsck/logdir/extent"
)

func TestWhenALogStartIsLost(t *testing.T) {
	const (
		replica = "replica 1 e0:0..9 ; hw 9 ; --stopped ; file ../log-start-offset-checkpoint hex=300a300a"
		emptied = " ; file ../recovery-point-offset-checkpoint hex=300a300a"
	)
	scenario.Rules[bool]{
		{"Both checkpoints are empty, although the log is old", "create 1\nwait\n" + replica + emptied + " ; metadata", true},
		{"In the first minute of a log, they may not have been written yet", "create 1 ; " + replica + emptied + " ; metadata", false},
		{"A clean stop has left this log without a recovery point", replica + " ; clean ; topic u-0 ; segment 0 ; recovery 0", true},
		{"After a kill, that line may only be due", replica + " ; topic u-0 ; segment 0 ; recovery 0", false},
		{"A log with a recovery point starts at its first segment", replica + " ; recovery 9 ; clean", false},
	}.Check(t, incident.Options{}, func(p *model.Partition) bool { return p.Copies[0].Extent().IsLineLost })
}

func TestWhenAWellFormedFileLacksALogStart(t *testing.T) {
	const (
		intact  = "replica 1 e0:0..19 ; hw 19 ; recovery 19 ; clean ; --stopped"
		noLine  = " ; file ../log-start-offset-checkpoint hex=300a300a"
		cut     = intact + " ; epochs 0:14"
		stopped = "\nstop 1 ; leader none isr=1\n"
	)
	scenario.Rules[extent.Strength]{
		{"Only a deletion cuts a leader's epoch", "create 1" + stopped + cut + noLine, extent.Proved},
		{"One wrong digit can have raised the entry", "create 1" + stopped + intact + " ; epochs 0:5" + noLine, extent.Possible},
		{"That holds inside the first batch too", "create 1" + stopped + "replica 1 ; segment 0 ; batch epoch=0 records=9 ; hw 9 ; recovery 9 ; clean ; --stopped ; epochs 0:5" + noLine, extent.Possible},
		{"If a line is lower than the entry, either can be wrong", "create 1" + stopped + cut + " ; logstart 2", extent.Possible},
		{"Without metadata, it may be a follower's new file", cut + noLine, extent.Possible},
		{"A log that starts at its first segment needs no line", "create 1" + stopped + intact + noLine, extent.Refuted},
		{"The line is there", "create 1" + stopped + cut + " ; logstart 14", extent.Refuted},
		{"Kafka deletes no records of a compacted topic", "create 1 cleanup.policy=compact" + stopped + cut + noLine, extent.Refuted},
		{"Another replica has no such deletion", "create 1,2" + stopped + cut + noLine + " ; replica 2 e0:0..19 ; clean", extent.Refuted},
		{"A crash has undone the deletion", "create 1\nfence 1 ; leader none isr=1\nstart 1 ; leader 1 isr=1" + stopped +
			"replica 1 e0:0..8 e2:8..9 ; hw 9 ; recovery 9 ; clean ; --stopped ; epochs 0:4 2:8" + noLine, extent.Refuted},
	}.Check(t, incident.Options{}, func(p *model.Partition) extent.Strength {
		if x := p.Copies[0].Extent(); x.IsLineLost {
			return x.Latest.Strength
		}
		return extent.Refuted
	})
}
