// This file keeps up with a running broker, whose cleaner and retention replace files after they were listed.

package logdir

// ListAttempts is how often a log is read if its broker keeps replacing its files.
const ListAttempts = 4

// ListAgain returns a directory of a running broker as it is now, and whether files have been replaced since p was listed. It
// returns p itself if no broker runs on it, or if it is no longer the same log.
func ListAgain(p *Partition) (now *Partition, isReplaced bool) {
	if !p.LogDir.Live || p.LogDir.Partial || p.Collected != nil {
		return p, false
	}
	for range ListAttempts { // a listing is incomplete if a file is renamed during it
		now, _ = p.Relist(p.LogDir.FS) // after an error it is incomplete, or the next read reports the file
		if !now.Incomplete {
			break
		}
	}
	if now.Incomplete || now.TopicID != p.TopicID {
		return p, false
	}
	return now, p.Incomplete || hasReplaced(p, now)
}

// hasReplaced reports whether a file is gone or has shrunk, which appends cannot explain.
func hasReplaced(before, now *Partition) bool {
	sizes := map[string]int64{}
	for f := range now.AllFiles() {
		sizes[f.Name] = f.Size
	}
	for f := range before.AllFiles() {
		if size, exists := sizes[f.Name]; !exists || size < f.Size {
			return true
		}
	}
	return false
}
