import java.io.File;
import java.lang.reflect.Proxy;
import java.util.HexFormat;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.zookeeper.data.Stat;
import org.apache.zookeeper.data.StatPersisted;
import org.apache.zookeeper.server.DataNode;
import org.apache.zookeeper.server.DataTree;
import org.apache.zookeeper.server.persistence.FileTxnSnapLog;
import org.apache.zookeeper.server.persistence.FileTxnSnapLog.PlayBackListener;

/** Loads each DATADIR DATALOGDIR pair as a ZooKeeper server does, and prints a line for each node. */
public class PrintTree {
    public static void main(String[] args) throws Exception {
        // The listener's method has other parameters in each release, and nothing needs to be done in it.
        var listener = (PlayBackListener) Proxy.newProxyInstance(PlayBackListener.class.getClassLoader(),
            new Class<?>[] {PlayBackListener.class}, (proxy, method, arguments) -> null);
        for (int i = 0; i < args.length; i += 2) {
            DataTree tree = new DataTree();
            new FileTxnSnapLog(new File(args[i + 1]), new File(args[i])).restore(tree, new ConcurrentHashMap<>(), listener);
            print(i / 2, tree, "/");
        }
    }

    static void print(int pair, DataTree tree, String path) throws Exception {
        DataNode node = tree.getNode(path);
        StatPersisted s = node.stat;
        byte[] data = tree.getData(path, new Stat(), null);
        System.out.printf("node %d %s {%d %d %d %d %d %d %d %d %d} %s%n", pair, path, s.getCzxid(), s.getMzxid(), s.getCtime(), s.getMtime(),
            s.getVersion(), s.getCversion(), s.getAversion(), s.getEphemeralOwner(), s.getPzxid(), data == null ? "" : HexFormat.of().formatHex(data));
        for (String child : node.getChildren()) print(pair, tree, (path.equals("/") ? "" : path) + "/" + child);
    }
}
