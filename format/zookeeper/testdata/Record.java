import java.io.*;
import java.net.InetSocketAddress;
import java.nio.file.*;
import java.util.*;
import org.apache.zookeeper.*;
import org.apache.zookeeper.data.*;
import org.apache.zookeeper.server.*;

/** Record OUT: runs a ZooKeeper server under load, and writes the tree that its client reads to OUT/tree.txt. */
public class Record {
    static final List<ACL> OPEN = ZooDefs.Ids.OPEN_ACL_UNSAFE;

    public static void main(String[] args) throws Exception {
        System.setProperty("zookeeper.snapCount", "120");
        System.setProperty("zookeeper.preAllocSize", "16");
        System.setProperty("zookeeper.forceSync", "no");
        System.setProperty("zookeeper.extendedTypesEnabled", "true");
        File out = new File(args[0]), data = new File(out, "data"), logs = new File(out, "datalog");
        data.mkdirs();
        logs.mkdirs();
        ServerCnxnFactory server = ServerCnxnFactory.createFactory(new InetSocketAddress("127.0.0.1", 0), 10);
        server.startup(new ZooKeeperServer(logs, data, 2000));
        String address = "127.0.0.1:" + server.getLocalPort();
        ZooKeeper client = new ZooKeeper(address, 30000, e -> {}), leaving = new ZooKeeper(address, 30000, e -> {});
        client.create("/app", null, OPEN, CreateMode.PERSISTENT);
        client.create("/stays", new byte[0], OPEN, CreateMode.EPHEMERAL);
        leaving.create("/leaves", "x".getBytes(), OPEN, CreateMode.EPHEMERAL);

        // Requests that do not wait for their answers keep changing the tree while snapshots are written.
        Random random = new Random(1);
        for (int i = 0; i < 500; i++) {
            String path = "/app/n" + random.nextInt(30) + (random.nextBoolean() ? "" : "/child");
            byte[] value = ("value " + i).getBytes();
            switch (random.nextInt(4)) {
                case 0 -> client.delete(path, -1, (AsyncCallback.VoidCallback) (rc, p, c) -> {}, null);
                case 1 -> client.setData(path, value, -1, (AsyncCallback.StatCallback) (rc, p, c, s) -> {}, null);
                default -> client.create(path, value, OPEN, CreateMode.PERSISTENT, (AsyncCallback.StringCallback) (rc, p, c, n) -> {}, null);
            }
            if (i == 250) client.create("/large", new byte[300_000], OPEN, CreateMode.PERSISTENT);
        }
        client.multi(List.of(Op.check("/app", 0), Op.create("/multi", null, OPEN, CreateMode.PERSISTENT),
            Op.create("/multi/e", null, OPEN, CreateMode.EPHEMERAL), Op.setData("/multi", "set".getBytes(), 0)));
        try {
            client.multi(List.of(Op.create("/refused", null, OPEN, CreateMode.PERSISTENT), Op.check("/app", 99)));
        } catch (KeeperException.BadVersionException expected) {
            // The log now holds a transaction that failed.
        }
        client.setACL("/multi", ZooDefs.Ids.READ_ACL_UNSAFE, -1);
        for (CreateMode mode : CreateMode.values()) {
            String path = "/mode-" + mode;
            if (mode.name().endsWith("TTL")) {
                ZooKeeper.class.getMethod("create", String.class, byte[].class, List.class, CreateMode.class, Stat.class, long.class)
                    .invoke(client, path, null, OPEN, mode, new Stat(), 3_600_000L);
            } else {
                client.create(path, null, OPEN, mode);
            }
        }
        leaving.close();
        try (PrintWriter tree = new PrintWriter(new File(out, "tree.txt"))) {
            list(client, "/", tree);
        }
        Thread.sleep(300); // lets the last snapshot finish
        Runtime.getRuntime().halt(0); // leaves the session open
    }

    static void list(ZooKeeper client, String path, PrintWriter tree) throws Exception {
        Stat s = new Stat();
        byte[] data = client.getData(path, false, s);
        tree.printf("%s %d %d %d %d %d %d %d %d %s%n", path, s.getCzxid(), s.getMzxid(), s.getPzxid(), s.getCtime(), s.getMtime(),
            s.getVersion(), s.getAversion(), s.getEphemeralOwner(), data == null ? "null" : "=" + Base64.getEncoder().encodeToString(data));
        for (String child : new TreeSet<>(client.getChildren(path, false))) {
            if (!child.equals("zookeeper")) list(client, (path.equals("/") ? "" : path) + "/" + child, tree);
        }
    }
}
