// Package logstart judges where each copy of a partition starts, and which deletions of records its files show.
// The pipeline stores the answer in model.Copy.Extent, so that other packages need not import these rules.
package logstart
