package report

import (
	"kafsck/repair/epochfile"
	"kafsck/repair/plan"
	"kafsck/report/jsonline"
)

type repairInputLine struct {
	Path   string  `json:"path"`
	Size   *int64  `json:"size"`
	SHA256 *string `json:"sha256"`
}

// epochRepairLine is one regenerated leader-epoch-checkpoint.
type epochRepairLine struct {
	jsonline.Copy
	State        string            `json:"state"`
	LogStart     int64             `json:"logStartOffset"`
	LogEnd       int64             `json:"logEndOffset"`
	Changed      bool              `json:"changed"`
	Written      *string           `json:"written"`
	Old          *[][2]int64       `json:"old"`
	OldMalformed *string           `json:"oldMalformed"`
	OldLoaded    *[][2]int64       `json:"oldLoaded"`
	New          [][2]int64        `json:"new"`
	Unknown      []string          `json:"unknown"`
	Notes        []string          `json:"notes"`
	Inputs       []repairInputLine `json:"inputs"`
}

type epochEntryLine struct {
	jsonline.Copy
	Epoch       int32            `json:"epoch"`
	StartOffset int64            `json:"startOffset"`
	Source      epochfile.Source `json:"source"`
	Sibling     brokerID         `json:"sibling"`
	InOld       bool             `json:"inOld"`
	Said        string           `json:"said"`
}

type refusedEntryLine struct {
	jsonline.Copy
	Epoch       int32            `json:"epoch"`
	StartOffset int64            `json:"startOffset"`
	Source      epochfile.Source `json:"source"`
	Sibling     brokerID         `json:"sibling"`
	Why         string           `json:"why"`
}

// RepairedEpochs writes a line about one regenerated file, with its entries and what was refused. written is the file's
// path below the output directory, or "" if it was not written.
func (j *JSON) RepairedEpochs(p *epochfile.EpochPlan, written string) {
	about := func(lineType string) jsonline.Copy {
		return jsonline.Copy{Subject: jsonline.About(lineType, p.Partition, p.TopicID), Broker: brokerOf(p.Broker), Dir: p.Dir}
	}
	l := epochRepairLine{Copy: about("epoch-repair"), State: string(p.State),
		LogStart: p.LogStart, LogEnd: p.LogEnd, Changed: p.Changed, Written: text(written), New: jsonline.Pairs(p.Cache()), Unknown: orEmpty(p.Unknown), Notes: orEmpty(p.Notes), Inputs: []repairInputLine{}}
	if p.Warning != "" {
		l.Notes = append([]string{p.Warning}, l.Notes...)
	}
	if !p.Old.Absent {
		l.Old = new(jsonline.Pairs(p.Old.Written))
		if p.Old.Malformed != nil {
			l.OldMalformed = text(p.Old.Malformed.String())
		} else {
			l.OldLoaded = new(jsonline.Pairs(p.Old.Loaded))
		}
	}
	for _, in := range p.Inputs {
		l.Inputs = append(l.Inputs, repairInputLine{in.Path, atLeast0(in.Size), text(in.SHA256)})
	}
	j.Line(l)
	changes := p.Changes()
	for _, e := range p.Entries {
		x := epochEntryLine{Copy: about("epoch-entry"),
			Epoch: e.Epoch, StartOffset: e.StartOffset, Source: e.Source, Sibling: jsonline.BrokerOrNull(e.Broker), Said: e.Said}
		for _, c := range changes {
			x.InOld = x.InOld || c.Entry == e.Entry && c.Op == ' '
		}
		j.Line(x)
	}
	for _, r := range p.Refused {
		j.Line(refusedEntryLine{Copy: about("refused-entry"),
			Epoch: r.Epoch, StartOffset: r.StartOffset, Source: r.Source, Sibling: jsonline.BrokerOrNull(r.Broker), Why: r.Why})
	}
}

// RepairPlan writes the plan as one line.
func (j *JSON) RepairPlan(p *plan.Plan) { j.Line(p) }

// Applied writes what was done as one line.
func (j *JSON) Applied(d *plan.Done) { j.Line(d) }

type salvageLine struct {
	Type string `json:"type"` // "salvaged"
	*plan.SalvagedPartition
}

type salvageDone struct {
	Type  string           `json:"type"` // "salvage"
	Plan  string           `json:"plan"`
	Out   *string          `json:"out"` // null if nothing was written
	Files *plan.DoneFiles  `json:"files"`
	Kept  []plan.Dropped   `json:"kept"`
	Start []plan.DoneStart `json:"starts"`
}

// Salvage writes a line for each partition, and a summary line.
func (j *JSON) Salvage(p *plan.Plan, d *plan.Done) {
	for i := range p.Salvaged.Partitions {
		j.Line(salvageLine{"salvaged", &p.Salvaged.Partitions[i]})
	}
	j.CarvedPlan(p, d)
}
