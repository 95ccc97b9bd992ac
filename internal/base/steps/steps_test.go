package steps

import (
	"strings"
	"testing"
)

func TestOneStepIsMarkedAndOneLineNamesTheLaterOnes(t *testing.T) {
	list := List{
		{Kind: KeepStopped, Text: "Wait."},
		{Kind: Stop, Text: "Stop it."},
		{Kind: Save, Text: "Save.", Command: "save", Continues: true, Instead: []Alternative{{Text: "Or:", Command: "other"}}},
		{Kind: Start, Title: "start"},
		{Kind: Start, Title: "start"},
		{Kind: Close, Title: "close"},
	}
	want := `text

Wait.
Now:  Stop it.
Then: Save.
    $ save
      Or:
    $ other
Later: start; close`
	if got := strings.Join(list.After([]string{"text"}, false), "\n"); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	if got := list[2:].Lines(true); got[0] != "Now:  Save." || got[1] != "Next: save" || len(got) != 7 {
		t.Errorf("got %q", got)
	}
	list[5].Title = strings.Repeat("long ", 20)
	if got := list.Lines(false); got[len(got)-1] != "Later: start; …" {
		t.Errorf("got %q", got)
	}
}
