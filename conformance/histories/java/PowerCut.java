import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.*;

/** Removes unflushed bytes from a log of a killed broker. The checkpoints stay as they are, because Kafka flushes each one that it writes. */
final class PowerCut {
    /** Linux writes a dirty page after 30 seconds, at its next round of 5. */
    private static final long WRITEBACK_MS = 35_000;

    private final Cluster cluster;
    private final Replica replica;
    private final Event event;
    private final List<Written> lost = new ArrayList<>();

    PowerCut(Cluster cluster, Replica replica, Event event) {
        this.cluster = cluster;
        this.replica = replica;
        this.event = event;
    }

    void apply() throws IOException {
        List<Path> segments = Segments.of(replica.dir, ".log");
        Path active = segments.get(segments.size() - 1);
        cutActive(active);
        // The flush after a roll raises the recovery point to the next segment.
        List<Path> rolled = new ArrayList<>();
        for (int i = 0; i + 1 < segments.size(); i++) {
            if (Segments.baseOffset(segments.get(i + 1)) > replica.flushedTo() && !unflushed(segments.get(i)).isEmpty()) {
                rolled.add(segments.get(i));
            }
        }
        if (event.options().containsKey("rolled") && !rolled.isEmpty()) {
            cutRolled(rolled.get(rolled.size() - 1));
        }
        if (!rolled.isEmpty()) {
            emptyFilesBeside(rolled, active);
        }
        lost.stream().filter(record -> record.offset < replica.checkpointedWatermark).forEach(replica.truth.of(replica.broker).belowWatermark::add);
        replica.truth.note("broker " + replica.broker.id + " loses " + lost.size() + " and ends at " + Segments.end(replica.dir)
            + ", high watermark " + replica.checkpointedWatermark);
    }

    private void cutActive(Path file) throws IOException {
        List<Segments.Batch> unflushed = unflushed(file);
        int count = Math.min(unflushed.size(), event.number("batches", Integer.MAX_VALUE));
        if (count == 0) {
            return;
        }
        boolean isPreallocated = Files.size(file) > unflushed.get(unflushed.size() - 1).end();
        cutAt(unflushed.get(unflushed.size() - count), event.has("torn"), event.has("zeros") || isPreallocated);
        long end = Segments.end(replica.dir);
        lost.addAll(replica.lineage.tailMap(end).values());
        replica.forgetFrom(end);
    }

    private void cutRolled(Path file) throws IOException {
        List<Segments.Batch> unflushed = unflushed(file);
        Segments.Batch last = unflushed.get(unflushed.size() - 1);
        cutAt(last, true, event.options().get("rolled").equals("zeros"));
        Map<Long, Written> gone = replica.lineage.subMap(last.content().baseOffset(), last.content().nextOffset());
        lost.addAll(gone.values());
        gone.clear();
    }

    private void cutAt(Segments.Batch first, boolean torn, boolean keepsSize) throws IOException {
        byte[] bytes = Files.readAllBytes(first.file());
        int kept = first.position() + (torn ? first.content().sizeInBytes() / 2 : 0);
        Arrays.fill(bytes, kept, bytes.length, (byte) 0);
        Files.write(first.file(), keepsSize ? bytes : Arrays.copyOf(bytes, kept));
        first.file().toFile().setLastModified(writtenMs(first));
        replica.truth.of(replica.broker).damaged = true;
    }

    /** Empties the indexes of the unflushed segments, or the snapshots that their rolls have written. */
    private void emptyFilesBeside(List<Path> rolled, Path active) throws IOException {
        long first = Segments.baseOffset(rolled.get(0));
        for (String suffix : event.has("indexes") ? List.of(".index", ".timeindex", ".txnindex") : List.<String>of()) {
            emptyBetween(suffix, first, Segments.baseOffset(active));
        }
        if (event.has("snapshots")) {
            emptyBetween(".snapshot", first + 1, Segments.baseOffset(active) + 1);
        }
    }

    private void emptyBetween(String suffix, long from, long to) throws IOException {
        for (Path file : Segments.of(replica.dir, suffix)) {
            if (from <= Segments.baseOffset(file) && Segments.baseOffset(file) < to && isRecent(file.toFile().lastModified())) {
                Damage.rewrite(file, new byte[0]);
                replica.truth.of(replica.broker).damaged = true;
            }
        }
    }

    private List<Segments.Batch> unflushed(Path file) throws IOException {
        List<Segments.Batch> batches = Segments.batches(List.of(file));
        batches.removeIf(batch -> batch.content().baseOffset() < replica.flushedTo() || !isRecent(writtenMs(batch)));
        return batches;
    }

    private boolean isRecent(long writtenMs) {
        return writtenMs > cluster.clock.now - WRITEBACK_MS;
    }

    /** A batch that the broker has not appended comes from a repair, which flushes it. */
    private long writtenMs(Segments.Batch batch) {
        var append = replica.appendedMs.floorEntry(batch.content().baseOffset());
        return append == null ? 0 : append.getValue();
    }
}
