package recovery

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"kafsck/format/restorecall"
	"kafsck/internal/exit"
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/internal/words"
)

const (
	// Asking the cluster costs less than collecting the nodes.
	clusterInterval = 2 * time.Second
	nodesInterval   = 15 * time.Second
	// patience is how long a state may stay the same before a run says so, or ends if it has no terminal.
	patience = time.Minute
)

// start is a start that a person has to make.
type start struct {
	*evidence
	ids []int32
	task.AwaitStart
	// asksCluster is set if kafsck-restore can see the result. Otherwise the nodes' locks and metadata have to show it.
	asksCluster bool
}

// lack is what a start still lacks. The zero value is nothing.
type lack struct {
	text string
	// isCatchingUp is set if all nodes are up and all partitions have leaders, so that only time is needed.
	isCatchingUp bool
	// detail says why the cluster, or one of its brokers, does not answer.
	detail string
}

// awaitStart returns once the nodes are up, or with errReplaced.
func (r *recovery) awaitStart(ctx context.Context, goal task.AwaitStart, group steps.List) error {
	s, err := r.newStart(ctx, goal, brokersOf(group))
	if err != nil {
		return err
	}
	missing := lack{text: "nothing has started yet"}
	if !r.seenDown || len(s.ids) == 0 {
		if missing, err = r.checkFirst(ctx, s); err != nil {
			return err
		}
	}
	asksForStart := missing.text != "" && !missing.isCatchingUp
	if asksForStart && r.resumesFirstRound {
		r.showVerdict()
	}
	r.seenDown = false
	r.held = nil
	r.planText = ""
	r.verdict = ""
	if asksForStart {
		if !r.app.CanAsk() {
			r.sayDetail(missing)
			return r.pause(group, goOn+" It checks the result.")
		}
		r.showSteps(group)
		if s.asksCluster {
			r.say("kafsck is watching the cluster, and goes on by itself.")
			r.hasWaited = true
		} else if !r.ask(ctx, "Is that done?") {
			return r.pause(slices.Concat(group, beforeCollection(r.todo)), goOn+" It checks the result.")
		}
	}
	if err := r.watch(ctx, s, missing); err != nil {
		return err
	}
	reached := [...]string{task.Leaders: ", and every partition has a leader", task.InSync: " and in sync"}[goal.Until]
	r.say("The nodes are up%s.", words.When(goal.Leaderless == 0, reached))
	return nil
}

// beforeCollection returns the steps up to the next one that kafsck takes itself. They include the later starts.
func beforeCollection(list steps.List) steps.List {
	end := slices.IndexFunc(list, func(s steps.Step) bool {
		_, isAwaited := s.Task.(*task.AwaitStart)
		return !isAwaited
	})
	if end < 0 {
		return list
	}
	return list[:end]
}

// errReplaced means that a node has gone down again or has been changed, so that the steps have to come from newer evidence.
var errReplaced = errors.New("newer evidence has replaced the steps")

func (r *recovery) newStart(ctx context.Context, goal task.AwaitStart, ids []int32) (*start, error) {
	e, err := r.evidence()
	if err != nil {
		return nil, err
	}
	s := &start{evidence: e, ids: ids, AwaitStart: goal}
	if r.Bootstrap != "" && !slices.ContainsFunc(ids, s.isController) {
		err := r.findRestorer(ctx)
		s.asksCluster = err == nil
		if err != nil && r.isNew(err.Error()) {
			r.app.Complain("warning: %v", err)
		}
	}
	return s, nil
}

func (s *start) isController(id int32) bool {
	state, seen := s.nodes[id]
	return seen && !state.isBroker
}

// checkFirst is check before the step is shown. A start is advised only if no node has gone down or been changed
// since the evidence, which the cluster cannot show.
func (r *recovery) checkFirst(ctx context.Context, s *start) (lack, error) {
	missing, err := r.check(ctx, s)
	isDue := missing.text != "" && !missing.isCatchingUp
	if err != nil || !isDue || !s.asksCluster {
		return missing, err
	}
	byNodes, err := r.checkNodes(ctx, s)
	if err == nil && byNodes.text == "" && missing.detail != "" {
		r.sayDetail(missing) // the nodes are up, so the address is wrong or out of reach
		return byNodes, nil
	}
	missing.detail = ""
	return missing, err
}

