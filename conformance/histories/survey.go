package main

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"kafsck/internal/historytest"
)

// This file lets kafsck ask the simulated cluster.

// address is what the operator gives to --bootstrap-server. Only the stand-in ever gets it.
const address = "histories.invalid:9092"

// headStart is longer than any history takes to play, and shorter than the day by which kafsck lets a clock be wrong.
const headStart = time.Hour

// beginningOf returns when a history begins, or 0 for the usual day. kafsck moves a log only in the broker's own directory, which
// was created before the broker wrote in it. Nobody can set the time at which a file was created, so for the asking operator
// the simulated clock has to be ahead of the machine's. Its distance is the same on any day.
func beginningOf(script []string) int64 {
	if !isAsking(script) {
		return 0
	}
	return time.Now().Add(headStart).Truncate(time.Minute).UnixMilli()
}

var standIn = sync.OnceValues(func() (string, error) { return build(".", "./standin") })

// installStandIn makes the stand-in the only kafsck-restore that the program under test can find. That looks beside itself
// first, so it runs as a copy from now on.
func (w *worker) installStandIn() error {
	if w.version != "" {
		return nil
	}
	built, err := standIn()
	if err != nil {
		return err
	}
	if err := copyProgram(built, filepath.Join(w.bin, "kafsck-restore")); err != nil {
		return err
	}
	if original := w.program; original != "" {
		w.program = filepath.Join(w.bin, "kafsck")
		if err := copyProgram(original, w.program); err != nil {
			return err
		}
	}
	out, err := w.run(historytest.Command{Dir: w.dir, Args: []string{"--version"}})
	w.version = strings.TrimSpace(strings.TrimPrefix(out.Stdout, "kafsck "))
	if err == nil && w.version == "" {
		return errors.New("kafsck --version prints nothing")
	}
	return err
}

// runBesideStandIn runs a command that may have --bootstrap-server.
func (w *worker) runBesideStandIn(c historytest.Command) (historytest.Output, error) {
	if err := w.installStandIn(); err != nil {
		return historytest.Output{}, err
	}
	return w.run(c)
}

func (c *cluster) survey(result any) error { return c.w.askKafka(request{Verb: "survey"}, result) }

// writeSurvey gives the stand-in the present state of the cluster. It has no batches for a user who may not read.
func (c *cluster) writeSurvey(deniesRead bool) error {
	var survey, responses json.RawMessage
	if err := c.survey(&survey); err != nil {
		return err
	}
	if !deniesRead {
		if err := c.w.askKafka(request{Verb: "responses"}, &responses); err != nil {
			return err
		}
	}
	text, err := json.Marshal(map[string]any{"Version": c.w.version, "Address": address, "Survey": survey, "Responses": responses, "DeniesRead": deniesRead})
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(c.w.bin, "cluster.json"), text, 0o644)
}

// copyProgram leaves the writing to another process. A child that this one starts meanwhile would inherit the open file, which
// then cannot be executed.
func copyProgram(from, to string) error { return runTool(".", "cp", from, to) }
