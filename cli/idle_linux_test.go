package cli

import (
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"kafsck/incident"
	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
	"kafsck/logdir"
)

func TestAnIdleBrokerThatHoldsItsLockIsNotStartedAgain(t *testing.T) {
	t.Parallel()
	dir := fixture.Unpack(t, "idle-restart/running")
	registerAgain(t, dir, 3)
	isHeldBack := func() bool {
		_, out, _ := kafsck("--json", "--topic", "orders", dir)
		return slices.ContainsFunc(printedSteps(t, out), func(s printedStep) bool {
			return s.Kind == "keep-stopped" && slices.Contains(s.Brokers, 3)
		})
	}
	if !isHeldBack() {
		t.Fatal("the files alone show that broker 3 runs")
	}
	for _, broker := range []string{"broker-3", "broker-6", "broker-8"} {
		holdLock(t, filepath.Join(dir, broker))
	}
	if isHeldBack() {
		t.Error("broker 3 counts as stopped although it holds its lock")
	}
}

// registerAgain records a restart in ZooKeeper. No election and no record follows it, so no log shows it.
func registerAgain(t *testing.T, dir string, id int) {
	const request = 100 // a new process has made many before it registers
	c := sure(logdir.Discover([]string{dir}, logdir.Options{}))
	defer c.Close()
	cl := incident.Open(c, incident.Options{Quick: true}).Clusters[0]
	node := fmt.Sprint(cl.ZooKeeper.Chroot, "/brokers/ids/", id)
	log := logtest.ZooKeeperOps(cl.State.EndOffset, cl.State.EndTimeMs+15_000, request, logtest.DeleteNode(node), logtest.CreateNode(node, `{"version":5}`, true))
	write(t, filepath.Join(c.ZooKeeper[0].HostPath, fmt.Sprintf("log.%x", cl.State.EndOffset)), string(log))
}
