package compare_test

import (
	"testing"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
	"kafsck/replica/anomaly"
)

// equal writes batches whose bytes do not depend on their epoch.
func equal(records, options string) string {
	return " ; records " + records + " resent " + options
}

// Each row gives the offsets at which broker 1's epochs are taken to start, and how many of its batches count as damaged.
func TestEqualBytesInTwoEpochs(t *testing.T) {
	type starts = map[int32]int64
	type reading struct {
		Starts  starts
		Damaged int64
	}
	const (
		junk      = " ; file leader-epoch-checkpoint text=junk"
		failovers = "create 3,1,2\nleader 1 isr=1,2\nleader 2 isr=2\nleader 2 isr=2\nwait\n"
		unclean   = "create 2,1\nchange isr=2\nleader 1 isr=1\nwait\n"
		clean     = "create 2,1\nleader 1\nwait\n"
	)
	first := func(records string) string { return "replica 1 e0:0..4" + equal(records, "") }
	second := func(records, later string) string {
		return "\nreplica 2 e0:0..4" + equal(records, "") + " ; records " + later
	}
	scenario.Rules[reading]{
		{"They are a retry if the checkpoint lists the epoch",
			first("e1:4..5") + second("e3:4..5", "e3:5..9"),
			reading{starts{0: 0, 1: 4}, 0}},
		{"Without a checkpoint, the metadata confirm the epoch of the original",
			failovers + first("e1:4..5") + junk + second("e3:4..5", "e3:5..9"),
			reading{starts{0: 0, 1: 4}, 0}},
		{"The original may be followed by a batch that was not sent again",
			failovers + first("e1:4..5") + " ; records e1:5..6" + junk + second("e2:4..5", "e2:5..9"),
			reading{starts{0: 0, 1: 4}, 0}},
		{"It may be followed by an epoch that the other log lacks",
			failovers + first("e1:4..5") + " ; records e2:5..9" + junk + second("e3:4..5", "e3:5..9"),
			reading{starts{0: 0, 1: 4, 2: 5}, 0}},
		{"Two copies of the retry do not outvote the original",
			failovers + first("e1:4..5") + junk + second("e3:4..5", "e3:5..9") + "\nreplica 3 e0:0..4" + equal("e3:4..6", ""),
			reading{starts{0: 0, 1: 4}, 0}},
		{"A log may have two batches that were sent again, each in its own epoch",
			failovers + first("e1:4..5") + equal("e2:5..6", "") + junk + second("e3:4..6", "e3:6..9"),
			reading{starts{0: 0, 1: 4, 2: 5}, 0}},
		{"The retry may be the only batch of a leader that was elected uncleanly",
			unclean + first("e1:4..5") + junk + second("e0:4..5", "e0:5..9") + " ; hw 9",
			reading{starts{0: 0, 1: 4}, 0}},
		{"After a clean election it may be that too, if the original was not committed",
			clean + first("e1:4..5") + junk + second("e0:4..5", "e0:5..9") + " ; hw 4",
			reading{starts{0: 0, 1: 4}, 0}},
		{"A clean election keeps a committed batch, so one other bit in its epoch is damage",
			clean + first("e1:4..5") + junk + second("e0:4..5", "e0:5..9") + " ; hw 9",
			reading{starts{0: 0}, 1}},
		{"That holds too if the flipped bit lowers the epoch",
			failovers + first("e1:4..5") + junk + " ; hw 5" + second("e3:4..5", "e3:5..9"),
			reading{starts{0: 0, 3: 4}, 1}},
		{"An intact checkpoint that has the other copy's epoch proves damage",
			failovers + first("e1:4..5") + " ; epochs 0:0 3:4" + second("e3:4..5", "e3:5..9"),
			reading{starts{0: 0, 3: 4}, 1}},
		{"A checkpoint that the next batch contradicts too proves nothing",
			failovers + first("e1:4..5") + " ; records e1:5..6 ; epochs 0:0 2:4" + second("e2:4..5", "e2:5..9"),
			reading{starts{0: 0, 1: 4}, 0}},
		{"Neither does one that has a third epoch there",
			failovers + first("e1:4..5") + " ; epochs 0:0" + second("e3:4..5", "e3:5..9"),
			reading{starts{0: 0, 1: 4}, 0}},
		{"Logs that share a later epoch have not forked",
			failovers + first("e1:4..5") + " ; records e3:5..9" + junk + second("e0:4..5", "e3:5..9"),
			reading{starts{0: 0, 3: 5}, 1}},
		{"Neither have they if the other log begins the same epoch later",
			failovers + first("e1:4..5") + junk + second("e0:4..5", "e1:5..9"),
			reading{starts{0: 0}, 1}},
		{"Its checkpoint can show that before it has a batch of the epoch",
			failovers + first("e1:4..5") + junk + second("e0:4..5", "e0:5..9") + " ; epochs 0:0 1:9",
			reading{starts{0: 0}, 1}},
		{"An epoch that the metadata have not reached is damage",
			failovers + first("e4:4..5") + junk + second("e0:4..5", "e0:5..9"),
			reading{starts{0: 0}, 1}},
		{"So is one that had no leader",
			"create 1,2\nleader none\nwait\n" + first("e1:4..5") + junk + second("e0:4..5", "e0:5..9"),
			reading{starts{0: 0}, 1}},
		{"A batch whose timestamp the broker sets cannot be stored twice",
			failovers + "replica 1 e0:0..4" + equal("e1:4..5", "appendtime=1700000000000") + junk +
				"\nreplica 2 e0:0..4" + equal("e3:4..9", "appendtime=1700000000000"),
			reading{starts{0: 0, 3: 4}, 1}},
		{"Without metadata, two batches prove their epoch",
			first("e1:4..6") + junk + second("e3:4..6", "e3:6..9"),
			reading{starts{0: 0, 1: 4}, 0}},
		{"One batch does if its epoch is the earlier one, and differs in several bits",
			first("e1:4..5") + junk + second("e2:4..5", "e2:5..9"),
			reading{starts{0: 0, 1: 4}, 0}},
		{"Otherwise the other copy corrects it",
			first("e1:4..5") + junk + second("e3:4..5", "e3:5..9"),
			reading{starts{0: 0, 3: 4}, 1}},
	}.Check(t, incident.Options{}, func(p *model.Partition) reading {
		log := p.Copies[0].Log
		got := reading{starts{}, int64(log.Anomalies.Counts[anomaly.EpochOutOfLine])}
		for _, r := range log.Lineage {
			got.Starts[r.Epoch] = r.From
		}
		return got
	})
}
