package tests

import (
	"testing"

	"kafsck/internal/admin/groupreset"
)

func TestTarget(t *testing.T) {
	const none = -1
	for _, x := range []struct {
		name     string
		kind     groupreset.Kind
		risk     groupreset.Risk
		exported int64
		live     groupreset.Position
		want     int64
	}{
		{"before the fork", groupreset.Consumer, groupreset.Skips, 150, groupreset.Position{Offset: 90, Epoch: -1}, none},
		{"at the fork", groupreset.Consumer, groupreset.Skips, 150, groupreset.Position{Offset: 100, Epoch: -1}, none},
		{"on the lost branch", groupreset.Consumer, groupreset.Stranded, 150, groupreset.Position{Offset: 150, Epoch: 1}, 100},
		{"its client went back and read on", groupreset.Consumer, groupreset.Stranded, 150, groupreset.Position{Offset: 400, Epoch: 2}, none},
		{"skipped, then committed with an epoch", groupreset.Consumer, groupreset.Skips, 150, groupreset.Position{Offset: 400, Epoch: 2}, 100},
		{"kept running, and committed on the lost branch later", groupreset.Consumer, groupreset.Open, 80, groupreset.Position{Offset: 150, Epoch: 1}, 100},
		{"kept running without epochs", groupreset.Consumer, groupreset.Open, 80, groupreset.Position{Offset: 150, Epoch: -1}, 100},
		{"resumed before the fork without epochs", groupreset.Consumer, groupreset.Safe, 80, groupreset.Position{Offset: 400, Epoch: -1}, none},
		{"its commits were lost", groupreset.Consumer, groupreset.Skips, -1, groupreset.Position{Offset: -1, Epoch: -1}, 100},
		{"deleted since the export", groupreset.Consumer, groupreset.Skips, 150, groupreset.Position{Offset: -1, Epoch: -1}, none},
		{"a share group that has skipped", groupreset.Share, groupreset.Skips, 150, groupreset.Position{Offset: 400, Epoch: 2}, 100},
		{"a share group with acknowledgements after the fork", groupreset.Share, groupreset.Skips, 95, groupreset.Position{Offset: 95, Epoch: 2}, 95},
		{"a share group that was reset by hand", groupreset.Share, groupreset.Skips, 150, groupreset.Position{Offset: 100, Epoch: 2}, none},
		{"a share group that lagged", groupreset.Share, groupreset.Safe, 80, groupreset.Position{Offset: 400, Epoch: 2}, none},
	} {
		got, ok := groupreset.Reader{Kind: x.kind, Risk: x.risk, Position: x.exported, Fork: 100, Epoch: 2}.Target(x.live)
		if !ok {
			got = none
		}
		if got != x.want {
			t.Errorf("%s: %d, want %d", x.name, got, x.want)
		}
	}
}

// The log was truncated at 100, and the pipeline's output for offsets 60 to 150 is lost.
func TestRewindOfAPipeline(t *testing.T) {
	for _, x := range []struct {
		name       string
		live, want int64
		moves      bool
	}{
		{"it is after the fork, and the rewind is earlier", 150, 60, true},
		{"it is before the fork", 90, 60, true},
		{"it is at the target already", 60, 0, false},
		{"it has read on, so only the fork counts", 400, 100, true},
	} {
		r := groupreset.Reader{Kind: groupreset.Consumer, Risk: groupreset.Skips, Position: 150, Fork: 100, Epoch: 2, Rewind: &groupreset.Rewind{To: 60, Position: 150}}
		if got, moves := r.Target(groupreset.Position{Offset: x.live, Epoch: -1}); got != x.want || moves != x.moves {
			t.Errorf("%s: %d, %v", x.name, got, moves)
		}
	}
}

// The log was truncated at 100, and some lost records are back at their offsets.
func TestRiskAfterRecordsAreBack(t *testing.T) {
	for _, x := range []struct {
		name           string
		position, back int64
		moreLost       bool
		want           groupreset.Risk
	}{
		{"all that the group had read is back", 150, 150, false, groupreset.Safe},
		{"the same, but a running consumer may be further", 150, 150, true, groupreset.Open},
		{"it had read more than is back", 150, 149, true, groupreset.Skips},
		{"its commits were lost", -1, 150, false, groupreset.Skips},
	} {
		if got := (groupreset.Reader{Risk: groupreset.Skips, Position: x.position, Fork: 100}).WithFork(x.back, x.moreLost); got.Risk != x.want {
			t.Errorf("%s: %s", x.name, got.Risk)
		}
	}
}
