import org.apache.kafka.common.Uuid;
import org.apache.kafka.storage.internals.log.*;
import org.apache.kafka.storage.internals.utils.Throttler;

import java.io.IOException;
import java.nio.file.Path;
import java.util.*;

/** A broker's log of the partition, and which records it stands for. */
final class Replica {
    private final Clock clock;
    private final Disk disk;
    final Path dir;
    /** The record of each offset, even if compaction or retention has removed it. */
    final TreeMap<Long, Written> lineage = new TreeMap<>();
    /** When each append happened, by its first offset. */
    final TreeMap<Long, Long> appendedMs = new TreeMap<>();
    UnifiedLog log;
    Tasks tasks;
    /** The offsets with a record, and the log end, as the last process left them. */
    TreeSet<Long> stored;
    long end;
    private boolean changed;

    Replica(Disk disk, String topic, Clock clock) {
        this.clock = clock;
        this.disk = disk;
        dir = disk.root.resolve(topic + "-0");
    }

    void load(LogConfig config, Uuid topicId, boolean clean) throws IOException {
        tasks = new Tasks(clock);
        log = Logs.open(dir, config, topicId, disk.logStart.get(), disk.recoveryPoint.get(), clean, tasks, clock);
        log.updateHighWatermark(disk.watermark.get());
        forgetFrom(log.logEndOffset());
    }

    void close(boolean clean) throws IOException {
        stored = Logs.offsets(log);
        end = log.logEndOffset();
        if (clean) {
            log.prepareActiveSegmentForClose();
            log.flush(true);
            log.close();
            checkpointOffsets();
        } else {
            Logs.abandon(log);
        }
        Clock.stamp(dir, clock.now);
    }

    void checkpointOffsets() {
        disk.recoveryPoint.set(log.recoveryPoint());
        boolean listed = log.remoteLogEnabled() || log.logStartOffset() > firstBase();
        disk.logStart.set(listed ? log.logStartOffset() : null);
    }

    long firstBase() {
        return log.logSegments().get(0).baseOffset();
    }

    void appended(long from) {
        appendedMs.put(from, clock.now);
        changed = true;
    }

    void beginEpoch(int epoch) {
        log.assignEpochStartOffset(epoch, log.logEndOffset());
        changed = true;
    }

    void raiseStart(long offset, LogStartOffsetIncrementReason reason) {
        changed |= log.maybeIncrementLogStartOffset(offset, reason);
    }

    void truncate(long offset) throws IOException {
        Set<Long> gone = Logs.offsets(log);
        log.truncateTo(offset);
        // Inside a batch, Kafka removes the records below the offset too.
        gone.removeAll(Logs.offsets(log));
        gone.forEach(lineage::remove);
        afterTruncation();
    }

    /** Empties the log, which then continues the leader's at an offset. */
    void restartAt(long offset, Optional<Long> logStart, Replica leader) {
        log.truncateFullyAndStartAt(offset, logStart);
        forgetFrom(0);
        lineage.putAll(leader.lineage.headMap(offset));
        afterTruncation();
    }

    /** Writes the checkpoints that Kafka's LogManager writes. The high watermark waits for its own interval. */
    private void afterTruncation() {
        forgetFrom(log.logEndOffset());
        disk.recoveryPoint.set(log.recoveryPoint());
        if (disk.cleaned.get() > log.activeSegment().baseOffset()) {
            disk.cleaned.set(log.activeSegment().baseOffset());
        }
    }

    void forgetFrom(long offset) {
        lineage.tailMap(offset).clear();
        appendedMs.tailMap(offset).clear();
        changed = true;
    }

    /** Runs retention and the cleaner, as far as the policy allows them. */
    void cleanUp() throws Exception {
        stampFiles();
        changed = true;
        log.deleteOldSegments();
        markDeleted();
        if (log.config().compact) {
            compact();
        }
    }

    void markDeleted() {
        lineage.headMap(log.logStartOffset()).values().forEach(record -> record.removed = true);
    }

    private void compact() throws Exception {
        long from = Math.max(disk.cleaned.get(), log.logStartOffset());
        long to = Math.min(log.lastStableOffset(), log.activeSegment().baseOffset());
        if (to <= from) {
            return;
        }
        LogToClean work = new LogToClean(log, from, to, false);
        if (work.cleanableBytes() == 0) {
            return;
        }
        Set<Long> gone = Logs.offsets(log);
        Throttler unlimited = new Throttler(Double.MAX_VALUE, Long.MAX_VALUE, "cleaner", "bytes", clock);
        Cleaner cleaner = new Cleaner(0, new SkimpyOffsetMap(1 << 14), 1 << 15, 1 << 20, 0.75, unlimited, clock, partition -> {});
        disk.cleaned.set(cleaner.clean(work).getKey());
        gone.removeAll(Logs.offsets(log));
        gone.forEach(offset -> lineage.get(offset).removed = true);
    }

    /** Must be called before the clock advances. */
    void stampFiles() {
        if (changed) {
            Clock.stamp(dir, clock.now);
            changed = false;
        }
    }
}
