package runbook

import (
	"strings"
	"testing"

	"kafsck/repair/plan"
)

// A broker with TLS, SASL or ACLs does not start with KRaft unless these settings change too.
func TestOnlyAMoveFromZooKeeperNamesTheSecuritySettings(t *testing.T) {
	for _, fromZooKeeper := range []bool{false, true} {
		text := configurationAfterRebuild(&plan.Plan{Rebuilt: &plan.Rebuilt{FromZooKeeper: fromZooKeeper}})
		for _, setting := range []string{"listener.security.protocol.map", "control.plane.listener.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users", "sasl.mechanism.controller.protocol", "SCRAM"} {
			if strings.Contains(text, setting) != fromZooKeeper {
				t.Errorf("from ZooKeeper %v, %s: %s", fromZooKeeper, setting, text)
			}
		}
	}
}
