package crash_test

import (
	"testing"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
)

func brokers(ids ...int32) []int32 { return ids }

// bothDown is a partition whose two replicas died together, after which the controller fenced them.
const bothDown = `
	create 1,2
	fence 2 ; change isr=1 ; fence 1 ; leader none
`

// bothRestarted continues bothDown with new processes. Broker 1 leads again, in epoch 2.
const bothRestarted = bothDown + `
	start 1 ; leader 1
	start 2 ; change isr=1,2
`

const equalLogs = `
	replica 1 e0:0..10
	replica 2 e0:0..10
`

func TestWhenAllInSyncReplicasCrashed(t *testing.T) {
	type crash struct {
		Brokers                           []int32
		Pending, Resumed, InPlace, Single bool
	}
	scenario.Rules[[]crash]{
		{"A healthy partition has had no crash", "create 1,2" + equalLogs,
			nil},
		{"Without metadata a crash is not seen", equalLogs,
			nil},
		{"Replicas that were fenced together without a controlled shutdown have crashed", bothDown + equalLogs,
			[]crash{{Brokers: brokers(1, 2), Pending: true}}},
		{"A replica that had left the ISR long before is not part of the crash", `
			create 1,2
			fence 2 ; change isr=1
			fence 1 ; leader none` + equalLogs,
			[]crash{{Brokers: brokers(1), Pending: true}}},
		{"A replica that a reassignment has just removed and added again is not part of the crash", `
			create 1,2
			change replicas=1 isr=1 ; change replicas=1,2 ; fence 2 ; fence 1 ; leader none` + equalLogs,
			[]crash{{Brokers: brokers(1), Pending: true}}},
		{"One in-sync replica that stays up keeps all records", `
			create 1,2
			fence 1 ; leader 2 isr=2` + equalLogs,
			nil},
		{"A controlled shutdown of the last in-sync replica flushes all records", `
			create 1,2
			fence 2 ; change isr=1 ; stop 1 ; leader none` + equalLogs,
			nil},
		{"A leader that has less than its follower did not complete its shutdown", `
			create 1,2
			fence 2 ; change isr=1 ; stop 1 ; leader none
			replica 1 e0:0..8 ; metadata
			replica 2 e0:0..10`,
			[]crash{{Brokers: brokers(1, 2), Pending: true}}},
		{"A copy from before that shutdown does not show this", `
			create 1,2
			replica 1 e0:0..8 ; metadata
			fence 2 ; change isr=1 ; stop 1 ; leader none
			replica 2 e0:0..10`,
			nil},
		{"A clean shutdown file shows that the broker flushed its logs", bothDown + `
			replica 1 e0:0..10 ; clean
			replica 2 e0:0..10`,
			nil},
		{"The metadata show a crash of a broker whose disk is not among the inputs", bothDown + "replica 2 e0:0..10",
			[]crash{{Brokers: brokers(1, 2), Pending: true}}},
		{"A member of the ELR that shut down cleanly has all committed records", `
			create 1,2 elr min.insync.replicas=2
			stop 2 ; change isr=1 elr=2
			fence 1 ; leader none isr= elr=1,2 last=1` + equalLogs,
			nil},
		{"The same process that comes back after a pause has lost nothing", bothDown + "unfence 1 ; leader 1" + equalLogs,
			nil},
		{"A crash stays on record after the brokers have started again", bothRestarted + equalLogs,
			[]crash{{Brokers: brokers(1, 2), Resumed: true}}},
		{"The election of broker 0 ends a crash like any other", `
			create 0,1
			fence 1 ; change isr=0 ; fence 0 ; leader none
			start 0 ; leader 0
			replica 0 e0:0..10`,
			[]crash{{Brokers: brokers(0, 1), Resumed: true}}},
		{"Broker 0 can be the dead leader from which a restarted follower takes over", `
			create 0,1
			start 1 ; fence 0 ; leader 1 isr=1
			replica 1 e0:0..10`,
			[]crash{{Brokers: brokers(0, 1), Resumed: true}}},
		{"Broker 0 can restart in place as the leader", `
			create 0
			start 0
			replica 0 e0:0..10`,
			[]crash{{Brokers: brokers(0), Resumed: true, InPlace: true, Single: true}}},
		{"A follower that broker 0 has removed from the ISR is not part of its crash", `
			create 0,1
			stop 1 ; change isr=0
			wait ; --stopped
			replica 0 e0:0..10`,
			[]crash{{Brokers: brokers(0), Pending: true}}},
		{"A restart after a controlled shutdown is no crash", `
			create 1,2
			stop 2 ; change isr=1 ; stop 1 ; leader none
			start 1 ; leader 1` + equalLogs,
			nil},
		{"A broker that the controller keeps in the ELR when it registers had shut down cleanly", `
			create 1,2 elr min.insync.replicas=2
			fence 2 ; change isr=1 elr=2 ; fence 1 ; leader none isr= elr=1,2 last=1
			start 1 ; leader 1 isr=1 elr=2 last=` + equalLogs,
			nil},
		{"Brokers that the controller removes from the ELR when they register had crashed", `
			create 1,2 elr min.insync.replicas=2
			fence 2 ; change isr=1 elr=2 ; fence 1 ; leader none isr= elr=1,2 last=1
			change elr=1 ; start 2
			change elr= ; start 1 ; leader 1 isr=1 last=` + equalLogs,
			[]crash{{Brokers: brokers(1, 2), Resumed: true}}},
		{"A leader that restarts before it is fenced keeps its epoch, and has crashed all the same", `
			create 1,2
			change isr=1
			start 1` + equalLogs,
			[]crash{{Brokers: brokers(1), Resumed: true, InPlace: true}}},
		{"That crash is pending again if the new process went down too", `
			create 1,2
			change isr=1
			start 1
			wait ; --stopped` + equalLogs,
			[]crash{{Brokers: brokers(1), Resumed: true, InPlace: true}, {Brokers: brokers(1), Pending: true}}},
		{"A restart of the leader is harmless while a follower stays in sync", `
			create 1,2
			start 1` + equalLogs,
			nil},
		{"A follower that restarted unnoticed and takes over from a dead leader has crashed too", `
			create 1,2
			start 2 ; fence 1 ; leader 2 isr=2` + equalLogs,
			[]crash{{Brokers: brokers(1, 2), Resumed: true}}},
		{"A follower that restarted long before its election has caught up", `
			create 1,2
			start 2
			fence 1 ; leader 2 isr=2` + equalLogs,
			nil},
		{"Two crashes are both kept", bothRestarted + "fence 2 ; change isr=1 ; fence 1 ; leader none" + equalLogs,
			[]crash{{Brokers: brokers(1, 2), Resumed: true}, {Brokers: brokers(1, 2), Pending: true}}},
		{"An unclean election that lost records is reported instead of the crash before it", `
			create 1,2
			change isr=1
			fence 1 ; leader none
			leader 2 isr=2
			replica 1 e0:0..10
			replica 2 e0:0..5`,
			nil},
		{"If that election lost nothing visible, the crash is still reported", `
			create 1,2
			change isr=1
			fence 1 ; leader none
			leader 2 isr=2` + equalLogs,
			[]crash{{Brokers: brokers(1)}}},
		{"The crash of the only replica is marked as such", `
			create 1
			fence 1 ; leader none
			replica 1 e0:0..10`,
			[]crash{{Brokers: brokers(1), Pending: true, Single: true}}},
		{"With --stopped, brokers crashed even if the metadata still name a leader", "create 1,2 ; --stopped" + equalLogs,
			[]crash{{Brokers: brokers(1, 2), Pending: true}}},
		{"A broker without a disk among the inputs is taken to have lost power with the others", "create 1,2,3 ; --stopped" + equalLogs,
			[]crash{{Brokers: brokers(1, 2, 3), Pending: true}}},
		{"The crash of a deleted topic does not matter", bothDown + "delete" + equalLogs,
			nil},
	}.Check(t, incident.Options{}, func(p *model.Partition) (list []crash) {
		for _, c := range p.Crashes {
			var ids []int32
			for _, process := range c.Processes {
				ids = append(ids, process.Broker)
			}
			list = append(list, crash{ids, c.Pending, c.Resumed, c.InPlace, c.Single})
		}
		return list
	})
}

