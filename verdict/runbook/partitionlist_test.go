package runbook

import (
	"fmt"
	"strings"
	"testing"
)

func TestAConditionLeavesOutNoPartition(t *testing.T) {
	numbered := func(format string) (names []string) {
		for i := range 4000 {
			names = append(names, fmt.Sprintf(format, i))
		}
		return names
	}
	for want, names := range map[string][]string{
		"a-0":                   {"a-0"},
		"a-0, a-1, b-0 and b-1": {"a-0", "a-1", "b-0", "b-1"},
		"the partitions a (0, 2–3, 10) and b-c (1)":             strings.Fields("a-0 a-10 a-2 b-c-1 a-3"),
		"the partitions a (0–3999)":                             numbered("a-%d"),
		"the 4,000 partitions that this step lists with --json": numbered("t%d-0"),
	} {
		if got := partitionsToTest(names); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
