// Package carve recovers logs from raw bytes. [Carve] groups the batches that segment.Carve finds into
// runs, names them by known logs, removes duplicates and joins the rest; [Carving.Plan] plans the output.
package carve
