package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"kafsck/internal/historytest"
)

// regenerated stands among the shapes for the law that a regenerated leader-epoch-checkpoint makes Kafka truncate each
// follower where the original would, unless kafsck has named a doubt.
const regenerated historytest.Shape = "regenerated"

const (
	epochsFile  = "leader-epoch-checkpoint"
	exitRefused = 4
)

// stoppedLog is Divergence.Stopped.
type stoppedLog struct {
	Checkpoint string `json:"checkpoint"`
	Start      int64  `json:"start"`
	End        int64  `json:"end"`

	broker historytest.Broker
}

func (w *worker) checkRegenerated(h *historytest.History) (historytest.Result, error) {
	var logs []stoppedLog
	result := historytest.Result{Intact: true}
	for _, b := range h.Orders().Brokers {
		// A damaged checkpoint is no standard for the regenerated one.
		if !b.HasLog() || (b.Damaged && strings.Contains(strings.Join(h.Script, " "), " epochs=")) {
			continue
		}
		text, err := os.ReadFile(filepath.Join(h.Disks, b.Dir, epochsFile))
		if err != nil {
			return result, err
		}
		logs = append(logs, stoppedLog{string(text), min(b.Start, b.End), b.End, b})
	}
	for _, original := range logs {
		repaired, doubted, err := w.regenerate(h, original)
		if err != nil {
			return result, err
		}
		difference, err := w.compareTruncations(original, repaired, logs)
		if err != nil {
			return result, err
		}
		result.Intact = result.Intact && difference == ""
		if doubted {
			result.Outcome = historytest.Doubt
		} else if difference != "" {
			detail := fmt.Sprintf("with %q in place of %q on broker %d, %s", repaired.Checkpoint, original.Checkpoint, original.broker.ID, difference)
			result.Outcome = historytest.Silent
			result.Violations = []historytest.Violation{{Kind: "silent/truncation", Detail: detail}}
			break
		}
	}
	return result, nil
}

// regenerate damages the checkpoint in a copy of a log directory, and has kafsck write it from that directory alone.
// After a refusal, it returns the log unchanged.
func (w *worker) regenerate(h *historytest.History, log stoppedLog) (repaired stoppedLog, doubted bool, err error) {
	disks := filepath.Join(h.Scratch, string(regenerated))
	dir := log.broker.Root(disks)
	file := filepath.Join(disks, log.broker.Dir, epochsFile)
	err = errors.Join(historytest.Link(log.broker.Root(h.Disks), dir, nil), os.Remove(file), os.WriteFile(file, []byte("junk"), 0o644))
	if err != nil {
		return log, false, err
	}
	out, err := w.kafsck("repair", "epochs", filepath.Dir(file), "--keep-empty-tail", "--json", "--out", dir+"-out")
	if err != nil || out.Code == exitRefused {
		return log, true, err
	}
	plans, err := historytest.Lines[struct {
		Written string
		Unknown []string
	}](out, "epoch-repair")
	if err != nil || len(plans) != 1 {
		return log, false, errors.Join(err, fmt.Errorf("repair epochs exits with %d, want one plan: %s", out.Code, out.Stderr))
	}
	if plans[0].Written == "" && out.Code != 0 {
		return log, true, nil
	}
	text, err := os.ReadFile(filepath.Join(dir+"-out", plans[0].Written))
	log.Checkpoint = string(text)
	return log, len(plans[0].Unknown) > 0, err
}

// compareTruncations lets a log lead and follow each of the others, and describes the first truncation that its repair changes.
func (w *worker) compareTruncations(original, repaired stoppedLog, logs []stoppedLog) (string, error) {
	for _, other := range logs {
		if other.broker.ID == original.broker.ID || original.Checkpoint == repaired.Checkpoint {
			continue
		}
		for _, roles := range []struct{ before, after [2]*stoppedLog }{
			{[2]*stoppedLog{&original, &other}, [2]*stoppedLog{&repaired, &other}},
			{[2]*stoppedLog{&other, &original}, [2]*stoppedLog{&other, &repaired}},
		} {
			leader, follower := roles.before[0], roles.before[1]
			var want, got int64
			err := errors.Join(
				w.askKafka(request{Verb: "truncation", Dir: w.dir, Leader: leader, Follower: follower}, &want),
				w.askKafka(request{Verb: "truncation", Dir: w.dir, Leader: roles.after[0], Follower: roles.after[1]}, &got))
			if err != nil || got != want {
				return fmt.Sprintf("broker %d follows broker %d from %d, want %d", follower.broker.ID, leader.broker.ID, got, want), err
			}
		}
	}
	return "", nil
}
