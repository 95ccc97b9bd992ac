package incident_test

import (
	"slices"
	"strings"
	"testing"

	"kafsck/incident"
	"kafsck/internal/fixture"
)

// The recorded topic sets no cleanup.policy, so the brokers' default decides, if the cluster state shows that.
func TestCleanupPolicyFromServerProperties(t *testing.T) {
	stage := below(fixture.Tree(t, "unclean-election"), "stage-b")
	opt := incident.Options{ServerProperties: map[string]string{"log.cleanup.policy": "compact"}}
	p := slices.Collect(openCase(t, opt, stage).Partitions(t.Context()))[0]
	if !p.Compacted() || p.Ruling.PolicySource != "server-properties" {
		t.Errorf("with the cluster state: %s by %s", p.Ruling.Policy, p.Ruling.PolicySource)
	}
	stage = without(stage, func(name string) bool { return strings.Contains(name, "__cluster_metadata") })
	if p = slices.Collect(openCase(t, opt, stage).Partitions(t.Context()))[0]; p.Compacted() {
		t.Errorf("without it, the topic may override the default: %s by %s", p.Ruling.Policy, p.Ruling.PolicySource)
	}
}
