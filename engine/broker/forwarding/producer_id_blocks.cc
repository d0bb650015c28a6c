#include "engine/broker/forwarding/producer_id_blocks.h"

#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "glog/logging.h"
#include "proto/allocate_producer_ids.h"
#include "proto/wire/error_code.h"

namespace gyre {

namespace {

constexpr int64_t kProducerIdsRetryPauseMs = 100;
constexpr int64_t kProducerIdsTimeoutMs = 10'000;

}  // namespace

void ProducerIdBlocks::Start() {
  MutexLock lock(mutex_);
  MaybeFetch();
}

std::optional<int64_t> ProducerIdBlocks::TryTake() {
  MutexLock lock(mutex_);
  std::optional<int64_t> id;
  if (!blocks_.empty()) {
    id = blocks_.front().next++;
    --left_count_;
    if (blocks_.front().next == blocks_.front().end) blocks_.pop_front();
  }
  MaybeFetch();
  return id;
}

void ProducerIdBlocks::MaybeFetch() {
  if (left_count_ > refill_at_count_ || std::exchange(is_fetching_, true)) return;
  nodes_.Post([this] { Fetch(); });
}

void ProducerIdBlocks::Fetch() {
  if (contacts_.broker_epoch() < 0) {
    return nodes_.PostAfter(kProducerIdsRetryPauseMs, [this] { Fetch(); });
  }
  link_.Ask<proto::AllocateProducerIdsRequest>(
      {.timeout_ms = kProducerIdsTimeoutMs},
      [this](int16_t version) {
        return EncodeBody(
            proto::AllocateProducerIdsRequest{.broker_id = node_id_,
                                              .broker_epoch = contacts_.broker_epoch()},
            version);
      },
      [this](const absl::StatusOr<Answered<proto::AllocateProducerIdsResponse>>& answer) {
        const absl::Status added = answer.ok() ? Add(answer->response) : answer.status();
        if (!added.ok()) OnFailure(added);
      });
}

absl::Status ProducerIdBlocks::Add(const proto::AllocateProducerIdsResponse& response) {
  if (response.error_code != ErrorCode::kNone) {
    return absl::UnavailableError(
        absl::StrCat("the controller answers ", ErrorCodeName(response.error_code)));
  }
  const int64_t first = response.producer_id_start;
  const int64_t count = response.producer_id_len;
  MutexLock lock(mutex_);
  if (count <= 0 || first < reserved_end_ || first > INT64_MAX - count) {
    return absl::DataLossError(absl::StrCat("the controller offers ", count, " ids from ", first,
                                            ", but a block must have ids and begin at ",
                                            reserved_end_, " or later"));
  }
  reserved_end_ = first + count;
  blocks_.push_back({first, reserved_end_});
  left_count_ += count;
  refill_at_count_ = count / 2;
  is_fetching_ = false;
  return absl::OkStatus();
}

void ProducerIdBlocks::OnFailure(const absl::Status& failure) {
  nodes_.PostAfter(kProducerIdsRetryPauseMs, [this] { Fetch(); });
  MutexLock lock(mutex_);
  ++failure_count_;
  if (uint64_t suppressed; failure_log_.TryTake(clock_.NowNs(), &suppressed)) {
    LOG(WARNING) << "cannot get producer ids, of which " << left_count_
                 << " are left: " << failure.message()
                 << "; the broker keeps asking, and new producers wait once no id is left; check "
                    "the active controller"
                 << HeldBackSuffix(suppressed);
  }
}

void ProducerIdBlocks::Collect(MetricSink& sink) {
  MutexLock lock(mutex_);
  sink.Gauge("gyre_producer_ids_left", "Producer ids that this broker can give out now.", "",
             static_cast<double>(left_count_));
  sink.Counter("gyre_producer_id_block_failures_total",
               "Requests for a block of producer ids that brought no block.", "",
               static_cast<double>(failure_count_));
}

}  // namespace gyre
