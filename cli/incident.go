package cli

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"kafsck/cli/internal/console"
	"kafsck/cli/internal/folder"
	"kafsck/cli/internal/input"
	"kafsck/incident"
	"kafsck/internal/base/exit"
	"kafsck/internal/base/lists"
	"kafsck/internal/base/parse"
	"kafsck/internal/files/archive"
	"kafsck/internal/logs/copywindow"
	"kafsck/logdir"
)

const (
	keepFlag      = "keep"
	keepLimitFlag = "keep-limit"
	closeFlag     = "close"
	beforeFlag    = "before"
	acceptFlag    = "accept-loss"
)

// verdictOnlyFlags ask "what if" in other verbs, so a folder keeps them only from the verdict.
var verdictOnlyFlags = []string{"leader", "kafka", quickFlag}

// incidentRun is the folder of an incident, as one command uses it.
type incidentRun struct {
	*folder.Folder
	// fresh are the statements that this command adds.
	fresh []folder.Statement
	// supplied are the flags that later commands get from the folder.
	supplied map[string]bool
	// recovered is set if the newest evidence is from after the brokers came back.
	recovered bool
	// moment is that of the newest evidence.
	moment folder.Moment
	// unstarted is set if no broker has started since the first evidence.
	unstarted bool
}

type incidentKey struct{}

// incidentOf returns the folder that a command runs on, or nil.
func incidentOf(cmd *cobra.Command) *incidentRun {
	if cmd.Context() == nil {
		return nil
	}
	run, _ := cmd.Context().Value(incidentKey{}).(*incidentRun)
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
		f, err := folderOf(a, cmd, args)
		if err == nil && f != nil {
			args, err = enterFolder(a, cmd, f, len(args) > 0 && !folder.Is(args[0]))
		}
		if err != nil {
			return err
		}
		return run(cmd, args)
	}
}

// folderOf opens the folder that the arguments or --keep name, and adds the PATHs to it. It returns nil if there is none.
func folderOf(a *console.App, cmd *cobra.Command, args []string) (*folder.Folder, error) {
	name, _ := cmd.Flags().GetString(keepFlag)
	at := slices.IndexFunc(args, folder.Is)
	keepsElsewhere := at >= 0 && name != "" && filepath.Clean(name) != filepath.Clean(args[at])
	switch {
	case at >= 0 && len(args) > 1, keepsElsewhere:
		return nil, exit.Usagef("%s is the folder of an incident, which has to be the only PATH", args[at]).Hint("put further inputs into its newest folder evidence-N")
	case at >= 0:
		return folder.Open(args[0])
	case name != "" && len(args) == 0 && folder.Is(name):
		return folder.Open(name)
	case name != "":
		if err := needPaths(cmd, args); err != nil {
			return nil, err
		}
		return keepPaths(a, cmd, name, args)
	case cmd.Flags().Changed(closeFlag) || cmd.Flags().Changed(keepLimitFlag):
		return nil, exit.Usagef("--close and --keep-limit need the folder of an incident as the PATH").Hint("without a folder, the closing check is kafsck --before FIRST NEW")
	}
	return nil, nil
}

// peek opens inputs for their metadata, without reporting anything. The command does that when it reads them itself.
func peek(a *console.App, cmd *cobra.Command, paths []string) (*incident.Incident, error) {
	c, err := logdir.Discover(paths, logdir.Options{BrokerIDs: brokersOf(cmd), Opener: a.Opener})
	if err != nil {
		c.Close()
		return nil, err
	}
	return incident.Open(c, incident.Options{Quick: true}), nil
}

// keepPaths adds inputs to a folder, which it creates if needed. Bundles are copied, and directories stay where they are.
func keepPaths(a *console.App, cmd *cobra.Command, name string, paths []string) (f *folder.Folder, err error) {
	inc, err := peek(a, cmd, paths)
	if err != nil {
		return nil, err
	}
	defer inc.Case.Close()
	if !canKeep(cmd, inc) {
		return nil, exit.Usagef("--keep needs the entire log directories or the bundles of one cluster, without --broker, --topic and --partition")
	}
	if folder.Is(name) {
		f, err = folder.Open(name)
	} else {
		f, err = folder.Create(name, inc.Clusters[0], paths)
	}
	if err != nil {
		return nil, err
	}
	if f.ClusterID != inc.Clusters[0].ID {
		return nil, exit.Usagef("--keep %s: that incident is of the cluster %q, and these inputs are of %q", name, f.ClusterID, inc.Clusters[0].ID).Hint("name a new folder")
	}
	bundles, dirs := input.BundleFiles(inc.Case)
	source := folder.Source{Moment: folder.MomentOf(inc), Outside: dirs}
	if len(bundles) == 0 {
		source.Outside = nil
		for _, path := range paths {
			host, err := archive.RealPath(path)
			if err != nil {
				return nil, err
			}
			source.Outside = append(source.Outside, host)
		}
	}
	return f, f.AddRound(source, bundles)
}

