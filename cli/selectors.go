package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"kafsck/cli/console"
	"kafsck/cli/dump"
	"kafsck/cli/exportrun"
	"kafsck/cli/input"
	"kafsck/cli/place"
	"kafsck/cli/request"
	"kafsck/internal/exit"
)

// addSelectorFlags adds the flags with which dump, grep, stats and export choose records.
func addSelectorFlags(f *pflag.FlagSet, s *dump.Selectors) {
	addFilterFlags(f)
	f.Var(&brokerSelector{selected: (*brokerIDsFlag)(&s.Brokers)}, "broker", "only the records of the broker with this `ID`; ID=PATH gives an id to a directory without meta.properties (repeatable)")
	f.Var(&s.Offsets, "offsets", "only offsets `A..B` (inclusive); also A.., ..B or N")
	f.Var(&s.Times, "times", "only timestamps `A..B`: dates, times, or seconds or milliseconds since 1970")
	f.Var(&s.Epochs, "epochs", "only leader epochs `A..B` (inclusive); also A.., ..B or N")
	f.StringArrayVar(&s.Keys, "key", nil, "only records with this `KEY`, as it is printed, or as a number or UUID (repeatable)")
	f.Var(&s.Where, "where", "only what matches `EXPR`, such as 'value.total > 100'")
	f.Var(&s.First, "first", "only the first `N` records of each log")
	f.Var(&s.Last, "last", "only the last `N` records of each log")
	f.BoolVar(&s.Committed, "committed", false, "only what a read_committed consumer gets")
	f.BoolVar(&s.Lost, "lost", false, "only records that are missing from the leader's log but survive in a copy")
}

// brokerSelector is --broker with both of its meanings.
type brokerSelector struct {
	input.BrokerFlag
	selected *brokerIDsFlag
}

func (f *brokerSelector) Set(s string) error {
	if strings.Contains(s, "=") {
		return f.BrokerFlag.Set(s)
	}
	return f.selected.Set(s)
}

// completeSelectors resolves the selectors that depend on each other or on the inputs.
func completeSelectors(ctx context.Context, a *console.App, r *request.Request, s *dump.Selectors) error {
	for _, key := range s.Keys {
		if key != strings.TrimSpace(key) && !a.Quiet { // It may be meant, so it is not removed.
			a.Complain("warning: --key %q begins or ends with white space, which must match too", key)
		}
	}
	if err := s.Check(); err != nil {
		return err
	}
	return s.Times.FindDay(ctx, a, r.Paths, &r.Input)
}

// prepareSearch completes the options of dump, grep and stats, and returns the paths to read.
func prepareSearch(ctx context.Context, a *console.App, r *request.Request, opt *dump.Options) ([]string, error) {
	opt.Input = r.Input
	if r.Folder != nil {
		opt.InFolder = true
		opt.Earlier = r.Folder.Earlier()
	}
	if err := completeSelectors(ctx, a, r, &opt.Selectors); err != nil || !opt.Lost {
		return r.Paths, err
	}
	if slices.ContainsFunc(r.Paths, input.IsPipe) {
		return nil, exit.Usagef("--lost compares replicas, so it cannot read a pipe").Hint("give the log directories")
	}
	finder := place.Finder{Opener: a.Opener}
	dirs, _ := finder.Directories(r.TypedPaths(), place.AnySegment)
	lost := r.For("export", dirs...)
	lost.Lost = true
	for _, s := range r.Repeated() {
		if err := lost.State(s.Flag, s.Value); err != nil {
			return nil, err
		}
	}
	if err := findLost(ctx, a, lost, opt); err != nil || !slices.Equal(dirs, r.Paths) {
		return r.Paths, err
	}
	opt.Input = lost.Input // the files of kafsck prestart lie beside a named partition
	return lost.Unfiltered().Paths, nil
}

// findLost asks export which records are lost, so that the commands cannot disagree.
func findLost(ctx context.Context, a *console.App, r *request.Request, opt *dump.Options) error {
	opt.LostRecords = dump.LostRecords{}
	quiet := silenced(a)
	quiet.Stderr = a.Stderr
	quiet.Verb = []string{r.Verb}
	quiet.Compares = true
	if err := r.Open(quiet); err != nil {
		return err
	}
	o := &exportOptions{Options: exportrun.Options{Selectors: dump.Selectors{Lost: true, Committed: opt.Committed}, Only: opt.LostRecords.Add}}
	var limits []string
	o.Limits = func(lines []string) { limits = lines }
	err := runExport(ctx, quiet, r, o)
	if len(limits) > 0 && !a.Quiet {
		fmt.Fprintln(a.Stderr, strings.Join(limits, "\n"))
	}
	opt.MayMissLost = len(limits) > 0 || quiet.Bits != 0
	a.Bits |= quiet.Bits & exit.Incomplete
	if quiet.Bits&exit.Findings != 0 && !a.Quiet {
		a.Complain("note: some lost records are damaged or in no copy; %s lists them", r.Command("loss"))
	}
	return err
}
