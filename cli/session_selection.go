package cli

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"kafsck/cli/input"
	"kafsck/incident"
	"kafsck/incident/current"
	"kafsck/internal/exit"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/verdict/closing"
)

// This file decides whether the inputs and the filters leave a verb anything to judge.

// selectPartitions checks that some partition is selected, and that --leader names only selected ones. It returns the
// filters that match nothing.
func (s *session) selectPartitions(opt *incident.Options) (unmatched []logdir.PathError, err error) {
	in := s.in
	all := 0
	names := map[string]bool{}
	for p := range s.c.AllPartitions() {
		all++
		if in.Selects(p.Topic, p.Partition) {
			names[p.Name()] = true
		}
	}
	unmatched = in.Unmatched(s.c)
	leaders := slices.Sorted(maps.Keys(opt.Leaders))
	isUnknown := func(name string) bool { return !names[name] }
	// The run reads the metadata again, so they are read here only if the directories leave a question open.
	metadata := sync.OnceValue(func() *incident.Incident { return incident.Open(s.c, incident.Options{Dead: opt.Dead, Gone: opt.Gone}) })
	isOpen := len(names) == 0 || len(unmatched) > 0 || slices.ContainsFunc(leaders, isUnknown)
	if isOpen && (len(opt.Dead)+len(opt.Gone) > 0 || in.NeedsNoDirectory) {
		withoutDirectory := input.OnDeadDisks(metadata())
		if in.NeedsNoDirectory {
			withoutDirectory = input.MetadataPartitions(metadata())
		}
		all += len(withoutDirectory)
		for _, p := range withoutDirectory {
			if in.Selects(p.Topic, p.Number) {
				names[fmt.Sprintf("%s-%d", p.Topic, p.Number)] = true
			}
		}
		unmatched = in.Unmatched(s.c, withoutDirectory...)
	}
	if all == 0 && !s.answersWithoutPartitions(opt) {
		s.explainErrors()
		return nil, s.nothingFound()
	}
	if all > 0 && len(names) == 0 {
		s.explainErrors()
		e := exit.Usagef("none of the %d partition directories matches --topic and --partition", all)
		unknown := in.Unmatched(s.c, input.MetadataPartitions(metadata())...)
		deleted := deletedSelections(in, metadata())
		for _, topic := range deleted {
			e.Hint("%s", topic)
		}
		if len(unknown)+len(deleted) == 0 {
			e.Hint("only the metadata have such a partition. Add the brokers with its replicas, or give --dead if their disks are gone")
		}
		for _, filter := range unknown {
			e.Hint("%s", filter)
		}
		return nil, e
	}
	if i := slices.IndexFunc(leaders, isUnknown); i >= 0 {
		return nil, exit.Usagef("--leader %s=%d: no such partition among the inputs", leaders[i], opt.Leaders[leaders[i]])
	}
	if len(unmatched) > 0 {
		for _, deleted := range deletedSelections(in, metadata()) {
			unmatched = append(lists.Without(unmatched, func(e logdir.PathError) bool { return e.Path == deleted.Path }), deleted)
		}
	}
	return unmatched, nil
}

// checkOrder refuses two copies of a broker whose order is unknown, because that decides what is lost. A listing needs no order.
func (s *session) checkOrder() error {
	e, found := lists.Find(s.inc.Errors, func(e logdir.PathError) bool { return errors.Is(e.Err, current.ErrUndecided) })
	if !found || s.req.Verb == "ls" {
		return nil
	}
	return e.Err
}

// deletedSelections returns an error for each value of --topic and --partition that selects a topic which is gone with all
// its directories.
func deletedSelections(in *input.Options, metadata *incident.Incident) (list []logdir.PathError) {
	for _, t := range metadata.VanishedTopics() {
		if closing.HasTopic(metadata.Clusters, t.Name) { // it was created again
			continue
		}
		add := func(flag, subject string) {
			if !slices.ContainsFunc(list, func(e logdir.PathError) bool { return e.Path == flag }) {
				list = append(list, logdir.PathError{Path: flag, Err: fmt.Errorf("%s was deleted at %s, and these inputs have none of its records", subject, words.Time(t.DeletedMs))})
			}
		}
		if len(in.Topics) > 0 && in.Topics.Match(t.Name) {
			add("--topic "+t.Name, "it")
			continue
		}
		for _, pattern := range in.Partitions.Naming(t.Name) {
			add("--partition "+pattern, "topic "+t.Name)
		}
	}
	return list
}

// answersWithoutPartitions reports whether the verb has something to say about inputs that have no partition.
func (s *session) answersWithoutPartitions(opt *incident.Options) bool {
	if opt.Files {
		return s.anyLogDir() || onlyZooKeeper(s.c)
	}
	return !opt.Compare && s.anyLogDir()
}

// anyLogDir reports whether there is a log directory with something in it to
// list.
func (s *session) anyLogDir() bool {
	return slices.ContainsFunc(s.c.Brokers, func(b *logdir.Broker) bool { return len(b.Dirs) > 0 })
}

// metadataLogs counts the copies of the metadata log among the inputs.
func (s *session) metadataLogs() int {
	n := 0
	for _, b := range s.c.Brokers {
		for _, d := range b.Dirs {
			if d.Metadata != nil {
				n++
			}
		}
	}
	return n
}

// nothingFound is the answer to inputs without any partition.
func (s *session) nothingFound() error {
	args := s.req.Paths
	what := "no partition directory (NAME-NUMBER with .log files or a leader-epoch-checkpoint)"
	switch {
	case s.metadataLogs() > 0:
		return fmt.Errorf("%s has only cluster metadata and %s, so there is nothing to compare; kafsck history and kafsck check read the metadata", strings.Join(args, ", "), what)
	case len(s.c.ZooKeeper) > 0 && !s.anyLogDir():
		return fmt.Errorf("%s has only ZooKeeper's data; add the log directory of at least one broker. kafsck check says whether ZooKeeper starts, and kafsck dump shows its files", strings.Join(args, ", "))
	case s.anyLogDir():
		return fmt.Errorf("no replica in %s: %s; kafsck check can still check the log directories themselves", strings.Join(args, ", "), what)
	}
	if logs, others := input.SplitServerLogs(context.Background(), s.app, args); len(logs) > 0 && len(others) == 0 {
		return fmt.Errorf("%s has only server logs, and no Kafka data; %s reads them", strings.Join(args, ", "), visible.Command(append([]string{"kafsck"}, args...)...))
	}
	for _, f := range input.LostFoundAt(args) {
		if len(f.Logs) > 0 {
			return fmt.Errorf("no Kafka data in %s: a check of the file system has moved the logs to %s; %s says how to put them back", strings.Join(args, ", "), f.Path, visible.Command(append([]string{"kafsck"}, args...)...))
		}
	}
	return fmt.Errorf("no Kafka data in %s: %s, no log directory (meta.properties, replication-offset-checkpoint), and no folder that contains one", strings.Join(args, ", "), what)
}