// canKeep reports whether a folder can stand for some inputs.
func canKeep(cmd *cobra.Command, inc *incident.Incident) bool {
	if len(inc.Clusters) != 1 || slices.ContainsFunc([]string{"broker", "topic", "partition"}, cmd.Flags().Changed) {
		return false
	}
	return len(inc.Case.Brokers) > 0 && !slices.ContainsFunc(inc.Case.Brokers, func(b *logdir.Broker) bool {
		return slices.ContainsFunc(b.Dirs, func(d *logdir.LogDir) bool { return d.Partial })
	})
}

// enterFolder gives a command the flags that a folder has kept, and returns the paths of its newest evidence. repeats is
// set for the command that has made the folder, whose flags may be out of date if it is run again.
func enterFolder(a *console.App, cmd *cobra.Command, f *folder.Folder, repeats bool) ([]string, error) {
	if len(f.Rounds) == 0 || len(f.Latest().Paths()) == 0 {
		return nil, exit.Usagef("%s has no evidence that can be read here", f.Path).Hint("put the bundles or copies of all nodes into %s", f.NextRound())
	}
	paths := f.Latest().Paths()
	inc, err := peek(a, cmd, paths)
	if err != nil {
		return nil, err
	}
	defer inc.Case.Close()
	for _, cl := range inc.Clusters {
		if cl.ID != "" && f.ClusterID != "" && cl.ID != f.ClusterID {
			return nil, exit.Usagef("%s has inputs of the cluster %q, but the incident is of %q", strings.Join(paths, ", "), cl.ID, f.ClusterID).Hint("move them out of the incident's folder")
		}
	}
	run := &incidentRun{Folder: f, supplied: map[string]bool{}, moment: folder.MomentOf(inc)}
	run.unstarted = !folder.StartedSince(inc, f.Rounds[0].Moment, -1)
	if err := run.applyStatements(cmd, inc, repeats); err != nil {
		return nil, err
	}
	// Newer evidence alone is no sign of a recovery, because the steps also ask for it before one.
	isRenewed := len(f.Rounds) > 1 || f.Latest().IsOutside()
	changed := !run.unstarted || isRenewed && len(f.Receipts()) > 0
	run.recovered = cmd.Flags().Changed(closeFlag) || f.Closed() || changed && !someoneIsDown(cmd, inc)
	cmd.SetContext(context.WithValue(cmd.Context(), incidentKey{}, run))
	return paths, nil
}

// applyStatements sets the flags from the statements that still hold, and notes which of the typed ones are new.
func (run *incidentRun) applyStatements(cmd *cobra.Command, inc *incident.Incident, repeats bool) error {
	known := folder.Current(run.Statements, inc)
	if repeats {
		known = run.Statements
	}
	isVerdict := !cmd.HasParent() || cmd.Name() == verdictVerb
	typed := map[string]bool{} // the flags that only this command has
	isSet := map[[2]string]bool{}
	for _, s := range statementsIn(cmd, carriedFlags(cmd, cmd, nil)) {
		s.Moment = run.moment
		switch {
		case !folder.CanKeep(s) || !isVerdict && slices.Contains(verdictOnlyFlags, s.Flag):
			typed[s.Flag] = true
		case !run.Has(s, known):
			run.fresh = append(run.fresh, s)
			fallthrough
		default:
			run.supplied[s.Flag] = true
			isSet[[2]string{s.Flag, s.Value}] = !resetFlag(cmd, s.Flag)
		}
	}
	// A statement on whether a broker runs says nothing about evidence that lacks the broker.
	earlier := lists.Without(run.Statements, func(s folder.Statement) bool {
		isGiven := func(b *logdir.Broker) bool { return b.String() == s.Value }
		return (s.Flag == "down" || s.Flag == "running") && !slices.ContainsFunc(inc.Case.Brokers, isGiven)
	})
	list := folder.Current(slices.Concat(earlier, run.fresh), inc)
	for _, path := range run.Known() {
		list = append(list, folder.Statement{Flag: "known", Value: path})
	}
	for _, s := range list {
		refused := s.Flag == quickFlag && refusesQuick(cmd)
		if cmd.Flags().Lookup(s.Flag) == nil || typed[s.Flag] || refused {
			continue
		}
		run.supplied[s.Flag] = true
		if isSet[[2]string{s.Flag, s.Value}] {
			continue
		}
		if err := cmd.Flags().Set(s.Flag, s.Argument()); err != nil {
			return exit.Usagef("%s: %v", run.Path, err).Hint("remove the folder stated-N that has this flag, and give it again")
		}
	}
	return nil
}

