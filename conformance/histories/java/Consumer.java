import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.server.storage.log.FetchIsolation;
import org.apache.kafka.server.storage.log.FetchParams;

import java.io.IOException;
import java.util.*;

/** A consumer that reads a partition from its start. With read_committed, it filters as Kafka's CompletedFetch does, by the leader's index of aborted transactions. */
final class Consumer {
    /** historytest.Reading describes it. */
    record Reading(int broker, long reached, long end, List<Integer> records, boolean open) {}

    record Aborted(long producerId, long firstOffset) {}

    /** The answer to one fetch. */
    record Fetched(List<RecordBatch> batches, List<Aborted> aborted) {}

    private static final int FETCH_BYTES = 1 << 20;

    private final Replica leader;
    private final FetchIsolation isolation;
    private final List<Integer> records = new ArrayList<>();
    private long position;

    private Consumer(Replica leader, FetchIsolation isolation) {
        this.isolation = isolation;
        this.leader = leader;
        position = leader.log.logStartOffset();
    }

    static Reading read(Cluster cluster, Replica leader, FetchIsolation isolation) throws IOException {
        Consumer consumer = new Consumer(leader, isolation);
        if (leader.log.remoteLogEnabled()) {
            consumer.position = Math.max(consumer.position, cluster.tier.findLogStart(leader));
        }
        long before = -1;
        try {
            while (before < consumer.position && consumer.position < leader.log.logEndOffset()) {
                before = consumer.position;
                boolean isRemote = leader.log.remoteLogEnabled() && before < leader.firstBase();
                consumer.take(isRemote ? cluster.tier.fetch(leader, before) : consumer.fetch(cluster.clock.now));
            }
        } catch (KafkaException | IllegalArgumentException | IllegalStateException e) {
            leader.truth.note("a consumer fails at " + consumer.position + ": " + e.getClass().getSimpleName());
        }
        boolean open = leader.log.firstUnstableOffset().isPresent();
        return new Reading(leader.broker.id, consumer.position, leader.log.logEndOffset(), consumer.records, open);
    }

    private Fetched fetch(long nowMs) throws IOException {
        var params = new FetchParams(FetchRequest.CONSUMER_REPLICA_ID, -1, 0, 1, FETCH_BYTES, isolation, Optional.empty());
        var request = new FetchRequest.PartitionData(leader.log.topicId().orElseThrow(), position, -1, FETCH_BYTES, Optional.empty());
        var data = leader.partition.fetchRecords(params, request, nowMs, FETCH_BYTES, true, false).fetchedData();
        Fetched fetched = new Fetched(new ArrayList<>(), new ArrayList<>());
        data.abortedTransactions.ifPresent(list -> list.forEach(t -> fetched.aborted.add(new Aborted(t.producerId(), t.firstOffset()))));
        try {
            Logs.inMemory(data.records).batches().forEach(fetched.batches::add);
        } catch (KafkaException damaged) {
            // The consumer gets the batches before it, and then no further.
        }
        return fetched;
    }

    private void take(Fetched fetched) {
        PriorityQueue<Aborted> ahead = new PriorityQueue<>(Comparator.comparingLong(Aborted::firstOffset));
        ahead.addAll(fetched.aborted);
        Set<Long> aborting = new HashSet<>();
        for (RecordBatch batch : fetched.batches) {
            batch.ensureValid();
            while (!ahead.isEmpty() && ahead.peek().firstOffset <= batch.lastOffset()) {
                aborting.add(ahead.poll().producerId);
            }
            boolean isAborted = batch.isTransactional() && aborting.contains(batch.producerId());
            for (var record : batch) {
                if (batch.isControlBatch() && ControlRecordType.parse(record.key()) == ControlRecordType.ABORT) {
                    aborting.remove(batch.producerId());
                } else if (!batch.isControlBatch() && !isAborted && record.offset() >= position) {
                    if (leader.truth.topic.equals(Coordinator.TOPIC) && !record.hasValue()) {
                        continue; // A repair has added this tombstone, to expire a transactional id.
                    }
                    if (!leader.truth.has(record.offset(), batch.partitionLeaderEpoch())) {
                        throw new IllegalStateException("a header is damaged"); // It counts as a consumer that gets no further.
                    }
                    records.add(leader.truth.find(record.offset(), batch.partitionLeaderEpoch()).index);
                }
            }
            position = Math.max(position, batch.nextOffset());
        }
    }
}
