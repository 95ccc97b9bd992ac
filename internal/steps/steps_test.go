package steps

import (
	"strings"
	"testing"
)

func TestStepsAreNumberedAndOneLineNamesTheLaterOnes(t *testing.T) {
	list := List{
		{Kind: KeepStopped, Text: "Wait."},
		{Kind: Stop, Text: "Stop it."},
		{Kind: Save, Text: "Save.", Command: "save", Continues: true, Instead: []Alternative{{Text: "Or:", Command: "other"}}},
		{Kind: Start, Title: "start"},
		{Kind: Start, Title: "start"},
		{Kind: Close, Title: "close"},
	}
	list[2].GoOn("Go on if it says so.")
	want := `text

Wait.
1. Stop it.
2. Save.
   $ save
   Go on if it says so.
   Or:
   $ other
Later: start; close`
	if got := strings.Join(list.After([]string{"text"}, false), "\n"); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	if got := list[2:].Lines(true); got[0] != "1. Save." || got[1] != "   $ save" || len(got) != 8 {
		t.Errorf("got %q", got)
	}
	list[5].Title = strings.Repeat("long ", 20)
	if got := list.Lines(false); got[len(got)-1] != "Later: start; …" {
		t.Errorf("got %q", got)
	}
}
