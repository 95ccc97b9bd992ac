package runbook

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"kafsck/broker"
	"kafsck/broker/kafkacmd"
	"kafsck/incident/model"
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/repair/adopt"
	"kafsck/repair/plan"
	"kafsck/verdict"
)

const (
	// oldCopies stands for the folder that keeps the directories of deleted topics.
	oldCopies = "OLD-COPIES"
	// maxAssigned is the largest number of partitions for which a command names the replicas.
	maxAssigned = 100
)

// Replan says how to plan an adoption again, on new copies of the log directories.
type Replan struct {
	Adopt []string // the values of --adopt
	// With are the paths that hold the old directories: the values of --with, and the PATHs of this run.
	With []string
	// Bundles is set if the inputs are bundles, so that the old directories have to stay on their brokers.
	Bundles bool
}

// steps returns the steps that stop the brokers and plan again. The command has --stopped, because the last of several
// combined nodes cannot shut down cleanly without its quorum, and then looks as if it were running.
func (r Replan) steps(c *Commands) (list steps.List) {
	parts := slices.Concat([]string{"kafsck", "repair", "plan"}, repeated("--adopt", r.Adopt), repeated("--with", r.With))
	into := newCopies
	inputs := newCopies
	if f := c.Folder; f != nil {
		into = f.NextEvidence
		inputs = f.Path
	}
	addTo(&list, steps.Stop, "stop the brokers", nil, "Stop all brokers. Dedicated controllers and ZooKeeper may keep running.")
	addTo(&list, steps.Copy, "copy the log directories", nil, "%s of every node into a new folder, %s.", words.If(r.Bundles, "Collect a bundle", "Copy the log directories"), into).
		Evidence = &steps.Evidence{Folder: into}
	s := addTo(&list, steps.Plan, "plan the adoption", nil, "Plan the adoption.")
	s.Command, s.Continues = visible.Command(append(parts, "--stopped", "--out", c.Out(planFile), inputs)...), true
	return list
}

// BeforeAdoption returns what must happen on the cluster before an adoption can be planned.
func BeforeAdoption(x *adopt.NotReady, c *Commands, replan Replan) (list steps.List) {
	if x.InUse {
		list = append(list, delayDeletes(kafkacmd.DelayDeletes(x.Kafka, deleteDelayMs), "A running broker is about to remove the -delete directories. Delay that now."))
		if replan.Bundles {
			s := addTo(&list, steps.Copy, "save the old directories", nil, "On each broker, save those directories in a new folder, SAVED, outside its log directory. "+
				"Keep it there, and put its bundle into a new folder, %s. Do so for each log directory.", oldCopies)
			// Hard links need no space, but work only within one file system.
			s.Command = "mkdir SAVED && cp -a LOGDIR/meta.properties SAVED && (cp -al LOGDIR/*-delete SAVED 2>/dev/null || cp -a LOGDIR/*-delete SAVED) && kafsck collect --quick SAVED --out NEW.kafsck"
			s.OnBroker = true
		} else {
			addTo(&list, steps.Copy, "copy the log directories", nil, "Copy the log directories of every broker into a new folder, %s.", oldCopies)
		}
		replan.With = []string{oldCopies}
	}
	for i, t := range x.Create {
		addTo(&list, steps.CreateTopic, "create the topics", nil, "%sCreate topic %s again.",
			words.If(i == 0, "Stop the topics' producers and consumers, because nothing may be written before the adoption. ", ""), t.Name).Command = CreateCommand(x.Kafka, t)
	}
	return append(list, replan.steps(c)...)
}

// CreateCommand returns the command that creates a topic.
func CreateCommand(release broker.Version, t adopt.NewTopic) string {
	if t.Assignment != nil && len(t.Assignment) <= maxAssigned {
		return visible.Command(kafkacmd.NewAssignedTopic(release, t.Name, t.Assignment, SettingWords(t.Settings)...)...)
	}
	return visible.Command(kafkacmd.NewTopic(release, t.Name, int(t.Partitions), t.ReplicationFactor, SettingWords(t.Settings)...)...)
}

// SettingWords writes settings as NAME=VALUE.
func SettingWords(list []plan.Setting) (out []string) {
	for _, s := range list {
		out = append(out, s.Name+"="+s.Value)
	}
	return out
}

