package dumptext

import (
	"regexp"
	"strings"
	"testing"
)

func TestOnlyTheColoursOfAMatchReachTheTerminal(t *testing.T) {
	text := MatchText{Pattern: regexp.MustCompile("b.|x*"), Values: ValueAuto, Colour: true, Shorten: true}
	got := string(text.appendBytes(nil, []byte("b\x1b[2J\n\xff")))
	if want := `"` + matchColour + `b\x1b` + noColour + `[2J\n\xff"`; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAShortenedValueShowsItsSize(t *testing.T) {
	text := MatchText{Pattern: regexp.MustCompile("b"), Values: ValueAuto, Shorten: true}
	for _, value := range []string{"b" + strings.Repeat("a", 1999), strings.Repeat("a", 1999) + "b", strings.Repeat("\x00", 2000)} {
		if got := string(text.appendBytes(nil, []byte(value))); !strings.HasSuffix(got, " (2,000 bytes)") || len(got) > 1500 {
			t.Error(got)
		}
	}
}
