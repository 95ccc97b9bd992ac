package recovery

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"kafsck/cli/agent"
	"kafsck/cli/folder"
	"kafsck/cli/input"
	"kafsck/cli/remote"
	"kafsck/internal/exit"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/segment"
)

// node is a line of the file of nodes, with what its host has last answered. The folder remembers both.
type node struct {
	remote.Node
	agent.Identity
	// WasAskedForLogs is set once the operator has been asked for its server logs.
	WasAskedForLogs bool `json:"wasAskedForLogs,omitempty"`
	// collected is set if it is among the newest bundles of this run, and hasServerLogs if it then showed some.
	collected, hasServerLogs bool
}

func (n *node) is(id int32) bool { return n.ID != nil && *n.ID == id }

// loadNodes reads the file of nodes, or else takes those of the folder.
func (r *recovery) loadNodes() error {
	remembered, err := r.rememberedNodes()
	switch {
	case r.NodesFile != "":
		if err := r.readNodes(remembered); err != nil {
			return exit.Usagef("--nodes %s: %v", r.NodesFile, segment.PlainCause(err)).Hint(nodesHint)
		}
	case err != nil:
		return exit.Usagef("%v", err).Hint("give --nodes FILE again")
	case len(remembered) == 0:
		return exit.Usagef("recover needs --nodes FILE").Hint(nodesHint)
	default:
		r.nodes = remembered
	}
	for _, n := range r.nodes {
		if err := r.Via.Check(n.Host); err != nil {
			return exit.Usagef("%v", err)
		}
	}
	return nil
}

const nodesHint = "give each broker and controller a line with its host and its log directories, such as: kafka-1 /data1/kafka /data2/kafka"

func (r *recovery) readNodes(remembered []*node) error {
	file, err := input.OpenSide(r.app, r.NodesFile)
	if err != nil {
		return err
	}
	defer file.Close()
	lines, err := remote.ReadNodes(file)
	r.nodes = nil
	for _, line := range lines {
		n := &node{Node: line}
		if at := slices.IndexFunc(remembered, func(old *node) bool { return old.Equal(line) }); at >= 0 {
			n = remembered[at]
		}
		r.nodes = append(r.nodes, n)
	}
	return err
}

func (r *recovery) rememberedNodes() (nodes []*node, err error) {
	if err := folder.ReadNodes(r.Folder, &nodes); err != nil {
		return nil, err
	}
	isInvalid := func(n *node) bool { return n == nil || n.Check() != nil }
	if len(nodes) > remote.MaxNodes || slices.ContainsFunc(nodes, isInvalid) {
		return nil, fmt.Errorf("the list of nodes in %s is damaged", r.Folder)
	}
	return nodes, nil
}

func (r *recovery) rememberNodes() error {
	text, err := json.MarshalIndent(r.nodes, "", " ")
	if err != nil {
		return err
	}
	return folder.WriteNodes(r.Folder, append(text, '\n'))
}

// clusterID returns the cluster of most nodes.
func (r *recovery) clusterID() (id string) {
	count := map[string]int{}
	for _, n := range r.nodes {
		if n.ClusterID != "" {
			count[n.ClusterID]++
		}
		if count[n.ClusterID] > count[id] {
			id = n.ClusterID
		}
	}
	return id
}

func (r *recovery) nodeOf(id int32) *node {
	found, _ := lists.Find(r.nodes, func(n *node) bool { return n.is(id) })
	return found
}

var errNoLine = errors.New("no line of the file of nodes has the directories of node")

// nodesOf returns the nodes that have some ids, in that order. If the evidence was collected by hand, it asks the hosts.
func (r *recovery) nodesOf(ctx context.Context, ids []int32) (nodes []*node, err error) {
	var unanswered error
	if slices.ContainsFunc(ids, func(id int32) bool { return r.nodeOf(id) == nil }) {
		unknown := slices.DeleteFunc(slices.Clone(r.nodes), func(n *node) bool { return n.ID != nil })
		visits, err := r.askStatus(ctx, unknown, "")
		if err != nil {
			return nil, err
		}
		unanswered = r.failure(visits, "could not be identified")
		if err := r.rememberNodes(); err != nil {
			return nil, err
		}
	}
	for _, id := range ids {
		n := r.nodeOf(id)
		if n == nil {
			return nil, cmp.Or(unanswered, fmt.Errorf("%w %d", errNoLine, id))
		}
		nodes = append(nodes, n)
	}
	return nodes, nil
}

// askStatus asks nodes who they are, whether they run, and whether a plan is applied.
func (r *recovery) askStatus(ctx context.Context, nodes []*node, planID string) ([]*visit, error) {
	e, err := r.evidence()
	if err != nil {
		return nil, err
	}
	visits, err := r.visitAll(ctx, "asking", nodes, func(v *visit) error {
		return cmp.Or(r.request(ctx, v, agent.Status, agent.Request{Plan: planID}, nil, nil), v.checkIdentity())
	})
	r.learnIdentities(visits, e.clusterID)
	return visits, err
}

// learnIdentities notes who has answered. It fails the visits to another cluster, and those to one node under two names.
// clusterID is "" if it is not known yet.
func (r *recovery) learnIdentities(visits []*visit, clusterID string) {
	answered := slices.DeleteFunc(slices.Clone(visits), func(v *visit) bool { return v.err != nil })
	for _, v := range answered {
		v.Identity = v.reply.Identity
	}
	clusterID = cmp.Or(clusterID, r.clusterID())
	for _, v := range answered {
		if v.ClusterID != "" && v.ClusterID != clusterID {
			v.err = fmt.Errorf("it belongs to the cluster %s, and not to %s", v.ClusterID, clusterID)
			v.Identity = agent.Identity{}
		}
	}
	for _, v := range answered {
		if v.ID != nil && slices.ContainsFunc(answered, func(other *visit) bool { return other != v && other.is(*v.ID) }) {
			v.err = fmt.Errorf("each answered as node %d", *v.ID)
		}
	}
	for _, v := range answered {
		if v.err != nil {
			v.Identity = agent.Identity{}
		}
	}
}

// checkIdentity fails if a host no longer leads to the same node.
func (v *visit) checkIdentity() error {
	now := v.reply.Identity
	if v.ID == nil || now.ID == nil { // an interrupted repair can hide the id
		v.reply.ID = cmp.Or(now.ID, v.ID)
		v.reply.ClusterID = cmp.Or(now.ClusterID, v.ClusterID)
		return nil
	}
	if !v.is(*now.ID) {
		return fmt.Errorf("it answered as node %d, but was node %d before", *now.ID, *v.ID)
	}
	if now.ClusterID != "" && v.ClusterID != "" && now.ClusterID != v.ClusterID {
		return errors.New("it answered for another cluster than before")
	}
	return nil
}

func hostsOf(nodes []*node) string {
	var hosts []string
	for _, n := range nodes {
		hosts = append(hosts, n.Host)
	}
	return words.Few(hosts, maxNames)
}
