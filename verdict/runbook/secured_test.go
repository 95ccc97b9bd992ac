package runbook

import (
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"kafsck/broker"
	"kafsck/broker/kafkacmd"
	"kafsck/incident/predict"
	"kafsck/internal/steps"
	"kafsck/repair/plan"
	"kafsck/verdict"
	"kafsck/verdict/closing"
)

func TestEachToolGetsTheClientPropertiesWhereItTakesThem(t *testing.T) {
	elect := inOrder(preferredCommands([]preferredElection{{ElectedPartition: predict.ElectedPartition{Topic: "t"}, order: []int32{2, 1}}}, broker.Latest, inlineFile))
	abort := abortSteps([]plan.CrashTxn{{Topic: "t", EndedBy: plan.ByOperator}}, broker.Latest, "")[0]
	reset := resetSteps([]plan.GroupReset{{Group: "g", Topic: "t"}}, nil, inlineFile)[0]
	build := func() steps.List {
		return steps.List{{Command: "kafsck copies"}, {Command: elect}, abort, {Instead: []steps.Alternative{{Command: reset.Command}}}, {Command: restoreCommand("lost.jsonl")}}
	}
	const connection = "--bootstrap-server HOST:9092 --command-config 'my file'"
	text := strings.Join(Secured(Secured(build(), "my file"), "another").Lines(true), "\n")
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
	r := &runbook{facts: &facts{State: State{Case: &verdict.Case{}}}, list: steps.List{{Kind: steps.Start}}}
	r.Applied = []Planned{{Plan: &plan.Plan{Kafka: "4.4", Rebuilt: &plan.Rebuilt{}}}}
	r.startClients()
	first, second, _ := strings.Cut(r.list[len(r.list)-1].Command, " && ")
	if !strings.HasSuffix(first, "--entity-default --add-config min.insync.replicas=MIN-ISR") || !strings.HasSuffix(second, "eligible.leader.replicas.version=1") {
		t.Errorf("%+v", r.list)
	}
}

func TestOldReleasesGetTheirOwnCommands(t *testing.T) {
	old := broker.Version{Major: 2, Minor: 4}
	reassign := preferredCommands([]preferredElection{{order: []int32{2, 1}}}, old, inlineFile)[1]
	if reassign != "kafka-reassign-partitions.sh --zookeeper HOST:2181 --reassignment-json-file first.json --execute" {
		t.Error(reassign)
	}
	r := afterPowerCut(1, "incident-1/plan.json")
	r.restart.Release = old
	r.unblockConsumers()
	if abort := r.list[0].Command; !strings.HasSuffix(abort, "--partition 0 --producer-id 7 --producer-epoch 3 --coordinator-epoch 0") {
		t.Error(abort)
	}
	if text := r.list[0].Text; !strings.Contains(text, "Take the tool from Kafka 3.0 or later.") {
		t.Error(text)
	}
}

// afterPowerCut returns a runbook whose plan leaves a hanging transaction and a reset in each partition.
func afterPowerCut(partitions int, planFile string) *runbook {
	after := &plan.AfterCrash{}
	for i := range int32(partitions) {
		after.Transactions = append(after.Transactions, plan.CrashTxn{Topic: "t", Partition: i, ProducerID: 7, ProducerEpoch: 3, EndedBy: plan.ByOperator})
		after.Resets = append(after.Resets, plan.GroupReset{Group: fmt.Sprint("g", i%200), Topic: "t", Partition: i})
	}
	r := &runbook{facts: &facts{State: State{Case: &verdict.Case{}}}}
	r.restart = &r.Case.Restart
	r.restart.Release = broker.Latest
	r.Out = func(name string) string { return name }
	r.Again = OnPaths("incident-1")
	r.Folder = &Folder{Path: "incident-1"}
	r.Applied = []Planned{{Plan: &plan.Plan{AfterCrash: after}, File: planFile}}
	return r
}

func TestGroupBeyondTheEndIsResetByOneStep(t *testing.T) {
	for _, c := range []struct {
		name, planFile string
		isRestored     bool
		want           []steps.Kind
	}{
		{"The restore makes the resets of the folder's plan", "incident-1/plan.json", false, []steps.Kind{steps.Restore}},
		{"Kafka's commands make those of another plan", "elsewhere/plan.json", false, []steps.Kind{steps.ResetGroups}},
		{"A group that the restore has left gets a step of its own", "incident-1/plan.json", true, []steps.Kind{steps.ResetGroups}},
	} {
		r := afterPowerCut(1, c.planFile)
		r.Case.Closing = &verdict.Closing{Check: &closing.Result{Stranded: []closing.StrandedGroup{{Group: "g0", Partition: "t-0"}}}}
		r.Applied[0].Reset = c.isRestored
		r.unblockConsumers()
		r.resetGroups()
		if r.leftToRestore {
			r.restore()
		}
		var got []steps.Kind
		for _, s := range r.list {
			if s.Kind != steps.Restore || !slices.Contains(got, s.Kind) {
				got = append(got, s.Kind)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}

func TestOneRestoreFinishesAPowerCutOfAnySize(t *testing.T) {
	const restore = "kafsck-restore incident-1 --bootstrap-server " + kafkacmd.Broker
	const script = "kafsck --script incident-1 > finish.sh && bash finish.sh " + kafkacmd.Broker
	for _, c := range []struct {
		partitions int
		planFile   string
		want       []string
	}{
		{1, "incident-1/plan.json", []string{restore, restore + " --execute"}},
		{4000, "incident-1/plan.json", []string{restore, restore + " --execute"}},
		{4000, "elsewhere/plan.json", []string{script, restore, restore + " --execute"}},
	} {
		r := afterPowerCut(c.partitions, c.planFile)
		r.Exports = []verdict.Export{{File: "incident-1/lost.jsonl"}}
		r.unblockConsumers()
		r.resetGroups()
		r.restore()
		var got []string
		for _, s := range r.list {
			got = append(got, s.Command)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%+v: %q", c, got)
		}
	}
}

func TestTheScriptRunsEveryCommandAndReportsAFailure(t *testing.T) {
	bash, err := exec.LookPath("bash")
	if err != nil {
		t.Skip(err)
	}
	r := afterPowerCut(3, "incident-1/plan.json")
	r.CommandConfig = "my file"
	const tools = `kafka-transactions.sh() { echo "$2|$4|$5"; false; }; kafka-consumer-groups.sh() { echo "$2|$4|$5"; }` + "\n"
	out, err := exec.Command(bash, "-c", tools+Script(r.State), "finish.sh", "broker:1").Output()
	if want := strings.Repeat("broker:1|my file|abort\n", 3) + strings.Repeat("broker:1|my file|--group\n", 3); string(out) != want || err == nil {
		t.Errorf("%v:\n%s", err, out)
	}
}
