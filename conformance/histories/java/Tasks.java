import org.apache.kafka.server.util.KafkaScheduler;
import org.apache.kafka.server.util.Scheduler;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ScheduledFuture;
import java.util.function.Predicate;

/** Runs the background tasks of a broker by the simulated clock, without a thread. Of the periodic ones, it runs only the checkpoints. */
final class Tasks implements Scheduler {
    /** A scheduler that was not started returns a future that does nothing. */
    private static final ScheduledFuture<?> NO_FUTURE = new KafkaScheduler(1).schedule("none", () -> {}, 0, -1);
    /** The task that flushes a segment after its roll. It takes until the next tick, so that a power cut can come first. */
    private static final String FLUSH = "flush-log";

    private record Delayed(String name, long dueMs, long periodMs, Runnable task) {}

    private final Clock clock;
    private final List<Delayed> delayed = new ArrayList<>();

    Tasks(Clock clock) {
        this.clock = clock;
    }

    @Override
    public synchronized ScheduledFuture<?> schedule(String name, Runnable task, long delayMs, long periodMs) {
        boolean once = periodMs < 0;
        if (once && delayMs == 0 && !name.equals(FLUSH)) {
            task.run();
        } else if (once || name.endsWith("-checkpoint")) {
            delayed.add(new Delayed(name, clock.now + delayMs, periodMs, task));
        }
        return NO_FUTURE;
    }

    /** Reports whether any task was due. */
    boolean runDue() {
        boolean flushed = finishFlushes();
        return run(task -> task.dueMs <= clock.now) || flushed;
    }

    boolean finishFlushes() {
        return run(task -> task.name.equals(FLUSH));
    }

    private boolean run(Predicate<Delayed> isDue) {
        List<Delayed> due = new ArrayList<>();
        delayed.removeIf(task -> isDue.test(task) && due.add(task));
        for (Delayed next : due) {
            try {
                next.task.run();
            } catch (RuntimeException e) {
                // Kafka's scheduler only logs it. A failed disk has been reported on its own channel.
            }
            if (next.periodMs > 0) {
                schedule(next.name, next.task, next.periodMs, next.periodMs);
            }
        }
        return !due.isEmpty();
    }

    @Override
    public void startup() {}

    @Override
    public void shutdown() {}

    @Override
    public void resizeThreadPool(int size) {}
}
