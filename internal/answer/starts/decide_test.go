package starts

import (
	"cmp"
	"slices"
	"testing"

	"kafsck/finding"
	"kafsck/incident"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/decision"
	"kafsck/repair"
)

var sick = verdict.BrokerRefs(2)[0]

// oneDisk returns the facts on broker 2, one of three voters. Its logs are a-0, b-0 and so on.
func oneDisk(logs ...incident.OwnLog) Facts {
	f := Facts{Case: new(verdict.Case), Metadata: new(verdict.Metadata), IsOneDisk: true}
	f.Metadata.OneDisk.Voting = verdict.Voting{LogDir: "data", IsVoter: true, Others: []int32{1, 3}}
	for i, log := range logs {
		log.Broker = sick
		log.Standing = cmp.Or(log.Standing, incident.HasInSyncPeer)
		name := string(rune('a'+i)) + "-0"
		for k := range log.Faults {
			log.Faults[k].At.Partition = name
		}
		f.Case.Restart.OwnLogs = append(f.Case.Restart.OwnLogs, verdict.OwnLog{ElectedPartition: incident.ElectedPartition{Name: name}, OwnLog: log})
	}
	return f
}

func damage(code finding.Code) []finding.Finding {
	return []finding.Finding{{Code: code, Severity: finding.Damage}}
}

