package runbook

import (
	"fmt"
	"slices"

	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/verdict"
)

// This file has the steps for followers, and for moves between disks, that the running cluster shows to make no progress.

func (r *facts) isMarkedFailed(partition string) bool {
	return slices.ContainsFunc(r.restart.FailedPartitions, func(f finding.Finding) bool { return f.At.Partition == partition })
}

// findStall adds the step for a running broker that is behind and fetches nothing, or that has not finished a move between its
// disks. It reports whether there is such a replica.
func (r *runbook) findStall() bool {
	a := &r.Case.Asked
	stuck, hasStuck := lists.Find(a.Stuck(), func(x verdict.AskedReplica) bool { return !r.isMarkedFailed(x.Name) })
	move, hasMove := lists.Find(a.Moves, func(m verdict.DiskMove) bool { return !r.isMarkedFailed(m.Name) })
	switch {
	case hasStuck:
		r.examineStuck(stuck)
	case len(r.restart.FailedPartitions) > 0:
		r.list = append(r.list, Repeat("Once Kafka has tried again, run this again.", r.goOn("")))
	case hasMove && len(a.With(model.AskedCatchingUp)) == 0:
		s := Repeat("Wait, and run this again.", r.goOn(""))
		s.Awaits = steps.CatchUp
		if !r.ServerLogs {
			s.Instead = []steps.Alternative{{Command: r.withServerLog(),
				Text: fmt.Sprintf("If the move of %s stays at offset %d, see whether Kafka has given it up. %s", move.Name, move.Copied, serverLogPlaceholder)}}
		}
		r.list = append(r.list, s)
	default:
		return false
	}
	return true
}

const serverLogPlaceholder = "LOGS is the folder with this broker's server.log."

func (r *runbook) withServerLog() string { return r.goOn("", "--server-log", "LOGS") }

// examineStuck looks for the cause where the evidence points. The leader is suspect if it lacks offsets, or if it keeps the
// follower in the ISR below its high watermark, as it does when it cannot read a batch.
func (r *runbook) examineStuck(x verdict.AskedReplica) {
	stays := fmt.Sprintf("%s stays at offset %d", x.Name, *x.State.StuckAt)
	wait := steps.Alternative{Text: "If it is only throttled or busy, wait, and run this again:", Command: r.goOn(""), Repeats: true}
	var s *steps.Step
	switch {
	case len(x.LeaderLacks) > 0 || r.Case.Asked.Broker.In(x.State.ISR):
		s = r.checkLeader(x, "If "+stays+", its leader probably cannot read that batch, and another refetch would not help.")
	case r.ServerLogs:
		s = r.checkLeader(x, "If "+stays+", look further, because this broker's server log does not mark it as failed.")
	default:
		leader := *r.checkLeader(x, "If that log shows no cause, the leader may have one.")
		s = lists.LastOrNil(r.list)
		*s = Inspect("If "+stays+", see whether Kafka has given it up. A refetch would not help then. "+serverLogPlaceholder, r.withServerLog())
		s.Title = serverLogsTitle
		s.Instead = []steps.Alternative{{Text: leader.Text, Command: leader.Command}}
	}
	s.Instead = append(s.Instead, wait)
}
