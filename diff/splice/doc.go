// Package splice decides whether batches of another replica, the donor, can fill a hole in a log.
// [Target.Prove] holds the rules, and each caller says which kinds of [Proof] it accepts. Repair and the loss
// report search donors one [Hole] at a time; salvage compares whole logs and submits each [Offer] itself.
//
// [Holders] answers the wider question of which copies have the records of a range at all.
//
// A donor's batches are taken only with one of these proofs that they belong to the same log:
//
//   - Anywhere: both have the same batches (offset, epoch, CRC) on both sides of the hole, and no different ones in
//     between.
//   - Below the last batch: the next batch has the same leader epoch, so one leader wrote both. Or the target's
//     epoch checkpoint gives these offsets that epoch.
//   - Before the first batch: both have the same first batches, and the offsets are not below a log start that was
//     set. Or the batches are in the target's own .deleted segments, which end where its log begins.
//   - After the last batch: both have that batch, or the donor continues its epoch, and no later epoch is known to
//     begin there.
//
// A damaged batch whose header still has the same offset, epoch, length and CRC counts as the same batch, and its
// intact counterpart is preferred to any other.
//
// The target overrules every proof. Nothing is taken if its checkpoint names another epoch, or if the size of its
// damaged range does not fit the donor's batches. This catches logs that diverge and later agree again (KIP-279).
package splice