func TestWhatALogNeedsBeforeTheStart(t *testing.T) {
	const none = decision.Obstacle("")
	misread := func(standing incident.Standing) incident.OwnLog {
		return incident.OwnLog{AtStart: incident.Misreads, IsMisread: true, Standing: standing, Faults: damage(finding.EpochFileMalformed)}
	}
	repairs := &repair.Plan{Actions: []repair.Action{{Partition: "a-0"}}}
	leaves := &repair.Plan{Left: []repair.Left{{Code: string(finding.EpochFileMalformed), Partition: "a-0"}}}
	for _, c := range []struct {
		name string
		log  incident.OwnLog
		plan *repair.Plan
		want decision.Obstacle
	}{
		{"a follower fetches its lost end", incident.OwnLog{AtStart: incident.FindsShort}, nil, none},
		{"unless it registers as clean", incident.OwnLog{AtStart: incident.FindsShort, HasCleanMarker: true}, nil, decision.Refetch},
		{"a hole stays", incident.OwnLog{AtStart: incident.KeepsHole}, nil, decision.Refetch},
		{"so does a damaged batch", incident.OwnLog{AtStart: incident.KeepsDamage}, nil, decision.Refetch},
		{"a short last in-sync replica waits", incident.OwnLog{AtStart: incident.FindsShort, Standing: incident.LastInSync, NeedsComparison: true}, nil, decision.Comparison},
		{"the only replica starts with its hole", incident.OwnLog{AtStart: incident.KeepsHole, Standing: incident.OnlyReplica}, nil, none},
		{"but not if that drops intact records", incident.OwnLog{AtStart: incident.FindsShort, Standing: incident.OnlyReplica, DropsRecords: true}, nil, decision.Repair},
		{"nor if no plan prevents that", incident.OwnLog{AtStart: incident.FindsShort, Standing: incident.OnlyReplica, DropsRecords: true}, new(repair.Plan), decision.Finding},
		{"a checkpoint is repaired", misread(incident.HasInSyncPeer), repairs, decision.Repair},
		{"if the plan leaves it, the log is fetched again", misread(incident.HasInSyncPeer), leaves, decision.Refetch},
		{"without a peer, a person decides", misread(incident.OnlyReplica), leaves, decision.Finding},
		{"a repair that has nothing to do is not asked for", incident.OwnLog{AtStart: incident.Misreads, Standing: incident.OnlyReplica}, new(repair.Plan), none},
		{"an unknown code needs a decision", incident.OwnLog{Faults: damage("new-code")}, nil, decision.Finding},
	} {
		tried := oneDisk(c.log)
		tried.TryPlan = func([]string) *repair.Plan { return c.plan }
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
	hole := incident.OwnLog{AtStart: incident.KeepsHole}
	lostVote := func(f *Facts) {
		f.Case.Restart.Blocking = damage(finding.QuorumState)
		f.Case.Restart.Blocking[0].Unrepairable = true
	}
	onlyVoter := func(f *Facts) { f.Metadata.OneDisk.Voting.Others = nil }
	for _, c := range []struct {
		name   string
		log    incident.OwnLog
		change func(*Facts)
		want   kinds // nil if it stays stopped
	}{
		{"intact", incident.OwnLog{}, func(*Facts) {}, kinds{decision.PartitionsLed}},
		{"a refetch", hole, func(*Facts) {}, kinds{decision.PartitionsLed, decision.AnotherLeads, decision.SpaceFree}},
		{"the last in sync", incident.OwnLog{Standing: incident.LastInSync}, func(*Facts) {}, kinds{decision.PartitionsLed, decision.LastCopySafe}},
		{"a voter without its vote", incident.OwnLog{}, lostVote, kinds{decision.PartitionsLed, decision.VotersFollow}},
		{"a broker without its quorum-state", incident.OwnLog{}, func(f *Facts) {
			lostVote(f)
			f.Metadata.OneDisk.Voting = verdict.Voting{LogDir: "data", IsObserver: true}
		}, kinds{decision.PartitionsLed}},
		{"the only voter", incident.OwnLog{}, onlyVoter, kinds{decision.BrokersRun}},
		{"the only voter cannot ask who leads", hole, onlyVoter, nil},
		{"nor fetch its vote", incident.OwnLog{}, func(f *Facts) {
			lostVote(f)
			onlyVoter(f)
		}, nil},
		{"a dynamic voter does not give up its log", incident.OwnLog{}, func(f *Facts) {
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
	sharesELR := incident.OwnLog{Standing: incident.LastInSync, HasCleanMarker: true, OtherELR: []int32{3}}
	for _, c := range []struct {
		name                string
		logs                []incident.OwnLog
		empties, outsideELR bool
	}{
		{"the moved replica may be elected", []incident.OwnLog{{AtStart: incident.KeepsHole}}, true, false},
		{"it is in neither the ISR nor the ELR", []incident.OwnLog{{AtStart: incident.KeepsHole, IsUnelectable: true}}, false, false},
		{"another partition would lose its leader", []incident.OwnLog{{AtStart: incident.KeepsHole}, sharesELR}, false, true},
	} {
		j := Judge(oneDisk(c.logs...))
		empties := j.EmptiesMarker(j.Obstacles.Logs(decision.Refetch))
		if outside := j.anotherLeads()[0].OutsideELR; empties != c.empties || outside != c.outsideELR {
			t.Errorf("%s: the marker is emptied: %v; the ELR is checked: %v", c.name, empties, outside)
		}
	}
}

func TestOnlyALongAbsenceMayMissTombstones(t *testing.T) {
	f := oneDisk(incident.OwnLog{KeepsTombstonesMs: new(int64(100))}, incident.OwnLog{}, incident.OwnLog{KeepsTombstonesMs: new(int64(100)), AtStart: incident.KeepsHole})
	f.Metadata.OneDisk.StoppedMs = 1000
	j := Judge(f)
	for nowMs, want := range map[int64][]string{1100: nil, 1101: {"a-0"}} {
		if got := Names(j.MayHaveMissedTombstones(nowMs)); !slices.Equal(got, want) {
			t.Errorf("at %d: got %q, want %q", nowMs, got, want)
		}
	}
}

func TestWithoutARouteANodeStaysStopped(t *testing.T) {
	j := Judge(oneDisk())
	if d := j.Decide(sick, NoRoute, nil); d.Answer != decision.StayStopped || d.Reasons[0].Kind != decision.EarlierStep {
		t.Errorf("%+v", d)
	}
}
