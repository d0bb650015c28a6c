import static java.time.Duration.ofMillis;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.*;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.quota.*;
import org.apache.kafka.common.resource.*;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;

/**
 * The program of ../../secured/api_table.py: calls every API that Java's clients call, and fails at
 * the first error. The arguments are BOOTSTRAP USER PASSWORD DIRECTORY.
 */
public record ApiTour(Map<String, Object> login, Admin admin) {
  static final String TOPIC = "tour";
  static final TopicPartition PARTITION = new TopicPartition(TOPIC, 0);

  static Map<String, Object> login(String bootstrap, String user, String password, String options) {
    var line = "org.apache.kafka.common.security.scram.ScramLoginModule required";
    return Map.of(
        "bootstrap.servers", bootstrap,
        "security.protocol", "SASL_PLAINTEXT",
        "sasl.mechanism", "SCRAM-SHA-256",
        "sasl.jaas.config",
            "%s username=\"%s\" password=\"%s\" %s;".formatted(line, user, password, options));
  }

  static void await(Callable<Boolean> condition) throws Exception {
    while (!condition.call()) Thread.sleep(50);
  }

  Map<String, Object> with(Map<String, Object> settings) {
    var all = new HashMap<>(login);
    all.putAll(settings);
    return all;
  }

  void topics() throws Exception {
    var spare = new NewTopic("spare", 1, (short) 1);
    admin.createTopics(List.of(new NewTopic(TOPIC, 1, (short) 1), spare)).all().get();
    admin.createPartitions(Map.of("spare", NewPartitions.increaseTo(2))).all().get();
    admin.describeTopics(List.of("spare")).allTopicNames().get();
    admin.deleteTopics(List.of("spare")).all().get();
  }

  void partitions(int node) throws Exception {
    admin.electLeaders(ElectionType.PREFERRED, null).all().get();
    var replicas = Optional.of(new NewPartitionReassignment(List.of(node)));
    admin.alterPartitionReassignments(Map.of(PARTITION, replicas)).all().get();
    admin.listPartitionReassignments().reassignments().get();
    var directories = admin.describeLogDirs(List.of(node)).allDescriptions().get().get(node);
    var replica = new TopicPartitionReplica(TOPIC, 0, node);
    admin.alterReplicaLogDirs(Map.of(replica, directories.keySet().iterator().next())).all().get();
    admin.describeMetadataQuorum().quorumInfo().get();
  }

