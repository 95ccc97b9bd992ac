import java.util.*;

import static java.nio.charset.StandardCharsets.UTF_8;

/** Decides which keys, values, headers and timestamps the applications send. */
final class Contents {
    private static final int KEYS = 25;
    private static final int THREE_DAYS_MS = 3 * 24 * 3600 * 1000;

    private final Clock clock;
    private final Random random = new Random(1);

    Contents(Clock clock) {
        this.clock = clock;
    }

    /** Returns the next batch of the event produce. */
    List<Written> draw(Event event, PartitionTruth partition) {
        List<Written> records = new ArrayList<>();
        for (int i = 0; i < event.count(); i++) {
            Written record = new Written();
            String own = "v" + (partition.records.size() + i);
            String drawnKey = event.options().getOrDefault("keys", "k") + random.nextInt(KEYS);
            if (event.has("unique")) {
                drawnKey = "u" + (partition.records.size() + i);
            }
            record.key = event.has("keyless") ? "" : event.options().getOrDefault("key", drawnKey);
            record.tombstone = event.has("tombstones") || (i == 0 && event.has("tombstone"));
            record.value = record.tombstone ? null : event.options().getOrDefault("value", own).getBytes(UTF_8);
            record.headers = event.has("headers") ? List.of(new Written.Header("id", own.getBytes(UTF_8))) : List.of();
            record.createdMs = timeOf(event, i);
            records.add(record);
        }
        return records;
    }

    private long timeOf(Event event, int position) {
        if (event.has("fixed-time")) {
            return Clock.beginning;
        }
        if (event.has("event-time")) {
            return clock.now - 1 - random.nextInt(THREE_DAYS_MS);
        }
        return clock.now - event.count() + (event.has("burst") ? 0 : position);
    }

    /** Returns the records of the event replay: the first that the leader lacks, or else the newest that it has. */
    List<Written> replayed(Event event, Replica leader) {
        List<Written> sent = leader.truth.records.stream().filter(record -> record.key != null).toList();
        List<Written> earlier = sent.stream().filter(record -> record.dropped).skip(event.number("skip", 0)).limit(event.count()).toList();
        if (earlier.isEmpty()) {
            earlier = sent.subList(Math.max(0, sent.size() - event.count()), sent.size());
        }
        List<Written> records = new ArrayList<>();
        for (Written original : earlier) {
            Written record = original.again();
            if (event.has("new-times")) {
                record.createdMs = timeOf(event, records.size());
            }
            records.add(record);
        }
        return records;
    }
}