// resetFlag empties a flag that says who runs, because the folder decides whether it still holds.
func resetFlag(cmd *cobra.Command, name string) (wasReset bool) {
	if ids, ok := cmd.Flags().Lookup(name).Value.(*brokerIDsFlag); ok {
		*ids = nil
		return true
	}
	return name == "stopped" && cmd.Flags().Set(name, "false") == nil
}

// refusesQuick reports whether this use of a verb has to read everything.
func refusesQuick(cmd *cobra.Command) bool {
	given := cmd.Flags().Changed
	exportsAll := cmd.Name() == "export" && !given("lost") && !given("missing")
	return given("adopt") || given("rebuild-metadata") || exportsAll
}

// statementsIn splits the flags of a command line into one statement for each value.
func statementsIn(cmd *cobra.Command, words []string) (list []folder.Statement) {
	for i := 0; i < len(words); i++ {
		f := cmd.Flags().Lookup(strings.TrimPrefix(words[i], "--"))
		values := []string{f.NoOptDefVal}
		if f.NoOptDefVal == "" {
			i++
			values = words[i : i+1]
		}
		if _, ids := f.Value.(*brokerIDsFlag); ids {
			values = parse.List(values[0])
		}
		for _, value := range values {
			list = append(list, folder.Statement{Flag: f.Name, Value: value})
		}
	}
	return list
}

// withoutSupplied removes from the flags of a follow-up command those that it gets from the folder.
func (run *incidentRun) withoutSupplied(cmd *cobra.Command, flags []string) (rest []string) {
	if run == nil {
		return flags
	}
	for _, s := range statementsIn(cmd, flags) {
		if run.supplied[s.Flag] {
			continue
		}
		rest = append(rest, "--"+s.Flag)
		if cmd.Flags().Lookup(s.Flag).NoOptDefVal == "" {
			rest = append(rest, s.Value)
		}
	}
	return rest
}

// someoneIsDown reports whether the operator or the inputs say that a broker with partitions is not running.
func someoneIsDown(cmd *cobra.Command, inc *incident.Incident) bool {
	if stopped, _ := cmd.Flags().GetBool("stopped"); stopped || len(idsOf(cmd, "down"))+len(idsOf(cmd, "dead")) > 0 {
		return true
	}
	return len(brokersWhere(inc, func(cl *incident.Cluster, b *logdir.Broker, w copywindow.Window) bool {
		stated := slices.Contains(idsOf(cmd, "running"), b.ID)
		return !stated && w.State == copywindow.Stopped && !incident.IsRunning(cl, b.ID)
	})) > 0
}

// unsureBrokers returns the brokers that may or may not have been running. A separate controller would have fenced one
// that had been down for long.
func (s *session) unsureBrokers() []incident.BrokerRef {
	recovered := s.run != nil && s.run.recovered
	return brokersWhere(s.inc, func(cl *incident.Cluster, b *logdir.Broker, w copywindow.Window) bool {
		if w.Confirmed || copywindow.SeenRunning(b) {
			return false
		}
		if recovered && w.State == copywindow.Stopped { // without new records, a copy looks as if it were from before the start
			return incident.IsRunning(cl, b.ID)
		}
		return w.State == copywindow.MaybeRunning || w.State == copywindow.Consistent && !slices.ContainsFunc(cl.Brokers, cl.IsDedicatedController)
	})
}

// brokersWhere returns those of the brokers with partitions and an id for which is returns true.
func brokersWhere(inc *incident.Incident, is func(*incident.Cluster, *logdir.Broker, copywindow.Window) bool) (list []incident.BrokerRef) {
	for _, cl := range inc.Clusters {
		for _, b := range cl.Brokers {
			if b.IDKnown && b.HasPartitions() && is(cl, b, cl.Disks[b].Window) {
				list = append(list, cl.BrokerRefs[b])
			}
		}
	}
	return list
}

// idsOf returns the value of a flag that names brokers, or nil if the verb lacks it.
func idsOf(cmd *cobra.Command, name string) []int32 {
	if f := cmd.Flags().Lookup(name); f != nil {
		return *f.Value.(*brokerIDsFlag)
	}
	return nil
}

// typedPaths returns the PATHs for a follow-up command.
func typedPaths(cmd *cobra.Command, args []string) (paths []string) {
	if run := incidentOf(cmd); run != nil {
		args = []string{run.Path}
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

// isOutside reports whether an input lies outside the incident's folder, where later steps can change it.
func (run *incidentRun) isOutside(hostPath string) bool {
	_, err := os.Stat(run.Path)
	return hostPath != "" && err == nil && !console.Within(hostPath, run.Path)
}
