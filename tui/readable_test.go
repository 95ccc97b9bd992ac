package tui

import (
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/tui/ui"
)

func TestEscapeGoesBackOneStepAndKeepsThePosition(t *testing.T) {
	s := opened(t, 80, 24, fixture.Unpack(t, "epoch-history/stage-b/broker-1/epochs-0"))
	s.sees(" 0%").keys("j", "j", "enter").sees("esc: back to the list")
	s.keys("esc", "j").sees("── offset 3 of")
	s.keys("esc").sees("NO DAMAGE").keys("r").sees("── offset 3 of")
	s.keys("G").sees("100%").keys("?").sees("keys/values/headers")
}

func TestAValueIsFoundAndCopiedAsItIsShown(t *testing.T) {
	broker := fixture.Unpack(t, "once-compacted/single/broker-1")
	for _, c := range []struct{ partition, search, value, inJSON string }{
		{"customers-0", "zürich", `{"id": "c-1", "city": "Z\u00fcrich"}`, `"valueText":"{\"id\": \"c-1\"`},
		{"packed-0", "parcel-1", `{"id": "parcel-1"`, "parcel-1"},
		{"legacy-0", "door", `{"order":"A-17","city":"K\xf6ln"`, "leave at the door"},
		{"legacy-0", "^c$", "0x9f03e18800c4fe17a25b90d6", `"keyText":"c"`},
	} {
		s := opened(t, 80, 24, filepath.Join(broker, c.partition))
		s.text("/"+c.search).keys("enter").sees("1 record with").keys("enter", "y", "v").sees("value sent")
		screen := s.app.top().screen
		value, err := screen.(ui.ValueCopier).CopyValue()
		if !strings.HasPrefix(value, c.value) {
			t.Errorf("y v in %s: got %q, %v; want it to begin with %q", c.partition, value, err, c.value)
		}
		line, err := screen.(ui.Copier).CopyText(ui.CopyJSON)
		if !strings.Contains(line, c.inJSON) {
			t.Errorf("y j in %s: got %s, %v; want it to have %s", c.partition, line, err, c.inJSON)
		}
	}
}
