package cli

import (
	"strings"
	"testing"

	"kafsck/internal/fixture"
)

func TestDiffExitsWithOneIfACrashHasLeftReplicasUneven(t *testing.T) {
	dir := fixture.Unpack(t, "recovery-power-loss/power")
	if text := runWith(t, []int{1}, "diff", "--topic", "orders", dir); !strings.HasPrefix(text, "UNEVEN") {
		t.Errorf("want the headline UNEVEN:\n%s", text)
	}
}
