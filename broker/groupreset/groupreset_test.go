package groupreset

import "testing"

func TestTarget(t *testing.T) {
	const none = -1
	for _, x := range []struct {
		name     string
		kind     Kind
		risk     Risk
		exported int64
		live     Position
		want     int64
	}{
		{"before the fork", Consumer, Skips, 150, Position{90, -1}, none},
		{"at the fork", Consumer, Skips, 150, Position{100, -1}, none},
		{"on the lost branch", Consumer, Stranded, 150, Position{150, 1}, 100},
		{"its client went back and read on", Consumer, Stranded, 150, Position{400, 2}, none},
		{"skipped, then committed with an epoch", Consumer, Skips, 150, Position{400, 2}, 100},
		{"kept running, and committed on the lost branch later", Consumer, Open, 80, Position{150, 1}, 100},
		{"kept running without epochs", Consumer, Open, 80, Position{150, -1}, 100},
		{"resumed before the fork without epochs", Consumer, Safe, 80, Position{400, -1}, none},
		{"its commits were lost", Consumer, Skips, -1, Position{-1, -1}, 100},
		{"deleted since the export", Consumer, Skips, 150, Position{-1, -1}, none},
		{"a share group that has skipped", Share, Skips, 150, Position{400, 2}, 100},
		{"a share group with acknowledgements after the fork", Share, Skips, 95, Position{95, 2}, 95},
		{"a share group that was reset by hand", Share, Skips, 150, Position{100, 2}, none},
		{"a share group that lagged", Share, Safe, 80, Position{400, 2}, none},
	} {
		got, ok := Reader{Kind: x.kind, Risk: x.risk, Position: x.exported, Fork: 100, Epoch: 2}.Target(x.live)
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
		r := Reader{Kind: Consumer, Risk: Skips, Position: 150, Fork: 100, Epoch: 2, Rewind: &Rewind{To: 60, Position: 150}}
		if got, moves := r.Target(Position{x.live, -1}); got != x.want || moves != x.moves {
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
		want           Risk
	}{
		{"all that the group had read is back", 150, 150, false, Safe},
		{"the same, but a running consumer may be further", 150, 150, true, Open},
		{"it had read more than is back", 150, 149, true, Skips},
		{"its commits were lost", -1, 150, false, Skips},
	} {
		if got := (Reader{Risk: Skips, Position: x.position, Fork: 100}).WithFork(x.back, x.moreLost); got.Risk != x.want {
			t.Errorf("%s: %s", x.name, got.Risk)
		}
	}
}
