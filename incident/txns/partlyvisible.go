package txns

import (
	"fmt"

	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/words"
	"kafsck/replica"
)

// PartlyVisible returns a finding if the leader's log of p lacks or hides records of a transaction that is proved to be
// committed, and sets p.Hidden. It leaves out the hidden records for whose first offset isKnown returns true.
func (t *Trace) PartlyVisible(p *model.Partition, isKnown func(offset int64) bool) (out []finding.Finding) {
	leader := p.LossBaseline()
	for _, x := range t.Partial {
		for _, part := range x.Parts {
			isOfPartition := x.Cluster == p.Cluster && part.Partition == p.Name
			isHidden := part.Aborted > 0 && !isKnown(part.From)
			switch {
			case !isOfPartition || !(isHidden || part.Missing):
			case len(out) > 0:
				out[0].Count++
			default:
				out = append(out, partlyVisibleFinding(p, leader, &x, part))
			}
		}
	}
	if len(out) > 0 {
		p.Hidden = t.HiddenIn(p, isKnown)
	}
	return out
}

// HiddenIn returns the committed records that a later abort hides in the leader's log of p, except the known ones.
func (t *Trace) HiddenIn(p *model.Partition, isKnown func(offset int64) bool) (hidden []replica.Span) {
	for _, u := range t.Unmarked {
		isOfPartition := u.Partition == p.Name && u.TopicID == p.TopicID
		isHidden := u.Aborted && u.From < u.HiddenTo && !isKnown(u.From)
		if isOfPartition && isHidden {
			hidden = append(hidden, replica.Span{From: u.From, To: u.HiddenTo})
		}
	}
	return hidden
}

func partlyVisibleFinding(p *model.Partition, leader *model.Copy, t *PartialTransaction, part TransactionPart) finding.Finding {
	what := "the crash has removed its records in this partition"
	if !part.Missing {
		what = fmt.Sprintf("a later abort hides %s of it at %s", words.Records(part.Aborted), words.Offsets(part.From, part.To))
	}
	at := finding.Location{Partition: p.Name, TopicID: p.TopicID, Broker: leader.Broker.Name, File: leader.Dir, Position: -1, Length: -1, From: part.From, To: part.To, Epoch: -1}
	f := finding.Finding{Code: finding.TransactionPartlyVisible, Severity: finding.Loss, Count: 1, At: at,
		Summary: "a committed transaction is visible only in part, because " + what,
		Next:    "kafsck txns lists the transaction with its records in each partition."}
	f.AddClaim("producer %d (epoch %d) committed it at %s", t.ProducerID, t.ProducerEpoch, words.Time(t.TimeMs))
	return f
}
