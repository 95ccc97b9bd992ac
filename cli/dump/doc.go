// Package dump runs kafsck dump: it determines the kind of each file, decodes it, applies the ranges
// and --where, and passes what matches to a dumptext.Dump. Run is the entry point.
package dump
