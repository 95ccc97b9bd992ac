package tui

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
	"kafsck/tui/ui"
)

func TestVerdictTakesFourRowsIfTheTopicsNeedTheRest(t *testing.T) {
	s := opened(t, 80, 14, fixture.Unpack(t, "divergence/stage-b"))
	rows := strings.Split(s.view(), "\n")
	verdict := strings.Join(rows[1:5], "\n")
	if !strings.HasPrefix(verdict, "DO NOT START brokers 1 and 2 yet") || !strings.HasPrefix(rows[2], "LOST") || !strings.Contains(rows[5], "topic") {
		t.Errorf("got\n%s", s.view())
	}
}

func TestLargeScreenPreviewsTheRow(t *testing.T) {
	s := opened(t, 160, 50, fixture.Unpack(t, "unclean-election/stage-b"))
	s.sees("unclean-demo: 1 partition", "has offsets 0–199", "100–199")
	s.keys("p").sees("── unclean-demo-0", "unclean election of broker 2")
}

func TestFilterWithoutMatchOffersSearch(t *testing.T) {
	s := opened(t, 80, 24, fixture.Unpack(t, "unclean-election/stage-b"))
	s.text("/onlyleader-77").keys("enter").sees(`Press enter to search all records for "onlyleader-77"`)
	s.keys("enter").sees(`1 record with "onlyleader-77"`)
	s.keys("esc").sees("recoverable", "unclean-demo")
}

func TestSearchGoesOnFromTheCursor(t *testing.T) {
	const records = 21_000 // more than a search keeps
	var log []byte
	for base := 0; base < records; base += 100 {
		b := logtest.Batch{BaseOffset: int64(base)}
		for i := range 100 {
			b.Records = append(b.Records, logtest.Record{Value: fmt.Appendf(nil, "v%d.", base+i)})
		}
		log = append(log, b.Encode()...)
	}
	file := filepath.Join(t.TempDir(), logtest.LogName(0))
	if err := os.WriteFile(file, log, 0o644); err != nil {
		t.Fatal(err)
	}
	s := newSim(t, 80, 24, openDir(file)).settle()
	for _, c := range []struct{ cursor, text, want string }{{"1000", "000", "2000"}, {"20500", "v", "20501"}, {"20500", "777", "20777"}, {"20900", "777", "777"}} {
		s.text(":" + c.cursor).keys("enter").text("/" + c.text).keys("enter")
		if got, _ := s.app.top().screen.(ui.Copier).CopyText(ui.CopyCell); got != c.want {
			t.Errorf("%+v: the cursor is on %s", c, got)
		}
		s.keys("esc")
	}
}
