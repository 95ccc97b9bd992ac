// Package record presents one record: as cells of a table, in full, as JSON, and to a --where
// condition. The record list, the diff and the batch screen all use it, so they show the same text.
//
// A [Decoder] knows what the records of a log mean: Kafka's own topics and the metadata log are
// decoded, and so are keys and values with a known schema. Secrets in the metadata are never shown.
package record
