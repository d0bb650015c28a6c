#include "tools/gyred/flags/kafka_names.h"

#include <fnmatch.h>

#include <string>

#include "absl/strings/str_split.h"

namespace gyre {
namespace {

// The first match counts. With the flags, the rows cover every broker config of Kafka 4.4.
constexpr AbsentSettings kAbsent[] = {
    {"zookeeper.connect",
     "gyred cannot open the data of a ZooKeeper cluster; migrate Kafka to KRaft first, or remove "
     "the line and give gyred empty log.dirs",
     ""},
    {"principal.builder.class",
     "gyred loads no Java class, so users would get other names; remove the line and use "
     "ssl.principal.mapping.rules",
     "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder"},
    {"ssl.engine.factory.class",
     "gyred loads no Java class; remove the line and use ssl.keystore.location",
     "org.apache.kafka.common.security.ssl.DefaultSslEngineFactory"},
    {"sasl.oauthbearer.jwt.validator.class",
     "gyred loads no Java class; remove the line if checks of signature, times, issuer and "
     "audience suffice",
     "org.apache.kafka.common.security.oauthbearer.DefaultJwtValidator"},
    {"create.topic.policy.class.name alter.config.policy.class.name",
     "gyred loads no Java class, so the policy would not hold; remove the line and restrict "
     "clients with ACLs",
     ""},
    {"client.quota.callback.class",
     "gyred loads no Java class, so the quotas would not hold; remove the line and set quotas with "
     "kafka-configs.sh",
     ""},
    {"delete.topic.enable",
     "gyred lets clients delete topics; to forbid that, remove the line and deny Delete with an "
     "ACL",
     "true"},
    {"remote.log.storage.system.enable confluent.tier.enable confluent.tier.feature",
     "gyred has no tiered storage and cannot serve remote records; remove the line once no topic "
     "has such records",
     "false"},
    {"delegation.token.master.key", "the key's name is now delegation.token.secret.key", ""},

    {"controller.quorum.* controller.quota.* controller.performance.* controller.socket.* "
     "early.start.listeners broker.session.* leader.imbalance.* unclean.leader.* auto.leader.*",
     "only Kafka's controllers act on this setting; nothing to do"},
    {"broker.id.generation.enable reserved.broker.max.id controlled.shutdown.* zookeeper.* "
     "inter.broker.protocol.version offsets.commit.required.acks",
     "Kafka 4.0 dropped this setting too; nothing to do"},
    {"replica.* replication.* num.replica.* follower.* *.log.replication.factor "
     "*.topic.replication.factor *.min.isr broker.heartbeat.* initial.broker.* "
     "socket.connection.setup.* request.timeout.ms",
     "the setting tunes Kafka's replication; nothing to do"},
    {"sasl.mechanism.*.protocol sasl.login.* sasl.client.* sasl.oauthbearer.assertion.* "
     "sasl.oauthbearer.client.* sasl.oauthbearer.token.* sasl.oauthbearer.scope "
     "sasl.oauthbearer.jwt.retriever.class",
     "gyred logs in to other nodes only with the username and password of a JAAS line"},
    {"ssl.provider ssl.*manager.algorithm ssl.secure.random.implementation security.providers",
     "gyred uses OpenSSL; choose providers in openssl.cnf"},
    {"sasl.kerberos.*", "gyred has no Kerberos; use SCRAM"},
    {"sasl.oauthbearer.scope.claim.name", "scopes grant no rights; use ACLs"},
    {"sasl.oauthbearer.jwks.endpoint.retry.*", "gyred paces its own retries; nothing to do"},
    {"config.providers config.providers.*",
     "the providers env, file and dir are built in; nothing to do"},
    {"transaction.partition.verification.enable",
     "gyred always checks that a write belongs to an open transaction; nothing to do"},
    {"transaction.*.cleanup.interval.ms",
     "gyred ends each transaction and transactional id at its own deadline; nothing to do"},
    {"transaction.two.phase.commit.enable",
     "gyred has no two-phase commit; check that no producer needs it"},
    {"group.coordinator.rebalance.protocols",
     "gyred serves every protocol; to refuse one, disable group.version, share.version or "
     "streams.version with kafka-features.sh"},
    {"group.share.assignors group.streams.assignors",
     "gyred has only the assignors simple and sticky, and loads no Java class"},
    {"group.streams.topology.description.*", "gyred stores no descriptions of topologies"},
    {"group.streams.*.warmup.replicas", "the assignor sticky has no warm-up tasks; nothing to do"},
    {"remote.* log.remote.* log.local.* rsm.config.* rlmm.config.*",
     "gyred has no tiered storage; only log.retention.* limits the disk"},
    {"metric.reporters kafka.metrics.* metrics.num.samples metrics.recording.level "
     "metrics.sample.* telemetry.* auto.include.jmx.reporter",
     "gyred has no JMX and no reporters; read /metrics of --admin_listener"},
    {"log.flush.interval.messages log.flush.scheduler.*",
     "by default gyred syncs before it acknowledges; see --log_flush"},
    {"cordoned.log.dirs alter.log.dirs.*",
     "gyred puts new partitions into all of log.dirs; kafka-reassign-partitions.sh moves them"},
    {"port host.name advertised.port advertised.host.name",
     "Kafka 3.0 dropped this setting too; use listeners and advertised.listeners"},
    {"log.message.timestamp.difference.max.ms",
     "Kafka 4.0 dropped this setting too; use log.message.timestamp.before.max.ms and "
     ".after.max.ms"},
    {"metadata.log.dir", "gyred finds the metadata log in log.dirs; nothing to do"},
    {"background.threads *.purgatory.purge.* group.coordinator.* internal.metadata.* "
     "log.cleaner.threads log.cleaner.io.buffer.* "
     "log.flush.*.checkpoint.interval.ms log.preallocate log.message.format.version "
     "log.message.downconversion.enable max.request.partition.size.limit metadata.log.segment.* "
     "metadata.max.idle.interval.ms offsets.load.buffer.size offsets.topic.compression.codec "
     "producer.id.expiration.check.interval.ms server.max.startup.time.ms unstable.* "
     "add.partitions.to.txn.* transaction.state.log.load.buffer.size "
     "group.*.assignor.offload.enable group.consumer.regex.refresh.interval.ms "
     "share.coordinator.*",
     "the setting tunes Kafka's internals; nothing to do"},
    {"ssl.keystore.filename ssl.truststore.filename ssl.*.credentials",
     "only the start script of a Kafka image reads this line; gyred reads the stores' .location "
     "and .password"},
    {"confluent.*", "gyred has no features of Confluent's broker; check that no client needs them"},
};

}  // namespace

const AbsentSettings* FindAbsentSetting(absl::string_view key) {
  const std::string name(key);
  for (const AbsentSettings& row : kAbsent) {
    for (const absl::string_view pattern : absl::StrSplit(row.patterns, ' ')) {
      if (fnmatch(std::string(pattern).c_str(), name.c_str(), 0) == 0) return &row;
    }
  }
  return nullptr;
}

}  // namespace gyre
