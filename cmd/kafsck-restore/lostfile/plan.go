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

	"kafsck/broker/groupreset"
	"kafsck/format/incidentdir"
	"kafsck/format/textfile"
)

// planFile is the part of a repair plan that concerns the running cluster.
type planFile struct {
	Type                         string
	Roots                        []struct{ ClusterID string }
	Made                         time.Time
	Continuation                 struct{ EvidenceMs int64 }
	Promises                     []logEnd
	AfterCrash, Rebuilt, Adopted struct {
		Partitions int
		Ends       []logEnd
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
			groupreset.Abort
			Outcome string
		}
		Resets []groupreset.Reset
	}
}

type logEnd struct {
	Partition    string
	LogEndOffset int64
}

// Crash identifies the plan for a crash.
type Crash struct {
	// File is the number of the plan among the merged files, and EvidenceMs is when its inputs end.
	File       int
	EvidenceMs int64
}

// OpenPlan reads the work of a repair plan. Committed transactions are not among its aborts,
// because only an export has their records.
func OpenPlan(path string) (*Export, error) {
	var plan planFile
	if err := ReadDocument(path, &plan); err != nil {
		return nil, err
	}
	if plan.Type != "repair-plan" {
		return nil, fmt.Errorf("%s: not a repair plan", path)
	}
	e := &Export{Work: plan.work(), Adopts: len(plan.Adopted.Topics) > 0, CrashEnds: map[string]int64{}}
	if slices.ContainsFunc(e.Readers, func(x groupreset.Reader) bool { return x.Fork < 0 || x.Group == "" }) {
		return nil, fmt.Errorf("%s: a reset lacks its group or has a negative offset; make the plan again", path)
	}
	for _, root := range plan.Roots {
		e.ClusterID = cmp.Or(e.ClusterID, root.ClusterID)
	}
	if plan.AfterCrash.Partitions > 0 {
		e.Crash = &Crash{EvidenceMs: plan.evidenceMs()}
		for _, x := range slices.Concat(plan.AfterCrash.Ends, plan.Promises) {
			e.CrashEnds[x.Partition] = max(e.CrashEnds[x.Partition], x.LogEndOffset)
		}
		for _, x := range plan.AfterCrash.Missing {
			e.CrashEnds[x.Partition] = x.From
		}
	}
	return e, nil
}

// evidenceMs returns a time that lies between the records that the plan has seen and those after the start. Only the
// plans of earlier releases lack one by the cluster's clock.
func (plan *planFile) evidenceMs() int64 {
	if ms := plan.Continuation.EvidenceMs; ms > 0 {
		return ms
	}
	return plan.Made.UnixMilli()
}

func (plan *planFile) work() (w groupreset.Work) {
	for _, t := range slices.Concat(plan.AfterCrash.Transactions, plan.Rebuilt.Transactions, plan.Adopted.Transactions) {
		if t.Outcome != "committed" { // a coordinator may end it without writing every marker
			w.Aborts = append(w.Aborts, t.Abort)
		}
	}
	for _, r := range plan.AfterCrash.Resets {
		w.Readers = append(w.Readers, groupreset.ReaderOf(r))
	}
	for _, t := range plan.Adopted.Topics {
		for _, at := range t.Positions {
			x := groupreset.ReaderOf(groupreset.Reset{Group: at.Group, Topic: t.Name, Partition: at.Partition, Offset: at.Offset})
			x.GroupBytes = at.GroupBytes
			x.AdoptedMs = plan.evidenceMs()
			w.Readers = append(w.Readers, x)
		}
	}
	for _, p := range plan.AfterCrash.Pipelines {
		p.Undecided = false // a plan has no records to decide on
		w.Pipelines = append(w.Pipelines, &p)
	}
	return w
}

// ReadSettings returns the settings that an incident's folder has kept.
func ReadSettings(folder string) ([]incidentdir.Settings, error) {
	var header struct{ Settings []incidentdir.Settings }
	err := ReadDocument(filepath.Join(folder, incidentdir.Header), &header)
	return header.Settings, err
}

// ReadDocument reads a JSON file of an incident's folder. Its errors name the path.
func ReadDocument(path string, into any) error {
	f, err := os.Open(path)
	if err != nil {
		return fmt.Errorf("%s: %w", path, errors.Unwrap(err))
	}
	defer f.Close()
	text, err := textfile.NewReader(f)
	if err == nil {
		err = json.NewDecoder(text).Decode(into)
	}
	if err != nil {
		return fmt.Errorf("%s: %w; the file is damaged or truncated, so copy the incident's folder again", path, err)
	}
	return nil
}
