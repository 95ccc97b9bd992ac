package broker

import (
	"math"
	"testing"
)

const (
	testDay = 86_400_000
	testNow = 20_000 * testDay
)

// agedLog has one segment of 100 bytes and 10 offsets for each age in days.
func agedLog(ages ...int64) StoredLog {
	l := StoredLog{OpenTransaction: -1, CleanedTo: -1, LogEnd: int64(10 * len(ages)), HighWatermark: int64(10 * len(ages))}
	for i, age := range ages {
		ms := testNow - age*testDay
		l.Segments = append(l.Segments, StoredSegment{Base: int64(10 * i), Size: 100, MaxTimestamp: ms, FirstTimestamp: ms, ModifiedMs: min(ms, testNow)})
	}
	return l
}

func TestForecast(t *testing.T) {
	compact := func(c *LogConfig) { c.Delete, c.Compact = false, true }
	for _, tc := range []struct {
		name   string
		ages   []int64
		change func(*StoredLog, *LogConfig)
		due    Due
		reason Reason
	}{
		{"exactly the limit stays", []int64{9, 7, 1}, nil, Due{ByTime: 1}, WithinRetention},
		{"the active segment goes too", []int64{9, 8}, nil, Due{ByTime: 2}, NothingStays},
		{"an empty active segment stays", []int64{9, 8}, func(l *StoredLog, _ *LogConfig) { l.Segments[1].Size = 0 }, Due{ByTime: 1}, NothingStays},
		{"a young segment keeps older ones after it", []int64{9, 1, 9}, nil, Due{ByTime: 1}, WithinRetention},
		{"future", []int64{9, -30, 9}, nil, Due{ByTime: 1}, FutureTimestamp},
		{"the rules follow each other", []int64{1, 1, 9, 1}, func(l *StoredLog, c *LogConfig) { l.LogStart, c.RetentionBytes = 15, 200 }, Due{1, 1, 1}, WithinRetention},
		{"the log stays at least as large as the limit", []int64{1, 1, 1}, func(_ *StoredLog, c *LogConfig) { c.RetentionBytes = 201 }, Due{}, WithinRetention},
		{"no limit", []int64{99}, func(_ *StoredLog, c *LogConfig) { c.RetentionMs = -1 }, Due{}, NoLimit},
		{"no policy", []int64{99}, func(_ *StoredLog, c *LogConfig) { c.Delete = false }, Due{}, NoLimit},
		{"dated by its file", []int64{9, 9}, func(l *StoredLog, _ *LogConfig) { l.Segments[0].MaxTimestamp, l.Segments[0].ModifiedMs = -1, testNow }, Due{}, MissingTimeIndex},
		{"not rolled", []int64{1}, func(l *StoredLog, _ *LogConfig) { l.Segments[0].FirstTimestamp -= 9 * testDay }, Due{}, ActiveSegment},
		{"uncommitted", []int64{9, 9, 9}, func(l *StoredLog, _ *LogConfig) { l.HighWatermark = 19 }, Due{ByTime: 1}, HighWatermark},
		{"not uploaded", []int64{3, 3, 1}, func(l *StoredLog, c *LogConfig) { c.Tiered, c.LocalRetentionMs, l.UploadedTo = true, testDay, 10 }, Due{ByTime: 1}, PendingUpload},
		{"a transaction stops uploads", []int64{9, 9}, func(l *StoredLog, c *LogConfig) { c.Tiered, l.OpenTransaction = true, 5 }, Due{}, OpenTransaction},
		{"a transaction does not stop retention", []int64{9, 1}, func(l *StoredLog, _ *LogConfig) { l.OpenTransaction = 5 }, Due{ByTime: 1}, WithinRetention},
		{"both policies need a cleaner", []int64{9, 9}, func(_ *StoredLog, c *LogConfig) { c.Compact, c.CleanerDisabled = true, true }, Due{}, CleanerDisabled},
		{"just sealed", []int64{0, 0}, func(_ *StoredLog, c *LogConfig) { compact(c) }, Due{}, CompactionDue},
		{"long sealed", []int64{9, 8, 0}, func(_ *StoredLog, c *LogConfig) { compact(c) }, Due{}, StuckCleaner},
		{"half dirty is not enough", []int64{9, 8, 0}, func(l *StoredLog, c *LogConfig) { compact(c); l.CleanedTo = 10 }, Due{}, DirtyRatio},
		{"overdue", []int64{9, 8, 0}, func(l *StoredLog, c *LogConfig) { compact(c); l.CleanedTo, c.MaxCompactionLagMs = 10, testDay }, Due{}, CompactionDue},
		{"all clean", []int64{9, 8, 0}, func(l *StoredLog, c *LogConfig) { compact(c); l.CleanedTo = 20 }, Due{}, Compacted},
		{"a checkpoint beyond the end is ignored", []int64{0, 0}, func(l *StoredLog, c *LogConfig) { compact(c); l.CleanedTo = 99 }, Due{}, CompactionDue},
		{"lag", []int64{2, 1, 0}, func(_ *StoredLog, c *LogConfig) { compact(c); c.MinCompactionLagMs = 3 * testDay }, Due{}, CompactionLag},
		{"a transaction stops the cleaner", []int64{9, 8, 0}, func(l *StoredLog, c *LogConfig) { compact(c); l.OpenTransaction = 5 }, Due{}, OpenTransaction},
		{"only an active segment", []int64{9}, func(_ *StoredLog, c *LogConfig) { compact(c) }, Due{}, ActiveSegment},
		{"no segment", nil, func(_ *StoredLog, c *LogConfig) { compact(c) }, Due{}, NothingStays},
	} {
		l := agedLog(tc.ages...)
		c := LogConfig{Delete: true, RetentionMs: 7 * testDay, RetentionBytes: -1, LocalRetentionMs: -2, LocalRetentionBytes: -2, MaxCompactionLagMs: math.MaxInt64, MinDirtyRatio: 0.5}
		if tc.change != nil {
			tc.change(&l, &c)
		}
		o := Forecast(&l, &c, testNow, testNow)
		if o.Due != tc.due || o.Reason != tc.reason {
			t.Errorf("%s: %+v and %s, want %+v and %s", tc.name, o.Due, o.Reason, tc.due, tc.reason)
		}
		if again := Retention(&o.Rest, &c, testNow); again.Segments() > 0 {
			t.Errorf("%s: a second check deletes %+v", tc.name, again)
		}
	}
}
