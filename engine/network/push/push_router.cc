#include "engine/network/push/push_router.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>

#include "absl/container/inlined_vector.h"
#include "engine/base/limits.h"
#include "engine/network/push/scarce_buffer_owner.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// Keeps a backlog far from the wrap-around of a link's sums.
constexpr int64_t kMaxBacklogBytes = int64_t{1} << 30;

// A push counts only its own bytes, so it must not hold received memory. That memory lies on the
// heap while the slab is full. A larger block, or a cached one, is the application's own.
bool NeedsCopy(const Buffer& buffer, const NetworkSend& message) {
  return ScarceBufferOwner::Owns(buffer) ||
         (buffer.IsSmallPartOfHeapBlock() && buffer.block()->capacity_bytes <= kSlabMaxBytes &&
          !message.IsCached(buffer));
}

ConnectionLink::Phase PhaseAfter(Push::Kind kind) {
  if (kind == Push::Kind::kClose) return ConnectionLink::Phase::kClosing;
  const bool fails = kind == Push::Kind::kOverflow || kind == Push::Kind::kInvalid;
  return fails ? ConnectionLink::Phase::kFailed : ConnectionLink::Phase::kOpen;
}

}  // namespace

// Threads: Wake any; the rest under the router's lock.
class PushRouter::Mailbox {
 public:
  bool has_owner() const { return posted_ != nullptr; }
  void SetOwner(std::atomic<uint64_t>* posted, std::function<void()> wake) {
    posted_ = posted;
    pushes_ = PostedPushes();
    MutexLock lock(wake_mutex_);
    wake_ = std::move(wake);
  }
  void Wake() {
    MutexLock lock(wake_mutex_);
    if (wake_) wake_();
  }

  // Names a recipient of the next push. True for the first recipient.
  bool AddRecipient(SlotAddress slot) {
    pushes_.recipients.push_back(slot);
    return new_recipients_++ == 0;
  }
  // True: the mailbox was empty.
  bool AddPush(const Push& push) {
    size_t end = pushes_.recipients.size();
    size_t begin = end - std::exchange(new_recipients_, 0);
    const bool was_empty = pushes_.entries.empty();
    if (!was_empty) {
      const PostedPushes::Entry& last = pushes_.entries.back();
      const SlotAddress* const all = pushes_.recipients.data();
      if (std::equal(all + last.begin, all + last.end, all + begin, all + end)) {
        begin = last.begin;
        end = last.end;
        pushes_.recipients.resize(end);
      }
    }
    pushes_.entries.push_back({push, begin, end});
    // Pairs with the seat's parked flag.
    posted_->fetch_add(1, std::memory_order_seq_cst);
    return was_empty;
  }
  void Swap(PostedPushes* pushes) { std::swap(pushes_, *pushes); }

 private:
  std::atomic<uint64_t>* posted_ = nullptr;
  PostedPushes pushes_;
  size_t new_recipients_ = 0;
  Mutex wake_mutex_;
  std::function<void()> wake_ ABSL_GUARDED_BY(wake_mutex_);
};

// The mailboxes that one call of Post reaches.
struct PushRouter::Posting {
  void Add(const Push& push) {
    for (Mailbox* mailbox : addressed) {
      if (mailbox->AddPush(push)) to_wake.push_back(mailbox);
    }
    addressed.clear();
  }

  absl::InlinedVector<Mailbox*, 256> addressed;
  absl::InlinedVector<Mailbox*, 256> to_wake;
};

void ConnectionLink::ReleaseReference() {
  // The writes of other holders happen before the state's destructor.
  if (references.fetch_sub(1, std::memory_order_acq_rel) != 1) return;
  RefPtr<PushRouter>::Adopt(router())->DeleteLink(this);
}

PushRouter::PushRouter(int64_t max_unsent_bytes)
    : max_unsent_bytes_(std::min(max_unsent_bytes, kMaxBacklogBytes)) {}

PushRouter::~PushRouter() = default;

Push PushRouter::PushOf(const NetworkSend& message) {
  if (!message.valid()) return {.kind = Push::Kind::kInvalid};
  const int64_t part_count = std::max<int64_t>(1, std::ssize(message.parts()));
  const int64_t bytes = message.memory_bytes() + part_count * Push::kPartBytes;
  Push push = {.charged_bytes = static_cast<uint32_t>(std::min(bytes, kMaxBacklogBytes)),
               .parts = message.parts()};
  for (NetworkSend::Part& part : push.parts) {
    Buffer* const buffer = std::get_if<Buffer>(&part);
    if (buffer != nullptr && NeedsCopy(*buffer, message)) {
      *buffer = Buffer::CopyOf(buffer->view());
    }
  }
  return push;
}

