package usage

import (
	"kafsck/broker"
	"kafsck/broker/clusterstate"
)

// copyLag is how long a broker of Kafka 4.4 or later delays the upload of a sealed segment. The broker waits until the
// segment's newest record is ms old, or until the later segments hold the given number of bytes. A negative limit does
// not apply.
type copyLag struct{ ms, bytes int64 }

func copyLagOf(config clusterstate.TopicConfig) copyLag {
	limit := func(name, local string) int64 {
		if n := config.Get(name).Int(); n >= 0 {
			return n
		}
		return config.Get(local).Int()
	}
	return copyLag{limit(clusterstate.RemoteCopyLagMs, clusterstate.LocalRetentionMs), limit(clusterstate.RemoteCopyLagBytes, clusterstate.LocalRetentionBytes)}
}

// delays reports whether the upload of segment i is still delayed at atMs (RLMCopyTask.delayCopy). Later segments count
// only if they had been written by then.
func (lag copyLag) delays(l *broker.StoredLog, i int, atMs int64) bool {
	if lag.ms == 0 || lag.bytes == 0 || lag.ms < 0 && lag.bytes < 0 {
		return false
	}
	var following int64
	for _, s := range l.Segments[i+1:] {
		if s.ModifiedMs <= atMs {
			following += s.Size
		}
	}
	return (lag.ms < 0 || atMs-l.Segments[i].Date() < lag.ms) && (lag.bytes < 0 || following < lag.bytes)
}

// uploadedTo returns the offset up to which a log is uploaded at atMs. It includes the segments that were held back
// only by the copy lag at sinceMs, and whose lag has ended by atMs.
func (lag copyLag) uploadedTo(l *broker.StoredLog, sinceMs, atMs int64) int64 {
	to := l.UploadedTo
	for i := range len(l.Segments) - 1 {
		if l.End(i) <= to {
			continue
		}
		if !lag.delays(l, i, sinceMs) || lag.delays(l, i, atMs) {
			break
		}
		to = l.End(i)
	}
	return to
}
