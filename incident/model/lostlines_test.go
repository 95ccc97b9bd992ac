package model_test

import (
	"testing"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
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
	}.Check(t, incident.Options{}, func(p *model.Partition) bool { return p.ExtentOf(p.Copies[0]).IsLineLost })
}
