package exportrun

import (
	"kafsck/incident/model"
	"kafsck/internal/words"
	"kafsck/records/receipt"
	"kafsck/report"
)

// describe starts the description of a partition that the export includes for kafsck-restore.
func describe(p *model.Partition) *receipt.ExportedPartition {
	d := &receipt.ExportedPartition{Partition: p.Name, TopicID: nullable(p.TopicID), ClusterID: nullable(p.Cluster.ID)}
	isShown := p.Ruling.PolicySource != "default" && !p.Ruling.PolicyDoubted
	if isShown || p.Metadata.Topic != nil {
		d.CleanupPolicy = nullable(p.Ruling.Policy)
	}
	for _, u := range p.Undetermined {
		d.Ranges = append(d.Ranges, receipt.Loss{From: &u.From, To: &u.To, Saved: receipt.Undetermined})
	}
	for _, h := range p.Hanging {
		if !h.Committed {
			d.Hanging = append(d.Hanging, h.First)
		}
	}
	for i := range p.Crashes {
		c := &p.Crashes[i]
		if c.Open() {
			d.Crashes = append(d.Crashes, receipt.Crash{Processes: words.Each(c.Processes)})
		}
		if d.CrashEnd == nil && !c.Past {
			d.CrashEnd = c.End
		}
	}
	return d
}

func nullable(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}

// rangeOf converts a loss to the form in which receipts identify it.
func rangeOf(l *model.Loss, saved receipt.Saved) receipt.Loss {
	epochs, areCertain := l.WrittenIn()
	r := receipt.Loss{From: l.From, To: l.To, Epochs: epochs, AreEpochsUncertain: len(epochs) > 0 && !areCertain, Cause: l.Cause, Committed: string(l.Committed), Records: l.Records, Saved: saved}
	if e := l.Election; e != nil {
		r.Election = &receipt.Election{Epoch: e.Epoch, Leader: e.Leader, Offset: e.Offset, TimeMs: e.TimeMs}
	}
	return r
}

// addPartition records the description of an exported partition. partial means that records which a
// copy has were left out, so no range may be marked as completely saved.
func (x *Exporter) addPartition(d *receipt.ExportedPartition, partial bool) {
	for i := range d.Ranges {
		r := &d.Ranges[i]
		if partial && r.Saved == receipt.SavedAll {
			r.Saved = receipt.SavedPart
		}
		x.text.Partial = x.text.Partial || r.Saved == receipt.SavedPart
	}
	if len(d.Ranges)+len(d.Crashes)+len(d.Groups)+len(d.Hanging) > 0 || d.LeaderEpoch != nil {
		x.lost = append(x.lost, d)
	}
}

// writeIncident writes the lines that kafsck-restore needs besides the records.
func (x *Exporter) writeIncident(j *report.JSON) {
	for _, d := range x.lost {
		j.LostPartition(d)
	}
	for _, d := range x.removed {
		j.RemovedPartition(d)
	}
	for _, t := range x.committed {
		j.CommittedTransaction(t)
	}
	for _, p := range x.pipelines {
		j.Pipeline(p.Pipeline)
	}
	if x.Folder != "" {
		j.Steps(x.text.CreateSteps())
	}
	if x.o.IsUnproved() {
		j.ConfirmationOfUnproved(x.ConfirmWith, x.ConfirmPaths)
	} else if x.o.Lost {
		j.ConfirmationOf(x.ConfirmWith, x.ConfirmPaths)
	}
}
