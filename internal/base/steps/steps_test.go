package steps

import (
	"strings"
	"testing"
)

func TestEveryStepHasANumberAndOneIsMarked(t *testing.T) {
	list := List{
		{Kind: KeepStopped, Text: "Wait."},
		{Kind: Stop, Text: "Stop it."},
		{Kind: Save, Text: "Save.", Command: "save", Continues: true, Instead: []Alternative{{"Or:", "other"}}},
		{Kind: Start, Title: "start"},
		{Kind: Start, Title: "start"},
		{Kind: Close, Title: "close"},
	}
	want := `text

Steps (the command of step 3 prints the later ones in full):
   1. Wait.
-> 2. Stop it.
   3. Save.
    $ save
      Or:
    $ other
Then: 4–5. start; 6. close`
	if got := strings.Join(list.After([]string{"text"}, false), "\n"); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	if got := list[2:].Lines(true); got[1] != "-> 1. Save." || got[2] != "Next: save" || len(got) != 8 {
		t.Errorf("got %q", got)
	}
}
