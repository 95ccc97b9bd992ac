package report

import (
	"kafsck/incident/model"
	"kafsck/verdict"
)

type comparisonLine struct {
	Type          string `json:"type"`
	Partition     string `json:"partition"`
	Outcome       string `json:"outcome"`
	Leader        *int32 `json:"leader"`
	TruncatesFrom *int64 `json:"truncatesFrom,omitempty"`
	End           int64  `json:"end"`
	Behind        int64  `json:"behind,omitempty"`
	KeysCompared  bool   `json:"keysCompared,omitempty"`
	Suspicion     string `json:"suspicion,omitempty"`
	Unproved      int64  `json:"unproved,omitempty"`
}

type backupLine struct {
	Type  string `json:"type"`
	Path  string `json:"path"`
	Bytes int64  `json:"bytes"`
}

// comparisons writes what the running cluster has shown about each replica.
func (j *JSON) comparisons(a *verdict.Asked) {
	for _, x := range a.Replicas {
		l := comparisonLine{Type: "cluster-comparison", Partition: x.Name, Outcome: string(x.Outcome), End: x.End, Behind: x.Behind()}
		if x.State != nil {
			l.Leader = atLeast0(x.State.Leader)
		}
		if x.Outcome == model.AskedTruncates {
			l.TruncatesFrom = &x.From
		}
		l.KeysCompared = x.WasFetched
		if x.Suspicion != nil {
			l.Suspicion = string(x.Suspicion.Result)
		}
		if x.Unfinished != nil {
			l.Unproved = x.Unfinished.Unproved
		}
		j.Line(l)
	}
	for _, e := range a.Backups {
		j.Line(backupLine{Type: "backup", Path: e.Path, Bytes: e.Bytes})
	}
}