func TestWhatIsAtRiskBeforeTheStart(t *testing.T) {
	type span struct{ From, To int64 }
	type outlook struct {
		MayLead, Shortest []int32
		End               int64
		AtRisk, Lost      []span
	}
	scenario.Rules[outlook]{
		{"Equal logs put nothing at risk", bothDown + equalLogs,
			outlook{MayLead: brokers(1), End: 10}},
		{"What the next leader lacks is at risk while another replica has it", bothDown + `
			replica 1 e0:0..6
			replica 2 e0:0..10`,
			outlook{MayLead: brokers(1), Shortest: brokers(1), End: 10, AtRisk: []span{{6, 10}}}},
		{"Any crashed replica may come to lead, so the shortest log counts", bothDown + `
			replica 1 e0:0..10
			replica 2 e0:0..6`,
			outlook{MayLead: brokers(1), Shortest: brokers(2), End: 10, AtRisk: []span{{6, 10}}}},
		{"A single record is enough", bothDown + `
			replica 1 e0:0..9
			replica 2 e0:0..10`,
			outlook{MayLead: brokers(1), Shortest: brokers(1), End: 10, AtRisk: []span{{9, 10}}}},
		{"A high watermark at the end of the logs shows no loss", bothDown + equalLogs + "hw 10",
			outlook{MayLead: brokers(1), End: 10}},
		{"A replica that was out of sync is short for another reason", `
			create 1,2
			change isr=1
			fence 1 ; leader none
			replica 1 e0:0..10 ; hw 10
			replica 2 e0:0..6`,
			outlook{MayLead: brokers(1), End: 10}},
		{"What a high watermark names and no replica has is lost", bothDown + `
			replica 1 e0:0..6 ; hw 12
			replica 2 e0:0..10`,
			outlook{MayLead: brokers(1), Shortest: brokers(1), End: 10, AtRisk: []span{{6, 10}}, Lost: []span{{10, 12}}}},
		{"It is only at risk while the disk of a crashed replica is missing", bothDown + "replica 1 e0:0..6 ; hw 12",
			outlook{MayLead: brokers(1), Shortest: brokers(1), End: 6, AtRisk: []span{{6, 12}}}},
		{"It is lost if that disk is dead", bothDown + "replica 1 e0:0..6 ; hw 12 ; --dead 2",
			outlook{MayLead: brokers(1), Shortest: brokers(1), End: 6, Lost: []span{{6, 12}}}},
		{"If the controller noticed nothing, any member of the ISR may lead", `
			create 1,2,3 ; --stopped
			replica 1 e0:0..10
			replica 2 e0:0..8
			replica 3 e0:0..10`,
			outlook{MayLead: brokers(1, 2, 3), Shortest: brokers(2), End: 10, AtRisk: []span{{8, 10}}}},
		{"With unclean elections a replica that was out of sync may lead too", `
			create 1,2 unclean.leader.election.enable=true
			fence 2 ; change isr=1
			fence 1 ; leader none` + equalLogs,
			outlook{MayLead: brokers(1, 2), End: 10}},
		{"A replica that diverged before the crash is compared with the shortest of the others", `
			create 1,2,3
			change isr=1 ; fence 1 ; leader 2 isr=2 ; change isr=2,3 ; --stopped
			replica 1 e0:0..8 ; hw 8
			replica 2 e0:0..5 e1:5..10
			replica 3 e0:0..5 e1:5..10`,
			outlook{MayLead: brokers(2, 3), Shortest: brokers(2), End: 10, Lost: []span{{5, 8}}}},
		{"With --leader the user has chosen the log that counts", bothDown + `
			replica 1 e0:0..10
			replica 2 e0:0..6 ; --leader 1`,
			outlook{MayLead: brokers(1), End: 10}},
	}.Check(t, incident.Options{}, func(p *model.Partition) outlook {
		c := p.PendingCrash()
		o := outlook{MayLead: c.MayLead, End: *c.End}
		if c.Shortest != nil {
			o.Shortest = brokers(c.Shortest.ID)
		}
		for _, l := range p.Losses {
			if p.AwaitsStart(&l) {
				o.AtRisk = append(o.AtRisk, span{*l.From, *l.To})
			} else {
				o.Lost = append(o.Lost, span{*l.From, *l.To})
			}
		}
		return o
	})
}

