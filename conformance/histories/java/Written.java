import java.util.List;

/** A record that a leader appended, and what became of it. The public fields go to truth.json; historytest.Record describes them. */
final class Written {
    record Header(String key, byte[] value) {}

    public long offset;
    public int epoch;
    public byte[] batchHeader;
    /** It is "" for a user's record without a key, and null for a record of Kafka's own. */
    public String key;
    public byte[] value;
    public List<Header> headers = List.of();
    public long timestampMs;
    public boolean tombstone, committed, acknowledged, visible, aborted, removed, deleted, expired, compacted, onLeader, missing, marker, provesCommit, uploaded;
    public long droppedAt = -1;
    public int transaction, copyOf = -1;
    public int message;

    /** Its position among the records of its partition. */
    int index;
    /** The timestamp that its producer has set. */
    long createdMs;
    boolean awaited, dropped;
    /** Whether the leader's answer gets lost on its way to the producer. */
    boolean unanswered;
    /** Null outside a transaction. A marker and a record of __transaction_state have one too. */
    Coordinator.Transaction of;
    /** Only for a record of __transaction_state. */
    Coordinator.Entry entry;

    void answer(boolean success) {
        awaited = false;
        acknowledged |= success && !unanswered;
        // Kafka answers the producer as soon as PrepareCommit is replicated, and sends the markers afterwards.
        if (success && provesCommit) {
            of.committed = true;
        }
    }

    /** Returns a record with the same content, which no leader has appended yet. */
    Written again() {
        Written record = new Written();
        record.key = key;
        record.value = value;
        record.tombstone = tombstone;
        record.headers = headers;
        record.createdMs = createdMs;
        return record;
    }

    boolean isVisible() {
        return key != null && (of == null || of.committed);
    }
}
