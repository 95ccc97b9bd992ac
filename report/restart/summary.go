package restart

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/report/page"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// startTopic adds up the starts of a topic's partitions.
type startTopic struct {
	verdict.StartTally
	name     string
	affected int
	example  string // its first affected partition
}

func (t *Starts) tallyPartition(x *model.Partition) {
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
	topic := x.Topic
	if t.topics[topic] == nil {
		t.topics[topic] = &startTopic{name: topic, example: x.Name}
	}
	t.topics[topic].Add(x)
	t.topics[topic].affected++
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
	var harmed, safe []model.BrokerRef
	tally := &t.tally
	for _, e := range tally.Effects.Each() {
		t.effect(&out, e)
		harmed = verdict.Union(harmed, tally.Brokers[e]...)
	}
	for _, b := range t.Brokers {
		if !slices.Contains(harmed, b.Broker) && len(t.failedReads(b)) == 0 {
			safe = append(safe, b.Broker)
		}
	}
	if len(safe) > 0 && tally.Effects&(verdict.StartForgets|verdict.StartOutdated) == 0 && !t.Scope.Wait().Doubts() {
		out.Headline(t.okWord(), "%s: %s", nodes("node", safe), verdict.StartEffects(0).Meaning())
	}
	if removed := tally.Removed; removed.Partitions > 0 {
		out.Headline("TOTAL", "starting all brokers %s %s%s", words.If(len(tally.ExtendFirst) > 0, "can remove", "removes"), removed.Phrase(), words.Prefixed(", plus ", removed.Apart()))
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
		where += ", " + words.Partitions(n)
	}
	if e == verdict.StartDeletesStrays {
		where += ", " + words.Records(t.tally.StrayRecords)
	}
	meaning := e.Meaning()
	if i := slices.IndexFunc(t.Brokers, func(b *model.BrokerStart) bool { return b.Blocked }); e == verdict.StartBlocked && i >= 0 {
		meaning = verdict.BlockedReason(t.Brokers[i])
	}
	out.Headline(e.Word(), "%s: %s", where, meaning)
	if e == verdict.StartFails || e == verdict.StartMayFail {
		failing := slices.DeleteFunc(verdict.FailingStarts(&model.Starts{Brokers: t.Brokers}), func(b *model.BrokerStart) bool { return !slices.Contains(t.tally.Brokers[e], b.Broker) })
		for _, b := range lists.Head(failing, page.FewPartitions) {
			out.Text(page.BodyIndent, "%s", verdict.StartFault(b)+words.Prefixed(". ", b.Advice))
		}
	}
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
		var effects words.Phrases
		for _, e := range x.Effects.Each() {
			effects.Add(e.Word())
		}
		tab.Add(page.ShortName(visible.Escape(x.name)), words.Comma(x.affected), page.TableCell(x.Removed.Lost()), strings.Join(effects, ", "))
	}
	if len(tab.Rows) == 0 {
		return nil
	}
	return tab.Top("", "topic", "topics")
}
