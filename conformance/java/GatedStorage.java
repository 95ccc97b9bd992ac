import java.io.*;
import java.util.*;
import org.apache.kafka.server.log.remote.storage.*;

/** Remote storage that refuses uploads until the file named by rsm.config.gate exists. It keeps nothing. */
public class GatedStorage implements RemoteStorageManager {
    private File gate;

    public void configure(Map<String, ?> configs) {
        gate = new File((String) configs.get("gate"));
    }

    public Optional<RemoteLogSegmentMetadata.CustomMetadata> copyLogSegmentData(RemoteLogSegmentMetadata segment, LogSegmentData data) throws RemoteStorageException {
        if (!gate.exists()) throw new RemoteStorageException("access denied");
        return Optional.empty();
    }

    public InputStream fetchLogSegment(RemoteLogSegmentMetadata segment, int start) throws RemoteStorageException {
        throw new RemoteResourceNotFoundException("nothing is kept");
    }

    public InputStream fetchLogSegment(RemoteLogSegmentMetadata segment, int start, int end) throws RemoteStorageException {
        return fetchLogSegment(segment, start);
    }

    public InputStream fetchIndex(RemoteLogSegmentMetadata segment, IndexType type) throws RemoteStorageException {
        return fetchLogSegment(segment, 0);
    }

    public void deleteLogSegmentData(RemoteLogSegmentMetadata segment) { }

    public void close() { }
}
