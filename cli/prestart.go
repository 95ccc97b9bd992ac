package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"kafsck/cli/console"
	"kafsck/cli/input"
	"kafsck/cli/prestart"
	"kafsck/internal/exit"
	"kafsck/internal/parse"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/repair/plan"
	"kafsck/report/page"
	"kafsck/verdict/runbook"
)

const prestartVerb = "prestart"

func newPrestartCommand(a *console.App) *cobra.Command {
	o := prestart.Options{Timeout: 30 * time.Second}
	cmd := &cobra.Command{
		Use:   prestartVerb + " {LOGDIR... | SERVER.PROPERTIES}",
		Short: "Keep the records that a broker's start can truncate",
		Long: `Run this before every start of a broker, as the broker's user. It copies the ends
of the logs that the start can truncate into a private file prestart-*.kafsck in
each log directory. The verdict, loss, export --lost, grep, the browser and recover
read these files without a flag.

It keeps a log's end after an unclean stop, while another replica is outside the
ISR, and whenever the node's metadata cannot tell, as with ZooKeeper. Of any other
replicated log it keeps the last minute, and copies at most 256 MiB for that. What
this broker wrote while it was alone in the ISR comes first, with the .deleted
segments of a truncation. All files take at most 5% of the free space. Without
--max-size, a run copies at most 1 GiB of other records; it clones where it can.

It removes an earlier file once it has proof that the start has truncated nothing
of it, and otherwise shrinks it to the truncated batches. If a producer is known
to have lost those, they stay until you delete the file. Others stay for 30 days,
and then for as long as their topic would have them, unless the room is needed.
On a running broker it only removes and shrinks.

--repair also repairs checkpoints and indexes on which Kafka would fail or delete
records. It changes no .log file and makes no choice. The time limit never
interrupts a repair, and kafsck repair undo reverts it until the broker starts.` + exitHelp(
			"0 always, so that the broker starts; it prints what it could not keep"),
		Example: `  kafsck prestart --repair /etc/kafka/server.properties
  kafsck prestart /data1/kafka /data2/kafka`,
		Args: needArgs(1<<16, "the broker's log directories, or the server.properties that names them"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("out") && o.Out == "" {
				return exit.Usagef("--out needs the name of a folder")
			}
			dirs, files, failed := input.LogDirsOf(a, args)
			o.Properties = files
			o.Version = version()
			o.Command = slices.Concat([]string{"kafsck", prestartVerb, "--repair"}, dirs)
			r := prestart.Run(cmd.Context(), dirs, o)
			r.Errors = append(failed, r.Errors...)
			a.Committed(cmd.Context())
			printPrestart(a, r, o, args)
			return nil
		},
	}
	f := cmd.Flags()
	f.BoolVar(&o.Repair, "repair", false, "also repair checkpoints and indexes that would stop the start or delete records")
	f.StringVar(&o.Out, "out", "", "keep the files in this existing `FOLDER` instead of the log directories")
	f.Func("max-size", "all files together take at most `SIZE`, and a new one half of what is left", func(s string) error {
		o.MaxBytes = new(int64)
		return setBytes(o.MaxBytes)(s)
	})
	f.Func("timeout", "finish the files after this `DURATION` (default 30s)", func(s string) (err error) {
		if o.Timeout, err = parse.Duration(s); err != nil || o.Timeout <= 0 {
			return errors.New("want a duration such as 30s or 2m")
		}
		return nil
	})
	return cmd
}

type prestartLine struct {
	Type      string             `json:"type"` // "prestart"
	Running   bool               `json:"running"`
	Kept      []prestartFile     `json:"kept"`
	Unchanged int                `json:"unchanged"`
	Removed   []string           `json:"removed"`
	Earlier   []string           `json:"earlier"`
	Shrunk    []string           `json:"shrunk"`
	Repaired  []string           `json:"repaired"`
	Effects   []plan.Effect      `json:"effects,omitempty"`
	Short     []prestartShortLog `json:"short"`
	Complete  bool               `json:"complete"`
}

type prestartShortLog struct {
	Partition     string `json:"partition"`
	End           int64  `json:"end"`
	HighWatermark int64  `json:"highWatermark"`
}

type prestartFile struct {
	File    string `json:"file"`
	Logs    int    `json:"logs"`
	Bytes   int64  `json:"bytes"`
	LeftOut int    `json:"leftOut"`
}

func prestartLineOf(r *prestart.Result) prestartLine {
	line := prestartLine{Type: prestartVerb, Complete: r.IsComplete(), Running: r.Running, Kept: []prestartFile{}, Short: []prestartShortLog{}, Unchanged: r.Unchanged,
		Removed: append([]string{}, r.Removed...), Earlier: append([]string{}, r.Earlier...),
		Shrunk: append([]string{}, r.Shrunk...), Repaired: append([]string{}, r.Repaired...), Effects: r.Returning}
	for _, k := range r.Kept {
		line.Kept = append(line.Kept, prestartFile{File: k.File, Logs: k.Logs, Bytes: k.Bytes, LeftOut: k.LeftOut})
	}
	for _, l := range r.Short {
		line.Short = append(line.Short, prestartShortLog(l))
	}
	return line
}

