package cli

import (
	"github.com/spf13/cobra"

	"kafsck/internal/console"
	"kafsck/internal/exit"
	"kafsck/internal/manifestrun"
)

func newManifestCommand(a *console.App) *cobra.Command {
	o := &manifestrun.Options{}
	cmd := &cobra.Command{
		Use:   "manifest PATH... [--out FILE | --verify FILE]",
		Short: "Record or verify the SHA-256 of every input file",
		Long: `List every file below the PATHs with its SHA-256, in the format of sha256sum, so
that what was copied can be told from what was changed later. With --verify the
files are held against such a list. An archive is listed as one file; write
copies.tgz/ for its members.

Names are relative to PATH, and begin with its base name when there are several:
"cd copies && sha256sum -c ../evidence.sha256" checks the same. Symbolic links and
what else is no file have no checksum and are never followed: they stand in comments
of the list, as empty folders do, with where they lead, and --verify tells of a change.
Give what they lead to as a PATH of its own. A file that is
written to while it is read has no checksum: stop its broker, or copy first.` + exitHelp(
			"0  done; with --verify every file is as listed",
			"1  with --verify: a file is changed, missing, or not in the list",
			"2  something could not be read, changed while it was read, or is a link or no file (3: both)",
			"4  FILE exists, or lies below a PATH"),
		Example: `  kafsck manifest copies/ --out evidence.sha256
  kafsck manifest copies/ --verify evidence.sha256`,
		Args: needPaths,
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("verify") && o.Verify == "" {
				return exit.Usagef("--verify needs the name of a list")
			}
			if o.Out != "" && o.Verify != "" {
				return exit.Usagef("--out and --verify are two things; give one of them")
			}
			if o.Out != "" && a.JSON {
				return exit.Usagef("--out writes a list for sha256sum, --json prints lines; give one of them")
			}
			return manifestrun.Run(cmd.Context(), a, args, o)
		},
	}
	cmd.Flags().StringVar(&o.Out, "out", "", "write the list to the new `FILE` instead of standard output")
	cmd.Flags().StringVar(&o.Verify, "verify", "", "hold the files against the list in `FILE`")
	return cmd
}
