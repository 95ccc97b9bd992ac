package election

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/broker"
	"kafsck/incident"
	"kafsck/internal/admin/kafkacmd"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/report/internal/page"
)

// maxInline is the longest list that is written out in a command; longer ones need --out.
const maxInline = 4

// procedure is the numbered steps for all partitions, and the files that their commands read.
type procedure struct {
	page.Steps
	t     *Leaders
	files map[string]string
}

// HasSteps reports whether any election is advised.
func (t *Leaders) HasSteps() bool { return t.needsSteps() && !t.wait().Forbids() }

// wait returns the missing disks that must be added before any step.
func (t *Leaders) wait() verdict.Wait {
	w := t.Scope.Wait()
	if t.needsSteps() {
		w.Add(t.beforeSteps)
	}
	return w
}

func (t *Leaders) needsSteps() bool {
	return t.extend.AtRisk.Partitions > 0 || len(t.unknown.wanted) > 0 || slices.ContainsFunc(t.plans, func(p *incident.ElectionPlan) bool { return p.Course().Needed() })
}

// Files returns, by name, the contents that belong in Out: the steps and the files that they use.
func (t *Leaders) Files() map[string]string {
	s := t.procedure(false)
	if t.HasSteps() {
		s.files["steps.txt"] = strings.Join(s.Out, "\n") + "\n"
	}
	return s.files
}

func (t *Leaders) exportLost() string {
	return cmp.Or(page.ExportCommand(t.Paths, t.reported), t.Paths.Again("export", "--lost", "--out", t.lostFile()))
}

func (t *Leaders) outDir() string { return cmp.Or(t.Out, "elections") }

// stepsPointer appends to prose where the steps and their files are, or the command that writes them.
func (t *Leaders) stepsPointer(prose string) []string {
	if t.Out != "" {
		return page.Wrap("", prose+" The steps and their files were written to "+visible.Escape(t.Out)+"; see steps.txt.")
	}
	again := []string{"leader", "--out", t.outDir()}
	if t.repaired {
		again = append(again, "--with-repair", "epochs")
	}
	return page.WithCommand("", prose+" Write the steps and their files with:", t.Paths.Again("predict", again...))
}

// procedure lays out the steps. With brief, it leaves out those of the option that needs an outage.
func (t *Leaders) procedure(brief bool) *procedure {
	s := &procedure{t: t, files: map[string]string{}}
	if !t.HasSteps() {
		if t.Out != "" {
			s.heading("No election is advised, so nothing was written.")
		}
		return s
	}
	if t.Part {
		s.heading("These steps cover only the selected partitions. Other partitions on the same brokers may need a different order, so also run this without --partition and --topic.")
	}
	s.afterCrash()
	for _, p := range t.plans {
		c := p.Course()
		if !c.Needed() {
			continue
		}
		if len(t.plans) > 1 && p.Cluster.ID != "" {
			s.heading("Cluster " + visible.Escape(p.Cluster.ID))
		}
		head := "To do, in this order"
		if len(c.Stop) > 0 && t.reported.Recoverable.Ranges > 0 {
			s.keepLeaders(p)
			head = "Option B: elect the replicas that lose the least. " + t.costOfElections(p.Cluster, c)
			if brief {
				s.Out = page.Paragraphs(s.Out, t.stepsPointer(head))
				continue
			}
		}
		s.heading(head)
		if len(c.Stop) == 0 && t.reported.Recoverable.Ranges > 0 {
			s.saveLost()
		}
		s.repairs(p.Cluster)
		s.elections(c, t.elected[p.Cluster])
	}
	if len(t.unknown.wanted) > 0 {
		s.heading("To do (these inputs do not show the current leader or the ISR)")
		s.withoutMetadata()
	}
	if len(s.files) > 0 || t.Out != "" {
		s.Out = page.Paragraphs(t.stepsPointer(""), s.Out)
	}
	return s
}

func (s *procedure) heading(text string) { s.Out, s.N = page.Paragraphs(s.Out, page.Wrap("", text)), 0 }

// file implements fileFor. The name depends on the content alone, so that a run without --out
// prints the names that a run with it writes.
func (s *procedure) file(name, content string, entries int) (string, []string) {
	if entries <= maxInline && s.t.Out == "" {
		return page.InlineFile(name, content, entries)
	}
	base, ext, _ := strings.Cut(name, ".")
	name = fmt.Sprintf("%s-%08x.%s", base, crc32.ChecksumIEEE([]byte(content)), ext)
	s.files[name] = content + "\n"
	return filepath.Join(s.t.outDir(), name), nil
}

