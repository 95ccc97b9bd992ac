package cli

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"kafsck/cli/internal/console"
	"kafsck/cli/internal/input"
	"kafsck/finding"
	"kafsck/internal/base/threshold"
	"kafsck/internal/base/visible"
)

const quickFlag = "quick"

// quickVerbs are the commands that take --quick; the first is kafsck PATH.
var quickVerbs = []string{"", verdictVerb, "ls", "loss", "diff", "epochs", "history", "predict start", "predict leader", "predict catchup", "export", "repair", "repair plan", "report"}

// addQuickFlags gives --quick to all of them. The collect command has a flag of its own with that name.
func addQuickFlags(root *cobra.Command) {
	for _, verb := range quickVerbs {
		verbOf(root, strings.Fields(verb)).Flags().Bool(quickFlag, false,
			"read only the ends of each log, its leader changes and the ranges where replicas differ; damage elsewhere goes unseen")
	}
}

// isQuick returns the value of --quick, or false for a verb without the flag.
func isQuick(cmd *cobra.Command) bool {
	quick, _ := cmd.Flags().GetBool(quickFlag)
	return quick
}

// quickProbeBytes lets tests make the probes so small that a quick read skips parts of tiny recorded logs.
// It returns 0, which selects the default, for everyone else.
func quickProbeBytes() int64 {
	bytes, _ := strconv.ParseInt(os.Getenv("KAFSCK_QUICK_PROBE_BYTES"), 10, 32)
	return min(max(bytes, threshold.Of[int64](0, 1)), 1<<20)
}

// A preliminary verdict is prepared only for inputs that may take a while, and whose logs are long
// enough for a quick read to skip most of them. Otherwise it would delay the full answer noticeably.
const preliminaryMinBytes, preliminaryMinBytesPerLog = 64 << 20, 1 << 20

// preliminaryDelay is how long a run may take before it shows the preliminary verdict.
const preliminaryDelay = 2 * time.Second

// wantsPreliminary reports whether somebody at a terminal waits for a full read that a quick one can precede.
func (s *session) wantsPreliminary(cmd *cobra.Command, logBytes int64) bool {
	fullRead := cmd.Flags().Lookup(quickFlag) != nil && !isQuick(cmd) && !s.opt.FilesOnly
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
func (s *session) showPreliminary(cmd *cobra.Command) {
	began := time.Now()
	text, err := s.quickVerdict(cmd.Context(), cmd)
	if err != nil {
		return // the full run meets the same error, and reports it
	}
	s.progress.AnnounceAfter(preliminaryDelay-time.Since(began), fmt.Sprintf(
		"PRELIMINARY verdict, from a quick read. The full read is still running.\n\n%s\nEnd of the preliminary verdict. The full result follows; Ctrl-C stops it.\n\n", text))
}

// quickVerdict returns the text of "kafsck --quick" for the inputs of the session, which it leaves unchanged.
func (s *session) quickVerdict(ctx context.Context, cmd *cobra.Command) (string, error) {
	bar := s.app.NewBar("quick read", 0)
	defer bar.Finish()
	opt := withTriageChecks(s.c, s.opt)
	opt.Quick = true
	opt.Tell, opt.DivergencesOnly, opt.KeepAtRisk, opt.Leadership, opt.Starts = false, false, false, nil, nil
	opt.Progress, opt.ExtraProgress = nil, nil

	var out bytes.Buffer
	app := &console.App{Stdout: &out, Stderr: &out, Version: s.app.Version, Bits: s.app.Bits}
	paths := *s.paths
	paths.Full, paths.Again = false, withQuick(cmd.Root(), s.paths.Again)
	quick := &session{app: app, c: s.c, paths: &paths, progress: new(console.Progress), read: s.read}
	if err := quick.readCluster(ctx, opt); err != nil {
		return "", err
	}
	quick.scope.MetadataLogs, quick.scope.Preliminary = s.scope.MetadataLogs, true
	err := quick.writeOutput(ctx, triageOutput(quick, triageQuestion(quick, finding.Warning)))
	return out.String(), err
}

// withQuick wraps again, so that the commands it returns have --quick wherever their verb accepts it.
func withQuick(root *cobra.Command, again func(verb string, extra ...string) string) func(string, ...string) string {
	return func(verb string, extra ...string) string {
		if verbOf(root, append([]string{verb}, extra...)).Flags().Lookup(quickFlag) != nil {
			extra = append(extra[:len(extra):len(extra)], "--"+quickFlag)
		}
		return again(verb, extra...)
	}
}

// fullRunCommand returns the command for the full verdict after a run with --quick, else "".
func fullRunCommand(cmd *cobra.Command, args []string) string {
	if !isQuick(cmd) {
		return ""
	}
	words := slices.DeleteFunc(followUpWords(cmd, "", nil), func(w string) bool { return w == "--"+quickFlag })
	for _, a := range args {
		words = append(words, input.NotFlag(a))
	}
	return visible.Command(words...)
}
