import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.metadata.LeaderAndIsr;
import org.apache.kafka.metadata.LeaderRecoveryState;
import org.apache.kafka.server.common.TopicIdPartition;
import org.apache.kafka.server.partition.AlterPartitionListener;
import org.apache.kafka.server.partition.AlterPartitionManager;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Carries a broker's requests for another ISR to the controller. They stay pending while it cannot be reached. */
final class IsrRequests implements AlterPartitionManager, AlterPartitionListener {
    private record Request(TopicIdPartition partition, LeaderAndIsr wanted, CompletableFuture<LeaderAndIsr> answer) {}

    private final Cluster cluster;
    private final Broker broker;
    private List<Request> pending = new ArrayList<>();

    IsrRequests(Cluster cluster, Broker broker) {
        this.cluster = cluster;
        this.broker = broker;
    }

    @Override
    public CompletableFuture<LeaderAndIsr> submit(TopicIdPartition partition, LeaderAndIsr wanted) {
        Request request = new Request(partition, wanted, new CompletableFuture<>());
        pending.add(request);
        return request.answer;
    }

    void send() throws IOException {
        if (pending.isEmpty() || !broker.reachesController()) {
            return;
        }
        List<Request> sent = pending;
        pending = new ArrayList<>();
        for (Request request : sent) {
            var result = cluster.controller.alterPartition(broker.id, broker.epoch, request.partition.topicId(), request.wanted);
            Errors error = Errors.forCode(result.errorCode());
            if (error == Errors.NONE || error == Errors.NEW_LEADER_ELECTED) {
                cluster.truth.of(broker.metadata.getTopicName(request.partition.topicId()).orElseThrow()).caughtUp(request.wanted.isr());
            }
            if (error == Errors.NONE) {
                LeaderRecoveryState recovery = LeaderRecoveryState.of(result.leaderRecoveryState());
                request.answer.complete(new LeaderAndIsr(result.leaderId(), result.leaderEpoch(), result.isr(), recovery, result.partitionEpoch()));
            } else {
                request.answer.completeExceptionally(error.exception());
            }
        }
        cluster.publish();
    }

    @Override
    public void start() {}

    @Override
    public void shutdown() {}

    @Override
    public void markIsrExpand() {}

    @Override
    public void markIsrShrink() {}

    @Override
    public void markFailed() {}
}
