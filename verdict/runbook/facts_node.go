package runbook

import (
	"slices"

	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/decision"
	"kafsck/internal/lists"
	"kafsck/replica/unnamed"
	"kafsck/verdict"
	"kafsck/verdict/starts"
)

// This file has the facts on one node that is repaired and started by itself.

// isOneDisk reports whether the inputs are one broker of several, and nothing shows that the incident concerns the others.
func (r *facts) isOneDisk() bool {
	c := r.Case
	hasOthers := c.LacksReplicas() || r.hasAnswer()
	oneOfSeveral := hasOthers && len(c.Seen.Brokers) == 1 && c.Seen.Brokers[0].Known
	needsNewRound := r.Metadata.Absent && r.Folder.isOnDisk() // a folder takes no further PATH
	widerIncident := r.Stopped || r.predatesRepair() || needsNewRound
	return oneOfSeveral && !widerIncident
}

// ownRoute returns the route on which the one node among the inputs may start without the files of any other.
func (r *facts) ownRoute() starts.Route {
	isController := len(r.Case.Seen.Brokers) == 0 && len(r.Metadata.Controllers) > 0
	switch {
	case r.Metadata.OnlyNode || r.Metadata.Journal || isController:
		return starts.OnlyNode
	case r.isOneDisk():
		return starts.OneDisk
	}
	return starts.NoRoute
}

// staysOnMachine reports whether that node's own machine can remove all obstacles that its route leaves.
func (r *facts) staysOnMachine() bool {
	route := r.ownRoute()
	left := r.obstacles().After(route).Without(decision.Finding, decision.Repair, decision.OtherDisks, decision.OwnMetadata)
	left = left.Without(decision.LastCopy, decision.Unmet, decision.RunsElsewhere, decision.NoIntactLeader)
	if r.inPlace != nil { // a filtered verdict is an analysis
		left = left.Without(decision.Filtered)
	}
	return route != starts.NoRoute && len(left) == 0
}

// rejoinsAlone reports whether the inputs are one broker of a cluster, and no log needs the files of the others before a start.
func (r *facts) rejoinsAlone() bool { return r.ownRoute() == starts.OneDisk && r.staysOnMachine() }

// showsDanger reports whether the inputs show more than files that a plan repairs.
func (r *facts) showsDanger() bool {
	c := r.Case
	return c.Missing().Partitions+c.Seen.Unclean+len(r.restart.Blocking)+len(r.Dead) > 0 || c.Extension.Needed
}

// standsAlone reports whether the inputs are one node or one copy, whose repair depends on no other.
func (r *facts) standsAlone() bool {
	oneController := len(r.Case.Seen.Brokers) == 0 && len(r.Metadata.Controllers) == 1
	unreplicated := (r.Metadata.OnlyNode || oneController) && !r.showsDanger()
	return r.rejoinsAlone() || r.hasNoBroker() || unreplicated
}

// takesOneCommand reports whether kafsck repair PATH can take the place of a plan file. It knows nothing of an
// incident's progress, and needs the directories themselves.
func (r *facts) takesOneCommand() bool { return r.hasPlainDirectories() && r.standsAlone() }

func (r *facts) hasPlainDirectories() bool {
	inIncident := r.Folder.isOnDisk() || len(r.Flags()) > 0
	needsFlags := r.restart.Plan.Records || r.Unfiltered != ""
	return len(r.Bundles) == 0 && !inIncident && !needsFlags
}

// needsWayBack reports whether the one broker among the inputs gets the steps to its start. Otherwise the run is an analysis.
func (r *facts) needsWayBack(b model.BrokerRef) bool {
	if r.Metadata.OnlyNode { // the backup of a repair keeps every byte, and no other copy exists
		showsLoss := r.Case.Missing().Partitions > 0
		isDamaged := slices.ContainsFunc(r.restart.OwnLogs, func(x verdict.OwnLog) bool { return x.AtStart != model.FindsIntact || (x.IsCutByRepair && showsLoss) })
		isPlain := r.hasPlainDirectoriesOf(b) && !r.FolderExists && r.Case.Closing == nil
		isIdle := !r.Nodes.IsProvedRunning(b) && !r.Planned.hasWork()
		isSimple := isPlain && (r.obstacles().Has(decision.Repair) || !r.mayLackMarker()) // only the closing check finds such a transaction
		return (isDamaged || r.isDownAfterCrash()) && isSimple && isIdle
	}
	awaitsStart := len(r.repairedBefore())+len(r.restart.Failed)+len(r.Down) > 0 || r.hasAnswer()
	if r.obstacles().Has(decision.OwnMetadata) && !r.Metadata.OneDisk.IsEntire && !awaitsStart {
		return r.appliesPlan() // such a copy may simply have left the metadata out
	}
	asksForMetadata := r.obstacles().Has(decision.OwnMetadata) && !r.Metadata.OneDisk.IsPartial
	// Whoever looks at a loss, or at a part of a broker, needs more inputs and not a start.
	needsInputs := (r.showsLoss() && !r.Nodes.IsStopped(b)) || r.Metadata.OneDisk.IsPartial
	isWanted := awaitsStart || asksForMetadata || !needsInputs
	return r.isSick() || (isWanted && !r.Nodes.Runs(b))
}

