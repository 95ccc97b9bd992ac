package reader

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"kafsck/incident/activity"
	"kafsck/incident/agreement"
	"kafsck/incident/current"
	"kafsck/incident/ensemble"
	"kafsck/incident/model"
	"kafsck/incident/quorum"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/replica/copywindow"
)

// joinUnknown puts brokers without a cluster id with the only known cluster.
func joinUnknown(inc *model.Inputs) {
	unknown := slices.IndexFunc(inc.Clusters, func(c *model.Cluster) bool { return c.ID == "" })
	if unknown < 0 || len(inc.Clusters) != 2 {
		return
	}
	known := inc.Clusters[1-unknown]
	known.Brokers = append(known.Brokers, inc.Clusters[unknown].Brokers...)
	known.Earlier = append(known.Earlier, inc.Clusters[unknown].Earlier...)
	inc.Clusters = []*model.Cluster{known}
}

// Open sorts the brokers into clusters and reads their metadata and server logs.
func Open(inc *model.Inputs) {
	takeLoggedID(inc)
	current.Decide(inc)
	byID := map[string]*model.Cluster{}
	for _, b := range inc.Case.Brokers {
		cl := byID[b.ClusterID]
		if cl == nil {
			cl = &model.Cluster{ID: b.ClusterID, Dead: inc.Options.Dead, NoOutage: inc.Options.NoOutage, CommandConfig: inc.Options.CommandConfig, Disks: map[*logdir.Broker]*model.Disk{}, BrokerRefs: map[*logdir.Broker]model.BrokerRef{}}
			byID[b.ClusterID] = cl
			inc.Clusters = append(inc.Clusters, cl)
		}
		if b.IsEarlier {
			cl.Earlier = append(cl.Earlier, b)
		} else {
			cl.Brokers = append(cl.Brokers, b)
		}
	}
	joinUnknown(inc)
	ensemble.Open(inc)
	for _, cl := range inc.Clusters {
		readState(inc, cl)
		quorum.MatchProperties(inc, cl)
		quorum.FindRelabelled(cl)
		agreement.FindFormerIDs(cl)
		findWindows(inc, cl)
		for _, b := range cl.Earlier {
			cl.Disks[b] = &model.Disk{Window: copywindow.Window{Timing: cl.Timing}, Activity: activity.AtRest, End: sync.OnceValue(func() copywindow.End { return endOfEarlier(b) })}
			cl.BrokerRefs[b] = cl.BrokerRefs[b.Later]
		}
		quorum.FindRefetching(inc, cl)
		quorum.Assess(inc, cl)
		cl.AbsentQuorum = quorum.DescribeAbsence(inc, cl)
	}
	inc.Errors = append(inc.Errors, quorum.UnusedDefaults(inc)...)
	inc.Notes = append(inc.Notes, quorum.UnusedTimings(inc)...)
	indexServerLogs(inc)
}

func endOfEarlier(b *logdir.Broker) copywindow.End {
	n := copywindow.Node{Broker: b}
	if d, found := lists.Find(b.Dirs, func(d *logdir.LogDir) bool { return d.Metadata != nil }); found {
		n.Metadata = quorum.ReadBrokers(d.Metadata)
	}
	n.Times = copywindow.JudgeFileTimes(n, time.Now())
	return copywindow.EndOf(n)
}

// findWindows decides for each broker of a cluster whether it was copied while it ran.
func findWindows(inc *model.Inputs, cl *model.Cluster) {
	var nodes []copywindow.Node
	for _, b := range cl.Brokers {
		n := copywindow.Node{Broker: b, Metadata: cl.Disks[b].Metadata, Timing: cl.Timing}
		n.Times = copywindow.JudgeFileTimes(n, time.Now())
		nodes = append(nodes, n)
	}
	for i, w := range copywindow.Find(nodes, cl.State) {
		b := cl.Brokers[i]
		w.Times = nodes[i].Times
		cl.Disks[b].AwaitsQuorum = copywindow.HasUnrecordedRestart(nodes[i], cl.State)
		w = withStatements(w, cl, b, inc.Options)
		w.Timing = cl.Timing
		SetWindow(cl, b, w)
		cl.Disks[b].Newest = w.Times.Newest
		end := copywindow.EndOf(nodes[i])
		cl.Disks[b].End = func() copywindow.End { return end }
		if w.Hot() {
			inc.HotCopies = append(inc.HotCopies, model.HotCopy{Broker: cl.BrokerRefs[b], FromMs: w.FromMs, ToMs: w.ToMs, Why: w.Why, Proved: w.State == copywindow.Running})
		}
	}
}

// withStatements lets what the operator has stated win over the files. Only a lock that is held right now wins over that.
func withStatements(w copywindow.Window, cl *model.Cluster, b *logdir.Broker, o *model.Options) copywindow.Window {
	named := func(ids []int32) bool { return b.IDKnown && slices.Contains(ids, b.ID) }
	proved := w.State == copywindow.Running || copywindow.SeenRunning(b)
	switch {
	case b.IsLocked():
		// Until it gets new records, a broker's files look as they did before its start.
		serves := b.IDKnown && model.IsInService(cl, b.ID) && !w.LostPower
		if serves && w.State == copywindow.Stopped {
			newest := w.Times.Newest.UnixMilli()
			w = copywindow.Window{State: copywindow.Consistent, FromMs: newest, ToMs: newest, Times: w.Times}
		}
		if serves && w.Hot() && !cl.Disks[b].AwaitsQuorum {
			w.State = copywindow.Running
		}
		w.Confirmed = w.State != copywindow.Stopped
	case named(o.Running) && w.State == copywindow.Consistent:
		w.Confirmed = true
	case named(o.Running):
		newest := w.Times.Newest.UnixMilli()
		return copywindow.Window{State: copywindow.Running, FromMs: cmp.Or(w.FromMs, newest), ToMs: cmp.Or(w.ToMs, newest), Why: "--running says so",
			Confirmed: true, IsDisputed: w.State == copywindow.Stopped, Times: w.Times}
	case o.Stopped, named(o.Down):
		return copywindow.Window{LostPower: o.Stopped || w.LostPower, Confirmed: true, MayHaveRun: o.IsDownAssumed && w.State != copywindow.Stopped, Times: w.Times}
	case o.StoppedUnlessProved && !proved:
		return copywindow.Window{LostPower: true, Times: w.Times}
	}
	return w
}
