// Package splice decides whether batches of another replica, the donor, can fill a hole in a log.
// [Target.Prove] holds the rules, and each caller says which kinds of [Proof] it accepts. Repair and the loss
// report search donors one [Hole] at a time; salvage compares whole logs and submits each [Offer] itself.
//
// [Holders] answers the wider question of which copies have the records of a range at all.
package splice
