package report

import (
	"kafsck/broker/groupreset"
	"kafsck/incident/txns"
	"kafsck/records/receipt"
)

type pipelineLine struct {
	Type string `json:"type"`
	groupreset.Pipeline
}

type committedTransactionLine struct {
	Type string `json:"type"`
	receipt.CommittedTransaction
}

type partialTransactionLine struct {
	Type            string                `json:"type"`
	Cluster         *string               `json:"cluster"`
	TransactionalID *string               `json:"transactionalId"`
	ProducerID      int64                 `json:"producerId"`
	ProducerEpoch   int16                 `json:"producerEpoch"`
	Time            *string               `json:"time"`
	TimeMs          *int64                `json:"timeMs"`
	Proven          bool                  `json:"proven"`
	Parts           []transactionPartLine `json:"parts"`
}

type transactionPartLine struct {
	Partition string `json:"partition"`
	From      *int64 `json:"from"`
	To        *int64 `json:"to"`
	Visible   int64  `json:"visible"`
	Open      int64  `json:"open"`
	Aborted   int64  `json:"aborted"`
	Saved     int64  `json:"saved"`
	Missing   bool   `json:"missing"`
	MayLack   bool   `json:"mayLack"`
}

// Pipeline writes a group that commits its offsets inside transactions.
func (j *JSON) Pipeline(p groupreset.Pipeline) { j.Line(pipelineLine{receipt.PipelineType, p}) }

// CommittedTransaction writes the line of an export that says that some open records were committed.
func (j *JSON) CommittedTransaction(t receipt.CommittedTransaction) {
	j.Line(committedTransactionLine{receipt.CommittedTransactionType, t})
}

// PartialTransactions writes the committed transactions that are visible only in part.
func (j *JSON) PartialTransactions(list []txns.PartialTransaction) {
	for _, t := range list {
		l := partialTransactionLine{Type: "partial-transaction", Cluster: text(t.Cluster.ID), TransactionalID: text(t.TransactionalID), ProducerID: t.ProducerID, ProducerEpoch: t.ProducerEpoch,
			Proven: t.Proven}
		l.Time, l.TimeMs = timestamp(t.TimeMs)
		for _, p := range t.Parts {
			l.Parts = append(l.Parts, transactionPartLine{p.Partition, atLeast0(p.From), atLeast0(p.To), p.Visible, p.Open, p.Aborted, p.Saved, p.Missing, p.MayLack})
		}
		j.Line(l)
	}
}
