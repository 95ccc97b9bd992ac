// Package opentxn decides how to end the transactions that are open at the end of extended logs.
//
// A power cut shortens the data partitions and __transaction_state independently. Kafka then behaves as follows:
//
//   - The coordinator only ends a transaction that its log shows as Ongoing (by an abort) or as prepared. Any other
//     hangs, until the producer's next marker in that partition ends it with the outcome of another transaction.
//   - No tool commits a transaction. If the commit is known from __transaction_state or from a marker in another
//     partition, only a marker written before the start keeps the acknowledged records visible.
//   - A partition refuses a marker with an older producer epoch than it has seen, and the coordinator then gives up
//     for good (TransactionMarkerRequestCompletionHandler). With transaction protocol 2 every transaction has a new
//     epoch, so a coordinator that lost its newest records leaves the transactional id unusable.
//
// A marker is written only if every assigned replica is among the inputs and none has diverged. Whether a
// transaction was committed is for txns.Evidence to say.
package opentxn
