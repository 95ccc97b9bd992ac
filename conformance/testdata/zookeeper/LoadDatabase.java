import java.io.File;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import org.apache.zookeeper.server.ZKDatabase;
import org.apache.zookeeper.server.persistence.FileTxnSnapLog;
import org.apache.zookeeper.server.quorum.QuorumPeer;

/** Loads each DATADIR DATALOGDIR pair as a starting member of an ensemble does, and prints the last zxid or the error. */
public class LoadDatabase {
    public static void main(String[] args) throws Exception {
        Method load = QuorumPeer.class.getDeclaredMethod("loadDataBase");
        load.setAccessible(true);
        for (int i = 0; i < args.length; i += 2) {
            FileTxnSnapLog files = new FileTxnSnapLog(new File(args[i + 1]), new File(args[i]));
            ZKDatabase database = new ZKDatabase(files);
            QuorumPeer peer = new QuorumPeer();
            peer.setTxnFactory(files);
            peer.setZKDatabase(database);
            try {
                load.invoke(peer);
                System.out.printf("result starts at %x%n", database.getDataTreeLastProcessedZxid());
            } catch (InvocationTargetException e) {
                Throwable cause = e;
                while (cause.getCause() != null) cause = cause.getCause();
                System.out.println("result fails: " + cause.toString().replaceAll("\\P{Print}", "?"));
            }
        }
    }
}
