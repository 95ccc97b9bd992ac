package restorecall

import (
	"errors"
	"strings"
	"testing"
)

func TestReadBatches(t *testing.T) {
	const end = `{"Ending":{"Outcome":"complete"}}` + "\n"
	for _, c := range []struct {
		rule, answer, batches string
		outcome               Outcome
		err                   error
	}{
		{"two parts", "{\"Bytes\":2}\na\n{\"Bytes\":1}\nb" + end, "a\nb", Complete, nil},
		{"more than the limit", "{\"Bytes\":3}\nabc{\"Bytes\":3}\ndef" + end, "abc", TooLarge, nil},
		{"no ending", "{\"Bytes\":1}\na", "a", "", ErrNoEnding},
		{"a part that breaks off", "{\"Bytes\":2}\na", "a", "", ErrNoEnding},
		{"a survey", `{"ClusterID":"x"}` + "\n", "", "", ErrNoEnding},
		{"nothing", "", "", "", ErrNoEnding},
	} {
		var batches strings.Builder
		ending, err := ReadBatches(strings.NewReader(c.answer), &batches, 5)
		if batches.String() != c.batches || ending.Outcome != c.outcome || !errors.Is(err, c.err) {
			t.Errorf("%s: got %q, %+v and %v", c.rule, batches.String(), ending, err)
		}
	}
}
