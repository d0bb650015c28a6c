// A server.properties becomes flags; a setting that does not is listed or refused.
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/broker/config/group_config.h"
#include "engine/broker/config/security_protocol.h"
#include "gtest/gtest.h"
#include "tests/unit/gyred/kafka_config/configuring.h"
#include "tools/gyred/node_security.h"

namespace gyre {
namespace {

using Case = std::pair<const char*, const char*>;

constexpr char kOneNode[] = R"(process.roles=broker,controller
node.id=1
controller.quorum.bootstrap.servers=localhost:9093
listeners=PLAINTEXT://:9092,QUORUM://:9093
inter.broker.listener.name=PLAINTEXT
advertised.listeners=PLAINTEXT://localhost:9092,QUORUM://localhost:9093
controller.listener.names=QUORUM
listener.security.protocol.map=QUORUM:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL
log.dirs=/data
offsets.topic.replication.factor=1
transaction.state.log.min.isr=1
log.retention.hours=168
)";

constexpr char kSecured[] = R"(listeners=CONTROLLER://:9091,INTERNAL://:9092,CLIENT://:9093
listener.security.protocol.map=CONTROLLER:SSL,INTERNAL:SSL,CLIENT:SASL_SSL
listener.name.controller.ssl.client.auth=required
ssl.key.password=S3CRET #"1
ssl.truststore.certificates=-----BEGIN-----\nAAAA\n-----END-----
ssl.principal.mapping.rules=RULE:^CN=([^,]+),OU=Ops,.*$/$1/,DEFAULT
super.users=User:admin;User:O="Acme, Inc"
listener.name.client.plain.sasl.jaas.config=Module required \
  user_a="S3CRET";
)";

constexpr char kMember[] = R"(process.roles=broker
node.id=2
controller.quorum.voters=100@c1:9093, 101@[::1]:9093
controller.listener.names=quorum
listeners=PLAINTEXT://:9093
default.replication.factor=3
replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector
broker.rack=east
transaction.state.log.min.isr=1
replica.socket.receive.buffer.bytes=65536
controller.quorum.election.timeout.ms=1000
)";

TEST(ImportTest, TheFileOfABrokerMakesAMemberAndSoDoesItsPrintedFlagFile) {
  const Configured imported = FromProperties(kMember);
  for (const Configured& result :
       {imported, Configured({"--flagfile=" + FileWith(imported.printed)})}) {
    ASSERT_EQ(result.error, "");
    const BrokerConfig& config = result.options.broker.config;
    const QuorumConfig& quorum = config.cluster.quorum;
    ASSERT_EQ(quorum.controllers.size(), 2u);
    EXPECT_EQ(quorum.controllers[1].node_id, 101);
    EXPECT_EQ(quorum.controllers[1].host, "::1");
    EXPECT_EQ(quorum.controller_listener_name, "QUORUM");
    EXPECT_EQ(config.cluster.rack, "east");
    EXPECT_TRUE(config.cluster.replication.fetch_from_rack);
    EXPECT_EQ(config.default_replication_factor, 3);
    EXPECT_EQ(config.transactions_topic.min_isr, 1);
    EXPECT_NE(result.options.network.listeners[0].advertised_host, "");
  }
}

TEST(ImportTest, AMemberThatTheClusterCouldNotWorkWithIsRefusedWithTheFix) {
  for (const auto& [line, fix] : {
           Case{"node.id=101", "is the id of controller 101@"},
           Case{"controller.quorum.voters=", "needs controllers"},
           Case{"controller.quorum.voters=c1:9093", "ID@HOST:PORT"},
           Case{"controller.quorum.bootstrap.servers=100@c1:9093", "must be HOST:PORT"},
           Case{"process.roles=broker,controller", "give gyred process.roles=broker"},
           Case{"listeners=PLAINTEXT://0.0.0.0:9092", "set --advertised_listeners"},
           Case{"advertised.listeners=PLAINTEXT://0.0.0.0:9092", "--advertised_listeners"},
           Case{"listeners=CLIENT://:9092", "set --inter_broker_listener_name"},
           Case{"security.inter.broker.protocol=SSL", "listener SSL, which --listeners lacks"},
           Case{"replica.selector.class=a.B", "loads no Java class"},
           Case{"replica.fetch.wait.max.ms=30001", "at most 30000"},
       }) {
    EXPECT_TRUE(Has(FromProperties(absl::StrCat(kMember, line)).error, fix));
  }
}

