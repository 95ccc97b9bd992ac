package report

import (
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/report/jsonline"
	"kafsck/verdict"
)

type changeRowLine struct {
	subject
	Ordinary           bool         `json:"ordinary"`
	CommittedRecords   int64        `json:"committedRecords"`
	UnprovenRecords    int64        `json:"unprovenRecords"`
	UncommittedRecords int64        `json:"uncommittedRecords"`
	Changes            []changeLine `json:"changes"`
}

type changeLine struct {
	Kind           model.ChangeKind `json:"kind"`
	Ordinary       bool             `json:"ordinary"`
	Brokers        []brokerID       `json:"brokers"`
	From           *int64           `json:"from"`
	To             *int64           `json:"to"`
	Records        int64            `json:"records"`
	AbortedRecords int64            `json:"abortedRecords"`
	About          bool             `json:"about,omitempty"`
	Committed      commitment.Grade `json:"committed,omitempty"`
	StillOn        []brokerID       `json:"stillOn,omitempty"`
	Epochs         []int32          `json:"epochs,omitempty"`
	OldDisk        string           `json:"oldDisk,omitempty"`
	NewDisk        string           `json:"newDisk,omitempty"`
	File           string           `json:"file,omitempty"`
}

// Changes writes what has happened to a partition between the copies from before and after, if anything has.
func (j *JSON) Changes(p *model.Partition) {
	r := p.Changed
	if r == nil || len(r.Changes) == 0 {
		return
	}
	dropped := verdict.Total(p.Topic, r.Dropped)
	row := changeRowLine{subject: jsonline.AboutPartition("change", p), Ordinary: r.IsOrdinary(),
		CommittedRecords: dropped.Committed.Records, UnprovenRecords: dropped.Unproven.Records, UncommittedRecords: dropped.Uncommitted.Records}
	for _, c := range r.Changes {
		l := changeLine{Kind: c.Kind, Ordinary: c.IsOrdinary, Brokers: jsonline.BrokersOf(c.Brokers), Records: c.Records, AbortedRecords: c.Aborted, About: c.IsEstimated,
			Committed: c.Committed, StillOn: jsonline.BrokersOf(c.StillOn), Epochs: c.Epochs, OldDisk: c.OldDisk, NewDisk: c.NewDisk, File: c.File}
		if c.HasOffsets() {
			l.From, l.To = &c.From, &c.To
		}
		row.Changes = append(row.Changes, l)
	}
	j.Line(row)
}
