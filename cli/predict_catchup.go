package cli

import (
	"context"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"kafsck/broker"
	"kafsck/cli/console"
	"kafsck/cli/request"
	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/predict"
	"kafsck/internal/exit"
	"kafsck/internal/parse"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/report"
	"kafsck/report/restart"
	"kafsck/verdict"
)

type catchupOptions struct {
	follower       int32
	followerGiven  bool
	throttle       rateFlag
	leaderThrottle rateFlag
	moveThrottle   rateFlag
	write          writeRateFlag
	deleteDelay    time.Duration
	all            bool
}

func newPredictCatchupCommand(a *console.App) *cobra.Command {
	o := &catchupOptions{}
	cmd := &cobra.Command{
		Use:   "catchup PATH...",
		Short: "Estimate the time and disk space that a returning broker needs",
		Long: `Predict how returning followers catch up. A follower resumes at its log end, unless
that is below the leader's log start; then it is rebuilt. kafsck shows how many bytes
each follower discards and fetches, how long this takes under a throttle while new
data arrives, and the peak disk use (old segments stay until the file delete delay
is over). A -future directory is a move between a broker's disks, which has its own
throttle.

The leader comes from the metadata. If there is none, kafsck says that it guesses
the first eligible replica, or without metadata the one with the newest epoch.

A RATE is in bytes per second: 50MiB, 1.5GB/s, 1048576. All partitions of a broker
share its throttle as a follower (--throttle) and as a leader (--leader-throttle),
and the slower side decides. New data count against it, even in partitions that have
caught up. The network or the disks may be slower still. Without these flags, the
throttles in the metadata apply.

Records that a follower discards and its leader lacks are lost. They are reported
first, with whether they were committed. Nothing is changed.` + pathHelp + exitHelp(
			"0  every follower is in sync, or resumes at its log end",
			"1  a follower discards data, is rebuilt, gets stuck, or may never catch up",
			"2  something could not be read, or a leader's log is not among the inputs (3: both)"),
		Example: `  kafsck predict catchup --throttle 50MiB/s copies/
  kafsck predict catchup --follower 3 --throttle 50MiB --write-rate 8MB copies/
  kafsck predict catchup --follower 3 --leader orders-0=2 copies/broker-2 copies/broker-3

  1 TiB to fetch takes ` + words.Duration(tebibyteSeconds(1)) + ` at 1 MiB/s, and ` + words.Duration(tebibyteSeconds(50)) + ` at 50 MiB/s. While
  producers write 25 MiB/s to the same partitions, it takes ` + words.Duration(tebibyteSeconds(50-25)) + ` at
  50 MiB/s, and never ends at 25 MiB/s.`,
		Args: needPaths,
		RunE: func(cmd *cobra.Command, args []string) error {
			o.followerGiven = cmd.Flags().Changed("follower")
			return runVerb(a, cmd, args, o, runCatchup)
		},
	}
	addInputFlags(cmd.Flags())
	addFullFlag(cmd.Flags())
	addJudgeFlags(cmd.Flags())
	f := cmd.Flags()
	f.Int32Var(&o.follower, "follower", -1, "only the replicas of this broker `ID`; if the broker's disks are not among the inputs, they count as empty")
	f.Lookup("follower").DefValue = ""
	f.Var(&o.throttle, "throttle", "follower.replication.throttled.rate of each broker that fetches")
	f.Var(&o.leaderThrottle, "leader-throttle", "leader.replication.throttled.rate of each leader")
	f.Var(&o.moveThrottle, "move-throttle", "replica.alter.log.dirs.io.max.bytes.per.second, for -future copies")
	f.Var(&o.write, "write-rate", "how fast producers write meanwhile: RATE is spread evenly over a broker's lagging partitions; PARTITION=RATE sets the rate of one partition (repeatable)")
	o.deleteDelay = time.Minute
	f.Var((*durationFlag)(&o.deleteDelay), "delete-delay", "file.delete.delay.ms of the topics, a `TIME` such as 60s")
	addKafkaFlag(f, "the `RELEASE` of the brokers, such as 3.9: it decides how followers truncate, and which commands set a throttle")
	f.BoolVar(&o.all, "all", false, "show every partition and every command")
	return cmd
}

// tebibyteSeconds is how long 1 TiB takes at mib MiB/s.
func tebibyteSeconds(mib float64) float64 {
	return broker.CatchUpTimes([]broker.Flow{{Bytes: 1 << 40, Through: []int{0}}}, []float64{mib * (1 << 20)}, 0)[0].Seconds
}

func runCatchup(ctx context.Context, a *console.App, r *request.Request, o *catchupOptions) error {
	if o.deleteDelay < 0 {
		return exit.Usagef("--delete-delay %s: want 0 or more", o.deleteDelay)
	}
	how := model.CatchupOptions{Version: r.KafkaOrLatest(), VersionGiven: r.NamesKafka()}
	if o.followerGiven {
		if o.follower < 0 {
			return exit.Usagef("--follower %d: want a broker id", o.follower)
		}
		how.Follower = &o.follower
	}
	c, opt, err := loadInputs(ctx, a, r)
	if err != nil {
		return err
	}
	opt.Compare = true // which records a follower throws away
	return catchupCase(ctx, a, r, c, o, opt, how)
}

