#include "tests/unit/broker/nodes/fake_nodes.h"

#include <algorithm>
#include <cstddef>

#include "absl/strings/str_cat.h"

namespace gyre {

void FakeNodeLink::Call(NodeCall call) {
  if (is_closed_ || thread_.is_stopped_) return;
  const int64_t deadline_ms = thread_.clock_.NowMs() + call.options.timeout_ms;
  calls_.push_back({std::move(call), deadline_ms});
}

void FakeNodeLink::Close() {
  is_closed_ = true;
  has_request_ = false;
  // The destructor of a callback may call the link.
  std::exchange(calls_, {}).clear();
}

void FakeNodeLink::AnswerBytes(std::string body) {
  CHECK(has_request_) << "the link " << options_.purpose << " has no request";
  const auto owner = std::make_shared<const std::string>(std::move(body));
  Finish(0, NodeAnswer{sent_.back().version, *owner, owner});
  thread_.Run();
}

void FakeNodeLink::Fail(absl::Status status) {
  CHECK(has_request_) << "the link " << options_.purpose << " has no request";
  Finish(0, std::move(status));
  thread_.Run();
}

absl::Status FakeNodeLink::RejectAnswer(ApiKey api) {
  ++rejected_count_;
  return absl::DataLossError(
      absl::StrCat("the peer's answer to ", ApiKeyName(api), " is malformed"));
}

bool FakeNodeLink::TryStep() {
  for (size_t i = 0; i < calls_.size(); ++i) {
    if (calls_[i].deadline_ms > thread_.clock_.NowMs()) continue;
    Finish(i, absl::DeadlineExceededError("the peer did not answer in time"));
    return true;
  }
  if (calls_.empty()) return false;
  const std::optional<NodeAddress> address = options_.address();
  if (has_request_) {
    if (address == sent_.back().address) return false;
    Finish(0, absl::UnavailableError("the peer's address has changed"));
    return true;
  }
  if (!address.has_value()) return false;
  NodeCall& call = calls_.front().call;
  const ApiKey api = call.api;
  int16_t version = call.options.max_version;
  if (const auto limit = thread_.max_versions_.find(api); limit != thread_.max_versions_.end()) {
    version = std::min(version, limit->second);
  }
  if (version < call.options.min_version) {
    Finish(0, absl::UnimplementedError(absl::StrCat("the peer lacks ", ApiKeyName(api))));
    return true;
  }
  auto encode = std::move(call.encode);
  sent_.push_back({api, version, encode(version), *address});
  has_request_ = !is_closed_;
  return true;
}

void FakeNodeLink::Finish(size_t index, absl::StatusOr<NodeAnswer> answer) {
  NodeCall call = std::move(calls_[index].call);
  calls_.erase(calls_.begin() + static_cast<std::ptrdiff_t>(index));
  if (index == 0) has_request_ = false;
  call.done(std::move(answer));
}

std::shared_ptr<NodeLink> FakeNodeThread::Open(LinkOptions options) {
  return links_.emplace_back(std::make_shared<FakeNodeLink>(*this, std::move(options)));
}

void FakeNodeThread::PostAfter(int64_t delay_ms, Task task) {
  if (!is_stopped_) tasks_.emplace(clock_.NowMs() + delay_ms, std::move(task));
}

void FakeNodeThread::Run() {
  constexpr int kMaxSteps = 1'000'000;
  for (int steps = 0; TryStep(); ++steps) CHECK_LT(steps, kMaxSteps) << "the thread never rests";
}

void FakeNodeThread::AdvanceMs(int64_t ms) {
  const int64_t end_ms = clock_.NowMs() + ms;
  for (Run(); clock_.NowMs() < end_ms; Run()) {
    int64_t next_ms = tasks_.empty() ? end_ms : std::min(end_ms, tasks_.begin()->first);
    for (const auto& link : links_) {
      for (const auto& waiting : link->calls_) next_ms = std::min(next_ms, waiting.deadline_ms);
    }
    clock_.AdvanceMs(next_ms - clock_.NowMs());
  }
}

void FakeNodeThread::Stop() {
  is_stopped_ = true;
  std::exchange(tasks_, {}).clear();
  for (const auto& link : std::vector(links_)) link->Close();
}

std::vector<FakeNodeLink*> FakeNodeThread::Links(absl::string_view purpose) const {
  std::vector<FakeNodeLink*> found;
  for (const auto& link : links_) {
    if (!link->is_closed() && link->options().purpose == purpose) found.push_back(link.get());
  }
  return found;
}

FakeNodeLink& FakeNodeThread::Link(absl::string_view purpose) const {
  const std::vector<FakeNodeLink*> found = Links(purpose);
  CHECK_EQ(found.size(), 1u) << "open links with the purpose " << purpose;
  return *found.front();
}

FakeNodeLink* FakeNodeThread::FindLink(absl::string_view purpose, uint16_t port) const {
  for (FakeNodeLink* link : Links(purpose)) {
    const std::optional<NodeAddress> address = link->options().address();
    if (address.has_value() && address->port == port) return link;
  }
  return nullptr;
}

bool FakeNodeThread::TryStep() {
  if (!tasks_.empty() && tasks_.begin()->first <= clock_.NowMs()) {
    tasks_.extract(tasks_.begin()).mapped()();
    return true;
  }
  // A callback may open a link.
  return std::ranges::any_of(std::vector(links_), [](const auto& link) { return link->TryStep(); });
}

}  // namespace gyre
