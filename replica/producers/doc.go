// Package producers rebuilds Kafka's producer state from the batches of a log. [Watcher] uses that state to
// check sequence numbers, .snapshot files and .txnindex files. [Rebuilder] uses it to write those files.
package producers
