#include "tools/load/kafka/kafka_load.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

namespace gyre::load {

absl::Status KafkaLoad::Open(Connector& connector) {
  client_ = std::make_unique<KafkaClient>(part_, shared_, connector);
  opened_ns_ = part_.clock->NowNs();
  switch (part_.options.workload) {
    case Workload::kProduce:
      MakeProducers();
      break;
    case Workload::kEndToEnd:
      MakeProducers();
      MakeConsumers(ConsumerMode::kMeasureRecords);
      break;
    case Workload::kConsume:
      MakeConsumers(ConsumerMode::kMeasureFetches);
      break;
    case Workload::kNone:
    case Workload::kEcho:
    case Workload::kConnect:
    case Workload::kIdle:
    case Workload::kMixed:
    case Workload::kTransactions:
      return absl::InternalError("not a workload of producers and consumers");
  }
  for (IndexedProducer& each : producers_) each.producer->Open();
  for (auto& consumer : consumers_) consumer->Open();
  return absl::OkStatus();
}

void KafkaLoad::MakeProducers() {
  const Options& options = part_.options;
  for (int32_t i = thread_; i < options.connections; i += options.threads) {
    producers_.push_back(
        {i, std::make_unique<Producer>(*client_, i, options.workload == Workload::kProduce)});
  }
  writing_ = true;
  shared_.writing_threads.fetch_add(1, std::memory_order_relaxed);
}

void KafkaLoad::MakeGroupConsumers(ConsumerMode mode) {
  for (int32_t i = thread_; i < part_.options.connections; i += part_.options.threads) {
    consumers_.push_back(std::make_unique<Consumer>(*client_, std::vector<int32_t>(), mode));
    memberships_.push_back(std::make_unique<Membership>(*client_, *consumers_.back(), i));
  }
}

void KafkaLoad::MakeConsumers(ConsumerMode mode) {
  if (!part_.options.group.empty()) return MakeGroupConsumers(mode);
  const auto partition_count = static_cast<int32_t>(shared_.cluster.leaders.size());
  const int32_t consumer_count = std::min(part_.options.connections, partition_count);
  for (int32_t i = thread_; i < consumer_count; i += part_.options.threads) {
    std::vector<int32_t> partitions;
    for (int32_t p = i; p < partition_count; p += consumer_count) partitions.push_back(p);
    consumers_.push_back(std::make_unique<Consumer>(*client_, partitions, mode));
  }
}

void KafkaLoad::TurnWhileOpening(int64_t now_ns) {
  for (size_t i = 0; i < memberships_.size(); ++i) {
    memberships_[i]->Turn(now_ns);
    first_failure_.Update(memberships_[i]->member().failure());
    consumers_[i]->Open();
  }
}

bool KafkaLoad::ready() const {
  // A ready thread waits for the start without turning, so its members could not rebalance.
  if (!shared_.GroupIsFormed()) return false;
  return std::all_of(producers_.begin(), producers_.end(),
                     [](const IndexedProducer& each) { return each.producer->ready(); }) &&
         std::all_of(consumers_.begin(), consumers_.end(),
                     [](const auto& consumer) { return consumer->ready(); });
}

absl::Status KafkaLoad::failure() const {
  if (!first_failure_.ok()) return first_failure_;
  const int64_t waited_ns = part_.clock->NowNs() - opened_ns_;
  if (!memberships_.empty()) {
    if (waited_ns <= RebalancePatienceNs(part_.options)) return absl::OkStatus();
    return absl::DeadlineExceededError(
        absl::StrCat("group ", part_.options.group,
                     " did not form in time; check its coordinator, or raise --timeout"));
  }
  if (waited_ns > part_.options.timeout_ns) {
    return absl::DeadlineExceededError("the brokers could not all be connected within --timeout");
  }
  return absl::OkStatus();
}

void KafkaLoad::OnClosed(ConnectionHandle connection, const absl::Status& why) {
  // A connection that fails before the run starts is not retried.
  if (recorder_ == nullptr && first_failure_.ok()) first_failure_ = why;
  ClientLoad::OnClosed(connection, why);
}

void KafkaLoad::Start(Recorder& recorder) {
  recorder_ = &recorder;
  schedule_ = part_.MakeSchedule(recorder.window(), thread_);
  for (IndexedProducer& each : producers_) {
    each.producer->Start(recorder, schedule_.is_open_loop());
  }
  for (auto& consumer : consumers_) consumer->Start(&recorder);
}

Producer* KafkaLoad::NextWithRoom() {
  for (size_t tried = 0; tried < producers_.size(); ++tried) {
    Producer* const producer = producers_[next_producer_].producer.get();
    next_producer_ = (next_producer_ + 1) % producers_.size();
    if (producer->HasRoom()) return producer;
  }
  return nullptr;
}

int64_t KafkaLoad::TurnProducers(int64_t now_ns) {
  int64_t next_ns = INT64_MAX;
  bool blocked = false;
  while (const std::optional<int64_t> due = schedule_.Due(now_ns)) {
    Producer* const producer = NextWithRoom();
    blocked = producer == nullptr;
    if (blocked) {
      schedule_.NoteBlocked();
      break;
    }
    schedule_.NoteRoom(now_ns);
    const int64_t made_ns = part_.clock->NowNs();
    const int64_t intended_ns = schedule_.is_open_loop() ? *due : made_ns;
    if (schedule_.is_open_loop()) {
      recorder_->Started(intended_ns, made_ns, schedule_.OwnDelayNs(intended_ns, made_ns));
    }
    producer->Add(intended_ns, made_ns);
    schedule_.Started();
  }
  if (!blocked) next_ns = schedule_.NextNs(now_ns);
  for (IndexedProducer& each : producers_) {
    if (schedule_.Exhausted(now_ns) && now_ns >= recorder_->window().end_ns) {
      each.producer->Flush();
    }
    next_ns = std::min(next_ns, each.producer->Turn(now_ns));
  }
  return next_ns;
}

int64_t KafkaLoad::Turn(int64_t now_ns) {
  client_->Turn(now_ns);
  if (now_ns < recorder_->window().start_ns) return recorder_->window().start_ns;
  int64_t next_ns = now_ns + kIdleTurnNs;
  if (!producers_.empty()) next_ns = std::min(next_ns, TurnProducers(now_ns));
  for (auto& consumer : consumers_) consumer->Turn(now_ns);
  UpdateDone(now_ns);
  TurnMemberships(now_ns);
  return next_ns;
}

void KafkaLoad::TurnMemberships(int64_t now_ns) {
  for (const auto& each : memberships_) {
    each->member().set_wants_membership(!done_ && !each->IsOnLeave(recorder_->window(), now_ns));
    each->Turn(now_ns);
  }
}

bool KafkaLoad::Done(int64_t) const {
  return done_ && std::all_of(memberships_.begin(), memberships_.end(),
                              [](const auto& each) { return each->member().is_outside(); });
}

bool KafkaLoad::ConsumersDone(int64_t now_ns) {
  if (consumers_.empty()) return true;
  std::vector<int64_t> ends;
  if (part_.options.workload == Workload::kEndToEnd) {
    // Pairs with the release of the last thread that wrote.
    if (shared_.writing_threads.load(std::memory_order_acquire) > 0) return false;
    if (part_.options.acks == 0) {
      // A member that has left must not join again for a late record.
      return done_ || read_progress_.HasStopped(part_.options, shared_.SumReadOffsets(), now_ns);
    }
    for (size_t i = 0; i < shared_.end_offsets.size(); ++i) {
      ends.push_back(shared_.AcknowledgedEnd(static_cast<int32_t>(i)));
    }
  } else if (now_ns >= recorder_->window().end_ns) {
    return true;
  } else if (part_.options.at_end != AtEnd::kStop) {
    return false;
  } else {
    ends = shared_.end_offsets;
  }
  // A member stays until the whole group is done, because any partition may still come to it.
  if (!memberships_.empty()) return shared_.AllReadTo(ends);
  return std::all_of(consumers_.begin(), consumers_.end(),
                     [&](const auto& consumer) { return consumer->AllReadTo(ends); });
}

void KafkaLoad::UpdateDone(int64_t now_ns) {
  if (writing_) {
    const bool drained =
        std::all_of(producers_.begin(), producers_.end(),
                    [](const IndexedProducer& each) { return each.producer->drained(); });
    if (now_ns < recorder_->window().end_ns || !schedule_.Exhausted(now_ns) || !drained) return;
    writing_ = false;
    shared_.writing_threads.fetch_sub(1, std::memory_order_release);
  }
  done_ = ConsumersDone(now_ns);
}

void KafkaLoad::LetGo() {
  for (const IndexedProducer& each : producers_) {
    was_drained_ &= each.producer->drained();
    each.producer->LetGo();
  }
  for (const auto& consumer : consumers_) consumer->LetGo();
  for (const auto& each : memberships_) each->LetGo();
  if (client_ != nullptr) client_->LetGo();
}

void KafkaLoad::Collect(PartResult* result) {
  constexpr char kUnsentNote[] =
      "acks=0: the run ended before the broker took the last requests; a longer --drain waits for "
      "them";
  if (part_.options.acks == 0 && !was_drained_ &&
      std::ranges::count(result->notes, kUnsentNote) == 0) {
    result->notes.emplace_back(kUnsentNote);
  }
  for (const IndexedProducer& each : producers_) {
    result->unanswered += each.producer->unanswered_count();
    result->sent_again += each.producer->sent_again_count();
    result->lost_connections.Add(each.producer->lost_connections());
    result->checks.reordered += each.producer->bad_offset_count();
  }
  for (const auto& consumer : consumers_) {
    result->lost_connections.Add(consumer->lost_connections());
  }
  for (const auto& each : memberships_) each->Collect(result);
  if (!producers_.empty() && recorder_ != nullptr &&
      !schedule_.Exhausted(recorder_->window().end_ns)) {
    ++result->not_started;
  }
}

}  // namespace gyre::load
