import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.storage.internals.log.LogSegment;

import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.*;
import java.util.stream.LongStream;

/** Reads the files of a partition's directory, whether or not a broker has them open. */
final class Segments {
    /** The base offset, length, leader epoch, magic and CRC, which identify a batch in any file. */
    private static final int HEADER_BYTES = 21;

    /** An intact batch, and where it lies. */
    record Batch(Path file, int position, RecordBatch content) {
        int end() {
            return position + content.sizeInBytes();
        }

        /** Only a batch that the cleaner has thinned out has to be decompressed for this. */
        List<Long> offsets() {
            List<Long> offsets = new ArrayList<>();
            if (content.countOrNull() < content.nextOffset() - content.baseOffset()) {
                content.forEach(record -> offsets.add(record.offset()));
            } else {
                LongStream.range(content.baseOffset(), content.nextOffset()).forEach(offsets::add);
            }
            return offsets;
        }
    }

    /** Returns the files with a suffix, oldest first. */
    static List<Path> of(Path dir, String suffix) {
        File[] files = dir.toFile().listFiles(file -> file.getName().endsWith(suffix));
        return files == null ? List.of() : Arrays.stream(files).map(File::toPath).sorted().toList();
    }

    static long baseOffset(Path file) {
        return Long.parseLong(file.getFileName().toString().substring(0, 20));
    }

    /** Returns the intact batches of each file, as far as their lengths lead. */
    static List<Batch> batches(List<Path> files) throws IOException {
        List<Batch> found = new ArrayList<>();
        for (Path file : files) {
            int position = 0;
            try {
                for (RecordBatch batch : MemoryRecords.readableRecords(ByteBuffer.wrap(Files.readAllBytes(file))).batches()) {
                    if (batch.isValid()) {
                        found.add(new Batch(file, position, batch));
                    }
                    position += batch.sizeInBytes();
                }
            } catch (CorruptRecordException damagedOrPreallocated) {
                // The next file can still be intact.
            }
        }
        return found;
    }

    /** Returns the offset after the last batch, or the base offset of the newest segment if that is higher. */
    static long end(Path dir) throws IOException {
        List<Path> files = of(dir, ".log");
        long end = 0;
        for (Path newest : files.subList(Math.max(0, files.size() - 1), files.size())) {
            end = baseOffset(newest);
            for (Batch batch : batches(List.of(newest))) {
                end = batch.content.nextOffset();
            }
        }
        return end;
    }

    static byte[] headerOfLastBatch(LogSegment segment) throws IOException {
        int position = 0;
        for (var batch : segment.log().batches()) {
            position = batch.position();
        }
        ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);
        segment.log().readInto(header, position);
        return header.array();
    }
}
