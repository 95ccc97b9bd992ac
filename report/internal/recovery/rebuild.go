package recovery

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"kafsck/internal/admin/clusterstate"
	"kafsck/internal/admin/kafkacmd"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/repair"
	"kafsck/report/internal/page"
)

// lostFile takes the records that diverged replicas truncate.
const lostFile = "lost.jsonl"

// unrebuilt words the parts of the metadata that are missing, except for the ACLs, which come first.
var unrebuilt = map[repair.Unrebuilt]string{
	repair.NoCredentials:    "SCRAM users, delegation tokens and passwords in dynamic settings",
	repair.NoQuotas:         "quotas",
	repair.NoTopicSettings:  "the former settings of the topics under \"chosen\"",
	repair.NoBrokerSettings: "dynamic settings of brokers and groups",
	repair.NoLaterChanges:   "any change to settings or ACLs after the older metadata",
}

// uncleanedWarning is needed because only the cleaner's work shows on disk that a topic is compacted.
const uncleanedWarning = "A compacted topic that was never cleaned gets cleanup.policy=delete. Correct that before you give it any retention"

// aclWarning comes before everything else, because a cluster without its ACLs may be open to everyone.
func aclWarning(r *repair.Rebuilt) []string {
	switch {
	case slices.Contains(r.NotRebuilt, repair.NoACLs):
		return page.Wrap("WARNING ", "ACLs cannot be rebuilt. If the cluster had any, it will start without them: with allow.everyone.if.no.acl.found=true everyone may do everything, "+
			"and otherwise only super.users may do anything. Keep clients out until you have created the ACLs again.")
	case len(r.ACLs) > 0:
		return page.Wrap("WARNING ", "The ACLs are those of the older metadata. Any that were removed since are in force again, and any that were added are missing.")
	}
	return nil
}

// rebuilding is the text of a plan that rebuilds the metadata, down to its next command.
func (t *RepairPlan) rebuilding() (body, next []string) {
	r := t.Plan.Rebuilt
	partitions, byReplicas, uneven := 0, map[int]int{}, false
	for _, topic := range r.Topics {
		partitions += len(topic.Partitions)
		for _, p := range topic.Partitions {
			byReplicas[len(p.Replicas)]++
			uneven = uneven || len(p.Replicas) != len(topic.Partitions[0].Replicas)
		}
	}
	var counts []string
	for _, n := range slices.Backward(slices.Sorted(maps.Keys(byReplicas))) {
		counts = append(counts, fmt.Sprintf("%d for %s", n, words.Count(byReplicas[n], "partition", "partitions")))
	}
	row := func(label, format string, args ...any) {
		body = append(body, page.LabelRow(2, label, visible.Escape(fmt.Sprintf(format, args...)))...)
	}
	body = slices.Concat(aclWarning(r), page.Wrap("PLAN  ", fmt.Sprintf("new cluster metadata with %s and %s, for %s", words.Count(len(r.Topics), "topic", "topics"),
		words.Count(partitions, "partition", "partitions"), controllerNames(r))),
		page.HotCopyLines(t.Scope, "A broker was running when it was copied. If it still is, stop it and plan on new copies; the result would lack everything written since."), []string{""})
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
		row("hanging", "%s, to be ended after the start", words.Count(n, "transaction", "transactions"))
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
	body = append(body, t.settingRows()...)
	var missing []string
	for _, part := range r.NotRebuilt {
		if text := unrebuilt[part]; text != "" {
			missing = append(missing, text)
		}
	}
	row("not rebuilt", "%s", strings.Join(missing, "; "))
	return body, t.applyNext()
}

func controllerNames(r *repair.Rebuilt) string {
	var ids []int32
	for _, c := range r.Controllers {
		ids = append(ids, c.ID)
	}
	return words.Plural(len(ids), "controller ", "controllers ") + words.List(words.Each(ids))
}

// truncatedPhrase says what diverged replicas lose when they start. Followers often lose the same records, so each
// partition counts with its largest loss. Records below the leader's log start are not counted.
func truncatedPhrase(r *repair.Rebuilt) string {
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
	var parts []string
	if len(most) > 0 {
		parts = append(parts, fmt.Sprintf("at least %s in %s", words.Count(records, "record", "records"), words.Count(len(most), "partition", "partitions")))
	}
	if len(internal) > 0 {
		parts = append(parts, "the ends of "+words.Count(len(internal), "internal partition", "internal partitions"))
	}
	return "followers will truncate " + strings.Join(parts, ", and ")
}

