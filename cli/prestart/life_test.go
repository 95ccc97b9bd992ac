package prestart

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kafsck/format/bundle"
	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/internal/fixture"
	"kafsck/internal/lists"
	"kafsck/internal/logtest"
	"kafsck/internal/sweep"
	"kafsck/logdir"
	"kafsck/replica"
)

// life takes broker 1 through random events. It knows which records were committed, which the disk does not show.
type life struct {
	*testing.T
	*rand.Rand
	dir           string
	kraft, faults bool
	metadata      *metadataLog
	partitions    []*partition
	up, clean     bool
	written       int
	lost          []record // the committed ones that broker 1 has truncated
	// truncatedMs says when it has truncated each record, whether that was committed or not.
	truncatedMs map[record]int64
	// randomGrades replaces the search for losses by chance.
	randomGrades bool
}

type record struct {
	epoch     int32
	value     string
	timeMs    int64
	committed bool
	topic     string
	offset    int64
}

type partition struct {
	topic         string
	leader, epoch int32
	own, leaders  []record // by offset
	start         int      // of the own log
	// follows is set once the running process has reached a leader, and gone after a reassignment.
	inISR, follows, gone bool
}

func (x *life) write(p *partition, log *[]record, committed bool) {
	for range 1 + x.IntN(3) {
		x.written++
		*log = append(slices.Clip(*log), record{p.epoch, fmt.Sprintf("value-%d.", x.written), x.metadata.nowMs, committed, p.topic, int64(len(*log))})
	}
}

func (x *life) elect(p *partition, leader int32, isr ...int32) {
	p.leader = leader
	p.epoch++
	p.inISR = slices.Contains(isr, 1)
	x.metadata.elect(p.topic, leader, isr...)
}

// stop ends broker 1, and lets the cluster go on without it.
func (x *life) stop() {
	x.clean = x.IntN(3) == 0
	active := lists.Filter(x.partitions, func(p *partition) bool { return !p.gone })
	for _, p := range active {
		switch {
		case p.leader == 1 && x.faults && x.IntN(3) == 0:
			x.metadata.change(p.topic, logtest.TagISR, 1)
			x.write(p, &p.own, true)
		case p.leader == 1 && x.IntN(2) == 0:
			x.write(p, &p.own, false)
		}
	}
	if x.clean {
		x.metadata.set(1, logtest.TagControlledShutdown, 1)
	}
	x.save()
	x.up = false
	x.metadata.nowMs += 10_000
	x.metadata.set(1, logtest.TagFenced, 1)
	powerCut := x.faults && !x.clean && x.IntN(4) == 0
	if powerCut {
		x.metadata.start(2)
	}
	for _, p := range active {
		p.follows = false
		if powerCut { // broker 2 has lost what it had not flushed, and may lead again in the same epoch
			p.leaders = p.leaders[:max(len(p.leaders)-x.IntN(3), p.start)]
		}
		if p.leader == 1 || x.IntN(4) == 0 {
			x.elect(p, 2, 2)
		} else if p.inISR {
			x.metadata.change(p.topic, logtest.TagISR, 2)
		}
		p.inISR = false
	}
}

func (x *life) start() {
	if x.IntN(4) == 0 { // a run that is interrupted, and is followed by no start
		x.interruptedReview()
	}
	run(x.T, x.dir, x.options())
	if x.IntN(4) > 0 { // otherwise Kafka fails
		x.up = true
		x.clean = false
		x.metadata.start(1)
	}
}

// truncate replaces the own log by the leader's.
func (x *life) truncate(p *partition) {
	for _, r := range p.own[p.start:] {
		if slices.Contains(p.leaders, r) {
			continue
		}
		x.truncatedMs[r] = x.metadata.nowMs
		if r.committed && !x.randomGrades {
			x.lost = append(x.lost, r)
		}
	}
	p.own = p.leaders
}

func (x *life) follow(p *partition) {
	if x.up && !p.follows && !p.gone {
		x.truncate(p)
		p.follows = true
		p.inISR = true
		x.metadata.change(p.topic, logtest.TagISR, 1, 2)
	}
}

func (x *life) step() {
	p := x.partitions[x.IntN(len(x.partitions))]
	x.metadata.nowMs += 20_000
	if x.IntN(8) == 0 {
		x.metadata.nowMs += x.Int64N(20 * dayMs)
	}
	switch event := x.IntN(20); {
	case event < 4:
		x.write(p, &p.leaders, true)
		if p.follows {
			p.own = p.leaders
		}
	case !x.up:
		x.start()
	case event < 7:
		x.stop()
	case event < 10:
		x.nightly()
	case event == 10 && !p.gone && x.IntN(3) == 0:
		x.truncate(p)
		x.elect(p, 2, 2, 3)
		x.metadata.change(p.topic, logtest.TagReplicas, 2, 3)
		p.gone = true
		p.follows = false
	case !p.follows:
		x.follow(p)
	case event < 16:
		p.start = max(p.start, len(p.own)-x.IntN(3))
	default:
		x.elect(p, 1, 1, 2)
	}
}

func (x *life) nightly() *Result {
	x.save()
	if x.IntN(3) == 0 {
		x.interruptedReview()
	}
	return nightly(x.T, x.dir, x.options())
}

func (x *life) options() Options {
	opt := at(x.metadata.nowMs)
	if x.randomGrades {
		opt.grade = x.gradeByChance
	}
	return opt
}

