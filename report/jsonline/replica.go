package jsonline

import (
	"kafsck/incident/model"
	"kafsck/replica"
)

// Replica is a "replica" line: one partition directory.
type Replica struct {
	Copy
	State             string         `json:"state"`
	LogStartOffset    *int64         `json:"logStartOffset"`
	LogStartSource    *string        `json:"logStartSource"`
	LogEndOffset      *int64         `json:"logEndOffset"`
	HighWatermark     *int64         `json:"highWatermark"`
	RecoveryPoint     *int64         `json:"recoveryPoint"`
	Bytes             int64          `json:"bytes"`
	Segments          int            `json:"segments"`
	Batches           *int64         `json:"batches"`
	LatestEpoch       *int32         `json:"latestEpoch"`
	NewestTimestamp   *string        `json:"newestTimestamp"`
	NewestTimestampMs *int64         `json:"newestTimestampMs"`
	Skipped           []SkippedRange `json:"skipped,omitempty"`
}

// SkippedRange is a part of a segment that a quick run did not read.
type SkippedRange struct {
	File     string `json:"file"`
	Position int64  `json:"position"`
	Length   int64  `json:"length"`
	From     int64  `json:"from"`
	To       int64  `json:"to"`
}

// SetAside is a "set-aside" line: the files of one suffix, such as .deleted, in a partition directory.
type SetAside struct {
	Copy
	State string `json:"state"`
	Files int    `json:"files"`
	Bytes int64  `json:"bytes"`
	From  *int64 `json:"from"`
	To    *int64 `json:"to"`
}

// ReplicaOf returns the line of a partition directory.
func ReplicaOf(p *model.Partition, c *model.Copy) Replica {
	l := Replica{Copy: AboutCopy("replica", p, c), State: string(c.State)}
	if c.Log == nil {
		return l
	}
	l.Segments, l.Bytes = len(c.Log.Segments), LogBytes(c.Log)
	if c.Err != nil {
		return l
	}
	l.LogStartOffset, l.LogStartSource, l.LogEndOffset = &c.Log.LogStartOffset, Text(c.Log.LogStartSource), &c.Log.LogEndOffset
	l.HighWatermark, l.RecoveryPoint = c.Log.HighWatermark, c.Log.RecoveryPoint
	l.Batches = &c.Log.Batches
	for _, u := range c.Log.Unread {
		l.Skipped = append(l.Skipped, SkippedRange{u.File, u.Position, u.Length, u.From, u.To})
	}
	l.LatestEpoch = AtLeast0(c.Log.LatestEpoch())
	l.NewestTimestamp, l.NewestTimestampMs = Timestamp(c.Log.MaxTimestamp)
	return l
}

// SetAsideOf returns the line for files that a broker has renamed and no longer uses, such as
// .deleted segments.
func SetAsideOf(p *model.Partition, c *model.Copy) SetAside {
	l := SetAside{Copy: AboutCopy("set-aside", p, c), State: string(c.State),
		Files: len(c.Log.Segments), Bytes: LogBytes(c.Log)}
	if c.Err == nil {
		l.From, l.To = &c.Log.LogStartOffset, &c.Log.LogEndOffset
	}
	return l
}

// LogBytes is the size of the .log files on disk, read or not.
func LogBytes(l *replica.Log) int64 {
	var n int64
	for _, s := range l.Segments {
		n += max(s.Log.Size, 0)
	}
	return n
}