TEST(ImportTest, AMemberKeepsTheSecuritySettingsOfTheControllersListener) {
  const std::string secured = absl::StrCat(
      kMember, "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,QUORUM:SASL_PLAINTEXT\n");
  const auto read = [&](absl::string_view lines) {
    const Configured result = FromProperties(absl::StrCat(secured, lines));
    EXPECT_EQ(result.error, "");
    const absl::StatusOr<NodeSecurity> security = ReadNodeSecurity(result.options.broker.config);
    if (!security.ok()) return std::string(security.status().message());
    EXPECT_EQ(security->to_brokers, nullptr);
    return security->to_controllers->Describe();
  };
  EXPECT_TRUE(Has(read(""), "set sasl.mechanism.controller.protocol"));
  const std::string scram = "sasl.mechanism.controller.protocol=SCRAM-SHA-256\n";
  EXPECT_TRUE(Has(read(scram), "set listener.name.quorum.scram-sha-256.sasl.jaas.config="));
  const std::string jaas = FileWith(
      "KafkaServer { org.apache.kafka.common.security.scram.ScramLoginModule required "
      R"(username="a" password="b"; };)");
  EXPECT_EQ(read(scram + "sasl.jaas.file=" + jaas), "SASL_PLAINTEXT with SCRAM-SHA-256");
  EXPECT_TRUE(
      Has(read("listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SSL:SSL"), "add QUORUM:SSL"));
}

TEST(ImportTest, ASingleNodeIgnoresTheSettingsOfAMemberWhateverTheirValues) {
  const Configured result = FromProperties(absl::StrCat(
      kOneNode, "broker.rack=east\nreplica.selector.class=a.B\nnum.replica.fetchers=0\n",
      "security.inter.broker.protocol=SSL\nssl.endpoint.identification.algorithm=LDAPS"));
  ASSERT_EQ(result.error, "");
  EXPECT_FALSE(result.options.broker.config.cluster.is_member());
  EXPECT_EQ(result.options.broker.config.cluster.rack, "");
  EXPECT_TRUE(Has(result.printed, "a single node holds the only replica"));
}

TEST(ImportTest, TheFileOfASingleNodeWorksWithoutTheControllersListener) {
  const Configured result = FromProperties(kOneNode);
  ASSERT_EQ(result.error, "");
  ASSERT_EQ(result.options.network.listeners.size(), 1u);
  EXPECT_EQ(result.options.network.listeners[0].endpoint.port, 9092);
  EXPECT_EQ(result.options.broker.log_dir, "/data");
  EXPECT_TRUE(Has(result.printed, "QUORUM://:9093 is for controllers and stays closed"));
}

TEST(ImportTest, AMisspelledControllerNameOpensNoListener) {
  const Configured result =
      FromProperties("listeners=A://:1,CONTROLLER://:2\ncontroller.listener.names=CONTROLER");
  EXPECT_EQ(result.options.network.listeners.size(), 1u);
}

TEST(ImportTest, AFlagCannotOpenTheControllersListener) {
  EXPECT_TRUE(Has(FromProperties(kOneNode, {"--listeners=QUORUM://:1"}).error, "for controllers"));
  EXPECT_TRUE(
      Has(FromProperties(kOneNode, {"--listeners=SSL://:9093"}).error, "controller's port"));
  EXPECT_TRUE(Has(Configured({"--listeners=A://:1,B://:2", "--controller_listener_names=b"}).error,
                  "B://:2 has the name of the controllers' listener"));
}

TEST(ImportTest, SecuritySettingsArriveWholeAndSecretsAreNotPrinted) {
  const Configured result = FromProperties(kSecured);
  ASSERT_EQ(result.error, "");
  EXPECT_EQ(result.options.network.listeners.size(), 2u);
  const auto& security = result.options.broker.config.security;
  EXPECT_EQ(ProtocolOf(security, "CLIENT"), SecurityProtocol::kSaslSsl);
  EXPECT_EQ(security.Text("ssl.key.password"), "S3CRET #\"1");
  EXPECT_EQ(security.Text("super.users"), "User:admin;User:O=\"Acme, Inc\"");
  EXPECT_EQ(security.Text("sasl.jaas.config", "CLIENT", "PLAIN"),
            "Module required user_a=\"S3CRET\";");
  EXPECT_FALSE(Has(result.printed, "S3CRET"));
}

