package verdict

import (
	"slices"
	"strings"

	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
)

// Voting is the part of one node in the KRaft quorum, by its own files. It is zero with ZooKeeper.
type Voting struct {
	// LogDir is the log directory that has its metadata log, or "".
	LogDir string
	// IsVoter and IsObserver are both false if no file names the voters.
	IsVoter, IsObserver bool
	IsDynamic           bool
	// Others are the other voters, and Fenced those of them whose brokers were down.
	Others, Fenced []int32
	// SpareSnapshots are the damaged snapshots, if the other files have all of the metadata.
	SpareSnapshots []string
}

// MayVote reports whether nothing shows that the node is only a broker.
func (v *Voting) MayVote() bool { return !v.IsObserver }

// IsDynamicVoter reports whether the quorum knows the node by its directory.
func (v *Voting) IsDynamicVoter() bool { return v.IsVoter && v.IsDynamic }

// IsNeeded reports whether the other voters are no majority.
func (v *Voting) IsNeeded() bool { return v.IsVoter && !v.isMajority(len(v.Others)) }

// WasNeeded reports whether the other voters that ran were no majority.
func (v *Voting) WasNeeded() bool { return v.IsVoter && !v.isMajority(len(v.Others)-len(v.Fenced)) }

func (v *Voting) isMajority(voters int) bool { return 2*voters > len(v.Others)+1 }

// IsNeededForQuorum reports whether the other voters are no majority without a broker.
func IsNeededForQuorum(cl *model.Cluster, b *logdir.Broker) bool {
	return new(votingOf(cl, b)).IsNeeded()
}

func votingOf(cl *model.Cluster, b *logdir.Broker) (v Voting) {
	if cl.UsesZooKeeper() {
		return v
	}
	voters := model.VoterIDs(cl)
	v.IsVoter = slices.Contains(voters, b.ID)
	v.IsObserver = len(voters) > 0 && !v.IsVoter
	v.IsDynamic = cl.Quorum.Dynamic
	v.Others = lists.Without(voters, func(id int32) bool { return id == b.ID })
	v.Fenced = lists.Filter(v.Others, func(id int32) bool {
		return cl.State != nil && cl.State.Brokers[id] != nil && !model.IsInService(cl, id)
	})
	if d, found := lists.Find(b.Dirs, func(d *logdir.LogDir) bool { return d.Metadata != nil }); found {
		v.LogDir = d.Path
	}
	if log := cl.Disks[b].Metadata; log != nil {
		v.SpareSnapshots = spareSnapshots(log)
	}
	return v
}

func spareSnapshots(log *kraft.Log) (names []string) {
	for _, d := range log.Damaged {
		if strings.HasSuffix(d.File, ".checkpoint") {
			names = lists.AppendNew(names, d.File)
		}
	}
	hasIntactSnapshot := slices.ContainsFunc(log.Snapshots, func(s kraft.Snapshot) bool {
		isUsable := s.Complete && strings.HasSuffix(s.Name, ".checkpoint") && !slices.Contains(names, s.Name)
		return isUsable && s.EndOffset >= log.StartOffset
	})
	if log.StartOffset > 0 && !hasIntactSnapshot {
		return nil
	}
	return names
}
