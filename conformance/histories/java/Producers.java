import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.*;
import org.apache.kafka.storage.internals.log.AppendOrigin;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.*;
import java.util.function.IntFunction;

import static java.nio.charset.StandardCharsets.UTF_8;

/** The clients that write. */
final class Producers {
    /** A record of an export, with the offset and the epoch that it had. */
    record Resent(long offset, int epoch, long timestampMs, byte[] key, byte[] value, List<Written.Header> headers) {}

    private record Sender(long id, short epoch, Coordinator.Transaction transaction) {}

    /** A batch of an idempotent producer outside a transaction. */
    private static final class Request {
        final String topic, codec;
        final Sender sender;
        final int sequence;
        final long sentMs;
        /** Those of the newest attempt that a leader has taken. */
        List<Written> records;

        Request(String topic, Sender sender, int sequence, String codec, long sentMs, List<Written> records) {
            this.topic = topic;
            this.sender = sender;
            this.sequence = sequence;
            this.codec = codec;
            this.sentMs = sentMs;
            this.records = records;
        }

        boolean isAcknowledged() {
            return records.get(0).acknowledged;
        }

        boolean isAwaited() {
            return records.get(0).awaited;
        }
    }

    /** The default of delivery.timeout.ms, after which a producer gives a batch up. */
    private static final long DELIVERY_TIMEOUT_MS = 120_000;
    private static final Sender PLAIN = new Sender(RecordBatch.NO_PRODUCER_ID, RecordBatch.NO_PRODUCER_EPOCH, null);
    /** The first of the producer ids that kafsck-restore uses. */
    private static final Sender RESTORE = new Sender(1L << 52, (short) 0, null);

    private final Cluster cluster;
    private final Contents contents;
    private final List<Request> requests = new ArrayList<>();
    private long nextId, lastId;
    private int messages;

    Producers(Cluster cluster) {
        this.cluster = cluster;
        contents = new Contents(cluster.clock);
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
        Sender sender = senderFor(event, topics);
        if (sender == null) {
            return;
        }
        for (String topic : topics) {
            send(cluster.leader(topic), event, sender, event.number("batches", 1), batch -> contents.draw(event, cluster.truth.of(topic)));
        }
    }

    /** An application sends records again, through a new producer. */
    void replay(Event event) throws IOException {
        Sender sender = cluster.leader(event.topic()) == null ? null : senderFor(event, List.of(event.topic()));
        Replica leader = cluster.leader(event.topic());
        if (sender == null || leader == null) {
            return;
        }
        List<Written> records = contents.replayed(event, leader);
        int size = event.number("batch-size", event.count());
        int batches = (records.size() + size - 1) / size;
        send(leader, event, sender, batches, batch -> records.subList(batch * size, Math.min(records.size(), (batch + 1) * size)));
    }

    /** Each idempotent producer sends the batches again for which it has no acknowledgement, with the same bytes. */
    void retry(String topic) throws IOException {
        requests.removeIf(request -> request.isAcknowledged() || cluster.clock.now - request.sentMs > DELIVERY_TIMEOUT_MS);
        Replica leader = cluster.leader(topic);
        if (!accepts(topic, -1)) {
            return;
        }
        for (Request request : requests) {
            if (!request.topic.equals(topic) || request.isAwaited()) {
                continue;
            }
            List<Written> records = new ArrayList<>();
            for (Written earlier : request.records) {
                Written record = earlier.again();
                record.message = earlier.message;
                records.add(record);
            }
            try {
                request.records = leader.append(batchOf(request.codec, request.sender, request.sequence, records), AppendOrigin.CLIENT, -1, records);
                leader.truth.note("broker " + leader.broker.id + " has the retried batch at " + request.records.get(0).offset);
            } catch (ApiException e) {
                leader.truth.note("broker " + leader.broker.id + " refuses a retry: " + e.getClass().getSimpleName());
            }
        }
    }

