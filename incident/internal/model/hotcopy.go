package model

import (
	"fmt"
	"math"
	"slices"
	"time"

	"kafsck/epoch"
	"kafsck/internal/logs/copywindow"
	"kafsck/kraft"
	"kafsck/logdir"
)

// HotCopy is a broker whose files were copied while it ran, each at another moment.
type HotCopy struct {
	Broker BrokerRef
	// FromMs and ToMs bound the time in which the files were copied.
	FromMs, ToMs int64
	// Why is the evidence that the broker was running.
	Why string
	// Proved is false where a power failure or an outage of the controllers would leave the same files.
	Proved bool
}

// Undetermined is a range that a hot copy lacks where the files do not show whether it was
// written after they were copied or is lost, or one of which a bundle has too little detail.
type Undetermined struct {
	Broker   BrokerRef
	From, To int64 // [From, To)
	Why      string
	// Replace is the part of Collect that makes a new bundle, which is the same for all its partitions.
	Replace string
	// Whole: the new bundle must hash this partition in full.
	Whole bool
	// Collect is the command that fetches what a bundle lacks. Detail is "batches" or "hashes" if a
	// supplement will do.
	Collect, Detail string
}

// CopySlack is how far apart two disks of one snapshot may end: a follower of
// the metadata log lags a little, and its log grows by a record every half
// second.
const CopySlack = 2 * time.Second

// A commit without a leader epoch places itself by its time, the coordinator's clock, among
// the elections in the metadata, the controller's. Clean elections keep every record that a
// consumer can have read, so it does not matter on which side of one it falls. An unclean one
// parts two lines, and a commit near it can be of either: it is written up to
// max.poll.interval.ms (5 min by default) after the records were fetched, and the clocks differ.
const (
	CommitLag   = 5 * time.Minute
	ClockMargin = 5 * time.Second
)

// Disk is what is known of when a broker's directories were copied.
type Disk struct {
	Metadata *kraft.Log // its own copy, nil without one
	Newest   time.Time  // newest file time
	Window   copywindow.Window
}

// CheckpointInterval is how far replication-offset-checkpoint may lag
// (replica.high.watermark.checkpoint.interval.ms, default).
const CheckpointInterval = 5 * time.Second

// SettledBeforeMs is the time before which no file of a running broker was copied.
func SettledBeforeMs(cl *Cluster) (ms int64, hot bool) {
	ms = math.MaxInt64
	for _, d := range cl.Disks {
		if d.Window.Hot() {
			ms, hot = min(ms, d.Window.SettledBeforeMs()), true
		}
	}
	return ms, hot
}

// Hot reports whether the files of the copy may have been read at different moments.
func (c *Copy) Hot() bool { return c.Disk != nil && c.Disk.Window.Hot() }

// LogEnd says what it means when other files name offsets beyond the end of a copied log.
type LogEnd uint8

const (
	EndFinal     LogEnd = iota // the broker's log ended there, so they are missing from it
	EndUncertain               // they were written after the log was copied, or are lost
	EndGrowing                 // they were written after the log was copied
)

// copyTimes is how close together the times of all files of a disk lie where a copy has
// set them: no broker writes all its files within so little.
const copyTimes = 3 * time.Second

// WhyTimesLost explains why a broker's file times seem to have been set by the copy; "" if they do not.
func WhyTimesLost(b *logdir.Broker, d *Disk) string {
	var oldest, newest time.Time
	n := 0
	see := func(f *logdir.File) {
		if f == nil || f.ModTime.IsZero() || f.Mode.IsDir() {
			return
		}
		if n++; n == 1 || f.ModTime.Before(oldest) {
			oldest = f.ModTime
		}
		if f.ModTime.After(newest) {
			newest = f.ModTime
		}
	}
	for _, ld := range b.Dirs {
		for f := range ld.AllFiles() {
			see(f)
		}
		for _, p := range ld.Partitions {
			for f := range p.AllFiles() {
				see(f)
			}
		}
	}
	switch {
	case n >= 4 && newest.Sub(oldest) < copyTimes:
		return fmt.Sprintf("all %d are within %s of each other, so copying reset them (cp -p, rsync -t and tar preserve file times)", n, newest.Sub(oldest).Round(time.Millisecond))
	case n > 0 && d.Metadata != nil && d.Metadata.EndTimeMs >= 0 && oldest.UnixMilli() > d.Metadata.EndTimeMs+time.Minute.Milliseconds():
		return "all are later than the last record of its metadata log, so copying reset them (cp -p, rsync -t and tar preserve file times)"
	}
	return ""
}

// ExcuseEpochSkew marks the differences between leader-epoch-checkpoint and its log that a running
// broker produces by updating the two at different moments.
func ExcuseEpochSkew(p *Partition, c *Copy, differences []epoch.Difference) {
	l := c.Log
	for i := range differences {
		d := &differences[i]
		switch {
		case d.Legitimate || len(l.Checkpoint) == 0:
		case (d.Kind == epoch.WrongStart || d.Kind == epoch.EpochMissing) && d.Epoch <= l.Checkpoint[0].Epoch && p.logStartMoved(c):
			d.Legitimate, d.Reason = true, "the log start offset has advanced, and the older segments are not deleted yet"
		case c.Hot() && c.End != EndFinal && (d.Kind == epoch.BeyondEnd ||
			d.Kind == epoch.EpochMissing && d.Epoch > epoch.Cache(l.Checkpoint).Latest() && l.EpochStarted[d.Epoch] >= c.Disk.Window.SettledBeforeMs()):
			d.Legitimate, d.Reason = true, "the file and the log were copied at different moments"
		}
	}
}

// logStartMoved reports whether the first entry of a replica's leader-epoch-checkpoint is its real
// log start. A follower takes over the leader's log start at once, and checkpoints it a minute later.
func (p *Partition) logStartMoved(c *Copy) bool {
	start := c.Log.Checkpoint[0].StartOffset
	return !c.Log.Partition.LogDir.CleanShutdown && start > c.Log.LogStartOffset && slices.ContainsFunc(p.Live(), func(other *Copy) bool {
		return other.Readable() && (other.Log.LogStartOffset >= start || c.Hot() && other.Log.LogStartOffset > 0)
	})
}
