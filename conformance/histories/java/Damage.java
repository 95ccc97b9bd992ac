import org.apache.kafka.storage.internals.log.LogCleanerManager;
import org.apache.kafka.storage.internals.log.LogManager;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Damages the files of a broker that is down, as a failing disk, a file system or a person does. */
final class Damage {
    private static final int EXTENSION_BYTES = 40;
    /** The base offset, length, leader epoch and magic of a batch, which its CRC does not cover. */
    private static final int UNCHECKED_BYTES = 17;

    /** Each option of the event names a kind of file and what becomes of it. */
    static void apply(Cluster cluster, Broker broker, Event event) throws IOException {
        Replica replica = broker.replicas.get(event.topic());
        if (broker.isUp() || replica == null) {
            return;
        }
        for (var option : event.options().entrySet()) {
            Path file = option.getKey().equals("older") ? null : find(replica.dir, option.getKey(), event.number("older", 0));
            if (file != null && Files.exists(file)) {
                change(file, option.getValue());
                cluster.truth.all().forEach(partition -> partition.of(broker).damaged = true);
                cluster.truth.note(option.getValue() + " " + cluster.root.relativize(file));
                if (file.endsWith(Storage.WATERMARKS)) {
                    forgetWatermarks(broker, file);
                }
            }
        }
    }

    /** Damages one file of the first, a middle or the newest segment, or another file of the partition's directory. */
    static void breakFile(Cluster cluster, Broker broker, Event event) throws IOException {
        Replica replica = broker.replicas.get(event.topic());
        if (broker.isUp() || replica == null) {
            return;
        }
        String kind = event.options().get("file");
        List<Path> files = Segments.of(replica.dir, kind.equals("segment") ? ".log" : kind);
        if (files.isEmpty()) {
            return;
        }
        Path file = files.get(switch (event.options().get("place")) {
            case "first" -> 0;
            case "middle" -> files.size() * 2 / 3 - (files.size() > 1 ? 1 : 0);
            default -> files.size() - 1;
        });
        TreeMap<Long, Written> before = replica.stored();
        String how = event.options().get("how");
        if (kind.equals("segment")) {
            for (File part : replica.dir.toFile().listFiles((dir, name) -> name.startsWith(file.getFileName().toString().substring(0, 20)))) {
                change(part.toPath(), how);
            }
        } else if (how.equals("remove") || how.equals("empty")) {
            change(file, how);
        } else {
            damageEntry(file, how, event.number("percent", 50), event.number("bit", 0));
        }
        before.keySet().removeAll(replica.stored().keySet());
        replica.lineage.keySet().removeAll(before.keySet());
        replica.truth.of(broker).damaged = true;
        cluster.truth.note(how + " " + cluster.root.relativize(file) + (before.isEmpty() ? "" : ", so it lacks " + before.firstKey() + ".." + (before.lastKey() + 1)));
    }

