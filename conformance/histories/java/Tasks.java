import org.apache.kafka.server.util.KafkaScheduler;
import org.apache.kafka.server.util.Scheduler;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ScheduledFuture;

/** Runs the background tasks of a log by the simulated clock, without a thread. It leaves out the periodic ones. */
final class Tasks implements Scheduler {
    /** A scheduler that was not started returns a future that does nothing. */
    private static final ScheduledFuture<?> NO_FUTURE = new KafkaScheduler(1).schedule("none", () -> {}, 0, -1);

    private record Delayed(long dueMs, Runnable task) {}

    private final Clock clock;
    private final List<Delayed> delayed = new ArrayList<>();

    Tasks(Clock clock) {
        this.clock = clock;
    }

    @Override
    public ScheduledFuture<?> schedule(String name, Runnable task, long delayMs, long periodMs) {
        if (periodMs < 0 && delayMs == 0) {
            task.run();
        } else if (periodMs < 0) {
            delayed.add(new Delayed(clock.now + delayMs, task));
        }
        return NO_FUTURE;
    }

    void runDue() {
        while (!delayed.isEmpty() && delayed.get(0).dueMs <= clock.now) {
            delayed.remove(0).task.run();
        }
    }

    @Override
    public void startup() {}

    @Override
    public void shutdown() {}

    @Override
    public void resizeThreadPool(int size) {}
}
