package recovery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"kafsck/cli/agent"
	"kafsck/cli/collect"
	"kafsck/cli/console"
	"kafsck/cli/statement"
	"kafsck/format/bundle"
	"kafsck/internal/outfile"
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/verdict/attempts"
)

// fetch asks a node for a bundle. The file waits in dir until the caller commits or discards it.
func (r *recovery) fetch(ctx context.Context, v *visit, dir string, options collect.Options) (*outfile.File, error) {
	file, err := outfile.Create(filepath.Join(dir, "incoming"))
	if err != nil {
		return nil, err
	}
	options.QuickProbeBytes = r.QuickProbeBytes
	if err := r.request(ctx, v, agent.Collect, agent.Request{Collect: options}, nil, file); err != nil {
		file.Discard()
		return nil, err
	}
	return file, nil
}

// collect gets a bundle of every node. They appear at path only if the caller commits them, so no round lacks a node
// that was merely out of reach.
func (r *recovery) collect(ctx context.Context, path string, e *evidence, t *task.Collect, brokers []int32) (_ *outfile.Dir, err error) {
	dir, err := outfile.NewDir(path)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			dir.Discard()
		}
	}()
	dead := e.stated.Values(statement.Dead)
	visits, err := r.visitAll(ctx, "collecting", r.nodes, func(v *visit) error {
		options := collect.Options{Quick: r.Quick}
		if t.InFull && (v.ID == nil || slices.Contains(brokers, *v.ID)) {
			options = collect.Options{Whole: t.Whole}
		}
		file, err := r.fetch(ctx, v, dir.Stage(), options)
		if err != nil {
			return err
		}
		defer file.Discard()
		name := fmt.Sprint("line-", slices.Index(r.nodes, v.node)+1)
		if id := v.reply.ID; id != nil {
			name = fmt.Sprint("broker-", *id)
			isEmpty := !v.reply.HasPartitions && !v.reply.HasMetadata && !v.reply.Running
			isWanted := e.needsVoter(*id, dead) // a plan will restore the metadata there
			if slices.Contains(dead, fmt.Sprint(*id)) && isEmpty && !isWanted {
				return errors.New("its new disk is still empty")
			}
		}
		if err := file.CommitAs(filepath.Join(dir.Stage(), name+bundle.Extension)); !errors.Is(err, outfile.ErrExists) {
			return err
		}
		return nil // learnIdentities names both hosts
	})
	if err != nil {
		return nil, err
	}
	excused := excusedBy(dead, visits)
	r.learnIdentities(visits, e.clusterID)
	for _, v := range visits {
		v.collected = v.err == nil
		v.hasServerLogs = v.collected && v.reply.HasServerLogs
	}
	if len(succeeded(visits))+len(excused) < len(visits) {
		return nil, r.failure(visits, "could not be collected, so nothing was concluded",
			"To see what the others show, take such a node out of the file.")
	}
	for _, v := range excused {
		if line := fmt.Sprintf("%s is left out because of --dead: %v", v.Host, v.err); r.isNew(line) {
			r.app.Complain("%s", line)
		}
	}
	return dir, nil
}

// excusedBy returns the failed visits, provided that the operator has declared a dead node for each of them.
func excusedBy(dead []string, visits []*visit) (failed []*visit) {
	absent := slices.Clone(dead)
	for _, v := range visits {
		switch id := cmp.Or(v.reply.ID, v.ID); {
		case v.err == nil && id != nil:
			absent = slices.DeleteFunc(absent, func(name string) bool { return name == fmt.Sprint(*id) })
		case v.err == nil:
		case id != nil && !slices.Contains(dead, fmt.Sprint(*id)):
			return nil
		default:
			failed = append(failed, v)
		}
	}
	if len(failed) > len(absent) {
		return nil
	}
	return failed
}

func (r *recovery) sayCollected() {
	r.say("Collected evidence from %s.", hostsOf(slices.DeleteFunc(slices.Clone(r.nodes), func(n *node) bool { return !n.collected })))
}

