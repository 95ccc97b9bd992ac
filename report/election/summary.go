package election

import (
	"cmp"
	"maps"
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/report/page"
	"kafsck/verdict"
)

// leaderTopic adds up the partitions of a topic in which the choice of leader matters.
type leaderTopic struct {
	name                   string
	partitions, leaderless int
	best                   []model.BrokerRef
	now, then              verdict.Count
	unknown                bool // a missing disk leaves the loss open
}

func (t *Leaders) addToTopic(x *model.Partition, choice verdict.LeaderChoice) {
	sum := t.topics[x.Topic]
	if sum == nil {
		sum = &leaderTopic{name: x.Topic}
		t.topics[x.Topic] = sum
	}
	l := x.Leadership
	sum.partitions++
	sum.leaderless += verdict.OutageOf(x).Partitions
	sum.unknown = sum.unknown || verdict.LossUnknown(l)
	best := l.Recommended()
	if best != nil {
		sum.best = verdict.Union(sum.best, best.Copy.Broker)
	}
	sum.now.Add(verdict.Total(x.Topic, x.LostSoFar()).Lost())
	sum.then.Add(choice.Lost.Lost())
}

// summary is the text for many partitions: the verdict in head, a table by topic and the steps.
func (t *Leaders) summary(head []string) []string {
	tab := page.Table{Header: []string{"TOPIC", ">PARTITIONS", ">WITHOUT LEADER", ">RECORDS LOST NOW", "BEST LEADER", ">RECORDS IT LACKS"}}
	for _, x := range slices.SortedFunc(maps.Values(t.topics), func(a, b *leaderTopic) int {
		return cmp.Or(cmp.Compare(b.now.Records, a.now.Records), cmp.Compare(b.then.Records, a.then.Records), cmp.Compare(b.leaderless, a.leaderless), cmp.Compare(a.name, b.name))
	}) {
		best := "none"
		if len(x.best) > 0 {
			best = page.ShortName(page.Brokers(x.best))
		}
		now, then := page.TableCell(x.now), page.TableCell(x.then)
		if x.unknown {
			now, then, best = "?", "?", electNobody
		}
		tab.Add(page.ShortName(visible.Escape(x.name)), words.Comma(x.partitions), words.Comma(x.leaderless), now, best, then)
	}
	example := ""
	if len(t.parts) > 0 {
		example = t.parts[0].plain
	}
	if t.Scope.Errors > 0 {
		head = append(head, page.Wrap("NOT READ ", words.Quantity(t.Scope.Errors, "path")+" could not be read (--full names them), which may change this prediction")...)
	}
	head = page.Paragraphs(head, tab.Top("", "topic", "topics"))
	return page.Paragraphs(head, append(t.foot(), page.UnfoldHint(t.Paths, example, "predict", "leader")...), t.next())
}
