package cli

import (
	"strconv"

	"github.com/spf13/pflag"

	"kafsck/cli/internal/statement"
)

// dropFalseSwitches makes --NAME=false the same as leaving the flag out, so that no code takes its presence for a yes. The
// exceptions are the switches that an incident's folder or a shard may have stored, because false takes those back.
func dropFalseSwitches(flags *pflag.FlagSet) {
	flags.Visit(func(f *pflag.Flag) {
		isOff := f.Value.Type() == "bool" && f.DefValue == "false" && !isOn(flags, f.Name)
		mayBeStored := statement.Flag(f.Name).Row().Form == statement.Switch || f.Name == "full"
		if isOff && !mayBeStored {
			f.Changed = false
		}
	})
}

// isOn reports whether a switch exists and is true.
func isOn(flags *pflag.FlagSet, name string) bool {
	f := flags.Lookup(name)
	if f == nil {
		return false
	}
	on, err := strconv.ParseBool(f.Value.String())
	return on && err == nil
}

// helpAllSwitch is --help-all, which turns --help on too.
type helpAllSwitch struct {
	flags *pflag.FlagSet
	on    bool
}

func (s *helpAllSwitch) String() string   { return strconv.FormatBool(s.on) }
func (s *helpAllSwitch) Type() string     { return "bool" }
func (s *helpAllSwitch) IsBoolFlag() bool { return true }

func (s *helpAllSwitch) Set(value string) (err error) {
	s.on, err = strconv.ParseBool(value)
	if !s.on {
		return err
	}
	return s.flags.Set("help", "true")
}
