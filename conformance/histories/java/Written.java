/** A record that a leader appended, and what became of it. The public fields go to truth.json; historytest.Record describes them. */
final class Written {
    public long offset;
    public int epoch;
    public byte[] batchHeader;
    public String key;
    public boolean tombstone, committed, acknowledged, visible, aborted, removed, deleted, expired, compacted, onLeader, missing, marker, provesCommit, uploaded;
    public long droppedAt = -1;
    public int transaction, copyOf = -1;

    /** Its position among the records of its partition. */
    int index;
    boolean awaited, dropped;
    /** Null outside a transaction. A marker and a record of __transaction_state have one too. */
    Coordinator.Transaction of;
    /** Only for a record of __transaction_state. */
    Coordinator.Entry entry;

    void answer(boolean success) {
        awaited = false;
        acknowledged = success;
        // Kafka answers the producer as soon as PrepareCommit is replicated, and sends the markers afterwards.
        if (success && provesCommit) {
            of.committed = true;
        }
    }

    boolean isVisible() {
        return key != null && (of == null || of.committed);
    }
}
