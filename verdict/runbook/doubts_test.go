package runbook

import (
	"slices"
	"testing"
	"time"

	"kafsck/incident/model"
	"kafsck/incident/predict"
	"kafsck/internal/task"
	"kafsck/verdict"
	"kafsck/verdict/attempts"
	"kafsck/verdict/closing"
)

func TestOnlyAProvedLongAbsenceLeavesADoubtAboutTombstones(t *testing.T) {
	const day = 24 * time.Hour
	for name, c := range map[string]struct {
		retention, down, ageOfFiles time.Duration
		hasStep, hasDoubt           bool
	}{
		"a rolling restart":                       {retention: day, down: time.Minute, ageOfFiles: time.Minute},
		"one that outlasts a very short lifetime": {retention: time.Second, down: time.Minute, ageOfFiles: time.Minute, hasStep: true},
		"an old copy":                             {retention: day, ageOfFiles: 2 * day, hasStep: true},
		"two days on the broker's own disk":       {retention: day, down: 2 * day, ageOfFiles: 2 * day, hasStep: true, hasDoubt: true},
	} {
		s := State{Case: new(verdict.Case), Commands: Commands{Again: OnPaths("data"), NowMs: 1 + c.ageOfFiles.Milliseconds()}}
		s.Case.Seen = verdict.Seen{Partitions: 1, Brokers: verdict.BrokerRefs(1), Absent: []int32{2}}
		log := model.OwnLog{Broker: s.Case.Seen.Brokers[0], Standing: model.HasInSyncPeer, KeepsTombstonesMs: new(c.retention.Milliseconds())}
		s.Case.Restart.OwnLogs = []verdict.OwnLog{{ElectedPartition: predict.ElectedPartition{Name: "state-0"}, OwnLog: log}}
		s.Metadata.OneDisk = verdict.OneDisk{StoppedMs: 1, DownForMs: c.down.Milliseconds()}
		r := newRunbook(s)
		r.offerComparison()
		if hasStep, doubt := len(r.list) > 0, r.list.Doubt(); hasStep != c.hasStep || (doubt != "") != c.hasDoubt {
			t.Errorf("%s: there is a step: %v; the doubt is %q", name, hasStep, doubt)
		}
	}
}

func TestNoIncidentClosesWhileKeysAreUncompared(t *testing.T) {
	open := func() *runbook {
		r := emptyRunbook()
		r.Case.Closing.Check = new(closing.Result)
		r.Case.Quick.Used = true
		r.Case.Seen.KeysUncompared = []string{"state-0"}
		r.Bundles = []verdict.BundledBroker{{Name: "1", Bundle: "broker-1", Dirs: []string{"/data"}}}
		r.Case.Visits = []model.Visit{{Broker: verdict.BrokerRefs(1)[0]}}
		return r
	}
	r := open()
	if !r.compareKeys() || !IsOpen(r.list) {
		t.Fatalf("the incident can close: %+v", r.list)
	}
	if _, visits := r.list[0].Task.(*task.Supplement); !visits {
		t.Errorf("the first step is %+v, want a visit for the hashes", r.list[0])
	}

	r = open()
	r.Attempts = slices.Repeat(attempts.List{attempts.Supplement}, maxSupplements)
	r.compareKeys()
	if c, _ := r.list[0].Task.(*task.Collect); c == nil || !c.InFull || !slices.Equal(c.Whole, []string{"state-0"}) {
		t.Errorf("after visits without effect, the first step is %+v, want new bundles with all hashes", r.list[0])
	}

	r = open()
	r.Case.Closing.Closed = true
	if r.compareKeys() {
		t.Error("an incident that an earlier release has closed is opened again")
	}
}