TEST(ImportTest, ThePrintedFileAndTheArgumentsGiveTheSameBroker) {
  for (const char* text : {kOneNode, kSecured}) {
    const Configured first = FromProperties(text, {"--takeover_socket=/a #b", "--check_config"});
    for (const Configured& again :
         {Configured({"--flagfile=" + FileWith(first.printed)}), Configured(first.arguments)}) {
      ASSERT_EQ(again.error, "");
      EXPECT_EQ(again.arguments, first.arguments);
      EXPECT_EQ(again.options.broker.config.security.entries(),
                first.options.broker.config.security.entries());
      EXPECT_EQ(again.printed, "gyred: the configuration is valid\n");
    }
  }
}

TEST(ImportTest, OtherNamesAndUnitsAreConvertedInKafkasOrder) {
  for (const auto& [text, flag] : {
           Case{"broker.id=7", "--node_id=7"},
           Case{"log.dir=/a", "--log_dirs=/a"},
           Case{"log.dirs=/b, /c\nlog.dir=/a", "--log_dirs=/b,/c"},
           Case{"log.retention.hours=2147483647", "--log_retention_ms=7730941129200000"},
           Case{"log.retention.hours=-1", "--log_retention_ms=-1"},
           Case{"log.retention.hours=−1", "--log_retention_ms=-1"},
           Case{"log.retention.minutes=2\nlog.retention.hours=1", "--log_retention_ms=120000"},
           Case{"log.retention.ms=5\nlog.retention.minutes=2", "--log_retention_ms=5"},
           Case{"log.roll.hours=2", "--log_roll_ms=7200000"},
           Case{"log.cleaner.io.max.bytes.per.second=1.7976931348623157E308",
                "--log_cleaner_io_max_bytes_per_second=0"},
           Case{"group.consumer.migration.policy=UPGRADE",
                "--group_consumer_migration_policy=upgrade"},
           Case{"listeners=A://localhost:1", "--advertised_listeners=A://localhost:1"},
           Case{"listeners=A://127.1:1", "--listeners=A://127.0.0.1:1"},
           Case{"listener.name.plaintext.max.connections=5",
                "--listener_overrides=listener.name.plaintext.max.connections=5"},
       }) {
    const Configured result = FromProperties(text);
    EXPECT_EQ(result.error, "");
    EXPECT_TRUE(Has(result.printed, absl::StrCat("\n", flag, "\n")));
  }
}

TEST(ImportTest, SettingsOfTransactionsAndConsumerGroupsReachTheBroker) {
  const Configured result = FromProperties(R"(transaction.max.timeout.ms=3600000
transactional.id.expiration.ms=5
group.consumer.min.session.timeout.ms=10
group.consumer.session.timeout.ms=20
group.consumer.max.session.timeout.ms=30
group.consumer.min.heartbeat.interval.ms=1
group.consumer.heartbeat.interval.ms=2
group.consumer.assignment.interval.ms=0
group.consumer.max.size=7
group.consumer.migration.policy=disabled
group.consumer.assignors=org.apache.kafka.coordinator.group.assignor.RangeAssignor, uniform)");
  ASSERT_EQ(result.error, "");
  const auto& config = result.options.broker.config;
  EXPECT_EQ(config.transactions.max_timeout_ms, 3'600'000);
  EXPECT_EQ(config.transactions.id_expiration_ms, 5);
  const auto& groups = config.groups.consumer;
  const auto& session = groups.session_timeout;
  EXPECT_EQ(absl::StrCat(session.min, " ", session.default_value, " ", session.max), "10 20 30");
  EXPECT_EQ(groups.heartbeat_interval.default_value, 2);
  EXPECT_EQ(groups.assignment_interval.default_value, 0);
  EXPECT_EQ(groups.max_size, 7);
  EXPECT_EQ(groups.migration_policy, MigrationPolicy::kDisabled);
  EXPECT_TRUE(Has(groups.assignors, "RangeAssignor"));
}

