/** A record that a leader appended, and what became of it. The public fields go to truth.json; historytest.Record describes them. */
final class Written {
    /** The outcome of a transaction is decided once, and a later leader gets the same marker. */
    static final class Transaction {
        boolean commits, decided;
        Written last;
    }

    public long offset;
    public int epoch;
    public byte[] batchHeader;
    public boolean committed, acknowledged, visible, removed, onLeader, missing;
    public long droppedAt = -1;

    /** The key, or null for a marker. */
    String key;
    boolean tombstone, dropped;
    Transaction transaction;

    boolean isVisible() {
        boolean isUndone = transaction != null && !(transaction.decided && transaction.commits);
        return key != null && !isUndone;
    }
}
