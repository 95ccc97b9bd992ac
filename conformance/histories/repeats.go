package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// repeatsLine is the line of a script whose records can be equal. Its exports and repaired epochs are checked too.
const repeatsLine = "repeats"

func hasRepeats(script []string) bool { return slices.Contains(script, repeatsLine) }

// repeater adds equal records, retries and replays to a drawn script.
type repeater struct {
	author
	// contents has, by the word for a topic, the words for what its records contain.
	contents map[string]string
}

// drawRepeats returns the script of a seed. Its random stream is not that of draw.
func drawRepeats(seed uint64) []string {
	random := rand.New(rand.NewPCG(seed, 1))
	plain := drawForks(random)
	script := plain.script
	r := &repeater{author: author{Rand: random, second: plain.second}}
	// Kafka refuses a record without a key in a compacted topic.
	needsKeys := slices.ContainsFunc(script, func(event string) bool {
		return strings.Contains(event, "=compact") && !strings.Contains(event, "__transaction_state")
	})
	r.contents = map[string]string{"": r.drawContent(needsKeys), "payments": r.drawContent(needsKeys)}
	for _, event := range script {
		r.take(event)
	}
	r.add(repeatsLine)
	return r.script
}

// drawForks draws a history in which logs fork, because only then can one record be taken for another.
func drawForks(random *rand.Rand) *author {
	a := &author{Rand: random}
	for a.create(); !strings.Contains(strings.Fields(a.script[1])[1], ","); a.create() {
		a = &author{Rand: random} // A single replica cannot fork.
	}
	a.traffic(2, 8)
	for episode := range pick(a, 1, 1, 2, 2, 3) {
		if episode > 0 {
			a.add("heal all")
			a.add("start", a.some(pick(a, 1, a.brokers)))
			a.traffic(0, 4)
		}
		a.faults++
		pick(a, a.uncleanFork, a.uncleanFork, a.uncleanFork, a.failover, a.failover, a.partition, a.leaderAlone, a.powerFailure)()
	}
	if a.chance(15) {
		a.lastFault()
	}
	a.add("faults", a.faults)
	a.chooseOperator()
	return a
}

// uncleanFork elects a follower while the old leader is down with committed records of its own.
func (a *author) uncleanFork() {
	a.add("set min.insync.replicas=1")
	a.add(a.maybe(30, "lag followers"))
	a.produce()
	a.takeDown("followers")
	a.add("heal all")
	a.add("wait 12")
	a.traffic(2, 8)
	a.add(a.maybe(70, "wait 6"))
	a.takeDown("leader")
	a.add("start followers")
	a.add("wait 12")
	a.add("elect unclean")
	a.traffic(1, 8)
}

func (r *repeater) drawContent(needsKeys bool) string {
	kinds := []string{"", "value=ping", "key=status value=up", "key=status", "key=status tombstone value=up"}
	if !needsKeys {
		kinds = append(kinds, "keyless", "keyless value=ping", "keyless value=ping", "keyless value=ping")
	}
	return strings.Join([]string{pick(&r.author, kinds...), r.maybe(25, "headers"), pick(&r.author, "", "", "burst", "fixed-time")}, " ")
}

func (r *repeater) take(event string) {
	words := strings.Fields(event)
	losesLeader := slices.Contains([]string{"stop", "kill", "cut"}, words[0]) && (words[1] == "leader" || words[1] == "all")
	if losesLeader && r.chance(60) {
		r.leaveUnanswered()
	}
	switch {
	case words[0] != "produce" || strings.Contains(event, " keys="):
		r.add(event)
	case slices.Contains(words, "payments"):
		r.add(event, r.contents["payments"], r.maybe(8, "tombstones"))
	default:
		r.add(event, r.contents[""], r.maybe(8, "tombstones"))
	}
	mayHaveNewLeader := event == "elect unclean" || event == "wait 10" || words[0] == "start"
	if mayHaveNewLeader {
		r.sendAgain()
	}
}

// leaveUnanswered writes batches that are in flight when their leader goes down. A producer has at most five.
func (r *repeater) leaveUnanswered() {
	topic := r.topic()
	r.add("produce", 1+r.IntN(5), fmt.Sprint("batches=", 1+r.IntN(5)), "idempotent unanswered", topic, r.contents[topic])
}

// sendAgain puts the retries before or after a replay, so that either can get the offsets of the lost records.
func (r *repeater) sendAgain() {
	events := []string{r.maybe(80, "retry"), "", ""}
	if r.second {
		events[1] = "retry payments"
	}
	if r.chance(45) {
		producer := pick(&r.author, "", "", "acks=1", "idempotent", "commit", "abort")
		size := pick(&r.author, 1, 2, 3, 5)
		events[2] = fmt.Sprintln("replay", pick(&r.author, 2, 5, 10, 30), fmt.Sprint("batch-size=", size), producer, r.maybe(30, "new-times"), r.topic())
	}
	for _, i := range r.Perm(len(events)) {
		r.add(events[i])
	}
}
