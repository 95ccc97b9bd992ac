package incident

import "kafsck/incident/txns"

// TimedOutTransaction is a transaction that was aborted after its timeout had passed; see TransactionJudge.TimedOut.
type TimedOutTransaction = txns.TimedOutTransaction
