package runbook

import (
	"kafsck/internal/steps"
	"kafsck/internal/task"
)

// Repeat returns the step that goes on once a person has done what text says.
func Repeat(text, again string) steps.Step {
	return steps.Step{Kind: steps.Inspect, Brokers: []int32{}, Title: "run kafsck again", Text: text, Command: again, Continues: true}
}

// The other steps belong to kafsck recover, whose command line is again.

// BeforeVerdict returns the warning that holds while some node has not been seen.
func BeforeVerdict() (list steps.List) {
	addTo(&list, steps.KeepStopped, "keep stopped", nil, "If a broker is down, keep it stopped%s", startRisk).IfDown = true
	return list
}

// IfNodeIsDead returns the way on without a node that does not answer.
func IfNodeIsDead(again string) steps.Alternative {
	return steps.Alternative{Text: "Only if its disks are gone for good, put its id in place of ID. What only it had is then lost:", Command: again + " --dead ID"}
}

// AfterStops returns the step that follows a restore for which applications were stopped.
func AfterStops() steps.Step {
	return steps.Step{Kind: steps.Clients, Brokers: []int32{}, Title: "start the clients", Text: "Start the applications that have stopped.", Task: &task.Notice{Lasting: true}}
}

const serverLogsTitle = "add the server logs"

// WithoutServerLogs returns the step for an operator whose nodes have shown no server logs.
func WithoutServerLogs(again string) steps.Step {
	return steps.Step{Kind: steps.AddInput, Brokers: []int32{}, Title: serverLogsTitle, Command: again + " --server-log LOGS",
		Text: "Only the server logs can count this loss, and none were found. Name them or their folder in each node's line of the file of nodes, " +
			"or save them in a folder LOGS here. Without them, the incident closes with a count that may be far too low.",
		Instead: []steps.Alternative{
			{Text: "To get them from systemd:", Command: "ssh HOST journalctl -u kafka -o cat > LOGS/HOST.log"},
			{Text: "From Docker:", Command: "docker logs CONTAINER > LOGS/CONTAINER.log 2>&1"},
			{Text: "From Kubernetes:", Command: "(kubectl logs --previous POD; kubectl logs POD) > LOGS/POD.log"},
		}}
}
