package cli

import (
	"strings"
	"testing"

	"kafsck/internal/testing/fixture"
)

func TestValuesOfALogDirectoryOmitTheBootstrapRecords(t *testing.T) {
	t.Parallel()
	dir := fixture.Unpack(t, "unclean-election/stage-b/broker-2")
	_, got, _ := kafsck("dump", "--format", "value", dir)
	if values := strings.Split(got, "\n"); len(values) != 120 || values[0] != "base-1" {
		t.Errorf("got %d values that begin with %q, want the topic's 120 from base-1 on", len(values), values[0])
	}
}
