package cli

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"kafsck/incident/fakecluster"
	"kafsck/internal/fixture"
	"kafsck/internal/sweep"
)

// firstDamaged is the first seed that does not take a recording as it is.
const firstDamaged = 40

// TestStepsKeepEveryRecord damages a recording, and takes the steps up to the first start. Each list of steps has to obey
// the laws, and no record may be left where a start can destroy it.
func TestStepsKeepEveryRecord(t *testing.T) {
	t.Parallel()
	seeds := sweep.Seeds(t, firstDamaged+1, fixture.Size(2, len(smallStages)))
	if fixture.Exhaustive() && sweep.HasUsualSeeds() {
		seeds = append(sweep.Seeds(t, 1, firstDamaged), seeds...)
	}
	for _, seed := range seeds {
		withOperator(t, seed, func(o *operator) {
			o.endsAtStart = true
			o.follow()
		})
	}
}

// TestStepsLeadToTheEnd goes on after the start, on a fake cluster. A third of the operators work from bundles, and on a
// damaged recording some nodes may start unasked.
func TestStepsLeadToTheEnd(t *testing.T) {
	t.Parallel()
	if !sweep.HasUsualSeeds() {
		for _, seed := range sweep.Seeds(t, 1, 6) {
			followToTheEnd(t, seed, 0)
		}
		return
	}
	const day = 24 * time.Hour
	if !fixture.Exhaustive() {
		followToTheEnd(t, 24, day)
		return
	}
	for seed := range pinnedEndings {
		for _, clockOffset := range []time.Duration{0, day, -day} {
			followToTheEnd(t, seed, clockOffset)
		}
	}
}

// followToTheEnd requires the pinned ending of a seed. Any other seed must only not end with a new kind of error.
func followToTheEnd(t *testing.T, seed uint64, clockOffset time.Duration) {
	withOperator(t, seed, func(o *operator) {
		if seed >= firstDamaged {
			o.unaskedAt = 1 + o.random.IntN(16) // many runs have started all brokers by then
		}
		o.usesBundles = o.random.IntN(3) == 0
		o.clockOffset = clockOffset
		end := o.follow()
		got := fmt.Sprint(end, " ", o.taken)
		want, isPinned := pinnedEndings[seed]
		switch {
		case isPinned && got != want:
			o.Errorf("with the clock %v off, the run is\n%s\nwant\n%s", clockOffset, got, want)
		case end.kind == productError:
			o.Errorf("the run has ended with an error, want a closed incident or a decision: %s", end.reason)
		}
	})
}

// After the first of two starts, nothing is wrong except that a broker is down. Without a clean stop, only the metadata
// show that, because it is fenced long after its last write.
func TestStepsGoOnFromNewEvidenceAfterEachStart(t *testing.T) {
	t.Parallel()
	for _, stopsCleanly := range []bool{false, true} {
		if stopsCleanly && !fixture.Exhaustive() {
			continue
		}
		withOperator(t, uint64(slices.Index(smallStages, "unclean-election/stage-a")), func(o *operator) {
			if stopsCleanly {
				fakecluster.New(o.T, o.root).Stop(2)
			}
			o.flags = "--stopped"
			o.usesBundles = true
			o.checksEachStart = true
			if end := o.follow(); end.kind != closed {
				o.Errorf("the run has ended as %q", end)
			}
		})
	}
}

// withOperator runs a test on the recording and the faults that a seed chooses.
func withOperator(t *testing.T, seed uint64, test func(*operator)) {
	chosen := smallStages[seed%uint64(len(smallStages))]
	if (seed > uint64(len(smallStages)) && seed < firstDamaged) || seed%99 == 0 {
		chosen = largeStages[seed%uint64(len(largeStages))]
	}
	stage, flags, _ := strings.Cut(chosen, " ")
	t.Run(fmt.Sprint(seed, "/", stage), func(t *testing.T) {
		t.Parallel()
		o := &operator{T: t, random: rand.New(rand.NewPCG(seed, 0)), root: fixture.Unpack(t, stage), work: t.TempDir(), flags: flags, lists: map[string]int{}, stops: map[string]int{}}
		o.recorded = rawReplicas(t, o.root)
		if seed >= firstDamaged {
			o.flags += o.damage(slices.Clone(o.recorded))
		}
		test(o)
	})
}

