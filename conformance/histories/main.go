// Command histories has Kafka's own classes write random histories of a cluster, checks kafsck's answers against the
// truth about each record, and takes its steps. README.md describes it, and run.sh runs it.
package main

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"log"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
)

type options struct {
	program, shapes, out string
	jobs                 int
	numbers              uint64
	shrink, store        bool
}

// fixed names the histories of .ci/run, whose outcomes are stored: these seeds, and the scripts in these folders.
const (
	fixed        = "fixed"
	fixedSeeds   = "1-100"
	fixedRepeats = "repeats-1-12"
	fixedKeys    = "keys-1-10"
	fixedScripts = "testdata/[akmp]*/*.txt"
)

var (
	seedRange  = regexp.MustCompile(`^(asking-|repeats-|keys-)?(\d+)(?:-(\d+))?$`)
	familyPart = regexp.MustCompile(`^([a-z]+)(?:/(\d{1,6}))?$`)
	shapeNames = regexp.MustCompile(`^(all|one|complete|no-metadata|bundles|quick|renamed|newest|without-[1-4]|regenerated|checkpoint|each-checkpoint|export|epochs|loop|twice|later|hole)$`)
)

func main() {
	var o options
	flag.StringVar(&o.program, "kafsck", "", "test this `program` instead of the work tree")
	flag.StringVar(&o.shapes, "shapes", "one", "all, one (the complete history, one other shape and the loop), or the name of a shape")
	flag.StringVar(&o.out, "out", "", "keep each history in this `folder`")
	flag.IntVar(&o.jobs, "jobs", 2, "how many histories to play at a time")
	flag.Uint64Var(&o.numbers, "numbers", 1, "the seed of the sizes, habits and samples of the families")
	flag.BoolVar(&o.shrink, "shrink", false, "reduce each history to the events that its first failure needs; see them with -out")
	flag.BoolVar(&o.store, "store", false, "write the outcomes of fixed to "+outcomesFile+", or the failures of many to "+failingFile)
	flag.Parse()
	log.SetFlags(0)
	isStorable := (isOnly(flag.Args(), fixed) || isOnly(flag.Args(), many)) && !o.shrink
	storesOthers := o.store && !isStorable
	hasBadFlag := o.jobs < 1 || !shapeNames.MatchString(o.shapes) || storesOthers
	if flag.NArg() == 0 || hasBadFlag {
		flag.PrintDefaults()
		log.Fatal("usage: run.sh [FLAG...] fixed|many|FAMILY[/SAMPLE]|NAME|[asking-|repeats-|keys-]FIRST[-LAST]|SCRIPT...")
	}
	if err := run(flag.Args(), o); err != nil {
		log.Fatal(err)
	}
}

func isOnly(args []string, name string) bool { return slices.Equal(args, []string{name}) }

func run(args []string, o options) error {
	known, errKnown := readLines("known.txt")
	failing, errFailing := readLines(failingFile)
	trials, errTrials := allTrials(args, o.numbers)
	stored, errStored := readOutcomes()
	if err := errors.Join(errKnown, errFailing, errTrials, errStored); err != nil {
		return err
	}
	if o.store || o.shrink {
		stored = outcomes{}
	}
	if !slices.Contains(args, fixed) { // A fixed history needs its cause in known.txt.
		known = append(known, failing...)
	}
	var unexpected, better atomic.Int64
	err := sweep(trials, o, func(t *trial) {
		better.Add(int64(stored.compare(t)))
		unexpected.Add(int64(printFailures(t, known)))
	})
	if err != nil {
		return err
	}
	printTables(trials)
	printTotal(trials)
	if better.Load() > 0 {
		fmt.Printf("\n%d outcomes are better than the stored ones. Keep them with: run.sh -store fixed\n", better.Load())
	}
	mended := passing(failing, trials)
	switch {
	case o.store && isOnly(args, many):
		return writeFailing(trials)
	case o.store:
		err = writeOutcomes(trials)
	case isOnly(args, many) && len(mended) > 0:
		err = fmt.Errorf("these lines of %s pass now; remove them:\n%s", failingFile, strings.Join(mended, "\n"))
	}
	if unexpected.Load() > 0 {
		err = errors.Join(err, fmt.Errorf("%d failures are new", unexpected.Load()))
	}
	return err
}

func allTrials(args []string, numbers uint64) (trials []*trial, err error) {
	for _, arg := range args {
		more, err := trialsOf(arg, numbers)
		if err != nil {
			return nil, err
		}
		trials = append(trials, more...)
	}
	return trials, nil
}

// trialsOf resolves one argument.
func trialsOf(arg string, numbers uint64) ([]*trial, error) {
	part := familyPart.FindStringSubmatch(arg)
	bounds := seedRange.FindStringSubmatch(arg)
	switch {
	case arg == fixed:
		scripts, err := filepath.Glob(fixedScripts)
		if err != nil {
			return nil, err
		}
		return allTrials(append(scripts, fixedSeeds, fixedRepeats, fixedKeys), numbers)
	case arg == many:
		return allTrials([]string{manySeeds, manyPairs, manyRepeats}, numbers)
	case part != nil && slices.Contains(familyNames(), part[1]):
		sample, err := strconv.Atoi(cmp.Or(part[2], "0"))
		return familyTrials(part[1], sample, numbers), err
	case bounds != nil:
		return seedTrials(bounds)
	case !exists(arg):
		if t := memberTrial(arg, numbers); t != nil {
			return []*trial{t}, nil
		}
	}
	script, err := readLines(arg)
	return []*trial{{name: strings.TrimSuffix(filepath.Base(arg), ".txt"), script: script}}, err
}

// seedTrials takes a match of seedRange.
func seedTrials(bounds []string) ([]*trial, error) {
	first, errFirst := strconv.ParseUint(bounds[2], 10, 63)
	last, errLast := strconv.ParseUint(cmp.Or(bounds[3], bounds[2]), 10, 63)
	if errors.Join(errFirst, errLast) != nil || first > last {
		return nil, fmt.Errorf("%s is no range of seeds", bounds[0])
	}
	var trials []*trial
	for seed := first; seed <= last; seed++ {
		t := &trial{name: fmt.Sprint(bounds[1], seed)}
		switch bounds[1] {
		case "asking-":
			t.script = withAskingOperator(draw(seed))
		case "repeats-":
			t.script = drawRepeats(seed)
		case "keys-":
			t.script = drawKeys(seed)
		default:
			t.script = draw(seed)
		}
		if t.script != nil {
			trials = append(trials, t)
		}
	}
	return trials, nil
}
