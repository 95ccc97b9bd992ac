// Package absence says why a copy of a partition has no record at an offset. dump and the browser both ask it.
//
// Each offset gets at most one reason. The package reads only the batches around the offsets, and takes losses from the
// analysis that kafsck loss prints.
package absence
