import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.storage.internals.checkpoint.LeaderEpochCheckpointFile;
import org.apache.kafka.storage.internals.epoch.LeaderEpochFileCache;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;

/** Asks the epoch caches of two logs where the follower truncates, in the order of Partition.readRecords and AbstractFetcherThread. */
final class Divergence {
    /** A log on disk, with the text of its leader-epoch-checkpoint. */
    record Stopped(String checkpoint, long start, long end) {
        LeaderEpochFileCache load(Path file) throws IOException {
            Files.writeString(file, checkpoint);
            var stored = new LeaderEpochCheckpointFile(file.toFile(), new LogDirFailureChannel(1));
            var cache = new LeaderEpochFileCache(new TopicPartition(Cluster.TOPIC, 0), stored, new Tasks(new Clock()));
            cache.truncateFromEndAsyncFlush(end);
            cache.truncateFromStartAsyncFlush(start);
            return cache;
        }
    }

    /** Returns where one fetch makes the follower truncate. */
    private static OptionalLong next(LeaderEpochFileCache leader, long leaderEnd, LeaderEpochFileCache follower, long followerEnd) {
        int lastEpoch = follower.latestEpoch().orElse(-1);
        var theirs = leader.endOffsetFor(lastEpoch, leaderEnd);
        if (theirs.getValue() < 0) {
            return followerEnd > leaderEnd ? OptionalLong.of(leaderEnd) : OptionalLong.empty();
        }
        if (theirs.getKey() >= lastEpoch && theirs.getValue() >= followerEnd) {
            return OptionalLong.empty();
        }
        return OptionalLong.of(truncation(theirs.getKey(), theirs.getValue(), follower, followerEnd));
    }

    /** Returns where a follower truncates if the leader answers with a diverging epoch and its end. */
    static long truncation(int epoch, long epochEnd, LeaderEpochFileCache follower, long followerEnd) {
        var ours = follower.endOffsetFor(epoch, followerEnd);
        if (ours.getValue() < 0) {
            return Math.min(epochEnd, followerEnd);
        }
        long offset = Math.min(ours.getValue(), followerEnd);
        return ours.getKey() == epoch ? Math.min(offset, epochEnd) : offset;
    }

    /** Returns the offset below which the follower keeps its records, if both start and the leader gets a new epoch. */
    static long afterStart(Path scratch, Stopped leader, Stopped follower) throws IOException {
        var theirs = leader.load(scratch.resolve("leader"));
        var ours = follower.load(scratch.resolve("follower"));
        theirs.assign(Integer.MAX_VALUE, leader.end);
        long end = follower.end;
        // The follower takes over the leader's log start, so nothing below it is kept.
        while (end > Math.max(leader.start, follower.start)) {
            OptionalLong to = next(theirs, leader.end, ours, end);
            if (to.isEmpty()) {
                return end;
            }
            end = to.getAsLong();
            ours.truncateFromEndAsyncFlush(end);
        }
        return follower.start;
    }
}
