package statement

import (
	"slices"
	"strings"
	"testing"

	"kafsck/incident"
)

func parse(text string) Statement {
	flag, value, _ := strings.Cut(text, " ")
	return Statement{Flag(flag), value}
}

func TestALaterAnswerToTheSameQuestionReplaces(t *testing.T) {
	for _, c := range []struct {
		old, later string
		replaces   bool
	}{
		{"down 2", "running 2", true},
		{"running 2", "down 2", true},
		{"dead 2", "down 2", true},
		{"down 1", "running 2", false},
		{"freed 2", "down 2", false},
		{"running 2", "stopped true", true},
		{"running 2", "stopped false", false},
		{"stopped true", "running 2", true},
		{"stopped true", "stopped false", true},
		{"keep-limit 1GiB", "keep-limit 16MiB", true},
		{"leader a-0=1", "leader a-0=2", true},
		{"leader a-0=1", "leader a-1=1", false},
		{"min-isr 2", "server-properties file", true},
		{"acks one", "acks other", false},
	} {
		if got := parse(c.later).Replaces(parse(c.old)); got != c.replaces {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestWordsAndOptionsAgree(t *testing.T) {
	var list List
	for text := range strings.SplitSeq("stopped true,down 3,topic a,down 1,down 3,min-isr 1,min-isr 2,no-outage false", ",") {
		list = append(list, parse(text))
	}
	if got := strings.Join(list.Words(), " "); got != "--topic a --down 3,1 --min-isr 2 --stopped" {
		t.Error(got)
	}
	var opt incident.Options
	list.Apply(&opt)
	if !opt.Stopped || opt.NoOutage || !slices.Equal(opt.Down, []int32{3, 1}) {
		t.Errorf("%+v", opt)
	}
}