  void setGroupConfig(String group, String name, String value) throws Exception {
    var resource = new ConfigResource(ConfigResource.Type.GROUP, group);
    var edit = new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET);
    admin.incrementalAlterConfigs(Map.of(resource, List.of(edit))).all().get();
    admin.describeConfigs(List.of(resource)).all().get();
    admin.listConfigResources().all().get();
  }

  void quotasAndRights() throws Exception {
    var entity = new ClientQuotaEntity(Map.of(ClientQuotaEntity.USER, "carol"));
    var rate = new ClientQuotaAlteration.Op("producer_byte_rate", 1e6);
    admin.alterClientQuotas(List.of(new ClientQuotaAlteration(entity, List.of(rate)))).all().get();
    admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get();
    var acl =
        new AclBinding(
            new ResourcePattern(ResourceType.TOPIC, TOPIC, PatternType.LITERAL),
            new AccessControlEntry("User:carol", "*", AclOperation.READ, AclPermissionType.ALLOW));
    admin.createAcls(List.of(acl)).all().get();
    admin.describeAcls(AclBindingFilter.ANY).values().get();
    admin.deleteAcls(List.of(acl.toFilter())).all().get();
    var scram = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096);
    var carol = new UserScramCredentialUpsertion("carol", scram, "secret");
    admin.alterUserScramCredentials(List.of(carol)).all().get();
    admin.describeUserScramCredentials().all().get();
  }

  void tokens() throws Exception {
    var token = admin.createDelegationToken().delegationToken().get();
    var bootstrap = (String) login.get("bootstrap.servers");
    var id = token.tokenInfo().tokenId();
    try (var holder =
        Admin.create(login(bootstrap, id, token.hmacAsBase64String(), "tokenauth=true"))) {
      holder.describeTopics(List.of(TOPIC)).allTopicNames().get();
    }
    admin.describeDelegationToken().delegationTokens().get();
    admin.renewDelegationToken(token.hmac()).expiryTimestamp().get();
    admin.expireDelegationToken(token.hmac()).expiryTimestamp().get();
  }

  @SuppressWarnings("removal") // A group's metadata without a member.
  void transaction(String id) throws Exception {
    var settings = with(Map.of("transactional.id", id));
    try (var producer =
        new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>(TOPIC, id)).get();
      var offsets = Map.of(PARTITION, new OffsetAndMetadata(0));
      producer.sendOffsetsToTransaction(offsets, new ConsumerGroupMetadata(id));
      producer.commitTransaction();
    }
  }

  /** Only a producer of version 1 adds partitions and offsets by itself. */
  void transactions() throws Exception {
    transaction("second-version");
    var first = new FeatureUpdate((short) 1, FeatureUpdate.UpgradeType.SAFE_DOWNGRADE);
    var update = Map.of("transaction.version", first);
    admin.updateFeatures(update, new UpdateFeaturesOptions()).all().get();
    transaction("first-version");
    admin.listTransactions().all().get();
    admin.describeTransactions(List.of("first-version")).all().get();
    admin.describeProducers(List.of(PARTITION)).all().get();
    admin.abortTransaction(new AbortTransactionSpec(PARTITION, 1 << 20, (short) 0, 0)).all().get();
  }

  void consumer(String protocol) throws Exception {
    var settings = with(Map.of("group.id", protocol, "group.protocol", protocol));
    if (protocol.equals("classic")) settings.put("heartbeat.interval.ms", 50);
    try (var consumer =
        new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      // An offset with a leader epoch makes the consumer check for a truncation.
      var start = Map.of(PARTITION, new OffsetAndMetadata(0, Optional.of(0), ""));
      admin.alterConsumerGroupOffsets(protocol, start).all().get();
      consumer.subscribe(List.of(TOPIC));
      await(() -> !consumer.poll(ofMillis(100)).isEmpty());
      await(() -> consumer.poll(ofMillis(0)) != null && hasHeartbeats(consumer.metrics()));
      consumer.commitSync();
    }
    admin.describeConsumerGroups(List.of(protocol)).all().get();
    admin.deleteConsumerGroupOffsets(protocol, Set.of(PARTITION)).all().get();
    admin.deleteConsumerGroups(List.of(protocol)).all().get();
  }

  static boolean hasHeartbeats(Map<MetricName, ? extends Metric> metrics) {
    return metrics.values().stream()
        .anyMatch(
            each ->
                each.metricName().name().equals("heartbeat-total")
                    && (double) each.metricValue() > 0);
  }

  void shareConsumer() throws Exception {
    admin.alterShareGroupOffsets("share", Map.of(PARTITION, 0L)).all().get();
    var settings = with(Map.of("group.id", "share"));
    try (var consumer =
        new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(TOPIC));
      await(() -> !consumer.poll(ofMillis(100)).isEmpty());
      consumer.commitSync();
    }
    await(() -> admin.describeShareGroups(List.of("share")).all().get().get("share").members().isEmpty());
    admin.listShareGroupOffsets(Map.of("share", new ListShareGroupOffsetsSpec())).all().get();
    admin.deleteShareGroupOffsets("share", Set.of(TOPIC)).all().get();
  }

  void streams(String directory) throws Exception {
    setGroupConfig("streams", "streams.initial.rebalance.delay.ms", "0");
    var settings = new Properties();
    settings.putAll(
        with(Map.of("application.id", "streams", "group.protocol", "streams", "state.dir", directory)));
    var builder = new StreamsBuilder();
    builder.stream(TOPIC).foreach((key, value) -> {});
    settings.put("default.key.serde", "org.apache.kafka.common.serialization.Serdes$StringSerde");
    settings.put("default.value.serde", settings.get("default.key.serde"));
    try (var streams = new KafkaStreams(builder.build(), settings)) {
      streams.start();
      await(() -> streams.state() == KafkaStreams.State.RUNNING);
      admin.describeStreamsGroups(List.of("streams")).all().get();
    }
  }

  /** The client itself refuses an API that the broker does not advertise. */
  void unserved() throws Exception {
    var voter = Uuid.randomUuid();
    var endpoints = Set.of(new RaftVoterEndpoint("CONTROLLER", "localhost", 1));
    for (var call :
        List.of(
            admin.unregisterBroker(7).all(),
            admin.unregisterController(7).all(),
            admin.addRaftVoter(7, voter, endpoints).all(),
            admin.removeRaftVoter(7, voter).all())) {
      try {
        throw new AssertionError("an unserved call gave " + call.get());
      } catch (ExecutionException error) {
        if (!(error.getCause() instanceof UnsupportedVersionException)) throw error;
      }
    }
  }

  public static void main(String[] arguments) throws Exception {
    var login = login(arguments[0], arguments[1], arguments[2], "");
    try (var admin = Admin.create(login)) {
      var tour = new ApiTour(login, admin);
      tour.topics();
      tour.partitions(admin.describeCluster().controller().get().id());
      tour.quotasAndRights();
      tour.tokens();
      tour.transactions();
      tour.consumer("classic");
      tour.consumer("consumer");
      tour.shareConsumer();
      tour.streams(arguments[3]);
      admin.listGroups().all().get();
      admin.listOffsets(Map.of(PARTITION, OffsetSpec.latest())).all().get();
      admin.deleteRecords(Map.of(PARTITION, RecordsToDelete.beforeOffset(1))).all().get();
      tour.unserved();
    }
  }
}
