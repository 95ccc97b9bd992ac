package cli

import (
	"github.com/spf13/cobra"

	"kafsck/cli/console"
	"kafsck/cli/manifestrun"
	"kafsck/internal/exit"
)

func newManifestCommand(a *console.App) *cobra.Command {
	o := &manifestrun.Options{}
	cmd := &cobra.Command{
		Use:   "manifest PATH... [--out FILE | --verify FILE]",
		Short: "Record or verify the SHA-256 of every input file",
		Long: `List every file below the PATHs with its SHA-256, in the format of sha256sum, so
that later changes to the copies can be detected. --verify compares the files
with such a list. An archive is listed as one file; write copies.tgz/ to list its
members.

Names are relative to PATH, and begin with its base name when there are several:
"cd copies && sha256sum -c ../evidence.sha256" makes the same check. Symbolic links
are never followed; give their targets as separate PATHs. Links, special files and
empty folders are listed in comments, without a checksum, and --verify reports
changes to them. A file that changes while it is read gets no checksum: stop its
broker, or copy it first. Bad sectors are named, and count as zeros.` + exitHelp(
			"0  done; with --verify every file is as listed",
			"1  with --verify: a file is changed, missing, or not in the list",
			"2  something could not be read, changed while it was read, or is not a regular file (3: both)",
			"4  FILE exists, or is inside a PATH"),
		Example: `  kafsck manifest copies/ --out evidence.sha256
  kafsck manifest copies/ --verify evidence.sha256`,
		Args: needPaths,
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("verify") && o.Verify == "" {
				return exit.Usagef("--verify needs the name of a checksum file")
			}
			if o.Out != "" && o.Verify != "" {
				return exit.Usagef("--out and --verify cannot be combined")
			}
			if o.Out != "" && a.JSON {
				return exit.Usagef("--out and --json cannot be combined; --out writes a list for sha256sum")
			}
			return manifestrun.Run(cmd.Context(), a, args, o)
		},
	}
	cmd.Flags().StringVar(&o.Out, "out", "", "write the list to the new `FILE` instead of standard output")
	cmd.Flags().StringVar(&o.Verify, "verify", "", "compare the files with the list in `FILE`")
	return cmd
}