// settingRows says where the settings come from, and lists those that kafsck chose, once for all topics that share them.
func (t *RepairPlan) settingRows() (out []string) {
	r := t.Plan.Rebuilt
	var order, expiring []string
	topics, older := map[string][]string{}, 0
	for _, topic := range r.Topics {
		if !topic.Chosen {
			if older++; topic.Expiry != nil {
				expiring = append(expiring, expiryProse(topic.Name, topic.Expiry))
			}
			continue
		}
		key := strings.Join(settingWords(topic.Settings), ", ")
		if topics[key] == nil {
			order = append(order, key)
		}
		topics[key] = append(topics[key], topic.Name)
	}
	if r.Older != nil {
		out = page.LabelRow(2, "settings", visible.Escape(fmt.Sprintf("of %s and %s from %s, as of %s. Unclean elections are off where replicas differ",
			words.Count(older, "topic", "topics"), words.Count(len(r.ACLs), "ACL", "ACLs"), r.Older.Source, words.Time(r.Older.TimeMs))))
	}
	if len(expiring) > 0 {
		out = append(out, t.rows("RETENTION", expiring)...)
		out = append(out, page.LabelRow(2, "", "If that setting was changed later, correct it under \"rebuilt\" in the plan before you apply it")...)
	}
	var chosen []string
	for _, key := range order {
		chosen = append(chosen, words.If(t.Paths.Full, words.List(topics[key]), words.Few(topics[key], examples))+": "+key)
	}
	if len(chosen) > 0 {
		chosen = append(chosen, uncleanedWarning)
	}
	return append(out, t.rows("chosen", chosen)...)
}

// afterRebuild lists the steps from new metadata to a cluster in service.
func (t *Applied) afterRebuild() []string {
	r, v := t.Done.Plan.Rebuilt, releaseOf(t.Done.Plan)
	s := t.installSteps()
	for i := range t.Done.Plan.Roots {
		if root := &t.Done.Plan.Roots[i]; root.New && t.Done.Out == "" {
			s.Step("%s is the log directory of controller %d. Copy it to that node in place of the old one, and make Kafka's user its owner.", visible.Escape(root.Place), *root.Broker)
		}
	}
	t.configurationStep(s)
	exports := slices.ContainsFunc(r.Truncated, func(x repair.Surplus) bool {
		return clusterstate.InternalTopicSettings(x.Topic) == nil && x.Records > 0
	})
	if exports {
		s.Step("Before any start, save the diverged records, because %s:", truncatedPhrase(r))
		s.Run(onPaths(t.resultPaths(), "export", "--lost", "--out", lostFile))
	}
	s.Step("Keep all clients stopped. Start %s, then the brokers, and wait until no partition is under-replicated.", controllerNames(r))
	abortSteps(s, r.Transactions)
	if exports {
		s.Step("Send the saved records again:")
		s.Run(visible.Command("kafsck-restore", lostFile, "--bootstrap-server", kafkacmd.Broker))
	}
	s.Step("Create again what could not be rebuilt: %susers, quotas and settings. Then restart the clients.%s", words.If(slices.Contains(r.NotRebuilt, repair.NoACLs), "ACLs, ", ""),
		words.If(slices.Contains(r.NotRebuilt, repair.NoTopicSettings), " Until you set their retention, the topics with chosen settings delete nothing, so watch the disk space. "+uncleanedWarning+".", ""))
	if len(r.StaleIDs) > 0 {
		s.Step("%s", staleIDAdvice(r.StaleIDs))
	}
	if kafkacmd.EligibleLeaders.In(v) {
		s.Step("Eligible leader replicas had to be off for the first start. If the cluster used them, which is the default, turn them on:")
		s.Run(visible.Command(kafkacmd.UpgradeFeature("eligible.leader.replicas.version", 1)...))
	}
	return s.Out
}

// configurationStep says what the new metadata need in server.properties.
func (t *Applied) configurationStep(s *page.Steps) {
	r, roots := t.Done.Plan.Rebuilt, t.Done.Plan.Roots
	var voters, homes []string
	for _, c := range r.Controllers {
		voters = append(voters, words.If(r.Dynamic(), fmt.Sprintf("%s:%d", c.Host, c.Port), fmt.Sprint(c.ID, "@", kafkacmd.Controller)))
		disks := slices.DeleteFunc(slices.Clone(roots), func(root repair.Root) bool { return root.Earlier || root.Broker == nil || *root.Broker != c.ID })
		if len(disks) > 1 || slices.Contains(r.Brokers, c.ID) {
			homes = append(homes, words.If(len(disks) > 1, c.Root, path.Base(c.Root)))
		}
	}
	text := "Check that the server.properties of every node has " + words.If(r.Dynamic(), "controller.quorum.bootstrap.servers=", "controller.quorum.voters=") + strings.Join(voters, ",") + "."
	if r.FromZooKeeper {
		text = "Move the brokers from ZooKeeper to KRaft: replace broker.id by node.id, remove zookeeper.connect and inter.broker.protocol.version, and add process.roles and " +
			"controller.listener.names. Do not run kafka-storage.sh format. " + text
	}
	if len(homes) > 0 {
		text += " The metadata log is in " + words.List(homes) + ", so metadata.log.dir, or else the first of log.dirs, must be that directory."
	}
	s.Step("%s", visible.Escape(text))
}
