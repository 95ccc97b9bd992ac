package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"kafsck/broker"
	"kafsck/broker/clusterstate"
	"kafsck/cli/console"
	"kafsck/cli/input"
	"kafsck/cli/request"
	"kafsck/cli/usage"
	"kafsck/format/archive"
	"kafsck/incident/model"
	"kafsck/internal/exit"
	"kafsck/internal/parse"
	"kafsck/report/page"
	"kafsck/verdict"
)

type usageOptions struct {
	level  levelFlag
	at     momentFlag
	set    settingsFlag
	moveTo string
	moves  bool // --move-to was typed, even if empty
}

// momentFlag is --at: a time, or a distance from the present.
type momentFlag struct {
	ms       int64
	absolute bool
}

func (f *momentFlag) String() string { return "" }
func (f *momentFlag) Type() string   { return "TIME" }

func (f *momentFlag) Set(s string) error {
	s = strings.TrimSpace(s)
	if strings.HasPrefix(s, "+") || strings.HasPrefix(s, "-") {
		if d, err := parse.Duration(strings.TrimPrefix(s, "+")); err == nil {
			*f = momentFlag{ms: d.Milliseconds()}
			return nil
		}
	} else if span, err := parse.Time(s); err == nil && span.First >= 0 {
		*f = momentFlag{ms: span.First, absolute: true}
		return nil
	}
	return errors.New("want a time such as 2026-11-30T10:00Z, or a distance from now such as +3d")
}

func (f *momentFlag) from(nowMs int64) int64 {
	if f.absolute {
		return f.ms
	}
	return nowMs + f.ms
}

// settingsFlag is --set NAME=VALUE, repeatable. It takes lists as kafka-configs.sh --add-config does.
type settingsFlag map[string]string

func (f *settingsFlag) String() string { return "" }
func (f *settingsFlag) Type() string   { return "NAME=VALUE" }

func (f *settingsFlag) Set(s string) error {
	var items []string
	for part := range strings.SplitSeq(s, ",") {
		if n := len(items); n > 0 && !strings.Contains(part, "=") {
			items[n-1] += "," + strings.TrimSpace(part)
		} else {
			items = append(items, part)
		}
	}
	for _, item := range items {
		name, value, ok := strings.Cut(item, "=")
		if !ok {
			return errors.New("want NAME=VALUE, such as retention.ms=86400000")
		}
		name, value = strings.TrimSpace(name), strings.Trim(value, " \t[]")
		if err := clusterstate.Validate(name, value); err != nil {
			return err
		}
		if *f == nil {
			*f = settingsFlag{}
		}
		if earlier, set := (*f)[name]; set && earlier != value {
			return fmt.Errorf("%s is already set to %s", name, earlier)
		}
		(*f)[name] = value
	}
	return nil
}

// check refuses a setting that the cluster would not take. A release that the user has not named is a guess, so the
// oldest possible one must then refuse it too.
func (f settingsFlag) check(cl *model.Cluster, v broker.Version, named bool) error {
	for _, name := range slices.Sorted(maps.Keys(f)) {
		want, oldest := clusterstate.Refusal(v, name, f[name]), cl.OldestRelease()
		switch {
		case named && !clusterstate.Knows(v, name):
			return exit.Usagef("--set: Kafka %s has no topic setting %s", v, name)
		case want != "" && (named || !clusterstate.Knows(oldest, name) || clusterstate.Refusal(oldest, name, f[name]) != ""):
			return exit.Usagef("--set: Kafka %s requires %s to be %s, not %q", v, name, want, f[name])
		}
	}
	return nil
}

