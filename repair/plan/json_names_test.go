package plan_test

import (
	"strings"
	"testing"

	"kafsck/repair/plan"
)

// TestNamesOfFields: a field in other letters is refused, whatever encoding/json makes of it, and a long
// word is told by its beginning.
func TestNamesOfFields(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{`{"type":"repair-plan","version":1,"actions":[{"LOSES":[]}]}`, `unknown field "LOSES"; did you mean "loses"?`},
		{`{"Type":"repair-plan","version":1}`, `unknown field "Type"`},
		{`{"type":"` + strings.Repeat("x", 1<<20) + `","version":1}`, `xxx…" is no`},
		{`{"type":"loses","version":1}`, `"loses" is not "repair-plan"`},
	} {
		_, err := plan.Decode([]byte(c.text))
		if err == nil || !strings.Contains(err.Error(), c.want) || len(err.Error()) > 300 {
			t.Errorf("%.80s: %.300v", c.text, err)
		}
	}
}
