package kafkacmd

import (
	"os/exec"
	"strings"
	"testing"
)

func TestReplaceBrokers(t *testing.T) {
	if _, err := exec.LookPath("awk"); err != nil {
		t.Skip("needs awk")
	}
	const described = "Topic: t\tTopicId: x\tPartitionCount: 5\tReplicationFactor: 2\tConfigs: \n" +
		"\tTopic: t\tPartition: 0\tLeader: 1\tReplicas: 3,1\tIsr: 1\n" +
		"\tTopic: t\tPartition: 1\tLeader: 1\tReplicas: 1,13\tIsr: 1,13\n" +
		"\tTopic: t\tPartition: 2\tLeader: none\tReplicas: 4\tIsr: \n" +
		"\tTopic: t\tPartition: 3\tLeader: 1\tReplicas: 1,3,13\tIsr: 1,13\n" +
		"\tTopic: t\tPartition: 4\tLeader: 13\tReplicas: 3,4,13\tIsr: 13\n" +
		"\tTopic: t\tPartition: 5\tLeader: 1\tReplicas: 1,3\tIsr: 1\tAdding Replicas: 1\tRemoving Replicas: 3\n"
	const want = `{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[1,13]},{"topic":"t","partition":2,"replicas":[1]},` +
		`{"topic":"t","partition":3,"replicas":[1,13]},{"topic":"t","partition":4,"replicas":[13,1]},{"topic":"t","partition":5,"replicas":[1]}]}` + "\n"
	awk := exec.Command("awk", "-v", "gone=3|4", "-v", "to=1,13", replaceBrokers)
	awk.Stdin = strings.NewReader(described)
	if got, err := awk.Output(); err != nil || string(got) != want {
		t.Errorf("got %s (%v)\nwant %s", got, err, want)
	}
}
