import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.server.util.FileLock;
import org.apache.kafka.storage.internals.checkpoint.*;
import org.apache.kafka.storage.internals.log.*;
import org.apache.kafka.storage.internals.utils.Throttler;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.*;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The disks of one run of a broker. Kafka's LogManager locks and loads them, and writes all checkpoints but the high watermarks. */
final class Storage {
    /** An error that stops the start or takes a disk offline. file is the file that it names, or "". */
    record Failure(String message, String file) {}

    static final String WATERMARKS = "replication-offset-checkpoint";
    /** As a server.properties would. With Kafka's defaults, an active segment has 20 MiB of indexes, and 1 GiB if it is preallocated. */
    private static final LogConfig DEFAULTS = new LogConfig(Map.of("segment.index.bytes", 2048, "segment.bytes", 1 << 20, "min.cleanable.dirty.ratio", 0.0));
    private static final long FIRST_TASK_MS = 30_000, CHECKPOINT_MS = 60_000;

    private final Broker broker;
    private final Cluster cluster;
    private final Map<String, OffsetCheckpointFile> watermarkFiles = new TreeMap<>();
    private final Map<String, Map<TopicPartition, Long>> writtenWatermarks = new HashMap<>();
    /** Every log that this run has opened, also those that the manager has set aside since. */
    private final Set<UnifiedLog> opened = Collections.synchronizedSet(new HashSet<>());
    private final List<UnifiedLog> strays = Collections.synchronizedList(new ArrayList<>());
    /** The disks are loaded at the same time, so the order in which they fail is chance. */
    private final SortedSet<Failure> failures = Collections.synchronizedSortedSet(new TreeSet<>(Comparator.comparing(Failure::toString)));
    final Tasks tasks;
    final LogManager manager;

    Storage(Broker broker, Cluster cluster) throws IOException {
        this.broker = broker;
        this.cluster = cluster;
        tasks = new Tasks(cluster.clock);
        List<File> dirs = broker.logDirs().stream().map(Path::toFile).toList();
        LogDirFailureChannel channel = new LogDirFailureChannel(dirs.size()) {
            @Override
            public void maybeAddOfflineLogDir(String dir, String message, IOException cause) {
                fail(message, cause);
            }
        };
        manager = new LogManager(dirs, List.of(), broker.metadata, DEFAULTS, new CleanerConfig(true), 1, Long.MAX_VALUE, CHECKPOINT_MS, CHECKPOINT_MS,
            Long.MAX_VALUE, Logs.MAX_TRANSACTION_MS, Logs.PRODUCERS, Logs.PRODUCER_CHECK_MS, tasks, Logs.STATS, channel, cluster.clock,
            cluster.tier != null, FIRST_TASK_MS, Storage::cleanerWithoutThreads) {
            @Override
            public UnifiedLog loadLog(File dir, boolean clean, Map<TopicPartition, Long> recoveryPoints, Map<TopicPartition, Long> starts, LogConfig defaults,
                    Map<String, LogConfig> configs, ConcurrentMap<String, Integer> remaining, Function<UnifiedLog, Boolean> isStray) throws IOException {
                UnifiedLog log = super.loadLog(dir, clean, recoveryPoints, starts, defaults, configs, remaining, isStray);
                opened.add(log);
                return log;
            }
        };
        for (File dir : dirs) {
            watermarkFiles.put(dir.getPath(), new OffsetCheckpointFile(new File(dir, WATERMARKS), channel));
        }
    }

    private static LogCleaner cleanerWithoutThreads(CleanerConfig config, List<File> dirs, ConcurrentMap<TopicPartition, UnifiedLog> logs,
            LogDirFailureChannel channel, org.apache.kafka.common.utils.Time time) {
        return new LogCleaner(config, dirs, logs, channel, time) {
            @Override
            public void startup() {}
        };
    }

    long cleanShutdownEpoch() {
        return manager.readBrokerEpochFromCleanShutdownFiles().orElse(-1);
    }

    void load() {
        try {
            manager.startup(broker.metadata.getAllTopics(), this::isStray);
            strays.forEach(log -> rename(log, "stray"));
            // The cleaner's thread and the first partition read these files within the first seconds.
            manager.cleaner().cleanerManager().allCleanerCheckpoints();
            for (UnifiedLog log : manager.allLogs()) {
                watermarkFiles.get(log.parentDir()).read();
            }
        } catch (Exception e) {
            if (failures.isEmpty()) {
                fail("the start ends", e);
            }
        }
    }

