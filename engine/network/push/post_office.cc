#include "engine/network/push/post_office.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>

#include "absl/container/inlined_vector.h"
#include "engine/network/push/scarce_buffer_owner.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// Keeps a backlog far from the wrap-around of a link's sums.
constexpr int64_t kMaxBacklogBytes = int64_t{1} << 30;

ConnectionLink::Phase PhaseAfter(Letter::Kind kind) {
  if (kind == Letter::Kind::kClose) return ConnectionLink::Phase::kClosing;
  const bool fails = kind == Letter::Kind::kOverflow || kind == Letter::Kind::kInvalid;
  return fails ? ConnectionLink::Phase::kFailed : ConnectionLink::Phase::kOpen;
}

}  // namespace

// Threads: Wake any; the rest under the post office's lock.
class PostOffice::Mailbox {
 public:
  bool has_owner() const { return posted_ != nullptr; }
  void SetOwner(std::atomic<uint64_t>* posted, std::function<void()> wake) {
    posted_ = posted;
    bag_ = Mailbag();
    MutexLock lock(wake_mutex_);
    wake_ = std::move(wake);
  }
  void Wake() {
    MutexLock lock(wake_mutex_);
    if (wake_) wake_();
  }

  // Names a recipient of the next letter. True for the first recipient.
  bool AddRecipient(SlotAddress slot) {
    bag_.recipients.push_back(slot);
    return new_recipients_++ == 0;
  }
  // True: the mailbox was empty.
  bool AddLetter(const Letter& letter) {
    size_t end = bag_.recipients.size();
    size_t begin = end - std::exchange(new_recipients_, 0);
    const bool was_empty = bag_.entries.empty();
    if (!was_empty) {
      const Mailbag::Entry& last = bag_.entries.back();
      const SlotAddress* const all = bag_.recipients.data();
      if (std::equal(all + last.begin, all + last.end, all + begin, all + end)) {
        begin = last.begin;
        end = last.end;
        bag_.recipients.resize(end);
      }
    }
    bag_.entries.push_back({letter, begin, end});
    // Pairs with the seat's parked flag.
    posted_->fetch_add(1, std::memory_order_seq_cst);
    return was_empty;
  }
  void Swap(Mailbag* bag) { std::swap(bag_, *bag); }

 private:
  std::atomic<uint64_t>* posted_ = nullptr;
  Mailbag bag_;
  size_t new_recipients_ = 0;
  Mutex wake_mutex_;
  std::function<void()> wake_ ABSL_GUARDED_BY(wake_mutex_);
};

// The mailboxes that one call of Post reaches.
struct PostOffice::Posting {
  void Add(const Letter& letter) {
    for (Mailbox* mailbox : addressed) {
      if (mailbox->AddLetter(letter)) to_wake.push_back(mailbox);
    }
    addressed.clear();
  }

  absl::InlinedVector<Mailbox*, 256> addressed;
  absl::InlinedVector<Mailbox*, 256> to_wake;
};

void ConnectionLink::ReleaseReference() {
  // The writes of other holders happen before the state's destructor.
  if (references.fetch_sub(1, std::memory_order_acq_rel) != 1) return;
  RefPtr<PostOffice>::Adopt(office())->DeleteLink(this);
}

PostOffice::PostOffice(int64_t max_unsent_bytes)
    : max_unsent_bytes_(std::min(max_unsent_bytes, kMaxBacklogBytes)) {}

PostOffice::~PostOffice() = default;

Letter PostOffice::LetterOf(const NetworkSend& message) {
  if (!message.valid()) return {.kind = Letter::Kind::kInvalid};
  const int64_t part_count = std::max<int64_t>(1, std::ssize(message.parts()));
  const int64_t bytes = message.memory_bytes() + part_count * Letter::kPartBytes;
  Letter letter = {.charged_bytes = static_cast<uint32_t>(std::min(bytes, kMaxBacklogBytes)),
                   .parts = message.parts()};
  for (NetworkSend::Part& part : letter.parts) {
    Buffer* const buffer = std::get_if<Buffer>(&part);
    if (buffer != nullptr && ScarceBufferOwner::Owns(*buffer)) {
      *buffer = Buffer::CopyOf(buffer->view());
    }
  }
  return letter;
}

