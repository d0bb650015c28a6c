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
#include "absl/types/span.h"
#include "proto/fetch.h"

namespace gyre::bench {

class BareFetchSession {
 public:
  explicit BareFetchSession(size_t partition_count) : partitions_(partition_count) {}

  // A consumer has asked for the partition's end, and needs the batches from there on.
  void BeginAtEnd(size_t index) {
    partitions_.at(index).has_reader = true;
    partitions_[index].Clear();
  }

  // The session borrows the batch until CopyBorrowed.
  void Add(size_t index, absl::string_view batch) {
    Partition& partition = partitions_.at(index);
    if (!partition.has_reader) return;
    if (partition.unsent().empty()) {
      partition.borrowed = batch;
      borrowers_.push_back(index);
    } else {
      partition.CopyBorrowed();
      partition.copied.append(batch.data(), batch.size());
    }
    if (partition.is_fetched) MakeDue(index);
  }

  void CopyBorrowed() {
    for (const size_t index : borrowers_) partitions_[index].CopyBorrowed();
    borrowers_.clear();
  }

  // The previous request has been answered.
  void Update(const proto::FetchRequest& request) {
    is_closing_ = request.session_epoch < 0;
    const bool is_full = request.session_epoch <= 0;
    if (is_full) {
      for (Partition& partition : partitions_) partition.is_fetched = partition.is_due = false;
    }
    for (const auto& topic : request.forgotten_topics_data) {
      for (const size_t index : topic.partitions) {
        partitions_.at(index).is_fetched = partitions_.at(index).is_due = false;
      }
    }
    std::erase_if(due_, [&](size_t index) { return !partitions_[index].is_due; });
    for (const auto& topic : request.topics) {
      topic_.assign(topic.topic.data(), topic.topic.size());
      for (const auto& wanted : topic.partitions) {
        const auto index = static_cast<size_t>(wanted.partition);
        partitions_.at(index).is_fetched = true;
        if (is_full || !partitions_[index].unsent().empty()) MakeDue(index);
      }
    }
  }

  bool is_answer_due() const { return !due_.empty() || is_closing_; }

  void Answer(absl::Span<const int64_t> end_offsets,
              absl::FunctionRef<void(const proto::FetchResponse&)> encode) {
    proto::FetchResponse response = {.session_id = is_closing_ ? 0 : 1};
    std::vector<proto::FetchResponse::Partition> answered;
    answered.reserve(due_.size());
    for (const size_t index : due_) {
      answered.push_back({.partition_index = static_cast<int32_t>(index),
                          .high_watermark = end_offsets[index],
                          .records = partitions_[index].unsent()});
    }
    if (!due_.empty()) {
      response.responses.push_back({.topic = topic_, .partitions = std::move(answered)});
    }
    encode(response);
    for (const size_t index : due_) {
      partitions_[index].Clear();
      partitions_[index].is_due = false;
    }
    due_.clear();
  }

 private:
  struct Partition {
    absl::string_view unsent() const { return borrowed.empty() ? copied : borrowed; }
    void CopyBorrowed() {
      copied.append(borrowed.data(), borrowed.size());
      borrowed = {};
    }
    void Clear() {
      borrowed = {};
      copied.clear();
    }

    // At most one of the two has bytes.
    absl::string_view borrowed;
    std::string copied;
    bool has_reader = false;
    bool is_fetched = false;
    bool is_due = false;
  };

  void MakeDue(size_t index) {
    if (!std::exchange(partitions_[index].is_due, true)) due_.push_back(index);
  }

  std::vector<Partition> partitions_;
  std::vector<size_t> borrowers_;
  std::vector<size_t> due_;  // the partitions of the next answer
  std::string topic_;
  bool is_closing_ = false;
};

}  // namespace gyre::bench

#endif  // GYRE_BENCHMARKS_PEERS_BARE_FETCH_SESSION_H_
