import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.InvalidProducerEpochException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.TransactionCoordinatorFencedException;
import org.apache.kafka.common.record.internal.*;
import org.apache.kafka.coordinator.transaction.TransactionLog;
import org.apache.kafka.coordinator.transaction.TransactionState;
import org.apache.kafka.coordinator.transaction.TxnTransitMetadata;
import org.apache.kafka.server.common.TransactionVersion;
import org.apache.kafka.storage.internals.log.AppendOrigin;

import java.io.IOException;
import java.util.*;

import static org.apache.kafka.coordinator.transaction.TransactionState.*;

/**
 * The transaction coordinator, after Kafka's TransactionCoordinator. A new leader of __transaction_state knows only what its log has.
 * If a script does not create that topic, the coordinator is on some other broker that never fails.
 */
final class Coordinator {
    static final String TOPIC = "__transaction_state";
    private static final int TIMEOUT_MS = 60_000;
    /** How long a producer waits for the end of its previous transaction. */
    private static final int PATIENCE_TICKS = 4;

    /** One transaction, as its producer knows it. */
    static final class Transaction {
        int number;
        String id;
        long producerId, startMs;
        short producerEpoch;
        List<String> topics;
        final List<Written> records = new ArrayList<>();
        /** The producer asks only once for the end. */
        boolean wantsCommit, hasAsked;
        /** Both are set if a coordinator has lost the commit, and has aborted the transaction at its timeout. */
        boolean committed, aborted;
    }

    /** A state of a transaction. It is in force once its record is acknowledged. */
    record Entry(Transaction transaction, TransactionState state, short producerEpoch) {}

    /** What the present coordinator knows of a transactional id. */
    private static final class Known {
        Entry entry;
        /** The record of the next state, while it waits for its acknowledgement. */
        Written next;
        final Map<String, Written> markers = new HashMap<>();
    }

    private final Cluster cluster;
    private final Map<String, Known> known = new TreeMap<>();
    private final Map<String, Transaction> newest = new HashMap<>();
    private int epoch, transactions;
    private boolean loaded;

    Coordinator(Cluster cluster) {
        this.cluster = cluster;
    }

    /** Returns null if the coordinator does not answer. Without an id, the transaction gets a new producer. */
    Transaction begin(String id, List<String> topics, boolean wantsCommit, boolean isRestarted) throws IOException {
        for (int i = 0; i < PATIENCE_TICKS && isBusy(id); i++) {
            cluster.tick();
        }
        if (!isAvailable() || isBusy(id)) {
            return null;
        }
        Transaction t = new Transaction();
        t.number = ++transactions;
        t.id = id == null ? "tx-" + t.number : id;
        Transaction previous = newest.put(t.id, t);
        if (isRestarted && known.containsKey(t.id) && known.get(t.id).entry != null) {
            // InitProducerId continues from the coordinator's state, which may lack the newest transactions.
            previous = known.get(t.id).entry.transaction;
        }
        // Each transaction has a session of its own. Two epochs on, it also follows an abort at the timeout.
        t.producerId = previous == null ? cluster.producers.newId() : previous.producerId;
        t.producerEpoch = (short) (previous == null ? 0 : previous.producerEpoch + 2);
        t.startMs = cluster.clock.now;
        t.topics = topics;
        t.wantsCommit = wantsCommit;
        Known k = new Known();
        known.put(t.id, k);
        write(k, new Entry(t, ONGOING, t.producerEpoch));
        cluster.replicate();
        return isSettled(k) && k.entry != null ? t : null;
    }

    private boolean isBusy(String id) {
        Known k = id == null ? null : known.get(id);
        if (k == null) {
            return false;
        }
        return k.next != null || (k.entry != null && !isComplete(k.entry));
    }

    private static boolean isComplete(Entry entry) {
        return entry.state == COMPLETE_COMMIT || entry.state == COMPLETE_ABORT;
    }

    /** Loads the states if the topic has a new leader. */
    private boolean isAvailable() {
        if (!cluster.truth.has(TOPIC)) {
            return true;
        }
        Replica leader = cluster.leader(TOPIC);
        if (leader == null || !leader.broker.isReachable()) {
            return false;
        }
        if (!loaded || leader.partition.getLeaderEpoch() != epoch) {
            loaded = true;
            epoch = leader.partition.getLeaderEpoch();
            known.values().forEach(this::isSettled);
            known.clear();
            for (Written record : leader.lineage.values()) {
                if (record.entry != null) {
                    known.computeIfAbsent(record.entry.transaction.id, id -> new Known()).entry = record.entry;
                }
            }
        }
        return true;
    }

    void tick() throws IOException {
        if (!isAvailable()) {
            return;
        }
        for (Known k : known.values()) {
            if (isIn(k, ONGOING)) {
                decide(k);
            }
            if (isIn(k, PREPARE_COMMIT) || isIn(k, PREPARE_ABORT)) {
                finish(k);
            }
        }
    }

    private boolean isIn(Known k, TransactionState state) {
        return isSettled(k) && k.entry != null && k.entry.state == state;
    }

