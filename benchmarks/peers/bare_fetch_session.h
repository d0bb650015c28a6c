// The fetch session of broker_loop's one consumer. That consumer begins at the end of the
// partitions and never seeks, so the session sends each new batch once, from memory.
//
// Threads: one at a time.
#ifndef GYRE_BENCHMARKS_PEERS_BARE_FETCH_SESSION_H_
#define GYRE_BENCHMARKS_PEERS_BARE_FETCH_SESSION_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "proto/fetch.h"

namespace gyre::bench {

class BareFetchSession {
 public:
  explicit BareFetchSession(size_t partition_count) : partitions_(partition_count) {}

  // A consumer has asked for the partition's end, and needs the batches from there on.
  void BeginAtEnd(size_t index) {
    partitions_.at(index).has_reader = true;
    partitions_[index].unsent.clear();
  }

  void Add(size_t index, absl::string_view batch, int64_t end_offset) {
    Partition& partition = partitions_.at(index);
    partition.end_offset = end_offset;
    if (!partition.has_reader) return;
    partition.unsent.append(batch.data(), batch.size());
    if (partition.is_fetched) MakeDue(index);
  }

  // The previous request has been answered.
  void Update(const proto::FetchRequest& request) {
    const bool is_full = request.session_epoch <= 0;
    if (is_full) {
      for (Partition& partition : partitions_) partition.is_fetched = false;
    }
    for (const auto& topic : request.forgotten_topics_data) {
      for (const size_t index : topic.partitions) partitions_.at(index).is_fetched = false;
    }
    std::erase_if(due_, [&](size_t index) {
      return !(partitions_[index].is_due = partitions_[index].is_fetched);
    });
    for (const auto& topic : request.topics) {
      topic_.assign(topic.topic.data(), topic.topic.size());
      for (const auto& wanted : topic.partitions) {
        const auto index = static_cast<size_t>(wanted.partition);
        partitions_.at(index).is_fetched = true;
        if (is_full || !partitions_[index].unsent.empty()) MakeDue(index);
      }
    }
    id_ = request.session_epoch < 0 ? 0 : 1;
  }

  bool is_answer_due() const { return !due_.empty() || id_ == 0; }

  void Answer(absl::FunctionRef<void(const proto::FetchResponse&)> send) {
    proto::FetchResponse response = {.session_id = id_};
    if (!due_.empty()) response.responses.push_back({.topic = topic_});
    for (auto& topic : response.responses) topic.partitions.reserve(due_.size());
    for (const size_t index : due_) {
      response.responses[0].partitions.push_back(
          {.partition_index = static_cast<int32_t>(index),
           .high_watermark = partitions_[index].end_offset,
           .records = absl::string_view(partitions_[index].unsent)});
    }
    send(response);
    for (const size_t index : due_) {
      partitions_[index].unsent.clear();
      partitions_[index].is_due = false;
    }
    due_.clear();
  }

 private:
  struct Partition {
    std::string unsent;
    int64_t end_offset = 0;
    bool has_reader = false;
    bool is_fetched = false;
    bool is_due = false;
  };

  void MakeDue(size_t index) {
    if (!std::exchange(partitions_[index].is_due, true)) due_.push_back(index);
  }

  std::vector<Partition> partitions_;
  std::vector<size_t> due_;  // the partitions of the next answer
  std::string topic_;
  int32_t id_ = 0;
};

}  // namespace gyre::bench

#endif  // GYRE_BENCHMARKS_PEERS_BARE_FETCH_SESSION_H_
