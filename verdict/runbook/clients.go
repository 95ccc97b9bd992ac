package runbook

import (
	"math"
	"slices"

	"kafsck/broker/kafkacmd"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/words"
	"kafsck/repair/plan"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// resetGroups adds the steps that reset the groups that had read permanently lost records, unless a plan lists them.
func (r *runbook) resetGroups() {
	const goOn = "Run the resets that this prints, if any, and then go on with this list."
	isResetByOtherStep := r.restoresFolder() || r.leftToRestore || r.list.Has(steps.ResetGroups)
	switch readers := r.restart.Readers(); {
	case r.check() != nil && len(r.check().Stranded) > 0 && !isResetByOtherStep:
		stranded := r.check().StrandedGroups()
		r.add(steps.ResetGroups, "reset the groups", nil, "%s still beyond the end of a log that lost records, and will skip new ones. %s",
			words.Plural(len(stranded), "Group ", "Groups ")+words.Few(stranded, examples)+words.Plural(len(stranded), " is", " are"), goOn).Command = r.Again("groups")
	case r.firstExtension() != nil:
	case r.rebuilt() != nil && !r.Folder.Closes: // without metadata, an export leaves out the readers of an only replica
		r.add(steps.ResetGroups, "reset the groups", nil, "A group that had read records which the new leaders lack would skip new ones. %s", goOn).Command = r.Again("groups")
	case r.exportsLater: // the export names those groups to kafsck-restore
	case len(readers) > 0 && !slices.ContainsFunc(r.exports(), func(x verdict.Export) bool { return !x.Removed }):
		r.add(steps.ResetGroups, "reset the groups", nil, "%s had read lost records, and may skip new ones. %s",
			words.Plural(len(readers), "Group ", "Groups ")+words.Few(readers, examples), goOn).Command = r.Again("groups")
	case !r.Folder.isOnDisk() && r.restart.Exposure.Exists() && len(r.exports()) == 0: // no kafsck-restore will say it
		r.add(steps.ResetGroups, "check the groups", nil, "See what the loss means for the consumer groups, and which pipelines can have gaps or duplicates. %s", goOn).Command = r.Again("groups")
	}
}

// restoresFolder reports whether kafsck-restore will run on the folder, and so check its groups.
func (r *runbook) restoresFolder() bool { return r.Folder.isOnDisk() && r.restores() }

// isAfterStart reports whether the steps that are being added follow a start, and precede the closing.
func (r *runbook) isAfterStart() bool {
	isOpen := r.check() != nil && !r.Case.Closing.Closed
	return r.list.Has(steps.Start) || r.Folder.Started || isOpen
}

// startClients adds the steps that put the cluster back to use after an outage.
func (r *runbook) startClients() {
	if !r.afterOutage() || !r.isAfterStart() {
		return
	}
	if p := r.rebuilt(); p != nil {
		r.add(steps.Clients, "start the clients", nil, "Create again what could not be rebuilt: %susers, quotas and settings. Then restart the clients.%s%s",
			words.If(slices.Contains(p.Rebuilt.NotRebuilt, plan.NoACLs), "ACLs, ", ""),
			words.If(slices.Contains(p.Rebuilt.NotRebuilt, plan.NoTopicSettings), " Topics whose settings were lost keep all records until you set their retention, so watch the disk space. "+narrate.UncleanedWarning+".", ""),
			staleIDAdvice(p.Rebuilt.StaleIDs))
		if kafkacmd.EligibleLeaders.In(releaseOf(p)) {
			r.add(steps.UndoSetting, "turn on eligible leader replicas", nil, "Eligible leader replicas had to be off for the first start. If the cluster used them, as those created with Kafka 4.1 or later do, turn them on. "+
				"For MIN-ISR, put the min.insync.replicas that the brokers have now. Kafka would otherwise give every broker the controller's value, which may be 1.").
				Command = kafkacmd.EnableEligibleLeaders()
		}
		return
	}
	var stale []string
	if after := r.firstExtension(); after != nil {
		for _, s := range after.StaleIDs {
			if !s.Expired {
				stale = append(stale, s.TransactionalID)
			}
		}
	}
	r.add(steps.Clients, "start the clients", nil, "Start the clients. Restart any that kept running: the brokers may have lost a producer's sequence numbers, and a consumer may be beyond the log end.%s%s",
		staleIDAdvice(stale), r.pipelineAdvice())
}

// pipelineAdvice names the pipelines that a crash has affected, unless kafsck-restore finds their plan and does that.
// A pipeline whose commits are lost writes duplicates without any reset, so no other step may mention it.
func (r *facts) pipelineAdvice() string {
	var groups []string
	var hasGaps bool
	fromMs := int64(math.MaxInt64)
	for _, p := range r.plans() {
		if p.Plan.AfterCrash == nil || r.isInFolder(p.File) {
			continue
		}
		for _, x := range p.Plan.AfterCrash.Pipelines {
			groups = lists.AppendNew(groups, x.Group)
			hasGaps = hasGaps || x.Doubt != nil
			fromMs = min(fromMs, x.FromMs)
		}
	}
	if len(groups) == 0 {
		return ""
	}
	return " The output of " + words.Few(groups, examples) + " can have " + words.If(hasGaps, "gaps or duplicates", "duplicates") +
		words.When(fromMs > 0, " for what was read since "+words.Time(fromMs)) + ", so have it checked."
}

func staleIDAdvice(ids []string) string {
	if len(ids) == 0 {
		return ""
	}
	return " The partitions would reject the transaction markers of " + words.Few(ids, examples) + ", so give those producers a new transactional.id."
}
