package cli

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/pflag"

	"kafsck/cli/console"
	"kafsck/cli/request"
	"kafsck/cli/restorer"
	"kafsck/cli/statement"
	"kafsck/format/restorecall"
	"kafsck/incident/model"
	"kafsck/internal/exit"
	"kafsck/internal/lists"
	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/verdict"
	"kafsck/verdict/starts"
)

// This file asks the running cluster about the one broker among the inputs.

// addBootstrapFlag follows addJudgeFlags.
func addBootstrapFlag(f *pflag.FlagSet) {
	f.String(string(statement.Bootstrap), "", fmt.Sprintf("compare one broker's directories with the running cluster at `HOST:PORT`, through kafsck-restore; it only reads, and waits %v for an answer",
		restorecall.AnswerTime))
	f.Lookup(string(statement.CommandConfig)).Usage = "`FILE` with client properties for TLS or SASL, for --bootstrap-server and the printed commands"
}

// askCluster gives the cluster's answer to the incident. Without one, the run goes on offline, and is incomplete.
func (s *session) askCluster(ctx context.Context) error {
	if s.req.Bootstrap == "" {
		return nil
	}
	if err := s.refuseBesideBootstrap(); err != nil {
		return err
	}
	cl := s.inc.Clusters[0]
	b := lists.Without(cl.Brokers, cl.IsDedicatedController)[0]
	cl.Address = s.req.Bootstrap
	err := errors.New("no meta.properties gives the id of this broker")
	if b.IDKnown {
		s.question = questionAbout(cl, b)
		cl.Survey, err = s.survey(ctx)
		s.fetched = clusterOf(s.req).NewBatches()
		cl.Probe = s.fetched.Probe
		cl.FetchLog = s.fetched.FetchLog
	}
	if _, isUsage := errors.AsType[*exit.UsageError](err); isUsage {
		return err
	}
	if ctx.Err() != nil {
		return exit.ErrInterrupted
	}
	if err == nil && verdict.IsDownOnOwnDisks(cl, b) {
		s.inc.SetDown(cl, b)
	}
	if s.isUnanswered = err != nil; s.isUnanswered {
		text := goOffline(s.app, err)
		if s.app.JSON {
			s.c.Notes = append(s.c.Notes, logdir.Note{Kind: logdir.NoteCluster, Paths: s.req.Paths, Text: text})
		}
	}
	return nil
}

// goOffline says why a run has no answer of the cluster, and returns that text.
func goOffline(a *console.App, cause error) string {
	text := "this answer is from the files alone, without the cluster: " + cause.Error()
	a.Complain("%s", text)
	a.Fail(exit.Incomplete)
	return text
}

func (s *session) survey(ctx context.Context) (*restorecall.Survey, error) {
	return clusterOf(s.req).Survey(ctx, s.question)
}

func clusterOf(r *request.Request) restorer.Cluster {
	return restorer.Cluster{Bootstrap: r.Bootstrap, CommandConfig: r.CommandConfig, Version: version()}
}

// describeEmptyDisk asks the cluster about the broker of some empty directories, if there is an address.
func describeEmptyDisk(ctx context.Context, a *console.App, r *request.Request) (disk starts.EmptyDisk, err error) {
	if r.Bootstrap == "" {
		return disk, nil
	}
	disk.Survey, err = clusterOf(r).Survey(ctx, &restorecall.Question{Broker: restorecall.AnyStopped, AwaitsSession: true})
	if _, isUsage := errors.AsType[*exit.UsageError](err); isUsage {
		return disk, err
	}
	if ctx.Err() != nil {
		return disk, exit.ErrInterrupted
	}
	if err != nil {
		goOffline(a, err)
	}
	disk.Free = map[string]int64{}
	disk.Device = map[string]uint64{}
	for _, path := range r.Paths {
		if space := rofs.SpaceOf(path); space != nil {
			disk.Free[path] = space.Free
			disk.Device[path] = space.Device
		}
	}
	return disk, nil
}

// isLeftToLeader reports whether an error only names directories that the start fetches from a running leader, as after a move.
func (s *session) isLeftToLeader(e logdir.PathError) bool {
	missing, isMissing := errors.AsType[*model.NoDirectoryError](e.Err)
	if !isMissing || s.question == nil || s.isUnanswered {
		return false
	}
	return len(lists.Without(missing.Partitions, s.inc.Clusters[0].Survey.IsLedElsewhere)) == 0
}

// refuseBesideBootstrap refuses the inputs and flags that answer the same questions as the cluster.
func (s *session) refuseBesideBootstrap() error {
	brokers := 0
	for _, cl := range s.inc.Clusters {
		brokers += len(lists.Without(cl.Brokers, cl.IsDedicatedController))
	}
	switch {
	case s.run != nil || s.req.Keep != "" || len(s.req.Before) > 0:
		return exit.Usagef("--bootstrap-server takes the directories of one broker, and no folder or earlier evidence of an incident").Hint("kafsck recover takes a folder")
	case brokers != 1 || len(s.inc.Clusters) != 1:
		return exit.Usagef("--bootstrap-server takes the directories of one broker, but the inputs have %d", brokers).Hint("leave it out to compare several brokers with each other")
	case len(s.opt.Leaders) > 0:
		return exit.Usagef("--bootstrap-server cannot be combined with --leader or --against, because the cluster names the leaders")
	case s.shard.Count > 0:
		return exit.Usagef("--bootstrap-server cannot be combined with --shard")
	}
	return nil
}

func questionAbout(cl *model.Cluster, b *logdir.Broker) *restorecall.Question {
	q := &restorecall.Question{ClusterID: cl.ID, Broker: b.ID, Starts: map[string]int64{}}
	for _, d := range b.Dirs {
		for _, p := range d.Partitions {
			if p.State == logdir.Live {
				q.Starts[p.Name()] = firstBase(p)
			} else if _, isListed := q.Starts[p.Name()]; !isListed {
				q.Starts[p.Name()] = 0
			}
		}
	}
	q.AwaitsSession = !b.IsLocked() && !verdict.IsNeededForQuorum(cl, b)
	return q
}

// firstBase returns the base offset of the oldest segment that has bytes, or 0.
func firstBase(p *logdir.Partition) int64 {
	for _, s := range p.Segments {
		if s.Log != nil && (s.Log.Size > 0 || s == lists.Last(p.Segments)) {
			return s.BaseOffset
		}
	}
	return 0
}
