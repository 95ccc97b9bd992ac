package restart

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"kafsck/incident"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/report/internal/page"
)

// startTopic adds up the starts of a topic's partitions.
type startTopic struct {
	verdict.StartTally
	name     string
	affected int
	example  string // its first affected partition
}

func (t *Starts) tallyPartition(x *incident.Partition) {
	effects := t.tally.Add(x)
	if effects == 0 {
		return
	}
	if effects&verdict.StartElects != 0 {
		t.leaderless = append(t.leaderless, page.PartitionLabel(t.Paths, x))
	}
	if t.topics == nil {
		t.topics = map[string]*startTopic{}
	}
	if t.topics[x.Topic] == nil {
		t.topics[x.Topic] = &startTopic{name: x.Topic, example: x.Name}
	}
	t.topics[x.Topic].Add(x)
	t.topics[x.Topic].affected++
}

func (t *Starts) worstTopics() []*startTopic {
	return slices.SortedFunc(maps.Values(t.topics), func(a, b *startTopic) int {
		return cmp.Or(cmp.Compare(b.Removed.Lost().Records, a.Removed.Lost().Records), cmp.Compare(a.Effects.Each()[0], b.Effects.Each()[0]), cmp.Compare(a.name, b.name))
	})
}

// affected counts the partitions that a start harms. As an example, it returns one partition of the
// worst affected topic.
func (t *Starts) affected() (n int, example string) {
	for _, x := range t.worstTopics() {
		n, example = n+x.affected, cmp.Or(example, x.example)
	}
	return n, example
}

// summary states each effect once, for all brokers.
func (t *Starts) summary() (out narrate.Blocks) {
	var harmed, safe []incident.BrokerRef
	for _, e := range t.tally.Effects.Each() {
		t.effect(&out, e)
		harmed = verdict.Union(harmed, t.tally.Brokers[e]...)
	}
	for _, b := range t.Brokers {
		if !slices.Contains(harmed, b.Broker) && len(t.failedReads(b)) == 0 {
			safe = append(safe, b.Broker)
		}
	}
	if len(safe) > 0 && t.tally.Effects&(verdict.StartForgets|verdict.StartOutdated) == 0 && !t.Scope.Wait().Doubts() {
		out.Headline(t.okWord(), "%s: %s", nodes("node", safe), verdict.StartEffects(0).Meaning())
	}
	if removed := t.tally.Removed; removed.Partitions > 0 {
		out.Headline("TOTAL", "starting all brokers %s %s%s", words.If(len(t.tally.ExtendFirst) > 0, "can remove", "removes"), removed.Phrase(), words.Prefixed(", plus ", removed.Apart()))
	}
	return out
}

func (t *Starts) effect(out *narrate.Blocks, e verdict.StartEffects) {
	if e == verdict.StartEmpties {
		t.expires(out)
		return
	}
	where := narrate.Brokers(t.tally.Brokers[e])
	if n := t.tally.Partitions[e]; n > 0 {
		where += ", " + words.Count(n, "partition", "partitions")
	}
	if e == verdict.StartDeletesStrays {
		where += ", " + words.Count(t.tally.StrayRecords, "record", "records")
	}
	out.Headline(e.Word(), "%s: %s", where, e.Meaning())
	if e == verdict.StartFails || e == verdict.StartMayFail {
		failing := slices.DeleteFunc(t.failing(), func(b *incident.BrokerStart) bool { return !slices.Contains(t.tally.Brokers[e], b.Broker) })
		for _, b := range failing[:min(len(failing), page.FewPartitions)] {
			out.Text(page.BodyIndent, "%s", verdict.StartFault(b)+words.Prefixed(". ", b.Advice))
		}
	}
}

func (t *Starts) failing() []*incident.BrokerStart {
	return verdict.FailingStarts(&incident.Starts{Brokers: t.Brokers})
}

// comparedWithLoss adds the total of kafsck loss, if it differs from what the starts remove.
func (t *Starts) comparedWithLoss(out *narrate.Blocks) {
	if reported := t.tally.Reported; reported.Partitions > 0 && reported.Phrase() != t.tally.Removed.Phrase() {
		out.Headline("LOST SO FAR", "%s. The other numbers here count only what the starts would remove.", reported.Phrase())
	}
}

