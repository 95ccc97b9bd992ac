package incident

import (
	"kafsck/incident/inspect"
	"kafsck/incident/loss"
	"kafsck/incident/model"
)

// LaterEvidence is what LaterNotes and LaterFindings are made from, as plain data. It lets a run
// that is split over several processes reach the conclusions that need all partitions.
type LaterEvidence struct {
	Ignored  loss.SavedEvidence
	Space    []inspect.SavedSign
	Unserved []model.UnservedDir
}

// LaterEvidence returns the evidence of the partitions judged so far.
func (inc *Incident) LaterEvidence() LaterEvidence {
	return LaterEvidence{inc.ignored.Save(), inc.space.Save(inc.Clusters), inc.unserved.List()}
}

// AddLaterEvidence adds the evidence of other partitions of the same inputs.
func (inc *Incident) AddLaterEvidence(e LaterEvidence) {
	inc.ignored.Restore(e.Ignored)
	inc.space.Restore(inc.Clusters, e.Space)
	inc.unserved.Add(e.Unserved)
}
