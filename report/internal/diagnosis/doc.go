// Package diagnosis prints what is wrong with the inputs: Triage for a bare kafsck PATH, and Losses,
// Diff, Check and Epochs for the verbs of those names. Each takes one partition at a time with Add,
// keeps only text and totals, and ends with Print.
package diagnosis