size_t PostOffice::Post(const Letter& letter, absl::Span<const RefPtr<ConnectionLink>> links,
                        const ConnectionLink* except) {
  size_t accepted = 0;
  Posting posting;
  {
    MutexLock lock(mutex_);
    for (const RefPtr<ConnectionLink>& link : links) {
      if (link.get() == except || !link->is_open()) continue;
      if (HasRoom(*link, letter)) {
        Address(letter, *link, &posting);
        ++accepted;
      } else {
        overflowing_.push_back(link.get());
      }
    }
    posting.Add(letter);

    const Letter overflow = {.kind = Letter::Kind::kOverflow};
    for (ConnectionLink* link : overflowing_) Address(overflow, *link, &posting);
    overflowing_.clear();
    posting.Add(overflow);
  }
  for (Mailbox* mailbox : posting.to_wake) mailbox->Wake();
  return letter.kind == Letter::Kind::kInvalid ? 0 : accepted;
}

bool PostOffice::HasRoom(const ConnectionLink& link, const Letter& letter) const {
  const int64_t unsent_bytes = link.unsent_bytes();
  return letter.kind != Letter::Kind::kPush || unsent_bytes == 0 ||
         unsent_bytes + letter.charged_bytes <= max_unsent_bytes_;
}

void PostOffice::Address(const Letter& letter, ConnectionLink& link, Posting* posting) {
  link.CountPosted(letter.charged_bytes);
  link.phase.store(PhaseAfter(letter.kind), std::memory_order_relaxed);
  if (link.mailbox == ConnectionLink::kMoving) return kept_[&link].push_back(letter);
  Mailbox* const mailbox = mailboxes_[link.mailbox].get();
  if (mailbox->AddRecipient(link.slot)) posting->addressed.push_back(mailbox);
}

uint16_t PostOffice::OpenMailbox(std::atomic<uint64_t>* posted, std::function<void()> wake) {
  MutexLock lock(mutex_);
  size_t index = 0;
  while (index < mailboxes_.size() && mailboxes_[index]->has_owner()) ++index;
  CHECK_LT(index, ConnectionLink::kMoving);
  if (index == mailboxes_.size()) mailboxes_.push_back(std::make_unique<Mailbox>());
  mailboxes_[index]->SetOwner(posted, std::move(wake));
  return static_cast<uint16_t>(index);
}

void PostOffice::CloseMailbox(uint16_t mailbox) {
  MutexLock lock(mutex_);
  mailboxes_[mailbox]->SetOwner(nullptr, nullptr);
}

void PostOffice::Collect(uint16_t mailbox, Mailbag* bag) {
  bag->entries.clear();
  bag->recipients.clear();
  MutexLock lock(mutex_);
  mailboxes_[mailbox]->Swap(bag);
}

RefPtr<ConnectionLink> PostOffice::MakeLink() {
  AddReference();  // until the link's last release
  return RefPtr<ConnectionLink>(NewLink());
}

std::vector<Letter> PostOffice::Arrive(ConnectionLink& link, uint16_t mailbox, SlotAddress slot) {
  MutexLock lock(mutex_);
  link.mailbox = mailbox;
  link.slot = slot;
  auto kept = kept_.extract(&link);
  if (kept.empty()) return {};
  return std::move(kept.mapped());
}

void PostOffice::Depart(ConnectionLink& link) {
  MutexLock lock(mutex_);
  Mailbox& mailbox = *mailboxes_[std::exchange(link.mailbox, ConnectionLink::kMoving)];
  mailbox.AddRecipient(link.slot);
  mailbox.AddLetter({.kind = Letter::Kind::kMoved});
}

void PostOffice::Return(ConnectionLink& link, std::vector<Letter> letters) {
  MutexLock lock(mutex_);
  std::vector<Letter>& kept = kept_[&link];
  std::move(kept.begin(), kept.end(), std::back_inserter(letters));
  kept = std::move(letters);
}

void PostOffice::Disconnect(ConnectionLink& link) {
  MutexLock lock(mutex_);
  if (link.is_open()) link.phase.store(ConnectionLink::Phase::kFailed, std::memory_order_relaxed);
  kept_.erase(&link);
}

}  // namespace gyre
