import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.*;
import org.apache.kafka.storage.internals.log.AppendOrigin;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.*;

import static java.nio.charset.StandardCharsets.UTF_8;

/** The clients that write. None retries. */
final class Producers {
    /** A record of an export, with the offset and the epoch that it had. */
    record Resent(long offset, int epoch, long timestampMs, byte[] key, byte[] value) {}

    private record Sender(long id, short epoch, Coordinator.Transaction transaction) {}

    private static final int KEYS = 25;
    private static final Sender PLAIN = new Sender(RecordBatch.NO_PRODUCER_ID, RecordBatch.NO_PRODUCER_EPOCH, null);
    /** The first of the producer ids that kafsck-restore uses. */
    private static final Sender RESTORE = new Sender(1L << 52, (short) 0, null);

    private final Cluster cluster;
    private final Random random = new Random(1);
    private long nextId, lastId;

    Producers(Cluster cluster) {
        this.cluster = cluster;
    }

    /** Takes one block for the entire history, because the controller may be down later. It skips the first, whose ids look like offsets. */
    void allocateIds() {
        cluster.controller.allocateProducerIds(1);
        var block = cluster.controller.allocateProducerIds(1);
        nextId = block.firstProducerId();
        lastId = block.lastProducerId();
    }

    long newId() {
        if (nextId > lastId) {
            throw new IllegalStateException("the history has more producers than one block has ids");
        }
        return nextId++;
    }

    void produce(Event event) throws IOException {
        List<String> topics = event.has("both") && cluster.truth.has(Cluster.SECOND_TOPIC) ? List.of(Cluster.TOPIC, Cluster.SECOND_TOPIC) : List.of(event.topic());
        int acks = event.number("acks", -1);
        if (topics.stream().anyMatch(topic -> !accepts(topic, acks))) {
            return;
        }
        Sender sender = event.has("idempotent") ? new Sender(newId(), (short) 0, null) : PLAIN;
        if (event.has("commit") || event.has("abort")) {
            Coordinator.Transaction transaction = cluster.coordinator.begin(event.options().get("id"), topics, event.has("commit"));
            if (transaction == null) {
                return;
            }
            sender = new Sender(transaction.producerId, transaction.producerEpoch, transaction);
        }
        for (String topic : topics) {
            send(cluster.leader(topic), event, sender, acks);
        }
    }

    private boolean accepts(String topic, int acks) {
        Replica leader = cluster.leader(topic);
        return leader != null && (acks != -1 || !leader.partition.isUnderMinIsr());
    }

    private void send(Replica leader, Event event, Sender sender, int acks) throws IOException {
        if (leader == null) {
            return;
        }
        long from = leader.log.logEndOffset();
        try {
            for (int batch = 0; batch < event.number("batches", 1); batch++) {
                sendBatch(leader, event, sender, acks, batch * event.count());
            }
            leader.truth.note("broker " + leader.broker.id + " writes " + from + ".." + leader.log.logEndOffset());
        } catch (ApiException e) {
            leader.truth.note("broker " + leader.broker.id + " refuses a batch: " + e.getClass().getSimpleName());
        }
    }

    private void sendBatch(Replica leader, Event event, Sender sender, int acks, int sequence) throws IOException {
        MemoryRecordsBuilder builder = builder(event.options().getOrDefault("codec", "none"), sender, sequence);
        List<Written> records = new ArrayList<>();
        for (int i = 0; i < event.count(); i++) {
            Written record = new Written();
            record.key = event.options().getOrDefault("keys", "k") + random.nextInt(KEYS);
            record.tombstone = event.has("tombstones") || (i == 0 && event.has("tombstone"));
            record.of = sender.transaction;
            byte[] value = ("v" + (leader.truth.records.size() + i)).getBytes(UTF_8);
            builder.append(cluster.clock.now - event.count() + i, record.key.getBytes(UTF_8), record.tombstone ? null : value);
            records.add(record);
        }
        if (sender.transaction != null) {
            sender.transaction.records.addAll(records);
        }
        leader.append(builder.build(), AppendOrigin.CLIENT, acks, records);
    }

    /** Appends records as kafsck-restore does, and returns their new offsets. It stops at the first one that is not acknowledged. */
    List<Long> resend(String topic, List<Resent> records) throws IOException {
        List<Long> offsets = new ArrayList<>();
        for (Resent sent : records) {
            if (!accepts(topic, -1)) {
                break;
            }
            Replica leader = cluster.leader(topic);
            Written copy = new Written();
            copy.key = new String(sent.key, UTF_8);
            copy.tombstone = sent.value == null;
            Written original = leader.truth.find(sent.offset, sent.epoch);
            copy.copyOf = original.copyOf < 0 ? original.index : original.copyOf;
            MemoryRecordsBuilder builder = builder("none", RESTORE, leader.log.activeProducersWithLastSequence().getOrDefault(RESTORE.id, -1) + 1);
            builder.append(sent.timestampMs, sent.key, sent.value);
            leader.append(builder.build(), AppendOrigin.CLIENT, -1, List.of(copy));
            cluster.replicate();
            if (!copy.acknowledged) {
                break;
            }
            offsets.add(copy.offset);
        }
        cluster.truth.of(topic).note("the restore writes " + offsets);
        return offsets;
    }

    private static MemoryRecordsBuilder builder(String codec, Sender sender, int sequence) {
        return MemoryRecords.builder(ByteBuffer.allocate(256), RecordBatch.MAGIC_VALUE_V2, Compression.of(codec).build(), TimestampType.CREATE_TIME, 0L,
            RecordBatch.NO_TIMESTAMP, sender.id, sender.epoch, sender == PLAIN ? RecordBatch.NO_SEQUENCE : sequence, sender.transaction != null,
            RecordBatch.NO_PARTITION_LEADER_EPOCH);
    }
}
