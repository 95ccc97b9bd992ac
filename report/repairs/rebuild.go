package repairs

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/broker/clusterstate"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/repair/plan"
	"kafsck/report/page"
	"kafsck/verdict/narrate"
	"kafsck/verdict/runbook"
)

// unrebuilt describes the missing parts of the metadata, except for the ACLs, which are reported first.
var unrebuilt = map[plan.Unrebuilt]string{
	plan.NoCredentials:    "SCRAM users, delegation tokens and passwords in dynamic settings",
	plan.NoQuotas:         "quotas",
	plan.NoTopicSettings:  "the former settings of the topics under \"chosen\"",
	plan.NoBrokerSettings: "dynamic settings of brokers and groups",
	plan.NoLaterChanges:   "any change to settings or ACLs after the older metadata",
}

// aclWarning comes before everything else, because a cluster without its ACLs may be open to everyone.
func aclWarning(r *plan.Rebuilt) []string {
	switch {
	case slices.Contains(r.NotRebuilt, plan.NoACLs):
		return page.Wrap("WARNING ", "ACLs cannot be rebuilt. If the cluster had any, it will start without them: with allow.everyone.if.no.acl.found=true everyone may do everything, "+
			"and otherwise only super.users may do anything. Keep clients out until you have created the ACLs again.")
	case len(r.ACLs) > 0:
		return page.Wrap("WARNING ", "The ACLs are those of the older metadata. Any that were removed since are in force again, and any that were added are missing.")
	}
	return nil
}

// rebuilding returns the text of a plan that rebuilds the metadata, up to its next command.
func (t *RepairPlan) rebuilding() (body page.Lines) {
	r := t.Plan.Rebuilt
	partitions, byReplicas, uneven := 0, map[int]int{}, false
	for _, topic := range r.Topics {
		partitions += len(topic.Partitions)
		for _, p := range topic.Partitions {
			byReplicas[len(p.Replicas)]++
			uneven = uneven || len(p.Replicas) != len(topic.Partitions[0].Replicas)
		}
	}
	var counts words.Phrases
	for _, n := range slices.Backward(lists.SortedKeys(byReplicas)) {
		counts.Addf("%d for %s", n, words.Partitions(byReplicas[n]))
	}
	row := func(label, format string, args ...any) {
		body.Row(2, label, fmt.Sprintf(format, args...))
	}
	body = slices.Concat(aclWarning(r), page.Wrap("PLAN  ", fmt.Sprintf("new cluster metadata with %s and %s, for %s", words.Topics(len(r.Topics)),
		words.Partitions(partitions), controllerNames(r))),
		page.HotCopyLines(t.Scope, "A broker was running when it was copied. If it still is, the result would lack everything written since, so plan on copies of the stopped brokers."), []string{""})
	row("brokers", "%s. These must be all brokers, with all their disks: any other would rename its partitions to -stray", words.Few(words.Each(r.Brokers), maxIDs))
	if len(r.AbsentBrokers) > 0 {
		row("", "%s, though not among the inputs, %s the replicas that the older metadata name. Records that only those replicas have are truncated when they return",
			brokerList(r.AbsentBrokers), words.Plural(len(r.AbsentBrokers), "keeps", "keep"))
	}
	row("replicas", "%s. The most complete copy leads, and the others catch up", words.List(counts))
	if uneven {
		row("CHECK", "the partitions of one topic have different numbers of replicas. Unless a reassignment was under way, a disk is missing from the inputs")
	}
	if len(r.Empty) > 0 {
		row("NO COPY", "of %s, which %s created empty. Is a disk missing from the inputs?", words.Few(r.Empty, examples), words.Plural(len(r.Empty), "is", "are"))
	}
	if len(r.Truncated) > 0 {
		row("diverged", "%s. repair apply prints the export that saves them before the start", truncatedPhrase(r))
	}
	if n := len(r.Transactions); n > 0 {
		row("hanging", "%s, to be ended after the start", words.Transactions(n))
	}
	if r.Restored > 0 {
		row("renamed", "%s from -stray to their old names", words.Count(r.Restored, "directory", "directories"))
	}
	if len(r.LeftOut) > 0 {
		row("left out", "%s of deleted or replaced topics, such as %s", words.Count(len(r.LeftOut), "directory", "directories"), r.LeftOut[0])
	}
	row("release", "for Kafka %s or later%s. If the nodes run an older release, plan again with --kafka", t.Plan.Kafka, words.Prefixed(", because ", t.Plan.KafkaWhy))
	row("quorum", "%s", words.If(r.Dynamic(), "dynamic, for nodes with controller.quorum.bootstrap.servers",
		"static, for nodes with controller.quorum.voters. If they have controller.quorum.bootstrap.servers instead, plan again with --controller ID@HOST:PORT"))
	body.Add(t.settingRows()...)
	var missing words.Phrases
	for _, part := range r.NotRebuilt {
		if text := unrebuilt[part]; text != "" {
			missing.Add(text)
		}
	}
	row("not rebuilt", "%s", strings.Join(missing, "; "))
	return body
}

