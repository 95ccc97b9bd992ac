// Package recordlist has the one list of records that the browser uses for a replica ([NewReplica]), for a topic
// ([NewTopic]), for lost records ([NewLost]) and for the results of a search ([NewSearch]). Each has a summary, whose figures
// come from package stats.
//
// A list is made of sources. A source is one log, or a range of its offsets. The list holds a window
// of rows and reads more as the cursor nears either end, so it opens at any offset of any log after a
// few small reads. Sources are read straight from their segments, in file order, and need no analysis.
// Bytes that are not a batch get a row of their own, so damage is never mistaken for absence.
//
// The list of a topic merges its sources by time, and reads a few rows of each ahead. Other lists have them one after the other.
//
// Two things need the analysed partition, and load it only on demand: the batches that a bundle has saved, and the
// state of a transaction. That state comes from the export, so that the screen and a saved file agree.
//
// The list of one log has a map above it, which package logmap draws from what the list has read. The list of lost records
// has that of the selected record's log.
//
// A search reads every copy of every partition in its scope. A record that several copies have is listed once, with
// their brokers, so the list shows the history of a key on each replica.
package recordlist
