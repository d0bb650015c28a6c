#include "engine/broker/config/unused_settings.h"

#include <cstdint>
#include <vector>

namespace gyre {

namespace {

// A stored value reaches Kafka if Kafka gets the directory. So the ranges are at most Kafka's, and
// no config here names a command, a class or a principal. Kafka also judges a count of threads by
// its own count, which is unknown here; docs/configs.md warns of that.

std::vector<Setting> UnusedReplicationConfigs() {
  return {
      LongSetting("leader.replication.throttled.rate", INT64_MAX)
          .AtLeast(0)
          .Text("In a cluster: the bytes a second that leaders send to throttled replicas."),
      LongSetting("follower.replication.throttled.rate", INT64_MAX)
          .AtLeast(0)
          .Text("In a cluster: the bytes a second that throttled replicas fetch."),
      IntSetting("num.replica.fetchers", 1)
          .AtLeast(1)
          .Text("The threads that fetch from each other broker."),
      BoolSetting("follower.fetch.last.tiered.offset.enable", false)
          .Text("Let an empty follower begin at the end of tiered storage."),
  };
}

std::vector<Setting> InternalConfigs() {
  return {
      IntSetting("background.threads", 10).AtLeast(1).Text("The threads for periodic tasks."),
      IntSetting("log.cleaner.threads", 1).AtLeast(1).Text("The threads that compact logs."),
      IntSetting("log.cleaner.io.buffer.size", 512 << 10)
          .AtLeast(0)
          .Text("The bytes of the cleaner's buffers for reading and writing."),
      DoubleSetting("log.cleaner.io.buffer.load.factor", 0.9)
          .Between(0, 1)
          .Text("The share of the cleaner's map of keys that may fill."),
      BoolSetting("transaction.partition.verification.enable", true)
          .Text(
              "Check that a partition belongs to a transaction before a write. This broker always "
              "checks."),
  };
}

std::vector<Setting> GroupConfigs() {
  std::vector<Setting> rows;
  for (const char* name :
       {"group.coordinator.cached.buffer.max.bytes", "share.coordinator.cached.buffer.max.bytes"}) {
    rows.push_back(IntSetting(name, 1'048'588)
                       .AtLeast(512 << 10)
                       .Text("The largest buffer that the coordinator keeps for reuse."));
  }
  return rows;
}

std::vector<Setting> UnusedTieredStorageConfigs() {
  return {
      IntSetting("remote.fetch.max.wait.ms", 500)
          .AtLeast(1)
          .Text("The longest wait of a Fetch for tiered storage."),
      LongSetting("remote.list.offsets.request.timeout.ms", 30'000)
          .AtLeast(1)
          .Text("The longest wait of a ListOffsets for tiered storage."),
      LongSetting("remote.log.index.file.cache.total.size.bytes", 1 << 30)
          .AtLeast(1)
          .Text("The disk space for indexes from tiered storage."),
      LongSetting("remote.log.manager.copy.max.bytes.per.second", INT64_MAX)
          .AtLeast(1)
          .Text("The bytes a second that go to tiered storage."),
      LongSetting("remote.log.manager.fetch.max.bytes.per.second", INT64_MAX)
          .AtLeast(1)
          .Text("The bytes a second that come from tiered storage."),
      IntSetting("remote.log.manager.copier.thread.pool.size", 10)
          .AtLeast(1)
          .Text("The threads that copy segments to tiered storage."),
      IntSetting("remote.log.manager.expiration.thread.pool.size", 10)
          .AtLeast(1)
          .Text("The threads that delete segments from tiered storage."),
      IntSetting("remote.log.manager.follower.thread.pool.size", 2)
          .AtLeast(1)
          .Text("The threads with which followers watch tiered storage."),
      IntSetting("remote.log.reader.threads", 10)
          .AtLeast(1)
          .Text("The threads that read from tiered storage."),
  };
}

std::vector<Setting> OwnLoginConfigs() {
  return {
      LongSetting("sasl.kerberos.min.time.before.relogin", 60'000)
          .Text("The milliseconds between two attempts to renew the broker's ticket."),
      StringSetting("sasl.kerberos.service.name").Text("The broker's name in Kerberos."),
      DoubleSetting("sasl.kerberos.ticket.renew.window.factor", 0.8)
          .Between(0, 1)
          .Text("The share of its lifetime after which the broker's ticket is renewed."),
      DoubleSetting("sasl.kerberos.ticket.renew.jitter", 0.05)
          .Between(0, 1)
          .Text("The largest random share by which the ticket's renewal is put off."),
      DoubleSetting("sasl.login.refresh.window.factor", 0.8)
          .Between(0, 1)
          .Text("The share of its lifetime after which the broker's own token is renewed."),
      DoubleSetting("sasl.login.refresh.window.jitter", 0.05)
          .Between(0, 1)
          .Text("The largest random share by which the token's renewal is put off."),
      IntSetting("sasl.login.refresh.min.period.seconds", 60)
          .Between(0, INT16_MAX)
          .Text("The shortest time between two renewals of the broker's own token."),
      IntSetting("sasl.login.refresh.buffer.seconds", 300)
          .Between(0, INT16_MAX)
          .Text("The time before its expiry by which the broker's own token is renewed."),
  };
}

std::vector<Setting> AllRows() {
  std::vector<Setting> rows;
  for (const std::vector<Setting>& subject :
       {UnusedReplicationConfigs(), InternalConfigs(), GroupConfigs(), UnusedTieredStorageConfigs(),
        OwnLoginConfigs()}) {
    rows.insert(rows.end(), subject.begin(), subject.end());
  }
  for (Setting& row : rows) row.OnlyStored();
  rows.push_back(LongSetting("replica.alter.log.dirs.io.max.bytes.per.second", INT64_MAX)
                     .AtLeast(0)
                     .Text("The bytes a second that move between data directories."));
  return rows;
}

}  // namespace

absl::Span<const Setting> UnusedBrokerSettings() {
  static const auto* const rows = new std::vector<Setting>(AllRows());
  return *rows;
}

}  // namespace gyre
