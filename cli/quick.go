package cli

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"kafsck/cli/console"
	"kafsck/cli/request"
	"kafsck/cli/shard"
	"kafsck/cli/statement"
	"kafsck/incident/finding"
	"kafsck/internal/budget"
)

const quickFlag = string(statement.Quick)

// quickVerbs are the commands that take --quick; the first is kafsck PATH.
var quickVerbs = []string{"", verdictVerb, "ls", "loss", "diff", "epochs", "history", "predict start", "predict leader", "predict catchup", "export", "repair", "repair plan", "report"}

// addQuickFlags gives --quick to all of them. The collect command has a flag of its own with that name.
func addQuickFlags(root *cobra.Command) {
	for _, verb := range quickVerbs {
		verbOf(root, strings.Fields(verb)).Flags().Bool(quickFlag, false,
			"read only the ends of each log, its leader changes and the ranges where replicas differ; damage elsewhere goes unseen")
	}
}

// quickProbeBytes lets tests make the probes so small that a quick read skips parts of tiny recorded logs.
// It returns 0, which selects the default, for everyone else.
func quickProbeBytes() int64 {
	bytes, _ := strconv.ParseInt(os.Getenv("KAFSCK_QUICK_PROBE_BYTES"), 10, 32)
	return min(max(bytes, budget.Threshold[int64](0, 1)), 1<<20)
}

// A preliminary verdict is prepared only for inputs that may take a while, and whose logs are long
// enough for a quick read to skip most of them. Otherwise it would delay the full answer noticeably.
const preliminaryMinBytes, preliminaryMinBytesPerLog = 64 << 20, 1 << 20

// preliminaryDelay is how long a run may take before it shows the preliminary verdict.
const preliminaryDelay = 2 * time.Second

// wantsPreliminary reports whether somebody at a terminal waits for a full read that a quick one can precede.
func (s *session) wantsPreliminary(logBytes int64) bool {
	fullRead := s.req.Takes(statement.Quick) && !s.req.Quick && !s.opt.FilesOnly
	if !fullRead || !s.progress.Shown() || s.scope.Bundles != "" || s.shard.Count > 0 {
		return false
	}
	logs := int64(0)
	for p := range s.c.AllPartitions() {
		if s.read(p.Topic, p.Partition) {
			logs++
		}
	}
	return logBytes >= max(preliminaryMinBytes, logs*preliminaryMinBytesPerLog)
}

// showPreliminary prepares the quick verdict, and shows it on standard error unless the full read ends first. The size
// of the inputs cannot predict that, because disks vary too much in speed.
func (s *session) showPreliminary(ctx context.Context) {
	began := time.Now()
	text, err := s.quickVerdict(ctx)
	if err != nil {
		return // the full run meets the same error, and reports it
	}
	s.progress.AnnounceAfter(preliminaryDelay-time.Since(began), fmt.Sprintf(
		"PRELIMINARY verdict, from a quick read. The full read is still running.\n\n%s\nEnd of the preliminary verdict, which allows no start. The full result follows with the steps; Ctrl-C stops it.\n\n", text))
}

// quickVerdict returns the text of "kafsck --quick", without its steps, for the inputs of the session, which it leaves unchanged.
func (s *session) quickVerdict(ctx context.Context) (string, error) {
	bar := s.app.NewBar("quick read", 0)
	defer bar.Finish()
	opt := withVerdictChecks(s.c, s.opt)
	opt.Quick = true
	opt.Tell, opt.DivergencesOnly, opt.KeepAtRisk, opt.Leadership, opt.Starts = false, false, false, nil, nil
	opt.Progress, opt.ExtraProgress = nil, nil

	var out bytes.Buffer
	app := &console.App{Stdout: &out, Stderr: &out, Version: s.app.Version, Bits: s.app.Bits}
	paths := *s.paths
	paths.Full, paths.Again = false, withQuick(s.req.Verbs, s.paths.Again)
	paths.TakeSteps = nil
	paths.TryPlan = nil
	quick := &session{app: app, req: s.req, in: s.in, c: s.c, paths: &paths, progress: new(console.Progress), read: s.read}
	if err := quick.readCluster(ctx, opt); err != nil {
		return "", err
	}
	quick.scope.MetadataLogs, quick.scope.Preliminary = s.scope.MetadataLogs, true
	err := quick.writeOutput(ctx, verdictOutput(quick, shard.Question{FailOn: finding.Warning}))
	return out.String(), err
}

// withQuick wraps again, so that the commands it returns have --quick wherever their verb accepts it.
func withQuick(verbs request.Verbs, again func(verb string, extra ...string) string) func(string, ...string) string {
	return func(verb string, extra ...string) string {
		if verbs[verbs.Named(append([]string{verb}, extra...)...)][statement.Quick] {
			extra = append(extra[:len(extra):len(extra)], "--"+quickFlag)
		}
		return again(verb, extra...)
	}
}
