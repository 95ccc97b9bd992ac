package starts

import (
	"testing"

	"kafsck/incident/model"
	"kafsck/verdict"
)

func TestWhichRestartsAreOrdinary(t *testing.T) {
	withLog := func(x model.OwnLog) func(*Facts) {
		return func(f *Facts) { f.Case.Restart.OwnLogs = []verdict.OwnLog{{OwnLog: x}} }
	}
	for _, c := range []struct {
		name   string
		change func(*Facts)
		want   bool
	}{
		{"a clean stop", withLog(model.OwnLog{Standing: model.HasInSyncPeer}), true},
		{"a crash", func(f *Facts) { f.Metadata.OneDisk.HasCleanMarker = false }, false},
		{"an unclean election", func(f *Facts) { f.Case.Seen.Unclean = 1 }, false},
		{"a short log", withLog(model.OwnLog{IsShort: true}), false},
		{"a torn log", withLog(model.OwnLog{IsTorn: true}), false},
		{"a log that a repair has cut", withLog(model.OwnLog{IsCutByRepair: true}), false},
		{"an earlier truncation", withLog(model.OwnLog{TruncatedFiles: []string{"00000000000000000007.log.deleted"}}), false},
		{"the last in-sync replica", withLog(model.OwnLog{Standing: model.LastInSync}), false},
	} {
		f := Facts{Case: new(verdict.Case), Metadata: &verdict.Metadata{OneDisk: verdict.OneDisk{HasCleanMarker: true}}}
		c.change(&f)
		j := Judge(f)
		if got := j.IsOrdinaryRestart(); got != c.want {
			t.Errorf("%s: got %t", c.name, got)
		}
	}
}