func controllerNames(r *plan.Rebuilt) string {
	var ids []int32
	for _, c := range r.Controllers {
		ids = append(ids, c.ID)
	}
	return words.Named("controller", words.Each(ids), len(ids))
}

// truncatedPhrase says what diverged replicas lose when they start. Followers often lose the same records, so each
// partition counts with its largest loss. Records below the leader's log start are not counted.
func truncatedPhrase(r *plan.Rebuilt) string {
	most, internal := map[string]int64{}, map[string]bool{}
	for _, s := range r.Truncated {
		if name := fmt.Sprintf("%s-%d", s.Topic, s.Partition); clusterstate.InternalTopicSettings(s.Topic) != nil {
			internal[name] = true
		} else {
			most[name] = max(most[name], s.Records)
		}
	}
	var records int64
	for _, n := range most {
		records += n
	}
	var parts words.Phrases
	if len(most) > 0 {
		parts.Addf("at least %s in %s", words.Records(records), words.Partitions(len(most)))
	}
	if len(internal) > 0 {
		parts.Add("the ends of " + words.Quantity(len(internal), "internal partition"))
	}
	return "followers will truncate " + strings.Join(parts, ", and ")
}

// settingRows says where the settings come from, and lists those that kafsck chose, once for all topics that share them.
func (t *RepairPlan) settingRows() (out page.Lines) {
	r := t.Plan.Rebuilt
	var expiring, adjusted words.Phrases
	var bySettings lists.Groups[string, string]
	older := 0
	for _, topic := range r.Topics {
		for _, old := range topic.Adjusted {
			now := "is left out"
			if i := slices.IndexFunc(topic.Settings, func(s plan.Setting) bool { return s.Name == old.Name }); i >= 0 {
				now = "is raised to " + topic.Settings[i].Value
			}
			adjusted.Addf("%s=%s of %s %s, because Kafka %s or a later release refuses it", old.Name, old.Value, topic.Name, now, t.Plan.Kafka)
		}
		if !topic.Chosen {
			if older++; topic.Expiry != nil {
				expiring.Add(expiryProse(topic.Name, topic.Expiry))
			}
			continue
		}
		bySettings.Add(strings.Join(runbook.SettingWords(topic.Settings), ", "), topic.Name)
	}
	if r.Older != nil {
		out = page.LabelRow(2, "settings", fmt.Sprintf("of %s and %s from %s, as of %s. Unclean elections are off where replicas differ",
			words.Topics(older), words.Quantity(len(r.ACLs), "ACL"), r.Older.Source, words.Time(r.Older.TimeMs)))
	}
	out.Add(t.rows("ADJUSTED", adjusted)...)
	if len(expiring) > 0 {
		out.Add(t.rows("RETENTION", expiring)...)
		out.Row(2, "", "If that setting was changed later, correct it under \"rebuilt\" in the plan before you apply it")
	}
	var chosen words.Phrases
	for key, topics := range bySettings.All {
		chosen.Add(words.If(t.Paths.Full, words.List(topics), words.Few(topics, examples)) + ": " + key)
	}
	if len(chosen) > 0 {
		chosen.Add(narrate.UncleanedWarning)
	}
	return append(out, t.rows("chosen", chosen)...)
}