// isDownAfterCrash reports whether a crash leaves a doubt, and the node's own directories or the operator show that it is down.
func (r *facts) isDownAfterCrash() bool {
	return r.Case.Crashed > 0 && (r.Metadata.OneDisk.IsWhole() || len(r.Down) > 0)
}

// isSick reports whether the files of that broker need more than a start.
func (r *facts) isSick() bool {
	hasOfflineDir := len(r.Case.Asked.Offline) > 0
	return r.appliesPlan() || hasOfflineDir || r.obstacles().Has(decision.Finding, decision.Refetch, decision.MetadataRefetch, decision.NewDisk)
}

func (r *facts) showsLoss() bool {
	return r.Case.Truncated > 0 || r.Case.Seen.Unclean+len(r.restart.ToSave) > 0 || len(r.Case.Events()) > 0
}

// appliesPlan is needsPlan for one node, where the judgement of each log decides. A plan that is only shown is not applied, if the start or a refetch does its work.
func (r *facts) appliesPlan() bool {
	isAskedFor := r.Planned.hasWork() && (r.Planned.File != "" || len(r.Planned.Flags) > 0)
	return isAskedFor || r.obstacles().Has(decision.Repair)
}

func (r *facts) mayLackMarker() bool {
	return slices.ContainsFunc(r.restart.OwnLogs, func(x verdict.OwnLog) bool { return x.MayLackMarker })
}

func (r *facts) hasRejoined() bool {
	hasNoFault := r.Case.Class() == verdict.OK && r.Case.Status()&verdict.Incomplete == 0
	isIntact := r.Verb == "" && hasNoFault && !r.showsLoss()
	if !isIntact || !r.isOneDisk() || !r.Nodes.Runs(r.Case.Seen.Brokers[0]) {
		return false
	}
	last := r.Metadata.OneDisk.LastStart()
	return last.Intact > 0 && last.Truncated == 0
}

// hasPlainDirectoriesOf is hasPlainDirectories, but allows the statement that this broker is down.
func (r *facts) hasPlainDirectoriesOf(b model.BrokerRef) bool {
	other := *r
	other.Down = lists.Without(r.Down, b.Is)
	return other.hasPlainDirectories()
}

// planNeedsOthers reports whether the plan of this run drops records, or rests on a choice.
func (r *facts) planNeedsOthers() bool {
	return r.Planned != nil && r.appliesPlan() && len(r.Planned.Plan.Unconfirmed())+len(r.mayHaveDropped()) > 0
}

// hasNoBroker reports whether the inputs need steps that name no broker.
func (r *facts) hasNoBroker() bool {
	damagedCopy := r.Metadata.LoneCopy && (r.needsPlan() || r.restart.UnrepairedCount > 0)
	return (r.Metadata.Journal || damagedCopy) && len(r.Unfinished) == 0
}

// hasOnlyRenamedLogs reports whether the inputs show neither the partition nor the brokers that a step would concern.
func (r *facts) hasOnlyRenamedLogs() bool {
	seen := &r.Case.Seen
	return r.Planned == nil && seen.UnknownIdentity > 0 && seen.UnknownIdentity == seen.Partitions
}

// needOtherReplicas returns the partitions whose repair gives up records or rests on a choice, although a replica was not read.
func (r *facts) needOtherReplicas() (partitions []string) {
	for _, a := range r.Planned.Plan.Actions {
		hasOthers := len(r.restart.AbsentReplicas[a.Partition]) > 0 || (r.hasAnswer() && r.Case.Asked.Survey.IsLedElsewhere(a.Partition))
		isCostly := len(a.Loses) > 0 || a.Confirm
		if hasOthers && isCostly && !r.Planned.Plan.TakesFromLeader(a.Partition) {
			partitions = append(partitions, a.Partition)
		}
	}
	return partitions
}

func (r *facts) blocks(code finding.Code) bool {
	return slices.ContainsFunc(r.restart.Blocking, func(f finding.Finding) bool { return f.Code == code })
}

func (r *facts) lostFound() []unnamed.Folder {
	if r.LostFound.Find == nil {
		return nil
	}
	short := map[string][]string{}
	for _, l := range r.restart.OwnLogs {
		if l.AtStart != model.FindsIntact {
			lists.AppendAt(short, l.Broker.Name, l.Name)
		}
	}
	return r.LostFound.Find(short, r.Case.Missing().Partitions > 0)
}