// keepLeaders adds Option A, which leaves the current leaders in place.
func (s *procedure) keepLeaders(p *incident.ElectionPlan) {
	s.heading("Option A, without an outage: keep the current leaders and produce the lost records again. " + s.t.costOfKeeping())
	s.saveLost()
	c := p.KeepingLeaders().Course()
	if c.Needed() {
		s.Step("Do not delete the copies yet: the export does not include the partitions without a leader.")
	}
	s.repairs(p.Cluster)
	s.elections(c, nil)
	s.Step("Start any broker that is still stopped. Then produce the saved records again; this command shows what it would send:")
	s.Run(restoreCommand(s.t.lostFile()))
}

func (s *procedure) saveLost() {
	s.Step("Save the lost records before you start %s, which would truncate them:", page.Brokers(s.t.reported.Holders))
	s.Run(s.t.exportLost())
}

func (s *procedure) saveCopies() {
	if len(s.t.save) > 0 {
		s.Step("Keep a copy of the log directories of %s. The last steps truncate records that exist only there.", page.Brokers(verdict.Union(nil, s.t.save...)))
	}
}

// repairs adds a first step for the brokers that would fail to start. A nil cluster means all clusters.
func (s *procedure) repairs(cluster *incident.Cluster) {
	failing := slices.DeleteFunc(verdict.FailingStarts(s.t.Starts), func(b *incident.BrokerStart) bool { return cluster != nil && b.Cluster != cluster })
	if len(failing) == 0 {
		if s.t.differ+s.t.repair > 0 {
			s.Step("Regenerate the epoch files and put them in place before any start: they decide where followers truncate.")
			s.Run(s.t.Paths.Again("repair", "epochs", "--out", "epochs"))
		}
		return
	}
	var refs []incident.BrokerRef
	for _, b := range failing {
		refs = append(refs, b.Broker)
	}
	s.Step("Repair %s before you start any broker (%s). Apply the plan with --skip truncate. Continue only when kafsck predict start no longer reports the fault.", page.Brokers(refs), visible.Escape(verdict.StartFault(failing[0])))
	if s.t.Part {
		s.Out = append(s.Out, page.Wrap("     ", "Run kafsck check and kafsck repair plan on all partitions.")...)
		return
	}
	s.Run(page.RepairOrCheck(s.t.Paths, failing))
}

// elections adds the steps of a course: settings, stops, starts and elections. dropped is what the course
// truncates, or nil.
func (s *procedure) elections(c *incident.Course, dropped *givenUp) {
	for i, x := range c.Conflicts {
		if i == maxInline && !s.t.Paths.Full && s.t.Out == "" {
			s.Out = append(s.Out, "  CONFLICT in "+words.Count(len(c.Conflicts)-i, "more partition", "more partitions")+" (--full)")
			break
		}
		s.Out = append(s.Out, page.Wrap("  CONFLICT ", fmt.Sprintf("%s needs broker %d to start before broker %d, but other partitions need the opposite. With these steps, broker %d is elected and %s", visible.Escape(x.Name), x.Wanted, x.First, x.First, moreLost(x.More)))...)
	}
	ownSetting, inherited := s.disableUnclean(c)
	s.stops(c)
	saved := s.saveDropped(c, dropped)
	var followers []int32
	for _, x := range c.Starts {
		if !x.Elects() {
			followers = append(followers, x.Broker)
			continue
		}
		s.start(followers, x)
		followers = nil
	}
	if len(followers) > 0 {
		s.Step("Start %s. Followers truncate their logs to match the leader.", page.BrokerIDs(followers))
	}
	if len(c.Preferred) > 0 {
		var moves []string
		for _, p := range s.t.prefer {
			moves = append(moves, fmt.Sprintf("%s from broker %d to broker %d", visible.Escape(p.Name), p.Leader, p.Wanted))
		}
		s.Step("Move the leadership of %s. Both brokers must be up and in the ISR. These commands only reorder the replicas and hold a preferred election; no data moves.", words.Few(moves, 4))
		s.Run(page.PreferredCommands(s.t.prefer, s.t.versions[0], s.file)...)
	}
	if saved != "" {
		s.Step("Produce the dropped records again; this command shows what it would send:")
		s.Run(restoreCommand(saved))
	}
	if len(c.Unset) > 0 {
		s.Step("When all replicas are back in the ISR, restore %s:", page.UncleanEnable)
		s.alterTopics(ownSetting, "--add-config", page.UncleanEnable+"=true")
		s.alterTopics(inherited, "--delete-config", page.UncleanEnable)
	}
}

