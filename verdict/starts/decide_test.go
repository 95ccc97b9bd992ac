package starts

import (
	"cmp"
	"slices"
	"testing"

	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/predict"
	"kafsck/internal/decision"
	"kafsck/repair/plan"
	"kafsck/verdict"
)

var sick = verdict.BrokerRefs(2)[0]

// oneDisk returns the facts on broker 2, one of three voters. Its logs are a-0, b-0 and so on.
func oneDisk(logs ...model.OwnLog) Facts {
	f := Facts{Case: new(verdict.Case), Metadata: new(verdict.Metadata), IsOneDisk: true}
	f.Metadata.OneDisk.Voting = verdict.Voting{LogDir: "data", IsVoter: true, Others: []int32{1, 3}}
	for i, log := range logs {
		log.Broker = sick
		log.Standing = cmp.Or(log.Standing, model.HasInSyncPeer)
		name := string(rune('a'+i)) + "-0"
		for k := range log.Faults {
			log.Faults[k].At.Partition = name
		}
		f.Case.Restart.OwnLogs = append(f.Case.Restart.OwnLogs, verdict.OwnLog{ElectedPartition: predict.ElectedPartition{Name: name}, OwnLog: log})
	}
	return f
}

func damage(code finding.Code) []finding.Finding {
	return []finding.Finding{{Code: code, Severity: finding.Damage}}
}

func TestWhatALogNeedsBeforeTheStart(t *testing.T) {
	const none = decision.Obstacle("")
	misread := func(standing model.Standing) model.OwnLog {
		return model.OwnLog{AtStart: model.Misreads, IsMisread: true, Standing: standing, Faults: damage(finding.EpochFileMalformed)}
	}
	repairs := &plan.Plan{Actions: []plan.Action{{Partition: "a-0"}}}
	leaves := &plan.Plan{Left: []plan.Left{{Code: string(finding.EpochFileMalformed), Partition: "a-0"}}}
	for _, c := range []struct {
		name string
		log  model.OwnLog
		plan *plan.Plan
		want decision.Obstacle
	}{
		{"a follower fetches its lost end", model.OwnLog{AtStart: model.FindsShort}, nil, none},
		{"unless it registers as clean", model.OwnLog{AtStart: model.FindsShort, HasCleanMarker: true}, nil, decision.Refetch},
		{"a hole stays", model.OwnLog{AtStart: model.KeepsHole}, nil, decision.Refetch},
		{"so does a damaged batch", model.OwnLog{AtStart: model.KeepsDamage}, nil, decision.Refetch},
		{"a short last in-sync replica waits", model.OwnLog{AtStart: model.FindsShort, Standing: model.LastInSync, NeedsComparison: true}, nil, decision.Comparison},
		{"the only replica starts with its hole", model.OwnLog{AtStart: model.KeepsHole, Standing: model.OnlyReplica}, nil, none},
		{"but not if that drops intact records", model.OwnLog{AtStart: model.FindsShort, Standing: model.OnlyReplica, DropsRecords: true}, nil, decision.Repair},
		{"nor if no plan prevents that", model.OwnLog{AtStart: model.FindsShort, Standing: model.OnlyReplica, DropsRecords: true}, new(plan.Plan), decision.Finding},
		{"a checkpoint is repaired", misread(model.HasInSyncPeer), repairs, decision.Repair},
		{"if the plan leaves it, the log is fetched again", misread(model.HasInSyncPeer), leaves, decision.Refetch},
		{"without a peer, a person decides", misread(model.OnlyReplica), leaves, decision.Finding},
		{"a repair that has nothing to do is not asked for", model.OwnLog{AtStart: model.Misreads, Standing: model.OnlyReplica}, new(plan.Plan), none},
		{"an unknown code needs a decision", model.OwnLog{Faults: damage("new-code")}, nil, decision.Finding},
	} {
		tried := oneDisk(c.log)
		tried.TryPlan = func([]string) *plan.Plan { return c.plan }
		planned := oneDisk(c.log)
		if c.plan != nil {
			planned.Plan = NewPlan(c.plan, false)
		}
		for asker, f := range map[string]Facts{"the verdict": tried, "the repair": planned} {
			if got := append(Judge(f).Obstacles, Obstacle{})[0].Kind; got != c.want {
				t.Errorf("%s: %s gets the obstacle %q, want %q", c.name, asker, got, c.want)
			}
		}
	}
}

func kindsOf(conditions []decision.Condition) (kinds []decision.ConditionKind) {
	for _, c := range conditions {
		kinds = append(kinds, c.Kind)
	}
	return kinds
}

