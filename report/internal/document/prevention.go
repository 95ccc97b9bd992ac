package document

import (
	"fmt"
	"maps"
	"slices"

	"kafsck/incident"
	"kafsck/internal/admin/clusterstate"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/lists"
	"kafsck/internal/base/words"
)

// lesson says what another value of a setting would have done, and which value allowed the loss. The topics stand between the two.
type lesson struct {
	rank       int
	would, was string
}

// prevention has the topics that each lesson applies to.
type prevention map[lesson][]string

// add finds the settings that allowed the losses of a partition, as they were at that time.
func (x prevention) add(p *incident.Partition) {
	if verdict.IsInternal(p.Topic) || len(p.Changes) == 0 {
		return
	}
	for i := range p.Losses {
		if l := &p.Losses[i]; l.Counts() {
			for _, found := range lessonsOf(p, l) {
				x[found] = lists.AppendNew(x[found], p.Topic)
			}
		}
	}
}

func lessonsOf(p *incident.Partition, l *incident.Loss) (list []lesson) {
	config := p.Config()
	before := p.Changes // the states up to the loss
	if e := l.Election; e != nil {
		config = config.At(e.Offset)
		if at := slices.IndexFunc(before, func(c clusterstate.Change) bool { return c.Offset >= e.Offset }); at > 0 {
			before = before[:at]
		}
	}
	replicas := len(before[len(before)-1].Replicas)
	if replicas == 1 {
		return []lesson{{0, "With 3 replicas and min.insync.replicas=2, another broker would have had the records.", "the replication factor was 1"}}
	}
	if l.Cause == incident.CauseUnclean {
		list = append(list, electionLesson(config.OnController().Get(clusterstate.UncleanElection)))
	}
	ledAlone := slices.ContainsFunc(before, func(c clusterstate.Change) bool {
		inEpoch := len(l.Epochs) == 0 || slices.Contains(l.Epochs, c.LeaderEpoch)
		return inEpoch && c.Leader >= 0 && len(c.ISR) == 1
	})
	crashed := l.Cause != incident.CauseUnclean && (p.CrashBefore(l) != nil || p.AwaitsStart(l))
	if minISR := config.Get(clusterstate.MinISR); ledAlone && minISR.Int() == 1 && !crashed {
		would := "With min.insync.replicas=2, Kafka would have refused the records sent with acks=all instead of losing them. "
		if replicas > 2 {
			would += fmt.Sprintf("With the replication factor of %d, one broker can still be down.", replicas)
		} else {
			would += "With the replication factor of 2, that stops writes whenever a broker is down; with 3 it does not."
		}
		list = append(list, lesson{2, would, "a leader confirmed records while no other replica was in sync, because " + describeSetting(minISR)})
	}
	if flush := config.Get("flush.messages"); crashed && flush.Int() > 1 {
		was := words.If(flush.Origin == clusterstate.KafkaDefault, "flush.messages was not set"+unlessFile(flush), describeSetting(flush))
		list = append(list, lesson{3,
			fmt.Sprintf("With flush.messages=1, the records would have survived the crash, at a cost in throughput. The replication factor of %d could not help, because all replicas in sync crashed.", replicas),
			"Kafka confirmed records before they were on a disk, because " + was})
	}
	return list
}

func electionLesson(unclean clusterstate.Setting) lesson {
	const would = "the partitions would have stayed unavailable until a broker with the records was back, and lost nothing."
	if unclean.Bool() {
		return lesson{1, "With " + unclean.Name + "=false, " + would, describeSetting(unclean)}
	}
	return lesson{1, "Without the unclean election, " + would,
		describeSetting(unclean) + ". So somebody forced the election, the controller chose the last known leader, or a properties file enabled it"}
}

func describeSetting(s clusterstate.Setting) string {
	return s.Name + " was " + s.Value + " (" + s.From() + ")" + unlessFile(s)
}

// unlessFile qualifies a value that the brokers' own files may override.
func unlessFile(s clusterstate.Setting) string {
	return words.If(s.Assumed, ", as far as the metadata show", "")
}

// paragraphs returns one for each lesson.
func (x prevention) paragraphs() (text []string) {
	lessons := slices.Collect(maps.Keys(x))
	lists.SortBy(lessons, func(l lesson) string { return fmt.Sprint(l) })
	for _, l := range lessons {
		text = append(text, l.would+" In "+topicList(x[l])+", "+l.was+".")
	}
	return text
}
