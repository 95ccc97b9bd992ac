// Package archive presents tar and zip archives as read-only directories, and resolves paths
// that lead into them, such as copies.tgz/broker-1/orders-0.
//
// Uncompressed members are read in place; in a zip archive their CRC is checked first. Compressed
// ones are decompressed once into a single temporary file, the spool, without their runs of zeros.
// Member names and links exist only in memory and are never passed to the operating system, so
// they cannot reach outside.
//
// An archive is used in full or not at all: members come in any order, so the files missing from
// a truncated archive would look like damage on the broker.
package archive