    /** Cuts a file before or inside one of its batches, entries or lines, or flips a bit there. */
    private static void damageEntry(Path file, String how, int percent, int bit) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        List<Integer> ends = entryEnds(file, bytes);
        if (ends.isEmpty()) {
            return;
        }
        // A cut before the first entry would only empty the file.
        int lowest = how.equals("cut") && ends.size() > 1 ? 1 : 0;
        int entry = lowest + (ends.size() - 1 - lowest) * percent / 100;
        int from = entry == 0 ? 0 : ends.get(entry - 1), size = ends.get(entry) - from;
        switch (how) {
            case "cut" -> bytes = Arrays.copyOf(bytes, from);
            case "tear" -> bytes = Arrays.copyOf(bytes, from + 1 + bit / 8 % (size - 1));
            case "flip" -> bytes[from + bit / 8 % size] ^= (byte) (1 << bit % 8);
            case "flip-header" -> bytes[from + bit / 8 % UNCHECKED_BYTES] ^= (byte) (1 << bit % 8);
            default -> throw new IllegalArgumentException("there is no damage " + how);
        }
        rewrite(file, bytes);
    }

    /** Returns where the batches, entries or lines of a file end, without the zeros of a preallocated index. */
    private static List<Integer> entryEnds(Path file, byte[] bytes) throws IOException {
        String kind = file.toString().substring(file.toString().lastIndexOf('.') + 1);
        if (kind.equals("log")) {
            return Segments.batches(List.of(file)).stream().map(Segments.Batch::end).toList();
        }
        int width = Map.of("index", 8, "timeindex", 12, "txnindex", 34, "snapshot", 46).getOrDefault(kind, 0);
        List<Integer> ends = new ArrayList<>();
        for (int end = 1; end <= bytes.length; end++) {
            int header = kind.equals("snapshot") ? bytes.length % width : 0;
            boolean isEnd = width == 0 ? bytes[end - 1] == '\n' || end == bytes.length : end % width == header;
            boolean isPadding = width > 0 && Arrays.equals(bytes, Math.max(0, end - width), end, new byte[width], 0, width);
            if (isEnd && !isPadding) {
                ends.add(end);
            }
        }
        return ends;
    }

    /** A high watermark whose line is gone no longer shows what a power cut has taken. */
    private static void forgetWatermarks(Broker broker, Path file) throws IOException {
        String text = Files.exists(file) ? Files.readString(file) : "";
        for (Replica replica : broker.replicas.values()) {
            boolean hasLine = text.matches("(?s).*\n" + replica.topic + " 0 \\d+\n.*");
            if (!hasLine && replica.dir.startsWith(file.getParent())) {
                replica.truth.of(broker).belowWatermark.clear();
            }
        }
    }

    private static Path find(Path dir, String kind, int older) {
        return switch (kind) {
            case "recovery-points" -> dir.resolveSibling(LogManager.RECOVERY_POINT_CHECKPOINT_FILE);
            case "log-starts" -> dir.resolveSibling(LogManager.LOG_START_OFFSET_CHECKPOINT_FILE);
            case "watermarks" -> dir.resolveSibling(Storage.WATERMARKS);
            case "cleaner" -> dir.resolveSibling(LogCleanerManager.OFFSET_CHECKPOINT_FILE);
            case "epochs" -> dir.resolve("leader-epoch-checkpoint");
            case "index", "timeindex", "txnindex", "snapshot" -> {
                List<Path> files = Segments.of(dir, "." + kind);
                yield files.isEmpty() ? null : files.get(Math.max(0, files.size() - 1 - older));
            }
            default -> throw new IllegalArgumentException("there is no kind of file " + kind);
        };
    }

    private static void change(Path file, String how) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        switch (how) {
            case "zero" -> rewrite(file, new byte[bytes.length]);
            case "empty" -> rewrite(file, new byte[0]);
            case "remove" -> Files.delete(file);
            case "shorten" -> rewrite(file, Arrays.copyOf(bytes, bytes.length * 2 / 3));
            case "extend" -> rewrite(file, Arrays.copyOf(bytes, bytes.length + EXTENSION_BYTES));
            default -> throw new IllegalArgumentException("there is no damage " + how);
        }
    }

    /** Takes a batch out of the middle of a log. The index of its segment is emptied, so that it points to no wrong position. */
    static void dropBatch(Broker broker, Event event) throws IOException {
        Replica replica = broker.replicas.get(event.topic());
        Segments.Batch batch = middleBatch(replica, event);
        if (batch == null) {
            return;
        }
        byte[] bytes = Files.readAllBytes(batch.file());
        System.arraycopy(bytes, batch.end(), bytes, batch.position(), bytes.length - batch.end());
        rewrite(batch.file(), Arrays.copyOf(bytes, bytes.length - batch.content().sizeInBytes()));
        Path index = Path.of(batch.file().toString().replaceAll("\\.log$", ".index"));
        if (Files.exists(index)) {
            rewrite(index, new byte[0]);
        }
        lose(replica, batch.content().baseOffset(), batch.content().nextOffset());
    }

    /** Flips a bit in the records of a batch in the middle of a log, so that its CRC fails. */
    static void flipBit(Broker broker, Event event) throws IOException {
        Replica replica = broker.replicas.get(event.topic());
        Segments.Batch batch = middleBatch(replica, event);
        if (batch == null) {
            return;
        }
        byte[] bytes = Files.readAllBytes(batch.file());
        bytes[batch.end() - 2] ^= 1;
        rewrite(batch.file(), bytes);
        replica.truth.of(broker).belowWatermark.addAll(lose(replica, batch.content().baseOffset(), batch.content().nextOffset()));
    }

    /** Removes the files of a segment, as a person does who needs space. It is never the active one. */
    static void deleteSegment(Broker broker, Event event) throws IOException {
        Replica replica = broker.replicas.get(event.topic());
        List<Path> segments = broker.isUp() || replica == null ? List.of() : Segments.of(replica.dir, ".log");
        if (segments.size() < 2) {
            return;
        }
        int at = (segments.size() - 2) * event.number("percent", 50) / 100;
        long from = Segments.baseOffset(segments.get(at));
        for (String suffix : List.of(".log", ".index", ".timeindex", ".txnindex")) {
            Files.deleteIfExists(replica.dir.resolve(String.format("%020d%s", from, suffix)));
        }
        lose(replica, from, Segments.baseOffset(segments.get(at + 1)));
    }

    /** Returns null unless the broker is down, and its log has a batch between two others. */
    private static Segments.Batch middleBatch(Replica replica, Event event) throws IOException {
        List<Segments.Batch> batches = replica == null || replica.broker.isUp() ? List.of() : Segments.batches(Segments.of(replica.dir, ".log"));
        return batches.size() < 3 ? null : batches.get(1 + (batches.size() - 3) * event.number("percent", 50) / 100);
    }

    /** Returns the records that the replica had at some offsets. */
    private static List<Written> lose(Replica replica, long from, long to) {
        Map<Long, Written> gone = replica.lineage.subMap(from, to);
        List<Written> lost = List.copyOf(gone.values());
        gone.clear();
        replica.truth.of(replica.broker).damaged = true;
        replica.truth.note("broker " + replica.broker.id + " lacks " + from + ".." + to);
        return lost;
    }

    /** Replaces the content of a file, and keeps its time. */
    static void rewrite(Path file, byte[] bytes) throws IOException {
        long timeMs = file.toFile().lastModified();
        Files.write(file, bytes);
        file.toFile().setLastModified(timeMs);
    }
}
