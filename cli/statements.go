package cli

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"kafsck/cli/internal/input"
	"kafsck/cli/internal/statement"
	"kafsck/internal/base/parse"
)

// flagStatements returns the statements that the flags of a command hold.
func flagStatements(cmd *cobra.Command) (list statement.List) {
	for _, row := range statement.Table {
		f := cmd.Flags().Lookup(string(row.Flag))
		if f == nil || !f.Changed {
			continue
		}
		for _, value := range valuesOf(f) {
			list = append(list, statement.Statement{Flag: row.Flag, Value: value})
		}
	}
	return list
}

// valuesOf returns each value of a flag in the form that the flag accepts.
func valuesOf(f *pflag.Flag) (values []string) {
	switch v := f.Value.(type) {
	case *input.FileList:
		return *v
	case *input.RemoteListFlag:
		return v.Values()
	case *input.Patterns:
		return *v
	case pflag.SliceValue:
		return v.GetSlice()
	case *brokerIDsFlag:
		for _, id := range *v {
			values = append(values, fmt.Sprint(id))
		}
	case *input.BrokerFlag:
		for _, b := range *v {
			values = append(values, fmt.Sprintf("%d=%s", b.ID, b.Path))
		}
	case *leaderFlag:
		return v.values()
	case *leadersFlag:
		return v.values()
	case *input.ServerLogFlag:
		for _, l := range *v {
			if input.IsPipe(l.Path) { // no later command can read it again
				continue
			}
			if l.Broker >= 0 {
				l.Path = fmt.Sprintf("%d=%s", l.Broker, l.Path)
			}
			values = append(values, l.Path)
		}
	default:
		if v.String() != "" {
			values = []string{v.String()}
		}
	}
	return values
}

// statedOf returns the statements that are in force for a command, from its flags and from the incident's folder.
func statedOf(cmd *cobra.Command) statement.List {
	if run := incidentOf(cmd); run != nil {
		return run.Stated.Where(func(s statement.Statement) bool { return takes(cmd, s.Flag, cmd.Flags().Changed) })
	}
	return flagStatements(cmd)
}

// toRepeat returns the statements that a further command on the same PATHs does not get from the incident's folder.
func toRepeat(cmd *cobra.Command) statement.List {
	if run := incidentOf(cmd); run != nil {
		return run.NotKept
	}
	return flagStatements(cmd)
}

// takes reports whether a verb accepts a flag together with those for which isGiven returns true.
func takes(verb *cobra.Command, flag statement.Flag, isGiven func(name string) bool) bool {
	if verb.Flags().Lookup(string(flag)) == nil {
		return false
	}
	readsAll := isGiven("adopt") || isGiven("rebuild-metadata")
	switch flag {
	case statement.Topic, statement.Partition:
		return !readsAll
	case statement.Quick:
		exportsAll := verb.Name() == "export" && !isGiven("lost") && !isGiven("missing")
		return !readsAll && !exportsAll
	}
	return true
}

// carried returns the statements that a verb takes, and that the words in extra neither have nor replace. A --partition
// in extra replaces all filters, and a --topic replaces the topic filter.
func carried(list statement.List, verb *cobra.Command, extra []string) statement.List {
	isGiven := func(name string) bool { return slices.Contains(extra, "--"+name) }
	isReplaced := func(s statement.Statement) bool {
		form := s.Flag.Row().Form
		switch {
		case s.Flag == statement.Topic, s.Flag == statement.Partition:
			return isGiven(string(s.Flag)) || isGiven(string(statement.Partition))
		case form == statement.One, form == statement.Switch:
			return isGiven(string(s.Flag))
		}
		for i := 1; i < len(extra); i++ {
			hasValue := extra[i] == s.Value || form == statement.BrokerIDs && slices.Contains(parse.List(extra[i]), s.Value)
			if extra[i-1] == "--"+string(s.Flag) && hasValue {
				return true
			}
		}
		return false
	}
	return list.Where(func(s statement.Statement) bool { return takes(verb, s.Flag, isGiven) && !isReplaced(s) })
}

// filesOf returns the values of a flag that names files, or nil if the verb lacks it.
func filesOf(cmd *cobra.Command, name string) []string {
	if f := cmd.Flags().Lookup(name); f != nil {
		return *f.Value.(*input.FileList)
	}
	return nil
}
