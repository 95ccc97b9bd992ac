package restart

import (
	"kafsck/incident"
	"kafsck/internal/admin/clusterstate"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/words"
)

// expires is the verdict on logs that their configured retention empties.
func (t *Starts) expires(out *narrate.Blocks) {
	e := &t.tally.Expiring
	where := e.Example
	if e.Partitions > 1 {
		where = words.Comma(e.Partitions) + " partitions, such as " + e.Example
	}
	how := "raise it with kafka-configs.sh on a running broker, or copy the directories,"
	if e.Limit.Origin == clusterstate.ServerProperties {
		how = "raise it in server.properties"
	}
	out.Headline(verdict.StartEmpties.Word(), "soon after the start of %s, retention deletes all %s of %s. The limit is %s (%s)%s. To keep the records, %s before the start",
		narrate.Brokers(t.tally.Brokers[verdict.StartEmpties]), words.Count(e.Records, "record", "records"), where, limitOf(e.Limit), e.Limit.Key+", "+e.Limit.From(),
		words.If(e.Limit.Assumed, ", unless a setting that is not among the inputs overrides it", ""), how)
}

// expiresByDefault is only a remark, because every copy that is kept for a week would get it.
func (t *Starts) expiresByDefault(out *narrate.Blocks) {
	if e := &t.tally.ExpiringByDefault; e.Partitions > 0 {
		out.Text(0, "If the default retention of %s applies, it deletes all %s of %s after the start.",
			limitOf(e.Limit), words.Count(e.Records, "record", "records"), words.Count(e.Partitions, "partition", "partitions"))
	}
}

func limitOf(s incident.Setting) string {
	if s.Name == clusterstate.RetentionBytes {
		return words.Bytes(s.Int())
	}
	return words.Duration(float64(s.Int()) / 1000)
}
