import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.*;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.*;
import java.util.*;
import org.apache.kafka.common.record.*;
import org.apache.kafka.common.record.internal.*;

/** Lists the records of stopped or frozen replicas with Kafka's own classes, so that the truth does not depend on kafsck. */
class Disk {
    /** Writes one line for each record in the partition directories "dirs". Damaged bytes and torn batches are left out. */
    static ObjectNode list(ObjectNode q) throws Exception {
        try (var out = new PrintWriter(q.get("out").asText(), StandardCharsets.UTF_8)) {
            for (var replica : q.get("dirs")) {
                File dir = new File(replica.get("path").asText());
                File[] segments = dir.listFiles((parent, name) -> name.endsWith(".log"));
                Arrays.sort(segments);
                for (File segment : segments)
                    for (RecordBatch batch : intactBatches(ByteBuffer.wrap(Files.readAllBytes(segment.toPath()))))
                        list(batch, replica.get("node").asInt(), dir.getName(), q.path("contents").asBoolean(), out);
            }
        }
        return Workload.object();
    }

    /** Kafka's own reader stops at the first damage, so this one searches for the next batch with a valid CRC. */
    static List<RecordBatch> intactBatches(ByteBuffer data) {
        List<RecordBatch> batches = new ArrayList<>();
        for (int at = 0; at + DefaultRecordBatch.RECORD_BATCH_OVERHEAD <= data.limit(); at++) {
            int size = Records.LOG_OVERHEAD + data.getInt(at + Records.SIZE_OFFSET);
            if (data.get(at + Records.MAGIC_OFFSET) != 2 || size < DefaultRecordBatch.RECORD_BATCH_OVERHEAD || size > data.limit() - at) continue;
            RecordBatch batch = MemoryRecords.readableRecords(data.slice(at, size)).batches().iterator().next();
            if (!batch.isValid()) continue;
            batches.add(batch);
            at += size - 1;
        }
        return batches;
    }

    static void list(RecordBatch batch, int node, String partition, boolean contents, PrintWriter out) {
        for (var record : batch) {
            ObjectNode row = Workload.object().put("node", node).put("partition", partition).put("offset", record.offset())
                .put("epoch", batch.partitionLeaderEpoch()).put("producer", batch.producerId())
                .put("content", Objects.hash(record.key(), record.value(), record.timestamp()));
            if (batch.isControlBatch()) row.put("marker", ControlRecordType.parse(record.key()).name());
            for (var header : record.headers()) if (header.key().equals("id")) row.put("id", new String(header.value(), StandardCharsets.UTF_8));
            if (contents && !batch.isControlBatch()) {
                row.put("transactional", batch.isTransactional());
                if (partition.startsWith("__consumer_offsets-")) addCommit(row, record.key(), record.value());
                if (!partition.startsWith("__")) row.put("key", text(record.key())).put("value", text(record.value()));
            }
            out.println(row);
        }
    }

    static String text(ByteBuffer bytes) { return bytes == null ? null : StandardCharsets.UTF_8.decode(bytes).toString(); }

    /** Key versions 0 and 1 are commits. Every version of their value begins with the offset. */
    static void addCommit(ObjectNode row, ByteBuffer key, ByteBuffer value) {
        if (key.getShort() > 1) return;
        row.put("commit", shortText(key) + " " + shortText(key) + "-" + key.getInt());
        row.put("committed", value == null ? null : value.getLong(value.position() + Short.BYTES));
    }

    static String shortText(ByteBuffer from) {
        byte[] bytes = new byte[from.getShort()];
        from.get(bytes);
        return new String(bytes, StandardCharsets.UTF_8);
    }
}
