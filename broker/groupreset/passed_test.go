package groupreset

import "testing"

func TestAGroupThatCommitsEpochsIsNamedUnlessItIsSeenToHaveGoneBack(t *testing.T) {
	stranded := Reader{Kind: Consumer, Fork: 100, Epoch: 1, Position: 150, ReadTo: 150, Risk: Stranded}
	for live, wantTo := range map[Position]int64{{180, 1}: 150, {150, 1}: 0, {150, 0}: 0} {
		if from, to := stranded.MayHavePassed(live); to != wantTo || (to > 0 && from != 100) {
			t.Errorf("at %+v it may have passed %d..%d, want up to %d", live, from, to, wantTo)
		}
	}
}