func TestConditionsOfAStartFromOneDisk(t *testing.T) {
	type kinds = []decision.ConditionKind
	hole := model.OwnLog{AtStart: model.KeepsHole}
	lostVote := func(f *Facts) {
		f.Case.Restart.Blocking = damage(finding.QuorumState)
		f.Case.Restart.Blocking[0].Unrepairable = true
	}
	onlyVoter := func(f *Facts) { f.Metadata.OneDisk.Voting.Others = nil }
	for _, c := range []struct {
		name   string
		log    model.OwnLog
		change func(*Facts)
		want   kinds // nil if it stays stopped
	}{
		{"intact", model.OwnLog{}, func(*Facts) {}, kinds{decision.PartitionsLed}},
		{"a refetch", hole, func(*Facts) {}, kinds{decision.PartitionsLed, decision.AnotherLeads, decision.SpaceFree}},
		{"the last in sync", model.OwnLog{Standing: model.LastInSync}, func(*Facts) {}, kinds{decision.PartitionsLed, decision.LastCopySafe}},
		{"a voter without its vote", model.OwnLog{}, lostVote, kinds{decision.PartitionsLed, decision.VotersFollow}},
		{"a broker without its quorum-state", model.OwnLog{}, func(f *Facts) {
			lostVote(f)
			f.Metadata.OneDisk.Voting = verdict.Voting{LogDir: "data", IsObserver: true}
		}, kinds{decision.PartitionsLed}},
		{"the only voter", model.OwnLog{}, onlyVoter, kinds{decision.BrokersRun}},
		{"the only voter cannot ask who leads", hole, onlyVoter, nil},
		{"nor fetch its vote", model.OwnLog{}, func(f *Facts) {
			lostVote(f)
			onlyVoter(f)
		}, nil},
		{"a dynamic voter does not give up its log", model.OwnLog{}, func(f *Facts) {
			f.Case.Restart.Blocking = damage(finding.MetadataLogDamaged)
			f.Metadata.OneDisk.Voting.IsDynamic = true
		}, nil},
	} {
		f := oneDisk(c.log)
		c.change(&f)
		j := Judge(f)
		d := j.Decide(sick, OneDisk, j.StartConditions())
		if !slices.Equal(kindsOf(d.Conditions), c.want) || (d.Answer == decision.StayStopped) != (len(d.Reasons) > 0) {
			t.Errorf("%s: got %+v, want the conditions %q", c.name, d, c.want)
		}
	}
}

func TestTheMarkerIsEmptiedOnlyIfThatHelps(t *testing.T) {
	sharesELR := model.OwnLog{Standing: model.LastInSync, HasCleanMarker: true, OtherELR: []int32{3}}
	for _, c := range []struct {
		name                string
		logs                []model.OwnLog
		empties, outsideELR bool
	}{
		{"the moved replica may be elected", []model.OwnLog{{AtStart: model.KeepsHole}}, true, false},
		{"it is in neither the ISR nor the ELR", []model.OwnLog{{AtStart: model.KeepsHole, IsUnelectable: true}}, false, false},
		{"another partition would lose its leader", []model.OwnLog{{AtStart: model.KeepsHole}, sharesELR}, false, true},
	} {
		j := Judge(oneDisk(c.logs...))
		empties := j.EmptiesMarker(j.Obstacles.Logs(decision.Refetch))
		if outside := j.anotherLeads()[0].OutsideELR; empties != c.empties || outside != c.outsideELR {
			t.Errorf("%s: the marker is emptied: %v; the ELR is checked: %v", c.name, empties, outside)
		}
	}
}

func TestOnlyALongAbsenceMayMissTombstones(t *testing.T) {
	f := oneDisk(model.OwnLog{KeepsTombstonesMs: new(int64(100))}, model.OwnLog{}, model.OwnLog{KeepsTombstonesMs: new(int64(100)), AtStart: model.KeepsHole})
	j := Judge(f)
	for absenceMs, want := range map[int64][]string{100: nil, 101: {"a-0"}} {
		if got := Names(j.MayHaveMissedTombstones(absenceMs)); !slices.Equal(got, want) {
			t.Errorf("after %d ms: got %q, want %q", absenceMs, got, want)
		}
	}
}

func TestWithoutARouteANodeStaysStopped(t *testing.T) {
	j := Judge(oneDisk())
	if d := j.Decide(sick, NoRoute, nil); d.Answer != decision.StayStopped || d.Reasons[0].Kind != decision.EarlierStep {
		t.Errorf("%+v", d)
	}
}