// follow takes the steps from the first verdict on, checks the result, and returns how the run has ended.
func (o *operator) follow() (end ending) {
	defer func() { o.Logf("ending: %s, after: %v\n%s", end, o.taken, strings.Join(o.history, "\n")) }()
	o.first = rawReplicas(o.T, o.root)
	o.cluster = fakecluster.New(o.T, o.root)
	end = o.takeAll("kafsck " + o.flags + " " + o.firstInputs())
	if end.kind != reachedStart {
		o.checkKept(nil)
	}
	if down := o.down(); end.kind == closed && len(down) > 0 {
		o.Errorf("the incident is closed while brokers %v are down", down)
	}
	return end
}

// checkKept checks that the first evidence survives on the disks or in the folder, even if some brokers start now.
func (o *operator) checkKept(starting []int32) {
	now := rawReplicas(o.T, o.root)
	for i, r := range now {
		now[i].runs = !slices.ContainsFunc(starting, func(id int32) bool { return strings.Contains(r.dir, fmt.Sprint("/broker-", id, "/")) })
	}
	for dir, list := range o.unkept(now, len(starting) > 0) {
		o.Errorf("%d batches of %s are not kept, the first of them %+v", len(list), dir, list[0])
	}
}

func (o *operator) unkept(now []rawReplica, starts bool) map[string][]rawBatch {
	return unkeptBatches(o.recorded, o.first, now, keptBelow(o.T, o.work).withBackupsBelow(o.root), starts)
}

// forgiveDestroyed takes the batches that are already gone out of the first evidence.
func (o *operator) forgiveDestroyed() {
	gone := o.unkept(rawReplicas(o.T, o.root), false)
	for i, r := range o.first {
		o.first[i].batches = slices.DeleteFunc(slices.Clone(r.batches), func(b rawBatch) bool { return slices.Contains(gone[r.dir], b) })
	}
}

// damage adds up to three faults, and returns the flags that an operator would add for them.
func (o *operator) damage(replicas []rawReplica) (flags string) {
	for range 1 + o.random.IntN(3) {
		dir := replicas[o.random.IntN(len(replicas))].dir
		segments := glob(o.T, dir, "*.log")
		segment := segments[len(segments)-1]
		at := o.random.IntN(len(contentOf(segment)) + 1)
		change := func(edit func([]byte) []byte) {
			info, err := os.Stat(segment)
			if err == nil {
				rewrite(o.T, segment, edit)
				err = os.Chtimes(segment, info.ModTime(), info.ModTime())
			}
			if err != nil {
				o.Fatal(err)
			}
		}
		node := regexp.MustCompile(`^.*/broker-(\d+)`).FindStringSubmatch(dir)
		fault := o.random.IntN(8)
		o.history = append(o.history, fmt.Sprint("fault ", fault, " at ", at, " of ", segment))
		switch {
		case fault < 3:
			change(func(old []byte) []byte { return old[:at] })
		case fault < 6:
			change(func(old []byte) []byte {
				clear(old[at/512*512 : min(len(old), at/512*512+512)])
				return old
			})
		case fault == 6:
			write(o.T, filepath.Join(dir, "leader-epoch-checkpoint"), "\x00\x00\x00\x00")
		case flags == "" && node != nil && o.canLoseADisk():
			if err := os.RemoveAll(node[0]); err != nil {
				o.Fatal(err)
			}
			flags = " --dead " + node[1]
			replicas = slices.DeleteFunc(replicas, func(r rawReplica) bool { return strings.HasPrefix(r.dir, node[0]+"/") })
		}
	}
	return flags
}

// canLoseADisk reports whether two brokers and some cluster metadata are left after one broker is removed.
func (o *operator) canLoseADisk() bool {
	withoutMetadata := strings.HasSuffix(o.root, "election-and-abort")
	return !withoutMetadata && len(glob(o.T, o.root, "broker-*")) > 2
}
