import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.server.storage.log.FetchIsolation;
import org.apache.kafka.server.storage.log.FetchParams;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.*;

/** What each running leader would answer to a read_uncommitted consumer's Fetch, batch by batch. Kafka's Partition answers. */
final class Responses {
    /** It also holds for the later offsets, up to the next response. The error is Kafka's name for it, or empty. */
    record Response(long offset, byte[] batch, String error) {}

    private static final int LAST_OFFSET_DELTA_AT = 23;

    static Map<String, List<Response>> of(Cluster cluster) throws IOException {
        Map<String, List<Response>> all = new TreeMap<>();
        for (Broker broker : cluster.nodes) {
            if (!broker.isReachable()) {
                continue;
            }
            for (var named : broker.replicas.entrySet()) {
                Replica replica = named.getValue();
                if (replica.partition != null && replica.partition.isLeader()) {
                    all.put(broker.id + ":" + named.getKey() + "-0", of(replica, cluster.clock.now));
                }
            }
        }
        return all;
    }

    private static List<Response> of(Replica leader, long nowMs) throws IOException {
        List<Response> list = new ArrayList<>();
        for (long offset = leader.log.logStartOffset(); offset <= leader.log.highWatermark(); ) {
            Response response = fetch(leader, offset, nowMs);
            list.add(response);
            offset++;
            if (response.batch.length >= LAST_OFFSET_DELTA_AT + Integer.BYTES) {
                ByteBuffer header = ByteBuffer.wrap(response.batch);
                offset = Math.max(offset, header.getLong(0) + header.getInt(LAST_OFFSET_DELTA_AT) + 1);
            }
        }
        return list;
    }

    /** With a limit of one byte, Kafka sends exactly the first batch. */
    private static Response fetch(Replica leader, long offset, long nowMs) throws IOException {
        var params = new FetchParams(FetchRequest.CONSUMER_REPLICA_ID, -1, 0, 1, 1, FetchIsolation.HIGH_WATERMARK, Optional.empty());
        var request = new FetchRequest.PartitionData(leader.log.topicId().orElseThrow(), offset, -1, 1, Optional.empty());
        try {
            ByteBuffer sent = Logs.inMemory(leader.partition.fetchRecords(params, request, nowMs, 1, true, false).fetchedData().records).buffer();
            byte[] batch = new byte[sent.remaining()];
            sent.get(batch);
            return new Response(offset, batch, "");
        } catch (KafkaException e) {
            return new Response(offset, new byte[0], Errors.forException(e).name());
        }
    }
}
