package runbook

import (
	"strings"

	"kafsck/internal/lists"
	"kafsck/internal/parse"
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/internal/words"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// maxGone is the largest number of names that a command gives to --gone.
const maxGone = 12

// addUnread asks for the inputs that are missing or could not be read, and offers the way on if they are gone for good.
func (r *runbook) addUnread() *steps.Step {
	effect := words.If(len(r.toStart) > 0, "the start is not checked", "the steps may be incomplete")
	s := r.add(steps.AddInput, "complete the inputs", nil, "")
	if n := len(r.WithoutDirectory); n > 0 {
		s.Text = "No input has a directory of " + words.Few(r.WithoutDirectory, examples) + ", so " + effect + ". Add the disks or directories that were left out, and run this again."
		if absent := r.Case.Seen.Absent; len(absent) > 0 { // --gone covers no partition that such a broker may have
			s.Instead = []steps.Alternative{{Text: "The inputs lack " + narrate.Brokers(verdict.BrokerRefs(absent...)) + ". Only if all disks of a broker are gone for good, put its id in place of ID. What only it had is then lost:",
				Command: r.Again("", "--dead", "ID")}}
			return s
		}
		s.Instead = []steps.Alternative{r.alternative("Only if no disk has "+words.Plural(n, "it", "them")+" any more, go on. "+
			words.Plural(n, "Its records then count as lost, and it begins", "Their records then count as lost, and they begin")+" again at offset 0:", task.Verdict, "--gone", goneNames(r.WithoutDirectory))}
		return s
	}
	what := "Some inputs"
	if len(r.UnreadPaths) > 0 {
		what = words.Few(r.UnreadPaths, examples)
	}
	s.Text = what + " could not be read, so " + effect + ". Remove the cause, and run this again."
	if r.Metadata.OnlyNode || r.Case.Seen.WithoutMetadata {
		return s
	}
	if r.HasEmptyFolder {
		s.Instead = []steps.Alternative{{Text: "If an empty folder is on a new disk, and not just unmounted, put its node's id in place of ID. What only the old disk had is then lost:",
			Command: r.Again("", "--new-disk", "ID")}}
	}
	leaveOut := words.If(r.Folder.isOnDisk(), "put bundles or copies of only the other nodes into "+r.Folder.NextEvidence, "leave it out of the inputs")
	s.Instead = append(s.Instead, steps.Alternative{Text: "Only if all disks of a node are gone for good, " + leaveOut + ", and put its id in place of ID. What only it had is then lost:",
		Command: r.Again("", "--dead", "ID")})
	return s
}

// goneNames returns the value of --gone for some partitions. A pattern covers only those that have no directory.
func goneNames(partitions []string) string {
	if len(partitions) <= maxGone {
		return strings.Join(partitions, ",")
	}
	var patterns []string
	for _, name := range partitions {
		patterns = lists.AppendNew(patterns, parse.Topic(name)+"-*")
	}
	if len(patterns) > maxGone {
		return "*"
	}
	return strings.Join(patterns, ",")
}