// disableUnclean turns automatic unclean elections off. It returns the topics that had the
// setting themselves and those that inherit it.
func (s *procedure) disableUnclean(c *incident.Course) (own, inherited []string) {
	if len(c.Unset) == 0 {
		return nil, nil
	}
	unknown, noBroker := "", ""
	for _, u := range c.Unset {
		if u.Source == "topic config" {
			own = append(own, u.Topic)
			continue
		}
		inherited = append(inherited, u.Topic)
		if u.Source == "" {
			unknown = " Its current value is unknown: give " + words.If(s.t.Scope.Metadata.UsesZooKeeper(), "a broker's", "the controller's") + " file with --server-properties."
		}
	}
	switch zooKeeper := s.t.Scope.Metadata.UsesZooKeeper(); {
	case zooKeeper && kafkacmd.ConfigsViaBroker.In(s.t.versions[0]):
		noBroker = " If no broker is up, set it to false in every server.properties, and in each topic's node under /config/topics with zookeeper-shell.sh."
	case !zooKeeper && kafkacmd.BootstrapController.In(s.t.versions[0]):
		noBroker = " If no broker is up, use --bootstrap-controller " + kafkacmd.Controller + " instead of --bootstrap-server."
	}
	s.Step("Turn off %s, or the controller may elect whichever replica is up first.%s%s", page.UncleanEnable, unknown, noBroker)
	s.alterTopics(slices.Concat(own, inherited), "--add-config", page.UncleanEnable+"=false")
	return own, inherited
}

func (s *procedure) alterTopics(topics []string, change ...string) {
	alter := func(topic string) string {
		return visible.Command(kafkacmd.Alter(s.t.versions[0], "topics", topic, change...)...)
	}
	if len(topics) > maxInline {
		file, _ := s.file("topics.txt", strings.Join(escaped(topics), "\n"), len(topics))
		s.Run("xargs -I TOPIC " + alter("TOPIC") + " < " + visible.Word(file))
		return
	}
	for _, topic := range topics {
		s.Run(alter(topic))
	}
}

// stops says which brokers must be down, and how to keep the controller quorum meanwhile.
func (s *procedure) stops(c *incident.Course) {
	if len(c.Hold) > 0 {
		s.Step("Keep %s stopped for now: %s could be elected instead.", page.BrokerIDs(c.Hold), words.Plural(len(c.Hold), "it", "they"))
	}
	if len(c.Stop) > 0 {
		s.Step("Stop %s. This affects all %s partitions. An unclean election works only on a partition without a leader.", page.BrokerIDs(c.Stop), words.Plural(len(c.Stop), "its", "their"))
	}
	if len(c.HeldVoters) == 0 {
		return
	}
	quorum := fmt.Sprintf("%s also %s. At least %d of controllers %s must stay up.", upperFirst(page.BrokerIDs(c.HeldVoters)), words.Plural(len(c.HeldVoters), "runs a controller", "run controllers"), c.Majority(), listIDs(c.Voters))
	if short := c.Majority() - len(c.Voters) + len(c.HeldVoters); short > 0 {
		quorum += fmt.Sprintf(" Start %d of the stopped nodes as controller only: %s. Restore the setting before you start that node as a broker.", short, kafkacmd.ControllerOnly(s.t.versions[0]))
	}
	s.Out = append(s.Out, page.Wrap("     ", quorum)...)
}

// start adds the start of a broker and the elections that follow it. earlier are brokers that start in the same
// step, because their start triggers no election.
func (s *procedure) start(earlier []int32, x incident.BrokerElections) {
	names := func(list []incident.ElectedPartition) string { return words.Few(escaped(PartitionNames(list)), 4) }
	text := "Start " + page.BrokerIDs(append(slices.Clone(earlier), x.Broker)) + "."
	who, until := "it", "it is shown as the leader"
	if len(earlier) > 0 {
		who = fmt.Sprintf("broker %d", x.Broker)
	}
	if len(x.Resumed) > 0 {
		text += " All in-sync replicas of " + names(x.Resumed) + " had crashed, so the controller now elects the last known leader."
		until = "each of these partitions has a leader"
	}
	if len(x.Automatic) > 0 {
		text += " The controller elects " + who + " for " + names(x.Automatic) + "."
	}
	commands := []string{page.DescribeCommand(slices.Concat(x.Automatic, x.Resumed), s.t.versions[0])}
	if len(x.Unclean) > 0 {
		text += " Elect " + who + " for " + names(x.Unclean) + "."
		commands = page.UncleanCommands(x.Unclean, s.t.versions[0], s.file)
	}
	s.Step("%s Continue only when %s:", text, until)
	s.Run(commands...)
}

