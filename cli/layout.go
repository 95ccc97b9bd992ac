package cli

import (
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"kafsck/report"
)

// addFullFlag gives --full to a verb whose text is summarised when many partitions are affected.
func addFullFlag(cmd *cobra.Command) {
	cmd.Flags().Bool("full", false, "show every affected partition instead of a summary")
}

// newPaths tells the printers how to name things and how much to show.
func (s *session) newPaths(cmd *cobra.Command, args []string, in *inputOptions, serverLogs bool) *report.Paths {
	full, _ := cmd.Flags().GetBool("full") // false for a verb without the flag
	return &report.Paths{
		Typed: locate(s.c), Again: s.again(cmd, args), Ambiguous: ambiguous(s.c, in), Mixed: report.MixedClusters(s.c.Brokers),
		ServerLogs: serverLogs, Full: full, Proof: len(in.partitions) > 0, OutDir: outsideOf(args),
	}
}

// outsideOf returns the working directory, or its nearest parent that lies in none of the inputs:
// kafsck refuses to write into them.
func outsideOf(inputs []string) string {
	dir := "."
	for slices.ContainsFunc(inputs, func(in string) bool { return within(dir, in) }) {
		parent := filepath.Join(dir, "..")
		if within(parent, dir) { // the root
			break
		}
		dir = parent
	}
	return dir
}

// terminalWidth returns the number of columns of out, or 0 if it is not a terminal.
func terminalWidth(out io.Writer) int {
	if f, ok := out.(*os.File); ok {
		if w, _, err := term.GetSize(int(f.Fd())); err == nil && w > 0 {
			return min(max(w, 40), 400)
		}
	}
	return 0
}
