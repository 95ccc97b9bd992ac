package document

import (
	"fmt"
	"maps"
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/verdict"
)

// lesson says what another value of a setting would have done, and which value allowed the loss. The topics stand between the two.
type lesson struct {
	rank       int
	would, was string
}

var startLesson = lesson{4, "A start truncates the records that only a follower has. Turn off automatic starts after a crash, or run kafsck prestart before each start, which keeps those records.",
	"the brokers had started again before the first evidence was taken, and it has no file of that start"}

// prevention has the topics that each lesson applies to.
type prevention map[lesson][]string

// add finds the settings that allowed the losses of a partition, as they were at that time.
func (x prevention) add(p *model.Partition) {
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

func lessonsOf(p *model.Partition, l *model.Loss) (list []lesson) {
	config := p.Config()
	before := p.Changes // the states up to the loss
	if e := l.Election; e != nil {
		config = config.At(e.Offset)
		if at := len(before) - len(kraft.ChangesSince(before, e.Offset)); at > 0 {
			before = before[:at]
		}
	}
	replicas := len(before[len(before)-1].Replicas)
	switch {
	case isOfCrash(p, l):
		return append(flushLessons(config.Get("flush.messages"), replicas), keepingLessons(p, l, startLesson)...)
	case replicas == 1:
		return []lesson{{0, "With 3 replicas and min.insync.replicas=2, another broker would have had the records.", "the replication factor was 1"}}
	case l.Cause != model.CauseUnclean || l.Election == nil:
		return nil
	}
	if couldReturn(p, l, before) {
		list = append(list, electionLesson(config.OnController().Get(clusterstate.UncleanElection)))
	}
	list = append(list, keepingLessons(p, l, prestartLesson)...)
	if minISR := config.Get(clusterstate.MinISR); minISR.Int() == 1 && wasWrittenAlone(l, before) {
		would := "With min.insync.replicas=2, Kafka would have refused the records that it stored on one broker only, if they were sent with acks=all. "
		if replicas > 2 {
			would += fmt.Sprintf("With the replication factor of %d, one broker can still be down.", replicas)
		} else {
			would += "With the replication factor of 2, that stops writes whenever a broker is down; with 3 it does not."
		}
		list = append(list, lesson{2, would, "a leader confirmed records while no other replica was in sync, because " + describeSetting(minISR)})
	}
	return list
}

func isOfCrash(p *model.Partition, l *model.Loss) bool {
	switch l.Cause {
	case model.CauseCrash:
		return true
	case model.CauseUnclean, model.CauseLostDisks:
		return false
	case model.CauseDamage:
		return p.AwaitsStart(l)
	}
	return p.AwaitsStart(l) || p.CrashBefore(l) != nil
}

// flushLessons says nothing of more replicas, because none of them flushes by default.
func flushLessons(flush clusterstate.Setting, replicas int) []lesson {
	if flush.Int() <= 1 {
		return nil
	}
	would := "With flush.messages=1, the records would have survived the crash, at a cost in throughput."
	if replicas > 1 {
		would += fmt.Sprintf(" The replication factor of %d could not help, because all replicas in sync crashed.", replicas)
	}
	was := words.If(flush.Origin == clusterstate.KafkaDefault, "flush.messages was not set"+unlessFile(flush), describeSetting(flush))
	return []lesson{{3, would, "Kafka confirmed records before they were on a disk, because " + was}}
}

// couldReturn reports whether waiting for a broker could have brought back what an election lost.
func couldReturn(p *model.Partition, l *model.Loss, before []kraft.Change) bool {
	for _, c := range slices.Backward(before) {
		if c.Leader >= 0 {
			return len(l.HeldBy) > 0 || !slices.Contains(p.Cluster.Dead, c.Leader)
		}
	}
	return true
}

var prestartLesson = lesson{5, "With kafsck prestart before each start, the records that the former leader truncated when it came back may have been saved.",
	"it had started again before the first evidence was taken"}

var stopLesson = lesson{5, "If the former leader had been stopped before the election, its disk would have kept the records until they were saved.",
	"it kept running, and truncated them as soon as it reached the new leader"}

// keepingLessons says what would have kept a copy of the lost records. atStart applies if a start has truncated them, or
// may have after an election on brokers that show no sign of kafsck prestart. After a crash, the lack of its files
// shows nothing, because the nightly run removes those of which nothing was truncated.
func keepingLessons(p *model.Partition, l *model.Loss, atStart lesson) []lesson {
	if len(l.HeldBy) > 0 {
		return nil
	}
	switch verdict.WhereaboutsOf(p, l) {
	case verdict.TruncatedAtStart:
		return []lesson{atStart}
	case verdict.TruncatedRunning:
		return []lesson{stopLesson}
	case verdict.LeftOutByPrestart:
		if why := verdict.KeptInPart(p, l).LeftOut; why != "" { // otherwise it had seen no risk, and no flag would have helped
			return []lesson{{6, "With a higher --max-size, and the space and time for it, kafsck prestart could have kept more of the records.",
				"it kept less than the start truncated: " + why}}
		}
	case verdict.WhereaboutsUnknown:
		hasAllDisks := len(p.Live()) >= len(lists.Last(p.Changes).Replicas) && len(p.Cluster.Dead) == 0
		hasRejoined := l.Election != nil && p.LossOverMs(l) > 0
		if hasAllDisks && hasRejoined && !hasPrestartFile(p.Cluster) {
			return []lesson{atStart}
		}
	}
	return nil
}

func hasPrestartFile(cl *model.Cluster) bool {
	for dir := range cl.AllPartitions() {
		if slices.ContainsFunc(dir.Prestart, func(end *logdir.Partition) bool { return !end.Origin.Repaired }) {
			return true
		}
	}
	return false
}

// togetherMs is how far apart the controller can fence brokers that died together, since it goes by their heartbeats.
const togetherMs = 3_000

// wasWrittenAlone reports whether a leader without a follower in sync took records that an election lost. The last of
// several dead brokers is alone in the ISR for a moment too, but it takes nothing. before ends at the election.
func wasWrittenAlone(l *model.Loss, before []kraft.Change) bool {
	if len(l.HeldBy) > 1 {
		return false
	}
	// The lost records are from after the elected broker had left the ISR.
	var aloneSinceMs, aloneMs, sharedMs int64
	untilMs := l.Election.TimeMs
	for _, c := range slices.Backward(before) {
		if slices.Contains(c.ISR, l.Election.Leader) {
			break
		}
		switch {
		case c.Leader < 0:
		case len(c.ISR) > 1:
			sharedMs += untilMs - c.TimeMs
		default:
			aloneMs += untilMs - c.TimeMs
			aloneSinceMs = c.TimeMs
		}
		untilMs = c.TimeMs
	}
	if aloneSinceMs == 0 {
		return false
	}
	return l.LastMs > aloneSinceMs || aloneMs > togetherMs && sharedMs <= togetherMs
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
	if s.Origin == clusterstate.KafkaDefault && s.Assumed {
		return s.Name + " is not set in the metadata (Kafka's default is " + s.Value + ")"
	}
	return s.Name + " was " + s.Value + " (" + s.From() + ")" + unlessFile(s)
}

// unlessFile qualifies a value that the brokers' own files may override.
func unlessFile(s clusterstate.Setting) string {
	return words.If(s.Assumed, ", as far as the metadata show", "")
}

// paragraphs returns one for each remedy, with all the values that it would have replaced.
func (x prevention) paragraphs(truncatedBytes int64) (text []string) {
	lessons := slices.Collect(maps.Keys(x))
	lists.SortBy(lessons, func(l lesson) string { return fmt.Sprint(l) })
	for i, l := range lessons {
		if i == 0 || l.would != lessons[i-1].would {
			text = append(text, l.would)
		}
		text[len(text)-1] += " In " + topicList(x[l]) + ", " + l.was + "."
	}
	if truncatedBytes > 0 {
		text = append(text, "The truncated records of those logs alone needed a --max-size of about "+words.Bytes(truncatedBytes)+".")
	}
	return text
}
