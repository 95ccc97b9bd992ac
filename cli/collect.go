package cli

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"kafsck/cli/collect"
	"kafsck/cli/console"
	"kafsck/cli/input"
	"kafsck/cli/place"
	"kafsck/cli/request"
	"kafsck/format/bundle"
	"kafsck/internal/exit"
	"kafsck/internal/parse"
)

// defaultTail is how much of each log --with-records saves.
const defaultTail = 16 << 20

type collectOptions struct {
	collect.Options
	out, missing, tails      string
	missingGiven, tailsGiven bool // even if empty
	withRecords              bool
	leaders                  request.LeaderIDs
}

func newCollectCommand(a *console.App) *cobra.Command {
	o := &collectOptions{}
	cmd := &cobra.Command{
		Use:   "collect LOGDIR... --out FILE",
		Short: "Verify a broker's disks in place and write a small bundle",
		Long: `Read and verify the log directories of one broker, and write a small bundle that
you can give as a PATH instead of the directories. The bundle has file listings,
checkpoints, metadata, findings, fingerprints, and details of the end of each log.
It has no keys, values or credentials unless you ask for records. The broker may
be running.

On a ZooKeeper server, give its dataDir and dataLogDir. The bundle then has Kafka's
brokers, topics and leaders, but no credentials and no data of other applications.

After an interrupt, the same command resumes from FILE.partial.

After a crash or an unclean election, kafsck prints a command with --tails. It
fetches the records that some replica lacks, and all else that the export and the
plan need. Put that second bundle next to the first.` + exitHelp(
			"0 the bundle was written; run kafsck on it for a verdict",
			"2 something could not be read (the bundle lists it), records of --tails are gone, or the bundle could not be written",
			"4 FILE exists, or is inside a LOGDIR"),
		Example: `  kafsck collect --quick /var/lib/kafka/data --out broker-1.kafsck
  ssh broker-2 kafsck collect /data1 /data2 --since 2h --out - > broker-2.kafsck
  kafsck broker-*.kafsck`,
		Args: needPaths,
		RunE: func(cmd *cobra.Command, args []string) error {
			o.missingGiven, o.tailsGiven = cmd.Flags().Changed("missing"), cmd.Flags().Changed("tails")
			return runCollect(cmd.Context(), a, args, o)
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.out, "out", "", "write the bundle to the new `FILE`; \"-\" means standard output")
	f.BoolVar(&o.Quick, quickFlag, false, "read only the end of each log and its leader changes; damage elsewhere goes unseen")
	f.Func("since", "read only segments written since `TIME`: a date, or a duration such as 2h", func(s string) (err error) {
		o.SinceMs, err = parseSince(s, time.Now())
		return err
	})
	f.Func("rate", "read at most `SIZE` per second, such as 100MiB", func(s string) error { return setBytes(&o.Rate)(strings.TrimSuffix(s, "/s")) })
	f.BoolVar(&o.withRecords, "with-records", false, "also save the last records of each log and those of .deleted files, for export --lost")
	f.Func("tail", "with --with-records: save this `SIZE` from the end of each log (default 16MiB)", setBytes(&o.TailBytes))
	f.Func("detail", "use about `SIZE` for the details of each log (default 16KiB to 256KiB, depending on the number of logs)", setBytes(&o.Detail))
	f.Var(&o.Whole, "whole", "hash every record of these topics or partitions (repeatable)")
	for detail, what := range map[bundle.Detail]string{bundle.Batches: "batch headers", bundle.Hashes: "record hashes", bundle.Records: "records"} {
		f.Func(detail.String(), "fetch only the "+what+" of a `RANGE`, such as orders-0:1000-1999 (repeatable)", func(s string) error {
			r, err := collect.ParseRequest(s, detail)
			o.Ranges = append(o.Ranges, r)
			return err
		})
	}
	f.StringVar(&o.missing, "missing", "", "fetch only the details that an earlier run needs from this broker; `FILE` is the --json output of that run")
	f.StringVar(&o.tails, "tails", "", "fetch only what a recovery needs from this broker, according to the bundles or the incident in `DIR`")
	f.Var(&o.leaders, "leader", "with --tails: treat this broker as the leader regardless of the metadata, such as orders-0=2 (repeatable)")
	return cmd
}

func runCollect(ctx context.Context, a *console.App, paths []string, o *collectOptions) error {
	paths, err := input.FromProperties(a, paths)
	if err != nil {
		return err
	}
	paths, _ = new(place.Finder).Directories(paths, place.AllEntries)
	o.Supplement = len(o.Ranges) > 0 || o.missingGiven || o.tailsGiven
	switch {
	case o.out == "":
		return exit.Usagef("collect needs --out FILE, or \"--out -\" for standard output")
	case o.out == collect.Stdout && a.JSON:
		return exit.Usagef("\"--out -\" and --json both write to standard output; give one of them")
	case o.out == collect.Stdout && console.IsTerminal(a.RawOut):
		return exit.Usagef("\"--out -\" would write a bundle to a terminal").Hint("redirect it to a file; run ssh or kubectl exec without -t")
	case len(o.leaders) > 0 && !o.tailsGiven:
		return exit.Usagef("--leader needs --tails; other collections do not depend on the leader")
	case o.TailBytes > 0 && !o.withRecords:
		return exit.Usagef("--tail needs --with-records")
	case o.Supplement && (o.withRecords || o.SinceMs != 0 || o.Detail > 0 || len(o.Whole) > 0):
		return exit.Usagef("--batches, --hashes, --records, --missing and --tails fetch only ranges; leave out --with-records, --since, --detail and --whole")
	case o.withRecords && o.TailBytes == 0:
		o.TailBytes = defaultTail
	}
	if o.missingGiven {
		if err := readMissing(a, o.missing, &o.Options); err != nil {
			return exit.Usagef("--missing %s: %v", o.missing, err)
		}
	}
	if o.tailsGiven {
		if err := readTails(ctx, a, o.tails, o.leaders, &o.Options); err != nil {
			return err
		}
	}
	// A supplement reads only its ranges anyway, so a script may pass --quick to every collection.
	o.Quick, o.QuickProbeBytes = o.Quick && !o.Supplement, quickProbeBytes()
	return collect.Run(ctx, a, paths, o.out, o.Options)
}

func readMissing(a *console.App, name string, o *collect.Options) error {
	f, err := input.OpenSide(a, name)
	if err != nil {
		return err
	}
	defer f.Close()
	list, err := collect.ReadRequests(f)
	o.Ranges = append(o.Ranges, list...)
	return err
}

func setBytes(to *int64) func(string) error {
	return func(s string) error {
		n, err := parse.Size(s)
		if err == nil && !(1<<10 <= n && n <= 1<<50) {
			err = errors.New("want a size from 1KiB to 1PiB, with a unit")
		}
		*to = int64(n)
		return err
	}
}

func parseSince(s string, now time.Time) (ms int64, err error) {
	const oldest = 1e12 // the year 2001; a smaller count of seconds is meant as a duration
	if at, err := parse.Time(s); err == nil && at.First >= oldest {
		if at.First > now.UnixMilli() {
			return 0, errors.New("that is in the future; a time without a zone is UTC")
		}
		return at.First, nil
	}
	if d, err := parse.Duration(s); err == nil && d > 0 {
		return now.Add(-d).UnixMilli(), nil
	}
	return 0, errors.New("want a time such as 2026-03-01T14:00Z, or a duration such as 2h")
}