size_t PushRouter::Post(const Push& push, absl::Span<const RefPtr<ConnectionLink>> links,
                        const ConnectionLink* except) {
  size_t accepted = 0;
  Posting posting;
  {
    MutexLock lock(mutex_);
    for (const RefPtr<ConnectionLink>& link : links) {
      if (link.get() == except || !link->is_open()) continue;
      if (HasRoom(*link, push)) {
        Address(push, *link, &posting);
        ++accepted;
      } else {
        overflowing_.push_back(link.get());
      }
    }
    posting.Add(push);

    const Push overflow = {.kind = Push::Kind::kOverflow};
    for (ConnectionLink* link : overflowing_) Address(overflow, *link, &posting);
    overflowing_.clear();
    posting.Add(overflow);
  }
  for (Mailbox* mailbox : posting.to_wake) mailbox->Wake();
  return push.kind == Push::Kind::kInvalid ? 0 : accepted;
}

bool PushRouter::HasRoom(const ConnectionLink& link, const Push& push) const {
  const int64_t unsent_bytes = link.unsent_bytes();
  return push.kind != Push::Kind::kPush || unsent_bytes == 0 ||
         unsent_bytes + push.charged_bytes <= max_unsent_bytes_;
}

void PushRouter::Address(const Push& push, ConnectionLink& link, Posting* posting) {
  link.CountPosted(push.charged_bytes);
  link.phase.store(PhaseAfter(push.kind), std::memory_order_relaxed);
  if (link.mailbox == ConnectionLink::kMoving) return kept_[&link].push_back(push);
  Mailbox* const mailbox = mailboxes_[link.mailbox].get();
  if (mailbox->AddRecipient(link.slot)) posting->addressed.push_back(mailbox);
}

uint16_t PushRouter::OpenMailbox(std::atomic<uint64_t>* posted, std::function<void()> wake) {
  MutexLock lock(mutex_);
  size_t index = 0;
  while (index < mailboxes_.size() && mailboxes_[index]->has_owner()) ++index;
  CHECK_LT(index, ConnectionLink::kMoving);
  if (index == mailboxes_.size()) mailboxes_.push_back(std::make_unique<Mailbox>());
  mailboxes_[index]->SetOwner(posted, std::move(wake));
  return static_cast<uint16_t>(index);
}

void PushRouter::CloseMailbox(uint16_t mailbox) {
  MutexLock lock(mutex_);
  mailboxes_[mailbox]->SetOwner(nullptr, nullptr);
}

void PushRouter::Collect(uint16_t mailbox, PostedPushes* pushes) {
  pushes->entries.clear();
  pushes->recipients.clear();
  MutexLock lock(mutex_);
  mailboxes_[mailbox]->Swap(pushes);
}

RefPtr<ConnectionLink> PushRouter::MakeLink() {
  AddReference();  // until the link's last release
  return RefPtr<ConnectionLink>(NewLink());
}

std::vector<Push> PushRouter::Arrive(ConnectionLink& link, uint16_t mailbox, SlotAddress slot) {
  MutexLock lock(mutex_);
  link.mailbox = mailbox;
  link.slot = slot;
  auto kept = kept_.extract(&link);
  if (kept.empty()) return {};
  return std::move(kept.mapped());
}

void PushRouter::Depart(ConnectionLink& link) {
  MutexLock lock(mutex_);
  Mailbox& mailbox = *mailboxes_[std::exchange(link.mailbox, ConnectionLink::kMoving)];
  mailbox.AddRecipient(link.slot);
  mailbox.AddPush({.kind = Push::Kind::kMoved});
}

void PushRouter::Return(ConnectionLink& link, std::vector<Push> pushes) {
  MutexLock lock(mutex_);
  std::vector<Push>& kept = kept_[&link];
  std::move(kept.begin(), kept.end(), std::back_inserter(pushes));
  kept = std::move(pushes);
}

void PushRouter::Disconnect(ConnectionLink& link) {
  MutexLock lock(mutex_);
  if (link.is_open()) link.phase.store(ConnectionLink::Phase::kFailed, std::memory_order_relaxed);
  kept_.erase(&link);
}

}  // namespace gyre