func (x *life) gradeByChance(_ context.Context, _ *logdir.Case, _ *logdir.PrestartFile, forks map[string]fork) map[string]grading {
	grades := map[string]grading{}
	for _, name := range lists.SortedKeys(forks) {
		f := forks[name]
		// The files have random names, so the grade must not depend on their order.
		switch rand.New(rand.NewPCG(uint64(x.metadata.nowMs), uint64(f.end))).IntN(8) {
		case 0: // not judged
		case 1:
			grades[name] = grading{lost: &bundle.LostRange{From: f.offset, To: f.end}}
		case 2, 3:
			grades[name] = grading{harmless: harmlessGrade(f, nil, []replica.Span{{From: f.offset, To: f.end}})}
		default:
			grades[name] = grading{harmless: harmlessGrade(f, []model.Loss{{From: &f.offset, To: &f.end}}, nil)}
		}
	}
	return grades
}

// interruptedReview ends at a random point, and leaves the unfinished files that a kill would have left there.
func (x *life) interruptedReview() {
	reviewUntil(x.T, x.dir, x.options(), x.IntN(60))
	x.checkLostRecords()
}

// save writes what the running broker has on its disk. Its high watermarks are too old to prove anything.
func (x *life) save() {
	spec := "broker 1 dir=data\n"
	if x.clean {
		spec += "clean\n"
	}
	for _, p := range lists.Filter(x.partitions, func(p *partition) bool { return !p.gone }) {
		spec += fmt.Sprintf("%ssegment %d ; hw %[2]d\n", topicLine(p.topic), p.start)
		epochs := "epochs"
		latest := int32(-1)
		for i, r := range p.own[p.start:] {
			spec += fmt.Sprintf("batch base=%d epoch=%d value=%s ts=%d\n", p.start+i, r.epoch, r.value, r.timeMs)
			if r.epoch > latest {
				epochs += fmt.Sprintf(" %d:%d", r.epoch, p.start+i)
			}
			latest = r.epoch
		}
		if p.leader == 1 && p.epoch > latest {
			epochs += fmt.Sprintf(" %d:%d", p.epoch, len(p.own))
		}
		spec += epochs + "\n"
	}
	entries, _ := os.ReadDir(x.dir) // it does not exist at first
	for _, e := range entries {
		if !strings.Contains(e.Name(), "prestart-") {
			must(x.T, os.RemoveAll(filepath.Join(x.dir, e.Name())))
		}
	}
	must(x.T, os.CopyFS(filepath.Dir(x.dir), logtest.FS(x.T, spec)))
	setLastRun(x.T, x.dir, x.metadata.nowMs)
	if x.kraft {
		x.metadata.writeTo(x.T, x.dir)
	}
}

func (x *life) checkLostRecords() {
	kept := keptBatches(x.T, x.dir)
	for r, ms := range x.truncatedMs {
		if age := x.metadata.nowMs - ms; age < 30*dayMs && !bytes.Contains(kept, []byte(r.value)) {
			x.Fatalf("no file has %+v %d days after its truncation, want it kept for 30", r, age/dayMs)
		}
	}
	for _, r := range x.lost {
		if !bytes.Contains(kept, []byte(r.value)) {
			x.Fatalf("no file has the committed record %s", r.value)
		}
	}
}

// checkGrades fails if a committed record is said never to have been committed.
func (x *life) checkGrades() {
	for p := range incident.Open(open(x.T, x.dir), incident.Options{Compare: true, Running: []int32{1}}).Partitions(x.Context()) {
		for _, l := range lists.Without(p.Losses, func(l model.Loss) bool { return l.Counts() }) {
			for _, r := range x.lost {
				isInRange := *l.From <= r.offset && r.offset < *l.To
				if isInRange && r.topic == p.Topic && slices.Contains(l.Epochs, r.epoch) {
					x.Errorf("%+v is graded as not committed: %+v", r, l.Evidence)
				}
			}
		}
	}
}

func TestNoRunRemovesTheLastCopy(t *testing.T) {
	for _, seed := range sweep.Seeds(t, 0, fixture.Size(24, 1000)) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			x := &life{T: t, Rand: rand.New(rand.NewPCG(seed, 0)), dir: filepath.Join(t.TempDir(), "data"),
				kraft: seed%4 != 0, faults: seed%4 != 1, metadata: newMetadataLog(), up: true,
				truncatedMs: map[record]int64{}, randomGrades: seed%8 >= 4}
			for _, topic := range []string{"a", "b"} {
				p := &partition{topic: topic, leader: 1, inISR: true, follows: true}
				x.metadata.create(topic, 1, 2)
				x.write(p, &p.leaders, true)
				p.own = p.leaders
				x.partitions = append(x.partitions, p)
			}
			for range 50 {
				x.step()
				x.checkLostRecords()
			}
			for !x.up {
				x.start()
			}
			for _, p := range x.partitions {
				x.follow(p)
			}
			x.nightly()
			x.checkLostRecords()
			x.checkGrades()
			x.metadata.nowMs += 30 * dayMs
			left := x.nightly().Earlier
			if !x.faults && !x.randomGrades && len(left) > 0 {
				t.Errorf("an ordinary life leaves %v after 30 days, want no file", left)
			}
			x.checkLostRecords()
		})
	}
}
