package model

import (
	"cmp"
	"slices"

	"kafsck/format/kraft"
	"kafsck/format/serverlog"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

// PowerCutSign is a state of a log's end that a power cut leaves, and a kill rarely or never.
type PowerCutSign struct {
	Path string
	// What continues a sentence about the replica, as in "ends in zeros".
	What string
}

// PowerCutSign returns the sign of a power cut in the last segment of a copy, or nil.
func (in *Inputs) PowerCutSign(p *Partition, c *Copy) *PowerCutSign {
	l := c.Log
	if l.Partition.LogDir.CleanShutdown {
		return nil
	}
	for _, a := range l.Anomalies.Kept {
		if a.Segment != len(l.Segments)-1 || a.Segment < 0 {
			continue
		}
		file := cmp.Or(a.File, l.Segments[a.Segment].Log)
		switch {
		case isUnflushed(in, p, l, a):
			return &PowerCutSign{file.Path, "ends in zeros, as a power cut leaves them in place of records that were not flushed"}
		case a.Kind == anomaly.IndexStale && c.End == EndFinal && !p.mayHaveTruncated(c):
			return &PowerCutSign{file.Path, "has an index with entries beyond the end of its log, and Kafka writes those after their records"}
		case a.Kind == anomaly.TornTail && !c.Hot() && !in.foundDiskFull(p.Cluster, c.Broker.ID):
			return &PowerCutSign{file.Path, "ends in a part of a batch; a power cut does that, but a kill rarely does"}
		}
	}
	return nil
}

// EndsInUnflushedZeros reports whether the last segment of a log has zeros in place of its newest records. The copy of a running
// broker never has those.
func EndsInUnflushedZeros(in *Inputs, p *Partition, l *replica.Log) bool {
	return slices.ContainsFunc(l.Anomalies.Kept, func(a anomaly.Anomaly) bool { return isUnflushed(in, p, l, a) })
}

func isUnflushed(in *Inputs, p *Partition, l *replica.Log, a anomaly.Anomaly) bool {
	isAtEnd := a.Kind == anomaly.ZeroTail && a.Segment >= 0 && a.Segment == len(l.Segments)-1
	return isAtEnd && !in.Preallocates(p) && !p.isSegmentSize(cmp.Or(a.File, l.Segments[a.Segment].Log).Size)
}

// Preallocates reports whether a segment ends in zeros after every kill.
func (in *Inputs) Preallocates(p *Partition) bool {
	isLogged := func(f *serverlog.File) bool { return f.Preallocates }
	return p.Config().Get("preallocate").Value == "true" || slices.ContainsFunc(in.Options.ServerLogs, isLogged)
}

// isSegmentSize reports whether a file may be preallocated, which the metadata do not show if server.properties asks for it.
func (p *Partition) isSegmentSize(bytes int64) bool {
	isRound := bytes%(1<<20) == 0 || bytes%1_000_000 == 0
	return isRound || bytes == p.SegmentBytes()
}

// mayHaveTruncated reports whether a replica may have followed another one. A truncation leaves the entries in its indexes.
func (p *Partition) mayHaveTruncated(c *Copy) bool {
	return slices.ContainsFunc(p.Changes, func(x kraft.Change) bool {
		hasOtherLeader := x.Leader >= 0 && !c.Broker.Is(x.Leader)
		return hasOtherLeader || (x.FromSnapshot && len(x.Replicas) > 1)
	})
}

// foundDiskFull reports whether the server log shows that a write of a broker's last process found no space.
func (in *Inputs) foundDiskFull(cl *Cluster, broker int32) bool {
	for _, l := range slices.Backward(in.Lines.Others[cl]) {
		if l.Broker == broker && (l.Kind == serverlog.DiskFull || l.Kind == serverlog.Started) {
			return l.Kind == serverlog.DiskFull
		}
	}
	return false
}
