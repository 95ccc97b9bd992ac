// Package loss finds the records that the leader lacks and grades whether they were committed. A
// loss rests on a copy that still holds the records, or on a trace of them in other evidence.
// Batches and records are read only through diff.Content.
package loss