func TestWhereTheLogEndedAtACrash(t *testing.T) {
	const (
		electedUncleanly = `
			create 1,2,3
			change isr=1 ; fence 1 ; leader 2 isr=2 ; fence 2 ; leader none
			replica 1 e0:0..10
		`
		notKnown = -1
	)
	scenario.Rules[int64]{
		{"The longest log shows it", bothDown + "replica 1 e0:0..6 ; replica 2 e0:0..10", 10},
		{"An older history does not show where an uncleanly elected leader wrote", electedUncleanly + "--dead 2", notKnown},
		{"The disk of that leader does", electedUncleanly + "replica 2 e0:0..5 e1:5..12", 12},
		{"So does a replica that has followed it", electedUncleanly + "replica 3 e0:0..5 e1:5..12 ; --dead 2", 12},
	}.Check(t, incident.Options{}, func(p *model.Partition) int64 {
		if end := p.PendingCrash().End; end != nil {
			return *end
		}
		return notKnown
	})
}

func TestWhatSettlesACrash(t *testing.T) {
	// The logs ended at offset 10 after the crash, and have grown since.
	const grown = `
		replica 1 e0:0..10 e2:10..12
		replica 2 e0:0..10 e2:10..12
	`
	const cleanStart = "log 1 INFO Skipping recovery of 1 logs from /d since clean shutdown file was found"
	type settled struct {
		By     string
		Causes []string // of the losses
	}
	scenario.Rules[settled]{
		{"Without evidence it stays unknown what a crash lost", bothRestarted + grown,
			settled{}},
		{"Acknowledgements that reach the end of the surviving log settle it", bothRestarted + grown + "acked e0:0..10",
			settled{By: model.SettledByAcks}},
		{"They may stop one offset short, because a marker is not acknowledged", bothRestarted + grown + "acked e0:0..9",
			settled{By: model.SettledByAcks}},
		{"Acknowledgements that stop earlier do not settle it", bothRestarted + grown + "acked e0:0..8",
			settled{}},
		{"Acknowledgements that begin after the crash do not settle it", bothRestarted + grown + "acked e2:11..12",
			settled{}},
		{"A complete file of acknowledgements settles it wherever it stops", bothRestarted + grown + "acked e0:0..3 ; --acks-complete",
			settled{By: model.SettledByAcks}},
		{"The crash is the cause of acknowledged records past the surviving log", bothRestarted + grown + "acked e0:0..12 e2:10..12",
			settled{model.SettledByAcks, []string{model.CauseCrash}}},
		{"Acknowledgements cannot settle a crash whose offsets retention has deleted", bothRestarted + `
			replica 1 e2:10..12 ; logstart 10
			acked e0:0..10 ; --acks-complete`,
			settled{}},
		{"They can if retention has left the last record before it", bothRestarted + `
			replica 1 e0:9..10 e2:10..12 ; logstart 9
			acked e0:0..10 ; --acks-complete`,
			settled{By: model.SettledByAcks}},
		{"A crash that left an empty log has not expired", bothRestarted + `
			replica 1 e2:0..2
			acked e0:0..3 e2:0..2 ; --acks-complete`,
			settled{model.SettledByAcks, []string{model.CauseCrash}}},
		{"Acknowledgements cannot rule out a loss in a compacted topic", `
			create 1,2 cleanup.policy=compact
			fence 2 ; change isr=1 ; fence 1 ; leader none
			start 1 ; leader 1` + grown + "acked e0:0..10",
			settled{}},
		{"An election among brokers that were dead already is not the cause either", `
			create 1,2
			fence 1 ; leader 2 isr=2 ; fence 2 ; leader none
			start 2 ; leader 2
			replica 1 e0:0..12 ; hw 12
			replica 2 e0:0..10 e3:10..11`,
			settled{Causes: []string{model.CauseCrash}}},
		{"A follower's truncation to the surviving log shows what was lost", bothRestarted +
			"log 2 WARN [UnifiedLog partition=t-0, dir=/d] Truncating t-0 to offset 10 below high watermark 12" + grown,
			settled{model.SettledByTruncation, []string{model.CauseCrash}}},
		{"A server log can show that the leader had shut down cleanly after all", bothDown + cleanStart + " ; start 1 ; leader 1" + grown,
			settled{By: model.SettledByCleanStart}},
		{"The clean start of an earlier process proves nothing", cleanStart + bothRestarted + grown,
			settled{}},
		{"A start that recovered one of its log directories was not clean", bothDown + cleanStart +
			" ; log 1 INFO Recovering 1 logs from /e since no clean shutdown file was found ; start 1 ; leader 1" + grown,
			settled{}},
		{"Damage below the surviving end is not blamed on the crash", bothRestarted + "replica 1 e0:0..10 e2:10..12 ; damage batch=4 field=crc\nreplica 2 e0:0..10 e2:10..12 ; damage batch=4 field=crc",
			settled{Causes: []string{model.CauseDamage}}},
	}.Check(t, incident.Options{}, func(p *model.Partition) settled {
		s := settled{By: p.Crashes[0].SettledBy}
		for _, l := range p.Losses {
			s.Causes = append(s.Causes, l.Cause)
		}
		return s
	})
}
