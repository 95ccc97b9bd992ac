package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"kafsck/internal/testing/historytest"
)

// worker plays and checks one history at a time.
type worker struct {
	dir      string
	kafka    *process
	program  string   // the kafsck to test
	resident *process // takes its place if it is ""
}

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
	w.kafka, err = startKafka()
	if err == nil && program == "" {
		w.resident, err = startResident()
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
	return errors.Join(err, os.RemoveAll(w.dir))
}

// play writes a history in place of the previous one.
func (w *worker) play(script []string) (*historytest.History, error) {
	dir := filepath.Join(w.dir, "history")
	if err := os.RemoveAll(dir); err != nil {
		return nil, err
	}
	h := &historytest.History{Disks: filepath.Join(dir, "disks"), Scratch: dir, Kafsck: w.kafsck}
	h.Script = script
	return h, w.askKafka(request{Verb: "play", Dir: h.Disks, Script: script}, &h.Truth)
}

func (w *worker) check(h *historytest.History, shape historytest.Shape) (historytest.Result, error) {
	if shape == regenerated {
		return w.checkRegenerated(h)
	}
	return h.Check(shape)
}

// failure is a law that one shape of a history breaks.
type failure struct {
	historytest.Violation
	history string // its seed, or the name of its script
	shape   historytest.Shape
}

// id is the beginning of the failure's line in the output and in known.txt.
func (f failure) id() string {
	return fmt.Sprintf("%s %s %s", f.history, f.shape, f.Kind)
}
