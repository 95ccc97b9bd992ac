package cli

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/base/exit"
	"kafsck/internal/testing/fixture"
)

// These are first evidence with copies of entire brokers, and the flags that their operators gave.
var (
	smallStages = []string{
		"drills/unclean-and-power", "drills/two-elections", "drills/power", "drills/three-branches", "drills/moved-and-power", "drills/reassigned-and-power",
		"drills/zero-pages --stopped", "drills/diverged-and-dead --dead 3", "drills/read-torn-batch --dead 4", "drills/restarted", "drills/deleted-and-damaged",
		"drills/deleted-and-down", "drills/deleted-after-election", "drills/commit-and-diverged", "drills/compacted-fork", "drills/fork-in-damage",
		"drills/short-diverged-replica", "drills/short-replica-before-fork", "drills/down-without-quorum", "drills/election-and-abort",
		"drills/leader-elected-again", "drills/two-lost-markers", "drills/zookeeper-hot", "unclean-election/stage-a", "unclean-election/stage-b", "divergence/stage-b",
	}
	largeStages = []string{
		"busy/incident", "zookeeper-busy/incident", "zookeeper-busy/healed", "recovery-power-loss/power", "recovery-unclean-election/incident",
		"recovery-unclean-election/offline", "pipelines/self-restart",
	}
)

// TestStepsKeepEveryRecord damages a recording, and takes the steps up to the first start. Each list of steps has to obey
// the laws, and no record may be left where a start can destroy it. The seeds below 40 take a recording as it is.
func TestStepsKeepEveryRecord(t *testing.T) {
	t.Parallel()
	const firstDamaged = 40
	seeds := seedsOf(t, uint64(firstDamaged+fixture.Size(4, len(smallStages), 2000)))
	if os.Getenv("KAFSCK_SEED") == "" && !fixture.Exhaustive() {
		seeds = seeds[firstDamaged:]
	}
	for _, seed := range seeds {
		chosen := smallStages[seed%uint64(len(smallStages))]
		if seed > uint64(len(smallStages)) && seed < firstDamaged || seed%99 == 0 {
			chosen = largeStages[seed%uint64(len(largeStages))]
		}
		stage, flags, _ := strings.Cut(chosen, " ")
		t.Run(fmt.Sprint(seed, "/", stage), func(t *testing.T) {
			t.Parallel()
			root := fixture.Unpack(t, stage)
			o := &operator{T: t, random: rand.New(rand.NewPCG(seed, 0)), root: root, work: t.TempDir()}
			recorded := rawReplicas(t, root)
			if seed >= firstDamaged {
				flags += o.damage(slices.Clone(recorded))
			}
			first := rawReplicas(t, root)
			starts := o.follow("kafsck " + flags + " " + root)
			now := rawReplicas(t, root)
			for i, r := range now {
				now[i].runs = starts && !slices.ContainsFunc(o.started, func(id int) bool { return strings.Contains(r.dir, fmt.Sprint("/broker-", id, "/")) })
			}
			for dir, list := range unkeptBatches(recorded, first, now, keptBelow(t, o.work).withBackupsBelow(root), starts) {
				t.Errorf("%d batches of %s are not kept, the first of them %+v", len(list), dir, list[0])
			}
			t.Logf("start %v after:\n%s", starts, strings.Join(o.history, "\n"))
		})
	}
}

