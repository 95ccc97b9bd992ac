// Package logedit plans the changes to the .log files of one replica. [Repair] takes the log and its
// siblings and returns the new segments and the losses; [Split] divides segments that overflow their index.
// Indexes, snapshots and checkpoints are left to the caller.
package logedit
