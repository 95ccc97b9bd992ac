package runbook

import (
	"fmt"
	"hash/crc32"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/broker"
	"kafsck/broker/kafkacmd"
	"kafsck/incident/model"
	"kafsck/incident/predict"
	"kafsck/internal/steps"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

const (
	electionsDir = "elections"
	// maxInline is the longest list that is written out in a command. Longer ones go into a file.
	maxInline = 4
)

// Elections gathers the predictions of all partitions, for the steps that make the best replicas the leaders. Those
// steps replace the ordinary start when the operator asks for them, or when the ordinary start is not safe.
type Elections struct {
	// Dir is the folder for the input files of the commands. If it is empty, the steps only say how to generate that
	// folder.
	Dir string
	// Dropped adds up the records that the elections truncate.
	Dropped verdict.Totals
	// Epochs is set if regenerated epoch files change who can lead or where followers truncate.
	Epochs bool
	// Failing are the brokers whose predicted start fails.
	Failing []*model.BrokerStart

	plans   predict.Plans
	prefer  []preferredElection
	release broker.Version
	// leaders has the new leader of each partition that gets one.
	leaders map[string]int32
	// dropsAnyway is set if even the best leader of a partition without one lacks records, which must be saved first.
	dropsAnyway bool
	// unknown lists the partitions whose ISR is not in any input, keyed by their best leader.
	unknown map[model.BrokerRef][]predict.ElectedPartition
	files   map[string]string
}

// Add adds a partition that has a prediction. matters is false if every leader is as good as any other.
func (e *Elections) Add(x *model.Partition, matters bool) {
	l := x.Leadership
	if e.leaders == nil {
		e.release, e.leaders, e.unknown = l.Version, map[string]int32{}, map[model.BrokerRef][]predict.ElectedPartition{}
	}
	e.plans.Add(x)
	best, kind := l.Recommended(), l.Election()
	if l.Known && kind == model.Preferred && !l.LeaderAbsent() {
		e.prefer = append(e.prefer, preferredOf(x))
	}
	keepsLeader := !matters && l.Leader >= 0
	needsNoElection := kind == "" || kind == model.NoElection || l.Extend
	hasUncleanCandidate := kind == model.Unclean && l.Best < len(l.Candidates)
	switch {
	case keepsLeader, needsNoElection:
	case l.Known && best.Copy.Broker.Known:
		e.Dropped.Add(verdict.Total(x.Topic, best.Losses))
		e.leaders[x.Name] = best.Copy.Broker.ID
		e.dropsAnyway = e.dropsAnyway || (l.Leader < 0 && best.LostAll() > 0)
	case !l.Known && matters && hasUncleanCandidate:
		e.unknown[best.Copy.Broker] = append(e.unknown[best.Copy.Broker], predict.ElectedPartition{Name: x.Name, Topic: x.Topic, Number: x.Number})
	}
}

// Needed reports whether any election is advised.
func (e *Elections) Needed() bool {
	return len(e.unknown) > 0 || e.dropsAnyway || slices.ContainsFunc(e.plans, func(p *predict.ElectionPlan) bool { return p.Course().Needed() })
}

// Stops returns the running brokers that the elections have to stop.
func (e *Elections) Stops() (ids []int32) {
	for _, p := range e.plans {
		ids = append(ids, p.Course().Stop...)
	}
	return ids
}

// Files returns the input files of the commands in the latest list of steps, keyed by name.
func (e *Elections) Files() map[string]string { return e.files }

// file implements fileFor.
func (e *Elections) file(name, content string) (string, []string) {
	base, ext, _ := strings.Cut(name, ".")
	name = fmt.Sprintf("%s-%08x.%s", base, crc32.ChecksumIEEE([]byte(content)), ext)
	e.files[name] = content + "\n"
	return filepath.Join(e.Dir, name), nil
}

// ElectionsCommand returns the command that writes the steps of the elections, and their files.
func ElectionsCommand(c *Commands, flags ...string) string {
	return c.Again("predict", slices.Concat([]string{"leader"}, flags, []string{"--out", c.Out(electionsDir)})...)
}

// ToElections returns a step whose command prints the steps of the elections.
func ToElections(c *Commands, flags ...string) steps.Step {
	return steps.Step{Kind: steps.Elect, Brokers: []int32{}, Title: "choose the leaders", Text: "Get the steps that elect the best replicas.", Command: ElectionsCommand(c, flags...), Continues: true}
}

// electBest adds the steps that elect the best replicas. They replace the ordinary start.
func (r *runbook) electBest() (ends bool) {
	e := r.Elections
	e.files = map[string]string{}
	if len(e.Failing) > 0 {
		r.add(steps.Manual, "repair the start", []model.BrokerRef{e.Failing[0].Broker}, "Broker %s would not start: %s. Correct that first.", e.Failing[0].Broker.Name, verdict.StartFault(e.Failing[0]))
		return r.runAgain()
	}
	if r.collectRecords(verdict.Union(e.Dropped.Holders, slices.Concat(r.restart.Unsaved, r.conflictHolders())...)) {
		return true
	}
	if e.Epochs {
		r.add(steps.Repair, "regenerate the epoch files", r.toStart, "Regenerate the epoch files and put them in place: they decide where followers truncate.").
			Command = r.Again("repair", "epochs", "--out", r.Out("epochs"))
		return r.copyAndRunAgain()
	}
	for _, p := range e.plans {
		if c := p.Course(); c.Needed() {
			r.followCourse(c)
		}
	}
	if e.dropsAnyway && !r.list.Has(steps.Save) {
		r.saveDropped(new(predict.Course))
	}
	for _, b := range verdict.Union(nil, slices.Collect(maps.Keys(e.unknown))...) {
		r.electWithoutMetadata(b, e.unknown[b])
	}
	started := r.list.Brokers(steps.Start)
	if rest := slices.DeleteFunc(slices.Clone(r.toStart), func(b model.BrokerRef) bool { return slices.Contains(started, b.ID) }); len(rest) > 0 {
		r.addStart(rest, "Only then start %s. Followers truncate their logs to match the leader.", narrate.Brokers(rest))
	}
	return false
}

// followCourse adds the settings, stops, starts and elections of one cluster.
func (r *runbook) followCourse(c *predict.Course) {
	e := r.Elections
	var own, inherited []string
	for _, u := range c.Unset {
		if u.Source == "topic config" {
			own = append(own, u.Topic)
		} else {
			inherited = append(inherited, u.Topic)
		}
	}
	if len(c.Unset) > 0 && c.Offline {
		r.add(steps.Setting, "turn off unclean elections", nil, "If the server.properties of a controller%s sets %s=true, remove that. Otherwise the controller may elect whichever replica is up first.",
			words.If(r.restart.ZooKeeper, ", which any broker can be,", ""), uncleanEnable)
	} else if len(c.Unset) > 0 {
		r.add(steps.Setting, "turn off unclean elections", nil, "Turn off %s, or the controller may elect whichever replica is up first.", uncleanEnable).
			Command = e.alterTopics(slices.Concat(own, inherited), "--add-config", uncleanEnable+"=false")
	}
	r.stopFor(c)
	r.saveDropped(c)
	var followers []int32
	for _, x := range c.Starts {
		followers = append(followers, x.Broker)
		if x.Elects() {
			r.startAndElect(verdict.BrokerRefs(followers...), x)
			followers = nil
		}
	}
	if brokers := r.withoutRunning(verdict.BrokerRefs(followers...)); len(brokers) > 0 {
		r.addStart(brokers, "Start %s. Followers truncate their logs to match the leader.", narrate.Brokers(brokers))
	}
	if len(c.Preferred) > 0 {
		var moves []string
		for _, p := range e.prefer {
			moves = append(moves, fmt.Sprintf("%s from broker %d to broker %d", p.Name, p.leader, p.wanted))
		}
		r.add(steps.Elect, "move the leadership", verdict.BrokerRefs(c.Leaders...), "Move the leadership of %s. Both brokers must be in the ISR. No data moves. If the command fails because another replica's broker is down, stop the present leader instead.", words.Few(moves, maxInline)).
			Command = inOrder(preferredCommands(e.prefer, e.release, e.file))
	}
	if len(c.Unset) > 0 && !c.Offline {
		undo := slices.DeleteFunc([]string{e.alterTopics(own, "--add-config", uncleanEnable+"=true"), e.alterTopics(inherited, "--delete-config", uncleanEnable)}, func(s string) bool { return s == "" })
		addTo(&r.undo, steps.UndoSetting, "undo the setting", nil, "When all replicas are back in the ISR, set %s back.", uncleanEnable).Command = inOrder(undo)
	}
}

func (e *Elections) alterTopics(topics []string, change ...string) string {
	alter := func(topic string) string {
		return visible.Command(kafkacmd.Alter(e.release, "topics", topic, change...)...)
	}
	if len(topics) > maxInline {
		file, _ := e.file("topics.txt", lines(topics))
		return "xargs -I TOPIC " + alter("TOPIC") + " < " + visible.Word(file)
	}
	var commands []string
	for _, topic := range topics {
		commands = append(commands, alter(topic))
	}
	return inOrder(commands)
}

// lines escapes names and puts each on its own line.
func lines(names []string) string {
	var escaped []string
	for _, name := range names {
		escaped = append(escaped, visible.Escape(name))
	}
	return strings.Join(escaped, "\n")
}

// stopFor says which brokers must be down, and how to keep the controller quorum meanwhile.
func (r *runbook) stopFor(c *predict.Course) {
	if stop := verdict.BrokerRefs(c.Stop...); len(stop) > 0 {
		r.add(steps.Stop, "stop "+narrate.Brokers(stop), stop, "Stop %s. This affects all %s partitions, but an unclean election works only on a partition without a leader.",
			narrate.Brokers(stop), words.Plural(len(stop), "its", "their"))
		r.addCopy("copy again", stop, r.newInputs()).Text += " The new copy of " + narrate.Brokers(stop) + " has what was written since."
	}
	held := r.heldVoters(c)
	if short := c.Majority() - len(c.Voters) + len(held) + c.DeadVoters; len(held) > 0 && short > 0 {
		who := words.When(short < len(held), fmt.Sprint(short, " of ")) + narrate.Brokers(held)
		r.add(steps.StartController, "keep the quorum", held, "The quorum needs %s, so run %s as a controller only: %s. Set that back before you start the node as a broker.",
			words.Quantity(c.Majority(), "voter"), who, kafkacmd.ControllerOnly(r.Elections.release))
	}
}

// heldVoters returns the controllers that are still down when the first election is due. The metadata do not show all of
// them if the quorum went down at once.
func (r *runbook) heldVoters(c *predict.Course) []model.BrokerRef {
	held := verdict.BrokerRefs(c.HeldVoters...)
	started := c.Starts[:slices.IndexFunc(c.Starts, predict.BrokerElections.Elects)+1]
	for _, b := range r.toStart {
		isUp := slices.ContainsFunc(started, func(s predict.BrokerElections) bool { return s.Broker == b.ID })
		canVote := slices.Contains(c.Voters, b.ID) && !r.isDead(b.ID)
		if len(started) > 0 && !isUp && canVote {
			held = verdict.Union(held, b)
		}
	}
	return held
}

// saveDropped adds a step that exports the records that the new leaders lack, before a start truncates them.
func (r *runbook) saveDropped(c *predict.Course) {
	e := r.Elections
	if e.Dropped.Partitions+len(c.Stop)+len(c.Conflicts)+len(r.restart.Unsaved) == 0 {
		return
	}
	leaders, conflicts := maps.Clone(e.leaders), ""
	for _, x := range c.Conflicts {
		leaders[x.Name] = x.First
	}
	if n := len(c.Conflicts); n > 0 {
		x := c.Conflicts[0]
		conflicts = fmt.Sprintf(" No order gives every partition its best leader: %s gets broker %d instead of broker %d%s.", x.Name, x.First, x.Wanted, words.If(n > 1, ", and "+words.Comma(n-1)+" more are like it", ""))
	}
	var flags []string
	for _, name := range slices.Sorted(maps.Keys(leaders)) {
		flags = append(flags, fmt.Sprintf("--leader=%s=%d", name, leaders[name]))
	}
	r.newExport = r.Out("dropped.jsonl")
	s := r.add(steps.Save, "save the dropped records", e.Dropped.Holders, "Save the records that the new leaders lack, and then go on with this list.%s", conflicts)
	named := visible.Command(flags...)
	if len(flags) > maxInline {
		file, _ := e.file("leaders.txt", lines(flags))
		named = "$(cat " + visible.Word(file) + ")"
	}
	s.Command = r.Again("export", "--lost", "--quiet", "--out", r.newExport) + words.Prefixed(" ", named)
}

// startAndElect adds the steps that start brokers and wait for the elections that depend on the last of those brokers.
func (r *runbook) startAndElect(brokers []model.BrokerRef, x predict.BrokerElections) {
	e, text := r.Elections, ""
	if len(x.Resumed) > 0 {
		text += " All in-sync replicas of " + namesOf(x.Resumed) + " had crashed, so the controller now elects the last known leader."
	}
	if len(x.Automatic) > 0 {
		text += fmt.Sprintf(" The controller elects broker %d for %s.", x.Broker, namesOf(x.Automatic))
	}
	brokers = r.withoutRunning(brokers)
	if len(brokers) > 0 {
		r.addStart(brokers, "Start %s.%s", narrate.Brokers(brokers), text)
	}
	if len(x.Unclean) > 0 {
		r.list = append(r.list, forceElections(x.Unclean, e.release, false, e.file, fmt.Sprintf("Elect broker %d for %s. Repeat this until it leads.", x.Broker, namesOf(x.Unclean)))...)
	}
	r.list = append(r.list, Inspect("Continue only when each of these partitions has that leader.", describeCommand(slices.Concat(x.Automatic, x.Resumed, x.Unclean), e.release)))
}

// electWithoutMetadata makes a broker the leader of partitions whose ISR is not known.
func (r *runbook) electWithoutMetadata(b model.BrokerRef, partitions []predict.ElectedPartition) {
	v, who := r.Elections.release, []model.BrokerRef{b}
	r.list = append(r.list, Inspect(fmt.Sprintf("Check the current leaders. The best one for %s is broker %s. Where it already leads, skip its steps.", namesOf(partitions), b.Name), describeCommand(partitions, v)))
	r.add(steps.Copy, "keep copies", nil, "Keep a copy of the log directories of the other replicas. The last steps truncate records that may exist only there.")
	if kafkacmd.ElectionTool.In(v) {
		r.add(steps.Setting, "turn off unclean elections", nil, "If %s is true for one of these topics, set it to false. Otherwise the controller elects the first replica that comes up.", uncleanEnable)
	}
	elect := forceElections(partitions, v, false, r.Elections.file, "If broker "+b.Name+" is not in the ISR, elect it.")
	if !kafkacmd.DynamicUnclean.In(v) { // a changed topic setting has no effect until the next controller election
		elect[0].Text = "If broker " + b.Name + " is not in the ISR, set this before you start it. Releases before 2.1 read the setting only when a controller is elected."
		r.list, elect = append(r.list, elect[0]), elect[1:]
	}
	r.addStart(who, "With every other replica of these partitions stopped, start broker %s alone. If it is in the ISR, it leads at once.", b.Name)
	r.list = append(append(r.list, elect...), Inspect("Continue only when this says Leader: "+b.Name+".", describeCommand(partitions, v)))
}
