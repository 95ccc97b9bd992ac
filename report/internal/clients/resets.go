package clients

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/incident"
	"kafsck/internal/admin/groupreset"
	"kafsck/internal/admin/kafkacmd"
	"kafsck/internal/answer/runbook"
	"kafsck/internal/base/steps"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/report/internal/page"
)

// Resets that exceed these limits are written to files instead of being printed.
const (
	shownResetGroups = 6
	shownResetLines  = 24
)

// resetScript is the file in --out that runs all resets.
const resetScript = "reset.sh"

// groupReset holds the positions of one group that must be reset.
type groupReset struct {
	group     kafkacmd.Group
	byTime    bool // the release's tool cannot reset this group to an offset
	positions []incident.GroupPosition
	pipeline  *groupreset.Pipeline // nil unless the group commits inside transactions
}

// resets lists the positions that must be reset, by group.
func (t *Groups) resets() (out []groupReset) {
	for _, v := range t.Views {
		if affected(v) == 0 {
			continue
		}
		r := groupReset{group: kafkacmd.Group{ID: v.Group}, pipeline: v.Pipeline}
		for p := range v.Positions() {
			if _, ok := p.Reset(); ok {
				r.positions = append(r.positions, p)
				r.group.Share, r.group.Preview = p.Share, r.group.Preview || p.Meeting.Skip != incident.NoSkip && !p.Meeting.Settled()
			}
		}
		if r.byTime = r.group.Share && !v.Cluster.Has(kafkacmd.ShareResetToOffset); len(r.positions) > 0 {
			out = append(out, r)
		}
	}
	return out
}

// commands returns the command lines of a reset, and the lines of the file that they read, if any.
func (r *groupReset) commands(file string) (commands [][]string, lines []string) {
	for _, p := range r.positions {
		switch offset, _ := p.Reset(); {
		case r.byTime:
			commands = append(commands, r.group.ResetToTime(p.Topic, p.Partition, p.Meeting.ResetMs))
		case len(r.positions) == 1:
			commands = append(commands, r.group.ResetTo(p.Topic, p.Partition, offset))
		default:
			lines = append(lines, kafkacmd.ResetLine(p.Topic, p.Partition, offset))
		}
	}
	if len(lines) > 0 {
		commands = append(commands, r.group.ResetFromFile(file))
	}
	return commands, lines
}

// resetFile returns the file name for a reset. It uses a number, because a group id may be any text.
func resetFile(i int) string { return fmt.Sprintf("reset-%d.csv", i+1) }

// Files returns what --out writes, by name: a script with all resets, and the files that it reads.
func (t *Groups) Files() map[string]string {
	resets := t.resets()
	if len(resets) == 0 {
		return nil
	}
	files := map[string]string{}
	var script strings.Builder
	script.WriteString("#!/usr/bin/env bash\n" +
		"# Usage: bash " + resetScript + " " + kafkacmd.Broker + " [--command-config FILE]\n" +
		"# Stop the consumers of these groups first. Kafka's tools must be on the PATH.\n" +
		"server=${1:?give a broker as " + kafkacmd.Broker + "}\nshift\nhere=$(dirname \"$0\")\nstatus=0\n" +
		"# The tools report a group that is still active with the word Error, but not always in their exit code.\n" +
		"run() { out=$(\"$@\" 2>&1) && ! grep -q '^Error' <<<\"$out\" || status=1; printf '%s\\n' \"$out\"; }\n")
	for i, r := range resets {
		commands, lines := r.commands(resetFile(i))
		if len(lines) > 0 {
			files[resetFile(i)] = strings.Join(lines, "\n") + "\n"
		}
		for _, c := range commands {
			script.WriteString("run")
			for k, word := range c {
				switch {
				case k > 0 && c[k-1] == "--bootstrap-server" && word == kafkacmd.Broker:
					word = `"$server"`
				case len(lines) > 0 && k == len(c)-2:
					word = `"$here"/` + word
				default:
					word = visible.Word(word)
				}
				script.WriteString(" " + word)
			}
			script.WriteString(" \"$@\"\n")
		}
	}
	files[resetScript] = script.String() + "exit $status\n"
	return files
}

