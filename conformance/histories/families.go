package main

import (
	"fmt"
	"hash/crc32"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
)

// The short histories have at most two faults, on the usual settings. Their kinds are enumerated. Their sizes, the order of
// their brokers and their habits are drawn.

type layout struct {
	name               string
	brokers, minInSync int
}

var layouts = []layout{{"rf3min2", 3, 2}, {"rf3min1", 3, 1}, {"rf2min1", 2, 1}, {"single", 1, 1}}

// fault is a kind of incident. In its events, WRITE stands for the topic's traffic, FILL for enough of it to roll a segment, and
// START for a start of all brokers. The high watermarks reach the disk within "wait 6", and the log starts within "wait 70".
type fault struct {
	name, events string
	traits       trait
}

type trait int

const (
	needsReplicas trait = 1 << iota
	// othersServe says that only the first leader is sick, so that an operator may bring only its disk.
	othersServe
	// staysUp says that a second fault can happen before any broker is started.
	staysUp
	// comesLast says that the broker may not start with its files, or that a start would spread the damage unseen.
	comesLast
	insideSegment
)

func (f fault) has(t trait) bool { return f.traits&t != 0 }

var faults = []fault{
	{"kill", "lag followers; WRITE; kill leader; heal all; wait 10; WRITE", othersServe | staysUp},
	{"cut", "WRITE; wait 6; cut leader batches=FEW torn; wait 10; WRITE", othersServe | staysUp},
	{"blackout", "WRITE; wait 6; kill-controller; cut all batches=FEW zeros", 0},
	{"busy_blackout", "WRITE; kill-controller; cut leader batches=MANY; cut followers batches=FEW torn", 0},
	{"roll_blackout", "FILL; kill-controller; cut all batches=FEW rolled=torn indexes snapshots", 0},
	{"short_leader", "WRITE; wait 6; kill-controller; cut leader batches=MANY; cut followers batches=0", needsReplicas},
	{"rack_cut", "WRITE; wait 6; cut leader batches=FEW; cut followers batches=MANY", needsReplicas},
	{"isolate", "isolate leader; WRITE; wait 10; WRITE", needsReplicas | staysUp},
	{"new_disk", "WRITE; kill leader; wipe leader; wait 10; WRITE", needsReplicas | othersServe | staysUp},
	{"last_replica", "WRITE; stop followers; WRITE; wait 6; cut leader batches=MANY", needsReplicas},
	{"unclean", "stop LAST; WRITE; stop followers; WRITE; kill leader; start LAST; wait 10; elect unclean; WRITE", needsReplicas | othersServe | staysUp},
	{"zero_epochs", "WRITE; kill leader; damage leader epochs=zero", othersServe | comesLast},
	{"zero_watermarks", "WRITE; kill leader; damage leader watermarks=zero", othersServe | comesLast},
	{"zero_recovery_points", "WRITE; kill leader; damage leader recovery-points=zero", othersServe | comesLast},
	{"zero_log_starts", "WRITE; kill leader; damage leader log-starts=zero", othersServe | comesLast},
	{"deleted_segment", "FILL; FILL; WRITE; wait 6; stop FIRST; delete-segment FIRST percent=ANY", othersServe | comesLast},
	{"flipped_bit", "WRITE; wait 6; stop FIRST; flip-bit FIRST percent=ANY", othersServe | comesLast | insideSegment},
	{"lost_batch", "WRITE; wait 6; snapshot; expire; stop FIRST; drop-batch FIRST percent=ANY", othersServe | comesLast | insideSegment},
	{"no_controller", "WRITE; delete-records 50; wait 6; stop all; kill-controller; start-alone FIRST", needsReplicas | comesLast},
}

// grid has the power cuts of all nodes, by the batches that the leader and the followers lose.
func grid() (cuts []fault) {
	for _, moment := range [][2]string{{"busy", ""}, {"idle", "wait 6; "}} {
		for _, leader := range []int{0, 1, 3} {
			for _, followers := range []int{0, 1, 3} {
				for _, tail := range [][2]string{{"intact", ""}, {"torn", " torn"}} {
					if leader+followers == 0 && tail[1] != "" {
						continue
					}
					name := fmt.Sprintf("grid_%s_%d_%d_%s", moment[0], leader, followers, tail[0])
					events := fmt.Sprintf("WRITE; %skill-controller; cut leader batches=%d%s; cut followers batches=%d%[3]s", moment[1], leader, tail[1], followers)
					cuts = append(cuts, fault{name, events, needsReplicas})
				}
			}
		}
	}
	return cuts
}

// course is no fault, one, or two with the gap between them.
type course []fault

func (c course) has(t trait) bool {
	return slices.ContainsFunc(c, func(f fault) bool { return f.has(t) })
}

func alone(list []fault) (courses []course) {
	for _, f := range list {
		courses = append(courses, course{f})
	}
	return courses
}

func pairs(l layout) (courses []course) {
	during := fault{name: "during", events: "wait 10"}
	gaps := []fault{during, {name: "soon", events: "START; WRITE"}, {name: "later", events: "START; WRITE; wait 70; clean all"}}
	for _, first := range faults {
		for _, gap := range gaps {
			isDown := !first.has(staysUp) || l.brokers == 1
			if first.has(comesLast) || (gap == during && isDown) {
				continue
			}
			for _, second := range faults {
				courses = append(courses, course{first, gap, second})
			}
		}
	}
	return courses
}

var families = map[string]func(layout) []course{
	"healthy": func(layout) []course { return []course{nil} },
	"singles": func(layout) []course { return alone(faults) },
	"grid":    func(layout) []course { return alone(grid()) },
	"pairs":   pairs,
}

