// Package reinstate holds the code shared by the planners of adopt and rebuild-metadata. It chooses the copy of a
// partition that the others will follow, turns a -delete or -stray directory into a live one, and predicts whether
// retention would delete the restored records.
package reinstate
