// Package exportrun runs kafsck export: it chooses the replica or the lost ranges of each partition,
// filters the records, and writes them to a Target that appears only when it is complete. Package
// export reads and encodes the records.
package exportrun
