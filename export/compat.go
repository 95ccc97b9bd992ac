package export

import "kafsck/internal/logs/visibility"

// TransactionState says what became of the transaction that a record is part of.
type TransactionState = visibility.TransactionState

// The transaction states. A transaction marker has the state with which it ended the transaction.
const (
	None      = visibility.None
	Committed = visibility.Committed
	Aborted   = visibility.Aborted
	Open      = visibility.Open
	Hanging   = visibility.Hanging
	Unknown   = visibility.Unknown
)
