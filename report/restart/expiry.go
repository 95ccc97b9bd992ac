package restart

import (
	"kafsck/broker/clusterstate"
	"kafsck/internal/words"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// expires is the verdict on logs that retention empties, by a configured limit or because their timestamps are in seconds.
func (t *Starts) expires(out *narrate.Blocks) {
	e := &t.tally.Expiring
	who, records := narrate.Brokers(t.tally.Brokers[verdict.StartEmpties]), words.Records(e.Records)
	seconds := "The timestamps are in seconds in " + partitionsSuchAs(e.InSeconds, e.SecondsExample) + ". Kafka dates those records to 1970"
	if e.InSeconds == e.Partitions {
		out.Headline(verdict.StartEmpties.Word(), "retention deletes all %s at once after the start of %s. %s. Only a topic without a time limit keeps them. "+
			"Before the start, set retention.ms=-1 on the topic, or save the records with kafsck export", records, who, seconds)
		return
	}
	how := "raise it with kafka-configs.sh on a running broker, or copy the directories,"
	if e.Limit.Origin == clusterstate.ServerProperties {
		how = "raise it in server.properties"
	}
	out.Headline(verdict.StartEmpties.Word(), "soon after the start of %s, retention deletes all %s of %s. The limit is %s (%s)%s. To keep the records, %s before the start%s",
		who, records, partitionsSuchAs(e.Partitions, e.Example), limitOf(e.Limit), e.Limit.Key+", "+e.Limit.From(),
		words.When(e.Limit.Assumed, ", unless a setting that is not among the inputs overrides it"), how,
		words.When(e.InSeconds > 0, ". "+seconds+" and deletes them at once, unless retention.ms is -1"))
}

func partitionsSuchAs(n int, example string) string {
	return words.When(n > 1, words.Comma(n)+" partitions, such as ") + example
}

// expiresByDefault mentions the logs that Kafka's default retention would empty. This is a remark
// and not a headline, because it applies to every copy that is more than a week old.
func (t *Starts) expiresByDefault(out *narrate.Blocks) {
	if e := &t.tally.ExpiringByDefault; e.Partitions > 0 {
		out.Text(0, "If the default retention of %s applies, it deletes all %s of %s after the start.",
			limitOf(e.Limit), words.Records(e.Records), words.Partitions(e.Partitions))
	}
}

func limitOf(s clusterstate.Setting) string {
	if s.Name == clusterstate.RetentionBytes {
		return words.Bytes(s.Int())
	}
	return words.Duration(float64(s.Int()) / 1000)
}