// Steps returns the runbook for the partitions that the groups read, including the resets.
func (t *Groups) Steps() steps.List {
	state, resets := page.State(t.Paths, t.Scope, "groups"), t.resets()
	positions := 0
	for i, r := range resets {
		positions += len(r.positions)
		var line words.Phrases
		commands, lines := r.commands(state.Out(resetFile(i)))
		if len(lines) > 0 {
			line.Add(`printf '%s\n' ` + visible.Command(lines...) + " > " + visible.Word(state.Out(resetFile(i))))
		}
		for _, c := range commands {
			line.Add(visible.Command(c...))
		}
		state.Resets = append(state.Resets, runbook.AsChoice(runbook.ResetStep("group "+r.group.ID, line, i == 0), r.pipeline))
	}
	switch {
	case len(resets) == 0:
	case t.Out != "":
		state.Resets = steps.List{runbook.ResetStep("the groups", []string{visible.Command(kafkacmd.SecuredWords([]string{"bash", filepath.Join(t.Out, resetScript), kafkacmd.Broker}, state.CommandConfig)...)}, true)}
	case len(resets) > shownResetGroups || positions > shownResetLines:
		state.Resets = steps.List{runbook.Inspect("There are too many resets to print. Write them to a script.", state.Again("groups", "--out", state.Out("resets")))}
		state.Resets[0].Continues = true
	}
	return runbook.Secured(runbook.ForGroups(state, t.blocked()), state.CommandConfig)
}

// next returns what the resets cost, and the steps.
func (t *Groups) next() (out []string) {
	if resets := t.resets(); len(resets) > 0 {
		out = append([]string{""}, page.Wrap("", t.resetAdvice(resets))...)
	}
	return t.Steps().After(out, page.ShowsAll(t.Paths))
}

// resetAdvice says what the resets cost.
func (t *Groups) resetAdvice(resets []groupReset) string {
	var back, twice, dropped int64
	for _, r := range resets {
		for _, p := range r.positions {
			offset, _ := p.Reset()
			if dropped += max(offset-p.Offset, 0); offset <= p.Offset {
				back++
			}
			if m := &p.Meeting; m.Skip == incident.HasSkipped || m.Skip == incident.MayHaveSkipped {
				twice += p.Offset - m.SkipTo
			}
		}
	}
	s := "Kafka resets a group only while the brokers are running and its consumers are stopped."
	if _, n := t.result().Where(func(m *incident.Meeting) bool { return m.BeyondShortest }); n > 0 {
		s += " These offsets are valid only after the replicas have been extended. If the brokers start without that, copy their disks again and repeat this command."
	}
	if back > 0 {
		s += " After the reset, no new records are skipped."
	}
	if twice > 0 {
		s += " " + words.Count(twice, "offset that the group has already read is", "offsets that the group has already read are") + " then read twice."
	}
	if dropped > 0 {
		s += " Moving past what is damaged or removed skips " + words.Records(dropped) + "."
	}
	if slices.ContainsFunc(resets, func(r groupReset) bool { return r.byTime }) {
		s += " Before Kafka 4.4 a share group can only be reset to a time, so it also gets a few earlier records again."
	}
	if slices.ContainsFunc(resets, func(r groupReset) bool { return r.group.Preview }) {
		s += " The leader is not certain, and another replica may still have the records. Choose the leader before you replace --dry-run with --execute."
	}
	return s
}

// blocked reports whether a group has a problem that no reset can fix.
func (t *Groups) blocked() bool {
	return len(t.Gaps) > 0 || slices.ContainsFunc(t.Views, func(v *incident.GroupView) bool {
		return v.Count(func(m *incident.Meeting) bool {
			return m.ReadLost() || m.HistoryGone || m.BeyondShortest || m.Harmful() && !m.Settled() || m.Stop.Cause != ""
		}) > 0
	})
}
