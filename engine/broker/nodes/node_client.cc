#include "engine/broker/nodes/node_client.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/broker/nodes/node_connection.h"
#include "engine/fs/file_closer.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// Each link has a lower limit of its own. This one lies below the start of a TLS alert.
constexpr int64_t kLargestNodeAnswerBytes = 320 << 20;
// Wait submits and reaps in one system call, so a turn leaves the ring to it unless tasks keep
// coming.
constexpr int kMostTurnsWithoutRing = 4;

}  // namespace

NodeClient::NodeClient(NodeClientOptions options)
    : options_(std::move(options)),
      decoder_(kLargestNodeAnswerBytes),
      mailbox_(std::make_shared<NodeMailbox>(*options_.ring)),
      connector_(
          new Connector(*options_.ring, *options_.clock, decoder_, *this, options_.connector)),
      connector_for_links_(*connector_) {}

NodeClient::~NodeClient() { mailbox_->Close(); }

std::shared_ptr<NodeLink> NodeClient::Open(LinkOptions options) {
  ClientOptions client;
  client.client_id = absl::StrCat("broker-", options_.node_id, "-", options.purpose);
  client.security = options.kind == NodeKind::kController ? options_.controller_security
                                                          : options_.broker_security;
  NodeConnection::Context context{mailbox_,
                                  connector_for_links_,
                                  names_,
                                  *options_.clock,
                                  options_.metrics->Of(options.purpose),
                                  std::move(client)};
  auto link = std::make_shared<NodeConnection>(std::move(options), std::move(context));
  Post([this, link] { links_.push_back(link); });
  return link;
}

void NodeClient::PostAfter(int64_t delay_ms, Task task) {
  const int64_t due_ns = delay_ms > 0 ? options_.clock->NowNs() + delay_ms * 1'000'000 : 0;
  mailbox_->Post({due_ns, std::move(task)});
}

void NodeClient::OnThreadStart() {
  SetFreesFilesInBackground(options_.frees_files_in_background);
  const absl::Status attached = connector_->Attach();
  CHECK(attached.ok()) << attached;
}

void NodeClient::OnThreadStop() {
  mailbox_->Close();
  delayed_.clear();
  for (const auto& link : std::exchange(links_, {})) link->Shut();
  connector_.reset();
  SetFreesFilesInBackground(false);
}

void NodeClient::CheckInvariants() const {
  connector_->CheckInvariants();
  for (const auto& link : links_) link->CheckInvariants();
}

bool NodeClient::RunOnce(int64_t now_ns) {
  if (++turns_without_ring_ > kMostTurnsWithoutRing) Wait(now_ns, now_ns);
  const bool ran_tasks = RunTasks(now_ns);
  std::erase_if(links_, [](const auto& link) { return link->is_shut(); });
  for (const auto& link : links_) link->Turn(now_ns);
  return std::exchange(had_events_, false) || ran_tasks;
}

bool NodeClient::RunTasks(int64_t now_ns) {
  mailbox_->TakeAll(taken_);
  bool has_run = !taken_.empty();
  for (NodeMailbox::Posted& posted : taken_) {
    if (posted.due_ns == 0) {
      std::exchange(posted.task, nullptr)();
    } else {
      delayed_.emplace(posted.due_ns, std::move(posted.task));
    }
  }
  taken_.clear();
  while (!delayed_.empty() && delayed_.begin()->first <= now_ns) {
    delayed_.extract(delayed_.begin()).mapped()();
    has_run = true;
  }
  return has_run;
}

int64_t NodeClient::NextDeadlineNs() const {
  int64_t deadline_ns = delayed_.empty() ? kNever : delayed_.begin()->first;
  for (const auto& link : links_) deadline_ns = std::min(deadline_ns, link->NextTurnNs());
  return deadline_ns;
}

void NodeClient::Wait(int64_t now_ns, int64_t deadline_ns) {
  turns_without_ring_ = 0;
  const int64_t wait_ns = deadline_ns == kNever ? -1 : std::max<int64_t>(deadline_ns - now_ns, 0);
  had_events_ = connector_->RunOnce(wait_ns != 0 && mailbox_->TryPark() ? wait_ns : 0) > 0;
  mailbox_->Unpark();
}

NodeConnection& NodeClient::OwnerOf(ConnectionHandle connection) {
  // The event's callbacks may post, which need not wake this thread any more.
  mailbox_->Unpark();
  const auto owner =
      std::ranges::find_if(links_, [&](const auto& link) { return link->owns(connection); });
  CHECK(owner != links_.end()) << "a closed connection has no events";
  return **owner;
}

void NodeClient::OnConnected(ConnectionHandle connection) { OwnerOf(connection).OnConnected(); }

void NodeClient::OnFrame(ConnectionHandle connection, absl::string_view payload) {
  OwnerOf(connection).OnFrame(payload);
}

void NodeClient::OnClosed(ConnectionHandle connection, const absl::Status& why) {
  OwnerOf(connection).OnClosed(why);
}

}  // namespace gyre