func (t *Starts) topicTable() []string {
	tab := page.Table{Header: []string{"TOPIC", ">PARTITIONS", ">RECORDS REMOVED", "VERDICT"}}
	for _, x := range t.worstTopics() {
		var effects []string
		for _, e := range x.Effects.Each() {
			effects = append(effects, e.Word())
		}
		tab.Add(page.ShortName(visible.Escape(x.name)), words.Comma(x.affected), page.TableCell(x.Removed.Lost()), strings.Join(effects, ", "))
	}
	if len(tab.Rows) == 0 {
		return nil
	}
	return tab.Top("", "topic", "topics")
}

// next lists the commands to run: save, repair, then choose leaders.
func (t *Starts) next() (out []string) {
	var commands []string
	add := func(command string) {
		out, commands = append(out, words.Plural(len(out)+1, "Next: ", "Then: ")+command), append(commands, command)
	}
	var files, dirs []string
	partitions := 0
	for _, b := range t.Brokers {
		sum := t.total(b)
		partitions += sum.Dirs
		if len(b.Dirs) > 0 && b.Dirs[0].LogDir.Archived() {
			continue // a start cannot change an archive, so there is nothing to save
		}
		save := slices.Concat(sum.Save.Files, sum.DeletedStrays.Files)
		for _, f := range save {
			files = append(files, t.Paths.Typed(f.Path))
		}
		for _, d := range b.Dirs {
			if len(save) > 0 {
				dirs = append(dirs, t.Paths.Typed(d.LogDir.Path))
			}
		}
	}
	if len(files) > maxStartActions { // too many files to name, so copy their log directories
		files = dirs
	}
	effects := t.tally.Effects
	// Until a wrong release or configuration is corrected, the rest of the prediction does not apply.
	if at := slices.IndexFunc(t.Brokers, func(b *incident.BrokerStart) bool { return b.Advice != "" }); at >= 0 {
		again := []string{"start"}
		if oldest := t.Brokers[at].OldestRelease; oldest.Major > 0 {
			again = append(again, "--kafka", oldest.String())
		}
		return []string{"Next: " + t.Paths.Again("predict", again...), "      (after the correction above)"}
	}
	if w := t.Scope.Wait(); w.Forbids() || w.Doubts() && !effects.Findings() {
		extend := words.If(len(t.tally.ExtendFirst) > 0, page.ExtendCommand(t.Paths, t.Scope), "")
		return page.WaitSteps(w, page.Indented(extend), page.ExportCommand(t.Paths, t.tally.Reported))
	}
	if len(t.tally.ExtendFirst) > 0 {
		return page.NextSteps(page.ExportCommand(t.Paths, t.tally.Reported), page.ExtendCommand(t.Paths, t.Scope))
	}
	if effects&verdict.StartTruncates != 0 {
		add(t.Paths.Again("export", "--lost", "--out", "lost.jsonl"))
	}
	if len(files) > 0 {
		add("mkdir -p SAVED && " + visible.Command(slices.Concat([]string{"cp", "-a", "--parents"}, files, []string{"SAVED/"})...))
	}
	if effects&(verdict.StartFails|verdict.StartMayFail|verdict.StartForgets|verdict.StartCuts|verdict.StartHides|verdict.StartExpires|verdict.StartStrays) != 0 || partitions == 0 {
		add(page.RepairOrCheck(t.Paths, t.failing()))
	}
	if check := t.Paths.Again("check"); effects&(verdict.StartUnserved|verdict.StartDisagrees) != 0 && !slices.Contains(commands, check) {
		add(check)
	}
	if effects&verdict.StartEmpties != 0 {
		add(t.Paths.Again("usage"))
	}
	if effects&(verdict.StartTruncates|verdict.StartElects) != 0 || len(out) == 0 {
		add(t.Paths.Again("predict", "leader"))
		if len(t.Brokers) == 1 {
			out = append(out, "      (add the copies of the other brokers)")
		}
	}
	if w := t.Scope.Wait(); w.Doubts() {
		return page.WaitSteps(w, nil, commands...)
	}
	return out
}