    /** Returns null if a leader or the coordinator does not take the records. */
    private Sender senderFor(Event event, List<String> topics) throws IOException {
        if (topics.stream().anyMatch(topic -> !accepts(topic, event.number("acks", -1)))) {
            return null;
        }
        if (event.has("commit") || event.has("abort")) {
            Coordinator.Transaction t = cluster.coordinator.begin(event.options().get("id"), topics, event.has("commit"), event.has("restarted"));
            return t == null ? null : new Sender(t.producerId, t.producerEpoch, t);
        }
        return event.has("idempotent") ? new Sender(newId(), (short) 0, null) : PLAIN;
    }

    private boolean accepts(String topic, int acks) {
        Replica leader = cluster.leader(topic);
        return leader != null && (acks != -1 || !leader.partition.isUnderMinIsr());
    }

    private void send(Replica leader, Event event, Sender sender, int batches, IntFunction<List<Written>> recordsOf) throws IOException {
        if (leader == null) {
            return;
        }
        long from = leader.log.logEndOffset();
        int sequence = 0;
        try {
            for (int batch = 0; batch < batches; batch++) {
                List<Written> records = recordsOf.apply(batch);
                sendBatch(leader, event, sender, sequence, records);
                sequence += records.size();
            }
            leader.truth.note("broker " + leader.broker.id + " writes " + from + ".." + leader.log.logEndOffset());
        } catch (ApiException e) {
            leader.truth.note("broker " + leader.broker.id + " refuses a batch: " + e.getClass().getSimpleName());
        }
    }

    private void sendBatch(Replica leader, Event event, Sender sender, int sequence, List<Written> records) throws IOException {
        for (Written record : records) {
            record.message = ++messages;
            record.of = sender.transaction;
            record.unanswered = event.has("unanswered");
        }
        if (sender.transaction != null) {
            sender.transaction.records.addAll(records);
        }
        String codec = event.options().getOrDefault("codec", "none");
        leader.append(batchOf(codec, sender, sequence, records), AppendOrigin.CLIENT, event.number("acks", -1), records);
        if (sender != PLAIN && sender.transaction == null) {
            requests.add(new Request(leader.topic, sender, sequence, codec, cluster.clock.now, records));
        }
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
            copy.key = sent.key == null ? "" : new String(sent.key, UTF_8);
            copy.value = sent.value;
            copy.headers = sent.headers == null ? List.of() : sent.headers;
            copy.createdMs = sent.timestampMs;
            copy.tombstone = sent.value == null;
            Written original = leader.truth.find(sent.offset, sent.epoch);
            copy.copyOf = original.copyOf < 0 ? original.index : original.copyOf;
            copy.message = ++messages;
            int sequence = leader.log.activeProducersWithLastSequence().getOrDefault(RESTORE.id, -1) + 1;
            leader.append(batchOf("none", RESTORE, sequence, List.of(copy)), AppendOrigin.CLIENT, -1, List.of(copy));
            cluster.replicate();
            if (!copy.acknowledged) {
                break;
            }
            offsets.add(copy.offset);
        }
        cluster.truth.of(topic).note("the restore writes " + offsets);
        return offsets;
    }

    private static MemoryRecords batchOf(String codec, Sender sender, int sequence, List<Written> records) {
        MemoryRecordsBuilder builder = MemoryRecords.builder(ByteBuffer.allocate(256), RecordBatch.MAGIC_VALUE_V2, Compression.of(codec).build(),
            TimestampType.CREATE_TIME, 0L, RecordBatch.NO_TIMESTAMP, sender.id, sender.epoch, sender == PLAIN ? RecordBatch.NO_SEQUENCE : sequence,
            sender.transaction != null, RecordBatch.NO_PARTITION_LEADER_EPOCH);
        for (Written record : records) {
            Header[] headers = record.headers.stream().map(header -> new RecordHeader(header.key(), header.value())).toArray(Header[]::new);
            builder.append(record.createdMs, record.key.isEmpty() ? null : record.key.getBytes(UTF_8), record.value, headers);
        }
        return builder.build();
    }
}
