package clusterstate

import "kafsck/broker"

// LogSettings are the settings that decide what a broker deletes and compacts.
type LogSettings struct {
	broker.LogConfig
	// These settings record where the values came from. TimeLimit and SizeLimit belong to the two
	// results of LogConfig.Limits.
	Policy, TimeLimit, SizeLimit, DirtyRatio, CompactionLag Setting
}

// LogSettings resolves the settings for broker.Retention and broker.Cleaning. seenCompacted is set if the
// files show that the log has been compacted. That evidence overrides a cleanup policy that is only
// assumed.
func (c TopicConfig) LogSettings(seenCompacted bool) LogSettings {
	s := LogSettings{Policy: c.Get(CleanupPolicy), DirtyRatio: c.Get(MinCleanableRatio), CompactionLag: c.Get(MinCompactionLagMs)}
	policy := &s.Policy
	if policy.Assumed && seenCompacted && !policy.Has("compact") {
		policy.Value = "compact"
	}
	s.LogConfig = broker.LogConfig{
		Delete: policy.Has("delete"), Compact: policy.Has("compact"),
		RetentionMs: c.Get(RetentionMs).Int(), RetentionBytes: c.Get(RetentionBytes).Int(),
		Tiered:           c.Get(RemoteStorageEnable).Bool() && !c.Get(RemoteLogCopyDisable).Bool(),
		LocalRetentionMs: c.Get(LocalRetentionMs).Int(), LocalRetentionBytes: c.Get(LocalRetentionBytes).Int(),
		SegmentMs:          c.Get(SegmentMs).Int(),
		MinCompactionLagMs: s.CompactionLag.Int(), MaxCompactionLagMs: c.Get(MaxCompactionLagMs).Int(),
		MinDirtyRatio:   s.DirtyRatio.Float(),
		CleanerDisabled: !c.Get("log.cleaner.enable").Bool() || c.Get("log.cleaner.threads").Int() == 0,
	}
	s.TimeLimit, s.SizeLimit = c.Get(RetentionMs), c.Get(RetentionBytes)
	if s.Uploads() {
		s.TimeLimit, s.SizeLimit = c.Get(LocalRetentionMs), c.Get(LocalRetentionBytes)
	}
	return s
}
