package collect

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"path"
	"slices"
	"strings"

	"kafsck/cli/input"
	"kafsck/format/bundle"
	"kafsck/format/textfile"
	"kafsck/internal/lists"
	"kafsck/internal/parse"
	"kafsck/logdir"
	"kafsck/replica"
)

// Request asks for the detail of an offset range. kafsck recover sends it to a node as JSON.
type Request struct {
	bundle.Range
	Broker string // "" means any broker

	// LogDir, Dir, State and First describe the log in the first bundle, if the request was made from one. Cut is set
	// if other replicas diverge from that log at From.
	LogDir string
	Dir    string
	State  replica.State
	First  *replica.Described
	Cut    bool
	// Markers asks for the transactions from From on, without their records.
	Markers bool

	// holder tells the copies of one broker apart. It is nil unless the request was made from a log.
	holder *logdir.Broker
}

// String identifies the request in every run, so that an interrupted collection can be resumed.
func (r Request) String() string { return fmt.Sprint(r.Range, r.Broker, r.Cut) }

// ParseRequest reads PARTITION:FIRST-LAST.
func ParseRequest(s string, detail bundle.Detail) (Request, error) {
	name, offsets, _ := strings.Cut(strings.TrimSpace(s), ":")
	if !input.IsPartitionName(name) || offsets == "" {
		return Request{}, errors.New("want PARTITION:FIRST-LAST, such as orders-0:1000-1999")
	}
	span, err := parse.Numbers(offsets, "offset", math.MaxInt64-1)
	return Request{Range: bundle.Range{Partition: name, From: max(span.First, 0), To: min(span.Last, math.MaxInt64-1) + 1, Detail: detail}}, err
}

// ReadRequests reads the JSON Lines of a verdict and returns requests for the detail that the
// verdict lacked. It never requests records.
func ReadRequests(r io.Reader) (list []Request, err error) {
	text, err := textfile.NewReader(r)
	if err != nil {
		return nil, err
	}
	complete := false
	for n, lines := 1, json.NewDecoder(text); ; n++ {
		var raw json.RawMessage
		var kind struct{ Type string }
		if err := lines.Decode(&raw); err == io.EOF {
			break
		} else if _, isOtherForm := errors.AsType[*textfile.FormError](err); isOtherForm {
			return nil, err
		} else if err != nil || json.Unmarshal(raw, &kind) != nil {
			return nil, fmt.Errorf("object %d is not from kafsck --json", n)
		}
		if complete = kind.Type == "summary"; kind.Type != "undetermined" && kind.Type != "refinement" {
			continue
		}
		var line struct {
			Partition, Detail string
			Broker            json.RawMessage
			From, To          int64
		}
		if err := json.Unmarshal(raw, &line); err != nil {
			return nil, fmt.Errorf("object %d: %w", n, err)
		}
		for _, detail := range []bundle.Detail{bundle.Batches, bundle.Hashes} {
			if line.Detail == detail.String() {
				list = append(list, Request{Range: bundle.Range{Partition: line.Partition, From: line.From, To: line.To, Detail: detail}, Broker: strings.Trim(string(line.Broker), `"`)})
			}
		}
	}
	if !complete {
		return nil, errors.New("it does not end with a summary line; give the complete output of kafsck --json")
	}
	return list, nil
}

func (r Request) isFor(b *logdir.Broker) bool {
	return r.Broker == "" || !b.IDKnown || r.Broker == b.String()
}

// newJob returns the job of a directory, with those of its partition's requests that apply to it.
func (x *collection) newJob(d *logDir, p *logdir.Partition, requests []Request) *job {
	j := &job{dir: d}
	for _, r := range requests {
		hasDetail := p != p.LogDir.Metadata || r.Detail == bundle.Records
		if !hasDetail || !r.isFor(p.LogDir.Broker) {
			continue
		}
		j.ranges = append(j.ranges, r.Range)
		if r.Dir == path.Base(p.Dir) || r.Dir == path.Base(p.Root) {
			j.requests = append(j.requests, r)
		}
	}
	j.ranges = lists.WithoutRepeats(j.ranges)
	return j
}

// unmatched names the ranges and patterns that select nothing.
func (x *collection) unmatched(c *logdir.Case) []logdir.PathError {
	var names []input.Matcher
	here := map[string]bool{}
	for p := range c.AllPartitions() {
		names, here[p.Name()] = append(names, input.MatchName(p.Name()), input.MatchName(p.Topic)), true
	}
	for _, j := range x.jobs {
		here[j.Name()] = true // the metadata log too
	}
	for _, gone := range x.removed {
		here[gone.requests[0].Partition] = true
	}
	var errs []logdir.PathError
	if !x.WholeIsOfCluster {
		errs = x.Whole.Unmatched("--whole", names)
	}
	for _, r := range x.Ranges {
		if !here[r.Partition] && slices.ContainsFunc(c.Brokers, r.isFor) {
			errs = append(errs, logdir.PathError{Path: r.Partition, Err: errors.New("no such partition in these log directories; give all log directories of the broker")})
		}
	}
	return errs
}
