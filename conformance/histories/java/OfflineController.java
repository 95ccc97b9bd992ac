package org.apache.kafka.controller;

import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.DuplicateBrokerRegistrationException;
import org.apache.kafka.common.message.*;
import org.apache.kafka.common.metadata.*;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.controller.metrics.QuorumControllerMetrics;
import org.apache.kafka.metadata.*;
import org.apache.kafka.metadata.bootstrap.BootstrapMetadata;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.MetadataVersion;
import org.apache.kafka.server.common.ProducerIdsBlock;
import org.apache.kafka.server.config.AbstractKafkaConfig;
import org.apache.kafka.server.config.ServerTopicConfigSynonyms;
import org.apache.kafka.storage.internals.log.LogConfig;

import java.util.*;

/**
 * Passes requests to the classes of Kafka's controller, and their records to a log. It takes no decision of its own.
 * It is in Kafka's package because those classes are not public.
 */
public final class OfflineController {
    /** Takes the place of the raft client. */
    public interface Log {
        long endOffset();

        void append(List<ApiMessageAndVersion> records);
    }

    private static final int SESSION_MS = 9_000;
    private static final Map<String, VersionRange> SUPPORTED = QuorumFeatures.defaultSupportedFeatureMap(false);
    private static final KafkaConfigSchema SCHEMA = new KafkaConfigSchema(
        Map.of(ConfigResource.Type.BROKER, AbstractKafkaConfig.CONFIG_DEF, ConfigResource.Type.TOPIC, LogConfig.configDefCopy()),
        ServerTopicConfigSynonyms.ALL_TOPIC_CONFIG_SYNONYMS);

    private final Log log;
    private final FeatureControlManager features;
    private final ConfigurationControlManager configs;
    private final ClusterControlManager cluster;
    private final ReplicationControlManager replication;
    private final ProducerIdControlManager producerIds;

    public OfflineController(int id, String clusterId, Time time, Log log) {
        this.log = log;
        features = new FeatureControlManager.Builder().setQuorumFeatures(new QuorumFeatures(id, SUPPORTED, List.of(id))).build();
        configs = new ConfigurationControlManager.Builder().setKafkaConfigSchema(SCHEMA).setNodeId(id).setFeatureControl(features).build();
        cluster = new ClusterControlManager.Builder().setClusterId(clusterId).setTime(time).setSessionTimeoutNs(SESSION_MS * 1_000_000L)
            .setFeatureControlManager(features).setBrokerShutdownHandler(this::handleShutdown)
            .setMetrics(new QuorumControllerMetrics(Optional.empty(), time, SESSION_MS)).build();
        replication = new ReplicationControlManager.Builder().setConfigurationControl(configs).setClusterControl(cluster)
            .setFeatureControl(features).build();
        producerIds = new ProducerIdControlManager.Builder().setClusterControlManager(cluster).build();
    }

    private void handleShutdown(int broker, boolean clean, List<ApiMessageAndVersion> records) {
        replication.handleBrokerShutdown(broker, clean, records);
    }

    /** Begins a term of the controller. The first one writes the features. */
    public void activate(boolean elr) {
        cluster.activate();
        var bootstrap = BootstrapMetadata.fromVersions(MetadataVersion.latestProduction(),
            Map.of("eligible.leader.replicas.version", (short) (elr ? 1 : 0)), "the history");
        commit(ActivationRecordsGenerator.generate(message -> {}, -1, bootstrap, features.metadataVersion(), 1));
    }

