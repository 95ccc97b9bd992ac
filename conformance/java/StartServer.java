import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.*;
import java.util.*;
import java.util.concurrent.*;
import kafka.server.KafkaConfig;
import kafka.server.KafkaRaftServer;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.*;
import org.apache.kafka.common.utils.internals.Exit;

/**
 * Starts and stops one KRaft cluster after another in a single JVM, with the server class that kafka.Kafka runs.
 * A request is a line of tab-separated words: seconds to wait, a broker's address, and the nodes' properties files,
 * brokers first. The reply is a JSON line: "failure" if a node does not come up, else "served", the end offset of each
 * partition with a leader. With "stuck" a node could not be stopped, and the JVM ends.
 */
public class StartServer {
    /** Inherited by a node's threads, so that a late exit is never charged to the next request. */
    static final InheritableThreadLocal<CompletableFuture<String>> FAILURE = new InheritableThreadLocal<>();

    public static void main(String[] args) throws Exception {
        PrintStream out = System.out;
        System.setOut(System.err);
        Exit.Procedure exit = (code, message) -> {
            FAILURE.get().complete("exit " + code + " in " + Thread.currentThread().getName());
            throw new IllegalStateException("the process would have ended here");
        };
        Exit.setExitProcedure(exit);
        Exit.setHaltProcedure(exit);
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in));
        try {
            for (String line; (line = in.readLine()) != null; ) {
                List<String> words = List.of(line.split("\t"));
                ObjectNode reply = run(Integer.parseInt(words.get(0)), words.get(1), words.subList(2, words.size()));
                out.println(reply);
                if (reply.has("stuck")) break;
            }
        } catch (Exception e) {
            e.printStackTrace();
        }
        Runtime.getRuntime().halt(0);
    }

    static ObjectNode run(int seconds, String address, List<String> files) throws Exception {
        CompletableFuture<String> failure = new CompletableFuture<>();
        FAILURE.set(failure);
        Map<String, KafkaRaftServer> nodes = new ConcurrentHashMap<>();
        List<Thread> starting = new ArrayList<>();
        for (String file : files) {
            starting.add(spawn(() -> {
                try {
                    nodes.put(file, new KafkaRaftServer(KafkaConfig.fromProps(Utils.loadProps(file), false), Time.SYSTEM));
                    nodes.get(file).startup();
                } catch (Throwable e) {
                    failure.complete(e.toString());
                }
            }));
        }
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
        while (!failure.isDone() && starting.stream().anyMatch(Thread::isAlive)) {
            if (System.nanoTime() > deadline) failure.complete("not up after " + seconds + " seconds");
            Thread.sleep(10);
        }
        ObjectNode reply = new ObjectMapper().createObjectNode();
        if (!failure.isDone()) {
            try {
                askEndOffsets(address, reply.putObject("served"));
            } catch (ExecutionException e) {
                failure.complete("up, but does not answer: " + e.getCause());
            }
        }
        if (failure.isDone()) reply.put("failure", failure.get());

        System.err.println("StartServer: stopping");
        Thread stopping = spawn(() -> {
            starting.forEach(Thread::interrupt);
            for (Thread t : starting) join(t, 0);
            for (String file : files) if (nodes.containsKey(file)) nodes.get(file).shutdown();
        });
        join(stopping, failure.isDone() ? 6 : 30);
        if (stopping.isAlive()) reply.put("stuck", true);
        return reply;
    }

    static void askEndOffsets(String address, ObjectNode served) throws InterruptedException, ExecutionException {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", address, "request.timeout.ms", 8000, "default.api.timeout.ms", 8000))) {
            Map<TopicPartition, OffsetSpec> led = new HashMap<>();
            for (int attempt = 0, all = -1; led.size() != all && attempt < 30; attempt++) {
                Thread.sleep(100);
                all = 0;
                for (TopicDescription topic : admin.describeTopics(admin.listTopics().names().get()).allTopicNames().get().values()) {
                    for (var p : topic.partitions()) {
                        all++;
                        if (p.leader() != null && !p.leader().isEmpty()) led.put(new TopicPartition(topic.name(), p.partition()), OffsetSpec.latest());
                    }
                }
            }
            ListOffsetsResult ends = admin.listOffsets(led);
            for (TopicPartition p : led.keySet()) {
                try {
                    served.put(p.toString(), ends.partitionResult(p).get().offset());
                } catch (ExecutionException e) {
                    System.err.println("StartServer: " + p + " is not served: " + e.getCause());
                }
            }
        }
    }

    static Thread spawn(Runnable work) {
        Thread t = new Thread(work);
        t.start();
        return t;
    }

    static void join(Thread t, int seconds) {
        try {
            t.join(1000L * seconds);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }
}
