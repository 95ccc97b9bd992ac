package lostfile

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"

	"kafsck/internal/admin/groupreset"
	"kafsck/internal/formats/receipt"
)

// planFile is the part of a repair plan that concerns the running cluster.
type planFile struct {
	Type                string
	Roots               []struct{ ClusterID string }
	AfterCrash, Rebuilt struct {
		Transactions []struct {
			Topic, Outcome, EndedBy string
			Partition               int32
			First                   int64
		}
		Resets []struct {
			Group, Topic string
			Share        bool
			Partition    int32
			Offset       int64
		}
	}
}

// OpenPlan reads a repair plan as an export without records. It lists the groups to move back and the transactions to
// abort. Committed transactions are not among them, because only an export has their records.
func OpenPlan(path string) (*Export, error) {
	var plan planFile
	data, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(data, &plan)
	}
	if err == nil && plan.Type != "repair-plan" {
		err = errors.New("not a repair plan")
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	e := &Export{byName: map[partitionName]*Partition{}}
	if e.spool, err = newSpool(); err != nil {
		return nil, err
	}
	if err := e.addPlan(&plan); err != nil {
		e.Close()
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return e, nil
}

func (e *Export) addPlan(plan *planFile) error {
	for _, root := range plan.Roots {
		e.ClusterID = cmp.Or(e.ClusterID, root.ClusterID)
	}
	for _, t := range slices.Concat(plan.AfterCrash.Transactions, plan.Rebuilt.Transactions) {
		p, err := e.partition(fmt.Sprint(t.Topic, "-", t.Partition), "")
		if err != nil {
			return err
		}
		if t.EndedBy == "operator" && t.Outcome != "committed" {
			p.Hanging = append(p.Hanging, t.First)
		}
	}
	for _, r := range plan.AfterCrash.Resets {
		p, err := e.partition(fmt.Sprint(r.Topic, "-", r.Partition), "")
		if err != nil {
			return err
		}
		x := groupreset.Reader{Group: r.Group, Kind: groupreset.Consumer, Topic: r.Topic, Partition: r.Partition, Fork: r.Offset, Epoch: -1, Position: -1, Risk: groupreset.Skips}
		if r.Share {
			x.Kind = groupreset.Share
		}
		p.Described = &receipt.ExportedPartition{Groups: append(p.Readers(), x)}
	}
	return nil
}
