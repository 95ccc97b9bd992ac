package report

import (
	"maps"
	"slices"

	"kafsck/records/receipt"
	"kafsck/verdict"
	"kafsck/verdict/closing"
)

type closingLine struct {
	Type             string                   `json:"type"`
	Passed           bool                     `json:"passed"`
	Closed           bool                     `json:"closed"`
	Missing          int64                    `json:"missing"`
	Restored         int64                    `json:"restored"`
	Superseded       int64                    `json:"superseded"`
	Aborted          int64                    `json:"aborted"`
	Expired          int64                    `json:"expired"`
	Accepted         int64                    `json:"accepted"`
	LeftOut          int64                    `json:"leftOut"`
	LostForGood      totalsLine               `json:"lostForGood"`
	TopicsNotBack    []string                 `json:"topicsNotBack"`
	Unchecked        []string                 `json:"unchecked"`
	OpenTransactions int                      `json:"openTransactions"`
	NotVerified      []notVerifiedLine        `json:"notVerified"`
	TopicsDeleted    []string                 `json:"topicsDeleted"`
	Doubts           []receipt.Doubt          `json:"doubts,omitempty"`
	MayHaveLostMore  bool                     `json:"mayHaveLostMore,omitempty"`
	MayHaveRepeated  bool                     `json:"mayHaveRepeated,omitempty"`
	Unseen           verdict.Unseen           `json:"unseen,omitzero"`
	SkippingGroups   []string                 `json:"mayHaveSkipped,omitempty"`
	Whereabouts      []verdict.Whereabouts    `json:"whereabouts,omitempty"`
	Conflicts        []verdict.Conflict       `json:"conflicts,omitempty"`
	Earlier          *earlierLine             `json:"earlier,omitempty"`
	Unproved         int64                    `json:"unprovedTransactions,omitempty"`
	Unsaved          int64                    `json:"toExport,omitempty"`
	Undone           []closing.UndoneDeletion `json:"undoneDeletions,omitempty"`
	WillSkip         []closing.StrandedGroup  `json:"willSkip,omitempty"`
	RevivedKeys      int64                    `json:"revivedKeys,omitempty"`
}

type earlierLine struct {
	Closed       totalsLine `json:"closed"`
	LostForGood  totalsLine `json:"lostForGood"`
	Restored     int64      `json:"restored"`
	Accepted     int64      `json:"accepted"`
	LeftOut      int64      `json:"leftOut"`
	Undetermined int        `json:"undeterminedPartitions"`
}

// earlierLineOf returns nil if nothing was lost before the incident.
func earlierLineOf(p verdict.Prior) *earlierLine {
	all := verdict.Sum(slices.Collect(maps.Values(p.Fates))...)
	if all == 0 && p.Closed.Partitions+p.Gone.Partitions+p.Undetermined == 0 {
		return nil
	}
	return &earlierLine{Closed: totalsLineOf(p.Closed), LostForGood: totalsLineOf(p.Gone), Restored: p.Fates.Restored(), Accepted: p.Fates.GivenUp(),
		LeftOut: all - p.Fates.Restored() - p.Fates.GivenUp(), Undetermined: p.Undetermined}
}

type notVerifiedLine struct {
	Kind    closing.Doubt `json:"kind"`
	Topic   string        `json:"topic"`
	Records int64         `json:"records"`
}

type unaccountedLine struct {
	Type      string   `json:"type"`
	Partition string   `json:"partition"`
	TopicID   *string  `json:"topicId"`
	Broker    brokerID `json:"broker"`
	Epoch     int32    `json:"epoch"`
	From      int64    `json:"from"`
	To        int64    `json:"to"`
	Records   int64    `json:"records"`
	Hidden    bool     `json:"hidden"`
	Searched  bool     `json:"searched"`
	Committed string   `json:"committed"`
}

// closing writes the result of the closing check, if one was made.
func (j *JSON) closing(x *verdict.Closing) {
	if x == nil || x.Check == nil {
		return
	}
	r := x.Check
	for _, g := range r.Gaps {
		j.Line(unaccountedLine{"unaccounted", g.Partition.Name, text(g.Partition.TopicID), brokerOf(g.Copy.Broker), g.Epoch, g.From, g.To, g.Records, g.Producer != nil, !g.Unsearched, string(g.Grade())})
	}
	n := r.Fates
	line := closingLine{"closing", r.Passes() && !x.Partial, x.Closed, n[closing.Missing], n[closing.Restored], n[closing.Superseded], n[closing.Aborted], n[closing.Expired], n[closing.Accepted],
		0, totalsLineOf(x.Permanent.Totals()), append([]string{}, r.NotBack...), append([]string{}, r.Unchecked...), len(r.Open),
		[]notVerifiedLine{}, append([]string{}, r.Vanished...), x.Permanent.Doubts(), x.Permanent.Traceless(), x.Permanent.HidesElections, x.Permanent.Unseen, nil,
		x.Permanent.Whereabouts(""), x.Permanent.Conflicts, earlierLineOf(x.Permanent.Prior(r)), int64(len(r.Unproved)), closing.RecordsIn(r.Unsaved), r.Undone, r.Stranded, r.RevivedKeys()}
	line.TopicsDeleted = append(line.TopicsDeleted, r.PriorVanished...)
	line.MayHaveLostMore = line.MayHaveLostMore || line.Unseen.Any() || len(line.TopicsDeleted) > 0
	for _, g := range x.Permanent.SkippingGroups() {
		line.SkippingGroups = append(line.SkippingGroups, g.ID)
	}
	for _, doubt := range closing.Doubts {
		for _, topic := range slices.Sorted(maps.Keys(r.Unverified[doubt])) {
			line.NotVerified = append(line.NotVerified, notVerifiedLine{doubt, topic, r.Unverified[doubt][topic]})
		}
	}
	for _, count := range n {
		line.LeftOut += count
	}
	line.LeftOut -= line.Missing + line.Restored + line.Superseded + line.Aborted + line.Expired + line.Accepted
	j.Line(line)
}
