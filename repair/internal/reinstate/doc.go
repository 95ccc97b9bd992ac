// Package reinstate has what the planners of adopt and rebuild-metadata share. It chooses the copy of a partition
// that the others are to follow, turns a -delete or -stray directory into a live one, and says whether retention
// would delete what comes back.
package reinstate
