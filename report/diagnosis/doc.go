// Package diagnosis prints what is wrong with the inputs: Triage for a bare kafsck PATH, and Losses, Diff, Check and
// Epochs for the verbs of those names. Each receives one partition at a time through Add, keeps only text and totals,
// and writes its output in Print.
package diagnosis
