package tui

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/charmbracelet/x/ansi"

	"kafsck/internal/fixture"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// seesRow fails unless a row of the screen matches a regular expression.
func (s *sim) seesRow(pattern string) *sim {
	s.t.Helper()
	if !regexp.MustCompile("(?m)" + pattern).MatchString(s.view()) {
		s.t.Fatalf("no row matches %q:\n%s", pattern, s.view())
	}
	return s
}

func (s *sim) lacks(text string) *sim {
	s.t.Helper()
	if strings.Contains(s.view(), text) {
		s.t.Fatalf("the screen shows %q:\n%s", text, s.view())
	}
	return s
}

func TestSelectedRowHasOneBackground(t *testing.T) {
	reversed := regexp.MustCompile("\x1b\\[(4;)?7m[^\x1b]*\x1b\\[m")
	dir := fixture.Unpack(t, "unclean-election/stage-b")
	for _, theme := range []string{"dark", "light", "plain"} {
		s := opened(t, 80, 24, dir)
		s.app.styles, _ = ui.ThemeNamed(theme)
		for _, key := range []string{"g", "p", "r", "d", "F"} {
			selected := ""
			for line := range strings.SplitSeq(s.keys(key).app.View(), "\n") {
				if strings.HasPrefix(ansi.Strip(line), "›") {
					selected = line
				}
			}
			if selected == "" || reversed.ReplaceAllString(selected, "") != "" {
				t.Errorf("%s theme, after %s: the selected row is %q", theme, key, selected)
			}
		}
	}
}

func TestReplicasShowTheirLagOrEnd(t *testing.T) {
	// The brokers were copied one after the other, so some logs end before the leader's and some after it.
	s := opened(t, 80, 24, fixture.Unpack(t, "busy/healthy-hot"))
	s.app.styles, _ = ui.ThemeNamed("dark")
	s.text("/orders").keys("enter", "enter").lacks("note").sees("broker 1  broker 3  broker 5")
	s.seesRow(`orders-1 +OK +5 +526 .* end 616 +lag 93 +lag 0$`)
	if green, _, _ := strings.Cut(s.app.styles.Level(narrate.LevelOK).Render("OK"), "OK"); !strings.Contains(s.app.View(), green+"OK") {
		t.Errorf("OK is not green: %q", s.app.View())
	}
	s.text(":sort broker3").keys("enter").text(":sort broker3").keys("enter", "g").seesRow(`^›. orders-8 .* lag 210 `)
}

func TestNoLagWithoutTheLeadersLog(t *testing.T) {
	dir := fixture.Unpack(t, "busy/healthy-frozen")
	if err := os.RemoveAll(filepath.Join(dir, "broker-3")); err != nil {
		t.Fatal(err)
	}
	opened(t, 160, 24, dir).text("/orders").keys("enter", "enter").seesRow(`orders-0 .* end 411 +end 411 `).seesRow(`orders-1 .* lag 0 +lag 0 `)
}

func TestEnterShowsARecordOnTheWholeScreen(t *testing.T) {
	for _, width := range []int{80, 160} {
		s := opened(t, width, 24, fixture.Unpack(t, "unclean-election/stage-b")).keys("r")
		for _, back := range []string{"esc", "enter", "tab"} {
			s.keys("enter").seesRow(`READ-ONLY\n── offset 100 of`).sees("The leader lacks this record").lacks("onlyleader-2")
			s.keys(back).sees("onlyleader-2").lacks("back to the list")
		}
		s.keys("tab").sees("onlyleader-2", "back to the list").keys("enter").lacks("onlyleader-2")
		s.keys("esc").text("/onlyleader-7").keys("enter", "enter").seesRow(`READ-ONLY\n── offset 106 of`)
	}
}

func TestALongRecordScrollsOnTheWholeScreen(t *testing.T) {
	s := opened(t, 80, 24, fixture.Unpack(t, "codecs/stage2-clean/broker-1/codec-zstd-0"))
	s.text("51G").sees("enter: ").keys("enter").sees("line 1/").keys("j", "j").sees("line 3/", "── offset 51 of")
}

func TestATimeDropsItsDateFirst(t *testing.T) {
	s := onLog(t, "unclean-demo-0").text(":segments").keys("enter", "enter")
	for width, want := range map[int]string{120: ` 2026-11-30 01:52:09\.419Z `, 80: `ok +01:52:09\.419Z$`, 70: `ok +01:52:09$`} {
		s.app.w = width
		s.seesRow(want)
	}
}

func TestVerdictLeavesRoomForTheTopics(t *testing.T) {
	s := opened(t, 80, 24, fixture.Unpack(t, "busy/incident"))
	s.keys("v").seesRow(`still on brokers 1\s+and\s3;`).sees("elected uncleanly").keys("esc")
	for height := 16; height <= 45; height++ {
		s.app.h = height
		s.sees("DO NOT START brokers 1 and 3 yet", " brief ", " safe ")
	}
}

func TestOwnTopicsNameTheirSummary(t *testing.T) {
	s := opened(t, 80, 24, fixture.Unpack(t, "busy/healthy-frozen"))
	s.sees("U groups").keys("r").sees("Topic __consumer_offsets", "OffsetCommit", "U groups").keys("U").sees("billing")
	s.keys("O", "j", "r").sees("Topic __transaction_state", "T transactions")
}