// operator takes the steps that need no cluster. root stands for the brokers' own directories.
type operator struct {
	*testing.T
	random     *rand.Rand
	root, work string
	history    []string
	// started are the brokers that the last steps start.
	started []int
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

// run runs a command, and returns its steps and its command for resuming.
func (o *operator) run(command string) (code int, list []printedStep, resume string) {
	command = regexp.MustCompile(`--patches \S+`).ReplaceAllString(strings.ReplaceAll(command, "NEW-COPIES", o.root), "--in-place")
	code, out, errs := shellIn(o.T, o.work, command+" --json")
	list = printedSteps(o.T, out)
	var kinds []string
	for _, s := range list {
		kinds = append(kinds, s.Kind)
	}
	o.history = append(o.history, fmt.Sprint(command, ": ", code, kinds, errs))
	for line := range strings.Lines(out) {
		var v struct{ Resume string }
		if strings.HasPrefix(line, `{"type":"verdict",`) && json.Unmarshal([]byte(line), &v) == nil {
			resume = v.Resume
		}
	}
	if code > exit.Refused {
		o.Errorf("%s: exit code %d", command, code)
	}
	o.checkOrder(kinds, list)
	return code, list, resume
}

// checkOrder checks that no start precedes the keeping, or an export without a folder, and that a list which reaches the end restores every export.
func (o *operator) checkOrder(kinds []string, list []printedStep) {
	start := slices.Index(kinds, "start")
	if start < 0 {
		return
	}
	if slices.Contains(kinds[start:], "keep") || slices.ContainsFunc(list[start:], func(s printedStep) bool {
		return strings.Contains(s.Command, "export --lost") && !strings.HasSuffix(s.Command, " incident-1")
	}) {
		o.Errorf("a start precedes a save: %v", kinds)
	}
	exported := len(glob(o.T, o.work, "incident-1/lost*.jsonl")) > 0
	if exported && kinds[len(kinds)-1] == "close" && !slices.Contains(kinds, "restore") {
		o.Errorf("the export is not restored: %v", kinds)
	}
}

// follow takes the steps until one needs the cluster or a person, and reports whether that step is a start. Sometimes
// the operator loses the terminal, and resumes.
func (o *operator) follow(command string) (starts bool) {
	var resume string
	for range 20 {
		code, list, reported := o.run(command)
		if reported != "" {
			resume = reported
		} else if code < exit.Refused && strings.HasSuffix(resume, " incident-1") && o.random.IntN(3) == 0 {
			command = resume
			continue
		}
		next, starts := o.next(list)
		o.started = startedBy(list)
		if starts && reported != "" {
			o.checkPlanAgrees(resume, list)
		}
		if next == "" || next == command && code < exit.Refused && slices.ContainsFunc(list, needsPerson) {
			return starts
		}
		command = next
	}
	o.Error("the steps do not end")
	return false
}

// needsPerson reports whether a step changes something that this operator cannot change.
func needsPerson(s printedStep) bool {
	return slices.Contains([]string{"stop", "manual", "add-input"}, s.Kind) || s.OnBroker
}

// next runs the exports at the head of a list, and returns the command that prints the remaining steps, or "".
func (o *operator) next(list []printedStep) (command string, starts bool) {
	for _, s := range list {
		switch {
		case slices.Contains([]string{"start", "start-controller", "format"}, s.Kind):
			return "", true
		case s.Kind == "add-input" && len(s.Instead) > 1 && strings.Contains(s.Instead[0].Command, "--running"):
			return s.Instead[o.random.IntN(2)].Command, false
		case s.OnBroker || slices.Contains([]string{"manual", "restore", "close"}, s.Kind):
			return "", false
		case s.Continues:
			return s.Command, false
		case s.Kind == "save" && s.Command != "":
			o.run(s.Command)
		}
	}
	return "", false
}

// checkPlanAgrees checks that kafsck repair plan starts the brokers that the verdict starts.
func (o *operator) checkPlanAgrees(verdict string, list []printedStep) {
	_, planned, _ := o.run(strings.Replace(verdict, "kafsck ", "kafsck repair plan ", 1))
	if !slices.Equal(startedBy(list), startedBy(planned)) {
		o.Errorf("the verdict starts %v, and the plan %v", startedBy(list), startedBy(planned))
	}
}

func startedBy(list []printedStep) (brokers []int) {
	for _, s := range list {
		if s.Kind == "start" {
			brokers = append(brokers, s.Brokers...)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(brokers)))
}
