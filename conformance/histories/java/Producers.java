import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.*;
import org.apache.kafka.server.common.RequestLocal;
import org.apache.kafka.server.storage.log.FetchIsolation;
import org.apache.kafka.storage.internals.log.AppendOrigin;
import org.apache.kafka.storage.internals.log.VerificationGuard;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.*;

import static java.nio.charset.StandardCharsets.UTF_8;

/** The clients that write, and their transaction coordinator. None sends a record twice. */
final class Producers {
    private static final int KEYS = 25;
    /** The base offset, length, leader epoch, magic and CRC, which identify a batch in any file. */
    private static final int HEADER_BYTES = 21;

    private final Cluster cluster;
    private final Random random = new Random(1);
    private final Map<Long, Written.Transaction> transactions = new HashMap<>();
    private long nextProducer = 1000;

    Producers(Cluster cluster) {
        this.cluster = cluster;
    }

    void produce(Event event) throws IOException {
        Leader leader = cluster.leader();
        boolean waitsForAll = event.number("acks", -1) == -1;
        if (leader == null || (waitsForAll && !leader.hasMinIsr())) {
            return;
        }
        boolean transactional = event.has("commit") || event.has("abort");
        long producer = transactional || event.has("idempotent") ? nextProducer++ : RecordBatch.NO_PRODUCER_ID;
        if (transactional) {
            transactions.put(producer, new Written.Transaction());
            transactions.get(producer).commits = event.has("commit");
        }
        long from = leader.replica.log.logEndOffset();
        for (int batch = 0; batch < event.number("batches", 1); batch++) {
            List<Written> records = sendBatch(leader, event, producer, batch * event.count());
            if (waitsForAll) {
                leader.awaited.addAll(records);
            }
        }
        cluster.truth.note("broker " + leader.broker.id + " writes " + from + ".." + leader.replica.log.logEndOffset());
    }

    private List<Written> sendBatch(Leader leader, Event event, long producer, int sequence) throws IOException {
        Written.Transaction transaction = transactions.get(producer);
        boolean plain = producer == RecordBatch.NO_PRODUCER_ID;
        var builder = MemoryRecords.builder(ByteBuffer.allocate(256), RecordBatch.MAGIC_VALUE_V2,
            Compression.of(event.options().getOrDefault("codec", "none")).build(), TimestampType.CREATE_TIME, 0L, RecordBatch.NO_TIMESTAMP,
            producer, (short) (plain ? -1 : 0), plain ? -1 : sequence, transaction != null, RecordBatch.NO_PARTITION_LEADER_EPOCH);
        List<Written> records = new ArrayList<>();
        for (int i = 0; i < event.count(); i++) {
            Written record = new Written();
            record.key = "k" + random.nextInt(KEYS);
            record.tombstone = i == 0 && event.has("tombstone");
            record.transaction = transaction;
            byte[] value = ("v" + (cluster.truth.records.size() + i)).getBytes(UTF_8);
            builder.append(cluster.clock.now - event.count() + i, record.key.getBytes(UTF_8), record.tombstone ? null : value);
            records.add(record);
            if (transaction != null) {
                transaction.last = record;
            }
        }
        append(leader, builder.build(), AppendOrigin.CLIENT, records);
        return records;
    }

    /** Ends the open transactions whose producer has its answer. One that got no acknowledgement aborts. */
    void endTransactions(Leader leader) throws IOException {
        if (leader.replica.log.firstUnstableOffset().isEmpty() || !leader.hasMinIsr()) {
            return;
        }
        for (var producer : leader.replica.log.activeProducers()) {
            Written.Transaction transaction = transactions.get(producer.producerId());
            if (producer.currentTxnStartOffset() < 0 || leader.awaited.contains(transaction.last)) {
                continue;
            }
            transaction.commits &= transaction.last.acknowledged;
            transaction.decided = true;
            var marker = new EndTransactionMarker(transaction.commits ? ControlRecordType.COMMIT : ControlRecordType.ABORT, 0);
            var batch = MemoryRecords.withEndTransactionMarker(cluster.clock.now, producer.producerId(), (short) 0, marker);
            append(leader, batch, AppendOrigin.COORDINATOR, List.of(new Written()));
        }
    }

    private void append(Leader leader, MemoryRecords batch, AppendOrigin origin, List<Written> records) throws IOException {
        Replica replica = leader.replica;
        int epoch = leader.state.leaderEpoch;
        long offset = replica.log.appendAsLeader(batch, epoch, origin, RequestLocal.noCaching(), VerificationGuard.SENTINEL, (short) 1).firstOffset();
        replica.appended(offset);
        byte[] header = new byte[HEADER_BYTES];
        Logs.inMemory(replica.log.read(offset, 1, FetchIsolation.LOG_END, true).records).buffer().get(header);
        for (Written record : records) {
            record.offset = offset++;
            record.epoch = epoch;
            record.batchHeader = header;
            replica.lineage.put(record.offset, record);
            cluster.truth.records.add(record);
        }
    }
}
