// Package state holds what the browser's screens share: the [Session] with the results so far, the
// [Subject] of a partition's screens, and the routes by which one screen opens another.
//
// All partitions are analysed twice. The quick reading gives the first verdict. The verification then
// reads every byte in the background: it replaces each partition's row as it goes, and the verdict and
// the findings when it ends. Until then every screen that shows a verdict says what was not read.
//
// Memory is bounded by keeping only a [Summary] of each partition. The eight newest results and 48 MiB
// of findings are kept in full; anything else is analysed again when a screen asks for it.
package state
