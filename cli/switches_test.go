package cli

import (
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"kafsck/internal/testing/fixture"
)

func TestFalseSwitchIsLikeNone(t *testing.T) {
	t.Chdir(fixture.Unpack(t, "unclean-election/stage-b"))
	for _, verb := range []string{"verdict", "check", "diff", "loss", "epochs", "ls", "dump", "grep kept", "export", "repair", "repair plan", "predict start"} {
		args := append(strings.Fields(verb), ".")
		cmd, _, _ := commandTree().Find(args)
		wantCode, want, _ := kafsck(args...)
		cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
			if f.Value.Type() == "bool" && f.DefValue == "false" {
				args = append(args, "--"+f.Name+"=false")
			}
		})
		if code, got, errs := kafsck(args...); code != wantCode || got != want {
			t.Errorf("%v exits with %d, want %d and the output without those flags:\n%s%.600s", args, code, wantCode, errs, got)
		}
	}
}
