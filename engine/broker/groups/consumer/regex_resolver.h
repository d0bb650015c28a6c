// Decides when the regular expressions of one group are matched against the topics, and runs one
// RegexScan at a time. All groups of a shard share one budget of steps per millisecond. A cheap
// scan ends inside the heartbeat that starts it. A costly scan goes on at deadlines, and its result
// waits for the next heartbeat of a subscriber, whose rights then filter it.
//
// Threads: the shard's turn.
// Borrows: the context and the group id.
#ifndef GYRE_ENGINE_BROKER_GROUPS_CONSUMER_REGEX_RESOLVER_H_
#define GYRE_ENGINE_BROKER_GROUPS_CONSUMER_REGEX_RESOLVER_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "engine/broker/groups/consumer/regex_scan.h"
#include "engine/broker/groups/epochs/subscription_table.h"
#include "engine/broker/groups/group_context.h"
#include "engine/broker/metadata/metadata_image.h"

namespace gyre {

class RegexResolver {
 public:
  struct Matches {
    TopicNames topics;
    int64_t image_offset;
  };

  RegexResolver(GroupContext& context, absl::string_view group_id)
      : context_(context), group_id_(group_id) {}

  // Follows each heartbeat of a subscriber. Returns the result of each finished scan once.
  std::optional<Matches> Poll(absl::string_view regex,
                              const std::shared_ptr<const MetadataImage>& image);
  // Follows the departure of the last subscriber.
  void Forget(absl::string_view regex);

  int64_t next_deadline_ms() const { return next_slice_ms_; }
  void OnDeadline();

  int64_t size_bytes() const { return size_bytes_ + (scan_ == nullptr ? 0 : scan_->size_bytes()); }

 private:
  struct Expression {
    // Of the latest scan. Every change of topics or ACLs moves the offset.
    std::optional<int64_t> image_offset;
    int64_t scan_time_ms = 0;
    std::optional<TopicNames> found;  // not yet returned by Poll
  };

  static int64_t BytesOf(absl::string_view regex, const Expression& expression);
  bool NeedsScan(const Expression& expression, const MetadataImage& image) const;
  void SetFound(absl::string_view regex, Expression& expression, std::optional<TopicNames> found);
  // Charges the shard's budget with the cost beyond `paid_ms`.
  void RunSlice(int64_t paid_ms);
  void ReserveSlice();

  GroupContext& context_;
  const absl::string_view group_id_;
  std::map<std::string, Expression, std::less<>> expressions_;
  std::unique_ptr<RegexScan> scan_;
  int64_t next_slice_ms_ = kNoDeadline;  // kNoDeadline without a scan
  int64_t size_bytes_ = 0;               // of expressions_
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_CONSUMER_REGEX_RESOLVER_H_
