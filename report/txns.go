package report

import (
	"kafsck/incident/model"
	"kafsck/incident/txns"
	"kafsck/internal/lists"
	"kafsck/replica/transactions"
	"kafsck/report/clients"
	"kafsck/report/jsonline"
)

type lastStableLine struct {
	jsonline.Copy
	DirState            string  `json:"dirState"`
	Offset              int64   `json:"offset"`
	CutByHighWatermark  bool    `json:"cutByHighWatermark"`
	FirstUnstableOffset int64   `json:"firstUnstableOffset"`
	HighWatermark       *int64  `json:"highWatermark"`
	LogStartOffset      int64   `json:"logStartOffset"`
	LogEndOffset        int64   `json:"logEndOffset"`
	Open                int     `json:"open"`
	Hanging             int     `json:"hanging"`
	Committed           int64   `json:"committed"`
	Aborted             int64   `json:"aborted"`
	MarkersAlone        int64   `json:"markersAlone"`
	EpochsMixed         int64   `json:"epochsMixed"`
	CoordinatorBack     int64   `json:"coordinatorEpochBack"`
	UnknownControls     int64   `json:"unknownControlBatches"`
	Overflow            bool    `json:"overflow"`
	CoordinatorUnknown  *string `json:"coordinatorUnknown"`
}

type markerMissingLine struct {
	subject
	ProducerID    int64    `json:"producerId"`
	ProducerEpoch int16    `json:"producerEpoch"`
	State         string   `json:"state"`
	From          int64    `json:"from"`
	To            int64    `json:"to"`
	Marker        int64    `json:"marker"`
	Has           brokerID `json:"has"`
	Lacks         brokerID `json:"lacks"`
	Open          bool     `json:"open"`
	EndedAt       *int64   `json:"endedAt"`
}

type timeoutLine struct {
	subject
	TransactionalID string  `json:"transactionalId"`
	ProducerID      int64   `json:"producerId"`
	ProducerEpoch   int16   `json:"producerEpoch"`
	From            int64   `json:"from"`
	To              int64   `json:"to"`
	Records         int64   `json:"records"`
	TimeoutMs       int32   `json:"timeoutMs"`
	Since           *string `json:"since"`
	SinceMs         *int64  `json:"sinceMs"`
	MarkerTimestamp *string `json:"markerTimestamp"`
	MarkerMs        *int64  `json:"markerTimestampMs"`
}

type markerConflictLine struct {
	subject
	Marker int64        `json:"marker"`
	Sides  []markerSide `json:"sides"`
}

type markerSide struct {
	Broker     brokerID `json:"broker"`
	ProducerID int64    `json:"producerId"`
	State      string   `json:"state"`
}

// Transactions writes the open transactions and the last stable offset of each copy of a partition, followed by the
// markers that differ between replicas.
func (j *JSON) Transactions(p *model.Partition, tx *txns.Transactions) {
	for i := range tx.Copies {
		c := &tx.Copies[i]
		l := lastStableLine{Copy: jsonline.AboutCopy("last-stable", p, c.Copy), DirState: string(c.Copy.State),
			Offset: c.LastStable, CutByHighWatermark: c.Cut, FirstUnstableOffset: c.FirstUnstable, HighWatermark: c.Copy.Log.HighWatermark,
			LogStartOffset: c.Copy.Log.LogStartOffset, LogEndOffset: c.Copy.Log.LogEndOffset,
			Committed: c.Committed, Aborted: c.Aborted, MarkersAlone: c.MarkerOnly, EpochsMixed: c.Spanned, CoordinatorBack: c.Regressed, UnknownControls: c.Unknown,
			Overflow: c.Overflow, CoordinatorUnknown: text(tx.CoordinatorUnknown)}
		for k := range c.Open {
			x := &c.Open[k]
			if x.Hanging {
				l.Hanging++
			} else {
				l.Open++
			}
			j.Line(jsonline.OpenTransactionOf(p, c.Copy, x))
		}
		j.Line(l)
	}
	for _, m := range tx.Missing {
		j.Line(markerMissingLine{subject: jsonline.AboutPartition("marker-missing", p), ProducerID: m.ProducerID, ProducerEpoch: m.ProducerEpoch, State: string(m.State),
			From: m.First, To: m.Marker + 1, Marker: m.Marker, Has: brokerOf(m.Has.Broker), Lacks: brokerOf(m.Lacks.Broker), Open: m.Open, EndedAt: atLeast0(m.EndedAt)})
	}
	for _, c := range tx.Contrary {
		j.Line(markerConflictLine{jsonline.AboutPartition("marker-conflict", p), c.Offset, []markerSide{
			{brokerOf(c.A.Broker), c.OfA.ProducerID, string(c.OfA.State)}, {brokerOf(c.B.Broker), c.OfB.ProducerID, string(c.OfB.State)}}})
	}
}

type remedyLine struct {
	subject
	ProducerID int64    `json:"producerId"`
	From       int64    `json:"from"`
	Commands   []string `json:"commands"`
}

// Remedies writes the commands that end the hanging transactions of a partition.
func (j *JSON) Remedies(p *model.Partition, list []clients.Remedy) {
	for _, r := range list {
		commands := lists.Without([]string{r.Export, r.Abort, r.Restore}, func(command string) bool { return command == "" })
		j.Line(remedyLine{jsonline.AboutPartition("transaction-remedy", p), r.ProducerID, r.First, commands})
	}
}

// FinishedTransaction writes a transaction that a marker has ended.
func (j *JSON) FinishedTransaction(p *model.Partition, c *model.Copy, x *transactions.Transaction, transactionalID string) {
	j.Line(jsonline.TransactionOf(p, c, x, transactionalID))
}

// TimedOutTransactions writes the transactions of a partition that ran into their timeout.
func (j *JSON) TimedOutTransactions(p *model.Partition, list []txns.TimedOutTransaction) {
	for _, x := range list {
		l := timeoutLine{subject: jsonline.AboutPartition("transaction-timeout", p), TransactionalID: x.TransactionalID, ProducerID: x.ProducerID,
			ProducerEpoch: x.ProducerEpoch, From: x.First, To: x.Marker + 1, Records: x.Records, TimeoutMs: x.TimeoutMs}
		l.Since, l.SinceMs = jsonline.Timestamp(x.StartMs)
		l.MarkerTimestamp, l.MarkerMs = jsonline.Timestamp(x.MarkerMs)
		j.Line(l)
	}
}
