import org.apache.kafka.common.utils.Time;

import java.io.File;
import java.nio.file.Path;
import java.time.Instant;

/** The simulated time. Every history begins at the same moment, so that its files do not depend on the day. */
final class Clock implements Time {
    static final long BEGINNING = Instant.parse("2025-01-06T09:00:00Z").toEpochMilli();

    long now = BEGINNING;

    @Override
    public long milliseconds() {
        return now;
    }

    @Override
    public long nanoseconds() {
        return now * 1_000_000;
    }

    @Override
    public void sleep(long ms) {
        throw new IllegalStateException("nothing may sleep in a history");
    }

    /** Sets the time of the files that were written since the last call. They have the machine's time, which is later. */
    static void stamp(Path folder, long ms) {
        for (File file : folder.toFile().listFiles()) {
            if (file.lastModified() > ms) {
                file.setLastModified(ms);
            }
        }
    }

    /** Stamps the folders below too, apart from the metadata log, which has its own times. */
    static void stampTree(Path folder, long ms) {
        for (File file : folder.toFile().listFiles()) {
            if (file.lastModified() > ms) {
                file.setLastModified(ms);
            }
            if (file.isDirectory() && !file.getName().equals(MetadataLog.DIRECTORY)) {
                stampTree(file.toPath(), ms);
            }
        }
    }
}
