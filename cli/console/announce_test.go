package console

import (
	"strings"
	"testing"
	"time"
)

func TestAnnouncementAppearsOnceAndOnlyWhileThePhaseLasts(t *testing.T) {
	var out strings.Builder
	a := &App{status: &statusLine{out: &out}}
	due, later, finished := a.NewProgress(1), a.NewProgress(1), a.NewProgress(1)
	due.AnnounceAfter(0, "due\n")
	later.AnnounceAfter(time.Hour, "later\n")
	finished.AnnounceAfter(0, "finished\n")
	finished.Finish()
	a.status.tick(0, false)
	a.status.tick(0, false)
	if out.String() != "due\n" {
		t.Errorf("got %q", out.String())
	}
}
