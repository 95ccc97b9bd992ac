package console

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestStatusLineShowsTheNewestPhase(t *testing.T) {
	var out strings.Builder
	a := &App{status: &statusLine{out: &out}}
	after := func(passed time.Duration, want string) {
		t.Helper()
		out.Reset()
		if a.status.tick(passed, true); !strings.Contains(out.String(), want) || want == "" && out.Len() > 0 {
			t.Errorf("drew %q, want %q", out.String(), want)
		}
	}
	outer := a.NewCount("listing")
	after(time.Second, "listing, 1s so far")
	outer.Adjust(100, 400)
	after(time.Second, " 25% |███         |  listing 100 of 400, about 6s left")

	inner := a.NewBar("hashing", 10)
	after(time.Minute, "hashing")
	inner.Finish()
	after(time.Second, "about 9s left")

	outer.Add(300)
	after(time.Second, "finishing, 4s so far")
	fmt.Fprint(clearingWriter{a.status, &out}, "half a line")
	after(time.Second, "")
}
