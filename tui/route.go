package tui

import (
	"kafsck/finding"
	"kafsck/incident"
)

// screenName is a screen that can be opened from anywhere, by the command of the same name.
type screenName string

// The screens that have a name.
const (
	toPartition screenName = "partition"
	toDiff      screenName = "diff"
	toLoss      screenName = "loss"
	toLeader    screenName = "leader"
	toStart     screenName = "start"
	toHistory   screenName = "history"
	toTxns      screenName = "txns"
	toFindings  screenName = "findings"
	toMetadata  screenName = "metadata"
	toSegments  screenName = "segments"
)

// The routes between the families of screens. A partition is given by its index, -1 meaning all.
type (
	// screenRoute leads to a named screen, which may start with a certain copy.
	screenRoute struct {
		screen    screenName
		partition int
		copy      *incident.Copy
		brokers   [2]string // to compare, by name
	}
	// segmentsRoute leads to the files of a copy.
	segmentsRoute struct {
		partition *incident.Partition
		copy      *incident.Copy
	}
	// offsetRoute leads to the batch that holds an offset, or to its records.
	offsetRoute struct {
		partition *incident.Partition
		copy      *incident.Copy
		offset    int64
		records   bool
	}
	// findingRoute leads to the bytes that a finding is about.
	findingRoute struct {
		partition int
		finding   *finding.Finding
	}
)

func (screenRoute) isRoute()   {}
func (segmentsRoute) isRoute() {}
func (offsetRoute) isRoute()   {}
func (findingRoute) isRoute()  {}

// linkKeys gives each screen of a partition the same key everywhere.
var linkKeys = map[screenName]binding{
	toDiff:     {keys: []string{"d"}, help: "differences: two replicas in step", hint: "diff"},
	toLoss:     {keys: []string{"L"}, help: "loss and its evidence", hint: "loss"},
	toLeader:   {keys: []string{"C"}, help: "candidate leaders", hint: "leaders"},
	toStart:    {keys: []string{"S"}, help: "next start of its brokers", hint: "next start"},
	toHistory:  {keys: []string{"H"}, help: "history: leaders and ISR"},
	toTxns:     {keys: []string{"T"}, help: "transactions"},
	toFindings: {keys: []string{"i"}, help: "findings of this partition", hint: "findings"},
}

// links returns the keys that open other screens of this partition. selected may be nil.
func (a *subject) links(selected *incident.Copy, screens ...screenName) (out []binding) {
	for _, name := range screens {
		b := linkKeys[name]
		b.intent, b.route = intent(name), screenRoute{screen: name, partition: a.index, copy: selected}
		out = append(out, b)
	}
	return out
}