func describeShortLogs(logs []prestart.ShortLog) string {
	var names []string
	for _, l := range logs {
		names = append(names, l.Partition+" ("+words.Offsets(l.End, l.HighWatermark)+")")
	}
	return words.Count(len(logs), "log ends below its high watermark", "logs end below their high watermarks") +
		", so these committed records are lost unless another replica has them: " + words.Few(names, 3)
}

// describeShortfall names the limit that a run has hit, and the command that lifts it.
func describeShortfall(s *prestart.Shortfall, o prestart.Options, args []string) string {
	cause, command := liftLimit(s, o, args)
	return cause + words.Prefixed(". Before the start, run: ", command)
}

// liftLimit returns those two parts. The command is "" if no limit is the cause.
func liftLimit(s *prestart.Shortfall, o prestart.Options, args []string) (cause, command string) {
	out := o.Out
	flags := []string{"--max-size", fmt.Sprint(s.MaxBytes()>>30+1, "GiB")}
	cause = "the size limit was reached, and at least " + words.Bytes(s.Bytes) + " are needed"
	switch s.Cause {
	case prestart.Failure:
		return "some ends are missing (" + s.Error + "). Remove that cause and run this again, or give kafsck the other replicas before the start", ""
	case prestart.Timeout:
		cause = "the time limit was reached"
		flags = append(flags, "--timeout", max(10*o.Timeout, time.Minute).String())
	case prestart.FreeSpace:
		cause = "the files may take only 5 % of the free space, and at least " + words.Bytes(s.Bytes) + " are needed. OTHER_DISK is a folder with over " + words.Bytes(s.FreeBytes()) + " free"
		out = "OTHER_DISK"
	}
	if out != "" {
		flags = append(flags, "--out", out)
	}
	return cause, runbook.OnPaths(args...)(prestartVerb, flags...)
}

// printPrestart ignores a failed write, which must not fail the start.
func printPrestart(a *console.App, r *prestart.Result, o prestart.Options, args []string) {
	if a.JSON {
		j := a.JSONWriter(prestartVerb)
		j.Errors(r.Errors)
		j.Line(prestartLineOf(r))
		j.Summary(&page.Scope{Errors: len(r.Errors)}, 0, false)
		return
	}
	a.ComplainAll(r.Errors)
	var said []string
	for _, k := range r.Kept {
		if k.Logs == 0 {
			said = append(said, "kept only the high watermarks in "+k.File)
			continue
		}
		said = append(said, fmt.Sprintf("kept the %s of %s in %s (%s%s)", words.If(k.IsSetAside, "truncated segments", "end"), words.Quantity(k.Logs, "log"), k.File, words.Bytes(k.Bytes),
			words.When(k.LeftOut > 0, "; less than the start can truncate for "+words.Quantity(k.LeftOut, "log"))))
	}
	switch {
	case r.Running:
		said = append(said, "the broker is running, so nothing is kept")
	case r.Unchanged > 0:
		said = append(said, "an earlier file has the end of "+words.Quantity(r.Unchanged, "unchanged log"))
	case len(said) == 0:
		said = append(said, words.If(len(r.Errors) > 0, "kept nothing", "nothing to keep"))
	}
	if o.Out != "" && len(r.Kept)+r.Unchanged > 0 {
		said = append(said, "collect and recover do not look in "+o.Out+", so after an incident copy its files into a log directory first")
	}
	if needless := len(r.Removed) - r.Evicted; needless > 0 {
		said = append(said, "removed "+words.Count(needless, "file that is", "files that are")+" no longer needed")
	}
	if r.Evicted > 0 {
		said = append(said, "to make room, removed "+words.Quantity(r.Evicted, "old file")+" with records that were never committed")
	}
	if len(r.Shrunk) > 0 {
		said = append(said, "shrank "+words.Quantity(len(r.Shrunk), "file")+" to what is still needed")
	}
	if len(r.Earlier) > 0 {
		said = append(said, words.Count(len(r.Earlier), "earlier file stays", "earlier files stay"))
	}
	if r.IsComplete() {
		said = append(said, runbook.AllKept)
	} else if r.IsIncomplete {
		said = append(said, describeShortfall(&r.Shortfall, o, args))
	}
	fmt.Fprintln(a.Output(), "kafsck prestart:", visible.Escape(strings.Join(said, "; ")))
	if len(r.Short) > 0 {
		fmt.Fprintln(a.Output(), "kafsck prestart:", visible.Escape(describeShortLogs(r.Short)))
	}
	if len(r.Repaired) > 0 {
		fmt.Fprintln(a.Output(), "kafsck prestart: repaired", visible.Escape(words.Few(r.Repaired, 3)))
	}
	for _, effect := range (&plan.Action{Effects: r.Returning}).EffectsSaid() {
		fmt.Fprintln(a.Output(), "kafsck prestart:", visible.Escape(effect))
	}
}
