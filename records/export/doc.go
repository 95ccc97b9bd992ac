// Package export writes the records of a log without loss, as JSON Lines or as Parquet. The JSON Lines are kafsck's
// usual record lines with more fields. CSV is a third format, meant for people to read.
//
//	replica.Log --Walk--> Record, Record, …  --> JSONL    --> file or standard output
//	                |                        \-> Parquet  --> file
//	                \--> Skipped: what cannot be given out, and where it lies
//
//	lost records --+
//	               +--Compare--> Record with its Mark: absent from the new log,
//	the new log ---+             superseded there, or there already
//
// Memory use is bounded for any log. The package reads one batch at a time, and holds only a limited number of finished
// transactions and compared records. If there are more, it makes further passes over the log, which costs only time.
//
// A failed read is returned as an error, never reported as Skipped. This package writes only to the io.Writer that it
// is given.
package export
