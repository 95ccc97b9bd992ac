// Package collect reads a broker's log directories where they are and writes a bundle.
//
// It judges nothing. Beside a running broker the order matters: first the checkpoints, so that they
// name no offset that the logs have yet to reach; then a listing of all partitions, so that the logs
// end at about one moment however long they take to read; last the metadata, which then cover all that
// the logs show.
package collect
