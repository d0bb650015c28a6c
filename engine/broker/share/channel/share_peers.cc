#include "engine/broker/share/channel/share_peers.h"

#include <utility>

#include "engine/broker/nodes/peer_sender.h"
#include "engine/broker/share/channel/share_protocols.h"

namespace gyre {

struct SharePeers::Senders {
  template <typename Api>
  using Sender = PeerSender<ShareStateProtocol<Api>>;

  void ForEach(const auto& visit) {
    visit(initializations);
    visit(reads);
    visit(writes);
    visit(deletions);
    visit(summaries);
    visit(latest_offsets);
  }

  Sender<proto::InitializeShareGroupStateRequest> initializations;
  Sender<proto::ReadShareGroupStateRequest> reads;
  Sender<proto::WriteShareGroupStateRequest> writes;
  Sender<proto::DeleteShareGroupStateRequest> deletions;
  Sender<proto::ReadShareGroupStateSummaryRequest> summaries;
  PeerSender<LatestOffsetProtocol> latest_offsets;
};

SharePeers::SharePeers(NodeThread& thread, const ClusterContacts& contacts,
                       const MetadataCache& metadata)
    : senders_(new Senders{{thread, contacts, metadata},
                           {thread, contacts, metadata},
                           {thread, contacts, metadata},
                           {thread, contacts, metadata},
                           {thread, contacts, metadata},
                           {thread, contacts, metadata}}) {}

SharePeers::~SharePeers() = default;

void SharePeers::Call(int32_t coordinator_id, const ShareStateRequest& request,
                      ShareStateDone done) {
  using enum ShareStateRequest::Kind;
  ShareStateMessage message = ShareStateMessage::Of(request, std::move(done));
  switch (request.kind) {
    case kInitialize:
      return senders_->initializations.Send(coordinator_id, std::move(message));
    case kRead:
      return senders_->reads.Send(coordinator_id, std::move(message));
    case kWrite:
      return senders_->writes.Send(coordinator_id, std::move(message));
    case kDelete:
      return senders_->deletions.Send(coordinator_id, std::move(message));
    case kSummarize:
      return senders_->summaries.Send(coordinator_id, std::move(message));
  }
}

void SharePeers::AskLatestOffset(int32_t leader_id, TopicPartition partition, OffsetDone done) {
  auto answered = [done = std::move(done)](LatestOffsetProtocol::Result result) mutable {
    done(result.error, result.offset);
  };
  senders_->latest_offsets.Send(leader_id, {std::move(partition), std::move(answered)});
}

void SharePeers::OnMetadataPublished(const MetadataImage& image) {
  senders_->ForEach([&](auto& sender) { sender.DropFencedPeers(image); });
}

void SharePeers::Collect(MetricSink& sink) const {
  senders_->ForEach([&](const auto& sender) { sender.Collect(sink); });
}

void SharePeers::CheckInvariants() const {
  senders_->ForEach([](const auto& sender) { sender.CheckInvariants(); });
}

}  // namespace gyre