func newUsageCommand(a *console.App) *cobra.Command {
	o := &usageOptions{level: levelFlag(page.LevelFiles)}
	cmd := &cobra.Command{
		Use:   "usage PATH...",
		Short: "Show what fills the disks, what retention will delete, and how to free space",
		Long: `Show the bytes on each disk by topic and kind of file, what the next check of
retention deletes, and why the other segments stay. It ends with the safe ways to
free space, each with its command and its cost.

Only file sizes, small files and the ends of indexes are read, so it is quick, and
works on a running broker and on bundles. Settings come from the cluster metadata
and from --server-properties. Any other setting is named as assumed.

If a full disk has stopped the broker, it ends with the steps to get it started.
They use --move-to, which prints a shell script that moves leftovers and due
segments to another disk. Pipe it to sh to run it.` + pathHelp + exitHelp(
			"0  retention and compaction work as configured, whether or not segments are due",
			"1  a disk is full, a fault blocks retention or dates segments to 1970, or a broker is close to vm.max_map_count",
			"2  something could not be read or evaluated (3: both)",
			"4  --move-to was refused because the broker is running"),
		Example: `  kafsck usage --server-properties server.properties /var/lib/kafka/data
  kafsck usage --topic orders --set retention.ms=86400000 /var/lib/kafka/data
  kafsck usage --at +3d copies/
  kafsck usage --level records --topic customers copies/
  kafsck usage --move-to /mnt/spare /var/lib/kafka/data | sh`,
		Args: needPaths,
		RunE: func(cmd *cobra.Command, args []string) error {
			o.moves = cmd.Flags().Changed("move-to")
			return runVerb(a, cmd, args, o, runUsage)
		},
	}
	f := cmd.Flags()
	addInputFlags(f)
	f.Var(new(input.FileList), "server-properties", "read the brokers' settings for retention and compaction from this `FILE` (repeatable)")
	f.Var(&o.at, "at", "evaluate retention at this `TIME`, such as 2026-11-30T10:00Z or +3d (default: now)")
	f.Var(&o.set, "set", "show what this topic setting would delete, such as retention.ms=86400000 (repeatable)")
	f.Var(&o.level, "level", "how deeply to read: \"files\" or \"records\"; \"records\" reads compacted logs to show what compaction would free")
	addKafkaFlag(f, "write commands for this `RELEASE` of Kafka, such as 2.8 (default: what the inputs show, else "+broker.Latest.String()+")")
	f.StringVar(&o.moveTo, "move-to", "", "print a script that moves a stopped broker's unneeded files to `DIR`")
	addCommandConfigFlag(f)
	f.Bool(fullFlag, false, "show every disk, topic, replica and way to free space")
	return cmd
}

func runUsage(ctx context.Context, a *console.App, r *request.Request, o *usageOptions) error {
	opt := usage.Options{CommandConfig: r.CommandConfig, Set: o.set, Named: r.Input.Topics,
		Records: page.Level(o.level) == page.LevelRecords, Selects: r.Input.Selects,
		Release: func(cl *model.Cluster) broker.Version {
			v, _ := cl.ReleaseFor(r.KafkaOrLatest(), r.NamesKafka())
			return v
		}}
	c, how, err := loadInputs(ctx, a, r)
	if err != nil {
		return err
	}
	opt.NamedPartitions = r.Input.PartitionPatterns()
	s, err := openCase(ctx, a, r, c, &r.Input, how)
	if err != nil {
		return err
	}
	defer s.close()
	opt.NowMs = presentMs(c)
	opt.AtMs = o.at.from(opt.NowMs)
	target, err := o.moveTarget(a, &opt)
	if err != nil {
		return err
	}
	defer noteDemoDate(a, c)
	for _, cl := range s.inc.Clusters {
		if err := o.set.check(cl, opt.Release(cl), r.NamesKafka()); err != nil {
			return err
		}
	}
	opt.Again, opt.Progress = s.paths.Again, s.progress.Add
	survey, err := usage.Survey(ctx, s.inc, opt)
	if s.progress.Finish(); err != nil {
		return finishError(ctx, err)
	}
	s.notUsed(survey.Errors)
	if target != "" {
		script, err := survey.MoveScript(target)
		if s.explainErrors(); err != nil {
			return err
		}
		_, err = io.WriteString(a.Stdout, script)
		return finishError(ctx, err)
	}
	a.Fail(verdict.StatusOf(survey.NeedsAttention(), false))
	if a.JSON {
		j := a.JSONWriter("usage")
		j.Notes(s.c.Notes)
		j.Errors(s.errors())
		survey.WriteJSON(j)
		survey.Count(&s.scope)
		return s.endJSON(ctx, j, false)
	}
	if s.explainErrors(); a.Quiet {
		return nil
	}
	lines := survey.Text(usage.View{Full: s.paths.Full, ByReplica: s.paths.Proof, Typed: s.paths.Typed, Notes: s.paths.Newer, Unread: len(s.errors())})
	_, err = io.WriteString(a.Stdout, strings.Join(lines, "\n")+"\n")
	return finishError(ctx, err)
}

// moveTarget checks --move-to and returns its real path, or "" without the flag.
func (o *usageOptions) moveTarget(a *console.App, opt *usage.Options) (string, error) {
	dir := o.moveTo
	switch info, err := os.Stat(dir); {
	case !o.moves:
		return "", nil
	case a.JSON || a.Quiet:
		return "", exit.Usagef("--move-to prints a script, and cannot be combined with --json or --quiet")
	case opt.AtMs > opt.NowMs:
		return "", exit.Usagef("--move-to cannot be combined with an --at in the future: those segments are not due yet")
	case err != nil || !info.IsDir():
		return "", exit.Usagef("--move-to %s: there is no such directory", dir).Hint("name an existing directory on another disk")
	}
	return archive.RealPath(dir)
}
