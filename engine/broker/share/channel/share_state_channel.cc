#include "engine/broker/share/channel/share_state_channel.h"

#include <atomic>
#include <cstddef>
#include <memory>
#include <utility>

namespace gyre {
namespace {

// Each call writes only its own result.
struct GatheredShareResults {
  std::vector<ShareStateResult> results;
  std::atomic<size_t> open_count;
  ShareStateChannel::AllDone done;
};

}  // namespace

void ShareStateChannel::CallAll(std::vector<ShareStateRequest> requests, AllDone done) {
  if (requests.empty()) return done({});
  const auto all = std::make_shared<GatheredShareResults>();
  all->results.resize(requests.size());
  all->open_count.store(requests.size(), std::memory_order_relaxed);
  all->done = std::move(done);
  for (size_t i = 0; i < requests.size(); ++i) {
    Call(std::move(requests[i]), [all, i](ShareStateResult result) {
      all->results[i] = std::move(result);
      // acq_rel lets the last call see the results of the others.
      if (all->open_count.fetch_sub(1, std::memory_order_acq_rel) > 1) return;
      std::exchange(all->done, nullptr)(std::move(all->results));
    });
  }
}

}  // namespace gyre
