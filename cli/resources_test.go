package cli

import (
	"runtime"
	"strings"
	"testing"

	"kafsck/internal/budget"
	"kafsck/internal/exit"
	"kafsck/internal/fixture"
)

func TestResourceFlags(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	defer budget.Set(budget.Set(budget.Limits{}))
	dir := fixture.Unpack(t, "unclean-election/stage-b")
	diff := func(flags ...string) (int, string) {
		code, out, errs := kafsck(append([]string{"diff", dir}, flags...)...)
		return code, out + errs
	}
	for _, bad := range [][]string{{"--memory", "512"}, {"--memory", "much"}, {"--memory", "9EiB"}, {"--jobs", "0"}, {"--jobs", "100000"}} {
		if code, text := diff(bad...); code != int(exit.Usage) || !strings.Contains(text, bad[0]) {
			t.Errorf("%v: exit code %d, want a usage error that names the flag: %s", bad, code, text)
		}
	}
	const repeated = " --memory 1GiB --jobs 1"
	_, got := diff(strings.Fields(repeated)...)
	if budget.Memory() != 1<<30 || budget.Jobs() != 1 {
		t.Errorf("the budget is %d bytes and %d jobs", budget.Memory(), budget.Jobs())
	}
	if _, want := diff(); !strings.Contains(got, repeated) || strings.ReplaceAll(got, repeated, "") != want {
		t.Errorf("with the flags:\n%s\nwithout:\n%s", got, want)
	}
}
