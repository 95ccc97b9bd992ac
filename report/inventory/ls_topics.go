package inventory

import (
	"cmp"
	"fmt"
	"strings"

	"kafsck/broker/clusterstate"
	"kafsck/incident"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/report/page"
)

// describe lays out the topics as kafka-topics.sh --describe would have.
func (t *Listing) describe() (out page.Lines) {
	if len(t.Topics) == 0 {
		out.Wrap("", "No metadata among the inputs know the topic, so its leaders, ISRs and settings are unknown. Add a controller's directory, or ZooKeeper's data.")
		return append(out, "")
	}
	shown := t.Topics
	if !page.ShowsAll(t.Paths) {
		shown = lists.Head(shown, page.FoldedRows)
	}
	for i, x := range shown {
		out.Add(t.topicLines(x)...)
		if i+1 == len(shown) || shown[i+1].Cluster != x.Cluster {
			out.Wrap("", t.stateProse(x.Cluster.State))
		}
		out.Add("")
	}
	if more := len(t.Topics) - len(shown); more > 0 {
		out.Add("… and "+words.Count(more, "more topic", "more topics")+" (--full shows all)", "")
	}
	return out
}

func (t *Listing) stateProse(s *clusterstate.State) string {
	return "That is the state " + words.If(s.EndTimeMs > 0, "at "+words.Time(s.EndTimeMs), "at an unknown time") + ", from " + s.Source.Name + "." +
		words.When(len(s.Gaps) > 0, " Some changes are missing there.") +
		words.When(len(t.stale) > 0, " The logs of "+words.Some(t.stale, 3)+" are newer, so it is outdated.")
}

func (t *Listing) topicLines(x incident.TopicState) (out page.Lines) {
	name := "Topic " + x.Name + words.Prefixed(", id ", clusterstate.IDText(x.ID))
	if x.RemovedAt >= 0 {
		return page.Wrap("", name+": deleted"+words.Prefixed(" at ", words.TimeOr(x.RemovedMs, "")))
	}
	first := x.Partitions[0]
	out.Wrap("", fmt.Sprintf("%s: %s, replication factor %d", name, words.Partitions(x.PartitionCount), len(first.Replicas)-len(first.Adding)))
	var settings []string
	for _, s := range x.Settings {
		settings = append(settings, s.Name+"="+s.Value+words.When(s.Origin != clusterstate.TopicLevel, " ("+s.From()+")"))
	}
	out.Wrap("  settings: ", cmp.Or(strings.Join(settings, ", "), "only defaults"))
	table := page.Table{Header: []string{">PARTITION", "LEADER", ">EPOCH", "REPLICAS", "ISR", "ELR", ""}}
	if x.Cluster.StateFromZooKeeper() {
		table.Header[5] = "" // only KRaft has an ELR
	}
	list := func(ids []int32) string { return words.Join(ids, ",") }
	for _, p := range x.Partitions {
		remarks := []string{words.Prefixed("last known ELR ", list(p.LastKnownELR)), words.Prefixed("adding ", list(p.Adding)), words.Prefixed("removing ", list(p.Removing))}
		table.Add(fmt.Sprint(p.Number), words.NumberOr(p.Leader, "none"), fmt.Sprint(p.LeaderEpoch), list(p.Replicas), cmp.Or(list(p.ISR), "-"),
			words.When(table.Header[5] != "", cmp.Or(list(p.ELR), "-")), strings.Join(lists.Filter(remarks, func(s string) bool { return s != "" }), "; "))
	}
	if page.ShowsAll(t.Paths) || (len(t.Topics) == 1 && len(table.Rows) <= page.ScreenLines) {
		return append(out, table.Lines("  ")...)
	}
	return append(out, table.Top("  ", "partition (--full shows all)", "partitions (--full shows all)")...)
}
