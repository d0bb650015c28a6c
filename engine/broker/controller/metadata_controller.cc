#include "engine/broker/controller/metadata_controller.h"

#include "absl/strings/str_cat.h"
#include "engine/base/limited_log.h"

namespace gyre {

void MetadataController::CreateInternalTopic(NewTopic topic, TopicDone done) {
  auto on_result = [done = std::move(done)](const std::vector<NewTopicResult>& results) mutable {
    const NewTopicResult& made = results.front();
    if (made.error == ErrorCode::kNone || made.error == ErrorCode::kTopicAlreadyExists) {
      return done(absl::OkStatus());
    }
    const std::string why = absl::StrCat(made.name, " cannot be made: ", made.message);
    GYRE_LOG_EVERY(ERROR, 10) << why;
    done(absl::UnavailableError(why));
  };
  CreateTopics({std::move(topic)}, /*validate_only=*/false, /*gate=*/nullptr, std::move(on_result));
}

void MetadataController::CreateTopicsFor(Requester /*client*/, const MutationGate& gate,
                                         std::vector<NewTopic> topics) {
  CreateTopics(std::move(topics), /*validate_only=*/false, gate,
               [attempts = attempts()](const std::vector<NewTopicResult>& results) {
                 for (const NewTopicResult& result : results) {
                   const bool exists = result.error == ErrorCode::kNone ||
                                       result.error == ErrorCode::kTopicAlreadyExists;
                   attempts->End(result.name, exists ? "" : result.message);
                 }
               });
}

}  // namespace gyre