    /** Returns the broker epoch, or nothing while the session of the broker's previous process lasts. */
    public OptionalLong register(int broker, Uuid incarnation, List<Uuid> directories, long cleanShutdownEpoch) {
        var request = new BrokerRegistrationRequestData().setBrokerId(broker).setClusterId(cluster.clusterId()).setRack(null)
            .setIncarnationId(incarnation).setLogDirs(directories).setPreviousBrokerEpoch(cleanShutdownEpoch);
        request.listeners().add(new BrokerRegistrationRequestData.Listener().setName("PLAINTEXT").setHost("broker-" + broker).setPort(9092));
        new TreeMap<>(SUPPORTED).forEach((name, range) -> request.features().add(
            new BrokerRegistrationRequestData.Feature().setName(name).setMinSupportedVersion(range.min()).setMaxSupportedVersion(range.max())));
        try {
            return OptionalLong.of(commit(cluster.registerBroker(request, log.endOffset(), features.finalizedFeatures(Long.MAX_VALUE), true)).epoch());
        } catch (DuplicateBrokerRegistrationException e) {
            return OptionalLong.empty();
        }
    }

    public BrokerHeartbeatReply heartbeat(int broker, boolean wantsShutdown) {
        long epoch = cluster.registration(broker).epoch();
        cluster.trackBrokerHeartbeat(broker, epoch);
        var request = new BrokerHeartbeatRequestData().setBrokerId(broker).setBrokerEpoch(epoch)
            .setCurrentMetadataOffset(log.endOffset() - 1).setWantShutDown(wantsShutdown);
        var reply = commit(replication.processBrokerHeartbeat(request, cluster.registerBrokerRecordOffset(broker).orElseThrow()));
        if (reply.inControlledShutdown()) {
            cluster.heartbeatManager().maybeUpdateControlledShutdownOffset(broker, log.endOffset() - 1);
        }
        return reply;
    }

    public void fenceStaleBrokers() {
        boolean more = true;
        while (more) {
            more = commit(replication.maybeFenceOneStaleBroker());
        }
    }

    /** Gives a broker the next block of producer ids. */
    public ProducerIdsBlock allocateProducerIds(int broker) {
        return commit(producerIds.generateNextProducerId(broker, cluster.registration(broker).epoch()));
    }

    public void createTopic(String name, Uuid id, List<Integer> replicas, Map<String, String> settings) {
        var topic = new CreateTopicsRequestData.CreatableTopic().setName(name).setNumPartitions(-1).setReplicationFactor((short) -1);
        topic.assignments().add(new CreateTopicsRequestData.CreatableReplicaAssignment().setBrokerIds(replicas));
        settings.forEach((key, value) -> topic.configs().add(new CreateTopicsRequestData.CreatableTopicConfig().setName(key).setValue(value)));
        var request = new CreateTopicsRequestData();
        request.topics().add(topic);
        var result = replication.createTopics(context(ApiKeys.CREATE_TOPICS), request, Set.of(), false);
        if (result.records().isEmpty()) {
            throw new IllegalArgumentException("the controller refuses the topic: " + result.response());
        }
        // Kafka draws the id at random, and a script must always give the same files.
        for (var record : result.records()) {
            if (record.message() instanceof TopicRecord r) {
                r.setTopicId(id);
            } else if (record.message() instanceof PartitionRecord r) {
                r.setTopicId(id);
            }
        }
        commit(result);
    }