    private boolean isStray(UnifiedLog log) {
        TopicImage topic = broker.metadata.currentImage().topics().getTopic(log.topicId().orElseThrow());
        boolean stray = LogManager.isStrayReplica(Replicas.toList(topic.partitions().get(0).replicas), broker.id, log);
        if (stray) {
            strays.add(log);
        }
        return stray;
    }

    /** Kafka puts a random id into the name, and a script must always give the same files. */
    private void rename(UnifiedLog log, String suffix) {
        log.renameDir(String.format("%s.%032x-%s", log.topicPartition(), cluster.metadata.endOffset(), suffix), false);
    }

    private void fail(String message, Throwable cause) {
        StringBuilder text = new StringBuilder(message);
        for (Throwable t = cause; t != null; t = t.getCause()) {
            text.append(": ").append(t.getMessage());
        }
        String file = "";
        Matcher paths = Pattern.compile(Pattern.quote(broker.root.toString()) + "[-\\w./]*\\w").matcher(text);
        while (file.isEmpty() && paths.find()) {
            file = Files.isRegularFile(Path.of(paths.group())) ? paths.group() : "";
        }
        failures.add(new Failure(text.toString().replaceAll("\\p{Cntrl}", ""), file));
    }

    /** Returns null if there is none. */
    Failure failure() {
        return failures.isEmpty() ? null : failures.first();
    }

    OffsetCheckpoints watermarks() {
        return new LazyOffsetCheckpoints(watermarkFiles);
    }

    /** As in ReplicaManager, the checkpoint of a directory without partitions is not rewritten. */
    void checkpointWatermarks() {
        Map<String, Map<TopicPartition, Long>> byDir = new HashMap<>();
        for (Replica replica : broker.online()) {
            replica.checkpointedWatermark = replica.log.highWatermark();
            byDir.computeIfAbsent(replica.log.parentDir(), dir -> new HashMap<>()).put(replica.log.topicPartition(), replica.checkpointedWatermark);
        }
        byDir.forEach((dir, watermarks) -> {
            if (!watermarks.equals(writtenWatermarks.put(dir, watermarks))) {
                watermarkFiles.get(dir).write(watermarks);
            }
            watermarkFiles.get(dir).file().setLastModified(cluster.clock.now);
        });
    }

    /** Does what the cleaner's thread does until no log is dirty. */
    void compact() throws Exception {
        LogCleanerManager logs = manager.cleaner().cleanerManager();
        Throttler unlimited = new Throttler(Double.MAX_VALUE, Long.MAX_VALUE, "cleaner", "bytes", cluster.clock);
        for (int round = 0; round < broker.replicas.size(); round++) {
            LogToClean work = logs.grabFilthiestCompactedLog(cluster.clock, new PreCleanStats()).orElse(null);
            if (work == null) {
                return;
            }
            Replica replica = broker.replicas.get(work.topicPartition().topic());
            Collection<Written> before = replica.stored().values();
            Cleaner cleaner = new Cleaner(0, new SkimpyOffsetMap(1 << 14), 1 << 15, 1 << 20, 0.75, unlimited, cluster.clock, partition -> {});
            long cleanedTo = work.firstDirtyOffset();
            try {
                cleanedTo = cleaner.clean(work).getKey();
            } catch (RuntimeException e) {
                replica.truth.note("broker " + broker.id + " cannot compact: " + e.getClass().getSimpleName());
                logs.markPartitionUncleanable(work.log().parentDir(), work.topicPartition());
            }
            logs.doneCleaning(work.topicPartition(), work.log().parentDirFile(), cleanedTo);
            replica.markCompacted(before);
        }
    }

    long cleanedTo(UnifiedLog log) {
        return manager.cleaner().cleanerManager().allCleanerCheckpoints().getOrDefault(log.topicPartition(), 0L);
    }

    void delete(TopicPartition partition) {
        manager.asyncDelete(partition).ifPresent(log -> {
            opened.add(log);
            rename(log, "delete");
        });
    }

    void shutDown(long brokerEpoch) throws IOException {
        tasks.finishFlushes();
        opened.removeAll(manager.allLogs());
        manager.shutdown(brokerEpoch);
        for (UnifiedLog log : opened) {
            Logs.abandon(log);
        }
    }

    /** Leaves the files as a killed process would. */
    void kill() throws IOException {
        opened.addAll(manager.allLogs());
        for (UnifiedLog log : opened) {
            Logs.abandon(log);
        }
        unlock();
    }

    /** Closes the files of a history that is over. */
    void release() throws IOException {
        opened.addAll(manager.allLogs());
        opened.forEach(UnifiedLog::closeQuietly);
        unlock();
    }

    private void unlock() throws IOException {
        for (FileLock lock : manager.dirLocks()) {
            lock.unlockAndClose();
        }
    }
}
