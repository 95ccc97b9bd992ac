// Package collect reads a broker's log directories in place and writes a bundle. It draws no
// conclusions; the verbs that read the bundle do.
//
// While the broker is running, the order of reading matters. The checkpoints come first, so that
// they name no offset that the logs have not reached. Then all partitions are listed, so that the
// logs end at about the same moment however long they take to read. The cluster metadata come last,
// so that they cover everything that the logs show.
package collect