    /** A value of null removes its setting. */
    public void configure(String topic, Map<String, String> settings) {
        Map<String, Map.Entry<OpType, String>> changes = new TreeMap<>();
        settings.forEach((key, value) -> changes.put(key, new AbstractMap.SimpleEntry<>(value == null ? OpType.DELETE : OpType.SET, value)));
        commit(configs.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.TOPIC, topic), changes), false, false));
    }

    /** Passes on a leader's request for another ISR. The controller may refuse it. */
    public AlterPartitionResponseData.PartitionData alterPartition(int broker, long brokerEpoch, Uuid topicId, LeaderAndIsr wanted) {
        var change = new AlterPartitionRequestData.PartitionData().setLeaderEpoch(wanted.leaderEpoch()).setPartitionEpoch(wanted.partitionEpoch())
            .setNewIsrWithEpochs(wanted.isrWithBrokerEpoch()).setLeaderRecoveryState(wanted.leaderRecoveryState().value());
        var request = new AlterPartitionRequestData().setBrokerId(broker).setBrokerEpoch(brokerEpoch);
        request.topics().add(new AlterPartitionRequestData.TopicData().setTopicId(topicId).setPartitions(List.of(change)));
        return commit(replication.alterPartition(context(ApiKeys.ALTER_PARTITION), request)).topics().get(0).partitions().get(0);
    }

    public void elect(String topic, ElectionType type) {
        List<ApiMessageAndVersion> records = new ArrayList<>();
        replication.electLeader(topic, 0, type, records);
        commit(ControllerResult.of(records, null));
    }

    public void reassign(String topic, List<Integer> replicas) {
        var partition = new AlterPartitionReassignmentsRequestData.ReassignablePartition().setReplicas(replicas);
        var request = new AlterPartitionReassignmentsRequestData();
        request.topics().add(new AlterPartitionReassignmentsRequestData.ReassignableTopic().setName(topic).setPartitions(List.of(partition)));
        commit(replication.alterPartitionReassignments(request));
    }

    public void assignDirectory(String topic, int broker, Uuid directory) {
        var assigned = new AssignReplicasToDirsRequestData.TopicData().setTopicId(topicId(topic))
            .setPartitions(List.of(new AssignReplicasToDirsRequestData.PartitionData()));
        var request = new AssignReplicasToDirsRequestData().setBrokerId(broker).setBrokerEpoch(cluster.registration(broker).epoch());
        request.directories().add(new AssignReplicasToDirsRequestData.DirectoryData().setId(directory).setTopics(List.of(assigned)));
        commit(replication.handleAssignReplicasToDirs(request));
    }

    public Uuid topicId(String topic) {
        return replication.getTopicId(topic);
    }

    /** Returns the state of a topic's only partition, or null before it is created. */
    public PartitionRegistration partition(String topic) {
        return topicId(topic) == null ? null : replication.getPartition(topicId(topic), 0);
    }

    public Map<String, String> settings(String topic) {
        return new TreeMap<>(configs.currentTopicConfig(topic));
    }

    public boolean isActive(int broker) {
        return cluster.isActive(broker);
    }

    private static ControllerRequestContext context(ApiKeys api) {
        var header = new RequestHeaderData().setRequestApiKey(api.id).setRequestApiVersion(api.latestVersion());
        return new ControllerRequestContext(header, KafkaPrincipal.ANONYMOUS, OptionalLong.empty());
    }

    private <T> T commit(ControllerResult<T> result) {
        long offset = log.endOffset();
        for (var record : result.records()) {
            replay(record.message(), offset++);
        }
        if (!result.records().isEmpty()) {
            log.append(result.records());
        }
        return result.response();
    }

    private void replay(ApiMessage message, long offset) {
        switch (MetadataRecordType.fromId(message.apiKey())) {
            case FEATURE_LEVEL_RECORD -> features.replay((FeatureLevelRecord) message);
            case CONFIG_RECORD -> configs.replay((ConfigRecord) message);
            case REGISTER_BROKER_RECORD -> cluster.replay((RegisterBrokerRecord) message, offset);
            case BROKER_REGISTRATION_CHANGE_RECORD -> cluster.replay((BrokerRegistrationChangeRecord) message);
            case TOPIC_RECORD -> replication.replay((TopicRecord) message);
            case PARTITION_RECORD -> replication.replay((PartitionRecord) message);
            case PARTITION_CHANGE_RECORD -> replication.replay((PartitionChangeRecord) message);
            case CLEAR_ELR_RECORD -> replication.replay((ClearElrRecord) message);
            case PRODUCER_IDS_RECORD -> producerIds.replay((ProducerIdsRecord) message);
            case BEGIN_TRANSACTION_RECORD, END_TRANSACTION_RECORD -> {}
            default -> throw new IllegalStateException("the controller wrote an unexpected record: " + message);
        }
    }
}
