package runbook

import (
	"slices"
	"strings"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/parse"
	"kafsck/internal/steps"
	"kafsck/internal/words"
	"kafsck/verdict"
)

// settleSuspicions adds the steps for the compacted replicas whose keys may differ from those of their leaders. A start changes none
// of those keys, so it need not wait.
func (r *runbook) settleSuspicions() {
	first := len(r.list)
	suspected := r.Case.Asked.Suspected()
	isDisputed := func(x verdict.AskedReplica) bool { return x.Suspicion.Result == model.ValuesDisputed }
	if rest := lists.Without(suspected, isDisputed); len(rest) > 0 {
		r.compareWithLeadersFiles(rest)
	}
	if disputed := lists.Filter(suspected, isDisputed); len(disputed) > 0 {
		r.askAboutValues(disputed)
	}
	for s := range lists.Pointers(r.list[first:]) {
		s.Optional = !r.Case.Asked.IsLocked
	}
}

func replicaNames(list []verdict.AskedReplica) (names []string) {
	for _, x := range list {
		names = append(names, x.Name)
	}
	return names
}

func (r *runbook) compareWithLeadersFiles(list []verdict.AskedReplica) {
	var topics []string
	for _, x := range list {
		topics = lists.AppendNew(topics, parse.Topic(x.Name))
	}
	s := r.add(steps.Inspect, "compare the compacted logs", nil, "Compare %s with the leaders' files.", words.Few(replicaNames(list), examples))
	s.GoOn("LEADERS are copies or bundles of their log directories.")
	s.Command = OnPaths(append(slices.Clone(r.Paths), "LEADERS")...)("", "--topic", strings.Join(topics, ","))
	has := func(result model.SuspicionResult) bool {
		return slices.ContainsFunc(list, func(x verdict.AskedReplica) bool { return x.Suspicion.Result == result })
	}
	if has(model.LeaderDenied) || has(model.LeaderUnread) {
		text := words.If(has(model.LeaderDenied), "Or run this again as a user who may read those topics:", "Or, if the cause has passed, run this again:")
		s.Instead = []steps.Alternative{{Text: text, Command: r.goOn(""), Repeats: true}}
	}
}

func (r *runbook) askAboutValues(list []verdict.AskedReplica) {
	names := replicaNames(list)
	s := r.add(steps.Manual, "say whether they were deleted or lost", nil, "Ask the owners of %s whether the values that only this replica has should exist. This lists those of %s:",
		words.Few(names, examples), names[0])
	s.Command = OnPaths(r.Paths...)("export", "--quiet", "--partition", names[0], "--from", r.Case.Asked.Broker.Name, "--where", atOffsets(list[0].Suspicion.Values), "--value-format", "text")
	s.Question = true
	choice := func(text string, answer model.Answer) steps.Alternative {
		flags := []string{"--disputed", strings.Join(names, ",") + "=" + string(answer)}
		return steps.Alternative{Text: text, Command: r.goOn("", flags...), Task: verdictTask(flags...)}
	}
	s.Instead = []steps.Alternative{
		choice("If they were deleted or aborted, get the steps that remove them:", model.WereDeleted),
		choice("If they should exist, get the steps for the leader:", model.WereLost),
	}
}