    /** Takes in the answer to the last write, and reports whether there is one. */
    private boolean isSettled(Known k) {
        if (k.next != null && !k.next.awaited) {
            if (k.next.acknowledged) {
                k.entry = k.next.entry;
            }
            k.next = null;
        }
        return k.next == null;
    }

    /** A producer commits only if all its records were acknowledged. */
    private void decide(Known k) throws IOException {
        Transaction t = k.entry.transaction;
        if (!t.hasAsked && !t.records.isEmpty() && t.records.stream().noneMatch(record -> record.awaited)) {
            boolean commits = t.wantsCommit && t.records.stream().allMatch(record -> record.acknowledged);
            t.hasAsked = write(k, new Entry(t, commits ? PREPARE_COMMIT : PREPARE_ABORT, t.producerEpoch));
        } else if (cluster.clock.now - t.startMs > TIMEOUT_MS) {
            t.hasAsked |= write(k, new Entry(t, PREPARE_ABORT, (short) (t.producerEpoch + 1)));
        }
    }

    /** Sends each marker until it is acknowledged. After that, the transaction is complete, and never gets a marker again. */
    private void finish(Known k) throws IOException {
        Transaction t = k.entry.transaction;
        boolean commits = k.entry.state == PREPARE_COMMIT;
        t.committed |= commits;
        t.aborted |= !commits;
        boolean done = true;
        for (String topic : t.topics) {
            Written marker = k.markers.get(topic);
            if (marker == null || !(marker.awaited || marker.acknowledged)) {
                marker = sendMarker(topic, t, k.entry.producerEpoch, commits, epoch);
                k.markers.put(topic, marker);
            }
            done &= marker.acknowledged;
        }
        if (done) {
            write(k, new Entry(t, commits ? COMPLETE_COMMIT : COMPLETE_ABORT, k.entry.producerEpoch));
        }
    }

    private Written sendMarker(String topic, Transaction t, short producerEpoch, boolean commits, int coordinatorEpoch) throws IOException {
        Written record = new Written();
        record.of = t;
        record.marker = true;
        record.provesCommit = commits;
        Replica leader = cluster.leader(topic);
        if (leader == null) {
            return record;
        }
        var marker = new EndTransactionMarker(commits ? ControlRecordType.COMMIT : ControlRecordType.ABORT, coordinatorEpoch);
        try {
            leader.append(MemoryRecords.withEndTransactionMarker(cluster.clock.now, t.producerId, producerEpoch, marker), AppendOrigin.COORDINATOR, -1, List.of(record));
        } catch (InvalidProducerEpochException | TransactionCoordinatorFencedException | RetriableException e) {
            // The transaction stays prepared. In Kafka too, a fenced marker leaves it so for good.
        }
        return record;
    }

    /** Reports whether the leader has taken the record. */
    private boolean write(Known k, Entry entry) throws IOException {
        if (!cluster.truth.has(TOPIC)) {
            k.entry = entry;
            return true;
        }
        Replica leader = cluster.leader(TOPIC);
        if (leader.partition.isUnderMinIsr()) {
            return false;
        }
        Transaction t = entry.transaction;
        HashSet<TopicPartition> partitions = new HashSet<>();
        if (!isComplete(entry)) {
            t.topics.forEach(topic -> partitions.add(new TopicPartition(topic, 0)));
        }
        var state = new TxnTransitMetadata(t.producerId, RecordBatch.NO_PRODUCER_ID, RecordBatch.NO_PRODUCER_ID, entry.producerEpoch, RecordBatch.NO_PRODUCER_EPOCH,
            TIMEOUT_MS, entry.state, partitions, t.startMs, cluster.clock.now, TransactionVersion.TV_0);
        var content = new SimpleRecord(cluster.clock.now, TransactionLog.keyToBytes(t.id), TransactionLog.valueToBytes(state, TransactionVersion.TV_0));
        k.next = new Written();
        k.next.of = t;
        k.next.entry = entry;
        k.next.provesCommit = entry.state == PREPARE_COMMIT || entry.state == COMPLETE_COMMIT;
        leader.append(MemoryRecords.withRecords(Compression.NONE, content), AppendOrigin.COORDINATOR, -1, List.of(k.next));
        return true;
    }

    /** Does what kafka-transactions.sh abort does with the first offset of an open transaction, or with the log start if that is later. */
    void abortByHand(String topic, long firstOffset) throws IOException {
        Replica leader = cluster.leader(topic);
        if (leader == null) {
            return;
        }
        for (var producer : leader.log.activeProducers()) {
            long first = producer.currentTxnStartOffset();
            boolean isCutByLogStart = 0 <= first && first < firstOffset && firstOffset == leader.log.logStartOffset();
            if (first == firstOffset || isCutByLogStart) {
                Transaction t = newest.values().stream().filter(other -> other.producerId == producer.producerId()).findAny().orElseThrow();
                sendMarker(topic, t, (short) producer.producerEpoch(), false, Math.max(0, producer.coordinatorEpoch()));
            }
        }
    }
}
