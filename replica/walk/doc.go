// Package walk reads the segments of a log in order and turns their bytes into blocks.
//
// A [Walker] verifies every CRC, has package headers correct base offsets and leader epochs, reports
// unreadable bytes, and passes each batch to the watchers. It can start at any batch, and can leave
// out ranges of bytes.
//
// Correcting a batch requires the batch after it, so the general path holds one block back. Most batches
// simply continue the offsets and the leader epoch of the previous one. They need no correction, and take a
// fast path that handles them in groups.
package walk
