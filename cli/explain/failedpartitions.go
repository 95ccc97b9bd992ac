package explain

import (
	"kafsck/incident/check"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/verdict/narrate"
)

// FailedPartitions names the partitions that Kafka has given up. Those with the same cause share its explanation.
func FailedPartitions(b *narrate.Blocks, limit int, starts ...check.FailedStart) {
	var byCause lists.Groups[string, check.FailedPartition]
	for _, s := range starts {
		for _, x := range s.FailedPartitions {
			byCause.Add(x.Message.Says, x)
		}
	}
	describe := func(x *check.FailedPartition) string {
		return words.When(x.Writer != "", "broker "+x.Writer+": ") + x.Summary()
	}
	for _, list := range byCause.All {
		first := &list[0]
		b.Headline("FAILED", "%s", describe(first))
		b.Row(2, "where", "%s", first.Source())
		var others narrate.Blocks
		for x := range lists.Pointers(list[1:]) {
			others.Row(2, "likewise", "%s (%s)", describe(x), x.Source())
		}
		b.List(others, limit, moreRows)
		Advice(b, first.Message)
	}
}
