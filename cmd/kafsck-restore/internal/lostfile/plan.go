package lostfile

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"kafsck/internal/admin/groupreset"
	"kafsck/internal/files/incidentdir"
	"kafsck/internal/files/textfile"
	"kafsck/internal/formats/receipt"
)

// planFile is the part of a repair plan that concerns the running cluster.
type planFile struct {
	Type                         string
	Roots                        []struct{ ClusterID string }
	Made                         time.Time
	AfterCrash, Rebuilt, Adopted struct {
		Partitions int
		Pipelines  []groupreset.Pipeline
		Missing    []struct {
			Partition string
			From      int64
		}
		Topics []struct {
			Name      string
			Positions []struct {
				groupreset.Reader
				Offset int64
			}
		}
		Transactions []struct {
			Topic, Outcome string
			Partition      int32
			First          int64
		}
		Resets []struct {
			Group, Topic string
			Share        bool
			Partition    int32
			Offset       int64
		}
	}
}

// OpenPlan reads a repair plan as an export without records. It lists the groups to reset and the transactions to
// abort. Committed transactions are not among them, because only an export has their records.
func OpenPlan(path string) (*Export, error) {
	var plan planFile
	err := readDocument(path, &plan)
	if err == nil && plan.Type != "repair-plan" {
		err = errors.New("not a repair plan")
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	e := &Export{byName: map[partitionName]*Partition{}, Adopts: len(plan.Adopted.Topics) > 0, AfterCrash: plan.AfterCrash.Partitions > 0, Rewritten: map[string]int64{}}
	e.PlannedMs = plan.Made.UnixMilli()
	e.Ends = map[string]int64{}
	for _, x := range plan.AfterCrash.Missing {
		e.Ends[x.Partition] = x.From
	}
	for _, x := range plan.AfterCrash.Pipelines {
		e.Rewritten[x.ID()] = x.Duplicates
	}
	if e.spool, err = newSpool(); err != nil {
		return nil, err
	}
	if err := e.addPlan(&plan); err != nil {
		e.Close()
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return e, nil
}

// ReadSettings returns the settings that an incident's folder has kept.
func ReadSettings(folder string) ([]incidentdir.Settings, error) {
	var header struct{ Settings []incidentdir.Settings }
	path := filepath.Join(folder, incidentdir.Header)
	if err := readDocument(path, &header); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return header.Settings, nil
}

func readDocument(path string, into any) error {
	f, err := os.Open(path)
	if err != nil {
		return errors.Unwrap(err)
	}
	defer f.Close()
	text, err := textfile.NewReader(f)
	if err == nil {
		err = json.NewDecoder(text).Decode(into)
	}
	if err != nil {
		return fmt.Errorf("%w; the file is damaged or truncated, so copy the incident's folder again", err)
	}
	return nil
}

func (e *Export) addPlan(plan *planFile) error {
	for _, root := range plan.Roots {
		e.ClusterID = cmp.Or(e.ClusterID, root.ClusterID)
	}
	for _, t := range slices.Concat(plan.AfterCrash.Transactions, plan.Rebuilt.Transactions, plan.Adopted.Transactions) {
		p, err := e.partition(fmt.Sprint(t.Topic, "-", t.Partition), "")
		if err != nil {
			return err
		}
		if t.Outcome != "committed" { // a coordinator may end it without writing every marker
			p.Hanging = append(p.Hanging, t.First)
		}
	}
	var readers []groupreset.Reader
	for _, r := range plan.AfterCrash.Resets {
		x := groupreset.Reader{Group: r.Group, Kind: groupreset.Consumer, Topic: r.Topic, Partition: r.Partition, Fork: r.Offset, Epoch: -1, Position: -1, Risk: groupreset.Skips}
		if r.Share {
			x.Kind = groupreset.Share
		}
		readers = append(readers, x)
	}
	for _, t := range plan.Adopted.Topics {
		for _, at := range t.Positions {
			readers = append(readers, groupreset.Reader{Group: at.Group, GroupBytes: at.GroupBytes, Kind: groupreset.Consumer, Topic: t.Name, Partition: at.Partition,
				Fork: at.Offset, Epoch: -1, Position: -1, AdoptedMs: e.PlannedMs})
		}
	}
	for _, x := range readers {
		if err := e.AddReader(x); err != nil {
			return err
		}
	}
	return nil
}

// AddReader adds a group's reset to a plan, unless that has one for the same partition.
func (e *Export) AddReader(x groupreset.Reader) error {
	p, err := e.partition(fmt.Sprint(x.Topic, "-", x.Partition), "")
	if err != nil {
		return err
	}
	if x.Fork < 0 || x.Group == "" {
		return fmt.Errorf("a reset in %s lacks its group or has a negative offset; make the plan again", p.Name())
	}
	if p.Reader(x.ID()) == nil {
		p.Described = &receipt.ExportedPartition{Groups: append(p.Readers(), x)}
	}
	return nil
}