// catchupCase runs the verb on discovered inputs.
func catchupCase(ctx context.Context, a *console.App, r *request.Request, c *logdir.Case, o *catchupOptions, opt incident.Options, how model.CatchupOptions) error {
	s, err := openCase(ctx, a, r, c, &r.Input, opt)
	if err != nil {
		return err
	}
	defer s.close()
	s.scope.HotCopies = s.inc.HotCopies
	var j *report.JSON
	if a.JSON && !a.Quiet {
		j = a.JSONWriter("predict catchup")
		j.Notes(s.c.Notes)
		j.Errors(s.errors())
	}
	var list []model.FollowerCatchup
	var untold []model.CatchupUntold
	names := map[string]bool{}
	bits := func(p *model.Partition) verdict.Status {
		names[p.Name] = true
		before := len(p.Errors)
		found, not := p.Catchups(ctx, how)
		s.scope.Errors += len(p.Errors) - before
		list = append(list, found...)
		unread := unreadReplicas(p, how.Follower)
		untold = append(untold, unread...)
		if not != nil {
			untold = append(untold, *not)
		}
		return verdict.StatusOf(false, not != nil || len(unread) > 0)
	}
	var reported verdict.Totals
	for p := range s.partitions(ctx, bits) {
		reported.Add(verdict.Total(p.Topic, p.LostSoFar()))
		switch {
		case j != nil:
			j.Ruling(p)
			j.Errors(p.Errors)
		case a.Quiet:
			a.ComplainAll(p.Errors)
		}
	}
	s.progress.Finish()
	if ctx.Err() != nil {
		return exit.ErrInterrupted
	}
	for name := range sorted(o.write.of) {
		if !names[name] {
			return exit.Usagef("--write-rate: no partition %q among the inputs", name)
		}
	}
	plan := predict.PlanCatchups(list, untold, predict.Rates{
		Throttle: float64(o.throttle), LeaderThrottle: float64(o.leaderThrottle), Move: float64(o.moveThrottle),
		Write: o.write.all, WriteOf: o.write.of, DeleteDelay: o.deleteDelay, InForce: s.inc.RatesInForce(),
	})
	plan.CommandConfig = opt.CommandConfig
	a.Fail(verdict.CatchupStatus(plan))
	switch {
	case j != nil:
		j.Catchups(plan, s.inc.ThrottlesInForce(plan), how.Version)
		return s.endJSON(ctx, j, false)
	case a.Quiet:
		s.explainErrors()
		return finishError(ctx, nil)
	}
	s.explainErrors()
	t := &restart.Catchups{Paths: s.paths, Scope: &s.scope, Plan: plan, InForce: s.inc.ThrottlesInForce(plan), Follower: how.Follower, Version: how.Version, Assumed: !r.NamesKafka(), Clusters: s.inc.Clusters, All: o.all, Reported: reported}
	return finishError(ctx, t.Print(a.Stdout))
}

// unreadReplicas lists the followers of a partition that could not be read.
func unreadReplicas(p *model.Partition, follower *int32) []model.CatchupUntold {
	var out []model.CatchupUntold
	for _, c := range p.Copies {
		if c.Err != nil && c.State == replica.Live && (follower == nil || c.Broker.Known && c.Broker.ID == *follower) {
			out = append(out, model.CatchupUntold{Partition: p.Name, TopicID: p.TopicID, Why: fmt.Sprintf("the replica of broker %s could not be read: %v", c.Broker.Name, c.Err)})
		}
	}
	return out
}

// rateFlag is a number of bytes a second.
type rateFlag float64

func (f *rateFlag) String() string {
	if *f == 0 {
		return ""
	}
	return strconv.FormatFloat(float64(*f), 'f', -1, 64)
}
func (f *rateFlag) Type() string { return "RATE" }

func (f *rateFlag) Set(s string) error {
	v, err := parseRate(s)
	*f = rateFlag(v)
	return err
}

// parseRate reads "50MiB", "1.5 GB/s", "1048576": bytes a second, at least 1.
func parseRate(s string) (float64, error) {
	v, err := parse.Size(strings.TrimSuffix(strings.TrimSpace(s), "/s"))
	if err != nil {
		return 0, fmt.Errorf("want bytes per second, such as 50MiB, 1.5GB/s or 1048576 (units: kB MB GB TB KiB MiB GiB TiB)")
	}
	if v < 1 || v >= math.MaxInt64 {
		return 0, fmt.Errorf("want at least 1 byte a second, and less than 2^63")
	}
	return v, nil
}

// writeRateFlag is --write-rate RATE or PARTITION=RATE, repeatable.
type writeRateFlag struct {
	all float64
	of  map[string]float64
}

func (f *writeRateFlag) String() string { return "" }
func (f *writeRateFlag) Type() string   { return "RATE" }

func (f *writeRateFlag) Set(s string) error {
	at := strings.LastIndexByte(s, '=')
	v, err := parseRate(s[at+1:])
	switch {
	case err != nil:
		return err
	case at < 0 && f.all > 0:
		return fmt.Errorf("the total rate is given twice")
	case at < 0:
		f.all = v
	case at == 0:
		return fmt.Errorf("want RATE or PARTITION=RATE, such as orders-0=5MB")
	default:
		if f.of == nil {
			f.of = map[string]float64{}
		}
		f.of[s[:at]] = v
	}
	return nil
}
