package verdict

import (
	"slices"

	"kafsck/incident"
	"kafsck/incident/finding"
	"kafsck/incident/model"
)

// A run has one Case: Open, then Add for each partition, then Finish. No other package sets its fields.

// Inputs is what a run knows of its inputs before it has read a log. Shard files store it, so a new fact of that kind needs
// only a field in Coverage to reach the decision on a start, the steps and every output.
type Inputs struct {
	Coverage Coverage
	Disks    Disks
	// Asked has no replicas yet. No shard asks the cluster.
	Asked Asked `json:"-" cbor:"-"`
}

// InputsOf determines the Inputs from the directory listing.
func InputsOf(inc *incident.Incident) Inputs {
	in := Inputs{Coverage: CoverageOf(inc), Disks: DisksOf(inc)}
	if len(inc.Clusters) == 1 && inc.Clusters[0].Survey != nil {
		in.Asked = askedOf(inc.Clusters[0])
		// The answer is about this broker, even if it has no partition.
		in.Coverage.History = nil
		in.Coverage.Seen.Brokers = []model.BrokerRef{in.Asked.Broker}
	}
	return in
}

// Open creates a Case that has no partitions yet. The inputs decide q.OneBroker, unless only the losses are asked for.
func Open(in Inputs, q Question) *Case {
	q.OneBroker = in.Coverage.HasOneBroker && !q.LossOnly
	return &Case{Question: q, Coverage: in.Coverage, Disks: in.Disks, Asked: in.Asked}
}

// Ending is what a run knows only after its last partition.
type Ending struct {
	// Findings are all that belong to no partition.
	Findings []finding.Finding
	// Unread counts all paths that could not be read, with those in partitions.
	Unread       int
	Closing      *Closing
	BeforeRepair []LostTail
	// Exports are those so far, oldest first.
	Exports []Export
}

// Finish returns the verdict on the partitions that c has so far, and leaves c as it is.
func Finish(c *Case, e Ending) *Case {
	v := *c
	v.Restart.detach()
	v.AddFindings(e.Findings)
	v.Unread = e.Unread
	v.Closing = e.Closing
	v.BeforeRepair = e.BeforeRepair
	v.Asked.weighExports(e.Exports)
	// A fault in inputs without partitions is the better headline, but the answer stays incomplete.
	v.status |= StatusOf(false, v.Empty)
	v.Empty = v.Empty && !slices.ContainsFunc(e.Findings, func(f finding.Finding) bool { return f.Severity > finding.Note })
	v.settleOrderlyStop()
	return &v
}

// WithOpenSteps returns the verdict on an incident's folder that has steps left. c.Closing must not be nil.
func WithOpenSteps(c *Case) *Case {
	v := *c
	v.Closing = new(*c.Closing)
	v.Closing.Open = true
	return &v
}

// WithDoubt makes a verdict without a fault undetermined. doubt is the headline. It may be "", which changes nothing.
func WithDoubt(c *Case, doubt string) *Case {
	if doubt == "" || c.Class() > Warning {
		return c
	}
	v := *c
	v.doubt = doubt
	v.counts[Undetermined]++
	v.status |= Incomplete
	return &v
}

// StartWarning is DO NOT START, and the rest of that sentence.
type StartWarning struct{ Word, Text string }

// WithStartWarning returns a verdict whose headline is no all-clear, because a reader would take that for a permission to start.
func WithStartWarning(c *Case, w StartWarning) *Case {
	v := *c
	v.startWarning = w
	return &v
}

// WithHeldStart returns a verdict that does not exit with 0, because a script would take that for a permission to start.
func WithHeldStart(c *Case) *Case {
	v := *c
	v.holdsStart = true
	return &v
}

// AboveFailOn returns the verdict without the warnings that --fail-on keeps from the exit code.
func AboveFailOn(c *Case) *Case {
	if c.FailOn <= finding.Warning {
		return c
	}
	v := *c
	v.counts[Warning] = 0
	v.listed.counts[Warning] = 0
	v.listed.planned[Warning] = 0
	return &v
}

// StatusOfEvidence is Case.Status without what the closing check adds.
func StatusOfEvidence(c *Case) Status {
	isUnjudged := c.History != nil && c.History.UncleanElections > 0 // only the logs show what they lost
	return c.status | c.Asked.status() | StatusOf(false, c.Unread > 0 || c.Empty || isUnjudged)
}
