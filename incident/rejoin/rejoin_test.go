package rejoin_test

import (
	"strings"
	"testing"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
)

// The inputs are the disk of broker 1.
const (
	follower = "create 2,1\n"
	leader   = "create 1,2\n"
	last     = leader + "change isr=1\n"
	only     = "create 1\n"

	intact  = "replica 1 e0:0..5 ; hw 5"
	short   = "replica 1 e0:0..5 ; hw 8"
	holed   = "replica 1 e0:0..2 ; segment 3 ; records e0:3..5 ; hw 5 ; clean"
	damaged = intact + " ; damage batch=2 field=payload flip=9 ; clean"
)

var withFiles = incident.Options{Files: true, Transactions: true}

func TestWhatALogShowsByItself(t *testing.T) {
	scenario.Rules[string]{
		{"An intact follower needs no word", follower + intact, "not listed"},
		{"A log below its high watermark is short", follower + short, "short"},
		{"A part of a batch above it is only torn", follower + "replica 1 e0:0..6 ; torn bytes=3 ; hw 5", "torn"},
		{"Below it, the log is short too", follower + "replica 1 e0:0..6 ; torn bytes=3 ; hw 6", "short torn"},
		{"A short log may lack the marker of its open transaction", follower + "replica 1 e0:0..4 ; records e0:4..5 pid=1 pepoch=0 seq=0 txn ; hw 8", "short may-lack-marker"},
		{"A hole stays", follower + holed, "keeps-hole faults"},
		{"So does a damaged batch after a clean shutdown", follower + damaged, "keeps-damage faults"},
		{"A malformed epoch file needs a repair", follower + intact + " ; file leader-epoch-checkpoint text=junk", "misread faults"},
		{"Damage in a directory that is being deleted is not the log's",
			follower + intact + "\ntopic t-0 dir=t-0.0123456789abcdef0123456789abcdef-delete ; segment 0 ; batch ; batch ; damage batch=0 field=payload flip=9", "not listed"},
		{"A .deleted segment after the log end is from a truncation", follower + intact + " ; segment 8 suffix=.deleted ; records e0:8..10", "truncated-files"},
		{"So is one whose offsets now have a later epoch",
			follower + "replica 1 e0:0..5 ; segment 8 suffix=.deleted ; records e0:8..10 ; segment 5 ; records e1:5..12 ; hw 12", "truncated-files"},
		{"One before the log start is from retention", follower + "replica 1 e0:5..8 ; hw 8 ; segment 0 suffix=.deleted ; records e0:0..5", "not listed"},
		{"One within the log, in the same epoch, is from the cleaner",
			follower + "replica 1 e0:0..12 ; hw 12 ; segment 8 suffix=.deleted ; records e0:8..10", "not listed"},
		{"An intact compacted log must not stay away for long", "create 2,1 cleanup.policy=compact\n" + intact, "keeps-tombstones"},
	}.Check(t, withFiles, func(p *model.Partition) string {
		if len(p.OwnLogs) == 0 {
			return "not listed"
		}
		var facts []string
		add := func(holds bool, name string) {
			if holds {
				facts = append(facts, name)
			}
		}
		x := p.OwnLogs[0]
		add(x.IsShort, "short")
		add(x.IsTorn, "torn")
		add(x.MayLackMarker, "may-lack-marker")
		add(x.AtStart == model.KeepsHole, "keeps-hole")
		add(x.AtStart == model.KeepsDamage, "keeps-damage")
		add(x.IsMisread, "misread")
		add(len(x.Faults) > 0, "faults")
		add(x.KeepsTombstonesMs != nil, "keeps-tombstones")
		add(len(x.TruncatedFiles) > 0, "truncated-files")
		return strings.Join(facts, " ")
	})
}

func TestWhenOnlyTheOtherReplicasMakeAStartSafe(t *testing.T) {
	scenario.Rules[bool]{
		{"A short follower fetches its end", follower + short, false},
		{"So does a short leader with a follower in sync", leader + short, false},
		{"The last in-sync replica would truncate the others", last + short, true},
		{"Or spread its hole", last + holed, true},
		{"Or its damage", last + damaged, true},
		{"If it is intact, it has all that they have", last + intact, false},
		{"Nobody has more than the only replica", only + short, false},
		{"An unclean election may have left the last copies here", leader + "change isr=1\nfence 1 ; leader 2 isr=2\n" + intact, true},
		{"Not once the replica has rejoined", leader + "change isr=1\nfence 1 ; leader 2 isr=2\nunfence 1 ; change isr=1,2\nreplica 1 e0:0..3 e1:3..5 ; hw 5", false},
	}.Check(t, withFiles, func(p *model.Partition) bool { return len(p.OwnLogs) > 0 && p.OwnLogs[0].NeedsComparison })
}

func TestWhatTheMembersSay(t *testing.T) {
	type members struct {
		Standing                   model.Standing
		RefusesAcks, IsUnelectable bool
	}
	scenario.Rules[members]{
		{"Two others meet min.insync.replicas", "create 2,1,3 min.insync.replicas=2\n" + short, members{model.HasInSyncPeer, false, false}},
		{"One does not", "create 2,1 min.insync.replicas=2\n" + short, members{model.HasInSyncPeer, true, false}},
		{"Outside the ISR, it cannot be elected", follower + "change isr=2\n" + short, members{model.HasInSyncPeer, false, true}},
		{"In the ELR, it can", "create 2,1 elr min.insync.replicas=2\nchange isr=2 elr=1\n" + short, members{model.HasInSyncPeer, true, false}},
		{"It is the last in sync", "create 1,2 min.insync.replicas=1\nchange isr=1\n" + short, members{model.LastInSync, true, false}},
	}.Check(t, withFiles, func(p *model.Partition) members {
		x := p.OwnLogs[0]
		return members{x.Standing, x.RefusesAcks, x.IsUnelectable}
	})
}

func TestWhatIsLeftToAnUnreadReplica(t *testing.T) {
	scenario.Rules[bool]{
		{"A short leader has lost nothing while an in-sync replica is unread", leader + short, false},
		{"Nor has a damaged one", leader + damaged, false},
		{"It has once that replica is dead", leader + short + "\n--dead 2", true},
		{"Or if that is short too", leader + short + "\nreplica 2 e0:0..5 ; hw 8", true},
		{"The only replica has", only + short, true},
	}.Check(t, withFiles, func(p *model.Partition) bool { return model.AnyCounts(p.Losses) })
}

func TestWhoHasHandedOver(t *testing.T) {
	const (
		tail      = "replica 1 e0:0..7 ; hw 5"
		successor = "\nreplica 2 e0:0..5 e1:5..8 ; hw 8"
		clean     = leader + "stop 1 ; leader 2 isr=2\n"
	)
	scenario.Rules[[]int32]{
		{"A leader that has shut down, and whose tail a clean election has dropped", clean + tail + " ; clean" + successor, []int32{1}},
		{"Not without its marker", clean + tail + successor, nil},
		{"Nor after an unclean election", last + "stop 1 ; leader 2 isr=2\n" + tail + " ; clean" + successor, nil},
		{"Nor without a tail", clean + intact + " ; clean" + successor, nil},
	}.Check(t, withFiles, func(p *model.Partition) []int32 { return scenario.IDs(p.HandedOver) })
}
