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
	"strconv"
	"strings"
	"sync/atomic"
)

type options struct {
	program, shapes, out string
	jobs                 int
	shrink, store        bool
}

// fixed names the histories of .ci/run, whose outcomes are stored: these seeds, and the scripts in these folders.
const (
	fixed        = "fixed"
	fixedSeeds   = "1-100"
	fixedScripts = "testdata/[km]*/*.txt"
)

var (
	seedRange  = regexp.MustCompile(`^(\d+)(?:-(\d+))?$`)
	shapeNames = regexp.MustCompile(`^(all|one|complete|no-metadata|bundles|quick|renamed|newest|without-[1-4]|regenerated|loop)$`)
)

func main() {
	var o options
	flag.StringVar(&o.program, "kafsck", "", "test this `program` instead of the work tree")
	flag.StringVar(&o.shapes, "shapes", "one", "all, one (the complete history, one other shape and the loop), or the name of a shape")
	flag.StringVar(&o.out, "out", "", "keep each history in this `folder`")
	flag.IntVar(&o.jobs, "jobs", 2, "how many histories to play at a time")
	flag.BoolVar(&o.shrink, "shrink", false, "reduce each history to the events that its first failure needs; see them with -out")
	flag.BoolVar(&o.store, "store", false, "write the outcomes of the fixed histories to "+outcomesFile)
	flag.Parse()
	log.SetFlags(0)
	storesOthers := o.store && (strings.Join(flag.Args(), " ") != fixed || o.shrink)
	hasBadFlag := o.jobs < 1 || !shapeNames.MatchString(o.shapes) || storesOthers
	if flag.NArg() == 0 || hasBadFlag {
		flag.PrintDefaults()
		log.Fatal("usage: run.sh [FLAG...] fixed|SEED|FIRST-LAST|SCRIPT...")
	}
	if err := run(flag.Args(), o); err != nil {
		log.Fatal(err)
	}
}

func run(args []string, o options) error {
	known, err := readLines("known.txt")
	if err != nil {
		return err
	}
	trials, err := allTrials(args)
	if err != nil {
		return err
	}
	stored := outcomes{}
	if !o.store && !o.shrink {
		if stored, err = readOutcomes(); err != nil {
			return err
		}
	}
	var unexpected, better atomic.Int64
	err = sweep(trials, o, func(t *trial) {
		better.Add(int64(stored.compare(t)))
		unexpected.Add(int64(printFailures(t, known)))
	})
	if err == nil && o.store {
		err = writeOutcomes(trials)
	}
	if err != nil {
		return err
	}
	printTables(trials)
	if better.Load() > 0 {
		fmt.Printf("\n%d outcomes are better than the stored ones. Keep them with: run.sh -store fixed\n", better.Load())
	}
	if unexpected.Load() > 0 {
		return fmt.Errorf("%d failures are not in known.txt", unexpected.Load())
	}
	return nil
}

func allTrials(args []string) (trials []*trial, err error) {
	for _, arg := range args {
		more, err := trialsOf(arg)
		if err != nil {
			return nil, err
		}
		trials = append(trials, more...)
	}
	return trials, nil
}

// trialsOf resolves a seed, a range of seeds, the path of a script, or the fixed histories.
func trialsOf(arg string) ([]*trial, error) {
	if arg == fixed {
		scripts, err := filepath.Glob(fixedScripts)
		if err != nil {
			return nil, err
		}
		return allTrials(append(scripts, fixedSeeds))
	}
	bounds := seedRange.FindStringSubmatch(arg)
	if bounds == nil {
		script, err := readLines(arg)
		return []*trial{{name: strings.TrimSuffix(filepath.Base(arg), ".txt"), script: script}}, err
	}
	first, errFirst := strconv.ParseUint(bounds[1], 10, 63)
	last, errLast := strconv.ParseUint(cmp.Or(bounds[2], bounds[1]), 10, 63)
	if errors.Join(errFirst, errLast) != nil || first > last {
		return nil, fmt.Errorf("%s is no range of seeds", arg)
	}
	var trials []*trial
	for seed := first; seed <= last; seed++ {
		trials = append(trials, &trial{name: fmt.Sprint(seed), script: draw(seed)})
	}
	return trials, nil
}