// withoutMetadata adds the steps for partitions whose ISR is not known, because the inputs have no metadata.
func (s *procedure) withoutMetadata() {
	u := &s.t.unknown
	var all []incident.ElectedPartition
	var wanted []string
	for _, w := range u.wanted {
		all = append(all, w.partitions...)
		wanted = append(wanted, fmt.Sprintf("broker %s for %s", w.broker, words.Few(escaped(PartitionNames(w.partitions)), 4)))
	}
	s.Step("Check the current leaders first. The best leader is %s. Where it already leads, there is nothing to do.", words.List(wanted))
	s.Run(page.DescribeCommand(all, u.version))
	s.saveCopies()
	s.repairs(nil)
	if kafkacmd.ElectionTool.In(u.version) {
		s.Step("If %s is true for a topic, set it to false before you start any broker. Otherwise the controller elects the first replica that comes up.", page.UncleanEnable)
	}
	for _, w := range u.wanted {
		alone := fmt.Sprintf("Keep every other replica of %s stopped and start broker %s alone. If it is in the ISR it leads at once, without a command.", words.Few(escaped(PartitionNames(w.partitions)), 4), w.broker)
		commands := page.UncleanCommands(w.partitions, u.version, s.file)
		switch {
		case !kafkacmd.DynamicUnclean.In(u.version):
			// A change of the topic alone has no effect before the next election of a controller
			// (Kafka's notable changes in 2.1.0).
			s.Step("If broker %s is not in the ISR, set this before you start it. Releases before 2.1 read the setting only when a controller is elected.", w.broker)
			for _, topic := range page.TopicsOf(w.partitions) {
				s.Run(page.UncleanConfig(topic, u.version, true))
			}
			s.Step("%s", alone)
			s.Run(page.DescribeCommand(w.partitions, u.version))
			s.Step("Check that the output says Leader: %s. Then delete the setting, and only then start the other brokers.", w.broker)
			for _, topic := range page.TopicsOf(w.partitions) {
				s.Run(page.UncleanConfig(topic, u.version, false))
			}
			continue
		case !kafkacmd.ElectionTool.In(u.version):
			alone += " Otherwise run the commands below. The last one removes the setting again, so run it only after the election:"
		default:
			alone += " Otherwise:"
		}
		s.Step("%s", alone)
		s.Run(commands...)
		s.Step("Check that the output says Leader: %s. Only then start the other brokers: each truncates its log to match the leader.", w.broker)
	}
}

func moreLost(c incident.Cost) string {
	switch {
	case c.Committed > 0:
		return words.Count(c.Committed, "more committed record is", "more committed records are") + " lost"
	case c.Maybe > 0:
		return words.Count(c.Maybe, "more possibly committed record is", "more possibly committed records are") + " lost"
	}
	return "that is the worse choice; see the partition's details"
}

func listIDs(ids []int32) string {
	var parts []string
	for _, id := range ids {
		parts = append(parts, fmt.Sprint(id))
	}
	return words.List(parts)
}

func upperFirst(s string) string { return strings.ToUpper(s[:1]) + s[1:] }

func escaped(names []string) []string {
	out := make([]string, len(names))
	for i, n := range names {
		out[i] = visible.Escape(n)
	}
	return out
}

func PartitionNames(list []incident.ElectedPartition) []string {
	out := []string{}
	for _, p := range list {
		out = append(out, p.Name)
	}
	return out
}

// unknownElections lists the partitions whose ISR is not known, by their best leader.
type unknownElections struct {
	wanted  []wantedLeader
	version broker.Version
}

type wantedLeader struct {
	broker     string
	partitions []incident.ElectedPartition
}

// add adds a partition if some replica would be a better leader than the others.
func (u *unknownElections) add(x *incident.Partition) {
	l := x.Leadership
	best := l.Recommended()
	if l.Known || l.Election() != incident.Unclean || best == nil || l.Best == len(l.Candidates) {
		return
	}
	u.version = l.Version
	name := visible.Escape(best.Copy.Broker.Name)
	i := slices.IndexFunc(u.wanted, func(w wantedLeader) bool { return w.broker == name })
	if i < 0 {
		i = len(u.wanted)
		u.wanted = append(u.wanted, wantedLeader{broker: name})
	}
	u.wanted[i].partitions = append(u.wanted[i].partitions, incident.ElectedPartition{Name: x.Name, Topic: x.Topic, Number: x.Number})
}