// collectAgain adds a round of evidence.
func (r *recovery) collectAgain(ctx context.Context, t *task.Collect, brokers []int32) error {
	if t.Continues {
		r.todo = nil
	}
	if t.After > 0 {
		r.say("Waiting %v for the brokers to remove deleted files.", t.After)
		sleep(ctx, t.After)
	}
	e, err := r.evidence()
	if err != nil {
		return err
	}
	dir, err := r.collect(ctx, e.nextDir, e, t, brokers)
	if err != nil {
		return err
	}
	return r.addRound(dir)
}

func (r *recovery) addRound(dir *outfile.Dir) error {
	r.resumesFirstRound = false
	if err := dir.Commit(); err != nil {
		return err
	}
	r.attempts = append(r.attempts, attempts.NewEvidence)
	r.isFresh = true
	r.seenDown = true
	r.isOutdated = false
	r.sayCollected()
	return r.rememberNodes()
}

// look collects all nodes. If matters says so, that becomes the newest evidence, and the present steps are dropped.
func (r *recovery) look(ctx context.Context, e *evidence, matters func(now *survey) bool) (now survey, replaced bool, err error) {
	dir, err := r.collect(ctx, e.nextDir, e, new(task.Collect), nil)
	if err != nil {
		return now, false, err
	}
	defer dir.Discard()
	a := r.silent()
	now, err = surveyOf(a, []string{dir.Stage()}, e.moment)
	a.Opener.Close()
	if err != nil || !matters(&now) {
		return now, false, err
	}
	r.todo = nil
	return now, true, r.addRound(dir)
}

// refresh replaces evidence from an earlier run if some nodes, or any, have changed. A person may have taken steps since.
func (r *recovery) refresh(ctx context.Context, ids []int32) (replaced bool, err error) {
	if r.isFresh {
		return false, nil
	}
	e, err := r.evidence()
	if err != nil {
		return false, err
	}
	r.isFresh = true
	_, replaced, err = r.look(ctx, e, func(now *survey) bool { return e.differs(now, ids) })
	return replaced, err
}

// supplement fetches what the newest bundles lack. Each answer is kept, even if another node fails.
func (r *recovery) supplement(ctx context.Context, t *task.Supplement, group steps.List) error {
	if slices.ContainsFunc(group, func(s steps.Step) bool { return len(s.Brokers) == 0 }) {
		return r.leaveToPerson(ctx, group) // no file gives that node's id
	}
	nodes, err := r.nodesOf(ctx, brokersOf(group))
	if err != nil {
		return err
	}
	e, err := r.evidence()
	if err != nil {
		return err
	}
	requests, err := r.requestsOf(ctx, t)
	if err != nil {
		return err
	}
	visits, err := r.visitAll(ctx, "fetching records", nodes, func(v *visit) (err error) {
		own := slices.DeleteFunc(slices.Clone(requests), func(x collect.Request) bool { return x.Broker != fmt.Sprint(*v.ID) })
		file, err := r.fetch(ctx, v, r.Folder, collect.Options{Supplement: true, Ranges: own})
		if err != nil {
			return err
		}
		defer file.Discard()
		if err := v.checkIdentity(); err != nil {
			return err
		}
		return file.CommitAs(console.UnusedPaths(e.dir)(fmt.Sprint("broker-", *v.ID, ".tails", bundle.Extension)))
	})
	if err := cmp.Or(err, r.failure(visits, "did not send the records to keep")); err != nil {
		return err
	}
	r.hasNewEnds = true
	r.say("Saved the newest records of %s.", hostsOf(nodes))
	return nil
}

func (r *recovery) requestsOf(ctx context.Context, t *task.Supplement) (list []collect.Request, err error) {
	if t.Ranges == nil {
		a := r.silent()
		defer a.Opener.Close()
		defer a.NewBar("choosing the records to keep", 0).Finish()
		return r.Verbs.Tails(ctx, a, r.Folder, t.Leaders)
	}
	for id, ranges := range t.Ranges {
		for _, x := range ranges {
			list = append(list, collect.Request{Broker: fmt.Sprint(id), Range: bundle.Range{Partition: x.Partition, From: x.From, To: x.To, Detail: bundle.Detail(x.Detail)}})
		}
	}
	return list, nil
}

func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}
