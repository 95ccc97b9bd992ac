package repairs

import (
	"cmp"
	"maps"
	"slices"

	"kafsck/internal/parse"
	"kafsck/internal/words"
	"kafsck/repair/plan"
	"kafsck/report/page"
	"kafsck/verdict"
)

// salvagedTopic adds up the salvaged partitions of one topic.
type salvagedTopic struct {
	name                                    string
	partitions, empty, gaps                 int // empty counts the partitions without an intact batch
	batches, missingOffsets, leftOutBatches int64
}

// salvagedTopics adds up partitions by topic. The topics that lack the most come first.
func salvagedTopics(partitions []plan.SalvagedPartition) []*salvagedTopic {
	topics := map[string]*salvagedTopic{}
	for _, p := range partitions {
		name := parse.Topic(p.Partition)
		if topics[name] == nil {
			topics[name] = &salvagedTopic{name: name}
		}
		topic := topics[name]
		topic.partitions++
		topic.batches += p.Batches
		topic.gaps += len(p.Gaps)
		if p.Root < 0 {
			topic.empty++
		}
		for _, g := range p.Gaps {
			topic.missingOffsets = verdict.Sum(topic.missingOffsets, g.To-g.From)
		}
		for _, apart := range []*plan.Apart{p.Other, p.Unproven} {
			if apart != nil {
				topic.leftOutBatches += apart.Batches
			}
		}
		if p.Contradicted != nil {
			topic.leftOutBatches += p.Contradicted.Batches
		}
	}
	return slices.SortedFunc(maps.Values(topics), func(a, b *salvagedTopic) int {
		return cmp.Or(cmp.Compare(b.empty, a.empty), cmp.Compare(b.missingOffsets, a.missingOffsets), cmp.Compare(b.leftOutBatches, a.leftOutBatches), cmp.Compare(a.name, b.name))
	})
}

// salvageByTopic replaces the details of many partitions.
func salvageByTopic(partitions []plan.SalvagedPartition) []string {
	table := page.Table{Header: []string{"TOPIC", ">PARTITIONS", ">BATCHES", ">GAPS", ">OFFSETS MISSING", ">BATCHES LEFT OUT", ""}}
	for _, topic := range salvagedTopics(partitions) {
		remark := words.When(topic.empty > 0, "no intact batch in "+words.Partitions(topic.empty))
		table.Add(page.ShortName(topic.name), words.Comma(topic.partitions), words.Comma(topic.batches), words.Comma(topic.gaps), words.Comma(topic.missingOffsets), words.Comma(topic.leftOutBatches), remark)
	}
	return table.Top("", "topic", "topics")
}
