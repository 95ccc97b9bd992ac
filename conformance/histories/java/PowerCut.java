import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;

import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.util.*;

/** Removes unflushed bytes from the active segment of a killed broker. Indexes and checkpoints stay as they are. */
final class PowerCut {
    /** Linux writes a dirty page after 30 seconds, at its next round of 5. */
    private static final long WRITEBACK_MS = 35_000;

    private record Unflushed(int size, int position, long writtenMs) {}

    /** Returns the records that the replica has lost. */
    static List<Written> apply(Replica replica, Event event, long nowMs) throws IOException {
        File file = replica.log.activeSegment().log().file();
        byte[] bytes = Files.readAllBytes(file.toPath());
        List<Unflushed> unflushed = unflushed(replica, bytes, nowMs);
        int count = Math.min(unflushed.size(), event.number("batches", Integer.MAX_VALUE));
        if (count == 0) {
            return List.of();
        }
        Unflushed first = unflushed.get(unflushed.size() - count);
        int kept = first.position + (event.has("torn") ? first.size / 2 : 0);
        boolean keepsSize = event.has("zeros") || bytes.length > replica.log.activeSegment().size();
        Arrays.fill(bytes, kept, bytes.length, (byte) 0);
        Files.write(file.toPath(), keepsSize ? bytes : Arrays.copyOf(bytes, kept));
        file.setLastModified(first.writtenMs);

        replica.end = endBefore(replica, bytes, first.position);
        List<Written> lost = List.copyOf(replica.lineage.tailMap(replica.end).values());
        replica.stored.tailSet(replica.end).clear();
        replica.forgetFrom(replica.end);
        return lost;
    }

    private static List<Unflushed> unflushed(Replica replica, byte[] bytes, long nowMs) {
        List<Unflushed> found = new ArrayList<>();
        int position = 0;
        for (RecordBatch batch : batches(bytes, replica.log.activeSegment().size())) {
            long writtenMs = replica.appendedMs.floorEntry(batch.baseOffset()).getValue();
            if (batch.baseOffset() >= replica.log.recoveryPoint() && writtenMs > nowMs - WRITEBACK_MS) {
                found.add(new Unflushed(batch.sizeInBytes(), position, writtenMs));
            }
            position += batch.sizeInBytes();
        }
        return found;
    }

    private static long endBefore(Replica replica, byte[] bytes, int position) {
        long end = replica.log.activeSegment().baseOffset();
        for (RecordBatch batch : batches(bytes, position)) {
            end = batch.nextOffset();
        }
        return end;
    }

    private static Iterable<? extends RecordBatch> batches(byte[] bytes, int size) {
        return MemoryRecords.readableRecords(ByteBuffer.wrap(bytes, 0, size)).batches();
    }
}
