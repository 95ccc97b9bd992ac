// Package records decodes the records inside batches whose CRC is valid, and reports malformed ones.
package records
