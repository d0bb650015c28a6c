#include "engine/network/accept/acceptor.h"

#include <algorithm>
#include <utility>

namespace gyre {

Acceptor::Acceptor(const Listener& listener, std::vector<UniqueFd> listen_fds,
                   std::unique_ptr<uring::Ring> ring, ConnectionQuotas& quotas,
                   ProcessorSet& processors, NetworkMetrics& metrics)
    : ring_(std::move(ring)),
      processors_(processors),
      metrics_(metrics),
      completions_(kMaxCompletions) {
  Intake::Host& host = *this;
  for (UniqueFd& fd : listen_fds) {
    const auto slot = static_cast<uint32_t>(intakes_.size());
    intakes_.push_back(
        std::make_unique<Intake>(listener, std::move(fd), slot, *ring_, quotas, metrics, host));
  }
  thread_.kind = NetworkThread::Kind::kAcceptor;
  thread_.listener = listener.bound.listener_name;
  thread_.ring = ring_.get();
  metrics_.threads.Add(&thread_);
}

Acceptor::Acceptor(const Listener& listener, UniqueFd listen_fd, std::unique_ptr<uring::Ring> ring,
                   ConnectionQuotas& quotas, ProcessorSet& processors, NetworkMetrics& metrics)
    : Acceptor(listener, std::vector<UniqueFd>(), std::move(ring), quotas, processors, metrics) {
  Intake::Host& host = *this;
  intakes_.push_back(std::make_unique<Intake>(listener, std::move(listen_fd), /*slot=*/0, *ring_,
                                              quotas, metrics, host));
}

Acceptor::~Acceptor() { metrics_.threads.Remove(&thread_); }

void Acceptor::StopAccepting() {
  for (const auto& intake : intakes_) intake->StopAccepting();
}

bool Acceptor::stopped() const {
  return std::all_of(intakes_.begin(), intakes_.end(),
                     [](const auto& intake) { return intake->stopped(); });
}

void Acceptor::OnThreadStart() {
  owner_.Bind();
  start_status_ = ring_->Attach();
  started_.store(true, std::memory_order_release);
  started_.notify_all();
}

void Acceptor::OnThreadStop() {
  owner_.Assert();
  for (const auto& intake : intakes_) intake->Abandon();
  owner_.Unbind();
}

bool Acceptor::RunOnce(int64_t now_ns) {
  owner_.Assert();
  if (!start_status_.ok()) return false;
  const size_t reaped = std::exchange(reaped_, 0);
  for (size_t i = 0; i < reaped; ++i) {
    if (completions_[i].token.kind == uring::OpKind::kAccept) {
      intakes_[Intake::SlotOf(completions_[i].token)]->OnCompletion(completions_[i], now_ns);
    }
  }
  for (const auto& intake : intakes_) intake->RunOnce(now_ns);
  return false;
}

int64_t Acceptor::NextDeadlineNs() const {
  owner_.Assert();
  int64_t deadline_ns = ThreadBody::kNever;
  for (const auto& intake : intakes_) {
    deadline_ns = std::min(deadline_ns, intake->NextDeadlineNs());
  }
  return deadline_ns;
}

void Acceptor::Wait(int64_t now_ns, int64_t deadline_ns) {
  owner_.Assert();
  if (!start_status_.ok()) return;
  const int64_t wait_ns =
      deadline_ns == ThreadBody::kNever ? -1 : std::max<int64_t>(0, deadline_ns - now_ns);
  reaped_ = ring_->SubmitAndReap(absl::MakeSpan(completions_), wait_ns);
}

void Acceptor::OnAdmitted(NewConnection connection) { processors_.Place(std::move(connection)); }

}  // namespace gyre
