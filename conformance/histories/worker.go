package main

import (
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"

	"kafsck/internal/historytest"
)

// worker plays and checks one history at a time.
type worker struct {
	dir      string
	kafka    *process
	resident *process // nil unless the work tree is tested
	program  string   // "" if the work tree is tested
	// bin has the stand-in for kafsck-restore and its files. version is "" until that is installed.
	bin, version string
	// run runs a command of the program under test.
	run func(historytest.Command) (historytest.Output, error)
	// parser gets the commands that the program prints. refusals are its complaints since the last check.
	parser   historytest.Parser
	refusals []string
	// cluster is that of the newest history.
	cluster *cluster
	played  int
}

// historyDir is another for each history. The JVM can still have segments of an earlier one open, which kafsck would take for files
// that were removed under a running broker.
func (w *worker) historyDir() string { return filepath.Join(w.dir, fmt.Sprint("history-", w.played)) }

func newWorker(program string) (*worker, error) {
	// Kafka flushes its files often, which costs nothing in memory.
	dir, err := os.MkdirTemp("/dev/shm", "kafsck-histories")
	if err != nil {
		dir, err = os.MkdirTemp("", "kafsck-histories")
	}
	if err != nil {
		return nil, err
	}
	w := &worker{dir: dir, program: program}
	w.run = w.runProgram
	w.parser.Run = w.runBesideStandIn
	w.bin, err = os.MkdirTemp("", "kafsck-histories-bin") // The memory may be mounted without the right to execute.
	if err == nil {
		w.kafka, err = startKafka()
	}
	if err == nil && program == "" {
		w.resident, err = w.startResident()
		w.run = w.runResident
	}
	if err != nil {
		return nil, errors.Join(err, w.close())
	}
	return w, nil
}

func (w *worker) close() (err error) {
	for _, p := range []*process{w.kafka, w.resident} {
		if p != nil {
			err = errors.Join(err, p.close())
		}
	}
	return errors.Join(err, os.RemoveAll(w.dir), os.RemoveAll(w.bin))
}

// historiesPerJVM keeps the heap small, because Kafka's classes hold on to every log directory that they have loaded.
const historiesPerJVM = 100

func (w *worker) renewKafka() error {
	if w.played == 0 || w.played%historiesPerJVM != 0 {
		return nil
	}
	next, err := startKafka()
	if err != nil {
		return err
	}
	old := w.kafka
	w.kafka = next
	return old.close()
}

// play writes a history in place of the previous one. Its cluster lives on, on the operator's desk, and the history gets a copy of the disks.
func (w *worker) play(script []string) (*historytest.History, error) {
	if err := os.RemoveAll(w.historyDir()); err != nil {
		return nil, err
	}
	if err := w.renewKafka(); err != nil {
		return nil, err
	}
	w.played++
	dir := w.historyDir()
	h := &historytest.History{Disks: filepath.Join(dir, "disks"), Scratch: dir, Kafsck: w.kafsck}
	var err error
	w.cluster, err = w.open(script, filepath.Join(dir, "desk", "disks"))
	if err == nil {
		err = w.cluster.writeFiles()
	}
	if err == nil {
		h.Truth, err = w.cluster.truth()
	}
	h.Script = script
	return h, errors.Join(err, historytest.CopyTree(filepath.Join(dir, "desk", "disks"), h.Disks))
}

func (w *worker) kafsck(args ...string) (historytest.Output, error) {
	return w.runAndParse(historytest.Command{Dir: w.dir, Args: args})
}

// runAndParse runs a command, and gives the parser all commands that it prints, also those that no operator takes.
func (w *worker) runAndParse(c historytest.Command) (historytest.Output, error) {
	out, err := w.run(c)
	if err != nil {
		return out, err
	}
	refusals, err := w.parser.Refusals(c.Dir, out)
	w.refusals = append(w.refusals, refusals...)
	return out, err
}

func (w *worker) check(h *historytest.History, shape historytest.Shape) (historytest.Result, error) {
	result, err := w.checkShape(h, shape)
	for _, refusal := range w.refusals {
		result.Violate("usage", "%s", refusal)
	}
	w.refusals = nil
	return result, err
}

func (w *worker) checkShape(h *historytest.History, shape historytest.Shape) (historytest.Result, error) {
	switch shape {
	case regenerated:
		return w.checkRegenerated(h)
	case oneCheckpoint, eachCheckpoint:
		return checkCheckpoints(h, shape)
	case lostExport:
		return h.CheckExport()
	case repairedEpochs:
		return checkRepairedEpochs(h)
	case copiedTwice:
		return w.checkCopiedTwice(h)
	case copiedLater:
		return w.checkCopiedLater(h)
	case laterHole:
		return w.checkLaterHole(h)
	case closedLoop:
		return w.checkLoop(h)
	}
	result, err := h.Check(shape)
	if err == nil && shape == historytest.Complete {
		err = h.CheckSentences(&result)
	}
	return result, err
}

// failure is a law that one shape of a history breaks.
type failure struct {
	historytest.Violation
	history string // its seed, or the name of its script
	shape   historytest.Shape
}

// matches reports whether a line of known.txt or failing.txt names the failure. A * in it stands for any text without a slash.
func (f failure) matches(line string) bool {
	isMatch, err := path.Match(line, f.id())
	return isMatch && err == nil
}

// id is the beginning of the failure's line in the output and in known.txt.
func (f failure) id() string {
	return fmt.Sprintf("%s %s %s", f.history, f.shape, f.Kind)
}
