// Command histories has Kafka's own classes write random histories of a partition, and checks kafsck's answers against
// the truth about each record. README.md describes it, and run.sh runs it.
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
	shrink               bool
}

var (
	seedRange  = regexp.MustCompile(`^(\d+)(?:-(\d+))?$`)
	shapeNames = regexp.MustCompile(`^(all|one|complete|no-metadata|bundles|quick|renamed|newest|without-[1-4]|regenerated)$`)
)

func main() {
	var o options
	flag.StringVar(&o.program, "kafsck", "", "test this `program` instead of the work tree")
	flag.StringVar(&o.shapes, "shapes", "all", "all, one (the complete history and one other shape), or the name of a shape")
	flag.StringVar(&o.out, "out", "", "keep each history in this `folder`")
	flag.IntVar(&o.jobs, "jobs", 2, "how many histories to play at a time")
	flag.BoolVar(&o.shrink, "shrink", false, "reduce each history to the events that its first failure needs; see them with -out")
	flag.Parse()
	log.SetFlags(0)
	if flag.NArg() == 0 || o.jobs < 1 || !shapeNames.MatchString(o.shapes) {
		flag.PrintDefaults()
		log.Fatal("usage: run.sh [FLAG...] SEED|FIRST-LAST|SCRIPT...")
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
	var trials []*trial
	for _, arg := range args {
		more, err := trialsOf(arg)
		if err != nil {
			return err
		}
		trials = append(trials, more...)
	}
	var unexpected atomic.Int64
	err = sweep(trials, o, func(t *trial) { unexpected.Add(int64(printFailures(t, known))) })
	if err != nil {
		return err
	}
	printTable(trials)
	if unexpected.Load() > 0 {
		return fmt.Errorf("%d failures are not in known.txt", unexpected.Load())
	}
	return nil
}

// trialsOf resolves a seed, a range of seeds or the path of a script.
func trialsOf(arg string) ([]*trial, error) {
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