// AfterReinstatePlan returns the steps that apply a plan to adopt topics or replace the metadata. If the topics'
// settings would delete the adopted records, the steps change those settings first, which needs running brokers.
func AfterReinstatePlan(state State, replan Replan) (list steps.List) {
	p := state.Planned
	c := &state.Commands
	if a := p.Plan.Adopted; a != nil && slices.ContainsFunc(a.Topics, func(t plan.AdoptedTopic) bool { return t.Expiry != nil }) {
		list = steps.List{Inspect("To accept the warning, apply the plan with --confirm adopt. To keep the records, do not apply it. "+
			"Take the steps that this prints until the brokers run, start no clients, and then go on with this list.", c.Again("", "--down", words.Join(ids(changedBy(p.Plan)), ",")))}
		for _, t := range a.Topics {
			if settings := []string{"retention.ms=-1", "retention.bytes=-1"}; t.Expiry != nil {
				if t.Expiry.Offsets == 0 {
					settings = append(settings, "cleanup.policy=delete")
				}
				addTo(&list, steps.Setting, "change the settings", nil, "Change the settings of %s.", t.Name).Command = visible.Command(kafkacmd.SetTopic(releaseOf(p.Plan), t.Name, settings...)...)
			}
		}
		return append(list, replan.steps(c)...)
	}
	if q := p.Plan.Quorum; q != nil {
		addTo(&list, steps.KeepStopped, "keep stopped", verdict.BrokerRefs(q.Nodes...), "Keep all nodes stopped for now.").Nodes = "any node"
	}
	if p.File != "" {
		return append(list, newRunbook(state).applyStep())
	}
	s := addTo(&list, steps.Plan, "plan the repair", changedBy(p.Plan), "Write this plan to a file.")
	s.Command, s.Continues = c.Again("repair", append([]string{"plan", "--out", c.Out(planFile)}, p.Flags...)...), true
	return list
}

// nodesOf returns the nodes whose directories a plan has read as part of the cluster.
func nodesOf(p *plan.Plan) (nodes []model.BrokerRef) {
	for _, r := range p.Roots {
		if r.Broker != nil && !r.Earlier {
			nodes = verdict.Union(nodes, verdict.BrokerRefs(*r.Broker)...)
		}
	}
	return nodes
}

// addRebuiltNodes asks for those nodes. A controller whose patch was skipped has no directory to collect, so its absence
// is the only sign of that.
func (r *runbook) addRebuiltNodes(unseen []model.BrokerRef) {
	r.addDisks(unseen, "cannot start without "+words.Plural(len(unseen), "its part", "their parts")+" of the rebuild")
	r.list[len(r.list)-1].Text += " If a patch was skipped, apply it first."
}

// finishAdoptions adds the last steps that put adopted topics back in service.
func (r *runbook) finishAdoptions() {
	adoptions := r.adoptions()
	if len(adoptions) == 0 || !r.isAfterStart() {
		return
	}
	hasResets := slices.ContainsFunc(adoptions, func(a *plan.Adopted) bool { return len(adoptionResets(a)) > 0 })
	r.add(steps.Clients, "start the clients", nil, "Restart the clients. The files show no position %s in the old topic; auto.offset.reset decides where such a group reads.",
		words.If(hasResets, "of any other group", "of a group"))
	if !r.list.Has(steps.Restore) && !r.undo.Has(steps.UndoSetting) { // kafsck-restore says this itself
		r.undo = append(r.undo, undoDeleteDelay(r.restart.Release))
	}
	addTo(&r.undo, steps.UndoSetting, "undo the settings", nil, "Turn retention on again once it would delete nothing that you need.").Task = &task.Notice{Lasting: true}
}

// beforeFirstStart returns the steps that prepare the nodes for new metadata. patched is set if the inputs do not
// show the result.
func beforeFirstStart(d *plan.Done, patched bool) (list steps.List) {
	for _, root := range d.Plan.Roots {
		if root.New && !patched {
			addTo(&list, steps.Manual, "install the controller's directory", verdict.BrokerRefs(*root.Broker),
				"%s is the log directory of controller %d. Copy it to that node in place of the old one, and make Kafka's user its owner.", root.Place, *root.Broker)
		}
	}
	if d.Plan.Rebuilt != nil {
		addTo(&list, steps.Setting, "check server.properties", nil, "%s", configurationAfterRebuild(d.Plan))
	}
	return list
}

// configurationAfterRebuild says what the new metadata need in server.properties.
func configurationAfterRebuild(p *plan.Plan) string {
	r := p.Rebuilt
	var voters, homes []string
	for _, c := range r.Controllers {
		voters = append(voters, words.If(r.Dynamic(), fmt.Sprintf("%s:%d", c.Host, c.Port), fmt.Sprint(c.ID, "@", kafkacmd.Controller)))
		disks := slices.DeleteFunc(slices.Clone(p.Roots), func(root plan.Root) bool { return root.Earlier || root.Broker == nil || *root.Broker != c.ID })
		if len(disks) > 1 || slices.Contains(r.Brokers, c.ID) {
			homes = append(homes, words.If(len(disks) > 1, c.Root, path.Base(c.Root)))
		}
	}
	text := "Check that the server.properties of every node has " + words.If(r.Dynamic(), "controller.quorum.bootstrap.servers=", "controller.quorum.voters=") + strings.Join(voters, ",") + "."
	if r.FromZooKeeper {
		text = "Move the brokers from ZooKeeper to KRaft: replace broker.id by node.id, remove zookeeper.connect and inter.broker.protocol.version, and add process.roles and " +
			"controller.listener.names. Add the controller's listener to listener.security.protocol.map, and remove control.plane.listener.name. With ACLs, set " +
			"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer, and list the nodes' own principals in super.users. " +
			"If the controller's listener uses SASL, set sasl.mechanism.controller.protocol. No SCRAM user exists yet, so the nodes need another mechanism among themselves. Do not run kafka-storage.sh format. " + text
	}
	if len(homes) > 0 {
		text += " The metadata log is in " + words.List(homes) + ", so metadata.log.dir, or else the first of log.dirs, must be that directory."
	}
	return text
}
