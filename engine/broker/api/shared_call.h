// A request whose answer is put together by callbacks, such as the operations of a coordinator's
// shards. Every callback that adds to the result shares the call, and the reply leaves when the
// last of them lets go. So a request is answered exactly once, whether it visits one shard, fifty
// or none.
//
// A broker that is being destroyed drops callbacks without running them. So MakeResponse reads only
// the call, and never a service.
//
// Threads: several callbacks at a time, each of which writes only its own part of `result`.
// Owns: the right to answer.
#ifndef GYRE_ENGINE_BROKER_API_SHARED_CALL_H_
#define GYRE_ENGINE_BROKER_API_SHARED_CALL_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/string_view.h"
#include "engine/broker/api/request_context.h"
#include "proto/wire/error_code.h"

namespace gyre {

template <typename Request, typename Result>
class SharedCall {
 public:
  using MakeResponse = typename Request::Response (*)(const SharedCall& call);

  // Null when RequestContext::Decode has spent the context.
  static std::shared_ptr<SharedCall> Decode(RequestContext context, MakeResponse make_response) {
    auto call = std::make_shared<SharedCall>(std::move(context));
    if (!call->context_.Decode(call->request)) return nullptr;
    call->make_response_ = make_response;
    return call;
  }

  explicit SharedCall(RequestContext context) : context_(std::move(context)) {}
  ~SharedCall() {
    if (make_response_ == nullptr) return;
    if (context_.abandoned()) {
      context_.ReplyNothing();
    } else {
      context_.Reply(make_response_(*this));
    }
  }

  const RequestContext& context() const { return context_; }
  int16_t version() const { return context_.version(); }

  // Empties `request` and gives its memory back, before a long wait.
  void ReleaseRequest() {
    request = Request();
    context_.ReleaseFrame();
    context_.ReleaseItems();
  }

  // An item takes far more memory in the answer than in the request, and time in a shard that other
  // clients share. False: the request names too many, and its connection is being closed.
  bool CheckItemCount(size_t count) {
    if (count <= 500'000) return true;
    make_response_ = nullptr;
    context_.Close(
        "a request with more than 500,000 groups, members, transactional ids or partitions; ask in "
        "parts");
    return false;
  }

  Request request;
  Result result{};

 private:
  RequestContext context_;
  MakeResponse make_response_ = nullptr;
};

// The `done` of an operation. If the shard fails the operation, a value that holds nothing but the
// shard's error replaces `part`, which lies in the call's result.
template <typename Call, typename Part>
auto ReplaceOnError(std::shared_ptr<Call> call, Part& part) {
  // The aliasing pointer keeps the call alive, and fits into a callback without an allocation.
  return [shared = std::shared_ptr<Part>(std::move(call), &part)](ErrorCode error) {
    if (error != ErrorCode::kNone) *shared = Part{error};
  };
}

// Keeps the first item of each key, so that a short request cannot ask for a large answer often.
template <typename Item, typename KeyOf = std::identity>
void DropRepeated(std::vector<Item>& items, KeyOf key_of = {}) {
  absl::flat_hash_set<absl::string_view> seen;
  std::erase_if(items, [&](const Item& item) { return !seen.insert(key_of(item)).second; });
}

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_API_SHARED_CALL_H_
