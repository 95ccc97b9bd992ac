package txns

import (
	"fmt"
	"slices"
	"time"

	"kafsck/broker"
	"kafsck/broker/kafkacmd"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/replica/transactions"
)

// MaxTransactionTimeout is the default of transaction.max.timeout.ms. No producer may request a longer timeout, so no
// transaction that the coordinator knows of stays open longer.
const MaxTransactionTimeout = 15 * time.Minute

// abortGrace is how long after a timeout the coordinator may need to abort a transaction. It checks every 10 s
// (transaction.abort.timed.out.transaction.cleanup.interval.ms), and the markers take time to arrive.
const abortGrace = time.Minute

// fileTimes is how much newer than a transaction's last batch the broker's files must be for the transaction to count
// as hanging. Kafka forgets transactional ids after the same time (transactional.id.expiration.ms).
const fileTimes = 7 * 24 * time.Hour

// TransactionOptions control how open transactions are judged.
type TransactionOptions struct {
	// MaxTimeout is the brokers' transaction.max.timeout.ms. 0 selects the default.
	MaxTimeout time.Duration

	assumed bool // MaxTimeout was not given
}

// Transactions describes the transactions in the copies of one partition.
type Transactions struct {
	Copies []CopyTransactions // directories that could be read, in the order of Partition.Copies
	// Missing lists the transactions that have a marker on one live replica, while another replica has their records
	// and extends past the marker's offset, but lacks the marker. It holds at most 256; MissingCount counts all.
	Missing      []MissingMarker
	MissingCount int
	// Missed lists the markers that a replica never got, and that the cleaner has removed from the others. It needs
	// Options.Compare.
	Missed    []*model.Missed
	missedIDs map[int64]string // the transactional ids of their producers
	// Contrary are offsets where two live replicas hold different markers.
	Contrary []ContraryMarker
	// CoordinatorUnknown says why the coordinator's state is unknown; "" if it is known.
	CoordinatorUnknown string
	Errors             []logdir.PathError
}

// CopyTransactions describes the transactions of one copy.
type CopyTransactions struct {
	Copy *model.Copy
	Open []OpenTransaction // open and hanging, by first offset
	*transactions.Tally
	// FirstUnstable is the first offset of the oldest open transaction, or the log end offset if none is open.
	FirstUnstable int64
	// LastStable is where a read_committed consumer stops: the lower of FirstUnstable and the high watermark. Cut is
	// set if the high watermark is the limit.
	LastStable int64
	Cut        bool
}

// OpenTransaction is a transaction without a marker in a copy.
type OpenTransaction struct {
	transactions.Transaction
	// Hanging is set if nothing known will end the transaction. Basis and Why give the evidence. For a transaction that
	// is merely open, Why says why it does not count as hanging, as far as that can be determined.
	Hanging bool
	Basis   HangingBasis
	Why     string
	// TransactionalID comes only from __transaction_state and is not escaped. It is "" if unknown.
	TransactionalID string
	// Decision is the outcome that was decided although this copy lacks the marker: "commit", "abort", or "".
	Decision string
	// ByLaterMarker is set if Decision rests only on a marker that may be that of a later transaction.
	ByLaterMarker bool
	// MarkerOnReplica is set if the transaction hangs, and another live replica has its marker.
	MarkerOnReplica bool
	// MarkerMissed is set if that is so because the transaction is in Transactions.Missed.
	MarkerMissed bool
	// MarkerTruncated is set instead if an election has removed the marker. To make its holder the leader would discard
	// all that has been written since.
	MarkerTruncated bool
	// LostIn names the fault that may have removed the marker of a hanging transaction. It is set only if nothing
	// shows the Decision, so the transaction may have been committed.
	LostIn string
	// SinceMs is when the transaction began, or -1 if unknown. If SinceCoordinator is set, the time is from the
	// coordinator's clock. Otherwise it is the timestamp of the first batch, which the producer may have set.
	SinceMs          int64
	SinceCoordinator bool
	// OpenMs is how long the transaction is known to have been open, or -1 if unknown.
	OpenMs int64
	// Uncertain, if not empty, says why the transaction's state is in doubt. For example, unreadable bytes of the copy
	// may have held its marker.
	Uncertain string
	// ReadableFrom is the first offset that a consumer could get. It is above First if records were deleted.
	ReadableFrom int64
}

// HangingBasis names the evidence that a transaction hangs.
type HangingBasis string

