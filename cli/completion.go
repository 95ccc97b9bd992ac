package cli

import (
	"github.com/spf13/cobra"

	"kafsck/cli/console"
	"kafsck/internal/exit"
)

func newCompletionCommand(a *console.App) *cobra.Command {
	return &cobra.Command{
		Use:   "completion bash|zsh|fish|powershell",
		Short: "Print the shell's completion script",
		Example: `  source <(kafsck completion bash)
  kafsck completion zsh > "${fpath[1]}/_kafsck"
  kafsck completion fish > ~/.config/fish/completions/kafsck.fish`,
		ValidArgs:             []string{"bash", "zsh", "fish", "powershell"},
		DisableFlagsInUseLine: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) != 1 {
				return exit.Usagef("completion needs one shell: bash, zsh, fish or powershell")
			}
			root := cmd.Root()
			switch args[0] {
			case "bash":
				return root.GenBashCompletionV2(a.Stdout, true)
			case "zsh":
				return root.GenZshCompletion(a.Stdout)
			case "fish":
				return root.GenFishCompletion(a.Stdout, true)
			case "powershell":
				return root.GenPowerShellCompletionWithDesc(a.Stdout)
			}
			return exit.Usagef("completion: no such shell %q; there are bash, zsh, fish and powershell", args[0])
		},
	}
}
