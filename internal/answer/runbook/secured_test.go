package runbook

import (
	"fmt"
	"strings"
	"testing"

	"kafsck/broker"
	"kafsck/incident"
	"kafsck/internal/admin/kafkacmd"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/steps"
	"kafsck/repair"
)

func TestEachToolGetsTheClientPropertiesWhereItTakesThem(t *testing.T) {
	elect := inOrder(preferredCommands([]preferredElection{{ElectedPartition: incident.ElectedPartition{Topic: "t"}, order: []int32{2, 1}}}, inlineFile))
	abort := abortSteps([]repair.CrashTxn{{Topic: "t", EndedBy: repair.ByOperator}})[0]
	reset := resetSteps([]repair.GroupReset{{Group: "g", Topic: "t"}}, nil, inlineFile)[0]
	build := func() steps.List {
		return steps.List{{Command: "kafsck copies"}, {Command: elect}, abort, {Instead: []steps.Alternative{{Command: reset.Command}}}, {Command: restoreCommand("lost.jsonl")}}
	}
	const connection = "--bootstrap-server HOST:9092 --command-config 'my file'"
	text := strings.Join(Secured(build(), "my file").Lines(true), "\n")
	for _, want := range []string{
		"kafka-reassign-partitions.sh " + connection + " --reassignment-json-file first.json --execute --additional",
		"kafka-leader-election.sh --bootstrap-server HOST:9092 --admin.config 'my file' --election-type",
		"kafka-transactions.sh " + connection + " abort", "kafka-consumer-groups.sh " + connection + " --group", "kafsck-restore lost.jsonl " + connection,
	} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is not in:\n%s", want, text)
		}
	}
	for i, s := range Secured(build(), "") {
		if strings.Contains(s.Text, "--command-config") != (i == 1) || s.Command != build()[i].Command {
			t.Errorf("without the file, step %d is %+v", i, s)
		}
	}
}

// Otherwise the controller writes its own min.insync.replicas for all brokers.
func TestEligibleLeadersAreTurnedOnOnlyAfterTheMinimumIsSet(t *testing.T) {
	r := &runbook{State: State{Case: &verdict.Case{}}, list: steps.List{{Kind: steps.Start}}}
	r.Applied = []Planned{{Plan: &repair.Plan{Kafka: "4.4", Rebuilt: &repair.Rebuilt{}}}}
	r.startClients()
	first, second, _ := strings.Cut(r.list[len(r.list)-1].Command, " && ")
	if !strings.HasSuffix(first, "--entity-default --add-config min.insync.replicas=MIN-ISR") || !strings.HasSuffix(second, "eligible.leader.replicas.version=1") {
		t.Errorf("%+v", r.list)
	}
}

func TestAWidePowerCutNeedsOneRestore(t *testing.T) {
	after := &repair.AfterCrash{}
	for i := range 1000 {
		after.Transactions = append(after.Transactions, repair.CrashTxn{Topic: "t", Partition: int32(i), EndedBy: repair.ByOperator})
		after.Resets = append(after.Resets, repair.GroupReset{Group: fmt.Sprint("g", i%200), Topic: "t", Partition: int32(i)})
	}
	for full, want := range map[bool]int{false: 2, true: 1202} {
		r := &runbook{State: State{Case: &verdict.Case{}}, restart: &verdict.Restart{}}
		r.Full = full
		r.Out = func(name string) string { return name }
		r.Folder = &Folder{Path: "incident-1"}
		r.Applied = []Planned{{Plan: &repair.Plan{Kafka: broker.Latest.String(), AfterCrash: after}}}
		r.Exports = []verdict.Export{{File: "incident-1/lost.jsonl", Reset: true}}
		r.endTransactions()
		r.resetGroups()
		r.restore()
		if last := r.list[len(r.list)-1].Command; len(r.list) != want || !full && last != "kafsck-restore incident-1 --bootstrap-server "+kafkacmd.Broker+" --execute" {
			t.Errorf("with --full %v: %d steps, and the last is %s", full, len(r.list), last)
		}
	}
}
