#include "engine/broker/sources/single_node.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/broker/metadata/metadata_log.h"
#include "engine/broker/security/sasl/authenticator.h"
#include "engine/storage/log_manager.h"
#include "glog/logging.h"

namespace gyre {
namespace {

MetadataStoreOptions StoreOptionsOf(const SourceContext& context) {
  MetadataStoreOptions store;
  store.config = &context.config;
  store.clock = context.options.clock;
  store.random = &context.random;
  store.cache = &context.cache;
  store.replicas = &context.replicas;
  store.lane = context.options.lane;
  store.file_system = &context.directories.online.front()->file_system();
  store.unclean_start = !context.directories.was_clean_stop();
  store.publisher = &context.publisher;
  store.may_leave_cluster = context.options.may_leave_cluster;
  const SaslSettings* const sasl = context.options.sasl.get();
  store.has_initial_users = sasl != nullptr && !sasl->initial_users.empty();
  return store;
}

}  // namespace

SingleNode::SingleNode(const SourceContext& context)
    : context_(context), store_(StoreOptionsOf(context)) {
  context.services.controller = &store_;
  context.services.provisioner = &store_;
}

absl::Status SingleNode::CheckMetadataLogIsThere() const {
  const LogManager& logs = context_.replicas.logs();
  const LogRef metadata_log = logs.Find(MetadataLogPartition());
  if (metadata_log != nullptr &&
      (metadata_log->is_offline() || metadata_log->log_end_offset() > 0)) {
    return absl::OkStatus();
  }
  // Nothing was ever recorded, so there can be no topic.
  for (const LogRef& log : logs.All()) {
    if (log == metadata_log) continue;
    return absl::FailedPreconditionError(absl::StrCat(
        "data directory ", context_.options.log_dir, " holds partition ",
        log->topic_partition().ToString(), " but no metadata log; restore ",
        MetadataLogPartition().ToString(), " or give an empty directory with --log_dirs"));
  }
  return absl::OkStatus();
}

absl::StatusOr<LogRef> SingleNode::OpenMetadataLog() {
  LogManager& logs = context_.replicas.logs();
  const LogConfig config = ConfigOfMetadataLog(context_.config.metadata_log);
  if (LogRef log = logs.Find(MetadataLogPartition())) {
    log->UpdateConfig(config);
    return log;
  }
  return logs.Create(MetadataLogPartition(), kMetadataTopicId, config,
                     logs.directory().directory_id());
}

absl::Status SingleNode::Open() {
  GYRE_RETURN_IF_ERROR(CheckMetadataLogIsThere());
  GYRE_ASSIGN_OR_RETURN(LogRef metadata_log, OpenMetadataLog());
  // No client may hear of a topic that a power cut can take back.
  metadata_log->SetFlusher(context_.replicas.logs().always_durable_flusher());
  GYRE_RETURN_IF_ERROR(store_.Open(std::move(metadata_log)));
  const SaslSettings* const sasl = context_.options.sasl.get();
  return sasl == nullptr ? absl::OkStatus() : AddInitialUsers(*sasl, store_);
}

absl::Status SingleNode::Register(std::vector<BrokerEndpointImage> endpoints) {
  return store_.Register(std::move(endpoints));
}

void SingleNode::Close() {
  const absl::Status recorded = store_.Close();
  if (!recorded.ok()) LOG(ERROR) << "recording the clean stop: " << recorded.message();
}

}  // namespace gyre
