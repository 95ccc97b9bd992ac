// Package spill stores pages of working data: in memory up to a limit, and beyond it in a
// temporary file in the budget's directory.
package spill
