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
