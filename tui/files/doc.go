// Package files has the screens for a partition directory and for its indexes, snapshots and
// checkpoint files. A .log is opened with package batches.
package files
