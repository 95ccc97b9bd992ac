package diagnosis

import (
	"fmt"
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
)

// forkHeadline says where the replicas of a partition have diverged. Of several pairs it takes the one in which a
// follower drops most, and prefers those with the leader. It is "" if no divergence is proved.
func forkHeadline(x *model.Partition, e *model.Epochs) string {
	pairs := lists.Filter(e.Pairs, func(p model.EpochPair) bool { return p.Parted && !p.Unproved })
	hasLeader := func(p model.EpochPair) bool { return p.A == x.Ruling.LeaderCopy || p.B == x.Ruling.LeaderCopy }
	if slices.ContainsFunc(pairs, hasLeader) {
		pairs = lists.Filter(pairs, hasLeader)
	}
	if len(pairs) == 0 {
		return ""
	}
	p := lists.MaxBy(pairs, func(p model.EpochPair) int64 {
		if p.Truncates == nil {
			return 0
		}
		return p.Truncates.Log.LogEndOffset - p.Offset
	})
	return fmt.Sprintf("the replicas fork at offset %d%s", p.Offset, words.When(p.MayBeEarlier(), " or earlier")) + words.Prefixed(", so ", truncation(p))
}

// truncation says what the follower of a pair would drop, or is "".
func truncation(p model.EpochPair) string {
	sides := [2]*model.Copy{p.A, p.B}
	follower := slices.Index(sides[:], p.Truncates)
	if follower < 0 {
		return ""
	}
	l := p.Truncates.Log
	if from := max(p.Offset, l.LogStartOffset); from < l.LogEndOffset {
		return sideName(sides, follower) + " would truncate " + words.Span(from, l.LogEndOffset)
	}
	return ""
}

// whyUnproved says what else may explain that the epochs of a pair differ.
func whyUnproved(p model.EpochPair) string {
	switch {
	case p.A.IsBareCheckpoint() || p.B.IsBareCheckpoint():
		return "the checkpoints differ, but without the segments that is no proof"
	case !p.A.IsRelatedTo(p.B):
		return "the leader epochs differ, but logs without a common batch may be different partitions"
	}
	return "the checkpoints differ, but compaction has removed the batches that would prove it"
}

// replicaHeadline says which offsets and epochs a copy has, and whether its checkpoint matches.
func replicaHeadline(c *model.CopyEpochs) string {
	l := c.Copy.Log
	has := fmt.Sprintf("no records, and its log ends at offset %d", l.LogEndOffset)
	if l.LogStartOffset < l.LogEndOffset {
		epochs := lists.Distinct(l.Epochs().In(l.LogStartOffset, l.LogEndOffset))
		has = words.Offsets(l.LogStartOffset, l.LogEndOffset) + words.If(len(epochs) == 0, " without leader epochs", " in "+someEpochs(epochs))
	}
	switch {
	case l.Partition.EpochsFile == nil:
		return has + "; no leader-epoch-checkpoint is among the inputs"
	case lacksOnlyBatches(c):
		return has + "; the log lacks batches that its checkpoint lists"
	case !c.Agree:
		return has + "; the checkpoint does not match its log"
	}
	return has + "; the checkpoint matches its log"
}

// someEpochs lists ascending epochs, or gives the first and the last of many.
func someEpochs(epochs []int32) string {
	if len(epochs) > 6 {
		return fmt.Sprintf("%d epochs, %d to %d", len(epochs), epochs[0], lists.Last(epochs))
	}
	return words.Epochs(epochs)
}
