import org.apache.kafka.common.utils.Time;

import java.io.File;
import java.nio.file.Path;
import java.time.Instant;

/** The simulated time. It is always far from the machine's, so that the time of a file shows which of the two has set it. */
final class Clock implements Time {
    private static final long USUAL_BEGINNING = Instant.parse("2025-01-06T09:00:00Z").toEpochMilli();
    /** That of the history which is being played. */
    static long beginning = USUAL_BEGINNING;

    long now = beginning;

    /** 0 stands for the usual beginning, with which the files do not depend on the day. */
    static void beginAt(long ms) {
        beginning = ms == 0 ? USUAL_BEGINNING : ms;
    }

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

    /** Sets the time of the files that were written since the last call. They have the machine's time. */
    static void stamp(Path folder, long ms) {
        for (File file : folder.toFile().listFiles()) {
            if (hasMachineTime(file, ms)) {
                file.setLastModified(ms);
            }
        }
    }

    private static boolean hasMachineTime(File file, long now) {
        long ms = file.lastModified();
        return ms > now || ms < beginning;
    }

    /** Stamps the folders below too, apart from the metadata log, which has its own times. */
    static void stampTree(Path folder, long ms) {
        for (File file : folder.toFile().listFiles()) {
            if (hasMachineTime(file, ms)) {
                file.setLastModified(ms);
            }
            if (file.isDirectory() && !file.getName().equals(MetadataLog.DIRECTORY)) {
                stampTree(file.toPath(), ms);
            }
        }
    }
}
