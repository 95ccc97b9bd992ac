package cli

import (
	"strconv"

	"github.com/spf13/pflag"
)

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