// Release 0.2.0 started with each of these files.
TEST(ImportTest, SettingsOfCoordinatorsThatCannotHoldAreListedWithTheFix) {
  for (const auto& [text, fix] : {
           Case{"group.consumer.session.timeout.ms=6000",
                "from 45000 (group_consumer_min_session_timeout_ms) to 60000"},
           Case{"group.consumer.assignment.interval.ms=15001", "to 15000"},
           Case{"group.consumer.max.heartbeat.interval.ms=4999", "at least 5000"},
           Case{"group.consumer.min.session.timeout.ms=1\ngroup.consumer.session.timeout.ms=5000",
                "less than 5000 (group_consumer_session_timeout_ms)"},
           Case{"group.consumer.assignors=acme.Assignor", "loads no Java class"},
           Case{"group.consumer.assignors=", "uniform and range"},
           Case{"group.consumer.migration.policy=never", "bidirectional"},
           Case{"group.consumer.session.timeout.ms=45s", "the default applies"},
           Case{"group.share.delivery.count.limit=11",
                "to 10 (group_share_max_delivery_count_limit)"},
           Case{"group.streams.num.standby.replicas=3", "from 0 to 2 (group_streams_max_standby"},
           Case{"group.share.max.size=0", "the default applies"},
           Case{"transaction.max.timeout.ms=0", "the default applies"},
           Case{"transactional.id.expiration.ms=2592000000", "the default applies"},
           Case{"transaction.of.a.plugin=", "no such setting"},
       }) {
    const Configured result = FromProperties(text);
    EXPECT_EQ(result.error, "");
    EXPECT_TRUE(Has(result.printed, fix));
    EXPECT_EQ(result.options.broker.config.groups.consumer.session_timeout.default_value, 45'000);
  }
}

TEST(ImportTest, TheKnownAssignorsOfAListStay) {
  const Configured result = FromProperties("group.consumer.assignors=acme.Assignor, range,");
  EXPECT_EQ(result.options.broker.config.groups.consumer.assignors, "range");
  EXPECT_TRUE(Has(result.printed, "the other names are dropped"));
}

TEST(ImportTest, FlagsOfConsumerGroupsThatCannotHoldAreRefusedWithTheFix) {
  EXPECT_TRUE(Has(Configured({"--group_consumer_assignors=uniform,acme.Assignor"}).error,
                  "no assignor from a Java class"));
  EXPECT_TRUE(Has(FromProperties("group.consumer.min.session.timeout.ms=7000",
                                 {"--group_consumer_session_timeout_ms=6000"})
                      .error,
                  "from 7000 (group_consumer_min_session_timeout_ms) to 60000"));
}

TEST(ImportTest, AFlagWinsEvenWithItsDefaultAndBeforeTheFile) {
  const std::string flags = "--node_id=1\n--config=" + FileWith("broker.id=5\nnum.partitions=3");
  const Configured result({"--flagfile=" + FileWith(flags)});
  EXPECT_EQ(result.options.broker.config.node_id, 1);
  EXPECT_EQ(result.options.broker.config.num_partitions, 3);
  EXPECT_TRUE(Has(result.printed, "--node_id=1 wins"));
}

TEST(ImportTest, AFlagMayReplaceAllDirectoriesButNotDropTheMetadataLog) {
  constexpr char kText[] = "log.dirs=/a,/b\nmetadata.log.dir=/a";
  EXPECT_EQ(FromProperties(kText, {"--log_dirs=/new"}).error, "");
  EXPECT_TRUE(Has(FromProperties(kText, {"--log_dirs=/b"}).error, "write --log_dirs=/a,/b"));
}

TEST(ImportTest, TheDirectoryOfTheMetadataLogComesFirst) {
  const Configured result = FromProperties("log.dirs=/a,/b,/c\nmetadata.log.dir=/c/");
  EXPECT_EQ(result.options.broker.log_dir, "/c,/a,/b");
}

TEST(ImportTest, AnAdvertisedAddressNeedsNoHost) {
  const Configured result = FromProperties("advertised.listeners=PLAINTEXT://:9092");
  ASSERT_EQ(result.error, "");
  EXPECT_NE(result.options.network.listeners[0].advertised_host, "");
}

TEST(ImportTest, AnIgnoredSettingIsListedWithAdvice) {
  for (const auto& [text, advice] : {
           Case{"num.io.thraeds=4", "did you mean num.io.threads?"},
           Case{"metric.reporters=a.B", "/metrics"},
           Case{"delete.topic.enable=TRUE", "nothing to do"},
           Case{"log.flush.interval.ms=9223372036854775807", "--log_flush=interval"},
           Case{"num.partitions=1\nnum.partitions=2", "line 2 wins"},
           Case{"ssl.keystore.filename=a.p12\nssl.key.credentials=b", "start script"},
           Case{"listeners=A://:1,B://:2\nadvertised.listeners=A://a:1", "of B to 127.0.0.1"},
           Case{"advertised.listeners=PLAINTEXT://:9092", "an empty host becomes"},
           Case{"transaction.partition.verification.enable=false", "always checks"},
           Case{"transaction.abort.timed.out.transaction.cleanup.interval.ms=1", "own deadline"},
           Case{"transaction.state.log.load.buffer.size=1", "nothing to do"},
           Case{"group.coordinator.rebalance.protocols=classic", "kafka-features.sh"},
           Case{"group.consumer.max.sice=5", "did you mean group.consumer.max.size?"},
           Case{"acme.plugin.colour=red", "no such setting"},
       }) {
    EXPECT_TRUE(Has(FromProperties(text).printed, advice));
  }
  EXPECT_TRUE(Has(Configured({"--config=" + FileWith(kSecured, 0644)}).printed, "chmod o-rw"));
}

TEST(ImportTest, AnUnsafeSettingIsRefusedWithItsLineAndTheFix) {
  for (const auto& [line, fix] : {
           Case{"process.roles=controller", "empty log.dirs"},
           Case{"controller.quorum.voters=1@a:1,2@b:1,3@c:1", "3 controllers"},
           Case{"controller.quorum.voters=2@a:1", "not node 1"},
           Case{"zookeeper.connect=a:2181", "KRaft"},
           Case{"default.replication.factor=3", "write default.replication.factor=1"},
           Case{"metadata.log.dir=/meta", "write log.dirs=/meta,/data"},
           Case{"listeners=QUORUM://:9093", "no listener is meant for clients"},
           Case{"listeners=RAFT://:9093", "add RAFT to controller.listener.names"},
           Case{"delete.topic.enable=false", "ACL"},
           Case{"listener.name.plaintext.principal.builder.class=a.B", "mapping.rules"},
           Case{"listener.name.SSL.ssl.client.auth=required", "mean listener.name.ssl.ssl.client"},
           Case{"authoriser.class.name=a.B", "mean authorizer.class.name?"},
           Case{"log.retention.huors=-1", "mean log.retention.hours?"},
           Case{"log.retention.hours=7d", "whole number"},
           Case{"log.dirs=/data # the disk", "a line of its own"},
           Case{"log.dirs=“/data”", "quotation marks"},
           Case{"log.dirs=${env:GYRE_UNSET}", "GYRE_UNSET is empty or not set"},
           Case{"log.dirs=${strimzienv:GYRE_UNSET}", "GYRE_UNSET is empty or not set"},
           Case{"confluent.tier.enable=true", "tiered storage"},
           Case{"num.io.threads=0", "from 1 to"},
       }) {
    const std::string error = FromProperties(absl::StrCat(kOneNode, line)).error;
    EXPECT_TRUE(Has(error, ":13: ")) << line;
    EXPECT_TRUE(Has(error, fix));
  }
}

TEST(ImportTest, AllRefusalsComeAtOnceAndQuoteNoSecret) {
  const std::string error =
      FromProperties("ssl.key.pasword=S3CRET\nuser_a=\"S3CRET\";\nS3CRET+A==\nS3CRET.b").error;
  EXPECT_TRUE(Has(error, "4 settings are refused"));
  EXPECT_FALSE(Has(error, "S3CRET"));
}

TEST(ImportTest, AFileOfTheOtherKindPointsToTheOtherFlag) {
  const std::string path = FileWith(kSecured);
  EXPECT_TRUE(Has(Configured({"--flagfile=" + path}).error, "--config=" + path));
  EXPECT_TRUE(Has(Configured({path}).error, "--config="));
  EXPECT_TRUE(Has(FromProperties("--node_id=1").error, "--flagfile="));
}

TEST(ImportTest, AFlagFileAdvisesNoLineThatWouldFail) {
  for (const auto& [line, advice] : {
           Case{"num.io.threads=0", "from 1 to"},
           Case{"log.dirs", "lacks its value"},
           Case{"log.dir = '/a #b'", "it is --log_dirs=\"/a #b\""},
           Case{"--log_retention_hours=1", "by 3600000 and give --log_retention_ms"},
           Case{"--metric_reporters=A", "leave this setting of Kafka out"},
           Case{"listeners=A://:1,CONTROLLER://:2", "--config"},
       }) {
    const std::string path = FileWith(absl::StrCat("--node_id=1\n", line));
    EXPECT_TRUE(Has(Configured({"--flagfile=" + path}).error, advice));
  }
}

}  // namespace
}  // namespace gyre