// shortHistory is a member of a family.
type shortHistory struct {
	layout
	elr    bool
	topic  string // plain, compacted or txn
	course course
	// ending says when the disks are taken: with the brokers down, after they have restarted, or after they have restarted with
	// prestart. With the ending "serving", the operator has only the disk of the broker that is down.
	ending string
}

// member is a history of any family.
type member interface {
	fmt.Stringer
	trial(numbers uint64) *trial
}

func familyNames() []string {
	return append(slices.Collect(maps.Keys(families)), askingHabit, filesFamily)
}

func members(family string) (all []member) {
	if family == askingHabit {
		return askingMembers()
	}
	if family == filesFamily {
		return filesMembers()
	}
	for _, l := range layouts {
		for _, c := range families[family](l) {
			if l.brokers == 1 && c.has(needsReplicas) {
				continue
			}
			for _, ending := range c.endings(l) {
				for _, topic := range []string{"plain", "compacted", "txn"} {
					all = append(all, shortHistory{l, true, topic, c, ending}, shortHistory{l, false, topic, c, ending})
				}
			}
		}
	}
	return all
}

func (c course) endings(l layout) []string {
	endings := []string{"down"}
	if len(c) > 0 && !c[len(c)-1].has(comesLast) {
		endings = append(endings, "restarted", "prestart")
	}
	if len(c) == 1 && c[0].has(othersServe) && l.brokers > 1 {
		endings = append(endings, "serving")
	}
	return endings
}

func (h shortHistory) String() string {
	parts := []string{h.name, map[bool]string{true: "elr", false: "noelr"}[h.elr], h.topic}
	for _, f := range h.course {
		parts = append(parts, f.name)
	}
	return strings.Join(append(parts, h.ending), "-")
}

func (h shortHistory) trial(numbers uint64) *trial {
	return &trial{name: h.String(), script: h.script(numbers), isInsideSegment: h.course.has(insideSegment)}
}

// script draws the rest of a history from its name and a seed.
func (h shortHistory) script(numbers uint64) []string {
	a := authorOf(h.String(), numbers, h.brokers)
	replicas := a.some(h.brokers)
	h.create(a, replicas)
	events := "WRITE; FILL; clean all; WRITE; wait 70"
	for _, f := range h.course {
		events += "; " + f.events
	}
	if h.ending == "restarted" || h.ending == "prestart" {
		events += "; START; WRITE"
	}
	h.addAll(a, events, replicas)
	a.add("faults", (len(h.course)+1)/2)
	if h.ending == "serving" {
		a.add("operator one-broker", replicas[:1])
	} else {
		a.add("operator", pick(a, "directories", "copies", "bundles"))
	}
	return a.script
}

func authorOf(name string, numbers uint64, brokers int) *author {
	return &author{Rand: rand.New(rand.NewPCG(numbers, uint64(crc32.ChecksumIEEE([]byte(name))))), brokers: brokers}
}

// addAll fills in the brokers and the numbers of some events.
func (h shortHistory) addAll(a *author, events, replicas string) {
	for event := range strings.SplitSeq(events, "; ") {
		h.add(a, strings.NewReplacer("FIRST", replicas[:1], "LAST", replicas[len(replicas)-1:],
			"FEW", fmt.Sprint(1+a.IntN(2)), "MANY", fmt.Sprint(3+a.IntN(2)), "ANY", fmt.Sprint(a.IntN(101))).Replace(event))
	}
}

func (h shortHistory) create(a *author, replicas string) {
	words := map[string]bool{"combined": h.brokers == 1, "elr": h.elr, "prestart": h.ending == "prestart"}
	maps.DeleteFunc(words, func(_ string, isSet bool) bool { return !isSet })
	a.add("cluster", h.brokers, strings.Join(slices.Sorted(maps.Keys(words)), " "))
	inSync := fmt.Sprint("min.insync.replicas=", h.minInSync)
	a.add("create", replicas, inSync, "internal.segment.bytes=2048", map[string]string{"compacted": "cleanup.policy=compact"}[h.topic])
	if h.topic == "txn" {
		a.add("create", replicas, "payments", inSync)
		a.add("create", replicas, "__transaction_state", inSync, "cleanup.policy=compact")
	}
}

func (h shortHistory) add(a *author, event string) {
	switch {
	case event == "FILL":
		a.add("produce 5", fmt.Sprint("batches=", 17+a.IntN(6)))
	case event == "START":
		a.add("heal all")
		a.add("start", a.some(h.brokers))
		a.add("wait 10")
	case event == "WRITE" && h.topic == "txn":
		for _, kind := range []string{"abort both id=other", "commit both id=worker", "commit both id=worker"} {
			a.add("produce", 2+a.IntN(3), fmt.Sprint("batches=", 1+a.IntN(2)), kind)
		}
	case event == "WRITE":
		a.add("produce", 2+a.IntN(3), fmt.Sprint("batches=", 3+a.IntN(2)), "idempotent", map[string]string{"compacted": "tombstone"}[h.topic])
	default:
		a.add(event)
	}
}

// familyTrials returns the members of a family, or a sample of that size.
func familyTrials(family string, sample int, numbers uint64) (trials []*trial) {
	all := members(family)
	if sample > 0 && sample < len(all) {
		rand.New(rand.NewPCG(numbers, 0)).Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
		all = all[:sample]
	}
	for _, h := range all {
		trials = append(trials, h.trial(numbers))
	}
	return trials
}

// memberTrial returns the short history of a name, or nil.
func memberTrial(name string, numbers uint64) *trial {
	for _, family := range familyNames() {
		for _, h := range members(family) {
			if h.String() == name {
				return h.trial(numbers)
			}
		}
	}
	return nil
}
