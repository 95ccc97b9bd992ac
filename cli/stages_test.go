package cli

// These are first evidence with copies of entire brokers, and the flags that their operators gave.
var (
	smallStages = []string{
		"drills/unclean-and-power", "drills/two-elections", "drills/power", "drills/three-branches", "drills/moved-and-power", "drills/reassigned-and-power",
		"drills/zero-pages --stopped", "drills/diverged-and-dead --dead 3", "drills/read-torn-batch --dead 4", "drills/restarted", "drills/deleted-and-damaged",
		"drills/deleted-and-down", "drills/deleted-after-election", "drills/commit-and-diverged", "drills/compacted-fork", "drills/fork-in-damage",
		"drills/short-diverged-replica", "drills/short-replica-before-fork", "drills/down-without-quorum", "drills/election-and-abort",
		"drills/leader-elected-again", "drills/two-lost-markers", "drills/zookeeper-hot", "unclean-election/stage-a", "unclean-election/stage-b", "divergence/stage-b",
	}
	largeStages = []string{
		"busy/incident", "zookeeper-busy/incident", "zookeeper-busy/healed", "recovery-power-loss/power", "recovery-unclean-election/incident",
		"recovery-unclean-election/offline", "pipelines/self-restart",
	}
)
