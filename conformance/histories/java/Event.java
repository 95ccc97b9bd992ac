import java.util.*;

/** One line of a script: a verb, then words and NAME=VALUE options in any order. */
record Event(String verb, List<String> words, Map<String, String> options) {
    private static final List<String> TOPICS = List.of(Cluster.TOPIC, Cluster.SECOND_TOPIC, Coordinator.TOPIC);

    static Event parse(String line) {
        String[] fields = line.trim().split(" +");
        Event event = new Event(fields[0], new ArrayList<>(), new TreeMap<>());
        for (int i = 1; i < fields.length; i++) {
            String[] pair = fields[i].split("=", 2);
            if (pair.length == 2) {
                event.options.put(pair[0], pair[1]);
            } else {
                event.words.add(fields[i]);
            }
        }
        return event;
    }

    String subject() {
        return words.get(0);
    }

    int count() {
        return Integer.parseInt(subject());
    }

    List<Integer> ids() {
        return Arrays.stream(subject().split(",")).map(Integer::valueOf).toList();
    }

    boolean has(String word) {
        return words.contains(word);
    }

    /** Returns the topic that the event names, or else Cluster.TOPIC. */
    String topic() {
        return words.stream().filter(TOPICS::contains).findFirst().orElse(Cluster.TOPIC);
    }

    /** For an event that applies to every topic unless it names one. */
    boolean concerns(String topic) {
        return words.stream().noneMatch(TOPICS::contains) || has(topic);
    }

    int number(String option, int otherwise) {
        return options.containsKey(option) ? Integer.parseInt(options.get(option)) : otherwise;
    }
}