// The values of HangingBasis, strongest first.
const (
	ByCoordinator  HangingBasis = "coordinator"    // __transaction_state shows the transaction as finished, or does not know it
	ByLostMarker   HangingBasis = "lost-marker"    // another copy has its marker, which an election removed from this log
	ByMissedMarker HangingBasis = "missed-marker"  // it has ended on another replica, whose cleaner removed the marker before this one fetched it
	ByEpoch        HangingBasis = "producer-epoch" // its producer continued with a newer producer epoch
	ByClocks       HangingBasis = "broker-clocks"  // open for longer than any timeout, by the brokers' clocks
	ByFault        HangingBasis = "fault"          // open since before a crash or an unclean election, and no input shows its coordinator's state
	ByFileTimes    HangingBasis = "file-times"     // open for more than a week, by the times of the files
)

// MissingMarker is a marker that one live replica has and another lacks.
type MissingMarker struct {
	transactions.Transaction             // as seen on the replica that has the marker
	Has, Lacks               *model.Copy // the live replicas
	// Open is set if the transaction is still open on the replica that lacks the marker. Otherwise EndedAt is the
	// offset of the producer's later marker there, which ends both this transaction and the next one.
	Open    bool
	EndedAt int64
}

// ContraryMarker is an offset at which two live replicas hold different markers.
type ContraryMarker struct {
	Offset int64
	A, B   *model.Copy
	OfA    transactions.Transaction
	OfB    transactions.Transaction
}

// maxMissing bounds the missing and the contrary markers that are kept.
const maxMissing = 256

// Counts reports whether something is wrong: a hanging transaction on a live replica, or
// markers that replicas do not share.
func (t *Transactions) Counts() bool {
	return t.MissingCount+len(t.Missed)+len(t.Contrary) > 0 || slices.ContainsFunc(t.Copies, func(c CopyTransactions) bool {
		return c.Copy.State == replica.Live && slices.ContainsFunc(c.Open, func(x OpenTransaction) bool { return x.Hanging })
	})
}

// Any reports whether any copy holds anything of a transaction.
func (t *Transactions) Any() bool {
	return slices.ContainsFunc(t.Copies, CopyTransactions.Any)
}

// durationText formats a duration in milliseconds, rounded down to a single unit.
func durationText(ms int64) string {
	s := ms / 1000
	switch {
	case s >= 2*24*3600:
		return fmt.Sprintf("%d days", s/(24*3600))
	case s >= 2*3600:
		return fmt.Sprintf("%d h", s/3600)
	case s >= 120:
		return fmt.Sprintf("%d min", s/60)
	}
	return fmt.Sprintf("%d s", s)
}

// AbortCommand returns the command line that writes an ABORT marker for the transaction into the partition. It needs
// Kafka 3.0 or later, where the producer can be looked up by offset (TransactionsCommand.AbortTransactionCommand,
// KIP-664).
func AbortCommand(p *model.Partition, x *OpenTransaction) []string {
	return abortCommand(p, x, broker.Latest)
}

// AbortCommandBefore30 is AbortCommand for older brokers, which cannot look up the producer.
func AbortCommandBefore30(p *model.Partition, x *OpenTransaction) []string {
	return abortCommand(p, x, broker.Version{Major: 2, Minor: 8})
}

func abortCommand(p *model.Partition, x *OpenTransaction, v broker.Version) []string {
	return p.Cluster.Secured(kafkacmd.Abort(v, p.Topic, p.Number, x.First, x.ProducerID, x.ProducerEpoch, x.CoordinatorEpoch))
}

// Keep drops the open transactions and missing markers for which keep returns false. The state passed to keep is "open"
// or "hanging" for an open transaction. For a missing marker, it is the state of the transaction that the marker ended.
func (t *Transactions) Keep(keep func(state string, x *transactions.Transaction, transactionalID string) bool) {
	for c := range lists.Pointers(t.Copies) {
		c.Open = slices.DeleteFunc(c.Open, func(x OpenTransaction) bool { return !keep(x.StateText(), &x.Transaction, x.TransactionalID) })
	}
	t.Missed = lists.Filter(t.Missed, func(m *model.Missed) bool { return t.keepsMissed(m, keep) })
	missing := slices.DeleteFunc(t.Missing, func(m MissingMarker) bool { return !keep(string(m.State), &m.Transaction, "") })
	if len(missing) < len(t.Missing) {
		t.Missing, t.MissingCount = missing, len(missing)
	}
}

// StateText is "hanging" or "open".
func (x *OpenTransaction) StateText() string {
	if x.Hanging {
		return "hanging"
	}
	return string(x.State)
}