// watch checks until nothing is missing. On a terminal it waits as long as the person does.
func (r *recovery) watch(ctx context.Context, s *start, missing lack) (err error) {
	var status atomic.Value
	status.Store(missing.text)
	defer r.showProgress(func() (string, float64) { return fmt.Sprint("waiting: ", status.Load()), 0 })()
	interval := nodesInterval
	if s.asksCluster {
		interval = clusterInterval
	}
	for since := time.Now(); missing.text != ""; sleep(ctx, interval) {
		missing, err = r.check(ctx, s)
		switch {
		case err != nil || missing.text == "":
			return err
		case status.Swap(missing.text) != missing.text:
			since = time.Now()
		case time.Since(since) < patience:
		case !r.app.CanAsk():
			r.say("Still waiting: %s.", missing.text)
			r.sayDetail(missing)
			return r.pause(nil, "Run this again once that has changed.")
		case r.isNew(missing.text):
			r.say("Still waiting: %s. Ctrl-C is safe, and the same command goes on from here.", missing.text)
			r.sayDetail(missing)
		}
	}
	return nil
}

func (r *recovery) sayDetail(missing lack) {
	if missing.detail != "" {
		r.say("%s", missing.detail)
	}
}

func (r *recovery) check(ctx context.Context, s *start) (lack, error) {
	if !s.asksCluster {
		return r.checkNodes(ctx, s)
	}
	cluster, err := r.askCluster(ctx, s.evidence)
	switch {
	case ctx.Err() != nil || errors.As(err, new(*exit.UsageError)):
		return lack{}, errors.Join(ctx.Err(), err)
	case err != nil:
		return lack{text: "no broker answers", detail: err.Error()}, nil
	case cluster.ID != "" && s.clusterID != "" && cluster.ID != s.clusterID:
		return lack{}, exit.Usagef("--bootstrap-server leads to the cluster %s, but the incident is of %s", cluster.ID, s.clusterID)
	}
	missing := s.lacks(cluster, func(id int32) bool { return slices.Contains(cluster.Up, id) })
	if ids := slices.Sorted(maps.Keys(cluster.Unreachable)); len(ids) > 0 && missing.text != "" {
		missing.detail = fmt.Sprintf("Broker %d is registered, but this machine cannot reach its advertised address %s.", ids[0], cluster.Unreachable[ids[0]])
	}
	return missing, nil
}

func (r *recovery) checkNodes(ctx context.Context, s *start) (lack, error) {
	now, replaced, err := r.look(ctx, s.evidence, s.outdatesStart)
	switch {
	case err != nil:
		return lack{}, err
	case replaced:
		return lack{}, errReplaced
	case now.cluster == nil:
		return lack{text: "no node has cluster metadata that show the start; add a controller or ZooKeeper to the nodes"}, nil
	}
	return s.lacks(now.cluster, func(id int32) bool {
		state := now.nodes[id]
		// After a power cut, the metadata list a broker as up until the controller notices.
		isRegistered := (state.restarted || s.nodes[id].running) && slices.Contains(now.cluster.Up, id)
		return state.running && (isRegistered || !state.isBroker)
	}), nil
}

func (s *start) lacks(cluster *restorecall.Cluster, isUp func(id int32) bool) lack {
	ids := slices.Clone(s.ids)
	if len(ids) == 0 && s.Until == task.InSync { // the step starts all brokers
		for id, state := range s.nodes {
			if state.isBroker {
				ids = append(ids, id)
			}
		}
		slices.Sort(ids)
	}
	switch down := slices.DeleteFunc(ids, isUp); {
	case len(down) > 0:
		return lack{text: words.Named("node", words.Each(down), maxNames) + words.Plural(len(down), " is", " are") + " not up"}
	case s.Until >= task.Leaders && cluster.Leaderless > s.Leaderless:
		return lack{text: words.Count(cluster.Leaderless, "partition has", "partitions have") + " no leader"}
	case s.Until == task.InSync && cluster.UnderReplicated > 0:
		return lack{text: words.Count(cluster.UnderReplicated, "partition is", "partitions are") + " under-replicated", isCatchingUp: true}
	}
	return lack{}
}
