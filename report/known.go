package report

import (
	"kafsck/incident/model"
	"kafsck/report/jsonline"
	"kafsck/verdict"
)

// knownLossLine has a type of its own, so that programs which alert on loss lines stay quiet.
type knownLossLine struct {
	subject
	Known           model.KnownState `json:"known"`
	KnownFrom       string           `json:"knownFrom"`
	RestoredRecords int64            `json:"restoredRecords"`
	Loss            jsonline.Loss    `json:"loss"`
}

type knownTotalsLine struct {
	RestoredRecords    int64      `json:"restoredRecords"`
	RestoredPartitions int        `json:"restoredPartitions"`
	Lost               totalsLine `json:"lost"`
	Undetermined       int        `json:"undeterminedPartitions"`
	Harmless           int        `json:"harmlessPartitions"`
}

// Known writes those losses and undetermined ranges of a partition that are listed in the --known files.
func (j *JSON) Known(p *model.Partition) {
	leader := jsonline.BrokerOrNull(p.Ruling.Leader)
	for i := range p.Known.Losses {
		k := &p.Known.Losses[i]
		j.Line(knownLossLine{jsonline.AboutPartition("known-loss", p), k.State, k.File, k.Restored, jsonline.LossOf(p, &k.Loss, leader)})
	}
	for _, u := range p.Known.Undetermined {
		j.Line(undeterminedLine{"known-undetermined", p.Name, text(p.TopicID), brokerOf(u.Broker), u.From, u.To, u.Why, u.Detail, u.Collect})
	}
}

// knownTotalsOf returns nil if the --known files changed nothing.
func knownTotalsOf(k *verdict.Known) *knownTotalsLine {
	if !k.Any() {
		return nil
	}
	return &knownTotalsLine{k.Restored, k.RestoredPartitions, totalsLineOf(k.Lost), k.Undetermined, k.Harmless}
}
