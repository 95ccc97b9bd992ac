package cli

import (
	"context"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"kafsck/cli/internal/console"
	"kafsck/cli/internal/folder"
	"kafsck/cli/internal/input"
	"kafsck/cli/internal/statement"
	"kafsck/internal/base/exit"
	"kafsck/internal/files/archive"
)

const (
	keepFlag      = "keep"
	keepLimitFlag = "keep-limit"
	closeFlag     = "close"
	beforeFlag    = "before"
	acceptFlag    = "accept-loss"
)

type incidentKey struct{}

// incidentOf returns the folder that a command runs on, or nil.
func incidentOf(cmd *cobra.Command) *folder.Run {
	if cmd.Context() == nil {
		return nil
	}
	run, _ := cmd.Context().Value(incidentKey{}).(*folder.Run)
	return run
}

// acceptFolders lets every verb that reads log directories take the folder of an incident as its PATH.
func acceptFolders(a *console.App, cmd *cobra.Command) {
	for _, sub := range cmd.Commands() {
		acceptFolders(a, sub)
	}
	run := cmd.RunE
	if cmd.Flags().Lookup("broker") == nil {
		return
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := refuseConflicts(cmd); err != nil {
			return err
		}
		f, err := folderOf(a, cmd, args)
		if err == nil && f != nil {
			args = f.Inputs
			err = useFolder(cmd, f)
		}
		if err != nil {
			return err
		}
		return run(cmd, args)
	}
}

// refuseConflicts refuses flags that exclude each other, before a folder stores any of them.
func refuseConflicts(cmd *cobra.Command) error {
	if cmd.Flags().Changed(closeFlag) && selectsPartitions(cmd) {
		return exit.Usagef("--close has to check all partitions").Hint("leave out --topic, --partition and --shard")
	}
	stated := flagStatements(cmd)
	for _, id := range stated.Values(statement.Running) {
		for _, other := range []statement.Statement{{Flag: statement.Down, Value: id}, {Flag: statement.Dead, Value: id}, {Flag: statement.Stopped, Value: statement.On}} {
			if slices.Contains(stated, other) {
				return exit.Usagef("--running and --%s contradict each other about broker %s", other.Flag, id).Hint("give only the one that was true when its files were copied")
			}
		}
	}
	return nil
}

// selectsPartitions reports whether a command judges only some of the partitions.
func selectsPartitions(cmd *cobra.Command) bool {
	given := cmd.Flags().Changed
	return given(string(statement.Topic)) || given(string(statement.Partition)) || shardOf(cmd).Count > 1
}

// folderOf opens the folder that the arguments or --keep name, and adds the PATHs to it. It returns nil if there is none.
func folderOf(a *console.App, cmd *cobra.Command, args []string) (*folder.Run, error) {
	c := folder.Command{
		App: a, Stated: flagStatements(cmd), Brokers: brokersOf(cmd),
		IsVerdict: !cmd.HasParent() || cmd.Name() == verdictVerb, Closes: cmd.Flags().Changed(closeFlag),
	}
	name, _ := cmd.Flags().GetString(keepFlag)
	at := slices.IndexFunc(args, folder.Is)
	keepsElsewhere := at >= 0 && name != "" && filepath.Clean(name) != filepath.Clean(args[at])
	switch {
	case (at >= 0 || name != "") && len(leadersOf(cmd).paths) > 0:
		return nil, exit.Usagef("the folder of an incident takes no path for --leader, because its evidence changes").Hint("give PARTITION=ID, such as orders-0=2")
	case at >= 0 && len(args) > 1, keepsElsewhere:
		f, err := folder.Open(args[at])
		if err != nil {
			return nil, err
		}
		return nil, exit.Usagef("%s is the folder of an incident, which has to be the only PATH", args[at]).Hint("put newer bundles or copies of all nodes into a new folder, %s", f.NextRound())
	case at >= 0:
		return folder.Enter(args[0], c)
	case name != "" && len(args) == 0 && folder.Is(name):
		return folder.Enter(name, c)
	case name != "":
		if err := needPaths(cmd, args); err != nil {
			return nil, err
		}
		return folder.Add(name, args, c)
	case cmd.Flags().Changed(closeFlag) || cmd.Flags().Changed(keepLimitFlag):
		return nil, exit.Usagef("--close and --keep-limit need the folder of an incident as the PATH").Hint("without a folder, the closing check is kafsck --before FIRST NEW")
	}
	return nil, nil
}

// useFolder makes a command run on a folder. A stored statement that each verb reads in its own way becomes the value
// of its flag.
func useFolder(cmd *cobra.Command, run *folder.Run) error {
	for _, s := range run.Supplied {
		if s.Flag.Row().Option != nil || !takes(cmd, s.Flag, cmd.Flags().Changed) {
			continue
		}
		if err := cmd.Flags().Set(string(s.Flag), s.Value); err != nil {
			return exit.Usagef("%s: %v", run.Path, err).Hint("remove the folder stated-N that has this flag, and give it again")
		}
	}
	cmd.SetContext(context.WithValue(cmd.Context(), incidentKey{}, run))
	return nil
}

// typedPaths returns the PATHs for a follow-up command.
func typedPaths(cmd *cobra.Command, args []string) (paths []string) {
	if run := incidentOf(cmd); run != nil {
		args = []string{run.Path}
	}
	if slices.ContainsFunc(args, archive.IsPipe) { // no later command can read it again
		return []string{"LOGDIR..."}
	}
	for _, path := range args {
		paths = append(paths, input.NotFlag(path))
	}
	return paths
}

// outDir returns the folder for the files that the steps write.
func outDir(cmd *cobra.Command, args []string) string {
	if run := incidentOf(cmd); run != nil {
		return run.Path
	}
	return console.OutsideOf(args)
}
