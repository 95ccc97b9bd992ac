// Command standin takes the place of kafsck-restore when kafsck asks the cluster. It opens no socket: the state of the
// simulated cluster is in the file cluster.json beside it.
package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"kafsck/format/restorecall"
	"kafsck/internal/exit"
)

// state is the content of cluster.json. Its survey has all partitions.
type state struct {
	Version, Address string
	Survey           restorecall.Survey
	// Responses has those of each leader, as BROKER:PARTITION.
	Responses  map[string][]response
	DeniesRead bool
}

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "kafsck-restore:", err)
		os.Exit(exit.Incomplete)
	}
}

func run(args []string) error {
	s, err := readState()
	switch {
	case err != nil:
		return err
	case slices.Contains(args, "--version"):
		fmt.Println("kafsck-restore", s.Version)
		return nil
	case slices.Equal(args, []string{"--" + restorecall.Flag, restorecall.WantBatches, "--bootstrap-server", s.Address}):
		return sendBatches(&s)
	case !slices.Equal(args, []string{"--" + restorecall.Flag, restorecall.WantSurvey, "--bootstrap-server", s.Address}):
		return fmt.Errorf("the stand-in does not take the arguments %q", args)
	case !slices.ContainsFunc(s.Survey.Brokers, s.Survey.IsUp):
		return errors.New("no broker answers")
	}
	var q restorecall.Question
	if err := json.NewDecoder(os.Stdin).Decode(&q); err != nil {
		return err
	}
	narrow(&s.Survey, &q)
	return json.NewEncoder(os.Stdout).Encode(s.Survey)
}

func readState() (s state, err error) {
	self, err := os.Executable()
	if err != nil {
		return s, err
	}
	text, err := os.ReadFile(filepath.Join(filepath.Dir(self), "cluster.json"))
	if err != nil {
		return s, err
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields() // Survey.java has to follow a renamed field.
	err = decoder.Decode(&s)
	return s, err
}

// narrow removes what kafsck-restore would not have read for a question.
func narrow(s *restorecall.Survey, q *restorecall.Question) {
	isAskedAbout := func(id int32) bool { return id == q.Broker || (q.Broker == restorecall.AnyStopped && !s.IsUp(id)) }
	s.Broker = q.Broker
	if slices.ContainsFunc(s.Silent, isAskedAbout) {
		s.Quorum = nil
	}
	for _, name := range slices.Sorted(maps.Keys(s.Partitions)) {
		p := s.Partitions[name]
		start, isOnDisk := q.Starts[name]
		if p.Log != nil && start <= p.Log.Start {
			p.Log.Retention = nil
		}
		if isOnDisk || slices.ContainsFunc(p.Replicas, isAskedAbout) {
			continue
		}
		delete(s.Partitions, name)
		if !s.IsUp(p.Leader) {
			s.Leaderless = append(s.Leaderless, name)
		}
	}
}
