package model

import (
	"time"

	"kafsck/broker/clusterstate"
	"kafsck/logdir"
)

func (c *Copy) Timing() clusterstate.Timing {
	if c.Disk == nil {
		return clusterstate.Timing{}
	}
	return c.Disk.Window.Timing
}

// TimeOf returns when a file of the copy's broker was written, or the zero time.
func (c *Copy) TimeOf(f *logdir.File) time.Time {
	if c.Disk == nil {
		return time.Time{}
	}
	return c.Disk.Window.Times.Of(f)
}

func (c *Copy) TimeOfCheckpoint(f *logdir.CheckpointFile) time.Time {
	if f == nil {
		return time.Time{}
	}
	return c.TimeOf(f.File)
}

// WatermarkWrittenMs returns when the high watermark of a copy was checkpointed. A file time after the end of the broker's
// metadata is that of the copying.
func WatermarkWrittenMs(c *Copy) (ms int64, isDated bool) {
	if written := c.TimeOf(c.Log.HighWatermarkFile); !written.IsZero() {
		ms = written.UnixMilli()
		isDated = true
	}
	m := c.Disk.Metadata
	hasDatedMetadata := m != nil && m.EndTimeMs > 0
	if hasDatedMetadata && (!isDated || ms > m.EndTimeMs) {
		return m.EndTimeMs - c.Timing().Watermarks().UsualMs, true
	}
	return ms, isDated
}
