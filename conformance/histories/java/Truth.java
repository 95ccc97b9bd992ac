import java.io.IOException;
import java.util.*;

/** Watches a history, and reports what became of each record. historytest.Truth describes the report. */
final class Truth {
    private record Report(long metadataStart, int uncleanElections, List<PartitionTruth.Report> partitions, List<String> story) {}

    private final Cluster cluster;
    private final List<String> story = new ArrayList<>();
    private final Map<String, PartitionTruth> partitions = new LinkedHashMap<>();
    int uncleanElections;

    Truth(Cluster cluster) {
        this.cluster = cluster;
    }

    void add(String topic) {
        partitions.put(topic, new PartitionTruth(cluster, topic));
    }

    boolean has(String topic) {
        return partitions.containsKey(topic);
    }

    PartitionTruth of(String topic) {
        return partitions.get(topic);
    }

    Collection<PartitionTruth> all() {
        return partitions.values();
    }

    /** Returns the topics that the script has created. */
    List<String> topics() {
        return partitions.keySet().stream().filter(topic -> !topic.equals(Tier.TOPIC)).toList();
    }

    void event(String line) {
        story.add((cluster.clock.now - Clock.beginning) / 1000.0 + "s " + line);
    }

    void note(String text) {
        event("    " + text);
    }

    Object report() throws IOException {
        List<PartitionTruth.Report> reports = new ArrayList<>();
        for (String topic : topics()) {
            reports.add(of(topic).report());
        }
        return new Report(cluster.metadata.extent.start(), uncleanElections, reports, story);
    }
}
